/* SPDX-License-Identifier: BSD-3-Clause */
/* Is this node cut off? Then the silence of the others is no evidence against them. */
#include "lib/gossip/detect/detect_state.h"

/* Time for which a node that receives nothing accuses no member: the longest time by which a stall
 * puts accusations off (stall.c), plus the longest suspicion time, because no member can confirm or
 * refute the first accusation. */
static uint64_t patience_ns(const struct sl_engine *e)
{
    return (SL_HEALTH_MAX + 2) * e->config.suspicion_max_ns;
}

/* Usually at least one member answers in each probe period. */
#define QUIET_PERIODS 2

bool sl_engine_hears_nobody(const struct sl_engine *e)
{
    return e->phase == SL_PHASE_MEMBER && e->peers.count > 0 &&
           e->now_ns - e->detect->heard_ns > QUIET_PERIODS * e->config.probe_period_ns;
}

uint32_t sl_engine_pick_members(struct sl_engine *e, uint32_t plane, struct sl_endpoint *out,
                                uint32_t count)
{
    uint32_t slots[SL_PICK_MAX];
    uint32_t picked = sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots,
                                    count < SL_PICK_MAX ? count : SL_PICK_MAX);
    for (uint32_t i = 0; i < picked; i++)
        out[i] = sl_engine_endpoint_in(e, slots[i], plane);
    return picked;
}

void sl_engine_note_others_down(struct sl_engine *e, uint64_t now_ns)
{
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    __atomic_store_n(&e->detect->others_down_ns, now_ns, __ATOMIC_RELAXED);
}

bool sl_stall_are_others_down(const struct sl_engine *e)
{
    return e->detect->others_down_ns > e->detect->heard_ns &&
           e->now_ns - e->detect->others_down_ns < e->config.suspicion_max_ns;
}

bool sl_engine_is_cut_off(const struct sl_engine *e, uint64_t since_ns)
{
    /* If there is only one other member, its silence does not show whose fault it is. */
    return e->peers.count > 1 && e->detect->heard_ns < since_ns &&
           e->now_ns - e->detect->heard_ns < patience_ns(e) && !sl_stall_are_others_down(e);
}

static void publish_cut_off(struct sl_engine *e, bool is_cut_off)
{
    __atomic_store_n(&e->stats.cut_off, is_cut_off, __ATOMIC_RELAXED);
    sl_member_notify(e, is_cut_off ? SL_EVENT_CUT_OFF : SL_EVENT_IN_REACH, SL_SLOT_NONE,
                     e->self_word, 0, 0);
}

void sl_stall_heard(struct sl_engine *e)
{
    __atomic_store_n(&e->detect->heard_ns, e->now_ns, __ATOMIC_RELAXED);
    if (e->stats.cut_off != 0)
        publish_cut_off(e, false);
}

void sl_stall_unanswered(struct sl_engine *e, uint64_t since_ns)
{
    uint64_t heard_ns = e->detect->heard_ns;
    if (e->stats.cut_off == 0 && e->phase == SL_PHASE_MEMBER && heard_ns < since_ns &&
        e->now_ns - heard_ns >= e->config.suspicion_min_ns && !sl_stall_are_others_down(e))
        publish_cut_off(e, true);
}
