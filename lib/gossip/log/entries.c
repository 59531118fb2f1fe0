/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/entries.h"

#include <errno.h>

/*
 * How long a tombstone is kept if its space is not needed. A replica that misses it must read the
 * whole log again, so this outlasts the partitions that zone_timeout tolerates.
 */
#define TOMBSTONE_MS        600000
#define COLLECT_INTERVAL_NS (60 * SL_SECOND_NS)

/* An eviction scan ends once it has marked 1/EVICTED_SHARE of the store for removal. */
#define EVICTED_SHARE         16
#define EVICTION_INTERVAL_NS  SL_SECOND_NS
/* Writers scanned at a time. In a small cluster, a failed write thus learns the result at once. */
#define EVICTION_STEP_WRITERS 256

/* ---- The tombstone lists ---- */

static void append_to_list(struct sl_logs *logs, enum sl_tombstone_list list, uint32_t *oldest,
                           uint32_t slot)
{
    if (*oldest == 0)
        *oldest = logs->tombstones[slot][list].older = slot + 1;
    struct sl_tombstone_link *first = &logs->tombstones[*oldest - 1][list];
    const uint32_t last = first->older;
    logs->tombstones[slot][list] = (struct sl_tombstone_link){last, *oldest};
    logs->tombstones[last - 1][list].newer = first->older = slot + 1;
}

static void remove_from_list(struct sl_logs *logs, enum sl_tombstone_list list, uint32_t *oldest,
                             uint32_t slot)
{
    const struct sl_tombstone_link link = logs->tombstones[slot][list];
    if (link.newer == 0)
        return;
    logs->tombstones[link.older - 1][list].newer = link.newer;
    logs->tombstones[link.newer - 1][list].older = link.older;
    logs->tombstones[slot][list].newer = 0;
    if (*oldest == slot + 1)
        *oldest = link.newer != slot + 1 ? link.newer : 0;
}

static void list_tombstone(struct sl_engine *e, const struct sl_log *log, uint32_t slot)
{
    struct sl_logs *logs = e->logs;
    append_to_list(logs, SL_TOMBSTONES_ALL, &logs->oldest_tombstone, slot);
    append_to_list(logs, SL_TOMBSTONES_OF_WRITER, &logs->oldest_tombstones[log->writer_slot], slot);
    sl_logs_schedule(e, SL_LOG_TIMER_COLLECT, COLLECT_INTERVAL_NS);
}

/* `log` is NULL if the writer has been reaped. */
static void unlist_tombstone(struct sl_logs *logs, const struct sl_log *log, uint32_t slot)
{
    uint32_t none = 0;
    remove_from_list(logs, SL_TOMBSTONES_ALL, &logs->oldest_tombstone, slot);
    remove_from_list(logs, SL_TOMBSTONES_OF_WRITER,
                     log != NULL ? &logs->oldest_tombstones[log->writer_slot] : &none, slot);
}

static bool is_tombstone(const struct sl_logs *logs, uint32_t slot)
{
    return slot != SL_SLOT_NONE && sl_items_slot_cold(logs->items, slot)->is_tombstone;
}

/* ---- Linking ---- */

static struct sl_order_tree *get_tree(const struct sl_logs *logs, struct sl_log *log,
                                      enum sl_entry_place place)
{
    if (place == SL_ENTRY_CURRENT)
        return sl_log_entries(logs, log);
    return place == SL_ENTRY_ABSENT ? &log->absent : &log->previous;
}

/* The newest entry proves that the log is complete, so it is never collected. */
static void load_newest(struct sl_logs *logs, struct sl_log *log)
{
    const uint32_t slot = sl_order_last(sl_log_entries(logs, log));
    log->head.newest = log->expected_digest = 0;
    if (slot == SL_SLOT_NONE)
        return;
    const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, slot);
    log->head.newest = sl_order_version(&logs->order, slot);
    log->expected_digest = cold->digest;
    log->highest = SL_MAX(log->highest, log->head.newest);
    if (cold->is_tombstone)
        unlist_tombstone(logs, log, slot);
}

static void link_entry(struct sl_engine *e, struct sl_log *log, uint32_t slot,
                       enum sl_entry_place place)
{
    struct sl_logs *logs = e->logs;
    struct sl_order_tree *tree = get_tree(logs, log, place);
    const uint32_t last = sl_order_last(tree);
    sl_order_insert(&logs->order, tree, slot, place);
    if (place == SL_ENTRY_PREVIOUS) {
        log->previous_until_ns = e->now_ns + SL_PREVIOUS_RUN_NS;
        sl_timer_expedite(&e->timers, &log->timer, log->previous_until_ns);
    }
    if (place != SL_ENTRY_CURRENT)
        return;
    log->head.digest += (uint32_t)sl_items_slot_cold(logs->items, slot)->hash;
    const uint32_t older = sl_order_last(tree) == slot ? last : slot;
    if (is_tombstone(logs, older))
        list_tombstone(e, log, older);
    load_newest(logs, log);
}

/* `hash` is that of the entry that was linked, which may already have been replaced. */
static void unlink_entry(struct sl_logs *logs, struct sl_log *log, uint32_t slot, uint64_t hash)
{
    const enum sl_entry_place place = sl_entry_place(logs, slot);
    struct sl_order_tree *tree = get_tree(logs, log, place);
    const bool is_last = sl_order_last(tree) == slot;
    sl_order_remove(&logs->order, tree, slot);
    if (place != SL_ENTRY_CURRENT)
        return;
    log->head.digest -= (uint32_t)hash;
    if (hash == 0)
        unlist_tombstone(logs, log, slot);
    if (is_last)
        load_newest(logs, log);
}

static void move_entry(struct sl_engine *e, struct sl_log *log, uint32_t slot,
                       enum sl_entry_place place)
{
    unlink_entry(e->logs, log, slot, sl_items_slot_cold(e->logs->items, slot)->hash);
    link_entry(e, log, slot, place);
}

static void erase_entry(struct sl_engine *e, struct sl_log *log, uint32_t slot)
{
    struct sl_logs *logs = e->logs;
    const enum sl_entry_place place = sl_entry_place(logs, slot);
    const bool was_deleted = place == SL_ENTRY_ABSENT && log->cleanup == SL_CLEANUP_DROP_ABSENT;
    if (place != SL_ENTRY_PREVIOUS && !sl_log_is_being_emptied(log))
        log->floor = SL_MAX(log->floor, sl_order_version(&logs->order, slot));
    unlink_entry(logs, log, slot, sl_items_slot_cold(logs->items, slot)->hash);
    sl_items_erase(e, logs->items, slot, was_deleted ? SL_ITEMS_DELETE : SL_ITEMS_ERASE);
}

void sl_entry_mark_absent(struct sl_engine *e, struct sl_log *log, uint32_t slot)
{
    sl_rumors_remove(&e->logs->items->rumors, slot);
    move_entry(e, log, slot, SL_ENTRY_ABSENT);
}

void sl_entry_restore(struct sl_engine *e, struct sl_log *log, uint32_t slot)
{
    move_entry(e, log, slot, SL_ENTRY_CURRENT);
}

void sl_entry_forget(struct sl_engine *e, uint32_t slot)
{
    unlist_tombstone(e->logs, NULL, slot);
    e->logs->order.nodes[slot] = (struct sl_order_node){.parent = 0};
}

/* ---- Cleanup ---- */

/* Return the next entry that the log's cleanup applies to, or SL_SLOT_NONE. */
static uint32_t next_to_clean_up(const struct sl_logs *logs, const struct sl_log *log)
{
    if (log->cleanup == SL_CLEANUP_NONE)
        return SL_SLOT_NONE;
    if (log->cleanup == SL_CLEANUP_DROP_ABSENT || !sl_order_is_empty(&log->absent))
        return sl_order_last(&log->absent);
    return sl_order_seek(&logs->order, sl_log_entries(logs, log), 0);
}

static bool is_live_tag(const struct sl_logs *logs, uint32_t slot)
{
    const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, slot);
    return !cold->is_tombstone &&
           sl_items_classify(logs->items, cold->text, cold->key_bytes) == SL_KEY_TAG;
}

/* Return false if nothing was left to do. */
static bool clean_up_entry(struct sl_engine *e, struct sl_log *log)
{
    uint32_t slot = next_to_clean_up(e->logs, log);
    if (slot == SL_SLOT_NONE) {
        log->cleanup = SL_CLEANUP_NONE;
        if (sl_order_is_empty(&log->previous) || e->now_ns < log->previous_until_ns)
            return false;
        slot = sl_order_last(&log->previous);
    }
    if (log->cleanup == SL_CLEANUP_END_RUN && is_live_tag(e->logs, slot)) {
        move_entry(e, log, slot, SL_ENTRY_PREVIOUS);
        sl_items_hide(e, e->logs->items, slot);
    } else {
        erase_entry(e, log, slot);
    }
    return true;
}

void sl_entries_clean_up(struct sl_engine *e, struct sl_log *log)
{
    uint32_t left = SL_LOG_STEP_ENTRIES;
    while (left > 0 && clean_up_entry(e, log))
        left--;
    if (left == 0)
        sl_timer_expedite(&e->timers, &log->timer, e->now_ns + SL_LOG_PAUSE_NS);
    else if (!sl_order_is_empty(&log->previous))
        sl_timer_expedite(&e->timers, &log->timer, log->previous_until_ns);
}

/* ---- Freeing space ---- */

/* Collect the oldest tombstone if it is at least this old. Return false if there is none. */
static bool collect_tombstone(struct sl_engine *e, int32_t min_age_ms)
{
    struct sl_logs *logs = e->logs;
    const uint32_t slot = logs->oldest_tombstone - 1;
    if (slot == SL_SLOT_NONE)
        return false;
    const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, slot);
    if ((int32_t)(sl_items_time_ms(e->now_ns) - cold->expires_ms) < min_age_ms)
        return false;

    const uint32_t writer_slot = sl_items_find_originator(logs->items, cold->originator_id);
    if (writer_slot == SL_SLOT_NONE || sl_order_is_empty(&logs->writers[writer_slot].entries)) {
        unlist_tombstone(logs, NULL,
                         slot); /* the writer was reaped, and its items are being erased */
        return true;
    }
    /* A caller may be using the log, so leave it open if it was. */
    const bool was_open = sl_log_find(logs, writer_slot) != NULL;
    struct sl_log *log = sl_log_open(e, writer_slot);
    erase_entry(e, log, slot);
    if (!was_open)
        sl_log_close_if_idle(e, log);
    return true;
}

void sl_entries_evict(struct sl_engine *e, struct sl_log *log)
{
    log->verified = log->floor = log->position = log->previous_until_ns = 0;
    log->cleanup = SL_CLEANUP_EVICT;
    sl_timer_expedite(&e->timers, &log->timer, e->now_ns);
}

/* Schedule the removal of the entries that a member's ended runs have left behind. */
static void evict_ended_runs(struct sl_engine *e, uint32_t writer_slot)
{
    struct sl_logs *logs = e->logs;
    struct sl_log *log = sl_log_find(logs, writer_slot);
    const uint32_t item_count = logs->items->originators[writer_slot].account.items;
    if (item_count == 0 || (log != NULL && log->cleanup == SL_CLEANUP_END_RUN))
        return;
    if (writer_slot != e->self_slot && !sl_items_is_originator_live(logs->items, writer_slot)) {
        logs->writers[writer_slot].is_evicted = true;
        sl_entries_evict(e, sl_log_open(e, writer_slot));
    } else if (log != NULL && !sl_order_is_empty(&log->previous)) {
        log->previous_until_ns = 0;
        sl_timer_expedite(&e->timers, &log->timer, e->now_ns);
    } else {
        return;
    }
    logs->evicted_count += item_count;
}

static void continue_eviction(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    for (uint32_t i = 0; i < EVICTION_STEP_WRITERS && logs->eviction_left > 0; i++) {
        logs->eviction_slot = (logs->eviction_slot + 1) % logs->items->members->used_slots;
        logs->eviction_left--;
        evict_ended_runs(e, logs->eviction_slot);
        if (logs->evicted_count > logs->items->config.max_items / EVICTED_SHARE)
            logs->eviction_left = 0;
    }
    if (logs->eviction_left > 0)
        sl_logs_schedule(e, SL_LOG_TIMER_COLLECT, SL_LOG_PAUSE_NS);
}

/* Return true if an eviction is freeing space. */
static bool start_eviction(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    if (logs->eviction_left == 0 && e->now_ns >= logs->eviction_ns) {
        logs->eviction_ns = e->now_ns + EVICTION_INTERVAL_NS;
        logs->eviction_left = logs->items->members->used_slots;
        logs->evicted_count = 0;
        continue_eviction(e);
    }
    return logs->evicted_count > 0 || logs->items->detached_head != 0;
}

/* Erase an entry of the writer that is not part of its log. Return false if there is none. */
static bool erase_outdated_entry(struct sl_engine *e, struct sl_log *log)
{
    const uint32_t slot = sl_order_seek(
        &e->logs->order, sl_order_is_empty(&log->previous) ? &log->absent : &log->previous, 0);
    if (slot != SL_SLOT_NONE)
        erase_entry(e, log, slot);
    return slot != SL_SLOT_NONE;
}

/* Keep a writer's tombstones within its account, by erasing one before an entry is added. */
static void limit_tombstones(struct sl_engine *e, struct sl_log *log)
{
    const struct sl_logs *logs = e->logs;
    if (logs->items->originators[log->writer_slot].account.items < sl_entries_max_count(logs))
        return;
    const uint32_t slot = logs->oldest_tombstones[log->writer_slot] - 1;
    if (slot != SL_SLOT_NONE)
        erase_entry(e, log, slot);
    else
        (void)erase_outdated_entry(e, log);
}

bool sl_entries_make_space(struct sl_engine *e, struct sl_log *log, enum sl_items_result *result)
{
    if (*result == SL_ITEMS_STORED || *result == SL_ITEMS_ID_CONFLICT)
        return false;
    if (*result != SL_ITEMS_OVER_QUOTA && collect_tombstone(e, INT32_MIN))
        return true;
    /* Memory that only awaits a grace period is no reason to give up a key. */
    if (*result == SL_ITEMS_TRY_AGAIN && sl_items_needs_reclaim(&e->logs->items->store))
        return false;
    if (erase_outdated_entry(e, log))
        return true;
    if (*result != SL_ITEMS_OVER_QUOTA && start_eviction(e))
        *result = SL_ITEMS_TRY_AGAIN;
    return false;
}

void sl_entries_collect(struct sl_engine *e)
{
    uint32_t left = SL_LOG_STEP_ENTRIES;
    while (left > 0 && collect_tombstone(e, TOMBSTONE_MS))
        left--;
    if (e->logs->oldest_tombstone != 0)
        sl_logs_schedule(e, SL_LOG_TIMER_COLLECT,
                         left == 0 ? SL_LOG_PAUSE_NS : COLLECT_INTERVAL_NS);
    continue_eviction(e);
}

/* ---- Storing ---- */

/*
 * A record with a short key and value can span three cache lines, and a write compares all of it.
 */
static void prefetch_record(const struct sl_store *store, uint32_t slot)
{
    const uint8_t *record = sl_store_cold_record(store, slot);
    for (uint32_t line = 0; record != NULL && line < 3; line++)
        __builtin_prefetch(record + line * SL_CACHE_LINE);
}

void sl_entries_prefetch(const struct sl_order *order, const uint64_t *ids, uint32_t count,
                         uint32_t *slots)
{
    const struct sl_store *store = order->store;
    for (uint32_t i = 0; i < count; i++) {
        slots[i] = sl_store_find(store, ids[i], NULL);
        if (slots[i] == SL_SLOT_NONE)
            continue;
        sl_store_prefetch_slot(store, slots[i]);
        __builtin_prefetch(&order->nodes[slots[i]]);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (slots[i] == SL_SLOT_NONE)
            continue;
        prefetch_record(store, slots[i]);
        sl_order_prefetch_neighbors(order, slots[i]);
    }
}

bool sl_entries_read_batch(const struct sl_engine *e, struct sl_range *rest,
                           struct sl_entry_batch *batch)
{
    const struct sl_order *order = &e->logs->order;
    struct sl_state_record *entry = batch->entries;
    for (batch->count = 0; batch->count < SL_ENTRY_BATCH_MAX && sl_range_next_entry(rest, entry);
         batch->count++, entry++) {
        entry->id = sl_item_id(&e->cluster, entry->originator_id, entry->text, entry->key_bytes);
        batch->ids[batch->count] = entry->id;
        sl_store_prefetch_item(order->store, entry->id);
    }
    sl_entries_prefetch(order, batch->ids, batch->count, batch->slots);
    for (uint32_t i = 0; i < batch->count; i++)
        batch->entries[i].hash = sl_log_entry_hash(&e->cluster, &batch->entries[i]);
    return batch->count > 0;
}

static enum sl_items_result try_put(struct sl_engine *e, struct sl_log *log,
                                    struct sl_item_ref *ref, const struct sl_state_record *entry)
{
    struct sl_logs *logs = e->logs;
    uint64_t replaced_hash = 0;
    if (ref->slot != SL_SLOT_NONE) {
        const struct sl_items_cold *stored = sl_items_slot_cold(logs->items, ref->slot);
        if (stored->originator_id != entry->originator_id)
            return SL_ITEMS_ID_CONFLICT;
        replaced_hash = stored->hash;
    }
    /* Readers rely on the version in a slot never decreasing. */
    if (sl_item_version(entry->word) <= sl_item_version(ref->stored_word)) {
        erase_entry(e, log, ref->slot);
        *ref = (struct sl_item_ref){log->writer_slot, SL_SLOT_NONE, 0};
    }
    if (ref->slot == SL_SLOT_NONE)
        limit_tombstones(e, log);
    const enum sl_items_result result = sl_items_put_within_quota(e, logs->items, ref, entry);
    if (result != SL_ITEMS_STORED)
        return result;
    if (ref->stored_word != 0)
        unlink_entry(logs, log, ref->slot, replaced_hash);
    link_entry(e, log, ref->slot, SL_ENTRY_CURRENT);
    return SL_ITEMS_STORED;
}

enum sl_items_result sl_entry_put(struct sl_engine *e, struct sl_log *log, struct sl_item_ref *ref,
                                  const struct sl_state_record *entry)
{
    for (uint32_t i = 0; i < SL_LOG_STEP_ENTRIES; i++) {
        enum sl_items_result result = try_put(e, log, ref, entry);
        if (!sl_entries_make_space(e, log, &result))
            return result;
        *ref = sl_items_find(e->logs->items, entry->id, log->writer_slot, SL_SLOT_NONE);
    }
    return SL_ITEMS_TRY_AGAIN;
}
