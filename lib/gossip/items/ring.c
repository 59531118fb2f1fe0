/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/ring.h"

#include "lib/gossip/node/core.h"
#include "lib/gossip/rumor/gossip.h"

/* Maximum members scanned per ID range when searching for the ring successor, to bound latency. */
#define SEARCHED_MAX 256

/*
 * Gossip rounds for which the ring successor is cached. The cache must expire, because a newly
 * validated address or silent zone does not invalidate it.
 */
#define VALID_ROUNDS 4

static bool is_eligible_successor(const struct sl_engine *e, enum sl_store_kind kind,
                                  const struct sl_item *member)
{
    if (kind == SL_STORE_KV && sl_member_has_field(e, member->slot, SL_FIELD_NO_STORE))
        return false;
    if (sl_word_status(member->word) != SL_ALIVE ||
        !sl_zones_is_responsive(&e->zones, member->slot) || sl_engine_id_is_revoked(e, member->id))
        return false;
    const struct sl_endpoint endpoint = sl_engine_member_endpoint(e, member->slot);
    return sl_endpoint_is_set(&endpoint);
}

/*
 * Occasionally ping the next member in ID order to validate its address. The member is skipped
 * until it replies.
 */
static void validate_successor(struct sl_engine *e, struct sl_ring *ring, uint32_t slot)
{
    if (e->now_ns < ring->ping_ns)
        return;
    ring->ping_ns = e->now_ns + e->config.repair_delay_ns;
    sl_items_validate_peer(e, slot);
}

static uint32_t find_first_in_range(struct sl_engine *e, struct sl_ring *ring,
                                    enum sl_store_kind kind, uint64_t first_id, uint64_t last_id)
{
    struct sl_store_range range;
    struct sl_item member;
    sl_store_range_begin(&range, sl_view_get_store(e->view), first_id, last_id);
    for (uint32_t i = 0; i < SEARCHED_MAX && sl_store_range_next(&range, &member); i++) {
        if (member.id == e->self_id || !is_eligible_successor(e, kind, &member))
            continue;
        if (sl_view_is_validated(e->view, member.slot))
            return member.slot;
        validate_successor(e, ring, member.slot);
    }
    return SL_SLOT_NONE;
}

static uint32_t get_successor(struct sl_engine *e, struct sl_ring *ring, enum sl_store_kind kind)
{
    if (ring->generation == e->generation && !e->has_changed && e->now_ns < ring->until_ns)
        return ring->next_slot;
    ring->generation = e->generation;
    ring->until_ns = e->now_ns + VALID_ROUNDS * e->config.gossip_interval_ns;
    ring->next_slot = find_first_in_range(e, ring, kind, e->self_id, UINT64_MAX);
    if (ring->next_slot == SL_SLOT_NONE)
        ring->next_slot = find_first_in_range(e, ring, kind, 0, e->self_id);
    return ring->next_slot;
}

void sl_ring_add_successor_to_peers(struct sl_engine *e, struct sl_ring *ring,
                                    enum sl_store_kind kind, uint32_t fanout,
                                    struct sl_gossip_peers *peers)
{
    /* Keep at least one random peer. The ring by itself would take one round per member. */
    if (fanout < 2 || peers->count == 0)
        return;
    const uint32_t slot = get_successor(e, ring, kind);
    if (slot == SL_SLOT_NONE)
        return;
    const struct sl_endpoint next = sl_engine_member_endpoint(e, slot);
    for (uint32_t i = 0; i < peers->count; i++) {
        if (sl_endpoint_equal(&peers->to[i], &next))
            return;
    }
    peers->count += peers->count < fanout;
    peers->to[peers->count - 1] = next;
    const uint32_t pmtu_bytes = sl_pmtu_bytes(e, sl_pmtu_zone_index(e, slot));
    if (pmtu_bytes < peers->pmtu_bytes)
        peers->pmtu_bytes = pmtu_bytes;
}
