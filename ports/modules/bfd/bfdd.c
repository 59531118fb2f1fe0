/* SPDX-License-Identifier: BSD-3-Clause */
/* Manages the connections to bfdd and schedules session state reports. */
#include "ports/modules/bfd/bfdd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/modules/bfd/link.h"
#include "ports/modules/bfd/registry.h"
#include "ports/os/broker.h"
#include "ports/os/log.h"
#include "ports/os/socket_file.h"

struct sl_bfdd {
    struct sl_source source; /* timer for connection maintenance and state reports */
    struct sl_loop *loop;
    const struct sl_bfdd_ops *ops;
    const char *path;
    int initial_fd;         /* bfdd socket opened at startup and not yet in `links`, or -1 */
    bool has_connect_error; /* the last connection attempt failed; suppresses repeated warnings */
    bool logged_silence;    /* the notice that bfdd has sent nothing was already logged */
    uint64_t added_ns;      /* when the newest connection was opened */
    uint32_t count;
    struct sl_bfdd_link *links[SL_BFDD_LINKS_MAX]; /* connections to bfdd, oldest first */
    struct sl_bfd_registry registry;
    struct sl_log_rate refusals;
    uint32_t resend_index; /* index in `registry` at which resending continues */
    uint64_t resend_ns;    /* when the next states are resent */
};

/* ---- State reports ---- */

/*
 * Return a connection on which bfdd has sent a message, so that its protocol version is known, or
 * NULL. bfdd accepts a session's state on any connection.
 */
static struct sl_bfdd_link *find_active_link(const struct sl_bfdd *bfdd)
{
    for (uint32_t i = 0; i < bfdd->count; i++) {
        if (bfdd->links[i]->version != 0)
            return bfdd->links[i];
    }
    return NULL;
}

/*
 * Report changed sessions to bfdd. Without an active connection, discard the changes, because each
 * state is reported when bfdd requests the session again. If the output buffer is full, leave them
 * queued in the session manager.
 */
static void send_state_changes(struct sl_bfdd *bfdd)
{
    struct sl_bfdd_link *link = find_active_link(bfdd);
    struct sl_bfd_status status;
    uint32_t discriminator;
    while ((link == NULL || sl_bfdd_link_can_send(link)) &&
           bfdd->ops->next_changed(bfdd->ops->context, &discriminator)) {
        if (link != NULL && bfdd->ops->status(bfdd->ops->context, discriminator, &status))
            sl_bfdd_link_send_state(link, &status);
    }
}

/* Send the scheduled state reports that are due, as buffer space allows. */
static void send_pending_states(struct sl_bfdd *bfdd, uint64_t now_ns)
{
    struct sl_bfdd_link *link = find_active_link(bfdd);
    struct sl_bfd_status status;
    uint32_t discriminator;
    while (link != NULL && sl_bfdd_link_can_send(link) &&
           (discriminator = sl_bfd_registry_next_due_report(&bfdd->registry, now_ns)) != 0) {
        sl_bfd_registry_mark_reported(&bfdd->registry, discriminator);
        if (bfdd->ops->status(bfdd->ops->context, discriminator, &status))
            sl_bfdd_link_send_state(link, &status);
    }
}

/*
 * Periodically resend all session states, in batches. When many sessions change at once, bfdd's
 * buffer overflows, and it may wrongly consider a session down.
 */
static void resend_states(struct sl_bfdd *bfdd, uint64_t now_ns)
{
    struct sl_bfdd_link *link = find_active_link(bfdd);
    struct sl_bfd_status status;
    uint32_t discriminator, sent = 0;
    if (link == NULL || now_ns < bfdd->resend_ns)
        return;
    while (sent < SL_BFDD_RESENDS_PER_SEC && sl_bfdd_link_can_send(link) &&
           (discriminator =
                sl_bfd_registry_next_resendable(&bfdd->registry, &bfdd->resend_index)) != 0) {
        if (bfdd->ops->status(bfdd->ops->context, discriminator, &status))
            sl_bfdd_link_send_state(link, &status);
        sent++;
    }
    bool is_round_over = bfdd->resend_index == SL_BFD_REGISTRY_MAX;
    bfdd->resend_ns = now_ns + (is_round_over ? SL_BFDD_ROUND_NS : SL_BFDD_RETRY_NS);
    if (is_round_over)
        bfdd->resend_index = 0;
}

static void send_due_states(struct sl_bfdd *bfdd, uint64_t now_ns)
{
    send_pending_states(bfdd, now_ns);
    resend_states(bfdd, now_ns);
}

/* ---- Connection management ---- */

static_assert((SL_BFDD_LINKS_MAX - 1) * SL_BFDD_SESSIONS_PER_LINK >= SL_BFD_REGISTRY_MAX,
              "all sessions can be handed over");

/* Return true if there is exactly one connection and bfdd has sent nothing on it. */
static bool is_bfdd_silent(const struct sl_bfdd *bfdd)
{
    return bfdd->count == 1 && bfdd->links[0]->version == 0;
}

/* Return true if the newest bfdd connection has not carried any sessions yet. */
static bool has_spare_link(const struct sl_bfdd *bfdd)
{
    return bfdd->count > 0 && bfdd->links[bfdd->count - 1]->accepted_sessions == 0;
}

static void schedule_poll(struct sl_bfdd *bfdd, uint64_t at_ns)
{
    bfdd->source.due_ns = SL_MIN(bfdd->source.due_ns, at_ns);
}

static void close_link(struct sl_bfdd *bfdd, uint32_t index)
{
    struct sl_bfdd_link *link = bfdd->links[index];
    bfdd->count--;
    memmove(&bfdd->links[index], &bfdd->links[index + 1],
            (bfdd->count - index) * sizeof(bfdd->links[0]));
    sl_loop_remove(bfdd->loop, &link->source);
    close(link->source.fd);
    free(link);
}

/*
 * Close a failed connection and schedule a reconnect. bfdd then requests the affected sessions
 * again on a remaining or new connection. After one second without any connection, its built-in BFD
 * implementation sends Down to the neighbors.
 */
static void handle_link_failure(struct sl_bfdd *bfdd, struct sl_bfdd_link *link, int error)
{
    uint64_t now_ns = sl_loop_now_ns();
    uint32_t index = 0;
    while (bfdd->links[index] != link)
        index++;
    sl_bfd_registry_detach_link(&bfdd->registry, link, now_ns);
    /*
     * Shut the socket down, because close() would not end a connection that the broker also holds.
     */
    shutdown(link->source.fd, SHUT_RDWR);
    close_link(bfdd, index);
    sl_bfd_registry_schedule_all_reports(&bfdd->registry, now_ns);
    /* Delay the reconnect if the last connection was opened recently, to avoid a tight loop. */
    bool is_new = now_ns - bfdd->added_ns < SL_BFDD_RETRY_NS;
    schedule_poll(bfdd, is_new ? bfdd->added_ns + SL_BFDD_RETRY_NS : now_ns);
    if (bfdd->count == 0 || error == -EPROTO)
        SL_LOG(SL_LOG_WARNING,
               "bfdd: the connection at %s was closed: %s; sessions keep running for %u s",
               bfdd->path, error == -EPROTO ? "protocol error" : strerror(-error),
               (unsigned)(SL_BFD_REGISTRY_GRACE_NS / SL_SECOND_NS));
}

static void handle_link_event(struct sl_source *source, short ready)
{
    struct sl_bfdd_link *link = (struct sl_bfdd_link *)source;
    struct sl_bfdd *bfdd = source->context;
    (void)ready;
    int error = sl_bfdd_link_serve(link);
    if (error != 0) {
        handle_link_failure(bfdd, link, error);
        return;
    }
    /* Send queued state changes, because the output buffer may have space again. */
    send_state_changes(bfdd);
    if (!has_spare_link(bfdd))
        schedule_poll(bfdd, sl_loop_now_ns() + SL_BFDD_BURST_NS);
}

/*
 * Give newer bfdd connections lower descriptor numbers. At exit, the kernel closes the highest
 * descriptor first, so the spare (newest) connection closes last and bfdd can move its sessions
 * there. This matters when a container stops, because the broker process, which normally holds that
 * connection open, is killed too.
 */
static int renumber_link_fd(const struct sl_bfdd *bfdd, int fd)
{
    int moved = fcntl(fd, F_DUPFD_CLOEXEC, SL_BFDD_DESCRIPTOR - (int)bfdd->count);
    if (moved < 0) /* the requested number exceeds RLIMIT_NOFILE */
        return fd;
    close(fd);
    return moved;
}

static int connect_link(struct sl_bfdd *bfdd, struct sl_bfdd_link *link)
{
    int fd = bfdd->initial_fd >= 0 ? bfdd->initial_fd : sl_bfdd_connect(bfdd->path);
    bfdd->initial_fd = -1;
    if (fd < 0)
        return fd;
    fd = renumber_link_fd(bfdd, fd);
    link->source = (struct sl_source){.fd = fd,
                                      .events = POLLIN,
                                      .due_ns = UINT64_MAX,
                                      .run = handle_link_event,
                                      .context = bfdd};
    int error = sl_loop_add(bfdd->loop, &link->source);
    if (error != 0)
        close(fd);
    return error;
}

static int add_link(struct sl_bfdd *bfdd)
{
    struct sl_bfdd_link *link = calloc(1, sizeof(*link));
    int error = link != NULL ? connect_link(bfdd, link) : -ENOMEM;
    if (error != 0) {
        free(link);
        return error;
    }
    link->ops = bfdd->ops;
    link->wanted = &bfdd->registry;
    link->refusals = &bfdd->refusals;
    bfdd->links[bfdd->count++] = link;
    bfdd->added_ns = sl_loop_now_ns();
    /* Postpone the periodic resend of all states, because each new session is reported anyway. */
    bfdd->resend_ns = bfdd->added_ns + SL_BFDD_ROUND_NS;
    return 0;
}

static void log_connect_result(struct sl_bfdd *bfdd, int error)
{
    if (error == 0 && bfdd->count == 1)
        SL_LOG(SL_LOG_NOTICE, "bfdd: connected at %s", bfdd->path);
    else if (error != 0 && !bfdd->has_connect_error)
        SL_LOG(SL_LOG_WARNING,
               "bfdd: cannot connect at %s: %s; start it with --dplaneaddr unix:%s; trying again",
               bfdd->path, strerror(-error), bfdd->path);
    bfdd->has_connect_error = error != 0;
}

/*
 * Log once if bfdd has sent nothing for SL_BFDD_QUIET_NS. It stays silent until it has read its
 * configuration, which takes time quadratic in the number of neighbors.
 */
static void log_if_bfdd_silent(struct sl_bfdd *bfdd, uint64_t now_ns)
{
    uint64_t quiet_ns = bfdd->added_ns + SL_BFDD_QUIET_NS;
    if (!is_bfdd_silent(bfdd)) {
        bfdd->logged_silence = false;
    } else if (now_ns < quiet_ns) {
        schedule_poll(bfdd, quiet_ns);
    } else if (!bfdd->logged_silence) {
        bfdd->logged_silence = true;
        SL_LOG(SL_LOG_NOTICE,
               "bfdd: connected at %s, but received no sessions; bfdd has none or is still loading "
               "its configuration, which takes minutes with thousands of neighbors",
               bfdd->path);
    }
}

/*
 * Keep one unused bfdd connection open, and schedule the next poll. On each new connection, bfdd
 * sends only as many sessions as fit in 8 KB; the rest wait for another connection.
 */
static void maintain_links(struct sl_bfdd *bfdd, uint64_t now_ns)
{
    bfdd->source.due_ns = UINT64_MAX;
    if (!has_spare_link(bfdd) && bfdd->count < SL_BFDD_LINKS_MAX) {
        int error = add_link(bfdd);
        log_connect_result(bfdd, error);
        if (error != 0)
            schedule_poll(bfdd, now_ns + SL_BFDD_RETRY_NS);
    }
    log_if_bfdd_silent(bfdd, now_ns);
    if (bfdd->registry.unlinked > 0 || bfdd->registry.pending_reports > 0 ||
        bfdd->refusals.held > 0)
        schedule_poll(bfdd, now_ns + SL_BFDD_RETRY_NS);
    if (find_active_link(bfdd) != NULL)
        schedule_poll(bfdd, bfdd->resend_ns);
}

/* ---- Event source ---- */

static void expire_orphaned_sessions(struct sl_bfdd *bfdd, uint64_t now_ns)
{
    uint32_t discriminator;
    if (is_bfdd_silent(bfdd) && now_ns - bfdd->added_ns < SL_BFDD_START_NS)
        bfdd->registry.awaited_ns = now_ns;
    while ((discriminator = sl_bfd_registry_pop_expired(&bfdd->registry, now_ns)) != 0)
        bfdd->ops->remove(bfdd->ops->context, discriminator);
}

static void poll_bfdd(struct sl_source *source, short ready)
{
    struct sl_bfdd *bfdd = source->context;
    uint64_t now_ns = sl_loop_now_ns();
    (void)ready;
    send_state_changes(bfdd);
    if (now_ns < source->due_ns)
        return;
    expire_orphaned_sessions(bfdd, now_ns);
    send_due_states(bfdd, now_ns);
    sl_log_rate_flush(&bfdd->refusals, now_ns);
    maintain_links(bfdd, now_ns);
}

/* Close all bfdd connections and free the instance. The sessions keep running. */
static void close_source(struct sl_source *source)
{
    struct sl_bfdd *bfdd = source->context;
    while (bfdd->count > 0)
        close_link(bfdd, 0);
    if (bfdd->initial_fd >= 0)
        close(bfdd->initial_fd);
    sl_loop_remove(bfdd->loop, &bfdd->source);
    sl_log_rate_force_flush(&bfdd->refusals);
    sl_bfd_registry_destroy(&bfdd->registry);
    free(bfdd);
}

/*
 * Connect to bfdd, and have the broker hold the connection so that it outlives a killed node. When
 * a connection closes, bfdd moves its sessions to another one without notifying BGP. If none is
 * left, bfdd runs the sessions itself, and reports them down to BGP as soon as a node connects
 * again.
 */
int sl_bfdd_connect_job(const char *path, const void *unused)
{
    const int fd = sl_socket_file_connect(path, SOCK_STREAM);
    (void)unused;
    if (fd >= 0)
        sl_broker_hold_connection(fd);
    return fd;
}

int sl_bfdd_connect(const char *path)
{
    return sl_broker_run_job(sl_bfdd_connect_job, path, NULL);
}

void sl_bfdd_reserve_links(struct sl_bfdd *bfdd, uint32_t sessions)
{
    while (bfdd->count * SL_BFDD_SESSIONS_PER_LINK < sessions && bfdd->count < SL_BFDD_LINKS_MAX &&
           !bfdd->has_connect_error)
        log_connect_result(bfdd, add_link(bfdd));
}

void sl_bfdd_keep_links_open(const struct sl_bfdd *bfdd)
{
    for (uint32_t i = 0; i < bfdd->count; i++)
        sl_broker_keep_open(bfdd->links[i]->source.fd);
}

int sl_bfdd_open(struct sl_bfdd **out, struct sl_loop *loop, const char *path, int initial_fd,
                 const struct sl_bfdd_ops *ops)
{
    struct sl_bfdd *bfdd = calloc(1, sizeof(*bfdd));
    if (bfdd == NULL)
        return -ENOMEM;
    bfdd->loop = loop;
    bfdd->ops = ops;
    bfdd->path = path;
    bfdd->initial_fd = initial_fd;
    bfdd->source = (struct sl_source){.fd = -1, /* due_ns is 0, so the source runs immediately */
                                      .run_on_wakeup = true,
                                      .run = poll_bfdd,
                                      .close = close_source,
                                      .context = bfdd};
    int error = sl_bfd_registry_init(&bfdd->registry);
    if (error == 0)
        error = sl_loop_add(loop, &bfdd->source);
    if (error != 0) {
        sl_bfd_registry_destroy(&bfdd->registry);
        free(bfdd);
        return error;
    }
    *out = bfdd;
    return 0;
}
