/* SPDX-License-Identifier: BSD-3-Clause */
/* Selects the members to probe in each protocol period. */
#include "lib/gossip/detect/detect_state.h"

/*
 * Maximum number of probe targets considered per period. Members of unresponsive zones and skipped
 * suspects do not count toward the period's probes, so another target is drawn. With two thirds of
 * the cluster unreachable, 4% of periods find no reachable target.
 */
#define CANDIDATES_MAX 8

/*
 * During a mass failure, probes focus on members that are not yet accused. A member with one
 * accuser is probed with probability 1/SINGLE_ACCUSER_DIVISOR, and one with more is skipped.
 */
#define SINGLE_ACCUSER_DIVISOR 4

static bool should_skip_suspect(struct sl_engine *e, uint32_t slot)
{
    if (!sl_health_is_mass_failure(&e->health))
        return false;
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    uint32_t accusers = suspicion == NULL ? 0 : suspicion->accuser_count;
    return accusers > 1 ||
           (accusers == 1 && sl_random_below(&e->random, SINGLE_ACCUSER_DIVISOR) != 0);
}

/*
 * During a mass failure, a node with at most SMALL_CLUSTER_PEERS peers immediately speeds up to
 * SMALL_CLUSTER_PROBES probes per period. It would otherwise run out of peers before its average
 * failure rate reached the 75% that this speed normally requires.
 */
#define SMALL_CLUSTER_PEERS  16
#define SMALL_CLUSTER_PROBES 4

static uint32_t probes_per_period(const struct sl_engine *e)
{
    return e->peers.count <= SMALL_CLUSTER_PEERS && sl_health_is_mass_failure(&e->health)
               ? SMALL_CLUSTER_PROBES
               : sl_health_probes_per_period(&e->health);
}

#define SEARCHED_SLOTS_MAX 1024 /* slots scanned for untracked suspects per probe period */

static void start_queued_scan(struct sl_engine *e)
{
    struct sl_detect_state *detect = e->detect;
    if (detect->unsearched_slots > 0 || detect->next_search_ns == 0)
        return;
    detect->search_ns = detect->next_search_ns;
    detect->next_search_ns = 0;
    detect->unsearched_slots = e->config.max_members;
}

/*
 * Delay the scan until a node that is not an accuser would probe this suspect. That time has
 * per-node jitter, so that nodes do not all probe at once. A scheduled scan is never postponed, or
 * repeated overflows would starve it.
 */
void sl_probe_schedule_suspect_scan(struct sl_engine *e, uint32_t slot, uint64_t word)
{
    const struct sl_suspicion untracked = {.word = word, .started_ns = e->now_ns};
    if (e->detect->unsearched_slots == e->config.max_members)
        return; /* the scheduled scan has not started and will find this member */
    e->detect->next_search_ns = sl_suspicion_final_probe_time_ns(e, &untracked, slot);
    start_queued_scan(e);
}

/*
 * A suspect that did not fit in the suspicion table has no timer. Probe one per period, so that it
 * either refutes or is accused again.
 */
static void probe_untracked_suspect(struct sl_engine *e)
{
    struct sl_detect_state *detect = e->detect;
    start_queued_scan(e);
    if (e->now_ns < detect->search_ns)
        return;
    for (uint32_t i = 0; i < SEARCHED_SLOTS_MAX && detect->unsearched_slots > 0; i++) {
        const uint32_t slot = detect->search_cursor;
        const uint64_t word = sl_view_slot_word(e->view, slot);
        detect->search_cursor = (slot + 1) % e->config.max_members;
        detect->unsearched_slots--;
        if (sl_word_status(word) == SL_SUSPECT && sl_suspicion_find(e, slot) == NULL &&
            sl_zones_is_responsive(&e->zones, slot)) {
            (void)sl_probe_start(e, slot, SL_PROBE_ROUND, word);
            return;
        }
    }
}

void sl_probe_run_period(struct sl_engine *e)
{
    uint64_t period_ns = sl_health_scale_duration(&e->health, e->config.probe_period_ns);
    uint64_t next_ns = e->detect->probe_timer.deadline_ns + period_ns;
    if (next_ns <= e->now_ns)
        next_ns = e->now_ns + period_ns;
    sl_timer_set(&e->timers, &e->detect->probe_timer, next_ns);
    if (sl_join_awaits_name(e->join_state) || e->phase >= SL_PHASE_LEAVING)
        return;
    sl_indirect_reprobe(e);
    probe_untracked_suspect(e);
    uint32_t wanted = probes_per_period(e);
    for (uint32_t i = 0; i < CANDIDATES_MAX && wanted > 0; i++) {
        uint32_t slot = sl_reply_auth_next_paired_peer(e);
        if (slot == SL_SLOT_NONE)
            slot = sl_peers_next(&e->peers, &e->random);
        if (slot == SL_SLOT_NONE)
            return;
        if (should_skip_suspect(e, slot)) {
            if (sl_accusers_is_credible(e, slot))
                sl_health_record_probe(&e->health, false);
            continue;
        }
        sl_probe_start(e, slot, SL_PROBE_ROUND, sl_view_slot_word(e->view, slot));
        wanted -= sl_zones_is_responsive(&e->zones, slot);
    }
}

void sl_probe_validate_address(struct sl_engine *e, uint32_t slot)
{
    if (sl_view_is_validated(e->view, slot) ||
        (e->detect->validating_ns != 0 &&
         e->now_ns - e->detect->validating_ns < e->config.gossip_interval_ns))
        return;
    e->detect->validating_ns = e->now_ns;
    (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
}
