/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Choice of peers by zone. A peer is drawn uniformly from all live members, and a draw that does
 * not fit is repeated a few times. So no lists per zone are needed, every member has its turn
 * whatever its zone's size, and if none fits, any other is taken. Without zones this is one uniform
 * pick.
 */
#include "lib/gossip/node/core.h"

/* Draws for one peer. With three equal zones, a wanted zone is missed twice in 10^6 times; this
 * many draws take less than a microsecond. */
#define DRAWS_MAX     32
/* If few members are outside of two zones, all nodes would choose these few. With this many draws,
 * each of them gets at most DRAWS_FOR_FEW times its share. */
#define DRAWS_FOR_FEW 8
/* Members are few if they are less than 1/FEW_SHARE of all. */
#define FEW_SHARE     8
/* One pick in SILENT_SHARE may be a member of a silent zone. */
#define SILENT_SHARE  8

struct wish {
    uint32_t in, not_in, nor_in; /* zones; ANY_ZONE: no condition */
};

#define ANY_ZONE UINT32_MAX

static bool fits(const struct wish *wish, uint32_t zone)
{
    return (wish->in == ANY_ZONE || zone == wish->in) && zone != wish->not_in &&
           zone != wish->nor_in;
}

static uint32_t draw_any(struct sl_engine *e)
{
    return sl_peers_at(&e->peers, sl_random_below(&e->random, e->peers.count));
}

static bool contains(const uint32_t *slots, uint32_t count, uint32_t slot)
{
    for (uint32_t i = 0; i < count; i++) {
        if (slots[i] == slot)
            return true;
    }
    return false;
}

/* A random canary of a zone. In a small zone every member is a canary. */
static uint32_t draw_canary(struct sl_engine *e, uint32_t zone, uint32_t except,
                            const uint32_t *taken, uint32_t count)
{
    uint32_t start = sl_random_below(&e->random, SL_ZONE_CANARIES);
    for (uint32_t i = 0; zone != SL_ZONE_NONE && i < SL_ZONE_CANARIES; i++) {
        uint32_t slot = e->zones.all[zone].canaries[(start + i) % SL_ZONE_CANARIES];
        if (slot != SL_SLOT_NONE && slot != except && slot != e->self_slot &&
            !contains(taken, count, slot))
            return slot;
    }
    return SL_SLOT_NONE;
}

/* The member's zone is reachable, and the member is not a suspect during a mass death. */
static bool is_probably_reachable(const struct sl_engine *e, uint32_t slot)
{
    bool may_be_dead = sl_health_is_mass_failure(&e->health) &&
                       sl_word_status(sl_view_slot_word(e->view, slot)) == SL_SUSPECT;
    return !may_be_dead && sl_zones_is_open(&e->zones, slot);
}

static uint32_t live_in(const struct sl_engine *e, uint32_t zone)
{
    return zone == ANY_ZONE ? 0 : e->zones.all[zone].live_count;
}

static uint32_t draws_for(const struct sl_engine *e, const struct wish *wish)
{
    uint32_t excluded = live_in(e, wish->not_in) + live_in(e, wish->nor_in);
    uint32_t others = e->peers.count > excluded ? e->peers.count - excluded : 0;
    return excluded > 0 && others < e->peers.count / FEW_SHARE ? DRAWS_FOR_FEW : DRAWS_MAX;
}

/* Draws a peer that is not taken yet: one that fits the wish if possible, else one in reach, else
 * any. */
static uint32_t draw(struct sl_engine *e, const struct wish *wish, uint32_t except,
                     const uint32_t *taken, uint32_t count)
{
    bool also_silent = sl_random_below(&e->random, SILENT_SHARE) == 0;
    uint32_t in_reach = SL_SLOT_NONE, beyond = SL_SLOT_NONE;
    uint32_t draws = draws_for(e, wish);
    for (uint32_t i = 0; i < draws; i++) {
        uint32_t slot = draw_any(e);
        if (slot == except || contains(taken, count, slot))
            continue;
        bool counts = also_silent || is_probably_reachable(e, slot);
        if (counts && fits(wish, sl_zones_of(&e->zones, slot)))
            return slot;
        if (counts)
            in_reach = slot;
        else
            beyond = slot;
    }
    uint32_t slot = SL_SLOT_NONE;
    if (wish->in != ANY_ZONE)
        slot = draw_canary(e, wish->in, except, taken, count);
    if (slot == SL_SLOT_NONE)
        slot = in_reach;
    if (slot == SL_SLOT_NONE)
        slot = draw_canary(e, sl_zones_of(&e->zones, e->self_slot), except, taken, count);
    return slot != SL_SLOT_NONE ? slot : beyond;
}

static uint32_t add(uint32_t *out, uint32_t count, uint32_t slot)
{
    if (slot != SL_SLOT_NONE)
        out[count++] = slot;
    return count;
}

/* There is nothing to choose by, or there are too few peers to choose from. */
static bool is_plain(const struct sl_engine *e, uint32_t count)
{
    bool are_alike = e->zones.count == 1 && !sl_health_is_mass_failure(&e->health);
    return are_alike || e->peers.count <= 2 * count;
}

static uint32_t slot_of(const struct sl_engine *e, const struct sl_responder *one)
{
    uint64_t word = 0;
    uint32_t slot = one == NULL ? SL_SLOT_NONE : sl_view_find(e->view, one->id, &word);
    bool is_there = slot != SL_SLOT_NONE && sl_word_is_live(word) &&
                    sl_view_is_validated(e->view, slot); /* its address may have changed since */
    return is_there ? slot : SL_SLOT_NONE;
}

uint32_t sl_choice_responder(struct sl_engine *e)
{
    return slot_of(e, sl_responders_pick(&e->responders, &e->random));
}

/* An ACK that an expired member relays is refused, so it cannot help to probe a target. It remains
 * a peer for anti-entropy, which has no target, because that is how its renewal may arrive. */
static bool is_eligible(const struct sl_engine *e, uint32_t slot, uint32_t target)
{
    return sl_view_is_validated(e->view, slot) &&
           (target == SL_SLOT_NONE || !sl_engine_slot_is_expired(e, slot));
}

static uint32_t stand_in(struct sl_engine *e, uint32_t zone, uint32_t except, const uint32_t *taken,
                         uint32_t count)
{
    const struct sl_responders *r = &e->responders;
    uint32_t start = sl_random_below(&e->random, r->count + (r->count == 0)), other = SL_SLOT_NONE;
    for (uint32_t i = 0; i < r->count; i++) {
        uint32_t slot = slot_of(e, &r->all[(start + i) % r->count]);
        if (slot == SL_SLOT_NONE || slot == except || contains(taken, count, slot) ||
            !is_eligible(e, slot, except))
            continue;
        if (sl_zones_of(&e->zones, slot) == zone)
            return slot;
        other = slot;
    }
    return other;
}

uint32_t sl_choice_validated(struct sl_engine *e, uint32_t except, uint32_t *slots, uint32_t count)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t slot = slots[i];
        if (!is_eligible(e, slot, except))
            slot = stand_in(e, sl_zones_of(&e->zones, slot), except, slots, count);
        kept = add(slots, kept, slot);
    }
    return kept;
}

/* While many members are silent, one that answered lately replaces one pick. It does not replace
 * all, because the few live members would flood each other. */
static uint32_t with_responder(struct sl_engine *e, uint32_t except, uint32_t *out, uint32_t count)
{
    if (count == 0 || !sl_health_draw_silent(&e->health, &e->random))
        return count;
    uint32_t slot = sl_choice_responder(e);
    if (slot != SL_SLOT_NONE && slot != except && !contains(out, count, slot))
        out[0] = slot;
    return count;
}

static uint32_t choose_for_gossip(struct sl_engine *e, uint32_t *out, uint32_t count)
{
    if (is_plain(e, count))
        return sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, out, count);
    uint32_t own = sl_zones_of(&e->zones, e->self_slot);
    uint32_t picked = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool near =
            own != SL_ZONE_NONE && sl_random_below(&e->random, 100) < e->config.gossip_near_percent;
        struct wish wish = {near ? own : ANY_ZONE, ANY_ZONE, ANY_ZONE};
        picked = add(out, picked, draw(e, &wish, SL_SLOT_NONE, out, picked));
    }
    return picked;
}

uint32_t sl_choice_gossip(struct sl_engine *e, uint32_t *out, uint32_t count)
{
    return with_responder(e, SL_SLOT_NONE, out, choose_for_gossip(e, out, count));
}

uint32_t sl_choice_member(struct sl_engine *e, uint32_t zone, uint32_t except)
{
    for (uint32_t i = 0; i < DRAWS_MAX && e->peers.count > 0; i++) {
        uint32_t slot = draw_any(e);
        if (slot != except && sl_zones_of(&e->zones, slot) == zone)
            return slot;
    }
    return draw_canary(e, zone, except, NULL, 0);
}

static uint32_t choose_helpers(struct sl_engine *e, uint32_t target, uint32_t *out, uint32_t count)
{
    if (is_plain(e, count))
        return sl_peers_pick(&e->peers, &e->random, target, out, count);
    uint32_t own = sl_zones_of(&e->zones, e->self_slot);
    uint32_t its = sl_zones_of(&e->zones, target);
    const struct wish inside = {its, ANY_ZONE, ANY_ZONE};
    const struct wish third = {ANY_ZONE, own, its};
    const struct wish near = {own, ANY_ZONE, ANY_ZONE};
    /* With five helpers, two are in the target's zone (their receipts prove that it is alive), two
     * in a third zone (they may have a way around a cut), and one in this node's zone (its receipt
     * is evidence of this node's health). */
    uint32_t share = count / 2;
    uint32_t picked = 0;
    for (uint32_t i = 0; i < share && its != SL_ZONE_NONE; i++)
        picked = add(out, picked, draw(e, &inside, target, out, picked));
    for (uint32_t i = 0; i < share; i++)
        picked = add(out, picked, draw(e, &third, target, out, picked));
    while (picked < count) {
        uint32_t before = picked;
        picked = add(out, picked, draw(e, &near, target, out, picked));
        if (picked == before)
            break;
    }
    return picked;
}

uint32_t sl_choice_helpers(struct sl_engine *e, uint32_t target, uint32_t *out, uint32_t count)
{
    return with_responder(e, target, out, choose_helpers(e, target, out, count));
}

uint32_t sl_choice_outsiders(struct sl_engine *e, uint32_t target, uint32_t *out, uint32_t count)
{
    uint32_t its = sl_zones_of(&e->zones, target);
    const struct wish third = {ANY_ZONE, its, sl_zones_of(&e->zones, e->self_slot)};
    const struct wish outside = {ANY_ZONE, its, ANY_ZONE};
    uint32_t picked = 0;
    for (uint32_t i = 0; i < count && e->peers.count > 0; i++)
        picked = add(out, picked, draw(e, i == 0 ? &third : &outside, target, out, picked));
    return picked;
}

bool sl_choice_is_verifier(struct sl_engine *e, uint32_t verifiers)
{
    return sl_random_below(&e->random, e->peers.count + 1) < verifiers;
}
