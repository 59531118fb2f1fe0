/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the loss of its tracked address means to a candidate that needs no quorum (README.md,
 * "Address probes"). A node that cannot receive loses that address and its contenders together. If
 * one of them outlasted the other, two faults explain the silence as well. Engine thread only.
 */
#include "lib/failover/lease/lease_private.h"

/* Time that an application may take to notice the loss. group.h documents it. */
#define DEFAULT_DELAY_NS (5 * SL_SECOND_NS)

void sl_ownership_set_tracking_delay(struct sl_engine *e, uint32_t group, uint64_t delay_ns)
{
    e->lease->groups[group].tracking.delay_ns = delay_ns;
}

/* Return true if the contender fell silent while the tracked address still answered. */
static bool was_lost_first(const struct sl_engine *e, const struct sl_group *group,
                           const struct sl_contender *contender)
{
    const uint64_t delay_ns =
        group->tracking.delay_ns != 0 ? group->tracking.delay_ns : DEFAULT_DELAY_NS;
    return sl_contender_is_silent_for(e->lease, contender, delay_ns) ||
           sl_word_status(sl_view_word(e->view, contender->id)) == SL_LEFT;
}

void sl_tracking_record_loss(const struct sl_engine *e, struct sl_group *group)
{
    group->tracking.lost_ns = e->lease->now_ns;
    group->tracking.was_alone = true;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (group->contenders[i] != nullptr)
            group->tracking.was_alone &= was_lost_first(e, group, group->contenders[i]);
    }
}

bool sl_tracking_hears_nobody(const struct sl_lease *lease, const struct sl_group *group)
{
    if (group->config->quorum != SL_QUORUM_OPTIONAL || group->config->candidate_count == 1 ||
        !(group->blockers & 1u << SL_GROUP_BLOCKER_NO_GATEWAY) || lease->quorum_lost_ns == 0)
        return false;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (sl_contender_has_replied(lease, group->contenders[i]))
            return false;
    }
    return true;
}

bool sl_tracking_is_deaf(const struct sl_lease *lease, const struct sl_group *group)
{
    if (!sl_tracking_hears_nobody(lease, group) || group->tracking.was_alone)
        return false;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        const struct sl_contender *contender = group->contenders[i];
        if (contender != nullptr && contender->ask_sent_ns > group->tracking.lost_ns)
            return false;
    }
    return true;
}
