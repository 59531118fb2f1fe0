/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/eviction.h"

#include "lib/gossip/items/owned_state.h"

/* A search that found nobody is not worth repeating at once. */
#define PAUSE_NS 1000000000ull

/* A search ends once it has freed 1/FREED_SHARE of the store. */
#define FREED_SHARE 16

/* Checking this many owners costs as much as one item. */
#define OWNERS_PER_ITEM 16

/* The work, in items, that a search may do at once, so that a node of a small cluster knows without
 * delay whether to try again. */
#define AT_ONCE 16

void sl_eviction_begin(struct sl_engine *e, struct sl_owned *o)
{
    struct sl_eviction *search = &o->eviction;
    bool is_soon = search->begun_ns != 0 && e->now_ns - search->begun_ns < PAUSE_NS;
    /* Events that were forgotten too early would be reported again. */
    if (o->config.kept_ms != 0 || search->left != 0 || is_soon)
        return;
    search->begun_ns = e->now_ns;
    search->left = o->owner_count;
    search->freed = 0;
    uint32_t items = AT_ONCE;
    (void)sl_eviction_sweep(e, o, &items);
    sl_owned_hasten_sweep(e, o);
}

static void look_at(struct sl_engine *e, struct sl_owned *o, uint32_t owner_slot)
{
    struct sl_owner *owner = &o->owners[owner_slot];
    if (owner->first == 0 || owner->is_evicted || sl_owned_owner_lives(o, owner_slot))
        return;
    o->eviction.freed += owner->item_count;
    owner->is_evicted = true;
    sl_owners_note(e, o, owner_slot);
}

bool sl_eviction_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items)
{
    struct sl_eviction *search = &o->eviction;
    for (; search->left > 0 && *items > 0; --*items) {
        for (uint32_t i = 0; i < OWNERS_PER_ITEM && search->left > 0; i++, search->left--) {
            look_at(e, o, search->next_slot);
            search->next_slot = (search->next_slot + 1) % o->owner_count;
        }
        if (search->freed > o->config.max_items / FREED_SHARE)
            search->left = 0;
    }
    return search->left > 0;
}
