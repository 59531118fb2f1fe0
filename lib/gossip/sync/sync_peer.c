/* SPDX-License-Identifier: BSD-3-Clause */
/* Selects the peer for an anti-entropy request. Engine thread. */
#include "lib/gossip/sync/sync_private.h"

static bool is_seed(const struct sl_engine *e, uint64_t id)
{
    for (uint32_t i = 0; i < e->sync->contacts.seed_count; i++) {
        if (e->sync->contacts.all[i].id == id)
            return true;
    }
    return false;
}

/*
 * A joiner with fewer peers than this prefers seeds, which have a higher bandwidth limit, because
 * simultaneous joiners all know the same few members. It stops after more than SEED_TIMEOUTS_MAX
 * timeouts, in case it cannot reach the seeds.
 */
#define PREFER_SEEDS_BELOW_PEERS 64
#define SEED_TIMEOUTS_MAX        1

static bool pick_responder(struct sl_engine *e, struct sl_endpoint *out, uint32_t *zone)
{
    const struct sl_responder *responder = sl_responders_pick(&e->responders, &e->random);
    if (responder == NULL)
        return false;
    uint64_t word;
    uint32_t slot = sl_view_find(e->view, responder->id, &word);
    if (slot != SL_SLOT_NONE && !sl_word_is_live(word))
        return false;
    *out = responder->endpoint;
    *zone = sl_pmtu_zone_index(e, slot);
    return true;
}

/*
 * Return true if a sync request may go to this member. An unvalidated address may be a third
 * party's. A joiner may still use each such address once, and seeds without limit, or the few
 * members that it has validated would have to serve all joiners.
 */
static bool admit_sync_peer(struct sl_engine *e, const struct sl_sync *sync, uint32_t slot)
{
    const struct sl_endpoint at = sl_engine_member_endpoint(e, slot);
    return sl_view_is_validated(e->view, slot) ||
           (sl_sync_is_initial_member_sync(sync) &&
            (is_seed(e, sl_view_slot_id(e->view, slot)) ||
             sl_addr_limiter_admit_sync(&e->addr_limiter, &at)));
}

static bool is_preferred_peer(const struct sl_engine *e, const struct sl_sync *sync, uint32_t slot,
                              bool wants_seed)
{
    if (!sl_sync_is_initial_member_sync(sync) && !sl_view_is_validated(e->view, slot))
        return false;
    /*
     * Seeds are overrepresented in a partial view, so they are normally avoided. Once the view is
     * stable, allow them: after a cluster-wide start they are the first established members.
     */
    if (sync->joining && sync->is_quiet && !wants_seed)
        return true;
    return !sl_sync_is_membership(sync) || is_seed(e, sl_view_slot_id(e->view, slot)) == wants_seed;
}

static bool pick_mismatched_peer(struct sl_engine *e, const struct sl_sync *sync,
                                 struct sl_endpoint *out, uint32_t *zone)
{
    uint32_t count = sync->unequal_count;
    /*
     * A node that lacks most items can fetch them from any member, so it needs no particular peer.
     * Every other session uses a random one, so that false hashes cannot attract them all.
     */
    if (count == 0 || sync->spans.is_behind || sync->sessions % 2 == 0)
        return false;
    const struct sl_sync_peer *peer =
        &sync->unequal[sl_random_below(&e->random, SL_MIN(count, SL_SYNC_UNEQUAL))];
    *out = peer->endpoint;
    *zone = peer->zone;
    return true;
}

bool sl_sync_pick_peer(struct sl_engine *e, const struct sl_sync *sync, uint32_t timeouts,
                       struct sl_endpoint *out, uint32_t *zone)
{
    if (pick_mismatched_peer(e, sync, out, zone))
        return true;
    /*
     * During a mass failure, prefer a recent responder, because all random picks may be dead or
     * fake.
     */
    if (sl_health_is_mass_failure(&e->health) && pick_responder(e, out, zone))
        return true;
    bool wants_seed =
        sync->joining && e->peers.count < PREFER_SEEDS_BELOW_PEERS && timeouts <= SEED_TIMEOUTS_MAX;
    uint32_t slots[SL_PICK_MAX];
    uint32_t count = sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots, 4);
    uint32_t slot = SL_SLOT_NONE;
    for (uint32_t i = 0; i < count; i++) {
        if (sync->subject->kind == SL_STORE_KV &&
            (slots[i] = sl_overlay_substitute_replica(e, slots[i])) == SL_SLOT_NONE)
            continue;
        const struct sl_endpoint endpoint = sl_engine_member_endpoint(e, slots[i]);
        if (!sl_endpoint_is_set(&endpoint))
            continue;
        slot = slots[i];
        if (is_preferred_peer(e, sync, slot, wants_seed))
            break;
    }
    if (slot == SL_SLOT_NONE)
        return false;
    if (!admit_sync_peer(e, sync, slot)) {
        sl_probe_validate_address(e, slot);
        if (sl_select_replace_unvalidated(e, SL_SLOT_NONE, &slot, 1) == 0)
            return pick_responder(e, out, zone);
    }
    *out = sl_engine_member_endpoint(e, slot);
    *zone = sl_pmtu_zone_index(e, slot);
    return true;
}
