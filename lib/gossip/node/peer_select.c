/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Peers are selected by rejection sampling over all live members, which avoids per-zone lists. If
 * no sample matches the zone filter, another peer is used instead.
 */
#include "lib/gossip/node/core.h"

/*
 * Maximum samples per selection. With three equal zones, all of them miss the wanted zone twice in
 * 10^6 selections.
 */
#define DRAWS_MAX        32
/*
 * Maximum samples if the filter excludes most members. This bounds the load on each of the
 * remaining members to this multiple of the average.
 */
#define SPARSE_DRAWS_MAX 8
/* SPARSE_DRAWS_MAX applies if less than 1/SPARSE_DIVISOR of the peers remain. */
#define SPARSE_DIVISOR   8
/* One selection in SILENT_SHARE also accepts members that are probably unreachable. */
#define SILENT_SHARE     8

struct filter {
    uint32_t in, not_in, also_not_in; /* zone indexes, or ANY_ZONE for no constraint */
};

#define ANY_ZONE UINT32_MAX

static bool zone_matches(const struct filter *filter, uint32_t zone)
{
    return (filter->in == ANY_ZONE || zone == filter->in) && zone != filter->not_in &&
           zone != filter->also_not_in;
}

static uint32_t pick_random_peer(struct sl_engine *e)
{
    return sl_peers_get_slot(&e->peers, sl_random_below(&e->random, e->peers.count));
}

static bool contains_slot(const uint32_t *slots, uint32_t count, uint32_t slot)
{
    for (uint32_t i = 0; i < count; i++) {
        if (slots[i] == slot)
            return true;
    }
    return false;
}

/*
 * Pick a random member from the zone's short list of live members (its canaries). This works for
 * zones too small to hit by sampling all peers.
 */
static uint32_t pick_canary(struct sl_engine *e, uint32_t zone, uint32_t except,
                            const uint32_t *chosen, uint32_t count)
{
    uint32_t start = sl_random_below(&e->random, SL_ZONE_CANARIES);
    for (uint32_t i = 0; zone != SL_ZONE_NONE && i < SL_ZONE_CANARIES; i++) {
        uint32_t slot = e->zones.all[zone].canaries[(start + i) % SL_ZONE_CANARIES];
        if (slot != SL_SLOT_NONE && slot != except && slot != e->self_slot &&
            !contains_slot(chosen, count, slot))
            return slot;
    }
    return SL_SLOT_NONE;
}

/* Return false for members of unresponsive zones, and for suspects during a mass failure. */
static bool is_probably_reachable(const struct sl_engine *e, uint32_t slot)
{
    bool may_be_dead = sl_health_is_mass_failure(&e->health) &&
                       sl_word_status(sl_view_slot_word(e->view, slot)) == SL_SUSPECT;
    return !may_be_dead && sl_zones_is_responsive(&e->zones, slot);
}

static uint32_t zone_live_count(const struct sl_engine *e, uint32_t zone)
{
    return zone == ANY_ZONE ? 0 : e->zones.all[zone].live_count;
}

static uint32_t max_samples(const struct sl_engine *e, const struct filter *filter)
{
    uint32_t excluded =
        zone_live_count(e, filter->not_in) + zone_live_count(e, filter->also_not_in);
    uint32_t others = e->peers.count > excluded ? e->peers.count - excluded : 0;
    return excluded > 0 && others < e->peers.count / SPARSE_DIVISOR ? SPARSE_DRAWS_MAX : DRAWS_MAX;
}

/* Pick a peer that is not in `chosen`. Prefer one that matches the filter, then a reachable one. */
static uint32_t pick_peer(struct sl_engine *e, const struct filter *filter, uint32_t except,
                          const uint32_t *chosen, uint32_t count)
{
    bool allows_unreachable = sl_random_below(&e->random, SILENT_SHARE) == 0;
    uint32_t reachable = SL_SLOT_NONE, unreachable = SL_SLOT_NONE;
    uint32_t draws = max_samples(e, filter);
    for (uint32_t i = 0; i < draws; i++) {
        uint32_t slot = pick_random_peer(e);
        if (slot == except || contains_slot(chosen, count, slot))
            continue;
        if (!allows_unreachable && !is_probably_reachable(e, slot))
            unreachable = slot;
        else if (zone_matches(filter, sl_zones_get_index(&e->zones, slot)))
            return slot;
        else
            reachable = slot;
    }
    uint32_t slot = SL_SLOT_NONE;
    if (filter->in != ANY_ZONE)
        slot = pick_canary(e, filter->in, except, chosen, count);
    if (slot == SL_SLOT_NONE)
        slot = reachable;
    if (slot == SL_SLOT_NONE)
        slot = pick_canary(e, sl_zones_get_index(&e->zones, e->self_slot), except, chosen, count);
    return slot != SL_SLOT_NONE ? slot : unreachable;
}

static uint32_t append_slot(uint32_t *out, uint32_t count, uint32_t slot)
{
    if (slot != SL_SLOT_NONE)
        out[count++] = slot;
    return count;
}

/* Return true if there are no named zones and no mass failure, or too few peers to choose from. */
static bool should_pick_uniformly(const struct sl_engine *e, uint32_t count)
{
    bool are_peers_equivalent = e->zones.count == 1 && !sl_health_is_mass_failure(&e->health);
    return are_peers_equivalent || e->peers.count <= 2 * count;
}

static uint32_t find_responder_slot(const struct sl_engine *e, const struct sl_responder *responder)
{
    uint64_t word = 0;
    uint32_t slot = responder == NULL ? SL_SLOT_NONE : sl_view_find(e->view, responder->id, &word);
    bool is_usable = slot != SL_SLOT_NONE && sl_word_is_live(word) &&
                     sl_view_is_validated(e->view, slot); /* an address change clears validation */
    return is_usable ? slot : SL_SLOT_NONE;
}

uint32_t sl_select_responder(struct sl_engine *e)
{
    return find_responder_slot(e, sl_responders_pick(&e->responders, &e->random));
}

/*
 * Return true if the member is validated and, as a helper for probing `target`, has a valid
 * certificate. ACKs that an expired member relays would be refused. Anti-entropy passes no target
 * and still uses expired members, because it may deliver their renewed certificates.
 */
static bool is_eligible_peer(const struct sl_engine *e, uint32_t slot, uint32_t target)
{
    return sl_view_is_validated(e->view, slot) &&
           (target == SL_SLOT_NONE || !sl_engine_slot_is_cert_expired(e, slot));
}

static uint32_t pick_substitute_peer(struct sl_engine *e, uint32_t zone, uint32_t except,
                                     const uint32_t *chosen, uint32_t count)
{
    const struct sl_responders *responders = &e->responders;
    uint32_t start = sl_random_below(&e->random, responders->count + (responders->count == 0)),
             other = SL_SLOT_NONE;
    for (uint32_t i = 0; i < responders->count; i++) {
        uint32_t slot = find_responder_slot(e, &responders->all[(start + i) % responders->count]);
        if (slot == SL_SLOT_NONE || slot == except || contains_slot(chosen, count, slot) ||
            !is_eligible_peer(e, slot, except))
            continue;
        if (sl_zones_get_index(&e->zones, slot) == zone)
            return slot;
        other = slot;
    }
    return other;
}

uint32_t sl_select_replace_unvalidated(struct sl_engine *e, uint32_t except, uint32_t *slots,
                                       uint32_t count)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t slot = slots[i];
        if (!is_eligible_peer(e, slot, except))
            slot =
                pick_substitute_peer(e, sl_zones_get_index(&e->zones, slot), except, slots, count);
        kept = append_slot(slots, kept, slot);
    }
    return kept;
}

/*
 * While many probes fail, sometimes replace one selected peer with a recent responder. Replacing
 * all of them would make the few survivors flood each other.
 */
static uint32_t maybe_substitute_recent_responder(struct sl_engine *e, uint32_t except,
                                                  uint32_t *out, uint32_t count)
{
    if (count == 0 || !sl_health_should_prefer_responder(&e->health, &e->random))
        return count;
    uint32_t slot = sl_select_responder(e);
    if (slot != SL_SLOT_NONE && slot != except && !contains_slot(out, count, slot))
        out[0] = slot;
    return count;
}

static uint32_t choose_gossip_peers(struct sl_engine *e, uint32_t *out, uint32_t count)
{
    if (should_pick_uniformly(e, count))
        return sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, out, count);
    uint32_t own = sl_zones_get_index(&e->zones, e->self_slot);
    uint32_t picked = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool near =
            own != SL_ZONE_NONE && sl_random_below(&e->random, 100) < e->config.gossip_near_percent;
        struct filter filter = {near ? own : ANY_ZONE, ANY_ZONE, ANY_ZONE};
        picked = append_slot(out, picked, pick_peer(e, &filter, SL_SLOT_NONE, out, picked));
    }
    return picked;
}

uint32_t sl_select_gossip_peers(struct sl_engine *e, uint32_t *out, uint32_t count)
{
    return maybe_substitute_recent_responder(e, SL_SLOT_NONE, out,
                                             choose_gossip_peers(e, out, count));
}

uint32_t sl_select_zone_member(struct sl_engine *e, uint32_t zone, uint32_t except)
{
    for (uint32_t i = 0; i < DRAWS_MAX && e->peers.count > 0; i++) {
        uint32_t slot = pick_random_peer(e);
        if (slot != except && sl_zones_get_index(&e->zones, slot) == zone)
            return slot;
    }
    return pick_canary(e, zone, except, NULL, 0);
}

static uint32_t choose_helpers(struct sl_engine *e, uint32_t target, uint32_t *out, uint32_t count)
{
    if (should_pick_uniformly(e, count))
        return sl_peers_pick(&e->peers, &e->random, target, out, count);
    uint32_t own = sl_zones_get_index(&e->zones, e->self_slot);
    uint32_t target_zone = sl_zones_get_index(&e->zones, target);
    const struct filter inside = {target_zone, ANY_ZONE, ANY_ZONE};
    const struct filter third = {ANY_ZONE, own, target_zone};
    const struct filter near = {own, ANY_ZONE, ANY_ZONE};
    /*
     * Of five helpers, two are in the target's zone (their NACKs prove that the zone is reachable),
     * two in a third zone (they may have a route around a partition), and one in the local zone
     * (its NACK shows that this node is healthy).
     */
    uint32_t share = count / 2;
    uint32_t picked = 0;
    for (uint32_t i = 0; i < share && target_zone != SL_ZONE_NONE; i++)
        picked = append_slot(out, picked, pick_peer(e, &inside, target, out, picked));
    for (uint32_t i = 0; i < share; i++)
        picked = append_slot(out, picked, pick_peer(e, &third, target, out, picked));
    while (picked < count) {
        uint32_t before = picked;
        picked = append_slot(out, picked, pick_peer(e, &near, target, out, picked));
        if (picked == before)
            break;
    }
    return picked;
}

uint32_t sl_select_helpers(struct sl_engine *e, uint32_t target, uint32_t *out, uint32_t count)
{
    return maybe_substitute_recent_responder(e, target, out, choose_helpers(e, target, out, count));
}

uint32_t sl_select_helpers_outside_zone(struct sl_engine *e, uint32_t target, uint32_t *out,
                                        uint32_t count)
{
    uint32_t target_zone = sl_zones_get_index(&e->zones, target);
    const struct filter third = {ANY_ZONE, target_zone,
                                 sl_zones_get_index(&e->zones, e->self_slot)};
    const struct filter outside = {ANY_ZONE, target_zone, ANY_ZONE};
    uint32_t picked = 0;
    for (uint32_t i = 0; i < count && e->peers.count > 0; i++)
        picked =
            append_slot(out, picked, pick_peer(e, i == 0 ? &third : &outside, target, out, picked));
    return picked;
}

bool sl_select_should_self_verify(struct sl_engine *e, uint32_t verifiers)
{
    return sl_random_below(&e->random, e->peers.count + 1) < verifiers;
}
