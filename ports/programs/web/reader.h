/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A reader is a forked child that runs a `starling` command with its output redirected.
 *
 * Responses therefore come from the same code as `starling --json`. The command can block on the
 * daemon without stalling the server, and the memory that it needs for a large cluster is released
 * when it exits.
 */
#include <sys/cdefs.h>
#include <sys/types.h>

#include "ports/programs/web/resource.h"

__BEGIN_DECLS

struct sl_http_reader {
    pid_t pid;    /* 0 if not running */
    int pidfd;    /* readable once the process has exited */
    int error_fd; /* memfd for stderr; holds a JSON error on failure */
};

/*
 * Fork a reader that writes to out_fd, which the caller still owns. `cli` supplies the socket path
 * and timeout. Returns 0 or a negative errno value.
 */
int sl_http_reader_start(struct sl_http_reader *reader, const struct sl_cli *cli,
                         const struct sl_http_resource *resource, int out_fd);

/* Reaps the reader, killing it if it still runs, and returns the HTTP status for its result. The
 * caller owns *error_fd. */
int sl_http_reader_finish(struct sl_http_reader *reader, int *error_fd);

__END_DECLS
