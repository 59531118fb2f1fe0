/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Validates, merges, and forwards received items. Engine thread only. */
#include <stdint.h>

#include "lib/gossip/items/item.h"

__BEGIN_DECLS

struct sl_engine;

/* How a record came to this node. */
enum sl_via { SL_VIA_GOSSIP, SL_VIA_WANT, SL_VIA_SYNC };

/* Where records come from. */
struct sl_merge_source {
    /* signatures are verified; if false, records that need verification are skipped */
    bool is_checked;
    bool is_repair; /* received through anti-entropy */
    uint64_t sender_id;
    /* Merges a validated key-value record into its change log. */
    void (*merge_entry)(struct sl_engine *e, struct sl_item_ref *ref, struct sl_state_record *entry,
                        enum sl_via via, uint64_t sender_id);
};

/* Merge the records whose types are in SL_STATE_RECORDS, and skip all others. */
void sl_items_merge(struct sl_engine *e, const uint8_t *records, uint32_t bytes,
                    struct sl_merge_source source);

/*
 * Apply the checks that do not depend on the stored items to a parsed record, whose signature must
 * already be verified. Return false if it is rejected.
 */
bool sl_items_admit(struct sl_engine *e, const struct sl_items *items,
                    struct sl_state_record *record);

/* Record the age of a received update, or count a timestamp in the future as clock skew. */
void sl_items_record_age(struct sl_engine *e, struct sl_items *items, uint64_t written_us);

/* Update the statistics after an attempt to store a received record. */
void sl_items_count_result(struct sl_engine *e, struct sl_items *items, uint32_t originator_slot,
                           const struct sl_state_record *record, enum sl_via via,
                           enum sl_items_result result);

/* Queue a received item for gossip. ref->stored_word is what peers probably have. */
void sl_items_forward(struct sl_engine *e, struct sl_items *items, const struct sl_item_ref *ref,
                      const struct sl_state_record *record, enum sl_via via);

__END_DECLS
