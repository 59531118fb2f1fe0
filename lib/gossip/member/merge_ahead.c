/* SPDX-License-Identifier: BSD-3-Clause */
/* Prefetching for merges. Merging a record waits for memory some ten times in a row; these waits
 * overlap if all records of an input load at once: cells, then data per slot, then cold records. */
#include "lib/gossip/member/member_state.h"
#include "lib/wire/record_prefix.h"

void sl_merge_ahead(const struct sl_engine *e, const struct sl_record_prefix *records,
                    uint32_t count, uint32_t *slots)
{
    const struct sl_store *store = sl_view_store(e->view);
    for (uint32_t i = 0; i < count; i++)
        sl_store_prefetch_item(store, records[i].id);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t slot = slots[i] = sl_store_find(store, records[i].id, NULL);
        if (slot == SL_SLOT_NONE)
            continue;
        sl_store_prefetch_slot(store, slot);
        sl_peers_prefetch(&e->peers, slot);
        __builtin_prefetch(&e->zones.of_slot[slot]);
        __builtin_prefetch(&e->member->ages.since_s[slot], 1);
    }
    for (uint32_t i = 0; i < count; i++)
        sl_store_prefetch_cold(store, slots[i]);
}
