/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The listening socket and its clients, as sources of a loop. */
#include "ports/web/connection.h"

#define SL_HTTP_CLIENTS_MAX   96
#define SL_HTTP_FOLLOWERS_MAX 64 /* clients of events; other requests keep the rest */

struct sl_http_server {
    struct sl_source source;
    struct sl_loop *loop;
    struct sl_http_site site;
    struct sl_http_connection *clients[SL_HTTP_CLIENTS_MAX]; /* NULL: free */
};

/* The server takes over listen_fd. cli: where the daemon is; it and the names (host.h) must outlive
 * the server. 0 or -errno. */
int sl_http_server_open(struct sl_http_server *server, struct sl_loop *loop, int listen_fd,
                        const struct sl_cli *cli, const char *const *names);
