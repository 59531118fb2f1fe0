/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/server.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* How long accepting pauses if all clients are waiting for answers. */
#define FULL_NS 5000000ull

static void close_client(struct sl_http_server *server, uint32_t place)
{
    struct sl_http_connection *client = server->clients[place];
    server->clients[place] = NULL;
    sl_loop_remove(server->loop, &client->source);
    close(client->source.fd);
    sl_http_connection_end(client);
    free(client);
}

/* Without traffic, a follower that has gone cannot be detected. So the oldest follower is dropped;
 * it misses nothing if it reconnects with the id of its last event. */
static void end_first_follower(struct sl_http_server *server)
{
    uint32_t first = SL_HTTP_CLIENTS_MAX;
    for (uint32_t i = 0; i < SL_HTTP_CLIENTS_MAX; i++) {
        const struct sl_http_connection *client = server->clients[i];
        if (client != NULL && client->is_follower &&
            (first == SL_HTTP_CLIENTS_MAX || client->since_ns < server->clients[first]->since_ns))
            first = i;
    }
    close_client(server, first);
}

static void run_client(struct sl_source *source, short ready)
{
    struct sl_http_server *server = source->context;
    struct sl_http_connection *client = (struct sl_http_connection *)source;
    uint32_t place = 0;
    while (server->clients[place] != client)
        place++;
    if (!sl_http_connection_serve(client, ready))
        close_client(server, place);
    while (server->site.follow.clients > SL_HTTP_FOLLOWERS_MAX)
        end_first_follower(server);
}

static void tell_of_answer(void *context, struct sl_http_answer *answer)
{
    struct sl_http_server *server = context;
    for (uint32_t i = 0; i < SL_HTTP_CLIENTS_MAX; i++) {
        if (server->clients[i] != NULL && server->clients[i]->answer == answer &&
            !sl_http_connection_answered(server->clients[i]))
            close_client(server, i);
    }
}

static void tell_of_events(void *context, int status, int error_fd)
{
    struct sl_http_server *server = context;
    for (uint32_t i = 0; i < SL_HTTP_CLIENTS_MAX; i++) {
        if (server->clients[i] != NULL && server->clients[i]->is_follower &&
            !sl_http_connection_news(server->clients[i], status, error_fd))
            close_client(server, i);
    }
}

/* Returns a free slot. If there is none, disconnects the client that has taken longest to send or
 * to read, because an honest client needs only milliseconds. */
static uint32_t find_place(struct sl_http_server *server)
{
    uint32_t slowest = SL_HTTP_CLIENTS_MAX;
    for (uint32_t i = 0; i < SL_HTTP_CLIENTS_MAX; i++) {
        const struct sl_http_connection *client = server->clients[i];
        if (client == NULL)
            return i;
        bool may_go = client->state != SL_HTTP_WAITING && client->state != SL_HTTP_FOLLOWING;
        if (may_go && (slowest == SL_HTTP_CLIENTS_MAX ||
                       client->since_ns < server->clients[slowest]->since_ns))
            slowest = i;
    }
    if (slowest < SL_HTTP_CLIENTS_MAX)
        close_client(server, slowest);
    return slowest;
}

static void accept_client(struct sl_source *source, short ready)
{
    struct sl_http_server *server = source->context;
    const int on = 1;
    (void)ready;
    uint32_t place = find_place(server);
    bool is_full = place == SL_HTTP_CLIENTS_MAX;
    source->events = is_full ? 0 : POLLIN;
    source->due_ns = is_full ? sl_loop_now_ns() + FULL_NS : UINT64_MAX;
    int fd = is_full ? -1 : accept4(source->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0)
        return;
    struct sl_http_connection *client = calloc(1, sizeof(*client));
    if (client == NULL || sl_loop_add(server->loop, &client->source) != 0) {
        free(client);
        close(fd);
        return;
    }
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    client->site = &server->site;
    client->since_ns = sl_loop_now_ns();
    client->source = (struct sl_source){.fd = fd,
                                        .events = POLLIN,
                                        .due_ns = client->since_ns + SL_HTTP_HEAD_NS,
                                        .run = run_client,
                                        .context = server};
    server->clients[place] = client;
}

int sl_http_server_open(struct sl_http_server *server, struct sl_loop *loop, int listen_fd,
                        const struct sl_cli *cli, const char *const *names)
{
    *server = (struct sl_http_server){.loop = loop};
    server->site.names = names;
    server->site.answers = (struct sl_http_answers){
        .loop = loop, .cli = cli, .changed = tell_of_answer, .context = server};
    server->site.follow.loop = loop;
    server->site.follow.cli = cli;
    server->site.follow.changed = tell_of_events;
    server->site.follow.context = server;
    server->source = (struct sl_source){.fd = listen_fd,
                                        .events = POLLIN,
                                        .due_ns = UINT64_MAX,
                                        .run = accept_client,
                                        .context = server};
    return sl_loop_add(loop, &server->source);
}
