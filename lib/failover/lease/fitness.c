/* SPDX-License-Identifier: BSD-3-Clause */
/* How well this node could serve a group, and the hold-down after a fault. Engine thread only. */
#include "lib/failover/lease/lease_private.h"

/*
 * Hold-down of a group without preempt_delay. It only orders working candidates, so that one whose
 * service keeps crashing goes last.
 */
#define HOLD_DOWN_NS              (10 * SL_SECOND_NS)
/*
 * Hold-down of an owner that could not set up its addresses. It finds that out only by taking the
 * group, so each further preemption would interrupt a working owner.
 */
#define FAILED_SETUP_HOLD_DOWN_NS (300 * SL_SECOND_NS)
#define SETUP_FAULTS (1u << SL_GROUP_BLOCKER_NO_FENCE | 1u << SL_GROUP_BLOCKER_NOT_ASSIGNED)
/* Keeps the end of a hold-down from overflowing. This is 13 days. */
#define DELAY_NS_MAX (1ull << 50)

void sl_group_hold_down(const struct sl_lease *lease, struct sl_group *group)
{
    const uint64_t delay_ns = SL_MIN(group->config->preempt_delay_ns, DELAY_NS_MAX);
    group->hold_down_ns =
        SL_MAX(group->hold_down_ns, lease->now_ns + (delay_ns != 0 ? delay_ns : HOLD_DOWN_NS));
}

static enum sl_fitness local_fitness(const struct sl_lease *lease, const struct sl_group *group)
{
    if (group->blockers & 1u << SL_GROUP_BLOCKER_NOT_ASSIGNED)
        return SL_FITNESS_NO_ADDRESS;
    if (group->blockers & SL_LEASE_PATH_FAULTS)
        return SL_FITNESS_NO_PATH;
    if (!sl_copies_is_usable(group, group->self))
        return SL_FITNESS_NO_COPY;
    if (group->blockers & 1u << SL_GROUP_BLOCKER_DEGRADED)
        return SL_FITNESS_DEGRADED;
    return lease->now_ns < group->hold_down_ns ? SL_FITNESS_HELD_DOWN : SL_FITNESS_FULL;
}

void sl_group_update_fitness(struct sl_engine *e, struct sl_group *group)
{
    struct sl_lease *lease = e->lease;
    const enum sl_fitness before = group->fitness;
    /* A missing copy is no fault, because every standby lacks one when the owner changes. */
    const bool was_only_fetching = before == SL_FITNESS_NO_COPY && group->blockers == 0;
    const bool had_fault = group->state == SL_GROUP_INELIGIBLE ||
                           (before > SL_FITNESS_HELD_DOWN && !was_only_fetching);
    if (had_fault || sl_lease_is_isolated(lease) || e->services[e->self_slot] != SL_SERVICE_SERVING)
        sl_group_hold_down(lease, group);
    group->fitness = local_fitness(lease, group);
    if (group->state != SL_GROUP_OWNER)
        return;
    if ((group->blockers & SETUP_FAULTS) && lease->now_ns - group->report.since_ns < HOLD_DOWN_NS)
        group->hold_down_ns = lease->now_ns + FAILED_SETUP_HOLD_DOWN_NS;
    /* The standbys may share the new fault, so query them again before inviting one. */
    if (group->fitness > before) {
        group->fresh_ns = lease->now_ns;
        lease->must_send_ask = true;
    }
}

enum sl_group_reason sl_group_impairment_or(const struct sl_group *group, uint32_t otherwise)
{
    return group->blockers != 0 ? (uint32_t)__builtin_ctz(group->blockers) : otherwise;
}

bool sl_group_should_preempt(const struct sl_group *group, uint32_t owner)
{
    const struct sl_group_candidate *all = group->config->candidates;
    return group->config->preempt_delay_ns != 0 && group->part == SL_PART_CANDIDATE &&
           group->fitness == SL_FITNESS_FULL && owner != SL_LEASE_NO_CANDIDATE &&
           all[owner].priority < all[group->self].priority;
}
