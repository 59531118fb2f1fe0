/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/log.h"

/* Extra slots for the heads of reaped members, which are reusable only after a grace period. */
#define SPARE_HEADS        64
/* Only anti-entropy reads the heads, so their table can be dense. */
#define HEADS_LOAD_PERCENT 85
/* The head of an empty log, which is older than any other and which no peer requests. */
#define EMPTY_HEAD_WORD    (1u << SL_ITEM_STATUS_BITS | SL_ITEM_DELETED)

#define OPEN_INDEX_MASK ((1u << 29) - 1)

/* ---- Heads ---- */

/* Anti-entropy sends a head as the log's newest entry. Workers call this too. */
static uint32_t encode_head(const struct sl_store *heads, const struct sl_item *head,
                            uint64_t self_id, uint64_t now_ns, uint8_t *out, uint32_t capacity)
{
    const struct sl_logs *logs = (const struct sl_logs *)(const void *)heads;
    const struct sl_store *store = &logs->items->store;
    const uint32_t writer_slot = sl_items_find_originator(logs->items, head->id);
    if (writer_slot == SL_SLOT_NONE)
        return 0;
    struct sl_item entry = {.slot = sl_order_last(&logs->writers[writer_slot].entries)};
    if (entry.slot == SL_SLOT_NONE)
        return 0;
    /* Only a simulated store lacks cold records, and only its thread may use slot_to_cell. */
    const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, entry.slot);
    if (cold == NULL || sl_store_find(store, cold->id, &entry.word) != entry.slot)
        return 0;
    entry.id = cold->id;
    return sl_items_encode(store, &entry, self_id, now_ns, out, capacity);
}

static const struct sl_kind head_kind = {
    .tombstone_bits = SL_ITEM_STATUS,
    .status_bits = SL_ITEM_STATUS_BITS,
    .local_bits = SL_ITEM_HIDDEN,
    .write = encode_head,
};

uint64_t sl_log_grace_ns(const struct sl_engine *e, const struct sl_log *log)
{
    const enum sl_status status = sl_word_status(sl_view_slot_word(e->view, log->writer_slot));
    const bool has_left = status == SL_LEFT || (status == SL_DEAD && log->may_have_left);
    if (!has_left || sl_engine_slot_is_revoked(e, log->writer_slot))
        return 0;
    const uint64_t rounds_us =
        SL_LOG_GRACE_ROUNDS * e->config.gossip_idle_interval_ns / SL_MICROSECOND_NS;
    const uint64_t end_us = sl_version_to_us(log->highest) + SL_MAX(SL_LOG_GRACE_US, rounds_us),
                   now_us = sl_engine_wall_us(e);
    return (end_us - SL_MIN(end_us, now_us)) * SL_MICROSECOND_NS;
}

/* Nodes reap a departed member at different times, so the hash leaves its log out. */
static uint64_t head_word(const struct sl_engine *e, const struct sl_log *log)
{
    if (log->head.newest == 0)
        return EMPTY_HEAD_WORD;
    return log->head.newest << SL_ITEM_STATUS_BITS |
           (sl_log_is_repaired(e, log) ? 0 : SL_ITEM_HIDDEN);
}

void sl_log_publish_head(struct sl_engine *e, const struct sl_log *log)
{
    struct sl_store *heads = &e->logs->heads;
    struct sl_store_reservation head = {.slot = sl_store_find(heads, log->head.writer_id, NULL)};
    if (head.slot == SL_SLOT_NONE) {
        /* If no slot is free, anti-entropy resends the newest entry, which leads back here. */
        if (log->head.newest == 0 || sl_store_reserve(heads, log->head.writer_id, 0, &head) != 0)
            return;
        sl_store_add(heads, &head, log->head.writer_id, EMPTY_HEAD_WORD);
    }
    sl_store_overwrite(heads, head.slot, head_word(e, log),
                       (uint64_t)log->head.run << 32 | log->expected_digest);
    sl_rounds_resume(e, e->logs->items);
    if (!sl_timer_is_set(&e->logs->timers[SL_LOG_TIMER_AUDIT]))
        sl_logs_schedule(e, SL_LOG_TIMER_AUDIT,
                         sl_engine_jitter(e, e->config.gossip_idle_interval_ns));
}

uint64_t sl_logs_state_hash(const struct sl_engine *e)
{
    const struct sl_logs *logs = e->logs;
    if (logs == NULL)
        return 0;
    uint64_t hash = logs->heads.totals.hash;
    for (const struct sl_log *log = logs->open; log < logs->open + logs->open_end; log++) {
        const uint64_t id = log->head.writer_id;
        if (id != 0 && sl_log_is_writer_live(e, log))
            hash += (log->head.digest ^ log->expected_digest) + !sl_order_is_empty(&log->absent);
        else if (id != 0) /* the head of a writer that has left counts while its log is open */
            hash -= sl_store_range_hash(&logs->heads, id, id);
    }
    return hash;
}

/* ---- Setup ---- */

bool sl_logs_create(struct sl_engine *e, struct sl_arena *arena, struct sl_items_config config)
{
    const uint32_t members = e->config.max_members, slots = sl_items_capacity(&config);
    const struct sl_store_config heads = {
        .kind = &head_kind,
        .cluster = e->cluster,
        .max_items = SL_MIN(members + SPARE_HEADS, SL_MEMBERS_MAX),
        .load_percent = HEADS_LOAD_PERCENT,
        .retire = e->host.retire,
        .retire_host = e->host.context,
        .has_external_content = !sl_items_is_shared(&config),
    };
    struct sl_logs dry, *allocated = sl_arena_alloc(arena, 1, sizeof(*allocated));
    struct sl_logs *logs = allocated != NULL ? allocated : &dry;
    (void)sl_store_create(&logs->heads, arena, &heads);
    logs->writers = sl_arena_alloc(arena, members, sizeof(*logs->writers));
    logs->early = sl_arena_alloc(arena, 1, sizeof(*logs->early));
    logs->open = sl_arena_alloc(arena, members, sizeof(*logs->open));
    logs->streams.all = sl_arena_alloc(arena, SL_STREAMS_MAX, sizeof(*logs->streams.all));
    logs->inbound = sl_arena_alloc(arena, SL_STREAMS_MAX, sizeof(*logs->inbound));
    sl_segments_create(&logs->segments, arena, members);
    logs->order.nodes = sl_arena_alloc(arena, slots, sizeof(*logs->order.nodes));
    logs->tombstones = sl_arena_alloc(arena, slots, sizeof(*logs->tombstones));
    logs->oldest_tombstones = sl_arena_alloc(arena, members, sizeof(*logs->oldest_tombstones));
    sl_timers_create(&logs->ready_pulls, arena, members);
    config.index = &logs->heads;
    /* An exhausted arena keeps failing, so this also covers the allocations above. */
    if (!sl_items_create(e, arena, &config))
        return false;

    logs->items = sl_items_get_store(e, config.kind);
    logs->order.store = &logs->items->store;
    logs->good_source_slot = SL_SLOT_NONE;
    e->logs = allocated;
    return true;
}

/* ---- Opening and closing ---- */

static uint32_t alloc_log(struct sl_logs *logs)
{
    if (logs->first_free == 0)
        return logs->open_end++;
    const uint32_t index = logs->first_free - 1;
    logs->first_free = logs->open[index].writer_slot;
    return index;
}

struct sl_log *sl_log_open(struct sl_engine *e, uint32_t writer_slot)
{
    struct sl_logs *logs = e->logs;
    struct sl_log *log = sl_log_find(logs, writer_slot);
    if (log != NULL)
        return log;
    const uint32_t index = alloc_log(logs);
    const uint16_t timer_kind = logs->timers[0].kind;
    logs->writers[writer_slot].open_index = (index + 1) & OPEN_INDEX_MASK;
    log = &logs->open[index];
    *log = (struct sl_log){
        .writer_slot = writer_slot,
        .head.writer_id = sl_view_slot_id(e->view, writer_slot),
        .timer = {.kind = timer_kind, .index = SL_LOG_TIMERS + 2 * index},
        .pull.timer = {.kind = timer_kind, .index = SL_LOG_TIMERS + 2 * index + 1},
    };
    const uint32_t slot = sl_order_last(sl_log_entries(logs, log));
    if (slot == SL_SLOT_NONE)
        return log;

    const struct sl_items_cold *newest = sl_items_slot_cold(logs->items, slot);
    log->head.run = newest->run;
    log->head.digest = log->expected_digest = newest->digest;
    log->head.newest = sl_order_version(&logs->order, slot);
    log->highest = log->verified = log->floor = log->position = log->head.newest;
    return log;
}

static void close_log(struct sl_engine *e, struct sl_log *log)
{
    struct sl_logs *logs = e->logs;
    logs->writers[log->writer_slot].open_index = 0;
    if (log->head.run != 0)
        logs->writers[log->writer_slot].forgot_run =
            log->head.newest == 0 && !logs->writers[log->writer_slot].is_evicted;
    log->head.writer_id = 0;
    log->writer_slot = logs->first_free;
    logs->first_free = (uint32_t)(log - logs->open) + 1;
}

/* A log with previous entries, or in the middle of a cleanup, has its timer. */
void sl_log_close_if_idle(struct sl_engine *e, struct sl_log *log)
{
    const bool is_busy = log->pull.state != SL_PULL_IDLE || sl_timer_is_set(&log->timer) ||
                         log->wait.is_blocking || sl_log_lacks_entries(e->logs, log);
    if (log != e->logs->own && !is_busy)
        close_log(e, log);
}

void sl_log_destroy(struct sl_engine *e, struct sl_log *log)
{
    struct sl_logs *logs = e->logs;
    struct sl_log_writer *writer = &logs->writers[log->writer_slot];
    const uint32_t head_slot = sl_store_find(&logs->heads, log->head.writer_id, NULL);
    if (head_slot != SL_SLOT_NONE)
        sl_store_erase(&logs->heads, head_slot);
    writer->entries.root = logs->oldest_tombstones[log->writer_slot] = 0;
    __atomic_store_n(&writer->entries.last, 0, __ATOMIC_RELAXED);
    sl_timer_cancel(&e->timers, &log->timer);
    close_log(e, log);
    writer->is_evicted = writer->forgot_run = false;
}
