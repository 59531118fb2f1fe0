/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A node that stalled, dropped frames, or receives nothing must not blame its peers for missing
 * replies. It postpones its probes and suspicions and raises its health score. Lifeguard by itself
 * would only make an isolated node slower to declare all of its peers dead.
 */
#include "lib/gossip/detect/detect_state.h"

/*
 * Return the age beyond which local stalls no longer postpone a probe or suspicion. The factor is
 * Lifeguard's maximum health multiplier.
 */
static uint64_t max_postponement_ns(const struct sl_engine *e)
{
    return (SL_HEALTH_MAX + 1) * e->config.suspicion_max_ns;
}

void sl_stall_adjust_health(struct sl_engine *e, int32_t delta)
{
    sl_health_adjust_score(&e->health, delta);
    __atomic_store_n(&e->stats.health, (uint64_t)e->health.score, __ATOMIC_RELAXED);
}

void sl_engine_record_local_fault(struct sl_engine *e)
{
    sl_health_record_local_fault(&e->health);
    sl_stall_adjust_health(e, 1);
}

void sl_engine_publish_path_stats(struct sl_engine *e)
{
    uint64_t slowest_ns = 0, lost = 0;
    for (uint32_t i = 0; i < e->zones.count; i++) {
        const struct sl_round_trip *trip = &e->detect->round_trips[i];
        slowest_ns = trip->smoothed_ns > slowest_ns ? trip->smoothed_ns : slowest_ns;
        lost = trip->lost > lost ? trip->lost : lost;
    }
    __atomic_store_n(&e->stats.path_rtt_ns, slowest_ns, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.path_loss_permille, lost * 1000 >> 16, __ATOMIC_RELAXED);
}

void sl_stall_check_step_delay(struct sl_engine *e)
{
    if (e->detect->step_deadline_ns == UINT64_MAX || e->now_ns <= e->detect->step_deadline_ns)
        return;
    uint64_t late_ns = e->now_ns - e->detect->step_deadline_ns;
    if (late_ns >= e->config.probe_try_interval_ns / 2)
        sl_engine_report_stall(e, e->now_ns, SL_STALL_LATE_STEP, late_ns);
}

/*
 * Time that a node is given, excluding further stalls, to drain the frames that were queued during
 * a stall.
 */
#define BACKLOG_DRAIN_NS SL_SECOND_NS

/*
 * Update the bound on how long received frames may have been queued. Keep the longest stall whose
 * backlog is not yet drained. Durations are not summed, because the bound would then grow without
 * limit on a node that is starved of CPU time.
 */
static void record_backlog(struct sl_engine *e, enum sl_stall evidence, uint64_t lasted_ns)
{
    if (evidence == SL_STALL_LATE_STEP)
        e->backlog_until_ns += lasted_ns; /* nothing was drained during this stall */
    if (lasted_ns < sl_engine_max_queue_delay_ns(e))
        return;
    e->backlog_age_ns = lasted_ns;
    e->backlog_until_ns = e->now_ns + BACKLOG_DRAIN_NS;
}

void sl_engine_report_stall(struct sl_engine *e, uint64_t now_ns, enum sl_stall evidence,
                            uint64_t lasted_ns)
{
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    /* A stall only delays replies, but an RX overflow or a link outage loses them. */
    bool lost = evidence == SL_STALL_RX_OVERFLOW || evidence == SL_STALL_LINK_DOWN;
    /*
     * After a link outage, postpone probes and suspicions of any age, because the outage fully
     * explains the missing replies.
     */
    uint64_t max_age_ns = evidence == SL_STALL_LINK_DOWN ? UINT64_MAX : max_postponement_ns(e);
    SL_STAT(e, stalls);
    e->detect->stalled_ns = now_ns;
    if (evidence == SL_STALL_LATE_STEP || evidence == SL_STALL_MISSED_POLLS) {
        e->resumed_ns = now_ns;
        e->stall_duration_ns = lasted_ns;
        record_backlog(e, evidence, lasted_ns);
    }
    sl_engine_record_local_fault(e);
    sl_probe_postpone_all(e, lasted_ns, lost, max_age_ns);
    sl_suspicion_postpone_all(e, lasted_ns, max_age_ns);
    sl_zone_postpone_timeouts(e, lasted_ns);
}

/*
 * This node was probably isolated, so its own accusations are unreliable. Stop gossiping them;
 * anti-entropy still carries them, but receivers verify those first. With signing enforced, this is
 * rate-limited so that an attacker cannot keep restarting all suspicions.
 */
void sl_stall_handle_declared_dead(struct sl_engine *e)
{
    const uint64_t last_ns = e->detect->declared_dead_ns;
    if (e->evidence.is_signed && last_ns != 0 && e->now_ns - last_ns < max_postponement_ns(e))
        return;
    e->detect->declared_dead_ns = e->now_ns;
    SL_STAT(e, stalls);
    e->detect->stalled_ns = e->now_ns;
    sl_probe_postpone_all(e, 0, true, max_postponement_ns(e));
    sl_suspicion_restart(e, SL_ZONES_MAX);
    sl_rumors_remove_class(&e->gossip->rumors, SL_CLASS_SUSPICION);
    sl_gossip_publish_block(e); /* also remove the accusations from the workers' replies */
}

/* ---- Isolation ---- */

/*
 * Return how long an isolated node refrains from accusing: the maximum postponement plus one
 * maximum suspicion timeout.
 */
static uint64_t isolation_timeout_ns(const struct sl_engine *e)
{
    return (SL_HEALTH_MAX + 2) * e->config.suspicion_max_ns;
}

/* Probe periods without RX that count as silence. Normally each period has at least one ACK. */
#define QUIET_PERIODS 2

bool sl_engine_all_peers_silent(const struct sl_engine *e)
{
    return e->phase == SL_PHASE_MEMBER && e->peers.count > 0 &&
           e->now_ns - e->detect->last_rx_ns > QUIET_PERIODS * e->config.probe_period_ns;
}

uint32_t sl_engine_pick_members(struct sl_engine *e, uint32_t plane, struct sl_endpoint *out,
                                uint32_t count)
{
    uint32_t slots[SL_PICK_MAX];
    uint32_t picked = sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots,
                                    count < SL_PICK_MAX ? count : SL_PICK_MAX);
    for (uint32_t i = 0; i < picked; i++)
        out[i] = sl_engine_member_plane_endpoint(e, slots[i], plane);
    return picked;
}

void sl_engine_report_peers_down(struct sl_engine *e, uint64_t now_ns)
{
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    __atomic_store_n(&e->detect->others_down_ns, now_ns, __ATOMIC_RELAXED);
}

bool sl_stall_were_peers_reported_down(const struct sl_engine *e)
{
    return e->detect->others_down_ns > e->detect->last_rx_ns &&
           e->now_ns - e->detect->others_down_ns < e->config.suspicion_max_ns;
}

bool sl_engine_is_isolated(const struct sl_engine *e, uint64_t since_ns)
{
    /* With a single peer, silence does not show which side has failed. */
    return e->peers.count > 1 && e->detect->last_rx_ns < since_ns &&
           e->now_ns - e->detect->last_rx_ns < isolation_timeout_ns(e) &&
           !sl_stall_were_peers_reported_down(e);
}

static void publish_isolated(struct sl_engine *e, bool is_isolated)
{
    __atomic_store_n(&e->stats.isolated, is_isolated, __ATOMIC_RELAXED);
    sl_member_emit_event(e, is_isolated ? SL_EVENT_ISOLATED : SL_EVENT_RECONNECTED, SL_SLOT_NONE,
                         e->self_word, 0, 0);
}

void sl_stall_record_rx(struct sl_engine *e)
{
    __atomic_store_n(&e->detect->last_rx_ns, e->now_ns, __ATOMIC_RELAXED);
    if (e->stats.isolated != 0)
        publish_isolated(e, false);
}

void sl_stall_check_isolation(struct sl_engine *e, uint64_t since_ns)
{
    uint64_t last_rx_ns = e->detect->last_rx_ns;
    if (e->stats.isolated == 0 && e->phase == SL_PHASE_MEMBER && last_rx_ns < since_ns &&
        e->now_ns - last_rx_ns >= e->config.suspicion_min_ns &&
        !sl_stall_were_peers_reported_down(e))
        publish_isolated(e, true);
}
