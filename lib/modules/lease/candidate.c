/* SPDX-License-Identifier: BSD-3-Clause */
/* What a candidate does about one group: it stands by, tries to get the group, or serves it. Only
 * count_lease() opens the gate. */
#include "lib/modules/lease/lease_private.h"

static void lower(uint64_t *due_ns, uint64_t at_ns)
{
    *due_ns = sl_lease_least(*due_ns, at_ns);
}

/* ---- prefer = any ---- */

/* May this node serve without a majority? A node that has just started may not know its witnesses'
 * addresses yet. */
static bool is_unopposed(const struct sl_lease *l, const struct sl_group *g,
                         const struct sl_votes *votes)
{
    if (g->config->prefer != SL_PREFER_ANY || l->now_ns - l->started_ns < SL_LEASE_WAIT_NS)
        return false;
    if (votes->answers == 0)
        return sl_lease_is_cut_off(l);
    return votes->rival_votes == 0 && votes->free > 0 &&
           (l->short_ns == 0 || sl_lease_has_been_short(l, SL_LEASE_SENDS * l->step_ns));
}

/* After a cut, an owner without a majority yields to one that has it, or to a better one. */
static bool must_yield(const struct sl_lease *l, const struct sl_group *g,
                       const struct sl_votes *votes)
{
    const uint32_t rival = sl_group_candidate(g, votes->rival_id);
    return votes->rival_votes >= sl_lease_majority(l) ||
           (rival != SL_LEASE_NOBODY && sl_group_is_better(g, rival, g->self));
}

/* The deadline still follows the ASKs, so that the gate closes if this node hangs. */
static void serve_on(struct sl_engine *e, struct sl_group *g, enum sl_owner_why why)
{
    sl_group_serve(e, g, sl_lease_asked_ns(e->lease) + sl_lease_length_ns(e->lease), why);
}

/* ---- this node wants the group ---- */

/* The random rest keeps two candidates that split the votes from splitting them again. */
static void give_votes_back(struct sl_engine *e, struct sl_group *g)
{
    struct sl_lease *l = e->lease;
    sl_group_give(e, g, SL_OWNER_OTHER);
    g->rest_ns = l->now_ns + l->step_ns + sl_random_next(&e->random) % (2 * l->step_ns);
}

static void count_lease(struct sl_engine *e, struct sl_group *g, const struct sl_votes *votes)
{
    struct sl_lease *l = e->lease;
    uint32_t promises;
    const uint64_t promised_ns = sl_voters_promised_ns(l, sl_lease_index(l, g), &promises);
    /* The gate has closed by itself, and the host must learn that even if the lease goes on. */
    if (g->until_ns != 0 && g->until_ns <= l->now_ns) {
        sl_group_close(e, g, SL_OWNER_EXPIRED);
        sl_group_want(l, g);
    }
    const bool serves_anyway = g->until_ns != 0 && g->config->prefer == SL_PREFER_ANY;
    const bool is_over = g->until_ns == 0 && l->now_ns >= g->try_end_ns;
    const bool has_asked = l->now_ns - sl_lease_asked_ns(l) < sl_lease_length_ns(l);
    if (promised_ns > l->now_ns && serves_anyway)
        serve_on(e, g, SL_OWNER_MAJORITY);
    else if (promised_ns > l->now_ns)
        sl_group_serve(e, g, promised_ns, SL_OWNER_MAJORITY);
    else if (serves_anyway ? !must_yield(l, g, votes)
                           : is_over && has_asked && is_unopposed(l, g, votes))
        serve_on(e, g, SL_OWNER_UNOPPOSED);
    else if (serves_anyway || is_over)
        give_votes_back(e, g);
    if (g->until_ns != 0)
        sl_report_owner(e, g, e->self_id, promises, g->until_ns);
}

/* ---- this node does not serve the group ---- */

static bool is_list_refused(const struct sl_lease *l)
{
    bool is_refused = false;
    for (uint32_t i = 0; i < l->voter_count; i++)
        is_refused |= l->voters[i].refuses_list;
    return is_refused;
}

/* Reports another owner, and returns why this node does not serve. While answers are on their way,
 * or one of them was lost, the last owner stays. */
static enum sl_owner_why observe(struct sl_engine *e, struct sl_group *g,
                                 const struct sl_votes *votes)
{
    const struct sl_lease *l = e->lease;
    const uint32_t majority = sl_lease_majority(l);
    const uint64_t known_id = g->report.owner_id;
    const bool is_short = sl_lease_is_cut_off(l);
    const uint32_t least = g->config->prefer == SL_PREFER_ANY && !g->is_wanted ? 1 : majority;
    const uint32_t possible =
        l->voter_count - votes->answers + (votes->rival_id == known_id ? votes->rival_votes : 0);
    if (votes->rival_votes >= least) {
        sl_report_owner(e, g, votes->rival_id, votes->rival_votes, votes->rival_ns);
        return SL_OWNER_OTHER;
    }
    if (!is_short && known_id != 0 && possible >= majority)
        return SL_OWNER_OTHER;
    sl_report_owner(e, g, 0, 0, 0);
    if (is_short)
        return is_list_refused(l) ? SL_OWNER_OTHER_LIST : SL_OWNER_NO_MAJORITY;
    return votes->answers - votes->free >= majority ? SL_OWNER_WAITING : SL_OWNER_ASKING;
}

static void take_back(struct sl_lease *l, struct sl_group *g)
{
    const struct sl_owner_candidate *all = g->config->candidates;
    const uint32_t owner = (uint32_t)g->report.owner;
    if (g->config->take_back_ns == 0 || l->now_ns < g->take_back_ns || l->short_ns != 0 ||
        owner == SL_LEASE_NOBODY || all[owner].priority >= all[g->self].priority)
        return;
    g->take_back_ns = l->now_ns + l->promise_ns;
    sl_handover_note(l, g, SL_HANDOVER_REQUEST, owner);
}

/* Old answers may show the group free when the witnesses are gone. Each group would then be tried
 * again and again, each time with ASKs of its own. */
static void stand_by(struct sl_engine *e, struct sl_group *g, const struct sl_votes *votes)
{
    struct sl_lease *l = e->lease;
    const bool is_free = votes->free >= sl_lease_majority(l) && !sl_asking_is_unanswered(l);
    if (g->try_ns == 0 && (is_free || is_unopposed(l, g, votes)))
        sl_group_plan_try(e, g);
    if (g->try_ns != 0 && g->try_ns <= l->now_ns)
        sl_group_want(l, g);
    else
        take_back(l, g);
}

static void step_aside(struct sl_engine *e, struct sl_group *g, enum sl_owner_why obstacle)
{
    if (g->until_ns != 0)
        sl_handover_note(e->lease, g, SL_HANDOVER_FREE, SL_LEASE_NOBODY);
    else if (g->note_step == SL_HANDOVER_REQUEST)
        g->note_sends = 0;
    if (g->is_wanted)
        sl_group_give(e, g, obstacle);
    g->try_ns = 0;
}

/* ---- the turn ---- */

/* A standby asks again when the owner's promises would end. That ASK does not want the group, so it
 * cannot get in the way of a handover. */
static void plan(const struct sl_lease *l, const struct sl_group *g, const struct sl_votes *votes,
                 struct sl_lease_due *due)
{
    const uint64_t soonest_ns = sl_lease_asked_ns(l) + l->step_ns;
    if (g->is_wanted) {
        lower(&due->ask_ns, g->until_ns != 0 ? l->renew_ns : soonest_ns);
        lower(&due->turn_ns, g->until_ns != 0 ? g->until_ns : g->try_end_ns);
    } else if (g->try_ns != 0) {
        lower(&due->turn_ns, g->try_ns);
    } else if (votes->free_ns > sl_lease_asked_ns(l)) {
        lower(&due->ask_ns, sl_lease_most(votes->free_ns, soonest_ns));
    } else if (votes->free_ns != 0) { /* an answer that would show the group free is missing */
        lower(&due->ask_ns, soonest_ns + l->step_ns);
    }
    if (!g->is_wanted && g->config->prefer == SL_PREFER_ANY &&
        votes->rival_ns > sl_lease_asked_ns(l))
        lower(&due->ask_ns, sl_lease_most(votes->rival_ns, soonest_ns));
}

void sl_candidate_decide(struct sl_engine *e, struct sl_group *g, struct sl_lease_due *due)
{
    struct sl_lease *l = e->lease;
    const struct sl_votes votes = sl_voters_count(e, sl_lease_index(l, g));
    const enum sl_owner_why obstacle = sl_group_obstacle(e, g);
    const bool is_eligible = obstacle == SL_LEASE_ELIGIBLE;
    if (!is_eligible || sl_lease_is_cut_off(l))
        g->take_back_ns = l->now_ns + g->config->take_back_ns;
    if (!is_eligible)
        step_aside(e, g, obstacle);
    if (g->is_wanted)
        count_lease(e, g, &votes);
    if (g->until_ns == 0) {
        const enum sl_owner_why why = observe(e, g, &votes);
        sl_report_why(g, is_eligible ? why : obstacle);
    }
    if (is_eligible && !g->is_wanted)
        stand_by(e, g, &votes);
    plan(l, g, &votes, due);
}
