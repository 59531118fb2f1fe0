/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Checks the limits of an item's owner and of the store before a write. One thread. */
#include "lib/gossip/items/item.h"

__BEGIN_DECLS

/* Writes an item, whose word must be greater than the one held. A new one gets its slot. Does not
 * spread it. If the store is full, it begins to make room (eviction.h). */
enum sl_owned_result sl_owned_put(struct sl_engine *e, struct sl_owned *o,
                                  struct sl_owned_place *place,
                                  const struct sl_state_record *record);

__END_DECLS
