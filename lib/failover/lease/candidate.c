/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A candidate's state machine for each group (README.md), including handovers. Start with
 * sl_candidate_update_group(). Engine thread only.
 */
#include <errno.h>

#include "lib/failover/lease/lease_private.h"

/* ---- Fitness and the hold-down ---- */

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

static void hold_down(const struct sl_lease *lease, struct sl_group *group)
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
    if (!sl_copies_is_current(group, group->self))
        return SL_FITNESS_NO_COPY;
    if (group->blockers & 1u << SL_GROUP_BLOCKER_DEGRADED)
        return SL_FITNESS_DEGRADED;
    return lease->now_ns < group->hold_down_ns ? SL_FITNESS_HELD_DOWN : SL_FITNESS_FULL;
}

/* Call this before changing the state, so that the hold-down counts from the end of a fault. */
static void update_fitness(struct sl_engine *e, struct sl_group *group)
{
    struct sl_lease *lease = e->lease;
    const enum sl_fitness before = group->fitness;
    /* A missing copy is no fault, because every standby lacks one when the owner changes. */
    const bool was_only_fetching = before == SL_FITNESS_NO_COPY && group->blockers == 0;
    const bool had_fault = group->state == SL_GROUP_INELIGIBLE ||
                           (before > SL_FITNESS_HELD_DOWN && !was_only_fetching);
    if (had_fault || sl_lease_is_isolated(lease) || e->services[e->self_slot] != SL_SERVICE_SERVING)
        hold_down(lease, group);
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

/* Return the fault that impairs this eligible node, or `otherwise` if it has none. */
static enum sl_group_reason impairment_or(const struct sl_group *group, uint32_t otherwise)
{
    return group->blockers != 0 ? (uint32_t)__builtin_ctz(group->blockers) : otherwise;
}

static bool should_preempt(const struct sl_group *group, uint32_t owner)
{
    const struct sl_group_candidate *all = group->config->candidates;
    return group->config->preempt_delay_ns != 0 && group->fitness == SL_FITNESS_FULL &&
           owner != SL_LEASE_NO_CANDIDATE && all[owner].priority < all[group->self].priority;
}

/* ---- Handover between candidates; the new owner still acquires the lease as usual ---- */

static_assert(SL_GROUP_CANDIDATES_MAX <= 8, "handover_to has a bit for each candidate");

/* Time that a former owner waits after a handover before it competes again, in units of step_ns. */
#define HOLDOFF_STEPS 8
/* Time that an owner waits for its successor to catch up. It must fit the CLI's timeout of 5 s. */
#define CATCH_UP_NS   (4 * SL_SECOND_NS)

/*
 * Queue a HANDOVER, to be sent SL_LEASE_SENDS times. `to` is a candidate index, or
 * SL_LEASE_NO_CANDIDATE for all other candidates.
 */
static void queue_handover(struct sl_lease *lease, struct sl_group *group,
                           enum sl_handover_step step, uint32_t to)
{
    const uint32_t others = ((1u << group->config->candidate_count) - 1) & ~(1u << group->self);
    group->handover_step = (uint8_t)step;
    group->handover_to = (uint8_t)(to == SL_LEASE_NO_CANDIDATE ? others : 1u << to);
    group->handover_sends = SL_LEASE_SENDS;
    lease->handover_ns = lease->now_ns;
}

/* Send member `id` one HANDOVER of type `step`, listing all groups that have one queued for it. */
static void send_handover_to_member(struct sl_engine *e, uint8_t step, uint64_t id,
                                    uint8_t *waiting)
{
    const struct sl_lease *lease = e->lease;
    struct sl_handover handover = {.candidate_id = id, .step = step};
    uint8_t record[SL_HANDOVER_BYTES + sizeof(handover.groups.all)];
    struct sl_endpoint to = {.port = 0};
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        const uint32_t bit = 1u << sl_group_candidate_index(&lease->groups[i], id);
        if (lease->groups[i].handover_step != step || (waiting[i] & bit) == 0)
            continue;
        waiting[i] &= (uint8_t)~bit;
        handover.groups.all[handover.groups.count++] = lease->groups[i].id;
        SL_FOR_EACH_ALIAS (alias, &lease->groups[i])
            handover.groups.all[handover.groups.count++] = lease->aliases.all[alias];
    }
    if (sl_lease_find_endpoint(e, id, &to))
        sl_lease_send(e, record, sl_handover_write(record, &handover), id, &to);
}

void sl_handover_send(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    uint8_t waiting[SL_GROUPS_MAX];
    lease->handover_ns = 0;
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        struct sl_group *group = &lease->groups[i];
        waiting[i] = group->handover_sends > 0 ? group->handover_to : 0;
        if (group->handover_sends > 0 && --group->handover_sends > 0)
            lease->handover_ns = lease->now_ns + lease->step_ns;
    }
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        const struct sl_group *group = &lease->groups[i];
        while (waiting[i] != 0)
            send_handover_to_member(e, group->handover_step,
                                    group->candidates[__builtin_ctz(waiting[i])], waiting);
    }
}

/*
 * Request the group from its owner. Decline if this node cannot get the votes that it needs,
 * because the group would be left without an owner.
 */
static void accept_handover_invitation(struct sl_lease *lease, struct sl_group *group)
{
    const bool lacks_quorum = sl_lease_lacks_quorum_for_duration(lease, lease->step_ns);
    if (!sl_group_is_wanted(group) && group->could_take_over &&
        (!lacks_quorum || group->config->quorum == SL_QUORUM_OPTIONAL))
        queue_handover(lease, group, SL_HANDOVER_REQUEST, SL_LEASE_NO_CANDIDATE);
}

/* Start a handover with a candidate, at most once for each of its replies. */
static void propose_handover(struct sl_lease *lease, struct sl_group *group,
                             enum sl_handover_step step, uint32_t to)
{
    if (group->contenders[to]->ask_sent_ns < group->fresh_ns)
        return;
    group->fresh_ns = lease->now_ns + lease->duration_ns / 8;
    queue_handover(lease, group, step, to);
}

static bool has_successor(const struct sl_lease *lease, const struct sl_group *group)
{
    return lease->now_ns < group->successor_ns;
}

/*
 * Return true if the successor's request still stands, which it may not after a wait for its copy.
 * Abandon the handover if the successor has since lost its copy or become ineligible. Silence only
 * postpones it, because one reply may have been lost.
 */
static bool confirm_successor(const struct sl_lease *lease, struct sl_group *group)
{
    if (!has_successor(lease, group))
        return false;
    const struct sl_contender *successor = group->contenders[group->successor];
    const uint64_t requested_ns = group->successor_ns - CATCH_UP_NS;
    if (sl_copies_is_lost(group, group->successor) ||
        (successor->ask_sent_ns > requested_ns &&
         successor->standings[group - lease->groups].role == SL_ROLE_NONE)) {
        group->successor_ns = 0;
        return false;
    }
    return lease->now_ns < requested_ns + lease->step_ns ||
           !sl_contender_is_silent_for(lease, successor, lease->step_ns);
}

/* Release the group to the candidate that has requested it, once that one can serve at once. */
static void continue_handover(struct sl_engine *e, struct sl_group *group)
{
    struct sl_lease *lease = e->lease;
    if (!confirm_successor(lease, group) ||
        !sl_copies_has_passed_barrier(e, group, group->successor))
        return;
    sl_group_release(e, group, impairment_or(group, SL_GROUP_REASON_MOVED));
    group->due_ns = lease->now_ns + HOLDOFF_STEPS * lease->step_ns;
    hold_down(lease, group);
    queue_handover(lease, group, SL_HANDOVER_YOURS, group->successor);
}

static void handle_step_as_owner(struct sl_engine *e, struct sl_group *group, uint32_t from,
                                 uint8_t step)
{
    struct sl_lease *lease = e->lease;
    /* Check the priority again, or nodes that disagree would preempt each other forever. */
    const bool may_preempt = sl_group_candidate_outranks(group, from, group->self) &&
                             sl_group_fitness(lease, group, from) != SL_FITNESS_OTHER_ADDRESS;
    const bool is_requested =
        step == SL_HANDOVER_REQUEST || (step == SL_HANDOVER_PREEMPT && may_preempt);
    if (is_requested &&
        (sl_copies_is_current(group, from) || group->fitness > SL_FITNESS_NO_COPY)) {
        if (!has_successor(lease, group))
            sl_copies_set_barrier(e, group);
        if (!has_successor(lease, group) || group->successor != from)
            group->successor_ns = lease->now_ns + CATCH_UP_NS;
        group->successor = from;
        continue_handover(e, group);
    } else if (step == SL_HANDOVER_YIELDED && lease->now_ns >= group->due_ns) {
        group->due_ns = lease->now_ns + lease->duration_ns / 2; /* skips the retransmissions */
        sl_group_reemit_acquired(e, group);
    }
}

/* A position that the former owner reported before its release may lack its last writes. */
static void record_release(struct sl_lease *lease, struct sl_group *group, uint32_t from)
{
    struct sl_standing *standing = &group->contenders[from]->standings[group - lease->groups];
    if (standing->role >= SL_ROLE_WANTS)
        sl_copies_expire_report(group, from);
    standing->role = SL_ROLE_WANTS;
    group->released_until_ns = lease->now_ns + lease->duration_ns;
    sl_address_probe_assume_free(lease, group);
}

static void handle_handover_step(struct sl_engine *e, struct sl_group *group, uint64_t id,
                                 uint8_t step)
{
    const uint32_t from = sl_group_candidate_index(group, id);
    if (from == SL_LEASE_NO_CANDIDATE) {
        sl_engine_count_drop(e, SL_DROP_LEASE_REJECTED);
        return;
    }
    if (step == SL_HANDOVER_INVITE) {
        accept_handover_invitation(e->lease, group);
        return;
    }
    if (step == SL_HANDOVER_YOURS || step == SL_HANDOVER_FREE)
        record_release(e->lease, group, from);
    if (group->state == SL_GROUP_OWNER) {
        handle_step_as_owner(e, group, from, step);
    } else if (step == SL_HANDOVER_YOURS && group->state != SL_GROUP_ACQUIRING) {
        group->handover_sends = 0;
        if (should_preempt(group, from)) /* in case the attempt fails */
            hold_down(e->lease, group);
        sl_group_start_acquire(e->lease, group);
    } else if (step == SL_HANDOVER_FREE && group->state == SL_GROUP_STANDBY) {
        group->last_owner_id = id;
        sl_group_schedule_attempt(e, group);
    }
}

void sl_lease_handle_handover(struct sl_engine *e, uint64_t id, const struct sl_handover *handover)
{
    struct sl_lease *lease = e->lease;
    SL_FOR_EACH_GROUP (group, lease) {
        bool matches = false;
        for (uint32_t i = 0; i < handover->groups.count; i++)
            matches |= sl_group_overlaps(lease, group, &handover->groups.all[i]);
        if (matches && group->self != SL_LEASE_NO_CANDIDATE &&
            sl_group_find_blocker(e, group) == SL_LEASE_ELIGIBLE)
            handle_handover_step(e, group, id, handover->step);
    }
}

/* Time after which a move's target is reported as the owner on the strength of its votes alone. */
#define MOVE_NS              (10 * SL_SECOND_NS)
#define MOVE_ASK_INTERVAL_NS (SL_FAILOVER_LEASE_NS_MIN / 4)

static void invite_target(struct sl_lease *lease, struct sl_group *group)
{
    if (group->move.to == group->self)
        accept_handover_invitation(lease, group);
    else
        queue_handover(lease, group, SL_HANDOVER_INVITE, group->move.to);
    group->move.invite_ns = lease->now_ns + lease->duration_ns / 8;
}

static uint64_t next_move_ask_ns(const struct sl_lease *lease)
{
    return sl_lease_last_vote_request_ns(lease) + SL_MAX(lease->step_ns, MOVE_ASK_INTERVAL_NS);
}

/*
 * A target ignores invitations during an attempt of its own, which can last most of a lease after a
 * pause. So repeat them for one lease, until the move has begun or failed. Query the target before
 * each one, or a node that has not noticed the move would undo the next.
 */
static void repeat_invitation(struct sl_lease *lease, struct sl_group *group,
                              struct sl_lease_due *due)
{
    struct sl_move *move = &group->move;
    const struct sl_contender *target = group->contenders[move->to];
    if (group->report.changes != move->changes || has_successor(lease, group) ||
        (group->report.ineligible >> move->to & 1) ||
        lease->now_ns > move->started_ns + lease->duration_ns)
        move->invite_ns = SL_LEASE_NEVER;
    if ((target != NULL ? target->ask_sent_ns : lease->now_ns) >= move->invite_ns)
        invite_target(lease, group);
    due->ask_ns = SL_MIN(due->ask_ns, SL_MAX(move->invite_ns, next_move_ask_ns(lease)));
}

/*
 * Return true once the target is known to serve. One that keeps its votes for two leases without
 * replying is alive, and only the voters reach it.
 */
static bool has_target_confirmed(const struct sl_lease *lease, const struct sl_group *group,
                                 const struct sl_contention *contention)
{
    const struct sl_contender *target = group->contenders[group->move.to];
    return target == NULL || contention->owner_id == target->id ||
           sl_contender_is_silent_for(lease, target, 2 * lease->duration_ns);
}

/* Follow the move that this node's host has requested, until the target says that it serves. */
static void continue_move(struct sl_engine *e, struct sl_group *group,
                          const struct sl_contention *contention, struct sl_lease_due *due)
{
    struct sl_lease *lease = e->lease;
    if (group->move.to == SL_LEASE_NO_CANDIDATE)
        return;
    const bool has_votes = group->report.owner == group->move.to;
    if ((has_votes && has_target_confirmed(lease, group, contention)) ||
        lease->now_ns >= group->move.started_ns + MOVE_NS)
        __atomic_store_n(&group->move.to, SL_LEASE_NO_CANDIDATE, __ATOMIC_RELEASE);
    else if (has_votes)
        due->ask_ns = SL_MIN(due->ask_ns, next_move_ask_ns(lease));
    else
        repeat_invitation(lease, group, due);
}

static void publish_ineligible(const struct sl_engine *e, struct sl_group *group)
{
    __atomic_store_n(&group->report.ineligible, sl_contenders_find_ineligible(e, group),
                     __ATOMIC_RELAXED);
}

int sl_ownership_move(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_owner_move *move = arguments;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *lease = e->lease;
    if (bytes != sizeof(*move) || move->group >= lease->config->group_count)
        return -EINVAL;
    struct sl_group *group = &lease->groups[move->group];
    const uint64_t id = sl_member_id(&e->cluster, move->to, strnlen(move->to, sizeof(move->to)));
    const uint32_t to = sl_group_candidate_index(group, id);
    if (to == SL_LEASE_NO_CANDIDATE)
        return -ENOENT;
    if (group->self == SL_LEASE_NO_CANDIDATE)
        return -EPERM;
    if (to == group->self && group->state == SL_GROUP_OWNER)
        return -EALREADY;
    if (sl_lease_has_member_failed(e, id))
        return -EHOSTUNREACH;
    if (!sl_copies_is_current(group, to))
        return -ENODATA;
    /*
     * Send the invitation even if the target seems to be the owner, because another node may have
     * moved the group since the report was updated.
     */
    const int result = id == group->report.owner_id ? -EALREADY : 0;
    __atomic_store_n(&group->move.to, to, __ATOMIC_RELEASE);
    group->move.changes = group->report.changes;
    invite_target(lease, group);
    /* An ineligible target ignores the invitation, so query its role as well. */
    group->move.started_ns = lease->now_ns;
    lease->must_send_ask = true;
    publish_ineligible(e, group);
    /* Defer the update, so that the moves of many groups share their frames. */
    sl_timer_set(&e->timers, &lease->timer, e->now_ns);
    return result;
}

/* ---- require_quorum = no ---- */

/* Return true if this node may begin to serve the group without a majority of the votes. */
static bool may_serve_without_majority(const struct sl_lease *lease, const struct sl_group *group,
                                       const struct sl_votes *votes)
{
    if (group->config->quorum != SL_QUORUM_OPTIONAL || lease->now_ns < group->listen_ns ||
        !sl_address_probe_is_free(lease, group))
        return false;
    if (votes->replies == 0)
        return sl_lease_is_isolated(lease);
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
        queue_handover(lease, group, SL_HANDOVER_YIELDED, SL_LEASE_NO_CANDIDATE);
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
        propose_handover(lease, group, SL_HANDOVER_INVITE, contention->best_standby);
    continue_handover(e, group);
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

/* Predict whether an attempt would succeed, so that no owner gives way to a node that must wait. */
static void update_prospects(struct sl_lease *lease, struct sl_group *group,
                             const struct sl_votes *votes, const struct sl_contention *contention)
{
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
    else if (lease->quorum_lost_ns == 0 && group->could_take_over &&
             should_preempt(group, (uint32_t)group->report.owner))
        propose_handover(lease, group, SL_HANDOVER_PREEMPT, (uint32_t)group->report.owner);
}

static void withdraw_candidacy(struct sl_engine *e, struct sl_group *group,
                               enum sl_group_reason blocker)
{
    /*
     * Tell the other candidates that the group is free. Do so also when draining during an attempt,
     * because this node may hold votes that one of them needs.
     */
    if (group->state == SL_GROUP_OWNER ||
        (sl_group_is_wanted(group) && sl_drain_is_pending(e->lease)))
        queue_handover(e->lease, group, SL_HANDOVER_FREE, SL_LEASE_NO_CANDIDATE);
    else if (group->handover_step == SL_HANDOVER_REQUEST ||
             group->handover_step == SL_HANDOVER_PREEMPT)
        group->handover_sends = 0;
    if (sl_group_is_wanted(group))
        sl_group_release(e, group, blocker);
    sl_group_enter(group, SL_GROUP_INELIGIBLE, 0);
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
    if (has_successor(lease, group))
        due->update_ns = SL_MIN(due->update_ns, lease->now_ns + lease->step_ns);
    if (contention->owner_id != 0)
        due->update_ns = SL_MIN(due->update_ns, contention->owner_ns);
    if (group->state == SL_GROUP_OWNER) {
        due->ask_ns = SL_MIN(due->ask_ns,
                             SL_MIN(lease->renew_ns, sl_candidate_repeat_renewal_ns(lease, group)));
        due->update_ns = SL_MIN(due->update_ns, group->until_ns);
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
    update_fitness(e, group);
    if (!is_eligible) {
        withdraw_candidacy(e, group, blocker);
    } else if (group->state == SL_GROUP_INELIGIBLE) {
        sl_group_enter(group, SL_GROUP_STANDBY, 0);
    } else if (group->state == SL_GROUP_OWNER && group->until_ns <= lease->now_ns) {
        /* Report the release even if reacquiring succeeds at once: the host has stopped serving. */
        sl_group_close_fence(e, group, SL_GROUP_REASON_EXPIRED);
        sl_group_start_acquire(lease, group);
    }
    struct sl_contention contention = sl_contenders_evaluate(e, group);
    contention.copy_wait = sl_copies_update(e, group, contention.owner_id);
    contention.may_begin &= contention.copy_wait == SL_COPY_WAIT_NONE;
    __atomic_store_n(&group->report.standbys, contention.standbys, __ATOMIC_RELAXED);
    update_prospects(lease, group, &votes, &contention);
    sl_address_probe_collect(e, group, &contention);
    if (group->state == SL_GROUP_OWNER)
        run_owner(e, group, &votes, &contention);
    else if (group->state == SL_GROUP_ACQUIRING)
        run_acquiring(e, group, &votes, &contention);
    if (group->state == SL_GROUP_OWNER) {
        sl_lease_publish_owner(e, group, e->self_id, votes.own, group->until_ns);
    } else {
        enum sl_group_reason reason = update_observed_owner(e, group, &votes, &contention);
        if (votes.is_refused && !group->is_electable)
            reason = SL_GROUP_REASON_VOTER_MISMATCH;
        sl_lease_publish_owner_reason(group, is_eligible ? impairment_or(group, reason) : blocker);
    }
    if (group->state == SL_GROUP_STANDBY || group->state == SL_GROUP_SCHEDULED)
        run_standby(e, group, &votes, &contention);
    publish_ineligible(e, group);
    continue_move(e, group, &contention, due);
    update_deadlines(lease, group, &votes, &contention, due);
    const uint64_t probe_ns = sl_address_probe_send(lease, group, &votes, &contention);
    due->update_ns = SL_MIN(due->update_ns, probe_ns);
}
