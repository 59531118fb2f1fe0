/* SPDX-License-Identifier: BSD-3-Clause */
/* Selects the peer for an anti-entropy request. Engine thread. */
#include "lib/gossip/sync/sync_private.h"

static bool is_seed(const struct sl_engine *e, uint64_t id)
{
    for (uint32_t i = 0; i < e->sync->join.seed_count; i++) {
        if (e->sync->join.seed_ids[i] == id)
            return true;
    }
    return false;
}

/* A joiner that knows few members prefers seeds, because thousands that start at once know the same
 * few, and seeds have a higher byte cap. A silent seed may be out of reach for this node alone. */
#define FEW_MEMBERS    64
#define SILENCES_BORNE 1

static bool pick_responder(struct sl_engine *e, struct sl_endpoint *out, uint32_t *zone)
{
    const struct sl_responder *one = sl_responders_pick(&e->responders, &e->random);
    if (one == NULL)
        return false;
    uint64_t word;
    uint32_t slot = sl_view_find(e->view, one->id, &word);
    if (slot != SL_SLOT_NONE && !sl_word_is_live(word))
        return false;
    *out = one->endpoint;
    *zone = sl_pmtu_zone(e, slot);
    return true;
}

/* A member that has not answered may not be where it claims to be. A joiner must ask such members,
 * or the few that it has validated would have to serve all joiners; but it asks each address once.
 */
static bool may_be_asked(struct sl_engine *e, const struct sl_sync *sync, uint32_t slot)
{
    const struct sl_endpoint at = sl_engine_endpoint(e, slot);
    return sl_view_is_validated(e->view, slot) ||
           (sl_sync_is_initial_view(sync) && (is_seed(e, sl_view_slot_id(e->view, slot)) ||
                                              sl_silent_addresses_sync(&e->silent, &at)));
}

static bool suits(const struct sl_engine *e, const struct sl_sync *sync, uint32_t slot,
                  bool wants_seed)
{
    if (!sl_sync_is_initial_view(sync) && !sl_view_is_validated(e->view, slot))
        return false;
    /* A joiner's first views are full of seeds, so it spares them. With a whole view it does not,
     * because after a start of all nodes the seeds are the first members that have joined. */
    if (sync->joining && sync->is_quiet && !wants_seed)
        return true;
    return !sl_sync_is_of_members(sync) || is_seed(e, sl_view_slot_id(e->view, slot)) == wants_seed;
}

static bool pick_unequal(struct sl_engine *e, const struct sl_sync *sync, struct sl_endpoint *out,
                         uint32_t *zone)
{
    uint32_t count = sync->unequal_count;
    if (count == 0 || sync->spans.is_behind) /* then any other member has more items */
        return false;
    const struct sl_sync_peer *peer = &sync->unequal[sl_random_below(
        &e->random, count < SL_SYNC_UNEQUAL ? count : SL_SYNC_UNEQUAL)];
    *out = peer->endpoint;
    *zone = peer->zone;
    return true;
}

bool sl_sync_pick_peer(struct sl_engine *e, const struct sl_sync *sync, uint32_t silences,
                       struct sl_endpoint *out, uint32_t *zone)
{
    if (pick_unequal(e, sync, out, zone))
        return true;
    /* During a mass failure, all random picks may be dead or invented. */
    if (sl_health_is_mass_failure(&e->health) && pick_responder(e, out, zone))
        return true;
    bool wants_seed = sync->joining && e->peers.count < FEW_MEMBERS && silences <= SILENCES_BORNE;
    uint32_t slots[SL_PICK_MAX];
    uint32_t count = sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots, 4);
    uint32_t slot = SL_SLOT_NONE;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_endpoint endpoint = sl_engine_endpoint(e, slots[i]);
        if (!sl_endpoint_is_set(&endpoint))
            continue;
        slot = slots[i];
        if (suits(e, sync, slot, wants_seed))
            break;
    }
    if (slot == SL_SLOT_NONE)
        return false;
    if (!may_be_asked(e, sync, slot)) {
        sl_probe_validate(e, slot);
        if (sl_choice_validated(e, SL_SLOT_NONE, &slot, 1) == 0)
            return pick_responder(e, out, zone);
    }
    *out = sl_engine_endpoint(e, slot);
    *zone = sl_pmtu_zone(e, slot);
    return true;
}
