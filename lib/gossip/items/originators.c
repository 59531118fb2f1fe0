/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/originators.h"

#include "lib/gossip/items/items.h"
#include "lib/gossip/node/core.h"
#include "lib/host/kv_state.h"

uint32_t sl_engine_rejected_item_count(const struct sl_engine *e, uint64_t originator_id)
{
    uint32_t refused = 0;
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++) {
        const struct sl_items *items = sl_items_get_store(e, (enum sl_store_kind)kind);
        uint32_t slot =
            items == NULL ? SL_SLOT_NONE : sl_items_find_originator(items, originator_id);
        if (slot != SL_SLOT_NONE)
            refused += __atomic_load_n(&items->extras[slot].refused, __ATOMIC_RELAXED);
    }
    return refused;
}

static void detach_items(struct sl_engine *e, struct sl_items *items, uint32_t originator_slot)
{
    struct sl_originator *originator = &items->originators[originator_slot];
    struct sl_originator_extras *extras = &items->extras[originator_slot];
    __atomic_store_n(&extras->refused, 0, __ATOMIC_RELAXED);
    if (originator->first == 0)
        return;
    __atomic_store_n(&items->next_by_originator[originator->last - 1], items->detached_head,
                     __ATOMIC_RELAXED);
    if (items->detached_head != 0)
        items->previous_by_originator[items->detached_head - 1] = originator->last;
    items->detached_head = originator->first;
    __atomic_store_n(&originator->first, 0, __ATOMIC_RELAXED);
    __atomic_store_n(&extras->tags_from, 0, __ATOMIC_RELAXED);
    originator->last = extras->digest = 0;
    __atomic_store_n(&originator->account.items, 0, __ATOMIC_RELAXED);
    originator->account.tombstones = originator->account.bytes = 0;
    memset(originator->account.classes, 0, sizeof(originator->account.classes));
    sl_items_schedule_sweep(e, items);
}

void sl_originators_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS && word == 0; kind++) {
        struct sl_items *items = sl_items_get_store(e, (enum sl_store_kind)kind);
        if (items != NULL && !sl_items_is_policy(items))
            detach_items(e, items, slot);
    }
}

bool sl_originators_may_have_detached_items(const struct sl_items *items, uint32_t originator_slot)
{
    return items->detached_head != 0 && items->originators[originator_slot].first == 0;
}
