/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/node.h"

#include <errno.h>

#include "lib/api/fast.h"
#include "lib/api/planes.h"
#include "lib/crypto/seal/life.h"
#include "lib/embed/embedded.h"

/* The node calls `send` and others while it works. If one of these called the node, or handed a
 * frame to another node that answers at once, its tables would change in the middle of an
 * operation. false: that is so, and the call must do nothing. */
static bool enter(struct sl_node_own *own, uint64_t now_ns)
{
    if (own->is_working)
        return false;
    own->is_working = true;
    if (now_ns > own->now_ns)
        __atomic_store_n(&own->now_ns, now_ns, __ATOMIC_RELAXED);
    return true;
}

/* NULL: the node has ended, or its engine runs in a worker of a DPDK program. */
static struct sl_node_own *own_of(const struct sl_node *node)
{
    return node != NULL ? node->own : NULL;
}

uint64_t sl_node_deadline(const struct sl_node *node)
{
    const struct sl_node_own *own = own_of(node);
    return own != NULL && !sl_guard_is_off(&node->guard) ? own->step.next_deadline_ns : UINT64_MAX;
}

/* The node may have ended afterwards. */
static void leave(struct sl_node *node)
{
    struct sl_node_own *own = node->own;
    own->is_working = false;
    if (own->is_reporting) /* `event` has called the node */
        return;
    sl_node_report(node);
    if (own->must_end)
        sl_node_end(node);
}

uint64_t sl_node_now_ns(const struct sl_node *node)
{
    return node->own != NULL ? __atomic_load_n(&node->own->now_ns, __ATOMIC_RELAXED)
                             : node->read_clock(node);
}

static void step(struct sl_node *node, const struct sl_input *input)
{
    struct sl_node_own *own = node->own;
    own->step = sl_engine_step(node->engine, own->now_ns, input);
    if (own->trust != NULL && !own->trust->waits)
        (void)sl_pairing_work(&own->trust->pairing, true);
    while (own->trust != NULL &&
           (input = sl_node_trust_next(own->trust, own->zero_ns + own->now_ns)) != NULL)
        own->step = sl_engine_step(node->engine, own->now_ns, input);
    while (own->step.more)
        own->step = sl_engine_step(node->engine, own->now_ns, NULL);
    if (own->spare_bytes != 0)
        sl_engine_note_traffic(node->engine, own->now_ns, own->spare_bytes, 0);
    own->spare_bytes = 0;
}

struct command {
    struct sl_node *node;
    sl_command_run_fn run; /* NULL: only what is due is done */
    const void *arguments;
    uint32_t bytes;
};

static int run_command(void *argument)
{
    const struct command *c = argument;
    struct sl_node *node = c->node;
    const int rc =
        c->run != NULL ? c->run(node->engine, node->own->now_ns, c->arguments, c->bytes) : 0;
    step(node, NULL);
    return rc;
}

int sl_node_run(struct sl_node *node, uint64_t now_ns, sl_command_run_fn run, const void *arguments,
                uint32_t bytes)
{
    struct command command = {node, run, arguments, bytes};
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    if (node->own == NULL)
        return node->run(node, run, arguments, bytes);
    if (!enter(node->own, now_ns))
        return -EDEADLK;
    const int rc = sl_guard_run(&node->guard, run_command, &command);
    leave(node);
    return rc;
}

static int join(struct sl_engine *engine, uint64_t now_ns, const void *seeds, uint32_t bytes)
{
    return sl_engine_join(engine, now_ns, seeds, bytes / (uint32_t)sizeof(struct sl_endpoint));
}

int sl_node_join(struct sl_node *node, uint64_t now_ns, const struct sl_endpoint *seeds,
                 unsigned count)
{
    if (count > SL_SEEDS_MAX || (seeds == NULL && count > 0))
        return -EINVAL;
    for (unsigned i = 0; i < count; i++) {
        if (!sl_endpoint_is_set(&seeds[i]))
            return -EINVAL;
    }
    return sl_node_run(node, now_ns, join, seeds, count * (uint32_t)sizeof(*seeds));
}

struct link {
    uint32_t plane, has_link;
};

static int set_link(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                    uint32_t bytes)
{
    const struct link *link = arguments;
    (void)bytes;
    if (link->plane >= SL_PLANES || sl_engine_fast(engine)->paths == NULL)
        return -EINVAL;
    sl_engine_note_link(engine, now_ns, link->plane, link->has_link != 0);
    return 0;
}

int sl_node_set_link(struct sl_node *node, uint64_t now_ns, unsigned plane, bool has_link)
{
    const struct link link = {plane, has_link};
    return sl_node_run(node, now_ns, set_link, &link, sizeof(link));
}

int sl_node_leave(struct sl_node *node, uint64_t now_ns)
{
    return sl_node_run(node, now_ns, sl_command_leave, NULL, 0);
}

int sl_node_set_keys(struct sl_node *node, const char *keys, char why[SL_WHY_BYTES])
{
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    if (sl_guard_is_off(&node->guard))
        return -ENOTRECOVERABLE;
    if (node->own != NULL && node->own->is_working) /* the keys may be in use further up */
        return -EDEADLK;
    struct sl_node_sealing *sealing = node->sealing;
    if (keys == NULL)
        return sl_node_refuse(why, "the text of the keys is NULL");
    if (sealing == NULL)
        return sl_node_refuse(why, "the node was created without keys, so it never has any");
    if (sl_retire_is_pending(&sealing->ticket))
        return -EAGAIN;
    int rc = sl_node_sealing_set(sealing, keys, sl_node_now_ns(node), why);
    if (rc != 0)
        return rc;
    sealing->ticket.pending = 1;
    sl_node_retire(node, &sealing->ticket);
    const struct sl_key_note note = sl_key_ring_note(sealing->node.ring);
    return sl_node_run(node, 0, sl_engine_note_keys, &note, sizeof(note));
}

int sl_node_set_unix_time(struct sl_node *node, uint64_t now_ns, uint64_t unix_time_ns)
{
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    const uint64_t at_ns = node->own != NULL ? now_ns : node->read_clock(node);
    const uint64_t zero_us = sl_node_zero_us(at_ns, unix_time_ns);
    if (node->own != NULL)
        node->own->zero_ns = unix_time_ns - now_ns;
    if (node->sealing != NULL)
        sl_life_note_wall(&node->sealing->node, zero_us);
    return sl_node_run(node, now_ns, sl_engine_set_wall, &zero_us, sizeof(zero_us));
}

struct arrival {
    struct sl_node *node;
    struct sl_frame_io io;
};

static int receive(void *argument)
{
    struct arrival *a = argument;
    struct sl_node *node = a->node;
    const struct sl_node_options *o = &node->options;
    struct sl_node_own *own = node->own;
    const uint64_t charged_bytes = own->counters.charged_bytes;
    const uint64_t served_bytes = own->counters.served_bytes;
    enum sl_verdict verdict =
        sl_fast_frame(sl_engine_fast(node->engine), &own->lane, own->now_ns, &a->io, own->input);
    sl_engine_note_traffic(node->engine, own->now_ns, own->counters.charged_bytes - charged_bytes,
                           own->counters.served_bytes - served_bytes);
    if (verdict == SL_VERDICT_ANSWER)
        o->send(o->context, a->io.bytes, a->io.length_bytes, &a->io.from);
    else if (verdict == SL_VERDICT_RELAY)
        o->send(o->context, a->io.bytes, a->io.length_bytes, &a->io.to);
    if (a->io.to_engine)
        step(node, own->input);
    return 0;
}

void sl_node_receive(struct sl_node *node, uint64_t now_ns, void *frame, size_t frame_bytes,
                     size_t room_bytes, const struct sl_endpoint *from)
{
    struct sl_node_own *own = own_of(node);
    if (own == NULL || frame == NULL || from == NULL || frame_bytes > room_bytes ||
        !enter(own, now_ns))
        return;
    struct arrival a = {node,
                        {.bytes = frame,
                         .length_bytes = (uint32_t)frame_bytes,
                         .room_bytes = (uint32_t)room_bytes,
                         .from = *from}};
    a.io.from.plane = from->plane != 0 && sl_endpoint_is_set(&node->options.second);
    (void)sl_guard_run(&node->guard, receive, &a);
    own->is_working = false;
    if (a.io.to_engine)
        leave(node);
}

uint64_t sl_node_poll(struct sl_node *node, uint64_t now_ns)
{
    if (own_of(node) != NULL)
        (void)sl_node_run(node, now_ns, NULL, NULL, 0);
    return sl_node_deadline(node);
}

static bool has_open_ticket(const struct sl_node *node)
{
    const struct sl_retire_ticket *const *tickets = node->own->tickets;
    uint32_t i = 0;
    while (i < SL_EMBED_TICKETS && tickets[i] != NULL && !sl_retire_is_pending(tickets[i]))
        i++;
    return (i < SL_EMBED_TICKETS && tickets[i] != NULL) ||
           (node->sealing != NULL && sl_retire_is_pending(&node->sealing->ticket));
}

int sl_node_destroy(struct sl_node *node)
{
    if (sl_node_engine(node) == NULL)
        return node == NULL ? 0 : -EBADF;
    struct sl_node_own *own = node->own;
    if (own == NULL)
        return -EPERM;
    if (own->is_working)
        return -EDEADLK;
    if (has_open_ticket(node))
        return -EBUSY;
    own->must_end = true;
    if (!own->is_reporting) /* else leave() ends it */
        sl_node_end(node);
    return 0;
}
