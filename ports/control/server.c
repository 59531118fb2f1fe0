/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/control/call.h"
#include "ports/control/listen.h"
#include "ports/os/local_peer.h"
#include "ports/os/log.h"

#define LOOK_NS     1000000000ull /* between two checks that the socket's file exists */
#define WAITING_MAX 256           /* threads that drop the clients' descriptors */

struct sl_control_server {
    struct sl_source source; /* the listening socket */
    struct sl_loop *loop;
    const struct sl_node_access *node;
    struct sl_control_place place;
    struct sl_control_listener listener;
    uint64_t restore_ns; /* earliest time to make the file again */
    struct sl_control_patience patience;
    struct sl_control_session *clients[SL_CONTROL_CLIENTS_MAX]; /* NULL = free */
    struct sl_control_server_counts counts;
};

static void close_client(struct sl_control_server *server, struct sl_control_session *client)
{
    for (uint32_t i = 0; i < SL_CONTROL_CLIENTS_MAX; i++) {
        if (server->clients[i] == client)
            server->clients[i] = NULL;
    }
    if (client->end == SL_CONTROL_END_PROTOCOL)
        server->counts.ended_protocol++;
    if (client->end == SL_CONTROL_END_SLOW) {
        server->counts.ended_slow++;
        SL_LOG(SL_LOG_WARNING,
               "control socket %s: a reader of events was too slow and was disconnected",
               server->listener.path);
    }
    sl_loop_remove(server->loop, &client->source);
    sl_control_session_close(client);
    free(client);
}

static void end_idle(struct sl_control_server *server, struct sl_control_session *client)
{
    server->counts.ended_idle++;
    close_client(server, client);
}

static void run_client(struct sl_source *source, short ready)
{
    struct sl_control_session *client = (struct sl_control_session *)source;
    struct sl_control_server *server = source->context;
    if (!sl_control_session_serve(client, ready, server->patience.unread_ms))
        close_client(server, client);
    else if (sl_loop_now_ns() >= client->deadline_ns)
        end_idle(server, client);
}

static void refuse_client(struct sl_control_server *server, int fd)
{
    static const char full[] =
        "{\"ok\": false, \"error\": \"EUSERS\", \"text\": \"the daemon has too many clients\"}\n";
    server->counts.refused++;
    send(fd, full, sizeof(full) - 1, MSG_NOSIGNAL | MSG_DONTWAIT);
    sl_local_peer_close(fd);
}

/* Returns a free slot among the first `places`. If there is none, disconnects the oldest client
 * that has sent no request, and returns its slot. */
static uint32_t find_place(struct sl_control_server *server, uint32_t places)
{
    uint32_t oldest = SL_CONTROL_CLIENTS_MAX;
    for (uint32_t i = 0; i < places; i++) {
        const struct sl_control_session *client = server->clients[i];
        if (client == NULL)
            return i;
        if (!client->has_asked && (oldest == SL_CONTROL_CLIENTS_MAX ||
                                   client->deadline_ns < server->clients[oldest]->deadline_ns))
            oldest = i;
    }
    if (oldest < SL_CONTROL_CLIENTS_MAX)
        end_idle(server, server->clients[oldest]);
    return oldest;
}

static void accept_client(struct sl_control_server *server, int fd)
{
    const uint32_t for_all = SL_CONTROL_CLIENTS_MAX - SL_CONTROL_CLIENTS_RESERVED;
    bool may_change = sl_control_rights_of_peer(&server->listener.rights, fd);
    uint32_t place = find_place(server, may_change ? SL_CONTROL_CLIENTS_MAX : for_all);
    struct sl_control_session *client =
        place < SL_CONTROL_CLIENTS_MAX ? calloc(1, sizeof(*client)) : NULL;
    if (client == NULL || sl_loop_add(server->loop, &client->source) != 0) {
        free(client);
        refuse_client(server, fd);
        return;
    }
    struct ucred peer = {.pid = 0};
    socklen_t peer_bytes = sizeof(peer);
    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &peer_bytes);
    client->uid = peer.uid;
    client->pid = (uint32_t)peer.pid;
    client->may_change = may_change;
    client->node = server->node;
    client->deadline_ns = sl_loop_now_ns() + server->patience.first_ms * 1000000ull;
    client->is_reserved = place >= for_all;
    client->source = (struct sl_source){
        .fd = fd,
        .events = POLLIN,
        .due_ns = client->deadline_ns,
        .run = run_client,
        .context = server,
    };
    server->clients[place] = client;
    server->counts.accepted++;
}

static void restore(struct sl_control_server *server)
{
    if (sl_control_listen_again(&server->listener, &server->place) != 0)
        return;
    server->source.fd = server->listener.fd;
    SL_LOG(SL_LOG_WARNING, "control socket %s: its file was removed, and is made again",
           server->listener.path);
}

/* Connected clients stay connected even if the file is gone. */
static void look_at_file(struct sl_control_server *server)
{
    uint64_t now_ns = sl_loop_now_ns();
    if (now_ns < server->source.due_ns)
        return;
    server->source.due_ns = now_ns + LOOK_NS;
    if (sl_control_listener_is_reachable(&server->listener) || now_ns < server->restore_ns)
        return;
    server->restore_ns = now_ns + SL_CONTROL_RESTORE_MS * 1000000ull;
    restore(server);
}

static void run_server(struct sl_source *source, short ready)
{
    struct sl_control_server *server = source->context;
    const int fd = ready != 0 ? sl_local_peer_accept(source->fd, WAITING_MAX) : -EAGAIN;
    if (fd >= 0)
        accept_client(server, fd);
    /* After an error the socket stays readable, so it rests until the next check of its file. */
    source->events = fd >= 0 || fd == -EAGAIN ? POLLIN : 0;
    look_at_file(server);
}

static void close_server(struct sl_source *source)
{
    sl_control_server_destroy(source->context);
}

int sl_control_server_create(struct sl_control_server **out, struct sl_loop *loop,
                             const struct sl_control_place *place,
                             struct sl_control_patience patience, const struct sl_node_access *node)
{
    struct sl_control_server *server = calloc(1, sizeof(*server));
    if (server == NULL)
        return -ENOMEM;
    server->loop = loop;
    server->node = node;
    server->place = *place;
    server->patience = patience;
    int error = sl_control_listen(&server->listener, place);
    if (error == 0) {
        server->source = (struct sl_source){.fd = server->listener.fd,
                                            .events = POLLIN,
                                            .due_ns = sl_loop_now_ns() + LOOK_NS,
                                            .run = run_server,
                                            .close = close_server,
                                            .context = server};
        error = sl_loop_add(loop, &server->source);
        if (error)
            sl_control_listener_close(&server->listener);
    }
    if (error)
        free(server);
    else
        *out = server;
    return error;
}

void sl_control_server_destroy(struct sl_control_server *server)
{
    if (server == NULL)
        return;
    for (uint32_t i = 0; i < SL_CONTROL_CLIENTS_MAX; i++) {
        if (server->clients[i] != NULL)
            close_client(server, server->clients[i]);
    }
    sl_loop_remove(server->loop, &server->source);
    sl_control_listener_close(&server->listener);
    free(server);
}

struct sl_control_server_counts sl_control_server_counts(const struct sl_control_server *server)
{
    return server->counts;
}
