/* SPDX-License-Identifier: BSD-3-Clause */
/* Admission, eviction, and scheduling of control socket clients. */
#include "ports/management/control/server.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/management/control/call.h"
#include "ports/management/control/listen.h"
#include "ports/os/local_peer.h"
#include "ports/os/log.h"

#define FILE_CHECK_NS      SL_SECOND_NS /* interval between checks that the socket file exists */
#define PENDING_CLOSES_MAX 256          /* limit on background threads that close connections */
#define ACCEPT_PAUSE_NS    (10 * SL_MILLISECOND_NS) /* accept() pause at PENDING_CLOSES_MAX */
#define SLOT_COUNT         (SL_CONTROL_ADMINS_MAX + SL_CONTROL_READERS_MAX)
/*
 * This many of the most recently accepted clients never count as idle for eviction, because they
 * may just be between two requests.
 */
#define RECENT_CLIENTS     16
#define READER_BUDGET_NS \
    (5 * SL_MILLISECOND_NS) /* time budget for read-only clients per loop iteration */
/*
 * Maximum accepts per loop iteration. The listen backlog must drain quickly, or read-only clients
 * could fill it and lock out root.
 */
#define ACCEPTS_MAX 128

static_assert(SLOT_COUNT + 2 * ACCEPTS_MAX <= SL_LOOP_SOURCES_MAX,
              "an evicted client keeps its source until the iteration ends");

enum rank { RANK_READER, RANK_ADMIN, RANK_ROOT, RANK_HOOK };

struct client {
    struct sl_control_session session;
    enum rank rank;
    uint32_t slot;
    uint64_t number;     /* value of counts.accepted when the client connected */
    uint64_t active_ns;  /* when the client last sent or read data */
    uint64_t next_round; /* first round-robin round in which a read-only client may run again */
};

struct sl_control_server {
    struct sl_source source; /* the listening socket */
    struct sl_loop *loop;
    const struct sl_node_access *node;
    struct sl_control_socket_config config;
    struct sl_control_listener listener;
    /*
     * A random number. The PID and start time are not unique, because containers reuse PIDs, the
     * clock can be set back, and a process can restart an embedded node.
     */
    uint32_t instance_id;
    uint64_t restore_ns; /* earliest time to recreate the socket file */
    struct sl_control_timeouts timeouts;
    /* Slots for admin clients, followed by slots for read-only clients. A free slot is NULL. */
    struct client *clients[SLOT_COUNT];
    const int32_t *hook_pid; /* written by the hook process; NULL if there is no hook */
    struct sl_control_readers readers;
    uint32_t pipelined_count;
    /* Event source that resets the read-only clients' time budget before any client runs. */
    struct sl_source budget_reset;
    uint64_t round, readers_ns;
    struct sl_control_server_counts counts;
};

static void close_client(struct sl_control_server *server, struct client *client)
{
    server->clients[client->slot] = NULL;
    if (client->session.end == SL_CONTROL_END_PROTOCOL)
        server->counts.ended_protocol++;
    if (client->session.end == SL_CONTROL_END_SLOW) {
        server->counts.ended_slow++;
        SL_LOG(SL_LOG_WARNING,
               "control socket %s: an event subscriber was too slow and was disconnected",
               server->listener.path);
    }
    sl_loop_remove(server->loop, &client->session.source);
    sl_control_session_close(&client->session);
    free(client);
}

static void evict_client(struct sl_control_server *server, struct client *client)
{
    server->counts.ended_idle++;
    close_client(server, client);
}

static void serve_client(struct sl_source *source, short ready)
{
    struct client *client = (struct client *)source;
    struct sl_control_server *server = source->context;
    if (ready != 0)
        client->active_ns = sl_loop_now_ns();
    if (!sl_control_session_serve(&client->session, ready, server->timeouts.unread_ms))
        close_client(server, client);
    else if (sl_loop_now_ns() >= client->session.deadline_ns)
        evict_client(server, client);
}

/*
 * Serve read-only clients round-robin within a time budget. A round may span several loop
 * iterations, so that many readers cannot delay other work.
 */
static void serve_read_only_client(struct sl_source *source, short ready)
{
    struct client *client = (struct client *)source;
    struct sl_control_server *server = source->context;
    const uint64_t began_ns = sl_loop_now_ns();
    server->budget_reset.due_ns = source->due_ns = 0;
    if (server->readers_ns >= READER_BUDGET_NS || server->round < client->next_round)
        return;
    client->next_round = server->round + 1;
    serve_client(source, ready);
    server->readers_ns += sl_loop_now_ns() - began_ns;
}

static void reset_reader_budget(struct sl_source *source, short ready)
{
    struct sl_control_server *server = source->context;
    (void)ready;
    server->round += server->readers_ns < READER_BUDGET_NS;
    server->readers_ns = 0;
    source->due_ns = UINT64_MAX;
}

static void refuse_client(struct sl_control_server *server, int fd)
{
    static const char full[] =
        "{\"ok\": false, \"error\": \"EUSERS\", \"text\": \"the daemon has too many clients\"}\n";
    server->counts.refused++;
    send(fd, full, sizeof(full) - 1, MSG_NOSIGNAL | MSG_DONTWAIT);
    sl_local_peer_close(fd);
}

static bool is_client_idle(const struct sl_control_server *server, const struct client *client)
{
    return !sl_control_session_is_busy(&client->session) && client->session.out_end == 0 &&
           client->number + RECENT_CLIENTS < server->counts.accepted;
}

static bool is_better_eviction_victim(const struct sl_control_server *server,
                                      const struct client *a, const struct client *b)
{
    if (is_client_idle(server, a) != is_client_idle(server, b))
        return is_client_idle(server, a);
    return a->rank != b->rank ? a->rank < b->rank : a->active_ns < b->active_ns;
}

/*
 * Return a free slot, the slot of a client to evict, or SLOT_COUNT if there is neither. Only root,
 * the node's user, and the event hook can evict an active client.
 */
static uint32_t find_client_slot(const struct sl_control_server *server, enum rank rank, uid_t user)
{
    const uint32_t first = rank == RANK_READER ? SL_CONTROL_ADMINS_MAX : 0;
    const uint32_t end = rank == RANK_READER ? SLOT_COUNT : SL_CONTROL_ADMINS_MAX;
    uint32_t user_count = 0, found = SLOT_COUNT;
    for (uint32_t i = first; i < end && rank == RANK_READER; i++)
        user_count += server->clients[i] != NULL && server->clients[i]->session.uid == user;
    for (uint32_t i = first; i < end; i++) {
        const struct client *client = server->clients[i];
        if (user_count == SL_CONTROL_READERS_PER_USER &&
            (client == NULL || client->session.uid != user))
            continue;
        if (client == NULL)
            return i;
        if (client->rank != RANK_HOOK && (rank >= RANK_ROOT || is_client_idle(server, client)) &&
            (found == SLOT_COUNT ||
             is_better_eviction_victim(server, client, server->clients[found])))
            found = i;
    }
    return found;
}

static enum rank classify_peer(const struct sl_control_server *server, int fd,
                               const struct ucred *peer)
{
    if (peer->uid != 0 && peer->uid != server->listener.rights.owner)
        return sl_control_peer_is_admin(&server->listener.rights, fd) ? RANK_ADMIN : RANK_READER;
    const pid_t hook = server->hook_pid ? __atomic_load_n(server->hook_pid, __ATOMIC_RELAXED) : 0;
    return hook != 0 && peer->pid == hook ? RANK_HOOK : RANK_ROOT;
}

static void accept_client(struct sl_control_server *server, int fd)
{
    const struct ucred peer = sl_local_peer_credentials(fd);
    const enum rank rank = classify_peer(server, fd, &peer);
    const uint32_t slot = find_client_slot(server, rank, peer.uid);
    struct client *client = slot < SLOT_COUNT ? calloc(1, sizeof(*client)) : NULL;
    if (client == NULL || sl_loop_add(server->loop, &client->session.source) != 0) {
        free(client);
        refuse_client(server, fd);
        return;
    }
    if (server->clients[slot] != NULL)
        evict_client(server, server->clients[slot]);
    server->clients[slot] = client;
    client->rank = rank;
    client->slot = slot;
    client->number = server->counts.accepted++;
    client->active_ns = sl_loop_now_ns();
    struct sl_control_session *session = &client->session;
    session->instance_id = server->instance_id;
    session->uid = peer.uid;
    session->pid = (uint32_t)peer.pid;
    session->is_admin = rank != RANK_READER;
    session->node = server->node;
    session->pipelined_count = &server->pipelined_count;
    session->readers = &server->readers;
    session->deadline_ns = client->active_ns + server->timeouts.first_ms * SL_MILLISECOND_NS;
    session->source = (struct sl_source){
        .fd = fd,
        .events = POLLIN,
        .due_ns = session->deadline_ns,
        .run = rank == RANK_READER ? serve_read_only_client : serve_client,
        .context = server,
    };
}

static void recreate_socket(struct sl_control_server *server)
{
    if (sl_control_listener_reopen(&server->listener, &server->config) != 0)
        return;
    server->source.fd = server->listener.fd;
    SL_LOG(SL_LOG_WARNING, "control socket %s: its file was removed and has been recreated",
           server->listener.path);
}

/* Recreate the socket file if it was removed or replaced. Existing connections are not affected. */
static void check_socket_file(struct sl_control_server *server)
{
    uint64_t now_ns = sl_loop_now_ns();
    if (now_ns < server->source.due_ns)
        return;
    server->source.due_ns = now_ns + FILE_CHECK_NS;
    if (sl_control_listener_is_reachable(&server->listener) || now_ns < server->restore_ns)
        return;
    server->restore_ns = now_ns + SL_CONTROL_RESTORE_MS * SL_MILLISECOND_NS;
    recreate_socket(server);
}

static void serve_listener(struct sl_source *source, short ready)
{
    struct sl_control_server *server = source->context;
    int fd = -EAGAIN;
    for (uint32_t i = 0; ready != 0 && i < ACCEPTS_MAX; i++) {
        if ((fd = sl_local_peer_accept(source->fd, PENDING_CLOSES_MAX)) < 0)
            break;
        accept_client(server, fd);
    }
    /* The socket stays readable after an error, so stop polling it until the next file check. */
    source->events = fd >= 0 || fd == -EAGAIN ? POLLIN : 0;
    check_socket_file(server);
    if (fd == -EBUSY)
        source->due_ns = sl_loop_now_ns() + ACCEPT_PAUSE_NS;
    sl_log_rate_flush(&server->readers.refusals, sl_loop_now_ns());
}

static void close_server(struct sl_source *source)
{
    sl_control_server_destroy(source->context);
}

int sl_control_server_create(struct sl_control_server **out, struct sl_loop *loop,
                             const struct sl_control_socket_config *config,
                             struct sl_control_timeouts timeouts, const struct sl_node_access *node)
{
    struct sl_control_server *server = calloc(1, sizeof(*server));
    if (server == NULL)
        return -ENOMEM;
    server->loop = loop;
    server->node = node;
    server->config = *config;
    server->timeouts = timeouts;
    if (getrandom(&server->instance_id, sizeof(server->instance_id), 0) > 0)
        server->instance_id |= 1;
    int error = sl_control_listen(&server->listener, config);
    if (error == 0) {
        server->source = (struct sl_source){.fd = server->listener.fd,
                                            .events = POLLIN,
                                            .due_ns = sl_loop_now_ns() + FILE_CHECK_NS,
                                            .run = serve_listener,
                                            .close = close_server,
                                            .context = server};
        error = sl_loop_add(loop, &server->source);
    }
    server->budget_reset = (struct sl_source){
        .fd = -1, .due_ns = UINT64_MAX, .run = reset_reader_budget, .context = server};
    if (error == 0)
        error = sl_loop_add(loop, &server->budget_reset);
    if (error)
        sl_control_server_destroy(server);
    else
        *out = server;
    return error;
}

void sl_control_server_set_hook_pid(struct sl_control_server *server, const int32_t *pid)
{
    server->hook_pid = pid;
}

void sl_control_server_destroy(struct sl_control_server *server)
{
    if (server == NULL)
        return;
    for (uint32_t i = 0; i < SLOT_COUNT; i++) {
        if (server->clients[i] != NULL)
            close_client(server, server->clients[i]);
    }
    sl_log_rate_force_flush(&server->readers.refusals);
    sl_loop_remove(server->loop, &server->budget_reset);
    sl_loop_remove(server->loop, &server->source);
    sl_control_listener_close(&server->listener);
    free(server);
}

struct sl_control_server_counts sl_control_server_counts(const struct sl_control_server *server)
{
    return server->counts;
}
