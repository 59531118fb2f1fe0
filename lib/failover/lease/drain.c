/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Guarded drain: a candidate announces draining or maintenance only after other candidates have
 * confirmed that they serve its groups. A voter announces maintenance, after which it is usually
 * stopped, only if the other voters form a quorum. check_guard() lists the conditions, which an
 * operator can also check without draining.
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

/* Timeout of each of the two drain phases. Together they must fit the CLI's timeout of 5 s. */
#define PHASE_TIMEOUT_NS    (2 * SL_SECOND_NS)
/*
 * Timeout, from the start of the drain, that replaces PHASE_TIMEOUT_NS while a successor has the
 * lease but is still adding the address, or if subscribers take part. With its default timers,
 * keepalived needs up to 4 s. The three waits for subscribers take up to 4.75 s.
 */
#define CONFIRM_TIMEOUT_NS  (4850 * SL_MILLISECOND_NS)
/* A drain is abandoned if the caller does not repeat its request for this long. */
#define REQUEST_TIMEOUT_NS  (4 * SL_SECOND_NS)
/*
 * Limits the rate of vote requests (ASKs) during a drain. Receivers drop ASKs that exceed the
 * per-sender quota, which would also drop lease renewals.
 */
#define ASKS_PER_LEASE      16
#define ASK_INTERVAL_NS_MIN (SL_FAILOVER_LEASE_NS_MIN / 4)

/* How close the other candidates are to serving a group, from worst to best. */
enum coverage {
    COVERAGE_NONE,
    COVERAGE_UNKNOWN,
    COVERAGE_STANDBY,
    COVERAGE_LEASED,
    COVERAGE_SERVED,
};

/* ---- The guard ---- */

static bool has_replied_in_phase(const struct sl_lease *lease, const struct sl_contender *contender)
{
    return sl_contender_has_replied(lease, contender) &&
           sl_lease_is_number_newer(contender->number, lease->drain.last_stale_number);
}

static enum coverage candidate_coverage(const struct sl_engine *e, const struct sl_group *group,
                                        uint32_t i)
{
    const struct sl_contender *contender = group->contenders[i];
    if (!has_replied_in_phase(e->lease, contender))
        return sl_lease_has_member_failed(e, contender->id) ? COVERAGE_NONE : COVERAGE_UNKNOWN;
    const struct sl_standing standing = contender->standings[group - e->lease->groups];
    if (standing.fitness > group->successor_fitness) /* a copy may soon be complete */
        return standing.fitness == SL_FITNESS_NO_COPY ? COVERAGE_UNKNOWN : COVERAGE_NONE;
    switch (standing.role) {
    case SL_ROLE_NONE:
        return COVERAGE_NONE;
    case SL_ROLE_STANDBY:
        return sl_copies_has_passed_barrier(e, group, i) ? COVERAGE_STANDBY : COVERAGE_UNKNOWN;
    case SL_ROLE_STARTING:
    case SL_ROLE_WANTS:
        return COVERAGE_UNKNOWN;
    default:
        return standing.is_unconfirmed ? COVERAGE_LEASED : COVERAGE_SERVED;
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
static enum coverage group_coverage(const struct sl_engine *e, const struct sl_group *group)
{
    enum coverage best = COVERAGE_NONE;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (i == group->self)
            continue;
        if (group->state == SL_GROUP_OWNER &&
            sl_contender_has_replied(e->lease, group->contenders[i]) &&
            sl_group_fitness(e->lease, group, i) == SL_FITNESS_OTHER_ADDRESS)
            return COVERAGE_NONE;
        best = SL_MAX(best, candidate_coverage(e, group, i));
    }
    return best;
}

/*
 * Return the takeover progress of the group that is furthest from being served by another
 * candidate. Unless another candidate already serves that group, publish it as the one that holds
 * up the drain.
 */
static enum coverage evaluate_successor_coverage(struct sl_engine *e)
{
    enum coverage worst = COVERAGE_SERVED;
    SL_FOR_EACH_GROUP (group, e->lease) {
        const enum coverage coverage =
            needs_successor(group) ? group_coverage(e, group) : COVERAGE_SERVED;
        if (coverage < worst) {
            worst = coverage;
            __atomic_store_n(&e->lease->drain.blocker, group->config, __ATOMIC_RELAXED);
        }
    }
    return worst;
}

static bool has_successor_without_vote(const struct sl_engine *e, const struct sl_group *group)
{
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (i != group->self && !group->contenders[i]->needs_vote &&
            candidate_coverage(e, group, i) >= COVERAGE_STANDBY)
            return true;
    }
    return false;
}

/* Return true if a successor or another owner has reported that it needs this node's vote. */
static bool is_vote_needed(const struct sl_engine *e)
{
    const struct sl_lease *lease = e->lease;
    SL_FOR_EACH_GROUP (group, lease) {
        if (needs_successor(group) && !has_successor_without_vote(e, group))
            return true;
    }
    const uint32_t group_count = lease->config->group_count;
    for (uint32_t i = 0; i < (group_count != 0 ? group_count : lease->vote_table.count); i++) {
        const struct sl_requester *owner = sl_voter_find_vote_holder(lease, i, NULL);
        if (owner != NULL && owner->id != e->self_id && owner->needs_vote)
            return true;
    }
    return false;
}

/* If stopping would end the only current copy of a table, publish its group and return true. */
static bool is_copy_needed(struct sl_engine *e)
{
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (e->lease->drain.precedes_stop && sl_copies_has_only_copy(e, group)) {
            __atomic_store_n(&e->lease->drain.blocker, group->config, __ATOMIC_RELAXED);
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
 *    once. That candidate is at least as fit, has every address, and has the table's changes.
 * 3. -ENOLINK: That candidate, and the owner of any other group, has a majority without this node.
 * 4. -ENODATA: Each of its tables has a current copy on another candidate that stays.
 */
static int check_guard(struct sl_engine *e, enum coverage coverage)
{
    const struct sl_drain *drain = &e->lease->drain;
    if (drain->withdraws_vote &&
        (uint32_t)__builtin_popcount(drain->staying) < sl_lease_majority(e->lease))
        return -ENOLINK;
    if (coverage < COVERAGE_STANDBY)
        return -EBUSY;
    if (drain->withdraws_vote && is_vote_needed(e))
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

static bool is_complete(struct sl_engine *e, enum coverage coverage)
{
    const struct sl_drain *drain = &e->lease->drain;
    return check_guard(e, coverage) == 0 &&
           (drain->is_check_only ||
            (drain->phase == SL_DRAIN_RELEASED && coverage == COVERAGE_SERVED));
}

void sl_drain_advance(struct sl_engine *e, struct sl_lease_due *due)
{
    struct sl_lease *lease = e->lease;
    if (lease->now_ns >= lease->drain.requested_ns + REQUEST_TIMEOUT_NS)
        lease->drain.phase = SL_DRAIN_IDLE;
    if (!sl_drain_is_pending(lease))
        return;

    const enum coverage coverage = evaluate_successor_coverage(e);
    const uint64_t deadline_ns = coverage == COVERAGE_LEASED || lease->drain.has_participants
                                     ? lease->drain.started_ns + CONFIRM_TIMEOUT_NS
                                     : lease->drain.deadline_ns;
    const int refusal = check_guard(e, coverage);
    const bool is_overdue = lease->now_ns >= deadline_ns && !is_complete(e, coverage);
    if (lease->drain.phase == SL_DRAIN_CHECKING && refusal == 0 && !lease->drain.is_check_only) {
        /*
         * Release the groups, and wait up to two lease durations for successors. Even a standby
         * that misses the HANDOVER finds the group free within one.
         */
        enter_drain_phase(lease, SL_DRAIN_RELEASED,
                          SL_MIN(2 * lease->duration_ns, PHASE_TIMEOUT_NS));
    } else if (coverage == COVERAGE_NONE || is_overdue) {
        lease->drain.phase = SL_DRAIN_REFUSED;
        lease->drain.refusal = refusal == 0 || coverage == COVERAGE_NONE ? -EBUSY : refusal;
        return;
    }
    const uint64_t interval_ns = SL_MAX(lease->duration_ns / ASKS_PER_LEASE, ASK_INTERVAL_NS_MIN);
    due->ask_ns = SL_MIN(due->ask_ns, sl_lease_last_vote_request_ns(lease) + interval_ns);
}

/*
 * Return true if this node votes on a group that needs a quorum. It need not configure any group.
 */
static bool votes_for_quorum(const struct sl_lease *lease)
{
    bool is_required = lease->config->group_count == 0 && lease->voter_count > 2;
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

/* Start a drain. Return false if none is needed, because no group depends on this node. */
static bool start_drain(struct sl_engine *e, bool precedes_stop)
{
    struct sl_lease *lease = e->lease;
    lease->drain.precedes_stop = precedes_stop;
    lease->drain.withdraws_vote = precedes_stop && votes_for_quorum(lease);
    bool is_needed = lease->drain.withdraws_vote || is_copy_needed(e);
    lease->drain.staying = 0;
    lease->drain.has_participants = false;
    lease->drain.started_ns = lease->now_ns;
    lease->drain.phase = SL_DRAIN_IDLE;
    SL_FOR_EACH_GROUP (group, lease) {
        group->needs_successor = group->self != SL_LEASE_NO_CANDIDATE &&
                                 sl_group_find_blocker(e, group) == SL_LEASE_ELIGIBLE;
        group->successor_fitness = worst_successor_fitness(lease, group);
        sl_copies_set_barrier(e, group);
        lease->drain.has_participants |= sl_copies_have_participants(e, group);
        is_needed |= group->needs_successor;
    }
    if (is_needed)
        enter_drain_phase(lease, SL_DRAIN_CHECKING, PHASE_TIMEOUT_NS);
    return is_needed;
}

int sl_drain_request(struct sl_engine *e, const struct sl_service_command *command)
{
    struct sl_lease *lease = e->lease;
    const bool precedes_stop = command->service == SL_SERVICE_MAINTENANCE;
    const bool is_check_only = command->guard == SL_GUARD_ONLY;
    const bool is_idle = lease->drain.phase == SL_DRAIN_IDLE ||
                         lease->now_ns >= lease->drain.requested_ns + REQUEST_TIMEOUT_NS;
    if (!is_idle && is_check_only && !lease->drain.is_check_only)
        return -EAGAIN; /* the check runs once the drain has ended */
    const bool is_new = is_idle || is_check_only != lease->drain.is_check_only ||
                        (precedes_stop && !lease->drain.precedes_stop);
    lease->drain.is_check_only = is_check_only;
    if (is_new && !start_drain(e, precedes_stop))
        return 0;
    lease->drain.requested_ns = lease->now_ns;
    return -EINPROGRESS;
}

int sl_drain_get_result(struct sl_engine *e)
{
    if (e->lease->drain.phase == SL_DRAIN_REFUSED)
        return e->lease->drain.refusal;
    return is_complete(e, evaluate_successor_coverage(e)) ? 0 : -EINPROGRESS;
}

void sl_ownership_require_confirmation(struct sl_engine *e, sl_owner_confirm_fn is_confirmed)
{
    e->lease->is_confirmed = is_confirmed;
}

const struct sl_group_config *sl_ownership_drain_blocker(const struct sl_engine *e)
{
    return e->lease == NULL ? NULL : __atomic_load_n(&e->lease->drain.blocker, __ATOMIC_RELAXED);
}
