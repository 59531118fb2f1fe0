/* SPDX-License-Identifier: BSD-3-Clause */
/* The choice of members to probe in a period. */
#include "lib/gossip/detect/detect_state.h"

/* Most members considered in a period until one gets a full probe. Those in silent zones get a
 * cheap one, and those that their accusers probe get none. If two thirds of a cluster are cut off,
 * 4 % of the periods find none. */
#define CHEAP_TURNS_MAX 8

/* In a mass death members without an accuser are probed first. Two accusers are enough; a member
 * with one is probed in one of ASKED_BESIDE_ONE turns. */
#define ASKED_BESIDE_ONE 4

static bool is_left_to_accusers(struct sl_engine *e, uint32_t slot)
{
    if (!sl_health_is_mass_failure(&e->health))
        return false;
    const struct sl_suspicion *s = sl_suspicion_of(e, slot);
    uint32_t accusers = s == NULL ? 0 : s->accuser_count;
    return accusers > 1 || (accusers == 1 && sl_random_below(&e->random, ASKED_BESIDE_ONE) != 0);
}

/* In a mass death, a node with at most FEW_PEERS peers probes PROBES_AMONG_FEW of them in a period.
 * It would have probed all of them before its health shows that most are silent. */
#define FEW_PEERS        16
#define PROBES_AMONG_FEW 4

static uint32_t probes_wanted(const struct sl_engine *e)
{
    return e->peers.count <= FEW_PEERS && sl_health_is_mass_failure(&e->health)
               ? PROBES_AMONG_FEW
               : sl_health_probes_per_period(&e->health);
}

#define SEARCHED_SLOTS_MAX 1024 /* in one period */

static void plan_search(struct sl_engine *e)
{
    struct sl_detect_state *d = e->detect;
    if (d->unsearched_slots > 0 || d->next_search_ns == 0)
        return;
    d->search_ns = d->next_search_ns;
    d->next_search_ns = 0;
    d->unsearched_slots = e->config.max_members;
}

/* The search waits as long as for any suspect of others, so that not all nodes probe at once. One
 * that is planned already keeps its time, or a table that keeps overflowing would never get one. */
void sl_probe_note_forgotten(struct sl_engine *e, uint32_t slot, uint64_t word)
{
    const struct sl_suspicion unkept = {.word = word, .started_ns = e->now_ns};
    if (e->detect->unsearched_slots == e->config.max_members)
        return; /* that search has not begun, so it will find this member, too */
    e->detect->next_search_ns = sl_suspicion_probe_ns(e, &unkept, slot);
    plan_search(e);
}

/* A suspect for which there was no room has no timer, and may never learn of the suspicion. One
 * such member is probed in each period: it refutes, or is accused anew. */
static void probe_forgotten_suspect(struct sl_engine *e)
{
    struct sl_detect_state *d = e->detect;
    plan_search(e);
    if (e->now_ns < d->search_ns)
        return;
    for (uint32_t i = 0; i < SEARCHED_SLOTS_MAX && d->unsearched_slots > 0; i++) {
        const uint32_t slot = d->search_cursor;
        const uint64_t word = sl_view_slot_word(e->view, slot);
        d->search_cursor = (slot + 1) % e->config.max_members;
        d->unsearched_slots--;
        if (sl_word_status(word) == SL_SUSPECT && sl_suspicion_of(e, slot) == NULL &&
            sl_zones_is_open(&e->zones, slot)) {
            (void)sl_probe_start(e, slot, SL_PROBE_ROUND, word);
            return;
        }
    }
}

void sl_probe_period_fire(struct sl_engine *e)
{
    uint64_t period_ns = sl_health_scale(&e->health, e->config.probe_period_ns);
    uint64_t next_ns = e->detect->probe_timer.deadline_ns + period_ns;
    if (next_ns <= e->now_ns)
        next_ns = e->now_ns + period_ns;
    sl_timer_set(&e->timers, &e->detect->probe_timer, next_ns);
    bool waits_for_name = e->phase == SL_PHASE_JOINING && !e->name_is_free;
    if (waits_for_name || e->phase >= SL_PHASE_LEAVING)
        return;
    sl_indirect_turn(e);
    probe_forgotten_suspect(e);
    uint32_t wanted = probes_wanted(e);
    for (uint32_t turn = 0; turn < CHEAP_TURNS_MAX && wanted > 0; turn++) {
        uint32_t slot = sl_answers_next(e);
        if (slot == SL_SLOT_NONE)
            slot = sl_peers_next(&e->peers, &e->random);
        if (slot == SL_SLOT_NONE)
            return;
        if (is_left_to_accusers(e, slot)) {
            if (sl_accusers_is_real(e, slot))
                sl_health_note_probe(&e->health, false);
            continue;
        }
        sl_probe_start(e, slot, SL_PROBE_ROUND, sl_view_slot_word(e->view, slot));
        wanted -= sl_zones_is_open(&e->zones, slot);
    }
}

void sl_probe_validate(struct sl_engine *e, uint32_t slot)
{
    if (sl_view_is_validated(e->view, slot) ||
        (e->detect->validating_ns != 0 &&
         e->now_ns - e->detect->validating_ns < e->config.gossip_interval_ns))
        return;
    e->detect->validating_ns = e->now_ns;
    (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
}
