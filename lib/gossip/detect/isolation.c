/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/isolation.h"

#include "lib/gossip/detect/detect_state.h"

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
    uint32_t picked =
        sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots, SL_MIN(count, SL_PICK_MAX));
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

bool sl_isolation_were_peers_reported_down(const struct sl_engine *e)
{
    return e->detect->others_down_ns > e->detect->last_rx_ns &&
           e->now_ns - e->detect->others_down_ns < e->config.suspicion_max_ns;
}

static bool has_unexplained_silence(const struct sl_engine *e, uint64_t since_ns)
{
    return e->detect->last_rx_ns < since_ns && !sl_isolation_were_peers_reported_down(e);
}

bool sl_engine_is_isolated(const struct sl_engine *e, uint64_t since_ns)
{
    /* With a single peer, silence does not show which side has failed. */
    return e->peers.count > 1 && has_unexplained_silence(e, since_ns) &&
           e->now_ns - e->detect->last_rx_ns < isolation_timeout_ns(e);
}

static void publish_isolated(struct sl_engine *e, bool is_isolated)
{
    __atomic_store_n(&e->stats.isolated, is_isolated, __ATOMIC_RELAXED);
    sl_member_emit_event(e, is_isolated ? SL_EVENT_ISOLATED : SL_EVENT_RECONNECTED, SL_SLOT_NONE,
                         e->self_word, 0, 0);
}

void sl_isolation_record_rx(struct sl_engine *e)
{
    __atomic_store_n(&e->detect->last_rx_ns, e->now_ns, __ATOMIC_RELAXED);
    if (e->stats.isolated != 0)
        publish_isolated(e, false);
}

void sl_isolation_check(struct sl_engine *e, uint64_t since_ns)
{
    if (e->stats.isolated != 0 || e->phase != SL_PHASE_MEMBER)
        return;
    if (has_unexplained_silence(e, since_ns) &&
        e->now_ns - e->detect->last_rx_ns >= e->config.suspicion_min_ns)
        publish_isolated(e, true);
}
