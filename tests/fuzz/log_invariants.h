/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Recomputes what the change logs maintain incrementally, and asserts that it matches. */
#include "lib/gossip/log/entries.h"

/* Return the sum of the tree's entry hashes. */
static inline uint32_t check_tree(const struct sl_engine *e, const struct sl_order_tree *tree,
                                  uint64_t writer_id, enum sl_entry_place place,
                                  struct sl_account *totals)
{
    const struct sl_logs *logs = e->logs;
    uint32_t sum = 0, last = SL_SLOT_NONE;
    for (uint32_t slot = sl_order_seek(&logs->order, tree, 0); slot != SL_SLOT_NONE;
         last = slot, slot = sl_order_next(&logs->order, slot)) {
        const struct sl_state_record entry = sl_items_slot_record(e, logs->items, slot);
        const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, slot);
        const bool is_hidden = sl_store_slot_word(&logs->items->store, slot) & SL_ITEM_HIDDEN;
        SL_ASSERT(entry.originator_id == writer_id && sl_entry_place(logs, slot) == place);
        SL_ASSERT(is_hidden == (place == SL_ENTRY_PREVIOUS));
        SL_ASSERT(logs->order.nodes[slot].neighbors[0] - 1 == last);
        /* Only current entries need distinct versions. */
        SL_ASSERT(last == SL_SLOT_NONE ||
                  sl_order_version(&logs->order, last) + (place == SL_ENTRY_CURRENT) <=
                      sl_item_version(entry.word));
        if (last == SL_SLOT_NONE ||
            sl_order_version(&logs->order, last) < sl_item_version(entry.word))
            SL_ASSERT(sl_order_seek(&logs->order, tree, sl_item_version(entry.word) - 1) == slot);
        sum += (uint32_t)cold->hash;
        sl_account_add(totals, sl_items_classify(logs->items, entry.text, entry.key_bytes),
                       cold->is_tombstone, (uint32_t)entry.key_bytes + entry.value_bytes, 1);
    }
    SL_ASSERT(last == sl_order_last(tree));
    return sum;
}

static inline uint32_t count_tombstones(const struct sl_logs *logs, enum sl_tombstone_list list,
                                        uint32_t oldest)
{
    uint32_t count = 0;
    for (uint32_t link = oldest; link != 0 && (link != oldest || count == 0); count++) {
        const uint32_t newer = logs->tombstones[link - 1][list].newer;
        SL_ASSERT(logs->tombstones[newer - 1][list].older == link &&
                  sl_items_slot_cold(logs->items, link - 1)->is_tombstone);
        link = newer;
    }
    return count;
}

static inline void check_quota(const struct sl_logs *logs, const struct sl_account *account)
{
    const struct sl_items_config *config = &logs->items->config;
    SL_ASSERT(account->items <= sl_entries_max_count(logs));
    SL_ASSERT(account->items - account->tombstones <=
              config->max_items_per_originator + SL_ALLOWANCES * SL_ALLOWANCE_ITEMS);
    SL_ASSERT(account->bytes <= config->bytes_per_originator + SL_ALLOWANCES * SL_ALLOWANCE_BYTES);
}

/* Return the number of the writer's collectible tombstones. */
static inline uint32_t check_writer(const struct sl_engine *e, uint32_t writer_slot)
{
    const struct sl_logs *logs = e->logs;
    const struct sl_log *log = sl_log_find(logs, writer_slot);
    const struct sl_order_tree *entries = &logs->writers[writer_slot].entries;
    const struct sl_originator *originator = &logs->items->originators[writer_slot];
    const uint64_t id = sl_view_slot_id(e->view, writer_slot);
    struct sl_account totals;
    memset(&totals, 0, sizeof(totals));
    const uint32_t sum = check_tree(e, entries, id, SL_ENTRY_CURRENT, &totals),
                   last = sl_order_last(entries);
    const struct sl_items_cold *newest =
        last != SL_SLOT_NONE ? sl_items_slot_cold(logs->items, last) : NULL;
    const uint32_t tombstones = totals.tombstones - (newest != NULL && newest->is_tombstone);
    if (log == NULL || log == logs->own)
        SL_ASSERT(newest == NULL || newest->digest == sum);
    if (log != NULL) {
        SL_ASSERT(log->head.writer_id == id && log->head.digest == sum);
        SL_ASSERT(log->head.newest == (newest != NULL ? sl_order_version(&logs->order, last) : 0));
        SL_ASSERT(log->cleanup == SL_CLEANUP_NONE || sl_timer_is_set(&log->timer));
        check_tree(e, &log->absent, id, SL_ENTRY_ABSENT, &totals);
        check_tree(e, &log->previous, id, SL_ENTRY_PREVIOUS, &totals);
    }
    SL_ASSERT(memcmp(&totals, &originator->account, sizeof(totals)) == 0);
    check_quota(logs, &totals);
    SL_ASSERT(tombstones == count_tombstones(logs, SL_TOMBSTONES_OF_WRITER,
                                             logs->oldest_tombstones[writer_slot]));
    return tombstones;
}

static inline void check_logs(const struct sl_engine *e)
{
    const struct sl_logs *logs = e->logs;
    uint32_t tombstones = 0, items = 0, awaited = 0, ready = 0, frames = 0;
    for (uint32_t slot = 0; slot < logs->items->members->used_slots; slot++) {
        const struct sl_log *log = sl_log_find(logs, slot);
        tombstones += check_writer(e, slot);
        items += logs->items->originators[slot].account.items;
        if (log == NULL)
            continue;
        SL_ASSERT((log->pull.state != SL_PULL_IDLE) == sl_timer_is_set(&log->pull.timer));
        awaited += log->wait.is_blocking;
        ready += log->pull.state == SL_PULL_READY;
        frames += log->pull.state == SL_PULL_IN_FLIGHT ? log->pull.frames : 0u;
    }
    SL_ASSERT(awaited == logs->catchup.blocking_count);
    SL_ASSERT(ready == logs->ready_pulls.count && frames == logs->pulled_frames);
    /* The entries of reaped writers are in no tree while they are being erased. */
    if (logs->items->detached_head == 0)
        SL_ASSERT(tombstones == count_tombstones(logs, SL_TOMBSTONES_ALL, logs->oldest_tombstone) &&
                  items == logs->items->store.totals.item_count);
}
