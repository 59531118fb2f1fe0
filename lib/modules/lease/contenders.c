/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A second layer of mutual exclusion. Quorums intersect only if candidates use the same voter list,
 * and require_quorum = no needs no quorum. A candidate therefore also sends its ASKs to the other
 * candidates (its contenders), whose GRANTs report their role in each group. A role can forbid
 * serving but never authorizes it.
 */
#include "lib/modules/lease/lease_private.h"

/* ---- Reporting this node's roles ---- */

static enum sl_role local_role(const struct sl_engine *e, const struct sl_group *g)
{
    const struct sl_lease *l = e->lease;
    if (g->until_ns > l->now_ns && g->report.reason == SL_OWNER_MAJORITY)
        return SL_ROLE_ELECTED;
    if (g->until_ns > l->now_ns)
        return g->was_elected ? SL_ROLE_SERVES_ON : SL_ROLE_SERVES;
    /*
     * Also report WANTS just after startup, because this host may still be serving under the lease
     * of a previous instance that crashed.
     */
    if (g->is_wanted || l->now_ns - l->started_ns < l->duration_ns)
        return SL_ROLE_WANTS;
    const bool can_serve = sl_group_blocker(e, g) == SL_LEASE_ELIGIBLE && !sl_drain_is_pending(l) &&
                           (g->config->quorum == SL_QUORUM_OPTIONAL || !sl_lease_is_isolated(l));
    return can_serve ? SL_ROLE_STANDBY : SL_ROLE_NONE;
}

void sl_contenders_write_roles(const struct sl_engine *e, const struct sl_requester *requester,
                               struct sl_grant *grant)
{
    const struct sl_lease *l = e->lease;
    for (const struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        const enum sl_role role = g->self == SL_LEASE_NOBODY ? SL_ROLE_NONE : local_role(e, g);
        const bool is_unconfirmed =
            role >= SL_ROLE_SERVES && l->is_confirmed != NULL &&
            !l->is_confirmed(l->config->context, sl_lease_group_index(l, g));
        for (uint32_t position = 0; role != SL_ROLE_NONE && position < requester->count;
             position++) {
            if (!sl_group_ids_overlap(
                    &g->id, &l->vote_table.all[requester->vote_indexes[position]].group_id))
                continue;
            if (sl_group_is_impaired(g))
                sl_group_bits_add(&grant->impaired, position);
            if (is_unconfirmed)
                sl_group_bits_add(&grant->unconfirmed, position);
            grant->roles[position] = (uint8_t)sl_lease_max(grant->roles[position], role);
            grant->role_count = (uint8_t)sl_lease_max(grant->role_count, position + 1);
        }
    }
}

/* ---- Tracking contenders ---- */

struct sl_contender *sl_contenders_find(struct sl_lease *l, uint64_t id)
{
    for (uint32_t i = 0; i < l->contender_count; i++) {
        if (l->contenders[i].id == id)
            return &l->contenders[i];
    }
    return NULL;
}

void sl_contenders_add(struct sl_lease *l, struct sl_group *g)
{
    for (uint32_t i = 0; g->self != SL_LEASE_NOBODY && i < g->config->candidate_count; i++) {
        if (i == g->self)
            continue;
        if (sl_contenders_find(l, g->candidates[i]) == NULL)
            l->contenders[l->contender_count++].id = g->candidates[i];
        g->contenders[i] = sl_contenders_find(l, g->candidates[i]);
    }
}

/*
 * Record whether another candidate uses this node's voter list. A match counts only after one lease
 * duration, because a lease that it obtained under its previous list can last that long, even after
 * a crash.
 */
static void record_voter_list_match(const struct sl_lease *l, struct sl_contender *r, bool is_same)
{
    if (!is_same)
        r->same_list_ns = 0;
    else if (r->same_list_ns == 0)
        r->same_list_ns = l->now_ns + l->duration_ns;
}

void sl_contender_handle_grant(const struct sl_lease *l, struct sl_contender *r,
                               const struct sl_grant *grant)
{
    const uint64_t ask_sent_ns = l->sent_ns[grant->number % SL_LEASE_ASKS];
    if (ask_sent_ns < r->ask_sent_ns ||
        (ask_sent_ns == r->ask_sent_ns && !sl_lease_is_number_newer(grant->number, r->number)))
        return;
    r->silent_ns = 0;
    record_voter_list_match(l, r, (grant->flags & SL_GRANT_SAME_LIST) != 0);
    r->lacks_groups = (grant->flags & SL_GRANT_SEND_GROUPS) != 0;
    if (r->lacks_groups)
        return;
    r->ask_sent_ns = ask_sent_ns;
    r->number = grant->number;
    r->round_trip_ns = l->now_ns - ask_sent_ns;
    memcpy(r->roles, grant->roles, sizeof(r->roles));
    r->unconfirmed = grant->unconfirmed;
    r->impaired = grant->impaired;
}

/* If the ASK shows that its sender has restarted, check again which voter list it uses. */
void sl_contenders_handle_ask(struct sl_lease *l, uint64_t id, const struct sl_ask *ask)
{
    struct sl_contender *r = sl_contenders_find(l, id);
    if (r == NULL || r->instance_id == ask->instance_id)
        return;
    r->instance_id = ask->instance_id;
    r->silent_ns = 0;
    record_voter_list_match(l, r, ask->voters_hash == l->voters_hash);
}

/* ---- Evaluation ---- */

/*
 * Return the contender's role in the group, or SL_ROLE_NONE if its reply is older than the lease
 * validity period.
 */
static enum sl_role contender_role(const struct sl_lease *l, const struct sl_contender *r,
                                   const struct sl_group *g)
{
    const bool is_current =
        r != NULL && r->ask_sent_ns != 0 && l->now_ns < r->ask_sent_ns + sl_lease_validity_ns(l);
    return is_current ? (enum sl_role)r->roles[sl_lease_group_index(l, g)] : SL_ROLE_NONE;
}

/*
 * Return true if the contender could acquire the group without any voter in this node's majority.
 * One with a different or unknown voter list counts until it has been silent for a full lease
 * duration. Silence is ignored just after startup, when it may not be reachable yet.
 */
static bool may_compete(const struct sl_lease *l, const struct sl_contender *r,
                        const struct sl_group *g)
{
    if (r == NULL)
        return false;
    if (r->same_list_ns != 0 && l->now_ns >= r->same_list_ns)
        return g->config->quorum == SL_QUORUM_OPTIONAL &&
               l->now_ns < r->ask_sent_ns + sl_lease_validity_ns(l);
    return r->silent_ns == 0 || l->now_ns < r->silent_ns + l->duration_ns ||
           l->now_ns < l->started_ns + SL_LEASE_WAIT_NS;
}

/*
 * Return true if the contender replied, to an ASK of the current attempt, that it does not want the
 * group. Each candidate declares its intent before querying the other, so at least one of them sees
 * a conflict (as in Dekker's algorithm).
 */
static bool has_consented(const struct sl_lease *l, const struct sl_contender *r,
                          const struct sl_group *g)
{
    return r->ask_sent_ns != 0 && r->ask_sent_ns >= g->wanted_ns &&
           sl_lease_is_number_newer(r->number, g->wanted_number) &&
           r->roles[sl_lease_group_index(l, g)] < SL_ROLE_WANTS;
}

/*
 * If the contender serves the group, record it as the owner and decide whether this node must stop.
 * The higher role wins. Ties go to the lower ID, because the two nodes may be configured with
 * different priorities.
 */
static void check_competing_owner(const struct sl_engine *e, const struct sl_contender *r,
                                  const struct sl_group *g, struct sl_contention *out)
{
    const enum sl_role role = contender_role(e->lease, r, g);
    if (role < SL_ROLE_SERVES)
        return;
    const enum sl_role own = local_role(e, g);
    out->owner_id = r->id;
    out->owner_ns = r->ask_sent_ns + sl_lease_validity_ns(e->lease);
    out->may_begin = false;
    out->must_stop |=
        r->ask_sent_ns > g->wanted_ns && (role != own ? role > own : r->id < e->self_id);
}

struct sl_contention sl_contenders_evaluate(const struct sl_engine *e, const struct sl_group *g)
{
    const struct sl_lease *l = e->lease;
    struct sl_contention out = {.may_begin = true};
    for (uint32_t i = 0; i < g->config->candidate_count; i++) {
        const struct sl_contender *r = g->contenders[i];
        out.standbys += contender_role(l, r, g) == SL_ROLE_STANDBY;
        out.responsive |= (uint32_t)(contender_role(l, r, g) != SL_ROLE_NONE) << i;
        check_competing_owner(e, r, g, &out);
        if (!may_compete(l, r, g))
            continue;
        out.is_contested = true;
        out.may_begin &= has_consented(l, r, g);
        out.is_silent |= r->silent_ns != 0 && l->now_ns - r->silent_ns > l->duration_ns / 4;
        out.round_trip_ns = sl_lease_max(out.round_trip_ns, r->round_trip_ns);
    }
    /* Also check the other voters, whose own configuration may list them as candidates. */
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++) {
        if (sl_group_candidate_index(g, v->id) == SL_LEASE_NOBODY)
            check_competing_owner(e, &v->as_contender, g, &out);
    }
    return out;
}
