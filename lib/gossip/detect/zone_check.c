/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks whether a zone answers. Only a round trip with one of its members proves that: an ACK to
 * this node's probe, direct or through a helper, or a helper's receipt. Received frames do not,
 * because the path to the zone may be cut. If a member is silent but its zone has answered, it may
 * be accused at once. Otherwise a few other members of the zone are probed first.
 */
#include "lib/gossip/detect/detect_state.h"

/* Witnesses probed by one check. With a loss of a fifth each way, three live ones fail to answer
 * all their tries and helpers less than once in 10^6 checks. */
#define WITNESSES_PROBED 3

/* Two witnesses suffice if two other nodes report the zone's silence: both of these would have to
 * be wrong, too. */
#define WITNESSES_REPORTED 2

/* All checks of a zone together may take a quarter of its members' byte cap. Otherwise they would
 * overload a small zone that is hard to reach. */
#define CHECK_SHARE 4
/* Checks that would take SOON_NS at CHECK_SHARE may all come in one second. They then take half of
 * the cap, because they ask fewer witnesses. */
#define SOON_NS     3000000000ull
/* A PING and its ACK. */
#define PING_BYTES  (2 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

struct sl_zone_watch *sl_zone_watch_of(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = &e->detect->zone_watches[zone];
    /* The entry belonged to another zone, which has no members any more. */
    if (w->zone_id != e->zones.all[zone].id) {
        bool was_silent = w->state != SL_ZONE_OPEN;
        SL_ASSERT(was_silent == (e->zones.silent >> zone & 1));
        e->zones.silent &= ~(1ull << zone);
        if (w->state == SL_ZONE_UNREACHABLE)
            sl_count(&e->stats.zones_unreachable, UINT64_MAX);
        *w = (struct sl_zone_watch){.zone_id = e->zones.all[zone].id};
        __atomic_store_n(&e->fast.unreachable_zones[zone], 0, __ATOMIC_RELAXED);
    }
    return w;
}

bool sl_zone_rule_applies(struct sl_engine *e, uint32_t zone)
{
    if (zone == SL_ZONE_NONE || zone == sl_zones_of(&e->zones, e->self_slot))
        return false;
    return sl_zone_watch_of(e, zone)->state != SL_ZONE_OPEN ||
           e->zones.all[zone].live_count >= SL_ZONE_RULE_MEMBERS_MIN;
}

bool sl_zone_probe(struct sl_engine *e, uint32_t zone, uint32_t slot)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (slot == SL_SLOT_NONE ||
        !sl_probe_start(e, slot, SL_PROBE_WITNESS, sl_view_slot_word(e->view, slot)))
        return false;
    w->probing++;
    w->checked_ns = e->now_ns;
    return true;
}

uint64_t sl_zone_pause_ns(const struct sl_engine *e, uint32_t zone, uint32_t pings)
{
    uint64_t per_second =
        (uint64_t)e->config.byte_cap / CHECK_SHARE / PING_BYTES * e->zones.all[zone].live_count;
    return per_second > 0 ? (uint64_t)e->peers.count * pings * 1000000000ull / per_second : 0;
}

/* The pause after a check without an answer. */
static uint64_t check_pause_ns(struct sl_engine *e, uint32_t zone)
{
    return sl_zone_pause_ns(e, zone, WITNESSES_PROBED * sl_probe_pings(e, zone));
}

uint32_t sl_zone_reports(const struct sl_engine *e, const struct sl_zone_watch *w)
{
    uint64_t window_ns = SL_ZONE_REPORT_INTERVALS * e->config.gossip_idle_interval_ns;
    uint32_t reports = 0;
    for (uint32_t i = 0; i < SL_ZONE_REPORTS_WANTED; i++)
        reports += w->reports[i].from_id != 0 && e->now_ns - w->reports[i].heard_ns <= window_ns;
    return reports;
}

static bool is_being_checked(const struct sl_zone_watch *w)
{
    return w->probing > 0 && w->answered_ns < w->checked_ns;
}

/* The members that answered last are probed: they are the most likely to be alive. But a random
 * member replaces one of three, or the same ones would answer last for ever and get all checks. */
static void check(struct sl_engine *e, uint32_t zone, uint32_t except, uint32_t wanted)
{
    const struct sl_zone *z = &e->zones.all[zone];
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    uint32_t probed = 0;
    if (is_being_checked(w) || e->now_ns < w->next_probe_ns)
        return;
    w->next_probe_ns = e->now_ns + check_pause_ns(e, zone);
    const uint32_t replaced = 1 + sl_random_below(&e->random, WITNESSES_PROBED);
    for (uint32_t i = 1; i <= SL_ZONE_WITNESSES && probed < wanted; i++) {
        uint32_t witness = z->witnesses[(z->next_witness - i) % SL_ZONE_WITNESSES];
        if (i == replaced && wanted == WITNESSES_PROBED)
            witness = sl_choice_member(e, zone, except);
        probed += witness != except && sl_zone_probe(e, zone, witness);
    }
    for (uint32_t i = probed; i < wanted; i++)
        sl_zone_probe(e, zone, sl_choice_member(e, zone, except));
}

void sl_zone_check(struct sl_engine *e, uint32_t zone, uint32_t except)
{
    check(e, zone, except, WITNESSES_PROBED);
}

/* All nodes get a report within a few rounds. So each draws a random time, and checks at the first
 * report after that time. A time far in the past belongs to an earlier report. Nodes send traffic
 * to a dead zone until they have checked. So they check soon after a second node's report, if the
 * zone's members can take all these checks within a second. */
void sl_zone_check_in_turn(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    uint64_t pause_ns = check_pause_ns(e, zone);
    uint64_t last_ns = w->turn_ns > w->next_probe_ns ? w->turn_ns : w->next_probe_ns;
    if (e->now_ns >= last_ns &&
        e->now_ns - last_ns >=
            pause_ns + SL_ZONE_REPORT_INTERVALS * e->config.gossip_idle_interval_ns)
        w->turn_ns = e->now_ns + (pause_ns > 0 ? sl_random_next(&e->random) % pause_ns : 0);
    const bool is_soon = pause_ns <= SOON_NS && sl_zone_reports(e, w) == SL_ZONE_REPORTS_WANTED;
    if (is_soon || e->now_ns >= w->turn_ns)
        check(e, zone, SL_SLOT_NONE, is_soon ? WITNESSES_REPORTED : WITNESSES_PROBED);
}

void sl_zone_rule_unanswered(struct sl_engine *e, uint32_t slot, uint64_t began_ns)
{
    uint32_t zone = slot == SL_SLOT_NONE ? SL_ZONE_NONE : sl_zones_of(&e->zones, slot);
    if (!sl_zone_rule_applies(e, zone))
        return;
    const struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (w->state == SL_ZONE_OPEN && w->answered_ns < began_ns)
        sl_zone_check(e, zone, slot);
}

static void accuse(struct sl_engine *e, const struct sl_zone_held *held)
{
    uint64_t now_held = sl_view_slot_word(e->view, held->slot);
    if (!sl_word_is_live(now_held) ||
        sl_word_incarnation(now_held) != sl_word_incarnation(held->word))
        return;
    if (held->final)
        sl_suspicion_final(e, held->slot, e->now_ns, false); /* its zone has just answered */
    else
        sl_suspicion_raise_own(e, held->slot, held->word);
}

bool sl_zone_rule_lets_accuse(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t began_ns,
                              bool final)
{
    uint32_t zone = sl_zones_of(&e->zones, slot);
    if (!sl_zone_rule_applies(e, zone))
        return true;
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (w->state != SL_ZONE_OPEN)
        return false;
    if (w->answered_ns >= began_ns)
        return true;
    if (w->held_count < SL_ZONE_HELD_MAX)
        w->held[w->held_count++] = (struct sl_zone_held){slot, word, final};
    sl_zone_check(e, zone, slot);
    if (w->probing == 0)
        w->held_count =
            0; /* no probe is free, or a check was recent: the target is probed again in its turn */
    return false;
}

void sl_zone_rule_probe_ended(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (w->probing == 0 || --w->probing > 0)
        return;
    w->held_count = 0;
    if (w->answered_ns < w->checked_ns && w->state == SL_ZONE_OPEN && sl_zone_rule_applies(e, zone))
        sl_zone_mark_silent(e, zone);
}

void sl_zone_rule_answered(struct sl_engine *e, uint32_t slot)
{
    uint32_t zone = sl_zones_of(&e->zones, slot);
    if (zone == SL_ZONE_NONE)
        return;
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    w->answered_ns = e->now_ns;
    sl_zones_answered(&e->zones, slot);
    if (w->state != SL_ZONE_OPEN)
        sl_zone_reopen(e, zone);
    uint32_t count = w->held_count;
    w->held_count = 0;
    for (uint32_t i = 0; i < count; i++)
        accuse(e, &w->held[i]);
}
