/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Guarded drain: a candidate announces draining or maintenance only after other candidates have
 * confirmed that they serve its groups. A voter announces maintenance, after which it is usually
 * stopped, only if the other voters form a quorum. check_guard() lists the conditions, which an
 * operator can also check without draining, and for which a stop waits (stop.c).
 *
 * The node stops offering itself as a standby before it queries the others, and counts only replies
 * to later ASKs. Of two candidates that drain at once, at least one therefore sees that the other
 * is unavailable (as in Dekker's algorithm). This only affects eligibility; the leases still
 * provide mutual exclusion.
 */
#include <errno.h>

#include "lib/base/macros.h"
#include "lib/failover/lease/lease_private.h"
#include "lib/host/service.h"

/* A drain is abandoned if the caller does not repeat its request for this long. */
#define REQUEST_TIMEOUT_NS  (4 * SL_SECOND_NS)
/*
 * Limits the rate of vote requests (ASKs) during a drain. Receivers drop ASKs that exceed the
 * per-sender quota, which would also drop lease renewals.
 */
#define ASKS_PER_LEASE      16
#define ASK_INTERVAL_NS_MIN (SL_FAILOVER_LEASE_NS_MIN / 4)

/* ---- The guard ---- */

static bool has_replied_in_phase(const struct sl_lease *lease, const struct sl_contender *contender)
{
    return sl_contender_has_replied(lease, contender) &&
           sl_lease_is_number_newer(contender->number, lease->drain.last_stale_number);
}

/* A standby that has asked since its last reply may drain, and rely on this owner to stay. */
static bool may_have_begun_drain(const struct sl_group *group, const struct sl_contender *contender)
{
    return group->state == SL_GROUP_OWNER &&
           contender->ask_rx_ns > contender->ask_sent_ns + contender->round_trip_ns;
}

static enum sl_coverage candidate_coverage(const struct sl_engine *e, const struct sl_group *group,
                                           uint32_t i)
{
    const struct sl_contender *contender = group->contenders[i];
    if (!has_replied_in_phase(e->lease, contender))
        return sl_lease_has_member_failed(e, contender->id) ? SL_COVERAGE_NONE
                                                            : SL_COVERAGE_UNKNOWN;
    const struct sl_standing standing = contender->standings[group - e->lease->groups];
    if (e->lease->drain.phase == SL_DRAIN_CHECKING && !sl_lease_is_stopping(e->lease) &&
        sl_contender_is_stopping(e, contender))
        return SL_COVERAGE_NONE;
    if (standing.fitness > group->successor_fitness) /* a copy may soon be complete */
        return standing.fitness == SL_FITNESS_NO_COPY ? SL_COVERAGE_UNKNOWN : SL_COVERAGE_NONE;
    switch (standing.role) {
    case SL_ROLE_NONE:
        return SL_COVERAGE_NONE;
    case SL_ROLE_STANDBY:
        return sl_handover_may_release_to(e, group, i) && !may_have_begun_drain(group, contender)
                   ? SL_COVERAGE_STANDBY
                   : SL_COVERAGE_UNKNOWN;
    case SL_ROLE_STARTING:
    case SL_ROLE_WANTS:
        return SL_COVERAGE_UNKNOWN;
    default:
        return sl_standing_is_unconfirmed(standing) ? SL_COVERAGE_LEASED : SL_COVERAGE_SERVED;
    }
}

/* Return true if the group must have another candidate before this node stops. */
static bool needs_successor(const struct sl_group *group)
{
    return group->needs_successor && (group->blockers & ~SL_LEASE_IMPAIRMENTS) == 0;
}

/*
 * Return the best coverage of any other candidate. An owner has none if a candidate lacks one of
 * its addresses, because that candidate does not know it and could win the election.
 */
static enum sl_coverage group_coverage(const struct sl_engine *e, const struct sl_group *group)
{
    enum sl_coverage best = SL_COVERAGE_NONE;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (i == group->self)
            continue;
        if (group->state == SL_GROUP_OWNER &&
            sl_contender_has_replied(e->lease, group->contenders[i]) &&
            sl_group_fitness(e->lease, group, i) == SL_FITNESS_OTHER_ADDRESS)
            return SL_COVERAGE_NONE;
        best = SL_MAX(best, candidate_coverage(e, group, i));
    }
    return best;
}

enum sl_coverage sl_drain_find_coverage(struct sl_engine *e)
{
    enum sl_coverage worst = SL_COVERAGE_SERVED;
    SL_FOR_EACH_GROUP (group, e->lease) {
        const enum sl_coverage coverage =
            needs_successor(group) ? group_coverage(e, group) : SL_COVERAGE_SERVED;
        if (coverage < worst) {
            worst = coverage;
            __atomic_store_n(&e->lease->drain.blocker, group, __ATOMIC_RELAXED);
        }
    }
    return worst;
}

static bool lacks_staying_majority(const struct sl_lease *lease)
{
    return lease->drain.withdraws_vote &&
           (uint32_t)__builtin_popcount(lease->drain.staying) < sl_lease_majority(lease);
}

static bool has_successor_without_vote(const struct sl_engine *e, const struct sl_group *group)
{
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (i != group->self &&
            !sl_standing_needs_vote(group->contenders[i]->standings[group - e->lease->groups]) &&
            candidate_coverage(e, group, i) >= SL_COVERAGE_STANDBY)
            return true;
    }
    return false;
}

bool sl_drain_is_vote_needed(const struct sl_engine *e)
{
    const struct sl_lease *lease = e->lease;
    if (!lease->drain.withdraws_vote)
        return false;
    SL_FOR_EACH_GROUP (group, lease) {
        if (needs_successor(group) && !has_successor_without_vote(e, group))
            return true;
    }
    for (uint32_t i = 0; i < lease->vote_table.count; i++) {
        if (lease->list.ids.count > 0 && !lease->vote_table.all[i].is_configured)
            continue;
        const struct sl_requester *owner = sl_voter_find_vote_holder(lease, i, NULL);
        if (owner != NULL && owner->id != e->self_id && owner->needs_vote)
            return true;
    }
    return lacks_staying_majority(lease);
}

/* If stopping would end the only current copy of a table, publish its group and return true. */
static bool is_copy_needed(struct sl_engine *e)
{
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (e->lease->drain.goal != SL_DRAIN_GOAL_DRAIN && sl_copies_has_only_copy(e, group)) {
            __atomic_store_n(&e->lease->drain.blocker, group, __ATOMIC_RELAXED);
            return true;
        }
    }
    return false;
}

/*
 * Decide whether this node may give up its groups and, if it withdraws its vote, stop. Return 0, or
 * the error for the first of these conditions that does not hold at present:
 *
 * 1. -ENOLINK: A majority of the voters stays.
 * 2. -EBUSY: Each group that this node could serve has another candidate that could take it at
 *    once. That candidate is at least as fit, has every address, and has confirmed the barrier.
 * 3. -ENOLINK: That candidate, and the owner of any other group, has a majority without this node.
 * 4. -ENODATA: Each of its tables has a current copy on another candidate that stays.
 */
static int check_guard(struct sl_engine *e, enum sl_coverage coverage)
{
    if (lacks_staying_majority(e->lease))
        return -ENOLINK;
    if (coverage < SL_COVERAGE_STANDBY)
        return -EBUSY;
    if (sl_drain_is_vote_needed(e))
        return -ENOLINK;
    return is_copy_needed(e) ? -ENODATA : 0;
}

/* ---- Draining ---- */

static void enter_drain_phase(struct sl_lease *lease, enum sl_drain_phase phase,
                              uint64_t timeout_ns)
{
    lease->drain.phase = phase;
    lease->drain.last_stale_number = lease->number;
    lease->drain.deadline_ns = lease->now_ns + timeout_ns;
    lease->must_send_ask = true;
}

static bool is_complete(struct sl_engine *e, enum sl_coverage coverage)
{
    const struct sl_drain *drain = &e->lease->drain;
    return check_guard(e, coverage) == 0 &&
           (drain->is_check_only ||
            (drain->phase == SL_DRAIN_RELEASED && coverage == SL_COVERAGE_SERVED));
}

/*
 * Wait up to two lease durations for successors. Even a standby that misses the HANDOVER finds the
 * group free within one.
 */
void sl_drain_release(struct sl_lease *lease)
{
    enter_drain_phase(lease, SL_DRAIN_RELEASED, SL_MIN(2 * lease->duration_ns, SL_DRAIN_PHASE_NS));
    if (lease->drain.goal == SL_DRAIN_GOAL_STOP)
        lease->drain.started_ns = lease->now_ns;
}

static bool is_overdue(const struct sl_lease *lease, enum sl_coverage coverage)
{
    bool is_slow = coverage == SL_COVERAGE_LEASED;
    SL_FOR_EACH_GROUP (group, lease)
        is_slow |= lease->drain.phase == SL_DRAIN_RELEASED && group->handover.has_subscribers;
    return lease->now_ns >=
           (is_slow ? lease->drain.started_ns + SL_DRAIN_NS_MAX : lease->drain.deadline_ns);
}

bool sl_drain_has_lost_successor(struct sl_engine *e)
{
    const enum sl_coverage coverage = sl_drain_find_coverage(e);
    return coverage == SL_COVERAGE_NONE ||
           (coverage < SL_COVERAGE_LEASED && is_overdue(e->lease, coverage));
}

static void advance_requested_drain(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    const enum sl_coverage coverage = sl_drain_find_coverage(e);
    const int refusal = check_guard(e, coverage);
    if (lease->drain.phase == SL_DRAIN_CHECKING && refusal == 0 && !lease->drain.is_check_only) {
        sl_drain_release(lease);
    } else if (coverage == SL_COVERAGE_NONE ||
               (is_overdue(lease, coverage) && !is_complete(e, coverage))) {
        lease->drain.phase = SL_DRAIN_REFUSED;
        lease->drain.refusal = refusal == 0 || coverage == SL_COVERAGE_NONE ? -EBUSY : refusal;
    }
}

void sl_drain_advance(struct sl_engine *e, struct sl_lease_due *due)
{
    struct sl_lease *lease = e->lease;
    if (!sl_lease_is_stopping(lease)) {
        if (lease->now_ns >= lease->drain.requested_ns + REQUEST_TIMEOUT_NS)
            lease->drain.phase = SL_DRAIN_IDLE;
        if (sl_drain_is_pending(lease))
            advance_requested_drain(e);
    }
    if (!sl_drain_is_pending(lease))
        return;
    const uint64_t interval_ns = SL_MAX(lease->duration_ns / ASKS_PER_LEASE, ASK_INTERVAL_NS_MIN);
    due->ask_ns = SL_MIN(due->ask_ns, sl_lease_last_vote_request_ns(lease) + interval_ns);
}

/*
 * Return true if this node votes on a group that needs a quorum. It need not configure any group.
 */
static bool votes_for_quorum(const struct sl_lease *lease)
{
    bool is_required = lease->list.ids.count == 0 && lease->voter_count > 2;
    SL_FOR_EACH_GROUP (group, lease)
        is_required |= group->config->quorum == SL_QUORUM_REQUIRED;
    return lease->is_voter && is_required;
}

/*
 * Return the worst fitness that a successor may have. Accept an equally impaired one, or a shared
 * fault would prevent every drain. If the owner has other addresses, this node serves none of its
 * own, and must be able to stop so that its configuration can be corrected.
 */
static enum sl_fitness worst_successor_fitness(const struct sl_lease *lease,
                                               const struct sl_group *group)
{
    const uint32_t owner = (uint32_t)group->report.owner;
    if (group->needs_successor && owner != SL_LEASE_NO_CANDIDATE &&
        sl_group_fitness(lease, group, owner) == SL_FITNESS_OTHER_ADDRESS)
        return SL_FITNESS_OTHER_ADDRESS;
    return SL_MAX(group->fitness, SL_FITNESS_HELD_DOWN);
}

void sl_drain_require_successor(const struct sl_engine *e, struct sl_group *group, bool is_required)
{
    group->needs_successor = is_required && group->self != SL_LEASE_NO_CANDIDATE &&
                             sl_group_find_blocker(e, group) == SL_LEASE_ELIGIBLE;
    group->successor_fitness = worst_successor_fitness(e->lease, group);
}

void sl_drain_begin(struct sl_engine *e, enum sl_drain_goal goal)
{
    struct sl_lease *lease = e->lease;
    lease->drain.goal = goal;
    lease->drain.withdraws_vote = goal != SL_DRAIN_GOAL_DRAIN && votes_for_quorum(lease);
    lease->drain.staying = 0;
    lease->drain.started_ns = lease->now_ns;
    enter_drain_phase(lease, SL_DRAIN_CHECKING, SL_DRAIN_PHASE_NS);
    SL_FOR_EACH_GROUP (group, lease) {
        sl_drain_require_successor(e, group, true);
        sl_handover_prepare(e, group);
    }
}

static bool is_any_group_dependent(struct sl_engine *e)
{
    bool is_needed = e->lease->drain.withdraws_vote || is_copy_needed(e);
    SL_FOR_EACH_GROUP (group, e->lease)
        is_needed |= group->needs_successor;
    return is_needed;
}

int sl_drain_request(struct sl_engine *e, const struct sl_service_command *command)
{
    struct sl_lease *lease = e->lease;
    const enum sl_drain_goal goal = command->service == SL_SERVICE_MAINTENANCE
                                        ? SL_DRAIN_GOAL_MAINTENANCE
                                        : SL_DRAIN_GOAL_DRAIN;
    const bool is_check_only = command->guard == SL_GUARD_ONLY;
    const bool is_idle = lease->drain.phase == SL_DRAIN_IDLE ||
                         lease->now_ns >= lease->drain.requested_ns + REQUEST_TIMEOUT_NS;
    if (!is_idle && is_check_only && !lease->drain.is_check_only)
        return -EAGAIN; /* the check runs once the drain has ended */
    const bool is_new =
        is_idle || is_check_only != lease->drain.is_check_only || goal > lease->drain.goal;
    lease->drain.is_check_only = is_check_only;
    if (is_new) {
        sl_drain_begin(e, goal);
        if (!is_any_group_dependent(e))
            return 0;
    }
    lease->drain.requested_ns = lease->now_ns;
    return -EINPROGRESS;
}

int sl_drain_get_result(struct sl_engine *e)
{
    if (e->lease->drain.phase == SL_DRAIN_REFUSED)
        return e->lease->drain.refusal;
    return is_complete(e, sl_drain_find_coverage(e)) ? 0 : -EINPROGRESS;
}

void sl_ownership_require_confirmation(struct sl_engine *e, sl_owner_confirm_fn is_confirmed)
{
    e->lease->is_confirmed = is_confirmed;
}
