/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The HTTP server, as sources of a loop. libmicrohttpd speaks the protocol, without threads,
 * because readers are forked. This side chooses the answers, and disconnects clients that are too
 * slow or too many. */
#include "ports/cli/cli.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/* Starts the process's only server, which takes over listen_fd. cli: where the daemon is. names: as
 * for sl_http_host_is_known(); NULL: every name is accepted. Both must outlive the server. 0 or
 * -errno. */
int sl_http_serve(struct sl_loop *loop, int listen_fd, const struct sl_cli *cli,
                  const char *const *names);

__END_DECLS
