/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Removes expired items (expiry.h) and those of reaped members (originators.h). */
#include "lib/gossip/items/items.h"

__BEGIN_DECLS

/* Expire and erase a bounded number of items, and rearm the sweep timer if work remains. */
void sl_items_sweep(struct sl_engine *e, struct sl_items *items);

__END_DECLS
