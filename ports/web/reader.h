/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A child process that runs a command of `starling`, and writes what it prints into a file.
 *
 * So answers are what `starling --json` prints, by the same code; a command may wait for the
 * daemon, and take the memory that a large cluster needs, while the server goes on; and when it
 * ends, nothing is left.
 */
#include <stdbool.h>
#include <sys/types.h>

#include "ports/web/resource.h"

struct sl_http_reader {
    pid_t pid;    /* 0: none */
    int end_fd;   /* readable when it has ended */
    int error_fd; /* a file: a line of JSON, if it fails */
};

/* The reader's output goes to out_fd, which the caller keeps. cli: where the daemon is. 0 or
 * -errno. */
int sl_http_reader_start(struct sl_http_reader *reader, const struct sl_cli *cli,
                         const struct sl_http_resource *resource, int out_fd);

/* Reaps the reader, killing it if it still runs, and returns the HTTP status for its result. The
 * caller owns *error_fd. */
int sl_http_reader_finish(struct sl_http_reader *reader, int *error_fd);
