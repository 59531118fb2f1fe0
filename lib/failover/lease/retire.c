/* SPDX-License-Identifier: BSD-3-Clause */
/* The state machine of retire.h. Start with sl_retirement_update(). Engine thread only. */
#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/table.h"

/* ---- Successors ---- */

/* An impaired candidate is good enough if this node is no better, as in a drain. */
static enum sl_successor_gap find_gap(const struct sl_engine *e, const struct sl_group *group,
                                      uint32_t i)
{
    const struct sl_contender *contender = group->contenders[i];
    const struct sl_standing standing = contender->standings[sl_lease_group_index(e->lease, group)];
    if (!sl_contender_has_replied(e->lease, contender) || sl_contender_is_stopping(e, contender))
        return SL_GAP_SILENT;
    if (standing.role != SL_ROLE_STANDBY && standing.role < SL_ROLE_SERVES)
        return SL_GAP_NO_STANDBY;
    if (standing.fitness == SL_FITNESS_NO_COPY || !sl_copies_is_usable(group, i) ||
        (group->copies != nullptr && sl_copies_lacks_table(group, i)))
        return SL_GAP_NO_COPY;
    if (standing.fitness > SL_MAX(group->fitness, SL_FITNESS_HELD_DOWN))
        return SL_GAP_IMPAIRED;
    return standing.is_successor ? SL_GAP_NONE : SL_GAP_NOT_ACCEPTED;
}

static uint32_t listed_candidates(const struct sl_group *group)
{
    return ((1u << group->config->candidate_count) - 1) & ~(uint32_t)group->config->retiring;
}

/* Return the bitmap of the listed candidates that are ready, and publish the others. */
static uint32_t find_successors(const struct sl_engine *e, struct sl_group *group)
{
    enum sl_successor_gap first_gap = SL_GAP_NONE;
    uint32_t ready = 0;
    for (uint32_t left = listed_candidates(group); left != 0; left &= left - 1) {
        const uint32_t i = (uint32_t)__builtin_ctz(left);
        const enum sl_successor_gap gap = find_gap(e, group, i);
        ready |= (uint32_t)(gap == SL_GAP_NONE) << i;
        first_gap = first_gap != SL_GAP_NONE ? first_gap : gap;
    }
    __atomic_store_n(&group->report.awaited, listed_candidates(group) & ~ready, __ATOMIC_RELAXED);
    __atomic_store_n(&group->retirement.gap, first_gap, __ATOMIC_RELAXED);
    return ready;
}

/* With two, the owner keeps a standby. */
static bool are_enough(const struct sl_group *group, uint32_t successors)
{
    return __builtin_popcount(successors) >=
           SL_MIN(__builtin_popcount(listed_candidates(group)), 2);
}

static bool has_confirmed(const struct sl_engine *e, const struct sl_group *group, uint32_t i)
{
    return sl_lease_is_number_newer(group->contenders[i]->number,
                                    group->retirement.last_stale_number) &&
           (group->copies == nullptr || sl_table_is_inherited_by(e, group->copies->table, i));
}

/* ---- The transitions ---- */

static void invite_best(struct sl_lease *lease, struct sl_group *group, uint32_t ready)
{
    if (ready == 0 || group->handover.phase != SL_HANDOVER_IDLE)
        return;
    uint32_t best = (uint32_t)__builtin_ctz(ready);
    for (uint32_t i = best + 1; i < group->config->candidate_count; i++)
        best = ready >> i & 1 && sl_group_prefers(lease, group, i, best) ? i : best;
    sl_handover_propose(lease, group, SL_HANDOVER_INVITE, best);
}

void sl_group_set_part(struct sl_engine *e, struct sl_group *group, enum sl_part part)
{
    if (group->copies != nullptr &&
        (part == SL_PART_CONFIRMING || group->part == SL_PART_CONFIRMING))
        sl_table_set_leaving(e, group->copies->table, part == SL_PART_CONFIRMING);
    group->part = part;
    sl_listings_mark_candidacies(e);
    if (part < SL_PART_RETIRING)
        __atomic_store_n(&group->report.awaited, 0, __ATOMIC_RELAXED);
    if (part >= SL_PART_CANDIDATE)
        return;
    SL_ASSERT(!sl_group_is_wanted(group));
    sl_handover_cancel(e, group);
    sl_copies_detach(e, group);
    group->self = SL_LEASE_NO_CANDIDATE;
    group->needs_successor = false;
    sl_group_enter(group, SL_GROUP_INELIGIBLE, 0);
    __atomic_store_n(&group->report.standbys, 0, __ATOMIC_RELAXED);
    __atomic_store_n(&group->report.ineligible, 0, __ATOMIC_RELAXED);
    sl_address_probe_reset(group);
    sl_lease_publish_owner_reason(group, part == SL_PART_RETIRED ? SL_GROUP_REASON_RETIRED
                                                                 : SL_GROUP_REASON_NO_CANDIDATE);
}

static void begin_confirming(struct sl_engine *e, struct sl_group *group)
{
    struct sl_lease *lease = e->lease;
    sl_group_set_part(e, group, SL_PART_CONFIRMING);
    group->retirement.last_stale_number = lease->number;
    group->retirement.due_ns = lease->now_ns + SL_RETIRE_CONFIRM_NS;
    lease->must_send_ask = true;
}

static void continue_confirming(struct sl_engine *e, struct sl_group *group, uint32_t ready,
                                bool may_leave)
{
    struct sl_lease *lease = e->lease;
    uint32_t confirmed = 0;
    for (uint32_t i = 0; i < group->config->candidate_count; i++)
        confirmed |= (uint32_t)(ready >> i & 1 && has_confirmed(e, group, i)) << i;
    if (may_leave && are_enough(group, confirmed)) {
        sl_group_set_part(e, group, SL_PART_RETIRED);
        sl_id_list_rebuild(lease);
    } else if (!may_leave || lease->now_ns >= group->retirement.due_ns) {
        sl_group_set_part(e, group, SL_PART_RETIRING);
        group->retirement.due_ns = lease->now_ns + SL_RETIRE_RETRY_NS;
    }
}

static void advance(struct sl_engine *e, struct sl_group *group, struct sl_lease_due *due)
{
    struct sl_lease *lease = e->lease;
    const uint32_t ready = find_successors(e, group);
    const bool may_leave = are_enough(group, ready) && !sl_group_is_wanted(group) &&
                           group->handover.phase == SL_HANDOVER_IDLE;
    if (group->part == SL_PART_CONFIRMING)
        continue_confirming(e, group, ready, may_leave);
    else if (group->state == SL_GROUP_OWNER)
        invite_best(lease, group, ready);
    else if (may_leave && lease->now_ns >= group->retirement.due_ns)
        begin_confirming(e, group);
    due->ask_ns = SL_MIN(due->ask_ns, lease->renew_ns);
}

/* ---- Other members ---- */

bool sl_group_has_active_candidate(const struct sl_engine *e, const struct sl_group *group,
                                   uint32_t i)
{
    const struct sl_contender *contender = group->contenders[i];
    const uint64_t id = group->candidates[i];
    if (id == e->self_id)
        return group->part >= SL_PART_CANDIDATE;
    const bool has_role =
        sl_contender_has_replied(e->lease, contender) &&
        contender->standings[sl_lease_group_index(e->lease, group)].role != SL_ROLE_NONE;
    if (sl_lease_has_member_failed(e, id))
        return false;
    return has_role || group->report.owner_id == id || sl_voter_knows_as_active(e, id, &group->ids);
}

void sl_retirement_update(struct sl_engine *e, struct sl_group *group, struct sl_lease_due *due)
{
    if (group->part >= SL_PART_RETIRING)
        advance(e, group, due);
    uint64_t active = 0;
    for (uint64_t left = group->config->retiring; left != 0; left &= left - 1) {
        const uint32_t i = (uint32_t)__builtin_ctzll(left);
        active |= (uint64_t)sl_group_has_active_candidate(e, group, i) << i;
    }
    __atomic_store_n(&group->report.retiring, active, __ATOMIC_RELAXED);
    if (group->config->retiring != 0)
        due->update_ns = SL_MIN(due->update_ns, e->lease->now_ns + e->lease->duration_ns / 4);
}
