/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/news.h"

#include "lib/gossip/items/owned_state.h"

/* An owner's first BUSY_CHANGES changes in a second go before those of busier owners. */
#define BUSY_CHANGES 32

/* One turn releases changes until they cost 1/TURN_SHARE of the cap: about a hundred short ones.
 * Up to there each key of the cluster is sent equally often; more keys get no greater share. */
#define TURN_SHARE 3
#define TURN_ITEMS 256 /* bounds the work of a step */

/* An owner sends a change to at most 1/FIRST_SHARE of the members at once. */
#define FIRST_SHARE 16

static const struct sl_owned_cold *cold_at(const struct sl_owned *o, uint32_t slot)
{
    return sl_owned_cold(o, slot, sl_store_slot_id(&o->store, slot),
                         sl_store_slot_word(&o->store, slot));
}

/* Facts and Starling's own keys go first, are always sent whole, and never wait for a turn. */
static bool is_urgent(const struct sl_owned *o, uint32_t slot)
{
    const struct sl_owned_cold *cold = cold_at(o, slot);
    return sl_owned_is_hard(o) ||
           (o->config.is_urgent != NULL && o->config.is_urgent(cold->text, cold->key_bytes));
}

/* An owner that changes thousands of values a second must not delay the one value of another. */
static enum sl_class urgency(const struct sl_engine *e, const struct sl_owned *o,
                             const struct sl_owned_place *place)
{
    struct sl_owner *owner = &o->owners[place->owner_slot];
    if (is_urgent(o, place->slot))
        return SL_CLASS_HARD;
    uint16_t second = (uint16_t)(e->now_ns / 1000000000ull);
    if (owner->second != second) {
        owner->second = second;
        owner->changes = 0;
    }
    owner->changes = (uint16_t)(owner->changes + (owner->changes < UINT16_MAX));
    return owner->changes > BUSY_CHANGES ? SL_CLASS_BULK : SL_CLASS_SOFT;
}

void sl_news_hasten(struct sl_engine *e, struct sl_owned *o)
{
    uint64_t next_ns = o->last_round_ns + e->config.gossip_interval_ns;
    if (next_ns < e->now_ns)
        next_ns = e->now_ns;
    if (!sl_timer_is_set(&o->round_timer) || next_ns < o->round_timer.deadline_ns)
        sl_timer_set(&e->timers, &o->round_timer, next_ns);
}

/* Returns the new rumour, whose item came by no hop so far; NULL: there is no room for it. */
static struct sl_rumour *add(struct sl_engine *e, struct sl_owned *o, uint32_t slot,
                             enum sl_class traffic, uint32_t sends)
{
    sl_news_hasten(e, o);
    if (!sl_rumours_add(&o->rumours, slot, o->config.record_type, traffic, 0, sends)) {
        sl_engine_drop(e, SL_DROP_RUMOURS_FULL);
        return NULL;
    }
    struct sl_rumour *rumour = &o->rumours.all[o->rumours.lists[traffic][sends].head];
    rumour->hops = 0;
    rumour->is_nameable = false;
    return rumour;
}

/* ---- others' items ---- */

uint32_t sl_news_first_peers(const struct sl_engine *e, const struct sl_owned *o)
{
    const uint32_t count = e->peers.count / FIRST_SHARE;
    if (sl_owned_is_hard(o) || count <= e->config.gossip_fanout) /* several relays bring a fact */
        return 0;
    return count < SL_FANOUT_MAX ? count : SL_FANOUT_MAX;
}

/* Copies double with each hop. Once there were as many as members, most further ones would go to
 * members that have the item. */
static bool is_widely_known(const struct sl_engine *e, const struct sl_owned *o, uint8_t hops)
{
    const uint64_t first = sl_news_first_peers(e, o);
    return hops >= 32 || (first != 0 ? first : e->config.gossip_fanout) << hops >= e->peers.count;
}

void sl_news_pass_on(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place,
                     uint8_t hops, bool is_nameable)
{
    const enum sl_class traffic = urgency(e, o, place);
    const bool is_named = is_nameable && traffic != SL_CLASS_HARD && is_widely_known(e, o, hops) &&
                          sl_owned_is_busy(e, o);
    struct sl_rumour *rumour = add(e, o, place->slot, traffic, is_named ? SL_SENDS_WHOLE : 0);
    if (rumour != NULL) {
        rumour->hops = hops;
        rumour->is_nameable = is_nameable;
    }
}

void sl_news_name(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place)
{
    (void)add(e, o, place->slot, urgency(e, o, place), SL_SENDS_WHOLE);
}

void sl_news_name_rest(struct sl_owned *o)
{
    struct sl_rumours *rumours = &o->rumours;
    uint32_t left = 2 * SL_STEP_RECORDS_MAX;
    for (int traffic = SL_CLASS_SOFT; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = rumours->lists[traffic][0].head;
        for (uint32_t next; entry != SL_ENTRY_NONE && left > 0; entry = next, left--) {
            next = rumours->all[entry].next;
            if (rumours->all[entry].is_nameable)
                sl_rumours_charge(rumours, entry, SL_SENDS_WHOLE, SL_SENDS_MAX, 0);
        }
    }
}

/* ---- own items ---- */

/* Returns the cost of the change. */
static uint32_t begin(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place)
{
    const struct sl_owned_cold *cold = cold_at(o, place->slot);
    (void)add(e, o, place->slot, urgency(e, o, place), 0);
    o->has_own_news = true;
    return sl_pace_count(
        e, &o->pace, sl_state_record_bytes(cold->key_bytes, cold->value_bytes, cold->is_signed));
}

static bool is_held(const struct sl_owned *o, uint32_t slot)
{
    const uint32_t entry = sl_slot_map_find(&o->rumours.map, slot);
    return entry != SL_ENTRY_NONE && o->rumours.all[entry].sends == SL_SENDS_HELD;
}

/* A key that changes again keeps its place in the queue, or it might never have its turn. Events
 * are not held, because none replaces another. */
void sl_news_add_own(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place)
{
    if (o->config.kind != SL_STORE_SOFT || is_urgent(o, place->slot))
        (void)begin(e, o, place);
    else if (!is_held(o, place->slot))
        (void)add(e, o, place->slot, SL_CLASS_BULK, SL_SENDS_HELD);
}

void sl_news_release(struct sl_engine *e, struct sl_owned *o)
{
    const struct sl_rumour_list *held = &o->rumours.lists[SL_CLASS_BULK][SL_SENDS_HELD];
    if (held->tail == SL_ENTRY_NONE)
        return;
    if (e->phase < SL_PHASE_LEAVING && !sl_pace_take_turn(e, &o->pace))
        return;
    for (uint32_t i = 0; i < TURN_ITEMS && held->tail != SL_ENTRY_NONE; i++) {
        const struct sl_owned_place place = {.owner_slot = e->self_slot,
                                             .slot = sl_rumour_item(&o->rumours, held->tail)};
        o->pace.turn_bytes += begin(e, o, &place);
        if (o->pace.turn_bytes >= e->config.byte_cap / TURN_SHARE)
            break;
    }
}
