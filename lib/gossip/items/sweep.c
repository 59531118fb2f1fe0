/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/sweep.h"

#include "lib/gossip/items/owned_state.h"

/* Each item takes up to 0.8 us. */
#define ITEMS_PER_STEP 32

void sl_sweep_fire(struct sl_engine *e, struct sl_owned *o)
{
    uint32_t items = ITEMS_PER_STEP;
    bool more = sl_eviction_sweep(e, o, &items);
    more |= sl_owners_sweep(e, o, &items);
    more |= sl_expiry_sweep(e, o, &items);
    sl_floor_check(e, o);
    more |= sl_floor_sweep(e, o, &items);
    if (more)
        sl_owned_hasten_sweep(e, o);
    else
        sl_expiry_set_sweep(e, o);
}
