/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handovers between candidates. The new owner still acquires the lease as usual. Engine thread
 * only.
 */
#include <errno.h>

#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/subscribers.h"
#include "lib/failover/tables/table.h"

bool sl_copies_have_participants(const struct sl_engine *e, const struct sl_group *group)
{
    return group->copies != NULL && sl_subscribers_take_part(e, group->copies->table);
}

void sl_copies_set_barrier(struct sl_engine *e, struct sl_group *group)
{
    if (group->copies == NULL)
        return;
    group->copies->barrier = group->copies->table->status.version;
    sl_subscribers_prepare_standbys(e, group->copies->table);
}

/*
 * Ignore the changes after the barrier. Backpressure bounds them, and the successor fetches them.
 */
bool sl_copies_has_passed_barrier(const struct sl_engine *e, const struct sl_group *group,
                                  uint32_t candidate)
{
    const struct sl_copies *copies = group->copies;
    if (copies == NULL || group->state != SL_GROUP_OWNER || group->fitness > SL_FITNESS_NO_COPY)
        return true;
    return sl_copies_lacks_table(group, candidate) ||
           (copies->table->status.copies[candidate].acknowledged >= copies->barrier &&
            sl_subscribers_is_prepared(e, copies->table, candidate));
}

static_assert(SL_GROUP_CANDIDATES_MAX <= 8, "handover_to has a bit for each candidate");

/* Time that a former owner waits after a handover before it competes again, in units of step_ns. */
#define HOLDOFF_STEPS 8
/* Time that an owner waits for its successor to catch up. It must fit the CLI's timeout of 5 s. */
#define CATCH_UP_NS   (4 * SL_SECOND_NS)

/*
 * Queue a HANDOVER, to be sent SL_LEASE_SENDS times. `to` is a candidate index, or
 * SL_LEASE_NO_CANDIDATE for all other candidates.
 */
void sl_handover_queue(struct sl_lease *lease, struct sl_group *group, enum sl_handover_step step,
                       uint32_t to)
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
        sl_handover_queue(lease, group, SL_HANDOVER_REQUEST, SL_LEASE_NO_CANDIDATE);
}

/* Start a handover with a candidate, at most once for each of its replies. */
void sl_handover_propose(struct sl_lease *lease, struct sl_group *group, enum sl_handover_step step,
                         uint32_t to)
{
    if (group->contenders[to]->ask_sent_ns < group->fresh_ns)
        return;
    group->fresh_ns = lease->now_ns + lease->duration_ns / 8;
    sl_handover_queue(lease, group, step, to);
}

bool sl_handover_has_successor(const struct sl_lease *lease, const struct sl_group *group)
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
    if (!sl_handover_has_successor(lease, group))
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
void sl_handover_continue(struct sl_engine *e, struct sl_group *group)
{
    struct sl_lease *lease = e->lease;
    if (!confirm_successor(lease, group) ||
        !sl_copies_has_passed_barrier(e, group, group->successor))
        return;
    sl_group_release(e, group, sl_group_impairment_or(group, SL_GROUP_REASON_MOVED));
    group->due_ns = lease->now_ns + HOLDOFF_STEPS * lease->step_ns;
    sl_group_hold_down(lease, group);
    sl_handover_queue(lease, group, SL_HANDOVER_YOURS, group->successor);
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
        if (!sl_handover_has_successor(lease, group))
            sl_copies_set_barrier(e, group);
        if (!sl_handover_has_successor(lease, group) || group->successor != from)
            group->successor_ns = lease->now_ns + CATCH_UP_NS;
        group->successor = from;
        sl_handover_continue(e, group);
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
        if (sl_group_should_preempt(group, from)) /* in case the attempt fails */
            sl_group_hold_down(e->lease, group);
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
        sl_handover_queue(lease, group, SL_HANDOVER_INVITE, group->move.to);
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
    if (group->report.changes != move->changes || sl_handover_has_successor(lease, group) ||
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
void sl_handover_continue_move(struct sl_engine *e, struct sl_group *group,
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

void sl_handover_publish_ineligible(const struct sl_engine *e, struct sl_group *group)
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
    sl_handover_publish_ineligible(e, group);
    /* Defer the update, so that the moves of many groups share their frames. */
    sl_timer_set(&e->timers, &lease->timer, e->now_ns);
    return result;
}
