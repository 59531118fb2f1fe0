/* SPDX-License-Identifier: BSD-3-Clause */
/* What a candidate does about one group: it stands by, tries to get the group, or serves it. Only
 * count_lease() opens the fence. */
#include <errno.h>

#include "lib/modules/lease/lease_private.h"

static void lower(uint64_t *due_ns, uint64_t at_ns)
{
    *due_ns = sl_lease_least(*due_ns, at_ns);
}

/* ---- ASKs, each about all groups of the candidate, and the GRANTs that answer them ---- */

#define DOUBLINGS_MAX  10
/* Losses seldom leave this many ASKs in a row without a majority's answers. */
#define UNANSWERED_MAX 8

static void describe(const struct sl_lease *l, struct sl_ask *ask)
{
    *ask = (struct sl_ask){
        .life = l->life,
        .number = l->number,
        .version = l->version,
        .lease_duration_ms = (uint16_t)(l->promise_ns / SL_LEASE_MS),
        .voters_hash = l->voters_hash,
    };
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        ask->groups.all[i] = l->groups[i].id;
        if (l->groups[i].is_wanted)
            sl_group_bits_add(&ask->wanted, i);
    }
}

/* Has a majority answered the latest ASK, and has that renewed each lease? A witness that has just
 * started answers without a promise, so it does not make up for an answer that was lost. */
static bool was_ask_enough(const struct sl_lease *l)
{
    const uint64_t renewed_ns = sl_lease_asked_ns(l) + sl_lease_length_ns(l);
    uint32_t answers = 0;
    for (const struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        if (g->until_ns != 0 && g->until_ns < renewed_ns && g->config->quorum == SL_QUORUM_REQUIRED)
            return false;
    }
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++)
        answers += v->asked_ns != 0 && v->grant.number == l->number;
    return answers >= sl_lease_majority(l);
}

/* Have many ASKs in a row had no answers of a majority? Late answers count, because on a long path
 * the next ASK leaves before they come. */
static bool asking_is_unanswered(const struct sl_lease *l)
{
    uint32_t answers = 0;
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++)
        answers += v->asked_ns != 0 && l->number - v->grant.number <= UNANSWERED_MAX;
    return answers < sl_lease_majority(l);
}

static void ask_one(struct sl_engine *e, struct sl_contender *to, struct sl_ask *ask)
{
    struct sl_grant grant;
    uint8_t record[SL_ASK_BYTES + sizeof(ask->groups.all)];
    const bool is_self = to->id == e->self_id;
    ask->voter_id = to->id;
    ask->groups.count = is_self || to->lacks_groups ? e->lease->config->group_count : 0;
    to->lacks_groups = false;
    if (is_self && sl_voter_answer(e, to->id, ask, &grant))
        sl_asking_take(e, to->id, &grant);
    else if (!is_self && sl_lease_find_endpoint(e, to->id, &to->endpoint))
        sl_lease_send(e, record, sl_ask_write(record, ask), to->id, &to->endpoint);
}

static uint64_t retry_ns(const struct sl_lease *l)
{
    return sl_lease_asked_ns(l) + (2 * l->step_ns << l->retries);
}

/* Only a wait that has passed doubles the next one: tries of groups send many ASKs at once. */
static void count_retry(struct sl_lease *l)
{
    if (was_ask_enough(l))
        l->retries = 0;
    else if (l->now_ns >= retry_ns(l) && l->retries < DOUBLINGS_MAX)
        l->retries++;
}

/* Numbers wrap, so a group's first number would seem to be a later one after 2^31 ASKs. */
static void advance_first_numbers(struct sl_lease *l)
{
    const uint32_t oldest = l->number - SL_LEASE_ASKS;
    for (struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        if (sl_lease_is_newer(oldest, g->first_number))
            g->first_number = oldest;
    }
}

void sl_asking_send(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    struct sl_ask ask;
    count_retry(l);
    l->repeats -= l->repeats > 0;
    l->must_ask = false;
    l->sent_ns[++l->number % SL_LEASE_ASKS] = l->now_ns;
    advance_first_numbers(l);
    l->renew_ns =
        l->now_ns + l->promise_ns / 4 - sl_random_next(&e->random) % (l->promise_ns / 100);
    describe(l, &ask);
    for (uint32_t i = 0; i < l->voter_count; i++)
        ask_one(e, &l->voters[i].as_contender, &ask);
    for (struct sl_contender *r = l->contenders; r < l->contenders + l->contender_count; r++) {
        r->silent_ns = r->silent_ns != 0 ? r->silent_ns : l->now_ns;
        if (sl_voters_find(l, r->id) == NULL)
            ask_one(e, r, &ask);
    }
    SL_STAT(e, vip_vote_requests);
}

void sl_asking_try_newcomer(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    struct sl_ask ask;
    describe(l, &ask);
    ask.version++;
    ask.voters_hash += l->newcomer.id;
    l->newcomer.lacks_groups = l->is_candidate;
    ask_one(e, &l->newcomer, &ask);
}

uint64_t sl_asking_due_ns(const struct sl_lease *l)
{
    const uint64_t asked_ns = sl_lease_asked_ns(l);
    if (l->must_ask)
        return 0;
    if (l->repeats > 0)
        return asked_ns + l->step_ns;
    if (!was_ask_enough(l))
        return sl_lease_least(retry_ns(l), l->renew_ns);
    return asked_ns + l->promise_ns;
}

/* A pause makes one round trip long, so the estimate rises slowly and falls at once. */
static void note_round_trip(struct sl_voter *v, uint64_t taken_ns)
{
    const bool is_shorter = v->asked_ns == 0 || taken_ns < v->round_trip_ns;
    v->round_trip_ns = is_shorter ? taken_ns : (3 * v->round_trip_ns + taken_ns) / 4;
}

static void note_holders(const struct sl_lease *l, struct sl_voter *v)
{
    memset(v->holders, 0, sizeof(v->holders));
    for (uint8_t h = 0; h < v->grant.holder_count; h++) {
        for (uint32_t i = 0; i < l->config->group_count; i++)
            v->holders[i] = sl_group_bits_has(&v->grant.holders[h].groups, i) ? (uint8_t)(h + 1)
                                                                              : v->holders[i];
    }
}

static void count_votes(struct sl_lease *l, struct sl_voter *v)
{
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const struct sl_group *g = &l->groups[i];
        if (g->is_wanted && !sl_lease_is_newer(g->first_number, v->grant.number) &&
            sl_group_bits_has(&v->grant.granted, i))
            v->valid_ns[i] = v->asked_ns + sl_lease_length_ns(l);
    }
}

static void take_vote(struct sl_lease *l, struct sl_voter *v, const struct sl_grant *grant)
{
    const uint64_t sent_ns = l->sent_ns[grant->number % SL_LEASE_ASKS];
    sl_contender_take(l, &v->as_contender, grant);
    if (sent_ns < v->asked_ns || (v->asked_ns != 0 && grant->number == v->grant.number))
        return;
    v->version = grant->version;
    v->refuses_list = (grant->flags & SL_GRANT_OTHER_LIST) != 0;
    v->has_agreed |= !v->refuses_list && grant->version == l->version;
    v->heard_ns = l->now_ns;
    if (v->has_list_ns == 0 && grant->version >= l->version + v->refuses_list)
        v->has_list_ns = l->now_ns;
    if (grant->flags & SL_GRANT_NO_VOTE)
        return;
    note_round_trip(v, l->now_ns - sent_ns);
    v->grant = *grant;
    v->asked_ns = sent_ns;
    v->answered_ns = l->now_ns;
    note_holders(l, v);
    count_votes(l, v);
}

void sl_asking_take(struct sl_engine *e, uint64_t id, const struct sl_grant *grant)
{
    struct sl_lease *l = e->lease;
    struct sl_voter *voter = sl_voters_find(l, id);
    struct sl_contender *contender = sl_contenders_find(l, id);
    if ((voter == NULL && contender == NULL && id != l->newcomer.id) || grant->life != l->life ||
        l->number - grant->number >= SL_LEASE_ASKS ||
        l->sent_ns[grant->number % SL_LEASE_ASKS] == 0) {
        sl_engine_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    if (contender != NULL)
        sl_contender_take(l, contender, grant);
    /* Other nodes send ASKs only for a proposal, so their copy of the votes would go stale. */
    if (voter != NULL && l->is_candidate)
        take_vote(l, voter, grant);
    sl_proposal_handle_grant(l, id, grant);
}

/* ---- HANDOVERs only say when to give and when to ask; the witnesses decide as always ---- */

_Static_assert(SL_OWNER_CANDIDATES_MAX <= 8, "note_to has a bit for each candidate");

/* Steps for which an owner that has handed a group over leaves it to the next one. */
#define REST_STEPS 8

/* A candidate that has accepted an impaired owner's offer may fail to serve. Each try costs a gap.
 */
#define OFFER_AGAIN_NS 60000000000ull

/* A take-back fails if the candidate cannot serve after all, or if the files differ about who is
 * better. Each such one makes the wait 2^TAKE_BACK_SHIFT times as long, and the last ends them. */
#define TAKE_BACK_SHIFT 4
#define TAKE_BACKS_MAX  3

/* Sends a HANDOVER at the end of this turn, and repeats it. to: a candidate's index, or
 * SL_LEASE_NOBODY: all others. */
static void handover_note(struct sl_lease *l, struct sl_group *g, enum sl_handover_step step,
                          uint32_t to)
{
    const uint32_t others = ((1u << g->config->candidate_count) - 1) & ~(1u << g->self);
    g->note_step = (uint8_t)step;
    g->note_to = (uint8_t)(to == SL_LEASE_NOBODY ? others : 1u << to);
    g->note_sends = SL_LEASE_SENDS;
    g->is_taking_back = false;
    l->notes_ns = l->now_ns;
}

/* Sends one frame with all groups that have this step for the member `id`. */
static void send_to(struct sl_engine *e, uint8_t step, uint64_t id, uint8_t *waiting)
{
    const struct sl_lease *l = e->lease;
    struct sl_handover handover = {.candidate_id = id, .step = step};
    uint8_t record[SL_HANDOVER_BYTES + sizeof(handover.groups.all)];
    struct sl_endpoint to = {.port = 0};
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const uint32_t bit = 1u << sl_group_candidate(&l->groups[i], id);
        if (l->groups[i].note_step != step || (waiting[i] & bit) == 0)
            continue;
        waiting[i] &= (uint8_t)~bit;
        handover.groups.all[handover.groups.count++] = l->groups[i].id;
    }
    if (sl_lease_find_endpoint(e, id, &to))
        sl_lease_send(e, record, sl_handover_write(record, &handover), id, &to);
}

void sl_handover_send(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    uint8_t waiting[SL_OWNER_GROUPS_MAX];
    l->notes_ns = 0;
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        struct sl_group *g = &l->groups[i];
        waiting[i] = g->note_sends > 0 ? g->note_to : 0;
        if (g->note_sends > 0 && --g->note_sends > 0)
            l->notes_ns = l->now_ns + l->step_ns;
    }
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const struct sl_group *g = &l->groups[i];
        while (waiting[i] != 0)
            send_to(e, g->note_step, g->candidates[__builtin_ctz(waiting[i])], waiting);
    }
}

/* A candidate that lacks a majority would leave the group without an owner. */
static void accept_invitation(struct sl_engine *e, struct sl_group *g)
{
    struct sl_lease *l = e->lease;
    const bool is_short = sl_lease_has_been_short(l, l->step_ns);
    if (!g->is_wanted && (!is_short || g->config->quorum == SL_QUORUM_OPTIONAL))
        handover_note(l, g, SL_HANDOVER_REQUEST, SL_LEASE_NOBODY);
}

static void hand_over(struct sl_engine *e, struct sl_group *g, uint32_t to)
{
    struct sl_lease *l = e->lease;
    sl_group_give(e, g, SL_OWNER_MOVED);
    g->rest_ns = l->now_ns + REST_STEPS * l->step_ns;
    g->take_back_ns = l->now_ns + g->config->preempt_delay_ns;
    g->offer_ns = l->now_ns + OFFER_AGAIN_NS;
    handover_note(l, g, SL_HANDOVER_YOURS, to);
}

static void count_take_back(const struct sl_lease *l, struct sl_group *g)
{
    if (!g->is_taking_back)
        return;
    g->is_taking_back = false;
    g->take_backs++;
    g->taken_back_ns = l->now_ns;
}

static void take_step(struct sl_engine *e, struct sl_group *g, uint64_t id, uint8_t step)
{
    const uint32_t from = sl_group_candidate(g, id);
    const bool has_released = step == SL_HANDOVER_YOURS || step == SL_HANDOVER_FREE;
    if (from != SL_LEASE_NOBODY && has_released)
        g->contenders[from]->roles[sl_lease_index(e->lease, g)] = SL_ROLE_WANTS;
    if (step == SL_HANDOVER_INVITE) {
        if (from != SL_LEASE_NOBODY || sl_voters_find(e->lease, id) != NULL)
            accept_invitation(e, g);
    } else if (from == SL_LEASE_NOBODY) {
        sl_engine_drop(e, SL_DROP_LEASE_REJECTED);
    } else if (step == SL_HANDOVER_OFFER) {
        if (!sl_group_is_impaired(g))
            accept_invitation(e, g);
    } else if (step == SL_HANDOVER_REQUEST) {
        if (g->until_ns != 0)
            hand_over(e, g, from);
    } else if (step == SL_HANDOVER_YOURS && !g->is_wanted) {
        g->note_sends = 0;
        count_take_back(e->lease, g);
        sl_group_want(e->lease, g);
    } else if (!g->is_wanted && g->try_ns == 0) {
        g->last_owner_id = id;
        sl_group_plan_try(e, g);
    }
}

void sl_handover_take(struct sl_engine *e, uint64_t id, const struct sl_handover *handover)
{
    struct sl_lease *l = e->lease;
    for (struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        bool is_meant = false;
        for (uint32_t i = 0; i < handover->groups.count; i++)
            is_meant |= sl_group_ids_overlap(&handover->groups.all[i], &g->id);
        if (is_meant && g->self != SL_LEASE_NOBODY && sl_group_blocker(e, g) == SL_LEASE_ELIGIBLE)
            take_step(e, g, id, handover->step);
    }
}

int sl_ownership_move(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_owner_move *move = arguments;
    if (!sl_lease_enter(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *l = e->lease;
    if (bytes != sizeof(*move) || move->group >= l->config->group_count)
        return -EINVAL;
    struct sl_group *g = &l->groups[move->group];
    const uint64_t id = sl_member_id(&e->cluster, move->to, strnlen(move->to, sizeof(move->to)));
    const uint32_t to = sl_group_candidate(g, id);
    if (to == SL_LEASE_NOBODY)
        return -ENOENT;
    if (g->self == SL_LEASE_NOBODY && !l->is_voter)
        return -EPERM;
    if (to == g->self && g->until_ns != 0)
        return -EALREADY;
    if (!sl_word_is_live(sl_view_word(e->view, id)))
        return -EHOSTUNREACH;
    /* The report may be older than another node's move, so the invitation is sent in any case. */
    const int result = id == g->report.owner_id ? -EALREADY : 0;
    if (to == g->self)
        accept_invitation(e, g);
    else
        handover_note(l, g, SL_HANDOVER_INVITE, to);
    sl_lease_turn(e);
    return result;
}

/* ---- require_quorum = no ---- */

/* May this node serve without a majority? A node that has just started may not know its witnesses'
 * addresses yet. */
static bool is_unopposed(const struct sl_lease *l, const struct sl_group *g,
                         const struct sl_votes *votes)
{
    if (g->config->quorum != SL_QUORUM_OPTIONAL || l->now_ns - l->started_ns < SL_LEASE_WAIT_NS)
        return false;
    if (votes->answers == 0)
        return sl_lease_is_isolated(l);
    return votes->contender_votes == 0 && votes->free > 0 &&
           (l->short_ns == 0 || sl_lease_has_been_short(l, SL_LEASE_SENDS * l->step_ns));
}

/* After a cut, an owner without a majority yields to one that has it, or to a better one that it
 * knows of only through witnesses. */
static bool must_yield(const struct sl_lease *l, const struct sl_group *g,
                       const struct sl_votes *votes, const struct sl_rivalry *rivalry)
{
    const uint32_t contender = sl_group_candidate(g, votes->contender_id);
    return votes->contender_votes >= sl_lease_majority(l) ||
           (contender != SL_LEASE_NOBODY && !(rivalry->answering >> contender & 1) &&
            sl_group_is_better(g, contender, g->self));
}

/* The deadline still follows the ASKs, so that the fence closes if this node hangs. */
static void serve_on(struct sl_engine *e, struct sl_group *g, enum sl_owner_reason why)
{
    sl_group_serve(e, g, sl_lease_asked_ns(e->lease) + sl_lease_length_ns(e->lease), why);
}

/* ---- this node wants the group ---- */

/* The random rest keeps two candidates that split the votes from splitting them again. */
static void give_votes_back(struct sl_engine *e, struct sl_group *g)
{
    struct sl_lease *l = e->lease;
    sl_group_give(e, g, SL_OWNER_STANDBY);
    g->rest_ns = l->now_ns + l->step_ns + sl_random_next(&e->random) % (2 * l->step_ns);
}

/* The fence has closed by itself, and the host must learn that even if the lease goes on. */
static void note_expiry(struct sl_engine *e, struct sl_group *g)
{
    if (g->until_ns == 0 || g->until_ns > e->lease->now_ns)
        return;
    sl_group_close(e, g, SL_OWNER_EXPIRED);
    sl_group_want(e->lease, g);
}

/* A try also leaves time for the rivals' answers. */
static uint64_t try_end_ns(const struct sl_group *g, const struct sl_rivalry *rivalry)
{
    return sl_lease_most(g->try_end_ns, g->wanted_ns + 2 * rivalry->round_trip_ns);
}

static void count_lease(struct sl_engine *e, struct sl_group *g, const struct sl_votes *votes,
                        const struct sl_rivalry *rivalry)
{
    struct sl_lease *l = e->lease;
    uint32_t promises;
    const uint64_t voted_until_ns = sl_voters_voted_until_ns(l, sl_lease_index(l, g), &promises);
    const bool serves_anyway = g->until_ns != 0 && g->config->quorum == SL_QUORUM_OPTIONAL;
    const bool is_over = g->until_ns == 0 && l->now_ns >= try_end_ns(g, rivalry);
    const bool has_asked = l->now_ns - sl_lease_asked_ns(l) < sl_lease_length_ns(l);
    if (g->until_ns != 0 ? rivalry->must_stop : !rivalry->may_begin) {
        if (g->until_ns != 0 || is_over)
            give_votes_back(e, g);
        return;
    }
    if (voted_until_ns > l->now_ns && serves_anyway)
        serve_on(e, g, SL_OWNER_MAJORITY);
    else if (voted_until_ns > l->now_ns)
        sl_group_serve(e, g, voted_until_ns, SL_OWNER_MAJORITY);
    else if (serves_anyway ? !must_yield(l, g, votes, rivalry)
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
static enum sl_owner_reason observe(struct sl_engine *e, struct sl_group *g,
                                    const struct sl_votes *votes, const struct sl_rivalry *rivalry)
{
    const struct sl_lease *l = e->lease;
    const uint32_t majority = sl_lease_majority(l);
    const uint64_t known_id = g->report.owner_id;
    const bool is_short = sl_lease_is_isolated(l);
    const uint32_t least = g->config->quorum == SL_QUORUM_OPTIONAL && !g->is_wanted ? 1 : majority;
    const uint32_t possible = l->voter_count - votes->answers +
                              (votes->contender_id == known_id ? votes->contender_votes : 0);
    if (votes->contender_votes >= least) {
        sl_report_owner(e, g, votes->contender_id, votes->contender_votes, votes->contender_ns);
        return SL_OWNER_STANDBY;
    }
    if (rivalry->owner_id != 0) {
        sl_report_owner(e, g, rivalry->owner_id, votes->contender_votes, rivalry->owner_ns);
        return SL_OWNER_STANDBY;
    }
    if (!is_short && known_id != 0 && possible >= majority)
        return SL_OWNER_STANDBY;
    sl_report_owner(e, g, 0, 0, 0);
    if (is_short)
        return is_list_refused(l) ? SL_OWNER_VOTER_MISMATCH : SL_OWNER_NO_QUORUM;
    return votes->answers - votes->free >= majority ? SL_OWNER_WAITING : SL_OWNER_REQUESTING;
}

/* Has `times` the wait passed that the failed take-backs have earned? */
static bool has_backed_off(const struct sl_lease *l, const struct sl_group *g, uint32_t times)
{
    return g->take_backs == 0 || (l->now_ns - g->taken_back_ns) >>
                                     TAKE_BACK_SHIFT * g->take_backs >=
                                     times * g->config->preempt_delay_ns;
}

static void take_back(struct sl_lease *l, struct sl_group *g)
{
    const struct sl_owner_candidate *all = g->config->candidates;
    const uint32_t owner = (uint32_t)g->report.owner;
    if (g->config->preempt_delay_ns == 0 || l->now_ns < g->take_back_ns || l->short_ns != 0 ||
        owner == SL_LEASE_NOBODY || all[owner].priority >= all[g->self].priority)
        return;
    if (g->take_backs == TAKE_BACKS_MAX || !has_backed_off(l, g, 1))
        return;
    g->take_back_ns = l->now_ns + l->promise_ns;
    handover_note(l, g, SL_HANDOVER_REQUEST, owner);
    g->is_taking_back = true;
}

/* Old answers may show the group free when the witnesses are gone. Each group would then be tried
 * again and again, each time with ASKs of its own. */
static void stand_by(struct sl_engine *e, struct sl_group *g, const struct sl_votes *votes,
                     const struct sl_rivalry *rivalry)
{
    struct sl_lease *l = e->lease;
    const bool is_free = votes->free >= sl_lease_majority(l) && !asking_is_unanswered(l);
    /* The fault may have hit the last owner, too. It asks every P / 4, and comes first, so that its
     * connections live on. */
    if (g->config->quorum == SL_QUORUM_REQUIRED && sl_lease_has_been_short(l, l->promise_ns / 4) &&
        g->last_owner_id != 0 && g->last_owner_id != e->self_id)
        g->rest_ns = l->now_ns + l->promise_ns / 2;
    if (rivalry->owner_id != 0 || rivalry->is_silent)
        g->try_ns = 0;
    else if (g->try_ns == 0 && (is_free || is_unopposed(l, g, votes)))
        sl_group_plan_try(e, g);
    if (g->try_ns != 0 && g->try_ns <= l->now_ns)
        sl_group_want(l, g);
    else
        take_back(l, g);
}

static void step_aside(struct sl_engine *e, struct sl_group *g, enum sl_owner_reason obstacle)
{
    /* A node that drains during a try may hold votes that a third candidate is waiting for. */
    if (g->until_ns != 0 || (g->is_wanted && sl_drain_is_pending(e->lease)))
        handover_note(e->lease, g, SL_HANDOVER_FREE, SL_LEASE_NOBODY);
    else if (g->note_step == SL_HANDOVER_REQUEST)
        g->note_sends = 0;
    if (g->is_wanted)
        sl_group_give(e, g, obstacle);
    g->try_ns = 0;
}

/* ---- the turn ---- */

/* An impaired owner invites all other candidates. Only one without any obstacle accepts. */
static void offer(struct sl_lease *l, struct sl_group *g)
{
    if (!sl_group_is_impaired(g)) {
        g->offer_ns = 0;
    } else if (g->until_ns != 0 && l->now_ns >= g->offer_ns) {
        g->offer_ns = l->now_ns + l->promise_ns / 2;
        handover_note(l, g, SL_HANDOVER_OFFER, SL_LEASE_NOBODY);
    }
}

/* A standby asks again when the owner's promises would end. That ASK does not want the group, so it
 * cannot get in the way of a handover. */
static void plan(const struct sl_lease *l, const struct sl_group *g, const struct sl_votes *votes,
                 const struct sl_rivalry *rivalry, struct sl_lease_due *due)
{
    const uint64_t soonest_ns = sl_lease_asked_ns(l) + l->step_ns;
    /* Where only its answers keep this node from the group, a rival is asked before they end. */
    if (rivalry->is_contested ||
        (rivalry->owner_id != 0 && votes->contender_id != rivalry->owner_id))
        lower(&due->ask_ns, l->renew_ns);
    if (rivalry->owner_id != 0)
        lower(&due->turn_ns, rivalry->owner_ns);
    if (g->is_wanted) {
        lower(&due->ask_ns, g->until_ns != 0 ? l->renew_ns : soonest_ns);
        lower(&due->turn_ns, g->until_ns != 0 ? g->until_ns : try_end_ns(g, rivalry));
    } else if (g->try_ns != 0) {
        lower(&due->turn_ns, g->try_ns);
    } else if (votes->free_ns > sl_lease_asked_ns(l)) {
        lower(&due->ask_ns, sl_lease_most(votes->free_ns, soonest_ns));
    } else if (votes->free_ns != 0) { /* an answer that would show the group free is missing */
        lower(&due->ask_ns, soonest_ns + l->step_ns);
    }
    if (!g->is_wanted && g->config->quorum == SL_QUORUM_OPTIONAL &&
        votes->contender_ns > sl_lease_asked_ns(l))
        lower(&due->ask_ns, sl_lease_most(votes->contender_ns, soonest_ns));
}

void sl_candidate_decide(struct sl_engine *e, struct sl_group *g, struct sl_lease_due *due)
{
    struct sl_lease *l = e->lease;
    const struct sl_votes votes = sl_voters_count(e, sl_lease_index(l, g));
    const enum sl_owner_reason obstacle = sl_group_blocker(e, g);
    const bool is_eligible = obstacle == SL_LEASE_ELIGIBLE;
    if (!is_eligible || sl_group_is_impaired(g) || sl_lease_is_isolated(l))
        g->take_back_ns = l->now_ns + g->config->preempt_delay_ns;
    if (!is_eligible)
        step_aside(e, g, obstacle);
    note_expiry(e, g);
    const struct sl_rivalry rivalry = sl_contenders_count(e, g);
    __atomic_store_n(&g->report.standbys, rivalry.standbys, __ATOMIC_RELAXED);
    if (g->is_wanted)
        count_lease(e, g, &votes, &rivalry);
    if (g->until_ns != 0 && has_backed_off(l, g, 2))
        g->take_backs = 0;
    offer(l, g);
    if (g->until_ns == 0) {
        const enum sl_owner_reason why = observe(e, g, &votes, &rivalry);
        const enum sl_owner_reason own =
            sl_group_is_impaired(g) ? (enum sl_owner_reason)__builtin_ctz(g->obstacles) : why;
        sl_report_why(g, is_eligible ? own : obstacle);
    }
    if (is_eligible && !g->is_wanted)
        stand_by(e, g, &votes, &rivalry);
    plan(l, g, &votes, &rivalry, due);
}
