/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Merges received items, and enforces per-originator and store quotas. Engine thread only. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/gossip/items/item.h"

__BEGIN_DECLS

struct sl_engine;

/* Where records come from. */
struct sl_merge_source {
    /* signatures are verified; if false, records that need verification are skipped */
    bool is_checked;
    bool is_repair; /* received through anti-entropy */
};

/* Merge the records whose types are in SL_STATE_RECORDS, and skip all others. */
void sl_items_merge(struct sl_engine *e, const uint8_t *records, uint32_t bytes,
                    struct sl_merge_source source);

/*
 * Check the quotas and store an item without gossiping it. Its state word must not be lower than
 * the stored one. If the store is full, this fails and calls sl_eviction_start().
 */
enum sl_items_result sl_items_put_within_quota(struct sl_engine *e, struct sl_items *items,
                                               struct sl_item_ref *ref,
                                               const struct sl_state_record *record);

/* What a series of local writes to distinct keys would use, so that all or none can be made. */
struct sl_items_plan {
    struct sl_originator self;       /* this node's usage after the writes */
    uint64_t item_count, text_bytes; /* the store's usage after the writes */
    uint32_t record_count;
    size_t max_cold_bytes;
};

struct sl_items_plan sl_items_plan_start(const struct sl_engine *e, const struct sl_items *items);
/*
 * Add a write or deletion of a key that is not urgent, and check the quotas like
 * sl_items_put_within_quota(). The record's version may be any but 0.
 */
enum sl_items_result sl_items_plan_add(struct sl_engine *e, struct sl_items *items,
                                       struct sl_items_plan *plan,
                                       const struct sl_state_record *record);
/* Return SL_ITEMS_STORED if there is memory to make the planned writes now. */
enum sl_items_result sl_items_plan_check_memory(struct sl_engine *e, struct sl_items *items,
                                                const struct sl_items_plan *plan);

__END_DECLS
