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

static void probe_next_targets(struct sl_engine *e)
{
    uint32_t wanted = probes_per_period(e);
    for (uint32_t i = 0; i < CANDIDATES_MAX && wanted > 0; i++) {
        uint32_t slot = sl_reply_auth_next_paired_peer(e);
        if (slot == SL_SLOT_NONE)
            slot = sl_peers_next(&e->peers, &e->random);
        if (slot == SL_SLOT_NONE)
            return;
        if (!should_skip_suspect(e, slot)) {
            sl_probe_start(e, slot, SL_PROBE_ROUND, sl_view_slot_word(e->view, slot));
            wanted -= sl_zones_is_responsive(&e->zones, slot);
        } else if (sl_accusers_is_credible(e, slot)) {
            sl_health_record_probe(&e->health, false);
        }
    }
}

/* A congested node probes as rarely as the least healthy one, although its probes succeed. */
static uint64_t current_period_ns(const struct sl_engine *e)
{
    if (e->member->is_congested)
        return (SL_HEALTH_MAX + 1) * e->config.probe_period_ns;
    return sl_health_scale_duration(&e->health, e->config.probe_period_ns);
}

void sl_probe_run_period(struct sl_engine *e)
{
    const uint64_t period_ns = current_period_ns(e);
    uint64_t next_ns = e->detect->probe_timer.deadline_ns + period_ns;
    if (next_ns <= e->now_ns)
        next_ns = e->now_ns + period_ns;
    sl_timer_set(&e->timers, &e->detect->probe_timer, next_ns);
    if (sl_join_awaits_name(e->join_state) || e->phase >= SL_PHASE_LEAVING)
        return;
    sl_indirect_reprobe(e);
    sl_suspicion_probe_untracked(e);
    probe_next_targets(e);
}
