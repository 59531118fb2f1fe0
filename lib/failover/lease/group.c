/* SPDX-License-Identifier: BSD-3-Clause */
/* The questions and steps that the other files share. Engine thread only. */
#include "lib/failover/lease/lease_private.h"
#include "lib/gossip/detect/suspicion.h"

/*
 * Use twice max_pause. A lease is renewed after 25% of its duration and is usable for 80%, so an
 * owner survives a pause of 55% of the duration. The 300 ms minimum adds a margin.
 */
uint64_t sl_ownership_default_lease_ns(uint64_t max_pause_ns)
{
    const uint64_t twice_ns = 2 * max_pause_ns / SL_MILLISECOND_NS * SL_MILLISECOND_NS;
    return SL_MIN(SL_MAX(twice_ns, 300 * SL_MILLISECOND_NS), SL_FAILOVER_LEASE_NS_MAX);
}

uint64_t sl_lease_duration_ns(const struct sl_config *config)
{
    const uint64_t duration_ns = config->failover->lease_duration_ns;
    return duration_ns != 0 ? duration_ns : sl_ownership_default_lease_ns(config->max_pause_ns);
}

bool sl_group_candidate_outranks(const struct sl_group *group, uint32_t candidate, uint32_t than)
{
    const struct sl_group_candidate *a = &group->config->candidates[candidate];
    const struct sl_group_candidate *b = &group->config->candidates[than];
    return a->priority != b->priority ? a->priority > b->priority : strcmp(a->name, b->name) < 0;
}

enum sl_fitness sl_group_fitness(const struct sl_lease *lease, const struct sl_group *group,
                                 uint32_t i)
{
    if (i == group->self)
        return group->fitness;
    const struct sl_standing last = group->contenders[i]->standings[group - lease->groups];
    /* A candidate that was ineligible may have recovered since, but is then held down. */
    return last.role == SL_ROLE_NONE ? SL_FITNESS_HELD_DOWN : last.fitness;
}

/* A retiring candidate comes after all others that work, but before those that are impaired. */
static uint32_t rank_fitness(const struct sl_lease *lease, const struct sl_group *group, uint32_t i)
{
    const uint32_t fitness = sl_group_fitness(lease, group, i);
    return group->config->retiring >> i & 1 ? 2 * SL_MAX(fitness, SL_FITNESS_HELD_DOWN) + 1
                                            : 2 * fitness;
}

bool sl_group_prefers(const struct sl_lease *lease, const struct sl_group *group, uint32_t a,
                      uint32_t b)
{
    const uint32_t of_a = rank_fitness(lease, group, a), of_b = rank_fitness(lease, group, b);
    return of_a != of_b ? of_a < of_b : sl_group_candidate_outranks(group, a, b);
}

bool sl_lease_has_member_failed(const struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, id, &word);
    if (slot == SL_SLOT_NONE || !sl_word_is_live(word))
        return true;
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    return suspicion != NULL && e->config.stalled_process_timeout_ns != 0 &&
           e->now_ns >= suspicion->started_ns + e->config.suspicion_min_ns;
}

/*
 * The membership view is used only to stagger the candidates' attempts, so mutual exclusion does
 * not depend on it. If the view is outdated, two candidates try at once or one waits too long.
 */
void sl_group_schedule_attempt(struct sl_engine *e, struct sl_group *group)
{
    const struct sl_lease *lease = e->lease;
    uint32_t rank = 0;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        rank += sl_group_prefers(lease, group, i, group->self) &&
                group->candidates[i] != group->last_owner_id &&
                sl_lease_is_member_up(e, group->candidates[i]) &&
                !sl_lease_has_member_failed(e, group->candidates[i]);
    }
    sl_group_enter(group, SL_GROUP_SCHEDULED,
                   SL_MAX(lease->now_ns, group->due_ns) + rank * lease->step_ns);
}

uint32_t sl_group_find_blocker(const struct sl_engine *e, const struct sl_group *group)
{
    if (e->phase >= SL_PHASE_LEAVING ||
        (sl_lease_is_stopping(e->lease) && e->lease->drain.phase == SL_DRAIN_RELEASED))
        return SL_GROUP_REASON_LEAVING;
    if (e->is_revoked)
        return SL_GROUP_REASON_REVOKED;
    if (sl_engine_slot_is_cert_expired(e, e->self_slot))
        return SL_GROUP_REASON_CERT_EXPIRED;
    if (e->join_state == SL_JOIN_NAME_IN_USE)
        return SL_GROUP_REASON_NAME_CONFLICT;
    /*
     * Ignore UNHEALTHY, which outlasts the failure of a flapping check. The host sets a blocker
     * instead.
     */
    if (e->services[e->self_slot] == SL_SERVICE_DRAINING ||
        e->services[e->self_slot] == SL_SERVICE_MAINTENANCE ||
        e->lease->drain.phase == SL_DRAIN_RELEASED)
        return SL_GROUP_REASON_NOT_SERVING;
    if ((group->blockers & ~SL_LEASE_IMPAIRMENTS) != 0)
        return (uint32_t)__builtin_ctz(group->blockers & ~SL_LEASE_IMPAIRMENTS);
    if (sl_tracking_is_deaf(e->lease, group))
        return SL_GROUP_BLOCKER_NO_GATEWAY;
    return SL_LEASE_ELIGIBLE;
}

void sl_group_start_acquire(struct sl_lease *lease, struct sl_group *group)
{
    if (!sl_group_is_wanted(group))
        group->first_number = lease->number + 1;
    lease->must_send_ask = true;
    group->wanted_number = lease->number;
    group->wanted_ns = lease->now_ns;
    group->was_elected = false;
    sl_group_enter(group, SL_GROUP_ACQUIRING, lease->now_ns + SL_LEASE_SENDS * lease->step_ns);
}

void sl_lease_read_clock(struct sl_lease *lease)
{
    lease->now_ns = lease->config->read_clock(lease->config->context);
}

bool sl_lease_begin_command(struct sl_engine *e, uint64_t now_ns)
{
    if (e->lease == NULL)
        return false;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    sl_lease_read_clock(e->lease);
    return true;
}

bool sl_drain_is_voter_away(const struct sl_engine *e)
{
    const struct sl_lease *lease = e->lease;
    if (sl_lease_is_stopping(lease) || e->services[e->self_slot] == SL_SERVICE_MAINTENANCE)
        return true;
    return lease->now_ns < lease->vote_table.ready_ns ||
           (sl_drain_is_pending(lease) && lease->drain.withdraws_vote);
}

void sl_group_set_deadline(struct sl_lease *lease, struct sl_group *group, uint64_t until_ns)
{
    __atomic_store_n(&group->until_ns, until_ns, __ATOMIC_RELEASE);
    if (lease->config->set_deadline != NULL)
        lease->config->set_deadline(lease->config->context, sl_lease_group_index(lease, group),
                                    until_ns);
}

void sl_group_extend_fence(struct sl_lease *lease, struct sl_group *group, uint64_t until_ns,
                           enum sl_group_reason reason)
{
    if (until_ns > group->until_ns)
        sl_group_set_deadline(lease, group, until_ns);
    sl_lease_publish_owner_reason(group, reason);
    group->was_elected |= reason == SL_GROUP_REASON_MAJORITY;
}

void sl_group_announce(struct sl_engine *e, struct sl_group *group)
{
    group->probe.rival_claims = 0;
    sl_group_set_deadline(e->lease, group, group->until_ns);
}

void sl_group_reemit_acquired(struct sl_engine *e, struct sl_group *group)
{
    if (group->state != SL_GROUP_OWNER)
        return;
    sl_group_announce(e, group);
    sl_group_emit_event(e, group, SL_EVENT_GROUP_ACQUIRED, e->self_id,
                        (uint32_t)group->report.reason);
}
