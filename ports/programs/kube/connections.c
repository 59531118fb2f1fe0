/* SPDX-License-Identifier: BSD-3-Clause */
/* Connection table of the metrics server. */
#include "ports/programs/kube/connections.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

/* Open connections, oldest first. Only the HTTP server's thread uses this table. */
static struct client {
    struct MHD_Connection *connection;
    struct in6_addr ip;
} clients[SL_KUBE_CONNECTIONS_MAX];
static size_t client_count;

static struct in6_addr client_ip(struct MHD_Connection *connection)
{
    const void *address =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    struct in6_addr ip = IN6ADDR_ANY_INIT;
    if (((const struct sockaddr *)address)->sa_family == AF_INET6)
        return ((const struct sockaddr_in6 *)address)->sin6_addr;
    memcpy(&ip, &((const struct sockaddr_in *)address)->sin_addr, sizeof(struct in_addr));
    return ip;
}

static void remove_client(const struct MHD_Connection *connection)
{
    size_t kept = 0;
    for (size_t i = 0; i < client_count; i++) {
        if (clients[i].connection != connection)
            clients[kept++] = clients[i];
    }
    client_count = kept;
}

static void evict_client(void)
{
    struct MHD_Connection *victim = NULL;
    size_t max_count = 0;
    for (size_t i = 0; i + max_count < client_count; i++) {
        size_t count = 0;
        for (size_t k = i; k < client_count; k++)
            count += memcmp(&clients[i].ip, &clients[k].ip, sizeof(clients[i].ip)) == 0;
        if (count > max_count) {
            max_count = count;
            victim = clients[i].connection;
        }
    }
    /*
     * Use shutdown() instead of close(), because libmicrohttpd owns the descriptor and closes it at
     * the end of the stream.
     */
    shutdown(MHD_get_connection_info(victim, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
             SHUT_RDWR);
    remove_client(victim);
}

void sl_kube_track_connection(void *context, struct MHD_Connection *connection,
                              void **socket_context, enum MHD_ConnectionNotificationCode code)
{
    (void)context, (void)socket_context;
    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        remove_client(connection);
        return;
    }
    if (client_count == SL_KUBE_CONNECTIONS_MAX)
        evict_client();
    clients[client_count++] = (struct client){connection, client_ip(connection)};
}
