/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/bfd/bfdd.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/modules/bfd/bfdd_private.h"
#include "ports/os/opener.h"
#include "ports/os/socket_file.h"

static void end_old_sessions(struct sl_bfdd *b, uint64_t now_ns)
{
    uint32_t discriminator;
    if (sl_bfdd_is_silent(b) && now_ns - b->added_ns < SL_BFDD_START_NS)
        b->wanted.awaited_ns = now_ns;
    while ((discriminator = sl_bfd_wanted_take_old(&b->wanted, now_ns)) != 0)
        b->judge->remove(b->judge->context, discriminator);
}

static void run(struct sl_source *source, short ready)
{
    struct sl_bfdd *b = source->context;
    uint64_t now_ns = sl_loop_now_ns();
    (void)ready;
    sl_bfdd_tell_changes(b);
    if (now_ns < source->due_ns)
        return;
    end_old_sessions(b, now_ns);
    sl_bfdd_tell_due(b, now_ns);
    sl_log_rate_flush(&b->refusals, now_ns);
    sl_bfdd_look_at_links(b, now_ns);
}

static void close_source(struct sl_source *source)
{
    sl_bfdd_close(source->context);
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
        sl_opener_hold(fd);
    return fd;
}

int sl_bfdd_dial(const char *path)
{
    return sl_opener_run(sl_bfdd_dial_and_hold, path, NULL);
}

int sl_bfdd_open(struct sl_bfdd **out, struct sl_loop *loop, const char *path, int dialled,
                 const struct sl_bfd_judge *judge)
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

void sl_bfdd_close(struct sl_bfdd *b)
{
    if (b == NULL)
        return;
    while (b->count > 0)
        sl_bfdd_drop_link(b, 0);
    if (b->dialled >= 0)
        close(b->dialled);
    sl_loop_remove(b->loop, &b->source);
    sl_log_rate_finish(&b->refusals);
    sl_bfd_wanted_close(&b->wanted);
    free(b);
}
