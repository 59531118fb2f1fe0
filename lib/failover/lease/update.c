/* SPDX-License-Identifier: BSD-3-Clause */
/* The update loop, which reevaluates every group after any change. Engine thread only. */
#include "lib/failover/lease/lease_private.h"

/*
 * Report the owner of a group for which this node is not a candidate. Use the voters' replies if
 * they show a majority, or else this node's own vote. A node that has neither uses the owner tag.
 */
static void observe_group(struct sl_engine *e, struct sl_group *group, struct sl_lease_due *due)
{
    const struct sl_lease *lease = e->lease;
    const struct sl_requester *holder = sl_voter_find_vote_holder(lease, group->vote, NULL);
    const struct sl_votes votes = sl_voters_tally(e, sl_lease_group_index(lease, group));
    if (votes.contender_votes >= sl_lease_majority(lease)) {
        sl_lease_publish_owner(e, group, votes.contender_id, votes.contender_votes,
                               votes.contender_ns);
    } else if (!lease->is_voter && !lease->is_candidate) {
        sl_lease_publish_owner(e, group, sl_listings_find_owner(e, group), 0, 0);
    } else if (holder != NULL) {
        sl_lease_publish_owner(e, group, holder->id, 1, holder->until_ns);
        due->update_ns = SL_MIN(due->update_ns, holder->until_ns);
    } else if (lease->quorum_lost_ns == 0 || sl_lease_is_isolated(lease) || !lease->is_candidate) {
        sl_lease_publish_owner(e, group, 0, 0, 0);
    }
    sl_move_continue(e, group, &(struct sl_contention){.owner_id = group->report.owner_id}, due);
}

/* Keep querying an owner that lacks an address, so that its report does not expire or go stale. */
static void publish_service(const struct sl_engine *e, struct sl_group *group,
                            struct sl_lease_due *due)
{
    const struct sl_lease *lease = e->lease;
    const bool is_served = sl_contenders_is_served(e, group);
    __atomic_store_n(&group->is_served, is_served, __ATOMIC_RELAXED);
    __atomic_store_n(&group->outsider_id,
                     is_served ? 0
                               : sl_voters_tally(e, sl_lease_group_index(lease, group)).outsider_id,
                     __ATOMIC_RELAXED);
    if (!is_served && group->report.owner_id != 0)
        due->ask_ns = SL_MIN(due->ask_ns, lease->renew_ns);
}

static struct sl_lease_due update_groups(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    struct sl_lease_due due = {SL_LEASE_NEVER, SL_LEASE_NEVER};
    sl_voters_update_reachability(e);
    sl_drain_advance(e, &due);
    SL_FOR_EACH_GROUP (group, lease) {
        sl_group_track_planes(e, group, &due);
        if (group->self == SL_LEASE_NO_CANDIDATE)
            observe_group(e, group, &due);
        else
            sl_candidate_update_group(e, group, &due);
        sl_retirement_update(e, group, &due);
        publish_service(e, group, &due);
    }
    if (lease->is_candidate || lease->repeats > 0)
        due.ask_ns = SL_MIN(due.ask_ns, sl_candidate_next_vote_request_ns(lease));
    return due;
}

void sl_lease_update(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    if (e->phase == SL_PHASE_LEFT)
        return;
    sl_lease_read_clock(lease);
    struct sl_lease_due due = update_groups(e);
    if (due.ask_ns <= lease->now_ns) {
        sl_candidate_send_vote_request(e);
        due = update_groups(e);
    }
    if (lease->handover_ns != 0 && lease->handover_ns <= lease->now_ns)
        sl_handover_send(e);
    sl_lease_publish_voters(lease);

    /* The timer is set with a relative delay, so the lease and engine clocks need not agree. */
    uint64_t next_ns = SL_MIN(due.ask_ns, due.update_ns);
    next_ns = lease->handover_ns != 0 ? SL_MIN(next_ns, lease->handover_ns) : next_ns;
    if (next_ns == SL_LEASE_NEVER)
        sl_timer_cancel(&e->timers, &lease->timer);
    else
        sl_timer_set(&e->timers, &lease->timer,
                     e->now_ns + (next_ns > lease->now_ns ? next_ns - lease->now_ns : 1));
}
