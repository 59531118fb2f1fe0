/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A second layer of mutual exclusion. Quorums intersect only if candidates use the same voter list,
 * and require_quorum = no needs no quorum. A candidate therefore also sends its ASKs to the other
 * candidates (its contenders), whose GRANTs report their role in each group. A role can forbid
 * serving but never authorizes it.
 */
#include "lib/failover/lease/lease_private.h"

#define LONG_AGO_NS 1

/* ---- Reporting this node's roles ---- */

static enum sl_role local_role(const struct sl_engine *e, const struct sl_group *group)
{
    const struct sl_lease *lease = e->lease;
    if (group->until_ns > lease->now_ns && group->report.reason == SL_GROUP_REASON_MAJORITY)
        return SL_ROLE_ELECTED;
    if (group->until_ns > lease->now_ns)
        return group->was_elected ? SL_ROLE_SERVES_AFTER_QUORUM_LOSS : SL_ROLE_SERVES;
    if (sl_group_is_wanted(group))
        return SL_ROLE_WANTS;
    if (lease->now_ns - lease->started_ns < lease->duration_ns && group->last_term == 0)
        return SL_ROLE_STARTING;
    const bool can_serve = sl_group_find_blocker(e, group) == SL_LEASE_ELIGIBLE &&
                           !sl_drain_is_pending(lease) && group->could_take_over;
    return can_serve ? SL_ROLE_STANDBY : SL_ROLE_NONE;
}

static bool is_confirmed(const struct sl_lease *lease, const struct sl_group *group)
{
    return lease->is_confirmed == NULL ||
           lease->is_confirmed(lease->config->context, sl_lease_group_index(lease, group));
}

void sl_contenders_write_roles(const struct sl_engine *e, const struct sl_requester *requester,
                               struct sl_grant *grant)
{
    const struct sl_lease *lease = e->lease;
    SL_FOR_EACH_GROUP (group, lease) {
        const enum sl_role role =
            group->self == SL_LEASE_NO_CANDIDATE ? SL_ROLE_NONE : local_role(e, group);
        if (role == SL_ROLE_NONE)
            continue;
        const bool has_caveat = role == SL_ROLE_STANDBY
                                    ? sl_group_needs_vote_of(lease, group, requester->id)
                                    : role >= SL_ROLE_SERVES && !is_confirmed(lease, group);
        const bool is_successor =
            group->is_successor &&
            sl_group_candidate_index(group, requester->id) != SL_LEASE_NO_CANDIDATE;
        for (uint32_t position = 0; position < requester->count; position++) {
            const struct sl_group_id *id =
                &lease->vote_table.all[requester->vote_indexes[position]].group_id;
            if (!sl_identity_overlaps(&group->ids, id))
                continue;
            const enum sl_fitness fitness =
                sl_identity_covers(&group->ids, id) ? group->fitness : SL_FITNESS_OTHER_ADDRESS;
            if (role > grant->standings[position].role)
                grant->standings[position] =
                    (struct sl_standing){role & 7, fitness & 7, has_caveat, is_successor};
            grant->role_count = (uint8_t)SL_MAX(grant->role_count, position + 1);
        }
    }
}

/* ---- Tracking contenders ---- */

struct sl_contender *sl_contenders_find(struct sl_lease *lease, uint64_t id)
{
    for (uint32_t i = 0; i < lease->contender_count; i++) {
        if (lease->contenders[i].id == id)
            return &lease->contenders[i];
    }
    return NULL;
}

static bool is_contender(const struct sl_lease *lease, uint64_t id)
{
    bool is_named = false;
    SL_FOR_EACH_GROUP (group, lease)
        is_named |= group->part != SL_PART_NONE &&
                    sl_group_candidate_index(group, id) != SL_LEASE_NO_CANDIDATE;
    return is_named;
}

/* A node that has retired keeps its contenders, so that they learn of it from its ASKs. */
void sl_contenders_relink(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    for (uint32_t i = lease->contender_count; i-- > 0;) {
        if (!is_contender(lease, lease->contenders[i].id))
            lease->contenders[i] = lease->contenders[--lease->contender_count];
    }
    SL_FOR_EACH_GROUP (group, lease) {
        memset(group->contenders, 0, sizeof(group->contenders));
        for (uint32_t i = 0; group->part != SL_PART_NONE && i < group->config->candidate_count;
             i++) {
            const uint64_t id = group->candidates[i];
            if (id != e->self_id && sl_contenders_find(lease, id) == NULL)
                lease->contenders[lease->contender_count++] = (struct sl_contender){.id = id};
            group->contenders[i] = sl_contenders_find(lease, id);
        }
    }
}

/*
 * Record whether another candidate uses this node's voter list. A match counts only after one lease
 * duration, because a lease that it obtained under its previous list can last that long, even after
 * a crash.
 */
static void record_voter_list_match(const struct sl_lease *lease, struct sl_contender *contender,
                                    bool is_same)
{
    if (!is_same)
        contender->same_list_ns = 0;
    else if (contender->same_list_ns == 0)
        contender->same_list_ns = lease->now_ns + lease->duration_ns;
}

void sl_contenders_await_replies(struct sl_lease *lease)
{
    for (uint32_t i = 0; i < lease->contender_count; i++) {
        if (lease->contenders[i].silent_ns == 0)
            lease->contenders[i].silent_ns = lease->now_ns;
    }
    SL_FOR_EACH_GROUP (group, lease) {
        for (uint32_t i = 0; i < group->config->candidate_count; i++) {
            if (group->unreported_ns[i] == 0)
                group->unreported_ns[i] = lease->now_ns;
        }
    }
}

/* The next run of a contender that has departed inherits no lease, so its start delays nobody. */
void sl_contenders_handle_roles(struct sl_engine *e, const struct sl_contender *contender)
{
    struct sl_lease *lease = e->lease;
    const bool has_departed = sl_contender_has_departed(e, contender);
    SL_FOR_EACH_GROUP (group, lease) {
        const uint32_t i = sl_group_candidate_index(group, contender->id);
        if (i == SL_LEASE_NO_CANDIDATE)
            continue;
        if (has_departed)
            group->unreported_ns[i] = LONG_AGO_NS;
        else if (contender->standings[group - lease->groups].role != SL_ROLE_STARTING)
            group->unreported_ns[i] = 0;
    }
}

void sl_contender_handle_grant(const struct sl_lease *lease, struct sl_contender *contender,
                               const struct sl_grant *grant)
{
    const uint64_t ask_sent_ns = lease->sent_ns[grant->number % SL_LEASE_ASKS];
    if (ask_sent_ns < contender->ask_sent_ns ||
        (ask_sent_ns == contender->ask_sent_ns &&
         !sl_lease_is_number_newer(grant->number, contender->number)))
        return;
    contender->silent_ns = 0;
    record_voter_list_match(lease, contender, (grant->flags & SL_GRANT_SAME_LIST) != 0);
    contender->lacks_groups = (grant->flags & SL_GRANT_SEND_GROUPS) != 0;
    if (contender->lacks_groups)
        return;
    contender->ask_sent_ns = ask_sent_ns;
    contender->number = grant->number;
    /* Limit the sample, because a pause inflates it. */
    contender->round_trip_ns = SL_MIN(lease->now_ns - ask_sent_ns, lease->duration_ns / 2);
    memcpy(contender->standings, grant->standings, sizeof(contender->standings));
}

/*
 * If the vote request (ASK) shows that its sender has restarted, check again which voter list it
 * uses. If it was silent, query its roles at once, because its consent is needed again.
 */
void sl_contenders_handle_vote_request(struct sl_engine *e, uint64_t id, const struct sl_ask *ask)
{
    struct sl_lease *lease = e->lease;
    struct sl_contender *contender = sl_contenders_find(lease, id);
    if (contender == NULL)
        return;
    sl_contender_record_intent(e, contender, ask->intent);
    lease->highest_term = SL_MAX(lease->highest_term, sl_term_if_plausible(e, ask->term));
    contender->ask_rx_ns = lease->now_ns;
    if (contender->instance_id == ask->instance_id)
        return;
    contender->instance_id = ask->instance_id;
    lease->must_send_ask |= sl_contender_is_silent_for(lease, contender, lease->duration_ns / 4);
    contender->silent_ns = 0;
    contender->lacks_groups = true;
    record_voter_list_match(lease, contender, ask->voters_hash == lease->voters_hash);
    /* Decide again whether this node could take over, before it answers an invitation. */
    sl_timer_set(&e->timers, &lease->timer, e->now_ns);
}

/* ---- Evaluation ---- */

/*
 * Return the contender's role in the group, or SL_ROLE_NONE if it has departed, or its reply is
 * older than the lease validity period.
 */
static enum sl_role contender_role(const struct sl_engine *e, const struct sl_contender *contender,
                                   const struct sl_group *group)
{
    return sl_contender_has_replied(e->lease, contender) && !sl_contender_has_departed(e, contender)
               ? contender->standings[group - e->lease->groups].role
               : SL_ROLE_NONE;
}

uint32_t sl_contenders_find_ineligible(const struct sl_engine *e, const struct sl_group *group)
{
    uint32_t ineligible = (uint32_t)(local_role(e, group) == SL_ROLE_NONE) << group->self;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        const struct sl_contender *other = group->contenders[i];
        if (other != NULL && other->ask_sent_ns != 0 &&
            other->ask_sent_ns >= group->move.started_ns &&
            other->standings[group - e->lease->groups].role == SL_ROLE_NONE)
            ineligible |= 1u << i;
    }
    return ineligible;
}

static bool has_same_list(const struct sl_lease *lease, const struct sl_contender *contender)
{
    return contender->same_list_ns != 0 && lease->now_ns >= contender->same_list_ns;
}

/*
 * Return true if the lease that the candidate may have had when it last reported a role has ended.
 * A restart delays the takeover no longer than silence does, or a candidate that keeps crashing
 * would block it. With the same list, the wait ends when that report, one renewal older, expires.
 */
static bool has_last_lease_ended(const struct sl_lease *lease, const struct sl_group *group,
                                 uint32_t i)
{
    const uint64_t wait_ns = has_same_list(lease, group->contenders[i])
                                 ? sl_lease_validity_ns(lease) - lease->duration_ns / 4
                                 : lease->duration_ns;
    if (group->unreported_ns[i] == LONG_AGO_NS)
        return true;
    return group->unreported_ns[i] != 0 && lease->now_ns - group->unreported_ns[i] >= wait_ns &&
           lease->now_ns >= lease->started_ns + SL_LEASE_WAIT_NS;
}

/*
 * Return true if this node needs another candidate's consent to acquire the group, because votes
 * alone cannot exclude that candidate. With the same voter list, that is so only if the quorum is
 * optional and the candidate has replied recently. With a different or unknown list, it is so while
 * the candidate replies or may still have a lease. A node that resumes has never consented itself.
 */
static bool may_compete_for_group(const struct sl_lease *lease, const struct sl_group *group,
                                  uint32_t i)
{
    const struct sl_contender *contender = group->contenders[i];
    if (contender == NULL || group->is_resuming)
        return false;
    if (has_same_list(lease, contender))
        return group->config->quorum == SL_QUORUM_OPTIONAL &&
               lease->now_ns < contender->ask_sent_ns + sl_lease_validity_ns(lease);
    return sl_contender_has_replied(lease, contender) || !has_last_lease_ended(lease, group, i);
}

static bool withholds_consent(const struct sl_lease *lease, const struct sl_group *group,
                              uint32_t i)
{
    const enum sl_role role = group->contenders[i]->standings[group - lease->groups].role;
    return role == SL_ROLE_STARTING ? !has_last_lease_ended(lease, group, i)
                                    : role >= SL_ROLE_WANTS;
}

/*
 * Return true if the contender replied, to an ASK of the current attempt, that it does not want the
 * group. Each candidate declares its intent before querying the other, so at least one of them sees
 * a conflict (as in Dekker's algorithm).
 */
static bool has_declined_group(const struct sl_lease *lease, const struct sl_group *group,
                               uint32_t i)
{
    return sl_contender_has_replied_to_attempt(group->contenders[i], group) &&
           !withholds_consent(lease, group, i);
}

/*
 * Return true if another owner wins against this one. One with a majority does, then the one with
 * more sets in its table, then the higher role. Ties go to the lower ID, because the two nodes may
 * be configured with different priorities.
 */
static bool loses_to(const struct sl_engine *e, const struct sl_group *group, uint64_t rival_id,
                     enum sl_role role)
{
    const enum sl_role own = local_role(e, group);
    const enum sl_precedence precedence = SL_MAX(own, role) == SL_ROLE_ELECTED
                                              ? SL_PRECEDENCE_EQUAL
                                              : sl_copies_compare_rival(e, group, rival_id);
    if (precedence != SL_PRECEDENCE_EQUAL)
        return precedence == SL_PRECEDENCE_RIVAL;
    return role != own ? role > own : rival_id < e->self_id;
}

/*
 * If the contender serves the group, record it as the owner and decide whether this node must stop.
 */
static void check_competing_owner(const struct sl_engine *e, const struct sl_contender *contender,
                                  const struct sl_group *group, struct sl_contention *out)
{
    const enum sl_role role = contender_role(e, contender, group);
    if (role < SL_ROLE_SERVES)
        return;
    out->owner_id = contender->id;
    out->owner_ns = contender->ask_sent_ns + sl_lease_validity_ns(e->lease);
    out->may_begin = false;
    out->must_stop |=
        contender->ask_sent_ns > group->wanted_ns && loses_to(e, group, contender->id, role);
}

bool sl_contenders_is_served(const struct sl_engine *e, const struct sl_group *group)
{
    const struct sl_lease *lease = e->lease;
    if (group->state == SL_GROUP_OWNER)
        return is_confirmed(lease, group) && group->fitness < SL_FITNESS_NO_ADDRESS;
    if (group->report.owner == SL_LEASE_NO_CANDIDATE)
        return false;
    const struct sl_contender *owner = group->contenders[group->report.owner];
    /*
     * An owner that reports no role counts as serving unless it also fails to answer pings. One
     * that can only send keeps its votes, but answers neither ASKs nor pings.
     */
    if (contender_role(e, owner, group) < SL_ROLE_SERVES)
        return owner == NULL || !group->probe.is_unanswered;
    const struct sl_standing standing = owner->standings[group - lease->groups];
    return !sl_standing_is_unconfirmed(standing) && standing.fitness < SL_FITNESS_NO_ADDRESS;
}

struct sl_contention sl_contenders_evaluate(const struct sl_engine *e, const struct sl_group *group)
{
    const struct sl_lease *lease = e->lease;
    struct sl_contention out = {.may_begin = true};
    bool is_wanted = false;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        const struct sl_contender *contender = group->contenders[i];
        const enum sl_role role = contender_role(e, contender, group);
        if (role == SL_ROLE_STANDBY &&
            (out.standbys++ == 0 || sl_group_prefers(lease, group, i, out.best_standby)))
            out.best_standby = i;
        out.responsive |= (uint32_t)(role != SL_ROLE_NONE) << i;
        check_competing_owner(e, contender, group, &out);
        if (contender != NULL &&
            sl_contender_is_silent_for(lease, contender, lease->duration_ns / 2)) {
            out.has_lost_contact = true;
            out.has_deaf_contender |= lease->now_ns < contender->ask_rx_ns + lease->duration_ns / 2;
        }
        if (sl_contender_has_departed(e, contender) || !may_compete_for_group(lease, group, i))
            continue;
        out.is_contested = true;
        out.may_begin &= has_declined_group(lease, group, i);
        out.is_silent |= sl_contender_is_silent_for(lease, contender, lease->duration_ns / 4);
        out.awaits_consent |= out.is_silent || contender->ask_sent_ns == 0 ||
                              contender->lacks_groups || sl_contender_has_left(e, contender) ||
                              (role == SL_ROLE_STARTING && withholds_consent(lease, group, i));
        is_wanted |= role == SL_ROLE_WANTS;
        out.round_trip_ns = SL_MAX(out.round_trip_ns, contender->round_trip_ns);
    }
    /* Without an owner, a contender that wants the group merely competes for it. */
    out.awaits_consent |= is_wanted && out.owner_id != 0;
    return out;
}
