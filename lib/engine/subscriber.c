/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A subscriber reads a watch (gossip/feed/watch.h), and repairs its overflows with a snapshot.
 *
 * A snapshot scans the store only while the queue is empty, so its size cannot cause an overflow.
 * A queued change may then be older than what the scan has reported. Until the snapshot ends, a
 * change is therefore reported only if the store still agrees with it. If not, a later one follows.
 *
 * The queue has no markers, which an overflow would lose. It has the table's states, and each
 * snapshot begins with the current one. A marker is a difference between that state and what the
 * application has been told.
 */
#include "lib/engine/subscriber.h"

#include <errno.h>
#include <string.h>

#include "lib/engine/keys.h"
#include "lib/failover/tables/subscribers.h"
#include "lib/gossip/kv/kv.h"

/* Space for the keys and values of one burst: about 300 short values, or 29 of the longest. */
#define BURST_BYTES 32768
/* Changes and items that one call may examine, which bounds its latency. */
#define WORK_MAX    256

/*
 * The default queue, per key of the quota. A reader pauses to visit all of its entries after a
 * snapshot. This allows 60 ns for each while a million changes per second arrive.
 */
#define QUEUE_BYTES_PER_KEY     8
#define DEFAULT_QUEUE_BYTES_MAX (64u << 20)
#define QUEUE_WORD_BITS_MIN     9

enum snapshot_state {
    SNAPSHOT_NEEDED,
    SNAPSHOT_ANNOUNCED, /* the queue is ignored until the application reads again */
    SNAPSHOT_SCANNING,
    SNAPSHOT_SCANNED,  /* the queue may still have older changes */
    SNAPSHOT_REPORTED, /* but the copy of the table may not be complete */
    SNAPSHOT_DONE,
};

struct sl_subscriber {
    struct sl_watch watch;
    const struct sl_kv *kv;
    const struct sl_table *table;  /* NULL for the members' keys */
    struct sl_limit_stats *limits; /* NULL if refusals do not count */
    enum snapshot_state state;
    bool has_ended_snapshot;
    uint64_t scanned_id;
    struct sl_table_notice notice; /* as of the last change that was dequeued */
    uint64_t told_term, told_checkpoint;
    alignas(struct sl_queued_change) uint8_t staged[BURST_BYTES];
    uint64_t ring[];
};

/* ---- Opening and closing ---- */

static const struct sl_table *find_table(const struct sl_engine *e,
                                         const struct sl_watch_config *config)
{
    return config->is_table ? sl_engine_find_table(e, config->query.originator_id) : NULL;
}

static unsigned count_word_bits(size_t queue_bytes)
{
    unsigned bits = QUEUE_WORD_BITS_MIN;
    while (sizeof(uint64_t) << bits < queue_bytes)
        bits++;
    return bits;
}

static size_t choose_queue_bytes(const struct sl_engine *e, const struct sl_table *table)
{
    const uint64_t max_keys = table != NULL
                                  ? __atomic_load_n(&table->status.max_keys, __ATOMIC_RELAXED)
                                  : e->config.max_kv_keys;
    const uint64_t bytes = SL_MIN(max_keys * QUEUE_BYTES_PER_KEY, DEFAULT_QUEUE_BYTES_MAX);
    return SL_MAX(bytes, sizeof(uint64_t) << SL_WATCH_BITS);
}

ssize_t sl_subscriber_choose_size(const struct sl_engine *e, struct sl_watch_config *config)
{
    const struct sl_table *table = find_table(e, config);
    if (sl_engine_kv_store(e) == NULL)
        return -EOPNOTSUPP;
    if (config->is_table && table == NULL)
        return -ENOENT;
    if (config->queue_bytes == 0)
        config->queue_bytes = choose_queue_bytes(e, table);
    return (ssize_t)(sizeof(struct sl_subscriber) +
                     sl_broadcast_bytes(count_word_bits(config->queue_bytes)));
}

/* The watch is open before the table is looked up, so one of the threads sees that it is gone. */
bool sl_subscriber_open(struct sl_subscriber *s, struct sl_engine *e,
                        const struct sl_watch_config *config, struct sl_wake *wake)
{
    s->notice.is_complete = !config->is_table;
    s->watch.config = *config;
    s->watch.ring = sl_broadcast_init(s->ring, count_word_bits(config->queue_bytes), wake);
    s->limits = config->is_read_only ? NULL : e->limits;
    if (!sl_watch_open(&e->watches, &s->watch)) {
        sl_limit_count_refusal(s->limits, SL_LIMIT_SUBSCRIPTIONS);
        return false;
    }
    s->table = find_table(e, config);
    s->kv = s->table != NULL ? sl_table_kv(s->table) : sl_engine_kv_store(e);
    if (config->is_table && s->table == NULL)
        __atomic_store_n(&s->watch.has_lost_table, true, __ATOMIC_RELAXED);
    return true;
}

static bool has_lost_table(const struct sl_subscriber *s)
{
    return __atomic_load_n(&s->watch.has_lost_table, __ATOMIC_SEQ_CST);
}

void sl_subscriber_close(struct sl_subscriber *s, struct sl_engine *e)
{
    sl_watch_close(&e->watches, &s->watch);
}

/* ---- Bursts ---- */

/* One call of sl_subscriber_read(). */
struct burst {
    struct sl_subscriber *subscriber;
    uint64_t now_ns;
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
    return (void *)(b->subscriber->staged + b->staged_bytes);
}

/* Report the change that has been written to next_queued(). */
static void add_change(struct burst *b, uint32_t queued_bytes)
{
    const struct sl_queued_change *queued = next_queued(b);
    struct sl_change *change = &b->changes[b->count++];
    b->staged_bytes += (queued_bytes + 7) & ~7u;
    *change = (struct sl_change){.member_id = queued->originator_id,
                                 .key = queued->text,
                                 .key_bytes = queued->key_bytes,
                                 .term = b->subscriber->told_term,
                                 .type = queued->type,
                                 .flags = queued->flags};
    if (b->subscriber->state < SNAPSHOT_REPORTED)
        change->flags &= ~(uint32_t)SL_CHANGE_OWN_WRITE;
    if (queued->type != SL_CHANGE_SET)
        return;
    change->version = queued->version;
    change->ttl_ns = queued->left_ns;
    change->value = queued->text + queued->key_bytes;
    change->value_bytes = queued->value_bytes;
}

/* ---- Markers ---- */

#define NO_MARKER SL_CHANGE_SET

/*
 * A store that outlives the process may have entries that an owner's table lacks, because they are
 * newer or because all copies were lost. The term then ends the first snapshot instead.
 */
static bool may_end_snapshot(const struct sl_subscriber *s)
{
    return s->notice.term != 0 ? s->has_ended_snapshot : s->notice.is_complete;
}

static enum sl_change_type find_marker(const struct sl_subscriber *s)
{
    const bool must_confirm =
        s->watch.config.role != SL_WATCH_PASSIVE && s->notice.checkpoint > s->told_checkpoint;
    if (s->told_term != 0 && s->told_term != s->notice.term)
        return SL_CHANGE_TERM_END;
    if (s->told_term != 0 && must_confirm)
        return SL_CHANGE_TERM_ENDING;
    if (s->state == SNAPSHOT_NEEDED)
        return SL_CHANGE_SNAPSHOT_BEGIN;
    if (s->state < SNAPSHOT_REPORTED)
        return NO_MARKER;
    if (s->state == SNAPSHOT_REPORTED && may_end_snapshot(s))
        return SL_CHANGE_SNAPSHOT_END;
    if (s->told_term != s->notice.term)
        return SL_CHANGE_TERM_BEGIN;
    return must_confirm ? SL_CHANGE_CHECKPOINT : NO_MARKER;
}

/* A marker that the next read responds to ends the burst. */
static void add_marker(struct burst *b, enum sl_change_type type)
{
    struct sl_subscriber *s = b->subscriber;
    struct sl_change *marker = &b->changes[b->count++];
    *marker = (struct sl_change){.type = type, .term = s->told_term};
    switch (type) {
    case SL_CHANGE_SNAPSHOT_BEGIN:
        s->state = SNAPSHOT_ANNOUNCED;
        b->capacity = b->count;
        break;
    case SL_CHANGE_SNAPSHOT_END:
        s->state = SNAPSHOT_DONE;
        s->has_ended_snapshot = true;
        break;
    case SL_CHANGE_TERM_BEGIN:
        s->state = SNAPSHOT_DONE;
        s->has_ended_snapshot = true;
        s->told_term = marker->term = s->notice.term;
        break;
    case SL_CHANGE_TERM_END:
        s->told_term = 0;
        break;
    default:
        s->told_checkpoint = s->notice.checkpoint;
        b->capacity = b->count;
    }
}

/*
 * A reader gets no marker for a checkpoint. It has applied the earlier changes once it reads again,
 * and it has made its last writes once it reads again after an empty burst.
 */
static void pass_checkpoint(struct burst *b, enum sl_change_type type)
{
    struct sl_subscriber *s = b->subscriber;
    if (b->count == 0)
        s->told_checkpoint = s->notice.checkpoint;
    if (b->count == 0 && type == SL_CHANGE_CHECKPOINT)
        __atomic_store_n(&s->watch.confirmed, s->told_checkpoint, __ATOMIC_RELEASE);
    else
        b->capacity = b->count;
}

static bool is_hidden(const struct sl_subscriber *s, enum sl_change_type type)
{
    return s->watch.config.role == SL_WATCH_READER &&
           (type == SL_CHANGE_CHECKPOINT || type == SL_CHANGE_TERM_ENDING);
}

/* ---- The queue and the snapshot ---- */

/* Compare contents, because writing the same value again changes the version without a change. */
static bool is_current(const struct burst *b, const struct sl_queued_change *queued)
{
    struct sl_kv_item item;
    const bool exists = sl_kv_get_by_id(b->subscriber->kv, queued->id, b->now_ns, &item);
    if (queued->type != SL_CHANGE_SET)
        return !exists;
    return exists && item.value_bytes == queued->value_bytes &&
           memcmp(item.value, queued->text + queued->key_bytes, item.value_bytes) == 0;
}

static void start_over(struct sl_subscriber *s)
{
    sl_limit_count_refusal(s->limits, SL_LIMIT_SUBSCRIPTION_QUEUE);
    s->state = SNAPSHOT_NEEDED;
}

/* Return false if the queue is empty. */
static bool dequeue_change(struct burst *b)
{
    struct sl_subscriber *s = b->subscriber;
    struct sl_queued_change *queued = next_queued(b);
    const uint32_t bytes = sl_broadcast_read(s->watch.ring, &s->watch.cursor, queued);
    if (bytes == 0)
        return false;
    b->work++;
    if (s->watch.cursor.lost > 0)
        start_over(s);
    else if (queued->type == SL_QUEUED_NOTICE)
        memcpy(&s->notice, queued->text, sizeof(s->notice));
    else if (s->state >= SNAPSHOT_REPORTED || is_current(b, queued))
        add_change(b, bytes);
    return true;
}

/* The queue can repeat earlier states than the one that is loaded, but only before the scan. */
static void begin_scan(struct sl_subscriber *s)
{
    sl_broadcast_skip_all(s->watch.ring, &s->watch.cursor);
    if (s->table != NULL)
        s->notice = sl_subscribers_read_notice(s->table);
    s->scanned_id = 0;
    s->state = SNAPSHOT_SCANNING;
}

static void scan_items(struct burst *b)
{
    struct sl_subscriber *s = b->subscriber;
    uint64_t ids[SL_KV_BATCH_MAX], end_id = s->scanned_id;
    const uint32_t count = sl_kv_scan_ids(s->kv, &end_id, ids);
    b->work += count == 0 ? SL_KV_BATCH_MAX : 0;
    for (uint32_t i = 0; i < count; i++, b->work++) {
        if (is_full(b))
            return;
        struct sl_kv_item item;
        s->scanned_id = ids[i];
        if (sl_kv_get_by_id(s->kv, ids[i], b->now_ns, &item) && sl_watch_matches(&s->watch, &item))
            add_change(b,
                       sl_watch_pack_change(next_queued(b), SL_CHANGE_SET, 0, &item, item.value));
    }
    s->scanned_id = end_id;
    if (end_id == UINT64_MAX)
        s->state = SNAPSHOT_SCANNED;
}

int sl_subscriber_read(struct sl_subscriber *s, uint64_t now_ns, struct sl_change *changes,
                       unsigned capacity)
{
    if (has_lost_table(s))
        return -ENOENT;
    struct burst b = {s, now_ns, changes, .capacity = capacity};
    sl_watch_record_read(&s->watch, now_ns);
    if (s->watch.confirmed != s->told_checkpoint)
        __atomic_store_n(&s->watch.confirmed, s->told_checkpoint, __ATOMIC_RELEASE);
    while (!is_full(&b)) {
        const enum sl_change_type marker = find_marker(s);
        if (is_hidden(s, marker))
            pass_checkpoint(&b, marker);
        else if (marker != NO_MARKER)
            add_marker(&b, marker);
        else if (s->state == SNAPSHOT_ANNOUNCED)
            begin_scan(s);
        else if (dequeue_change(&b))
            continue;
        else if (s->state == SNAPSHOT_SCANNING)
            scan_items(&b);
        else if (s->state == SNAPSHOT_SCANNED)
            s->state = SNAPSHOT_REPORTED;
        else
            break;
    }
    return (int)b.count;
}

bool sl_subscriber_has_work(const struct sl_subscriber *s)
{
    return has_lost_table(s) || s->state < SNAPSHOT_REPORTED || find_marker(s) != NO_MARKER ||
           s->watch.confirmed != s->told_checkpoint ||
           s->watch.cursor.sequence < sl_subscriber_count_queued(s);
}

uint64_t sl_subscriber_count_queued(const struct sl_subscriber *s)
{
    return sl_broadcast_sequence(s->watch.ring);
}
