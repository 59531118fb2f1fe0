/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/bfd/bfdd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/api/macros.h"
#include "ports/modules/bfd/link.h"
#include "ports/modules/bfd/wanted.h"
#include "ports/os/broker.h"
#include "ports/os/log.h"
#include "ports/os/socket_file.h"

struct sl_bfdd {
    struct sl_source source; /* due when the links need a check */
    struct sl_loop *loop;
    const struct sl_bfd_provider *judge;
    const char *path;
    int dialled;       /* a connection that has no link yet; -1: none */
    bool is_missed;    /* the last attempt failed, which was logged */
    bool is_quiet;     /* bfdd's silence was logged */
    uint64_t added_ns; /* when the last link began */
    uint32_t count;
    struct sl_bfdd_link *links[SL_BFDD_LINKS_MAX]; /* the oldest first */
    struct sl_bfd_wanted wanted;
    struct sl_log_rate refusals;
    uint32_t told_at; /* index in `wanted` at which resending continues */
    uint64_t told_ns; /* when the next states are resent */
};

/* ---- which session states are sent to bfdd, and when ---- */

/* Returns a link on which bfdd has sent something, so that its version is known; or NULL. bfdd
 * accepts a state on any link. */
static struct sl_bfdd_link *speaking_link(const struct sl_bfdd *b)
{
    for (uint32_t i = 0; i < b->count; i++) {
        if (b->links[i]->version != 0)
            return b->links[i];
    }
    return NULL;
}

/* Without a link, changes are dropped: bfdd receives each session's state at the next handover.
 * While bfdd does not read, changes stay queued in the judge. */
static void tell_changes(struct sl_bfdd *b)
{
    struct sl_bfdd_link *link = speaking_link(b);
    struct sl_bfd_status status;
    uint32_t discriminator;
    while ((link == NULL || sl_bfdd_link_has_room(link)) &&
           b->judge->next_changed(b->judge->context, &discriminator)) {
        if (link != NULL && b->judge->status(b->judge->context, discriminator, &status))
            sl_bfdd_link_tell(link, &status);
    }
}

/* Sends the states that bfdd is owed, while the link has room. */
static void tell_owed(struct sl_bfdd *b, uint64_t now_ns)
{
    struct sl_bfdd_link *link = speaking_link(b);
    struct sl_bfd_status status;
    uint32_t discriminator;
    while (link != NULL && sl_bfdd_link_has_room(link) &&
           (discriminator = sl_bfd_wanted_due(&b->wanted, now_ns)) != 0) {
        sl_bfd_wanted_told(&b->wanted, discriminator);
        if (b->judge->status(b->judge->context, discriminator, &status))
            sl_bfdd_link_tell(link, &status);
    }
}

/* When many sessions change at once, bfdd's buffer overflows, and it may consider a running session
 * down. So all states are resent periodically, a part at a time. */
static void tell_again(struct sl_bfdd *b, uint64_t now_ns)
{
    struct sl_bfdd_link *link = speaking_link(b);
    struct sl_bfd_status status;
    uint32_t discriminator, told = 0;
    if (link == NULL || now_ns < b->told_ns)
        return;
    while (told < SL_BFDD_TOLD_AGAIN && sl_bfdd_link_has_room(link) &&
           (discriminator = sl_bfd_wanted_next(&b->wanted, &b->told_at)) != 0) {
        if (b->judge->status(b->judge->context, discriminator, &status))
            sl_bfdd_link_tell(link, &status);
        told++;
    }
    bool is_round_over = b->told_at == SL_BFD_WANTED_MAX;
    b->told_ns = now_ns + (is_round_over ? SL_BFDD_ROUND_NS : SL_BFDD_RETRY_NS);
    if (is_round_over)
        b->told_at = 0;
}

/* Sends the states that are owed, and periodically all states. */
static void tell_due(struct sl_bfdd *b, uint64_t now_ns)
{
    tell_owed(b, now_ns);
    tell_again(b, now_ns);
}

/* ---- links come and go ---- */

_Static_assert((SL_BFDD_LINKS_MAX - 1) * SL_BFDD_LINK_FILL >= SL_BFD_WANTED_MAX,
               "all sessions can be handed over");

/* Returns whether there is a link, but bfdd has sent nothing on it. */
static bool is_silent(const struct sl_bfdd *b)
{
    return b->count == 1 && b->links[0]->version == 0;
}

/* All links except the last have brought sessions. */
static bool is_last_unused(const struct sl_bfdd *b)
{
    return b->count > 0 && b->links[b->count - 1]->handed_over == 0;
}

static void look_again(struct sl_bfdd *b, uint64_t at_ns)
{
    if (at_ns < b->source.due_ns)
        b->source.due_ns = at_ns;
}

static void drop_link(struct sl_bfdd *b, uint32_t place)
{
    struct sl_bfdd_link *link = b->links[place];
    b->count--;
    memmove(&b->links[place], &b->links[place + 1], (b->count - place) * sizeof(b->links[0]));
    sl_loop_remove(b->loop, &link->source);
    close(link->source.fd);
    free(link);
}

/* bfdd hands its sessions over again at once, on a remaining link or on a new one. After a second
 * without a link, bfdd's own BFD implementation sends Down to the neighbors. */
static void end_link(struct sl_bfdd *b, struct sl_bfdd_link *link, int error)
{
    uint64_t now_ns = sl_loop_now_ns();
    uint32_t place = 0;
    while (b->links[place] != link)
        place++;
    sl_bfd_wanted_unlink(&b->wanted, link, now_ns);
    shutdown(link->source.fd, SHUT_RDWR); /* the opener may have it, too */
    drop_link(b, place);
    sl_bfd_wanted_owe_all(&b->wanted, now_ns);
    bool is_new = now_ns - b->added_ns < SL_BFDD_RETRY_NS; /* avoids reconnecting in a tight loop */
    look_again(b, is_new ? b->added_ns + SL_BFDD_RETRY_NS : now_ns);
    if (b->count == 0 || error == -EPROTO)
        SL_LOG(SL_LOG_WARNING, "bfdd: the connection at %s has ended: %s; sessions go on for %u s",
               b->path, error == -EPROTO ? "its messages make no sense" : strerror(-error),
               (unsigned)(SL_BFD_WANTED_KEPT_NS / SL_SECOND_NS));
}

static void run_link(struct sl_source *source, short ready)
{
    struct sl_bfdd_link *link = (struct sl_bfdd_link *)source;
    struct sl_bfdd *b = source->context;
    (void)ready;
    int error = sl_bfdd_link_serve(link);
    if (error != 0) {
        end_link(b, link, error);
        return;
    }
    tell_changes(b); /* there may be room for them now */
    if (!is_last_unused(b))
        look_again(b, sl_loop_now_ns() + SL_BFDD_BURST_NS);
}

/* A container's end kills the opener, which holds the newest link. Then bfdd should at least see
 * that link, which has no sessions, end last. The kernel closes the greatest descriptor first. */
static int put_below_older(const struct sl_bfdd *b, int fd)
{
    int moved = fcntl(fd, F_DUPFD_CLOEXEC, SL_BFDD_DESCRIPTOR - (int)b->count);
    if (moved < 0) /* above the limit of open files */
        return fd;
    close(fd);
    return moved;
}

static int connect_link(struct sl_bfdd *b, struct sl_bfdd_link *link)
{
    int fd = b->dialled >= 0 ? b->dialled : sl_bfdd_dial(b->path);
    b->dialled = -1;
    if (fd < 0)
        return fd;
    fd = put_below_older(b, fd);
    link->source = (struct sl_source){
        .fd = fd, .events = POLLIN, .due_ns = UINT64_MAX, .run = run_link, .context = b};
    int error = sl_loop_add(b->loop, &link->source);
    if (error != 0)
        close(fd);
    return error;
}

static int add_link(struct sl_bfdd *b)
{
    struct sl_bfdd_link *link = calloc(1, sizeof(*link));
    int error = link != NULL ? connect_link(b, link) : -ENOMEM;
    if (error != 0) {
        free(link);
        return error;
    }
    link->judge = b->judge;
    link->wanted = &b->wanted;
    link->refusals = &b->refusals;
    b->links[b->count++] = link;
    b->added_ns = sl_loop_now_ns();
    b->told_ns = b->added_ns + SL_BFDD_ROUND_NS; /* a handover is answered with the state */
    return 0;
}

static void log_attempt(struct sl_bfdd *b, int error)
{
    if (error == 0 && b->count == 1)
        SL_LOG(SL_LOG_NOTICE, "bfdd: connected at %s", b->path);
    else if (error != 0 && !b->is_missed)
        SL_LOG(SL_LOG_WARNING,
               "bfdd: cannot connect at %s: %s; start it with --dplaneaddr unix:%s; trying again",
               b->path, strerror(-error), b->path);
    b->is_missed = error != 0;
}

/* bfdd serves no link until it has read its configuration. That time grows with the square of the
 * number of neighbors. */
static void look_whether_quiet(struct sl_bfdd *b, uint64_t now_ns)
{
    uint64_t quiet_ns = b->added_ns + SL_BFDD_QUIET_NS;
    if (!is_silent(b)) {
        b->is_quiet = false;
    } else if (now_ns < quiet_ns) {
        look_again(b, quiet_ns);
    } else if (!b->is_quiet) {
        b->is_quiet = true;
        SL_LOG(SL_LOG_NOTICE,
               "bfdd: connected at %s, but it hands over no session: it has none, or still reads "
               "its configuration, which takes minutes with thousands of neighbors",
               b->path);
    }
}

/* Adds a link if bfdd needs one, and sets the source's next deadline. When a link begins, bfdd
 * hands over its sessions, but only as many as fit into 8 KB; the others wait for another link. So
 * one unused link is always kept open. */
static void look_at_links(struct sl_bfdd *b, uint64_t now_ns)
{
    b->source.due_ns = UINT64_MAX;
    if (!is_last_unused(b) && b->count < SL_BFDD_LINKS_MAX) {
        int error = add_link(b);
        log_attempt(b, error);
        if (error != 0)
            look_again(b, now_ns + SL_BFDD_RETRY_NS);
    }
    look_whether_quiet(b, now_ns);
    if (b->wanted.unlinked > 0 || b->wanted.owed > 0 || b->refusals.held > 0)
        look_again(b, now_ns + SL_BFDD_RETRY_NS);
    if (speaking_link(b) != NULL)
        look_again(b, b->told_ns);
}

/* ---- the source in the loop ---- */

static void end_old_sessions(struct sl_bfdd *b, uint64_t now_ns)
{
    uint32_t discriminator;
    if (is_silent(b) && now_ns - b->added_ns < SL_BFDD_START_NS)
        b->wanted.awaited_ns = now_ns;
    while ((discriminator = sl_bfd_wanted_take_old(&b->wanted, now_ns)) != 0)
        b->judge->remove(b->judge->context, discriminator);
}

static void run(struct sl_source *source, short ready)
{
    struct sl_bfdd *b = source->context;
    uint64_t now_ns = sl_loop_now_ns();
    (void)ready;
    tell_changes(b);
    if (now_ns < source->due_ns)
        return;
    end_old_sessions(b, now_ns);
    tell_due(b, now_ns);
    sl_log_rate_flush(&b->refusals, now_ns);
    look_at_links(b, now_ns);
}

/* The judge keeps the sessions. */
static void close_source(struct sl_source *source)
{
    struct sl_bfdd *b = source->context;
    while (b->count > 0)
        drop_link(b, 0);
    if (b->dialled >= 0)
        close(b->dialled);
    sl_loop_remove(b->loop, &b->source);
    sl_log_rate_finish(&b->refusals);
    sl_bfd_wanted_close(&b->wanted);
    free(b);
}

/* The newest link must outlive the node, even if that is killed. When a link ends, bfdd moves its
 * sessions to another link without notifying BGP. Without another link, bfdd runs them itself, and
 * reports them down to BGP as soon as a node connects again. All links of a process end at once,
 * and FRR notices that in any order, so one link needs another owner. */
int sl_bfdd_dial_and_hold(const char *path, const void *none)
{
    const int fd = sl_socket_file_dial(path, SOCK_STREAM);
    (void)none;
    if (fd >= 0)
        sl_broker_hold(fd);
    return fd;
}

int sl_bfdd_dial(const char *path)
{
    return sl_broker_run(sl_bfdd_dial_and_hold, path, NULL);
}

int sl_bfdd_open(struct sl_bfdd **out, struct sl_loop *loop, const char *path, int dialled,
                 const struct sl_bfd_provider *judge)
{
    struct sl_bfdd *b = calloc(1, sizeof(*b));
    if (b == NULL)
        return -ENOMEM;
    b->loop = loop;
    b->judge = judge;
    b->path = path;
    b->dialled = dialled;
    b->source = (struct sl_source){.fd = -1, /* due at once */
                                   .wants_news = true,
                                   .run = run,
                                   .close = close_source,
                                   .context = b};
    int error = sl_bfd_wanted_open(&b->wanted);
    if (error == 0)
        error = sl_loop_add(loop, &b->source);
    if (error != 0) {
        sl_bfd_wanted_close(&b->wanted);
        free(b);
        return error;
    }
    *out = b;
    return 0;
}
