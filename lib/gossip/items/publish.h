/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Publishes local items, and policy records supplied by the host. Engine thread only. */
#include <stdint.h>

#include "lib/gossip/items/item.h"

__BEGIN_DECLS

/* Allocate a version: the Unix time (item_version.h), forced to increase strictly. */
uint64_t sl_items_next_version(const struct sl_engine *e, struct sl_items *items);
/* Return the cost of one write relative to sweeping one item. Signing makes it higher. */
uint32_t sl_items_publish_cost(const struct sl_engine *e);
/*
 * Prepare a local item for storing, which signs it if signing is enabled. `tail` must outlive the
 * record, which may then point to it.
 */
void sl_items_finalize(const struct sl_engine *e, const struct sl_items *items,
                       struct sl_state_record *record, uint8_t tail[SL_STATE_TAIL_BYTES]);

/*
 * Store and gossip a local item. Return 0 or a negative errno value: -EMSGSIZE if the record is too
 * large for a frame, -EDQUOT if this node's quota is used up, -ENOSPC if the store is full, -EAGAIN
 * if space is being freed, or -EINVAL for an ID conflict.
 */
int sl_items_set_local(struct sl_engine *e, struct sl_items *items,
                       const struct sl_state_record *record);
/* Convert a result to a return value of sl_items_set_local(). */
int sl_items_result_to_errno(enum sl_items_result result);
/* Store and gossip a signed policy record unless it is known. Returns the same as
 * sl_items_set_local(). */
int sl_items_inject(struct sl_engine *e, struct sl_items *items,
                    const struct sl_state_record *record);

__END_DECLS
