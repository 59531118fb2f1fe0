/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A node that stalled or dropped frames must not blame its peers for missing replies. It postpones
 * its probes and suspicions and raises its health score.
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
    if (e->evidence.is_signed &&
        sl_detect_is_recent(e, e->detect->declared_dead_ns, max_postponement_ns(e)))
        return;
    e->detect->declared_dead_ns = e->now_ns;
    SL_STAT(e, stalls);
    e->detect->stalled_ns = e->now_ns;
    sl_probe_postpone_all(e, 0, true, max_postponement_ns(e));
    sl_suspicion_restart(e, SL_ZONES_MAX);
    sl_rumors_remove_class(&e->gossip->rumors, SL_CLASS_SUSPICION);
    sl_gossip_publish_block(e); /* also remove the accusations from the workers' replies */
}
