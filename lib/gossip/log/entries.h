/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Stores and removes log entries, keeping each log's order and digest up to date, and frees space
 * when the store is full. Engine thread only.
 */
#include "lib/gossip/log/log.h"

__BEGIN_DECLS

/* How long the tags of a member's previous run are kept, unless their space is needed. */
#define SL_PREVIOUS_RUN_NS (60 * SL_SECOND_NS)

static inline enum sl_entry_place sl_entry_place(const struct sl_logs *logs, uint32_t slot)
{
    return (enum sl_entry_place)logs->order.nodes[slot].label;
}

/* Return true for an entry that is gossiped at once, so that it overtakes bulk state. */
static inline bool sl_entry_is_gossiped(const struct sl_items *items,
                                        const struct sl_state_record *entry)
{
    const enum sl_key_class key_class = sl_items_classify(items, entry->text, entry->key_bytes);
    return key_class == SL_KEY_TAG ||
           (key_class == SL_KEY_RESERVED && items->config.is_urgent(entry->text, entry->key_bytes));
}

/*
 * Return how many entries a writer can have, including tombstones. At its quota, it still has an
 * eighth more for those, or it would collect them before its replicas have seen them.
 */
static inline uint32_t sl_entries_max_count(const struct sl_logs *logs)
{
    const uint32_t quota = logs->items->config.max_items_per_originator;
    return quota + quota / 8 + (SL_ALLOWANCES + 1) * SL_ALLOWANCE_ITEMS;
}

/* Store an entry, whose `hash` must be set, in place of any other version of its key. */
enum sl_items_result sl_entry_put(struct sl_engine *e, struct sl_log *log, struct sl_item_ref *ref,
                                  const struct sl_state_record *entry);

/* Take a current entry out of the log, because a peer's complete copy does not have it. */
void sl_entry_mark_absent(struct sl_engine *e, struct sl_log *log, uint32_t slot);

/* Put an absent entry back. */
void sl_entry_restore(struct sl_engine *e, struct sl_log *log, uint32_t slot);

/* The `forget` callback of struct sl_items_config. */
void sl_entry_forget(struct sl_engine *e, uint32_t slot);

/*
 * Remove one expendable entry after a write to `log` failed with *result, and return true. If there
 * is none, start an eviction, and change *result to SL_ITEMS_TRY_AGAIN if that frees space.
 */
bool sl_entries_make_space(struct sl_engine *e, struct sl_log *log, enum sl_items_result *result);

/* Schedule the removal of all of a log's entries. */
void sl_entries_evict(struct sl_engine *e, struct sl_log *log);

/* Do a bounded part of the log's cleanup, and arm its timer if work remains. */
void sl_entries_clean_up(struct sl_engine *e, struct sl_log *log);

/* Collect old tombstones, and continue the eviction scan. Handles SL_LOG_TIMER_COLLECT. */
void sl_entries_collect(struct sl_engine *e);

/*
 * Look up a batch of items that are about to be written, and prefetch in stages so that their cache
 * misses overlap. Call sl_store_prefetch_item() for each ID first.
 */
void sl_entries_prefetch(const struct sl_order *order, const uint64_t *ids, uint32_t count,
                         uint32_t *slots);

/* A frame of the default size holds about 17 entries with short values. */
#define SL_ENTRY_BATCH_MAX 24

struct sl_entry_batch {
    uint32_t count;
    struct sl_state_record entries[SL_ENTRY_BATCH_MAX]; /* with their IDs and hashes */
    uint64_t ids[SL_ENTRY_BATCH_MAX];
    uint32_t slots[SL_ENTRY_BATCH_MAX];
};

/* Consume and prefetch the next entries of a range. Return false if there are none. */
bool sl_entries_read_batch(const struct sl_engine *e, struct sl_range *rest,
                           struct sl_entry_batch *batch);

__END_DECLS
