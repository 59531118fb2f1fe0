/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Merges other members' items into this node's store, and checks the limits of an item's owner and
 * of the store before any write. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/gossip/items/item.h"

__BEGIN_DECLS

struct sl_engine;

/* Where records come from. */
struct sl_merge_source {
    bool is_checked; /* signatures are good; else records that must have one are skipped */
    bool is_repair;  /* from a comparison of two stores */
};

/* Merges all records among these whose types are in SL_STATE_RECORDS; skips others. */
void sl_owned_merge(struct sl_engine *e, const uint8_t *records, uint32_t bytes,
                    struct sl_merge_source source);

/* Writes an item, whose word must be at least the one held. A new one gets its slot. Does not
 * spread it. If the store is full, it begins to make room (owners.h). */
enum sl_owned_result sl_owned_put(struct sl_engine *e, struct sl_owned *o,
                                  struct sl_owned_place *place,
                                  const struct sl_state_record *record);

__END_DECLS
