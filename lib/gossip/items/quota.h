/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Enforces the quotas of each originator and of the store. Whether an account fits depends only on
 * what it contains, so a replica can store whatever its writer can. Engine thread only.
 */
#include "lib/gossip/items/item.h"

__BEGIN_DECLS

/*
 * Check the quotas and store an item without gossiping it. Its state word must not be lower than
 * the stored one.
 */
enum sl_items_result sl_items_put_within_quota(struct sl_engine *e, struct sl_items *items,
                                               struct sl_item_ref *ref,
                                               const struct sl_state_record *record);

/* What an originator and the whole store use. */
struct sl_usage {
    struct sl_account account;
    uint64_t store_items, store_text_bytes;
};

/* Return what this node and the whole store use now. */
struct sl_usage sl_items_own_usage(const struct sl_engine *e, const struct sl_items *items);

/*
 * Count the limit at which a write of this node has failed, if it has, and return `error`. `usage`
 * tells whether keys or bytes were lacking.
 */
int sl_items_count_refusal(struct sl_engine *e, const struct sl_items *items, struct sl_usage usage,
                           int error);

/* Publish how much of the key-value store's quotas is used. */
void sl_items_publish_usage(struct sl_engine *e, const struct sl_items *items);

/* What a series of local writes to distinct keys would use, so that all or none can be made. */
struct sl_items_plan {
    struct sl_usage usage; /* after the writes */
    uint32_t record_count;
    size_t max_cold_bytes;
    enum sl_items_result result; /* for the caller: why the plan failed */
};

struct sl_items_plan sl_items_plan_start(const struct sl_engine *e, const struct sl_items *items);
/*
 * Add a write or deletion, and check the quotas like
 * sl_items_put_within_quota(). The record's version may be any but 0.
 */
enum sl_items_result sl_items_plan_add(const struct sl_items *items, struct sl_items_plan *plan,
                                       const struct sl_state_record *record);
/* Return SL_ITEMS_STORED if there is memory to make the planned writes now. */
enum sl_items_result sl_items_plan_check_memory(struct sl_items *items,
                                                const struct sl_items_plan *plan);

__END_DECLS
