/* SPDX-License-Identifier: BSD-3-Clause */
/* The state machine of handover.h. Start with sl_handover_update(). Engine thread only. */
#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/subscribers.h"
#include "lib/failover/tables/table.h"

static void enter_phase(struct sl_engine *e, struct sl_group *group, enum sl_handover_phase phase)
{
    struct sl_group_handover *handover = &group->handover;
    handover->phase = phase;
    handover->phase_ns = e->now_ns;
    handover->barrier_ns = 0;
    handover->has_subscribers &= phase != SL_HANDOVER_IDLE;
    if (phase != SL_HANDOVER_PREPARING)
        handover->successor = SL_LEASE_NO_CANDIDATE;
    if (phase < SL_HANDOVER_CLOSING)
        handover->chosen = SL_LEASE_NO_CANDIDATE;
    if (group->copies != NULL)
        sl_subscribers_lower_barrier(e, group->copies->table);
}

/* ---- PREPARING ---- */

static bool has_current_standby(const struct sl_group *group)
{
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (i != group->self && !sl_copies_lacks_table(group, i) && sl_copies_is_usable(group, i))
            return true;
    }
    return false;
}

/* A barrier from before a refill would be outdated by the time that it is confirmed. */
static void update_barrier(struct sl_engine *e, struct sl_group *group)
{
    struct sl_group_handover *handover = &group->handover;
    if (group->copies == NULL)
        return;
    handover->has_subscribers |= sl_subscribers_take_part_on_standby(group->copies->table);
    if (!has_current_standby(group)) {
        handover->barrier_ns = 0;
    } else if (handover->barrier_ns == 0) {
        handover->barrier_ns = e->now_ns;
        sl_subscribers_raise_barrier(e, group->copies->table);
    }
}

void sl_handover_prepare(struct sl_engine *e, struct sl_group *group)
{
    if (group->state != SL_GROUP_OWNER)
        return;
    enter_phase(e, group, SL_HANDOVER_PREPARING);
    update_barrier(e, group);
}

static bool is_checkpoint_overdue(const struct sl_engine *e, const struct sl_group *group)
{
    const uint64_t barrier_ns = group->handover.barrier_ns;
    return barrier_ns != 0 && e->now_ns - barrier_ns >= SL_HANDOVER_CHECKPOINT_NS;
}

/*
 * Return false if the owner should keep serving, because the candidate could not at once. The
 * changes after the barrier do not count. Backpressure bounds them, and the successor fetches them.
 */
static bool is_prepared(const struct sl_engine *e, const struct sl_group *group, uint32_t candidate)
{
    if (group->copies == NULL || group->state != SL_GROUP_OWNER ||
        group->fitness > SL_FITNESS_NO_COPY || sl_copies_lacks_table(group, candidate))
        return true;
    if (group->handover.barrier_ns == 0)
        return false;
    const enum sl_readiness readiness =
        sl_subscribers_readiness_of(group->copies->table, candidate);
    return readiness >= SL_READINESS_CONFIRMED ||
           (readiness == SL_READINESS_AWAITS_READER && is_checkpoint_overdue(e, group));
}

static bool is_standby(const struct sl_lease *lease, const struct sl_group *group, uint32_t i)
{
    return sl_contender_has_replied(lease, group->contenders[i]) &&
           group->contenders[i]->standings[sl_lease_group_index(lease, group)].role ==
               SL_ROLE_STANDBY;
}

/* A preferred standby gets the time for its checkpoint, even if another has answered first. */
bool sl_handover_may_release_to(const struct sl_engine *e, const struct sl_group *group,
                                uint32_t candidate)
{
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (is_standby(e->lease, group, i) && sl_group_prefers(e->lease, group, i, candidate) &&
            !is_prepared(e, group, i) && !is_checkpoint_overdue(e, group))
            return false;
    }
    return is_prepared(e, group, candidate);
}

static bool has_become_ineligible(const struct sl_lease *lease, const struct sl_group *group,
                                  uint32_t i)
{
    const struct sl_contender *contender = group->contenders[i];
    return contender->ask_sent_ns > group->handover.requested_ns &&
           contender->standings[sl_lease_group_index(lease, group)].role == SL_ROLE_NONE;
}

/*
 * Forget a successor that has taken too long, has lost its copy, or has become ineligible since its
 * request. Silence only postpones the handover, because one reply may have been lost.
 */
static bool has_successor_failed(const struct sl_lease *lease, const struct sl_group *group)
{
    const struct sl_group_handover *handover = &group->handover;
    return lease->now_ns >= handover->requested_ns + SL_HANDOVER_MOVE_NS ||
           sl_copies_is_lost(group, handover->successor) ||
           has_become_ineligible(lease, group, handover->successor);
}

static bool is_successor_ready(const struct sl_engine *e, const struct sl_group *group)
{
    const struct sl_lease *lease = e->lease;
    const uint32_t successor = group->handover.successor;
    const bool is_responsive =
        lease->now_ns < group->handover.requested_ns + lease->step_ns ||
        !sl_contender_is_silent_for(lease, group->contenders[successor], lease->step_ns);
    return is_responsive && is_prepared(e, group, successor);
}

/* ---- CLOSING ---- */

static void finish_closing(struct sl_engine *e, struct sl_group *group)
{
    sl_copies_close(e, group);
    enter_phase(e, group, SL_HANDOVER_RELEASED);
}

void sl_handover_cancel(struct sl_engine *e, struct sl_group *group)
{
    if (group->handover.phase == SL_HANDOVER_CLOSING)
        finish_closing(e, group);
    enter_phase(e, group, SL_HANDOVER_IDLE);
}

static void release_group(struct sl_engine *e, struct sl_group *group, enum sl_group_reason reason)
{
    enter_phase(e, group, SL_HANDOVER_CLOSING);
    sl_group_release(e, group, reason);
    if (group->copies != NULL && sl_subscribers_request_writes(e, group->copies->table))
        group->handover.has_subscribers = true;
    else
        finish_closing(e, group);
}

static bool awaits_last_writes(const struct sl_engine *e, const struct sl_group *group)
{
    const uint64_t asked_ns = group->handover.phase_ns;
    return e->now_ns < asked_ns + SL_HANDOVER_STRAGGLER_NS ||
           (e->now_ns < asked_ns + SL_HANDOVER_LAST_WRITES_NS &&
            !sl_subscribers_have_confirmed(e, group->copies->table, asked_ns));
}

static void release_to_successor(struct sl_engine *e, struct sl_group *group)
{
    struct sl_lease *lease = e->lease;
    const uint32_t successor = group->handover.successor;
    release_group(e, group, sl_group_impairment_or(group, SL_GROUP_REASON_MOVED));
    group->due_ns = lease->now_ns + SL_HANDOVER_HOLDOFF_STEPS * lease->step_ns;
    sl_group_hold_down(lease, group);
    sl_handover_queue(lease, group, SL_HANDOVER_YOURS, successor);
}

/* Name the best prepared standby, so that no other competes with it. Without one, tell all. */
static void announce_release(struct sl_engine *e, struct sl_group *group)
{
    uint32_t best = SL_LEASE_NO_CANDIDATE;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (is_standby(e->lease, group, i) && is_prepared(e, group, i) &&
            (best == SL_LEASE_NO_CANDIDATE || sl_group_prefers(e->lease, group, i, best)))
            best = i;
    }
    const bool is_guarded = group->handover.phase == SL_HANDOVER_PREPARING &&
                            e->lease->drain.phase == SL_DRAIN_RELEASED;
    group->handover.chosen = is_guarded ? best : SL_LEASE_NO_CANDIDATE;
    group->handover.requested_ns = e->lease->now_ns;
    sl_handover_queue(e->lease, group,
                      group->handover.chosen != SL_LEASE_NO_CANDIDATE ? SL_HANDOVER_YOURS
                                                                      : SL_HANDOVER_FREE,
                      group->handover.chosen);
}

static void replace_ineligible_choice(struct sl_lease *lease, struct sl_group *group)
{
    if (group->handover.chosen == SL_LEASE_NO_CANDIDATE ||
        !has_become_ineligible(lease, group, group->handover.chosen))
        return;
    group->handover.chosen = SL_LEASE_NO_CANDIDATE;
    sl_handover_queue(lease, group, SL_HANDOVER_FREE, SL_LEASE_NO_CANDIDATE);
}

void sl_handover_withdraw(struct sl_engine *e, struct sl_group *group, enum sl_group_reason blocker)
{
    const bool is_owner = group->state == SL_GROUP_OWNER;
    /* A node that drains during an attempt may hold votes that another candidate needs. */
    if (is_owner || (sl_group_is_wanted(group) && sl_drain_is_pending(e->lease)))
        announce_release(e, group);
    else if (group->handover_step == SL_HANDOVER_REQUEST ||
             group->handover_step == SL_HANDOVER_PREEMPT)
        group->handover_sends = 0;
    if (is_owner && (blocker == SL_GROUP_REASON_NOT_SERVING || blocker == SL_GROUP_REASON_LEAVING))
        release_group(e, group, blocker);
    else if (sl_group_is_wanted(group))
        sl_group_release(e, group, blocker);
}

/* ---- The transitions ---- */

static void continue_preparing(struct sl_engine *e, struct sl_group *group)
{
    if (sl_handover_has_successor(group) && has_successor_failed(e->lease, group))
        group->handover.successor = SL_LEASE_NO_CANDIDATE;
    if (group->state != SL_GROUP_OWNER ||
        (!sl_handover_has_successor(group) && e->lease->drain.phase != SL_DRAIN_CHECKING)) {
        enter_phase(e, group, SL_HANDOVER_IDLE);
        return;
    }
    update_barrier(e, group);
    if (sl_handover_has_successor(group) && is_successor_ready(e, group))
        release_to_successor(e, group);
}

void sl_handover_update(struct sl_engine *e, struct sl_group *group,
                        const struct sl_contention *contention, struct sl_lease_due *due)
{
    const struct sl_lease *lease = e->lease;
    const bool is_owner = group->state == SL_GROUP_OWNER;
    switch (group->handover.phase) {
    case SL_HANDOVER_IDLE:
        if (lease->drain.phase == SL_DRAIN_CHECKING)
            sl_handover_prepare(e, group);
        break;
    case SL_HANDOVER_PREPARING:
        continue_preparing(e, group);
        break;
    case SL_HANDOVER_CLOSING:
        SL_ASSERT(!is_owner);
        if (!awaits_last_writes(e, group))
            finish_closing(e, group);
        break;
    case SL_HANDOVER_RELEASED:
        if (is_owner || contention->owner_id != 0)
            enter_phase(e, group, SL_HANDOVER_IDLE);
        break;
    }
    if (group->handover.phase >= SL_HANDOVER_CLOSING)
        replace_ineligible_choice(e->lease, group);
    if (group->handover.phase == SL_HANDOVER_CLOSING)
        due->update_ns = SL_MIN(due->update_ns, lease->now_ns + SL_SUBSCRIBERS_POLL_NS);
    else if (sl_handover_has_successor(group))
        due->update_ns = SL_MIN(due->update_ns, lease->now_ns + lease->step_ns);
}

/* ---- The successor's side ---- */

/* The time counts from the first attempt since there was an owner, so that retries add none. */
enum sl_copy_wait sl_handover_extend_wait(struct sl_engine *e, struct sl_group *group,
                                          const struct sl_contention *contention)
{
    struct sl_group_handover *handover = &group->handover;
    if (group->state == SL_GROUP_OWNER || contention->owner_id != 0)
        handover->checkpoint_ns = 0;
    if (group->copies == NULL || group->state != SL_GROUP_ACQUIRING ||
        contention->copy_wait != SL_COPY_WAIT_NONE)
        return contention->copy_wait;
    if (handover->phase == SL_HANDOVER_CLOSING)
        return SL_COPY_WAIT_SUBSCRIBERS;
    const uint64_t asked_ns = handover->checkpoint_ns != 0 ? handover->checkpoint_ns : e->now_ns;
    const bool is_planned = sl_handover_is_expected(e->lease, group);
    if (contention->owner_id != 0 ||
        sl_subscribers_poll_caught_up(e, group->copies->table, is_planned ? asked_ns : 0))
        return SL_COPY_WAIT_NONE;
    handover->checkpoint_ns = asked_ns;
    return e->now_ns - asked_ns < SL_HANDOVER_CHECKPOINT_NS ? SL_COPY_WAIT_SUBSCRIBERS
                                                            : SL_COPY_WAIT_NONE;
}

/* Decline if this node cannot get the votes that it needs, or the group would have no owner. */
void sl_handover_accept_invitation(struct sl_lease *lease, struct sl_group *group)
{
    const bool lacks_quorum = sl_lease_lacks_quorum_for_duration(lease, lease->step_ns);
    if (!sl_group_is_wanted(group) && sl_handover_may_request(lease, group) &&
        (!lacks_quorum || group->config->quorum == SL_QUORUM_OPTIONAL))
        sl_handover_queue(lease, group, SL_HANDOVER_REQUEST, SL_LEASE_NO_CANDIDATE);
}

/* A position that the former owner reported before its release may lack its last writes. */
static void record_release(struct sl_lease *lease, struct sl_group *group, uint32_t from)
{
    struct sl_standing *standing = &group->contenders[from]->standings[group - lease->groups];
    if (standing->role >= SL_ROLE_WANTS)
        sl_copies_expire_report(group, from);
    standing->role = SL_ROLE_WANTS;
    group->handover.expected_until_ns = lease->now_ns + lease->duration_ns;
    sl_address_probe_assume_free(lease, group);
}

/* ---- HANDOVER records ---- */

void sl_handover_propose(struct sl_lease *lease, struct sl_group *group, enum sl_handover_step step,
                         uint32_t to)
{
    if (group->contenders[to]->ask_sent_ns < group->fresh_ns)
        return;
    group->fresh_ns = lease->now_ns + lease->duration_ns / 8;
    sl_handover_queue(lease, group, step, to);
}

static void accept_request(struct sl_engine *e, struct sl_group *group, uint32_t from)
{
    if (!sl_handover_has_successor(group))
        sl_handover_prepare(e, group);
    if (group->handover.successor != from)
        group->handover.requested_ns = e->lease->now_ns;
    group->handover.successor = from;
}

static void handle_step_as_owner(struct sl_engine *e, struct sl_group *group, uint32_t from,
                                 uint8_t step)
{
    struct sl_lease *lease = e->lease;
    /* Check the priority again, or nodes that disagree would preempt each other forever. */
    const bool may_preempt = group->part == SL_PART_CANDIDATE &&
                             sl_group_candidate_outranks(group, from, group->self) &&
                             sl_group_fitness(lease, group, from) != SL_FITNESS_OTHER_ADDRESS;
    const bool is_requested =
        step == SL_HANDOVER_REQUEST || (step == SL_HANDOVER_PREEMPT && may_preempt);
    if (is_requested && (sl_copies_is_usable(group, from) || group->fitness > SL_FITNESS_NO_COPY)) {
        accept_request(e, group, from);
    } else if (step == SL_HANDOVER_YIELDED && lease->now_ns >= group->due_ns) {
        group->due_ns = lease->now_ns + lease->duration_ns / 2; /* skips the retransmissions */
        sl_group_reemit_acquired(e, group);
    }
}

/* Any voter or candidate may ask for a move, but one of another group must not cause a flood. */
static bool may_invite(struct sl_lease *lease, const struct sl_group *group, uint64_t id)
{
    return sl_group_candidate_index(group, id) != SL_LEASE_NO_CANDIDATE ||
           (sl_lease_is_peer(lease, id) &&
            lease->now_ns - group->report.since_ns >= lease->duration_ns / 2);
}

static void handle_handover_step(struct sl_engine *e, struct sl_group *group, uint64_t id,
                                 uint8_t step)
{
    const uint32_t from = sl_group_candidate_index(group, id);
    if (step == SL_HANDOVER_INVITE && may_invite(e->lease, group, id)) {
        sl_handover_accept_invitation(e->lease, group);
        return;
    }
    /* During a change, the loser may not be listed yet. An announcement alone harms nobody. */
    if (from == SL_LEASE_NO_CANDIDATE && step == SL_HANDOVER_YIELDED &&
        group->config->quorum == SL_QUORUM_OPTIONAL && group->state == SL_GROUP_OWNER &&
        e->lease->now_ns >= group->stranger_ns) {
        group->stranger_ns = e->lease->now_ns + e->lease->duration_ns / 2;
        sl_group_announce(e, group);
    }
    if (from == SL_LEASE_NO_CANDIDATE) {
        sl_engine_count_drop(e, SL_DROP_LEASE_REJECTED);
        return;
    }
    if (step == SL_HANDOVER_YOURS || step == SL_HANDOVER_FREE)
        record_release(e->lease, group, from);
    if (group->state == SL_GROUP_OWNER) {
        handle_step_as_owner(e, group, from, step);
    } else if (step == SL_HANDOVER_YOURS && group->state != SL_GROUP_ACQUIRING) {
        group->handover_sends = 0;
        if (sl_group_should_preempt(group, from)) /* in case the attempt fails */
            sl_group_hold_down(e->lease, group);
        sl_group_start_acquire(e->lease, group);
    } else if (step == SL_HANDOVER_FREE && group->state == SL_GROUP_STANDBY) {
        group->last_owner_id = id;
        if (group->could_take_over) /* a vain attempt would withhold consent from the others */
            sl_group_schedule_attempt(e, group);
    }
}

void sl_lease_handle_handover(struct sl_engine *e, uint64_t id, const struct sl_handover *handover)
{
    struct sl_lease *lease = e->lease;
    SL_FOR_EACH_GROUP (group, lease) {
        bool matches = false;
        for (uint32_t i = 0; i < handover->groups.count; i++)
            matches |= sl_identity_overlaps(&group->ids, &handover->groups.all[i]);
        if (matches && group->self != SL_LEASE_NO_CANDIDATE &&
            sl_group_find_blocker(e, group) == SL_LEASE_ELIGIBLE)
            handle_handover_step(e, group, id, handover->step);
    }
}
