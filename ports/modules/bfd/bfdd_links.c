/* SPDX-License-Identifier: BSD-3-Clause */
/* Links with bfdd come and go. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/modules/bfd/bfdd_private.h"
#include "ports/os/log.h"

_Static_assert((SL_BFDD_LINKS_MAX - 1) * SL_BFDD_LINK_FILL >= SL_BFD_WANTED_MAX,
               "all sessions can be handed over");

bool sl_bfdd_is_silent(const struct sl_bfdd *b)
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

void sl_bfdd_drop_link(struct sl_bfdd *b, uint32_t place)
{
    struct sl_bfdd_link *link = b->links[place];
    b->count--;
    memmove(&b->links[place], &b->links[place + 1], (b->count - place) * sizeof(b->links[0]));
    sl_loop_remove(b->loop, &link->source);
    close(link->source.fd);
    free(link);
}

/* bfdd hands its sessions over again at once, on a remaining link or on a new one. After a second
 * without a link, bfdd's own BFD implementation sends Down to the neighbours. */
static void end_link(struct sl_bfdd *b, struct sl_bfdd_link *link, int error)
{
    uint64_t now_ns = sl_loop_now_ns();
    uint32_t place = 0;
    while (b->links[place] != link)
        place++;
    sl_bfd_wanted_unlink(&b->wanted, link, now_ns);
    shutdown(link->source.fd, SHUT_RDWR); /* the opener may have it, too */
    sl_bfdd_drop_link(b, place);
    sl_bfd_wanted_owe_all(&b->wanted, now_ns);
    bool is_new = now_ns - b->added_ns < SL_BFDD_RETRY_NS; /* avoids reconnecting in a tight loop */
    look_again(b, is_new ? b->added_ns + SL_BFDD_RETRY_NS : now_ns);
    if (b->count == 0 || error == -EPROTO)
        SL_LOG(SL_LOG_WARNING, "bfdd: the connection at %s has ended: %s; sessions go on for %u s",
               b->path, error == -EPROTO ? "its messages make no sense" : strerror(-error),
               (unsigned)(SL_BFD_WANTED_KEPT_NS / 1000000000));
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
    sl_bfdd_tell_changes(b); /* there may be room for them now */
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
 * number of neighbours. */
static void look_whether_quiet(struct sl_bfdd *b, uint64_t now_ns)
{
    uint64_t quiet_ns = b->added_ns + SL_BFDD_QUIET_NS;
    if (!sl_bfdd_is_silent(b)) {
        b->is_quiet = false;
    } else if (now_ns < quiet_ns) {
        look_again(b, quiet_ns);
    } else if (!b->is_quiet) {
        b->is_quiet = true;
        SL_LOG(SL_LOG_NOTICE,
               "bfdd: connected at %s, but it hands over no session: it has none, or still reads "
               "its configuration, which takes minutes with thousands of neighbours",
               b->path);
    }
}

/* When a link begins, bfdd hands over its sessions, but only as many as fit into 8 KB; the others
 * wait for another link. So one unused link is always kept open. */
void sl_bfdd_look_at_links(struct sl_bfdd *b, uint64_t now_ns)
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
    if (sl_bfdd_speaking_link(b) != NULL)
        look_again(b, b->told_ns);
}
