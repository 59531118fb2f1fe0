/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A candidate's state machine for each group (README.md). Start with
 * sl_candidate_update_group(). Engine thread only.
 */
#include "lib/failover/lease/lease_private.h"

/* ---- require_quorum = no ---- */

/* Return true if this node may begin to serve the group without a majority of the votes. */
static bool may_serve_without_majority(const struct sl_lease *lease, const struct sl_group *group,
                                       const struct sl_votes *votes)
{
    if (group->config->quorum != SL_QUORUM_OPTIONAL || lease->now_ns < group->listen_ns ||
        !sl_address_probe_is_free(lease, group))
        return false;
    /* A candidate that is no voter may hear only voters that have restarted, and know nothing. */
    if (votes->replies == votes->starting)
        return sl_lease_is_isolated(lease) || votes->starting >= sl_lease_majority(lease);
    return votes->contender_votes == 0 && votes->free > 0 &&
           (lease->quorum_lost_ns == 0 ||
            sl_lease_lacks_quorum_for_duration(lease, SL_LEASE_SENDS * lease->step_ns));
}

/*
 * Return true if this node, which serves without a majority, must stop. It yields to a candidate
 * that has a majority, or to a higher-priority one that it sees only through the voters. This
 * resolves duplicate owners after a partition heals.
 */
static bool must_yield_group(const struct sl_lease *lease, const struct sl_group *group,
                             const struct sl_votes *votes, const struct sl_contention *contention)
{
    const uint32_t contender = sl_group_candidate_index(group, votes->contender_id);
    return votes->contender_votes >= sl_lease_majority(lease) ||
           (contender != SL_LEASE_NO_CANDIDATE && !(contention->responsive >> contender & 1) &&
            sl_group_candidate_outranks(group, contender, group->self));
}

/* ---- Acquiring and renewing ---- */

/*
 * Release the group and wait a random time, which prevents repeated split votes. Groups that fail
 * after the same ASK wait equally long, or each would send its own ASKs from then on.
 */
static void release_and_back_off(struct sl_engine *e, struct sl_group *group, uint64_t extra_ns)
{
    struct sl_lease *lease = e->lease;
    /* Tell the winner of a conflict, because clients may still have this node's MAC address. */
    if (group->state == SL_GROUP_OWNER)
        sl_handover_queue(lease, group, SL_HANDOVER_YIELDED, SL_LEASE_NO_CANDIDATE);
    sl_group_release(e, group, SL_GROUP_REASON_STANDBY);
    const uint64_t random =
        sl_hash(&(struct sl_hash_key){lease->instance_id, lease->number}, "", 0);
    group->due_ns = lease->now_ns + extra_ns + lease->step_ns + random % (2 * lease->step_ns);
}

static void run_acquiring(struct sl_engine *e, struct sl_group *group, const struct sl_votes *votes,
                          const struct sl_contention *contention)
{
    struct sl_lease *lease = e->lease;
    const uint64_t until_ns = sl_candidate_renewed_expiry_ns(lease);
    /*
     * Retry less often as the wait for consent grows. It can last a whole lease, and each attempt
     * is a burst of ASKs.
     */
    const uint64_t consent_wait_ns =
        SL_MIN(lease->now_ns - group->report.since_ns, lease->duration_ns / 4) / 8;
    /* Allow two RTTs for the other candidates to reply. */
    group->due_ns = SL_MAX(group->due_ns, group->wanted_ns + 2 * contention->round_trip_ns);
    /* The rest of a table is usually only a moment away, so keep the votes for that long. */
    if (contention->copy_wait != SL_COPY_WAIT_NONE)
        group->due_ns = SL_MAX(group->due_ns, SL_MIN(lease->now_ns + lease->step_ns,
                                                     group->wanted_ns + lease->duration_ns / 4));
    /*
     * Keep trying while subscribers catch up. That wait has its own bound, and another candidate
     * would have to wait too.
     */
    if (contention->copy_wait == SL_COPY_WAIT_SUBSCRIBERS &&
        (votes->own_ns > lease->now_ns || votes->contender_votes == 0))
        group->due_ns = SL_MAX(group->due_ns, lease->now_ns + SL_LEASE_SENDS * lease->step_ns);
    const uint64_t term = sl_terms_find_issued(lease, group);
    if (contention->may_begin && term != 0) {
        sl_group_open_fence(e, group, term, votes->own_ns, SL_GROUP_REASON_MAJORITY);
        return;
    }
    /* Give up once a contender serves. It may need these votes if one of its voters stops. */
    if (lease->now_ns < group->due_ns && !contention->must_stop)
        return;
    sl_terms_propose_next(e);
    if (contention->may_begin && until_ns > lease->now_ns &&
        may_serve_without_majority(lease, group, votes))
        sl_group_open_fence(e, group, lease->highest_term, until_ns, SL_GROUP_REASON_UNOPPOSED);
    else
        release_and_back_off(e, group, contention->may_begin ? 0 : consent_wait_ns);
}

static void run_owner(struct sl_engine *e, struct sl_group *group, const struct sl_votes *votes,
                      const struct sl_contention *contention)
{
    struct sl_lease *lease = e->lease;
    const bool is_optional = group->config->quorum == SL_QUORUM_OPTIONAL;
    const bool is_unelected = is_optional && votes->own_ns <= lease->now_ns;
    const bool must_yield = is_unelected && (must_yield_group(lease, group, votes, contention) ||
                                             sl_address_probe_must_stop(lease, group));
    if (contention->must_stop || must_yield) {
        release_and_back_off(e, group, 0);
        return;
    }
    sl_group_extend_fence(lease, group,
                          is_optional ? sl_candidate_renewed_expiry_ns(lease) : votes->own_ns,
                          is_unelected ? SL_GROUP_REASON_UNOPPOSED : SL_GROUP_REASON_MAJORITY);
    /* Invite a fitter standby, unless this owner is only held down and therefore works. */
    if (group->fitness > SL_FITNESS_HELD_DOWN && contention->standbys > 0 &&
        sl_group_fitness(lease, group, contention->best_standby) < group->fitness)
        sl_handover_propose(lease, group, SL_HANDOVER_INVITE, contention->best_standby);
}

/* ---- Standby ---- */

/*
 * The voters count as unresponsive once no majority has replied to this many consecutive vote
 * requests (ASKs). Packet loss alone rarely causes that.
 */
#define MISSED_REPLIES_MAX 8

/* Return true if this node could begin to serve with the votes in the bitmap `willing`. */
static bool has_enough_voters(const struct sl_lease *lease, const struct sl_group *group,
                              const struct sl_votes *votes, uint32_t willing)
{
    const bool is_majority = (uint32_t)__builtin_popcount(willing) >= sl_lease_majority(lease);
    if (group->config->quorum == SL_QUORUM_REQUIRED)
        return is_majority && !sl_lease_is_isolated(lease);
    return is_majority ||
           (lease->now_ns >= group->listen_ns && (willing != 0 || votes->replies == 0));
}

/* A voter that refuses this node today could be needed after the next failure. */
static bool is_accepted_by_all(const struct sl_engine *e, const struct sl_votes *votes)
{
    bool is_accepted = true;
    SL_FOR_EACH_VOTER (voter, e->lease)
        is_accepted &= votes->willing >> (voter - e->lease->voters) & 1 ||
                       sl_lease_has_member_failed(e, voter->id);
    return is_accepted;
}

/* Predict whether an attempt would succeed, so that no owner gives way to a node that must wait. */
static void update_prospects(struct sl_engine *e, struct sl_group *group,
                             const struct sl_votes *votes, const struct sl_contention *contention)
{
    struct sl_lease *lease = e->lease;
    group->is_successor = group->part == SL_PART_CANDIDATE &&
                          group->report.owner != SL_LEASE_NO_CANDIDATE &&
                          sl_copies_is_usable(group, group->self) && is_accepted_by_all(e, votes);
    group->could_take_over =
        has_enough_voters(lease, group, votes, votes->willing) && !contention->awaits_consent;
    group->willing = votes->willing;
    /* If a voter refuses a standby, it must be able to win without the vote of a failed owner. */
    const struct sl_voter *owner = sl_voters_find(lease, votes->contender_id);
    const uint32_t willing = votes->willing & ~(owner != NULL ? 1u << (owner - lease->voters) : 0);
    const bool is_rejected = votes->is_refused && !has_enough_voters(lease, group, votes, willing);
    const bool is_electable = !is_rejected && (group->is_electable || group->could_take_over);
    __atomic_store_n(&group->is_electable, is_electable, __ATOMIC_RELAXED);
}

/*
 * Update the reported owner and return why this node is not serving. Keep the previous owner while
 * missing replies could still give it a majority.
 */
static enum sl_group_reason update_observed_owner(struct sl_engine *e, struct sl_group *group,
                                                  const struct sl_votes *votes,
                                                  const struct sl_contention *contention)
{
    const struct sl_lease *lease = e->lease;
    const uint32_t majority = sl_lease_majority(lease);
    const uint64_t known_id = group->report.owner_id;
    const bool lacks_quorum = sl_lease_is_isolated(lease);
    const uint32_t min_votes =
        group->config->quorum == SL_QUORUM_OPTIONAL && !sl_group_is_wanted(group) ? 1 : majority;
    const uint32_t possible = lease->voter_count - votes->replies +
                              (votes->contender_id == known_id ? votes->contender_votes : 0);
    if (votes->contender_votes >= min_votes) {
        /*
         * Cancel the attempt, which would withhold consent from a new holder that is waiting for
         * its table.
         */
        if (group->state == SL_GROUP_SCHEDULED && group->copies != NULL &&
            votes->contender_id != group->last_owner_id)
            group->state = SL_GROUP_STANDBY;
        sl_lease_publish_owner(e, group, votes->contender_id, votes->contender_votes,
                               votes->contender_ns);
        return SL_GROUP_REASON_STANDBY;
    }
    if (contention->owner_id != 0) {
        sl_lease_publish_owner(e, group, contention->owner_id, votes->contender_votes,
                               contention->owner_ns);
        return SL_GROUP_REASON_STANDBY;
    }
    if (!lacks_quorum && known_id != 0 && possible >= majority)
        return SL_GROUP_REASON_STANDBY;
    sl_lease_publish_owner(e, group, 0, 0, 0);
    if (contention->copy_wait == SL_COPY_WAIT_FETCH)
        return SL_GROUP_REASON_FETCHING;
    if (group->report.other_mac != 0)
        return SL_GROUP_REASON_ADDRESS_IN_USE;
    if (lacks_quorum)
        return SL_GROUP_REASON_NO_QUORUM;
    return votes->replies - votes->free >= majority ? SL_GROUP_REASON_WAITING
                                                    : SL_GROUP_REASON_REQUESTING;
}

/*
 * Schedule or start an attempt to acquire a free group, or else consider preempting its owner. A
 * majority of free votes counts only if the replies are recent. Stale ones could show the group as
 * free after the voters have failed, which would cause a flood of ASKs.
 */
static void run_standby(struct sl_engine *e, struct sl_group *group, const struct sl_votes *votes,
                        const struct sl_contention *contention)
{
    struct sl_lease *lease = e->lease;
    const bool is_free = votes->free >= sl_lease_majority(lease) &&
                         sl_candidate_has_majority_replied(lease, MISSED_REPLIES_MAX);
    /*
     * Hold off after losing contact with the voters, because the previous owner may have lost
     * contact too. That owner retries every quarter of the lease duration, so it is likely to win
     * again, which preserves its connections.
     */
    if (group->state == SL_GROUP_STANDBY && group->config->quorum == SL_QUORUM_REQUIRED &&
        sl_lease_lacks_quorum_for_duration(lease, lease->duration_ns / 4) &&
        group->last_owner_id != 0 && group->last_owner_id != e->self_id)
        group->due_ns = lease->now_ns + lease->duration_ns / 2;
    if (contention->owner_id != 0 || contention->is_silent ||
        contention->copy_wait == SL_COPY_WAIT_FETCH)
        group->state = SL_GROUP_STANDBY;
    else if (group->state == SL_GROUP_STANDBY &&
             (is_free || may_serve_without_majority(lease, group, votes)))
        sl_group_schedule_attempt(e, group);
    if (group->state == SL_GROUP_SCHEDULED && group->due_ns <= lease->now_ns)
        sl_group_start_acquire(lease, group);
    else if (lease->quorum_lost_ns == 0 && !votes->is_refused &&
             sl_handover_may_request(lease, group) &&
             sl_group_should_preempt(group, (uint32_t)group->report.owner))
        sl_handover_propose(lease, group, SL_HANDOVER_PREEMPT, (uint32_t)group->report.owner);
}

/* ---- Per-group state machine ---- */

/* Return true if a contender has the votes but does not serve, and so may release them. */
static bool is_holder_undecided(const struct sl_group *group,
                                const struct sl_contention *contention)
{
    return contention->owner_id == 0 && group->report.owner != SL_LEASE_NO_CANDIDATE &&
           contention->responsive >> group->report.owner & 1;
}

/*
 * Move the deadlines in `due` earlier if this group needs a vote request (ASK) or a reevaluation
 * sooner. A standby polls the voters when the owner's votes would expire. That ASK does not request
 * the group, so it cannot interfere with a handover.
 */
static void update_deadlines(const struct sl_lease *lease, const struct sl_group *group,
                             const struct sl_votes *votes, const struct sl_contention *contention,
                             struct sl_lease_due *due)
{
    const uint64_t soonest_ns = sl_lease_last_vote_request_ns(lease) + lease->step_ns;
    /*
     * Query the other candidates again before their replies expire, if those replies rather than
     * the votes are what prevents two owners, or if they name the source of a table.
     */
    if (contention->is_contested || (group->copies != NULL && contention->owner_id != 0) ||
        (contention->owner_id != 0 && votes->contender_id != contention->owner_id))
        due->ask_ns = SL_MIN(due->ask_ns, lease->renew_ns);
    if (is_holder_undecided(group, contention))
        due->ask_ns = SL_MIN(due->ask_ns, lease->renew_ns);
    if (contention->copy_wait == SL_COPY_WAIT_FETCH) {
        due->ask_ns = SL_MIN(due->ask_ns, lease->renew_ns);
        due->update_ns = SL_MIN(due->update_ns, lease->now_ns + lease->step_ns);
    }
    if (contention->owner_id != 0)
        due->update_ns = SL_MIN(due->update_ns, contention->owner_ns);
    if (group->state == SL_GROUP_OWNER) {
        due->ask_ns = SL_MIN(due->ask_ns,
                             SL_MIN(lease->renew_ns, sl_candidate_repeat_renewal_ns(lease, group)));
        due->update_ns = SL_MIN(due->update_ns, group->until_ns);
        /* Get the votes of restarted voters before a candidate that does not list this node. */
        if (votes->starting > 0 && votes->free_ns > sl_lease_last_vote_request_ns(lease) &&
            group->report.reason == SL_GROUP_REASON_UNOPPOSED)
            due->ask_ns = SL_MIN(due->ask_ns, SL_MAX(votes->free_ns, soonest_ns));
    } else if (group->state == SL_GROUP_ACQUIRING) {
        due->ask_ns = SL_MIN(due->ask_ns, soonest_ns);
        due->update_ns = SL_MIN(due->update_ns, group->due_ns);
        if (contention->copy_wait == SL_COPY_WAIT_SUBSCRIBERS)
            due->update_ns = SL_MIN(due->update_ns, lease->now_ns + SL_MILLISECOND_NS);
    } else if (group->state == SL_GROUP_SCHEDULED) {
        due->update_ns = SL_MIN(due->update_ns, group->due_ns);
    } else if (votes->free_ns > sl_lease_last_vote_request_ns(lease)) {
        due->ask_ns = SL_MIN(due->ask_ns, SL_MAX(votes->free_ns, soonest_ns));
    } else if (votes->free_ns != 0) { /* the votes should have expired, so poll again soon */
        due->ask_ns = SL_MIN(due->ask_ns, soonest_ns + lease->step_ns);
    }
    if (!sl_group_is_wanted(group) && group->config->quorum == SL_QUORUM_OPTIONAL &&
        votes->contender_ns > sl_lease_last_vote_request_ns(lease))
        due->ask_ns = SL_MIN(due->ask_ns, SL_MAX(votes->contender_ns, soonest_ns));
}

void sl_candidate_update_group(struct sl_engine *e, struct sl_group *group,
                               struct sl_lease_due *due)
{
    struct sl_lease *lease = e->lease;
    const struct sl_votes votes = sl_voters_tally(e, sl_lease_group_index(lease, group));
    const enum sl_group_reason blocker = sl_group_find_blocker(e, group);
    const bool is_eligible = blocker == SL_LEASE_ELIGIBLE;
    sl_group_update_fitness(e, group);
    if (!is_eligible) {
        sl_handover_withdraw(e, group, blocker);
        sl_group_enter(group, SL_GROUP_INELIGIBLE, 0);
    } else if (group->state == SL_GROUP_INELIGIBLE) {
        sl_group_enter(group, SL_GROUP_STANDBY, 0);
    } else if (group->state == SL_GROUP_OWNER && group->until_ns <= lease->now_ns) {
        /* Report the release even if reacquiring succeeds at once: the host has stopped serving. */
        sl_group_close_fence(e, group, SL_GROUP_REASON_EXPIRED);
        sl_group_start_acquire(lease, group);
    }
    group->is_resuming &= group->state == SL_GROUP_ACQUIRING;
    struct sl_contention contention = sl_contenders_evaluate(e, group);
    contention.copy_wait = sl_copies_update(e, group, contention.owner_id);
    contention.copy_wait = sl_handover_extend_wait(e, group, &contention);
    contention.may_begin &= contention.copy_wait == SL_COPY_WAIT_NONE;
    __atomic_store_n(&group->report.standbys, contention.standbys, __ATOMIC_RELAXED);
    update_prospects(e, group, &votes, &contention);
    sl_address_probe_collect(e, group, &contention);
    if (group->state == SL_GROUP_OWNER)
        run_owner(e, group, &votes, &contention);
    else if (group->state == SL_GROUP_ACQUIRING)
        run_acquiring(e, group, &votes, &contention);
    sl_handover_update(e, group, &contention, due);
    if (group->state == SL_GROUP_OWNER) {
        sl_lease_publish_owner(e, group, e->self_id, votes.own, group->until_ns);
    } else {
        enum sl_group_reason reason = update_observed_owner(e, group, &votes, &contention);
        if (votes.is_refused && !group->is_electable)
            reason = SL_GROUP_REASON_VOTER_MISMATCH;
        sl_lease_publish_owner_reason(group, is_eligible ? sl_group_impairment_or(group, reason)
                                                         : blocker);
    }
    if (group->state == SL_GROUP_STANDBY || group->state == SL_GROUP_SCHEDULED)
        run_standby(e, group, &votes, &contention);
    sl_move_publish_ineligible(e, group);
    sl_move_continue(e, group, &contention, due);
    update_deadlines(lease, group, &votes, &contention, due);
    const uint64_t probe_ns = sl_address_probe_send(lease, group, &votes, &contention);
    due->update_ns = SL_MIN(due->update_ns, probe_ns);
}
