/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The HTTP server, as sources of a loop. libmicrohttpd speaks the protocol, without threads,
 * because readers are forked. This side chooses the answers, and disconnects clients that are too
 * slow or too many. */
#include <stdbool.h>
#include <sys/cdefs.h>

#include "ports/cli/cli.h"
#include "ports/os/loop.h"
#include "ports/os/socket_file.h"

__BEGIN_DECLS

/* Where the server listens: 127.0.0.1:7980, [::1]:7980, or the path of a UNIX socket. */
#define SL_HTTP_LISTEN "127.0.0.1:7980"

/* Returns a descriptor that does not block, or -errno with the reason in `errbuf`; -EINVAL: `place`
 * is malformed. *is_local: a UNIX socket. */
int sl_http_listen(const char *place, bool *is_local, char errbuf[SL_SOCKET_FILE_WHY]);

/* Starts the process's only server, which takes over listen_fd. cli: where the daemon is. names: as
 * for sl_http_host_is_known(); NULL: every name is accepted. Both must outlive the server. 0 or
 * -errno. */
int sl_http_serve(struct sl_loop *loop, int listen_fd, const struct sl_cli *cli,
                  const char *const *names);

__END_DECLS
