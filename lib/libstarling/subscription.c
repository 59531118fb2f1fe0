/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Subscriptions: a watch (gossip/feed/watch.h) that repairs its overflows with a snapshot.
 *
 * A snapshot scans the store only while the queue is empty, so its size cannot cause an overflow.
 * A queued change may then be older than what the scan has reported. Until the snapshot ends, a
 * change is therefore reported only if the store still agrees with it. If not, a later one follows.
 */
#include "lib/libstarling/subscription.h"

#include <errno.h>
#include <string.h>

#include "lib/gossip/feed/watch.h"
#include "lib/gossip/kv/kv.h"
#include "lib/host/tables.h"
#include "lib/libstarling/batches.h"
#include "lib/libstarling/embedded.h"

/* Space for the keys and values of one burst: about 250 short values, or 29 of the longest. */
#define BURST_BYTES 32768
/* Changes and items that one call may examine, which bounds its latency. */
#define WORK_MAX    256

enum snapshot_state { SNAPSHOT_NEEDED, SNAPSHOT_SCANNING, SNAPSHOT_SCANNED, SNAPSHOT_DONE };

struct sl_subscription {
    struct sl_node *node;
    struct sl_node_options allocator; /* the node's, which the subscription may outlive */
    struct sl_watch watch;
    enum snapshot_state state;
    uint32_t scanned_tables; /* the members' keys come after the tables */
    uint64_t scanned_id;
    _Alignas(struct sl_queued_change) uint8_t staged[BURST_BYTES];
    uint64_t ring[];
};

/* ---- Creation and destruction ---- */

static int run_nothing(struct sl_engine *engine, uint64_t now_ns, const void *none, uint32_t bytes)
{
    (void)engine;
    (void)now_ns;
    (void)none;
    (void)bytes;
    return 0;
}

/* Wait for the change that the engine may be making, which has not seen the current watches. */
static int wait_for_engine(struct sl_node *node)
{
    if (node->own == NULL)
        return sl_node_run_command(node, 0, run_nothing, NULL, 0);
    return 0; /* the caller is the engine's thread, or holds the agent's lock */
}

int sl_subscription_create(struct sl_node *node, const void *prefix, size_t prefix_bytes,
                           size_t queue_bytes, struct sl_subscription **out)
{
    SL_NODE_LOCK(node);
    struct sl_engine *engine = sl_node_engine(node);
    if (out == NULL)
        return -EINVAL;
    *out = NULL;
    if (engine == NULL)
        return -EBADF;
    if (prefix_bytes > SL_KEY_BYTES_MAX || (prefix == NULL && prefix_bytes > 0) ||
        queue_bytes > SL_QUEUE_BYTES_MAX)
        return -EINVAL;
    if (sl_engine_kv_store(engine) == NULL)
        return -EOPNOTSUPP;

    const unsigned word_bits =
        queue_bytes != 0 ? sl_queue_size_bits(queue_bytes) - 3 : SL_WATCH_BITS;
    struct sl_subscription *s =
        sl_node_alloc_memory(&node->options, sizeof(*s) + sl_broadcast_bytes(word_bits));
    if (s == NULL)
        return -ENOMEM;
    s->node = node;
    s->allocator = node->options;
    s->watch.query.prefix_bytes = (uint8_t)prefix_bytes;
    if (prefix_bytes > 0)
        memcpy(s->watch.query.prefix, prefix, prefix_bytes);
    s->watch.ring = sl_broadcast_init(s->ring, word_bits, NULL);
    if (!sl_watch_open(sl_engine_watches(engine), &s->watch)) {
        sl_node_free_memory(&node->options, s);
        return -EMFILE;
    }
    /* If this times out, the engine's last change has long been visible to the snapshot. */
    (void)wait_for_engine(node);
    *out = s;
    return 0;
}

int sl_subscription_destroy(struct sl_subscription *s)
{
    if (s == NULL)
        return 0;
    SL_NODE_LOCK(s->node);
    struct sl_engine *engine = sl_node_engine(s->node);
    if (engine != NULL) {
        sl_watch_close(sl_engine_watches(engine), &s->watch);
        const int rc = wait_for_engine(s->node);
        if (rc == -ENOTRECOVERABLE) /* worker 0 runs no commands, but may not have stopped yet */
            s->node->settle(s->node);
        else if (rc != 0)
            return rc;
    }
    const struct sl_node_options allocator = s->allocator;
    sl_node_free_memory(&allocator, s);
    return 0;
}

/* ---- Reading ---- */

/* One call of sl_subscription_read_burst(). */
struct burst {
    struct sl_subscription *subscription;
    const struct sl_engine *engine;
    struct sl_change *changes;
    unsigned count, capacity;
    uint32_t staged_bytes;
    unsigned work;
};

static bool is_full(const struct burst *b)
{
    return b->count == b->capacity || b->work >= WORK_MAX ||
           b->staged_bytes + sizeof(struct sl_queued_change) > BURST_BYTES;
}

static struct sl_queued_change *next_queued(const struct burst *b)
{
    return (void *)(b->subscription->staged + b->staged_bytes);
}

/* Report the change that has been written to next_queued(). */
static void add_change(struct burst *b, uint32_t queued_bytes)
{
    const struct sl_queued_change *queued = next_queued(b);
    if (sl_key_has_prefix(queued->text, queued->key_bytes, SL_RESERVED_PREFIX))
        return;
    struct sl_change *change = &b->changes[b->count++];
    b->staged_bytes += (queued_bytes + 7) & ~7u;
    *change = (struct sl_change){.member_id = queued->originator_id,
                                 .key = queued->text,
                                 .key_bytes = queued->key_bytes,
                                 .is_own_write = queued->is_own_write &&
                                                 b->subscription->state == SNAPSHOT_DONE};
    if (queued->change != SL_NODE_CHANGE_SET) {
        change->type = queued->change == SL_NODE_CHANGE_REAPED ? SL_CHANGE_DROP : SL_CHANGE_DELETE;
        return;
    }
    change->ttl_ns = queued->left_ns;
    change->value = queued->text + queued->key_bytes;
    change->value_bytes = queued->value_bytes;
}

static void add_marker(struct burst *b, enum sl_change_type type, enum snapshot_state next_state)
{
    b->changes[b->count++] = (struct sl_change){.type = type};
    b->subscription->state = next_state;
}

/* Compare contents, because writing the same value again changes the version without a change. */
static bool is_current(const struct burst *b, const struct sl_queued_change *queued)
{
    struct sl_kv_item item;
    const bool exists = sl_kv_get_by_id(sl_engine_find_kv(b->engine, queued->originator_id),
                                        queued->id, sl_node_now_ns(b->subscription->node), &item);
    if (queued->change != SL_NODE_CHANGE_SET)
        return !exists;
    if (!exists || item.value_bytes != queued->value_bytes)
        return false;
    return memcmp(item.value, queued->text + queued->key_bytes, item.value_bytes) == 0;
}

/* Return false if the queue is empty. */
static bool dequeue_change(struct burst *b)
{
    struct sl_subscription *s = b->subscription;
    const uint32_t bytes = sl_broadcast_read(s->watch.ring, &s->watch.cursor, next_queued(b));
    if (bytes == 0)
        return false;
    b->work++;
    if (s->watch.cursor.lost > 0)
        s->state = SNAPSHOT_NEEDED;
    else if (s->state == SNAPSHOT_DONE || is_current(b, next_queued(b)))
        add_change(b, bytes);
    return true;
}

static void begin_snapshot(struct burst *b)
{
    struct sl_subscription *s = b->subscription;
    sl_broadcast_skip_all(s->watch.ring, &s->watch.cursor);
    s->scanned_id = s->scanned_tables = 0;
    add_marker(b, SL_CHANGE_SNAPSHOT_BEGIN, SNAPSHOT_SCANNING);
}

static void scan_items(struct burst *b)
{
    struct sl_subscription *s = b->subscription;
    const uint64_t now_ns = sl_node_now_ns(s->node);
    uint64_t ids[SL_KV_BATCH_MAX];
    const struct sl_table *table = sl_engine_table(b->engine, s->scanned_tables);
    const struct sl_kv *kv = table != NULL ? sl_table_kv(table) : sl_engine_kv_store(b->engine);
    uint64_t end_id = s->scanned_id;
    const uint32_t count = sl_kv_scan_ids(kv, &end_id, ids);
    b->work += count == 0 ? SL_KV_BATCH_MAX : 0;
    for (uint32_t i = 0; i < count; i++, b->work++) {
        if (is_full(b))
            return;
        struct sl_kv_item item;
        s->scanned_id = ids[i];
        if (sl_kv_get_by_id(kv, ids[i], now_ns, &item) &&
            sl_kv_query_matches(&s->watch.query, item.originator_id, item.key, item.key_bytes))
            add_change(
                b, sl_watch_pack_change(next_queued(b), SL_NODE_CHANGE_SET, 0, &item, item.value));
    }
    s->scanned_id = end_id;
    if (end_id == UINT64_MAX) {
        s->scanned_tables++;
        s->scanned_id = 0;
        s->state = table != NULL ? SNAPSHOT_SCANNING : SNAPSHOT_SCANNED;
    }
}

int sl_subscription_read_burst(struct sl_subscription *s, struct sl_change *changes,
                               unsigned capacity)
{
    if (s == NULL)
        return -EBADF;
    SL_NODE_READ(s->node);
    const struct sl_engine *engine = sl_node_engine(s->node);
    if (engine == NULL)
        return -EBADF;
    if (changes == NULL && capacity > 0)
        return -EINVAL;

    struct burst b = {s, engine, changes, .capacity = capacity};
    while (!is_full(&b)) {
        if (s->state == SNAPSHOT_NEEDED)
            begin_snapshot(&b);
        else if (dequeue_change(&b))
            continue;
        else if (s->state == SNAPSHOT_SCANNING)
            scan_items(&b);
        else if (s->state == SNAPSHOT_SCANNED)
            add_marker(&b, SL_CHANGE_SNAPSHOT_END, SNAPSHOT_DONE);
        else
            break;
    }
    return (int)b.count;
}

bool sl_subscription_has_work(const struct sl_subscription *s)
{
    return s->state != SNAPSHOT_DONE ||
           s->watch.cursor.sequence < sl_broadcast_sequence(s->watch.ring);
}
