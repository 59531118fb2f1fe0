/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/ring.h"

#include "lib/gossip/items/owned_state.h"

/* Most members that one search looks at. */
#define SEARCHED_MAX 256

/* Validations and silent zones do not change the engine's generation, so a search is repeated after
 * this many rounds. */
#define VALID_ROUNDS 4

static bool may_answer(const struct sl_engine *e, const struct sl_item *member)
{
    if (sl_word_status(member->word) != SL_ALIVE || !sl_zones_is_open(&e->zones, member->slot) ||
        sl_engine_denies(e, member->id))
        return false;
    const struct sl_endpoint endpoint = sl_engine_endpoint(e, member->slot);
    return sl_endpoint_is_set(&endpoint);
}

/* An unvalidated member may have claimed another host's address, so it gets only a PING now and
 * then. Until it answers, the first validated member behind it stands in. */
static void validate(struct sl_engine *e, struct sl_ring *ring, uint32_t slot)
{
    if (e->now_ns < ring->ping_ns)
        return;
    ring->ping_ns = e->now_ns + e->config.repair_delay_ns;
    sl_owned_validate(e, slot);
}

static uint32_t search(struct sl_engine *e, struct sl_ring *ring, uint64_t first_id,
                       uint64_t last_id)
{
    struct sl_store_range range;
    struct sl_item member;
    sl_store_range_begin(&range, sl_view_store(e->view), first_id, last_id);
    for (uint32_t i = 0; i < SEARCHED_MAX && sl_store_range_next(&range, &member); i++) {
        if (member.id == e->self_id || !may_answer(e, &member))
            continue;
        if (sl_view_is_validated(e->view, member.slot))
            return member.slot;
        validate(e, ring, member.slot);
    }
    return SL_SLOT_NONE;
}

static uint32_t find_next(struct sl_engine *e, struct sl_ring *ring)
{
    if (ring->generation == e->generation && !e->has_changed && e->now_ns < ring->until_ns)
        return ring->next_slot;
    ring->generation = e->generation;
    ring->until_ns = e->now_ns + VALID_ROUNDS * e->config.gossip_interval_ns;
    ring->next_slot = search(e, ring, e->self_id, UINT64_MAX);
    if (ring->next_slot == SL_SLOT_NONE)
        ring->next_slot = search(e, ring, 0, e->self_id);
    return ring->next_slot;
}

void sl_ring_add_next(struct sl_engine *e, struct sl_ring *ring, uint32_t fanout,
                      struct sl_gossip_peers *peers)
{
    /* Along the ring alone an item would take as many rounds as there are members. */
    if (fanout < 2 || peers->count == 0)
        return;
    const uint32_t slot = find_next(e, ring);
    if (slot == SL_SLOT_NONE)
        return;
    const struct sl_endpoint next = sl_engine_endpoint(e, slot);
    for (uint32_t i = 0; i < peers->count; i++) {
        if (sl_endpoint_equal(&peers->to[i], &next))
            return;
    }
    peers->count += peers->count < fanout;
    peers->to[peers->count - 1] = next;
    const uint32_t pmtu_bytes = sl_pmtu_bytes(e, sl_pmtu_zone(e, slot));
    if (pmtu_bytes < peers->pmtu_bytes)
        peers->pmtu_bytes = pmtu_bytes;
}
