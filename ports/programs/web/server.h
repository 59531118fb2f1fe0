/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * HTTP server: request dispatch, timeouts, and client limits. libmicrohttpd implements the
 * protocol. It runs in the event loop without threads, because the server forks.
 */
#include <sys/cdefs.h>

#include "ports/os/loop.h"
#include "ports/os/socket_file.h"
#include "ports/programs/cli/cli.h"

__BEGIN_DECLS

/* Default listen address. Other forms are [::1]:7980 and the path of a UNIX socket. */
#define SL_HTTP_LISTEN "127.0.0.1:7980"

/*
 * Open a nonblocking listening socket, and set *is_local if it is a UNIX socket. Returns the
 * descriptor, -EINVAL if `spec` is malformed, or another negative errno value with a message in
 * `errbuf`.
 */
int sl_http_listen(const char *spec, bool *is_local, char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE]);

/*
 * Start the server, which takes ownership of listen_fd. Call at most once. `cli` supplies the
 * daemon's socket path. `names` lists the allowed host names, or is NULL to allow all. Both must
 * outlive the server. Returns 0 or a negative errno value.
 */
int sl_http_serve(struct sl_loop *loop, int listen_fd, const struct sl_cli *cli,
                  const char *const *names);

__END_DECLS
