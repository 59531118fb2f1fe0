/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A host's request to move a group, which any voter or candidate can make. It invites the target,
 * which then asks the owner for a handover. Engine thread only.
 */
#include <errno.h>

#include "lib/failover/lease/lease_private.h"

/* Time after which a move's target is reported as the owner on the strength of its votes alone. */
#define MOVE_NS              (10 * SL_SECOND_NS)
#define MOVE_ASK_INTERVAL_NS (SL_FAILOVER_LEASE_NS_MIN / 4)
/* Time in which a target reports that its subscription has been read. */
#define FIRST_READ_NS        (100 * SL_MILLISECOND_NS)

void sl_move_set_target(struct sl_group *group, uint32_t to)
{
    const bool is_other = to != SL_LEASE_NO_CANDIDATE && to != group->self;
    group->move.to = to;
    __atomic_store_n(&group->move.hidden_id, is_other ? group->candidates[to] : 0,
                     __ATOMIC_RELEASE);
}

static void invite_target(struct sl_lease *lease, struct sl_group *group)
{
    if (group->move.to == group->self)
        sl_handover_accept_invitation(lease, group);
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
    if (group->report.changes != move->changes || sl_handover_has_successor(group) ||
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
void sl_move_continue(struct sl_engine *e, struct sl_group *group,
                      const struct sl_contention *contention, struct sl_lease_due *due)
{
    struct sl_lease *lease = e->lease;
    if (group->move.to == SL_LEASE_NO_CANDIDATE)
        return;
    const bool has_votes = group->report.owner == group->move.to;
    if ((has_votes && has_target_confirmed(lease, group, contention)) ||
        lease->now_ns >= group->move.started_ns + MOVE_NS)
        sl_move_set_target(group, SL_LEASE_NO_CANDIDATE);
    else if (has_votes)
        due->ask_ns = SL_MIN(due->ask_ns, next_move_ask_ns(lease));
    else
        repeat_invitation(lease, group, due);
}

void sl_move_publish_ineligible(const struct sl_engine *e, struct sl_group *group)
{
    if (group->self == SL_LEASE_NO_CANDIDATE)
        return;
    uint32_t ineligible = sl_contenders_find_ineligible(e, group);
    if (e->lease->now_ns >= group->move.started_ns + e->lease->step_ns + FIRST_READ_NS) {
        for (uint32_t i = 0; i < group->config->candidate_count; i++)
            ineligible |= (uint32_t)sl_copies_is_unread(group, i) << i;
    }
    __atomic_store_n(&group->report.ineligible, ineligible, __ATOMIC_RELAXED);
}

/* The node knows nothing else about the group, so its host must repeat and follow the move. */
static int invite_to_foreign_group(struct sl_engine *e, const struct sl_owner_named_move *move)
{
    const uint64_t id = sl_member_id(&e->cluster, move->to, strlen(move->to));
    struct sl_handover handover = {
        .candidate_id = id, .step = SL_HANDOVER_INVITE, .groups.count = 1};
    uint8_t record[SL_HANDOVER_BYTES + SL_GROUP_ID_BYTES];
    struct sl_group_config config = {};
    struct sl_endpoint to = {};
    if (!e->lease->is_voter && !e->lease->is_candidate)
        return -EPERM;
    if (sl_lease_has_member_failed(e, id) || !sl_lease_find_endpoint(e, id, &to))
        return -EHOSTUNREACH;
    strcpy(config.name, move->group);
    handover.groups.all[0] = sl_group_id_from_config(&e->cluster, &config);
    sl_lease_send(e, record, sl_handover_write(record, &handover), id, &to);
    return 0;
}

int sl_ownership_move(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_owner_move *move = arguments;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *lease = e->lease;
    if (bytes != sizeof(*move) || move->group >= lease->config->group_count ||
        sl_group_is_vacant(&lease->configs[move->group]))
        return -EINVAL;
    struct sl_group *group = &lease->groups[move->group];
    const uint64_t id = sl_member_id(&e->cluster, move->to, strnlen(move->to, sizeof(move->to)));
    const uint32_t to = sl_group_candidate_index(group, id);
    if (to == SL_LEASE_NO_CANDIDATE || group->config->retiring >> to & 1)
        return -ENOENT;
    if (!lease->is_voter && !lease->is_candidate)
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
    sl_move_set_target(group, to);
    group->move.changes = group->report.changes;
    invite_target(lease, group);
    /* An ineligible target ignores the invitation, so query its role as well. */
    group->move.started_ns = lease->now_ns;
    lease->must_send_ask = true;
    sl_move_publish_ineligible(e, group);
    /* Defer the update, so that the moves of many groups share their frames. */
    sl_timer_set(&e->timers, &lease->timer, e->now_ns);
    return result;
}

int sl_ownership_move_by_name(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t)
{
    const struct sl_owner_named_move *named = arguments;
    if (!sl_lease_begin_command(e, now_ns))
        return -EPERM;
    const int index = sl_ownership_find_group(e, named->group);
    if (index < 0)
        return invite_to_foreign_group(e, named);
    struct sl_owner_move move = {.group = (uint32_t)index};
    strcpy(move.to, named->to);
    return sl_ownership_move(e, now_ns, &move, sizeof(move));
}
