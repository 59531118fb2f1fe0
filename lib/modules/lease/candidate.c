/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The candidate side of the lease protocol (README.md): requesting votes, handovers, and the
 * per-group state machine. evaluate_lease() decides whether this node acquires or renews a group's
 * lease, which it needs to act as the group's owner. Engine thread only.
 */
#include <errno.h>

#include "lib/modules/lease/lease_private.h"

static void lower_deadline(uint64_t *due_ns, uint64_t at_ns)
{
    *due_ns = sl_lease_min(*due_ns, at_ns);
}

/* ---- ASK and GRANT ---- */

#define DOUBLINGS_MAX      10
/*
 * The voters count as unresponsive once no majority has replied to this many consecutive vote
 * requests (ASKs). Packet loss alone rarely causes that.
 */
#define MISSED_REPLIES_MAX 8

static void build_ask(const struct sl_lease *l, struct sl_ask *ask)
{
    *ask = (struct sl_ask){
        .instance_id = l->instance_id,
        .number = l->number,
        .version = l->version,
        .lease_duration_ms = (uint16_t)(l->duration_ns / SL_LEASE_MS),
        .voters_hash = l->voters_hash,
    };
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        ask->groups.all[i] = l->groups[i].id;
        if (l->groups[i].is_wanted)
            sl_group_bits_add(&ask->wanted, i);
    }
}

/*
 * Return true if a majority replied to the latest ASK and every lease was renewed. Both checks are
 * needed, because a voter that has just started replies without voting.
 */
static bool did_last_ask_succeed(const struct sl_lease *l)
{
    const uint64_t renewed_ns = sl_lease_last_ask_ns(l) + sl_lease_validity_ns(l);
    uint32_t replies = 0;
    for (const struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        if (g->until_ns != 0 && g->until_ns < renewed_ns && g->config->quorum == SL_QUORUM_REQUIRED)
            return false;
    }
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++)
        replies += v->ask_sent_ns != 0 && v->grant.number == l->number;
    return replies >= sl_lease_majority(l);
}

/*
 * Return true if no majority has replied to the recent ASKs. Late replies count, because on a long
 * path the next ASK is sent before they arrive.
 */
static bool is_quorum_unresponsive(const struct sl_lease *l)
{
    uint32_t replies = 0;
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++)
        replies += v->ask_sent_ns != 0 && l->number - v->grant.number <= MISSED_REPLIES_MAX;
    return replies < sl_lease_majority(l);
}

static void send_ask_to(struct sl_engine *e, struct sl_contender *to, struct sl_ask *ask)
{
    struct sl_grant grant;
    uint8_t record[SL_ASK_BYTES + sizeof(ask->groups.all)];
    const bool is_self = to->id == e->self_id;
    ask->voter_id = to->id;
    ask->groups.count = is_self || to->lacks_groups ? e->lease->config->group_count : 0;
    to->lacks_groups = false;
    if (is_self && sl_voter_handle_ask(e, to->id, ask, &grant))
        sl_candidate_handle_grant(e, to->id, &grant);
    else if (!is_self && sl_lease_find_endpoint(e, to->id, &to->endpoint))
        sl_lease_send(e, record, sl_ask_write(record, ask), to->id, &to->endpoint);
}

static uint64_t retry_ns(const struct sl_lease *l)
{
    return sl_lease_last_ask_ns(l) + (2 * l->step_ns << l->retries);
}

/*
 * Reset the retry backoff if the last ASK succeeded, or else double it. Double it only once the
 * retry interval has elapsed, because acquisition attempts send ASKs in bursts.
 */
static void update_retry_backoff(struct sl_lease *l)
{
    if (did_last_ask_succeed(l))
        l->retries = 0;
    else if (l->now_ns >= retry_ns(l) && l->retries < DOUBLINGS_MAX)
        l->retries++;
}

/*
 * Keep each group's first_number within the window of recent ASKs. Sequence numbers wrap, so it
 * would otherwise appear to be in the future after 2^31 ASKs.
 */
static void advance_first_ask_numbers(struct sl_lease *l)
{
    const uint32_t oldest = l->number - SL_LEASE_ASKS;
    for (struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        if (sl_lease_is_number_newer(oldest, g->first_number))
            g->first_number = oldest;
    }
}

void sl_candidate_send_ask(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    struct sl_ask ask;
    update_retry_backoff(l);
    l->repeats -= l->repeats > 0;
    l->must_send_ask = false;
    l->sent_ns[++l->number % SL_LEASE_ASKS] = l->now_ns;
    advance_first_ask_numbers(l);
    l->renew_ns =
        l->now_ns + l->duration_ns / 4 - sl_random_next(&e->random) % (l->duration_ns / 100);
    build_ask(l, &ask);
    for (uint32_t i = 0; i < l->voter_count; i++)
        send_ask_to(e, &l->voters[i].as_contender, &ask);
    for (struct sl_contender *r = l->contenders; r < l->contenders + l->contender_count; r++) {
        r->silent_ns = r->silent_ns != 0 ? r->silent_ns : l->now_ns;
        if (sl_voters_find(l, r->id) == NULL)
            send_ask_to(e, r, &ask);
    }
    SL_STAT(e, vip_vote_requests);
}

void sl_candidate_query_new_voter(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    struct sl_ask ask;
    build_ask(l, &ask);
    ask.version++;
    ask.voters_hash += l->newcomer.id;
    l->newcomer.lacks_groups = l->is_candidate;
    send_ask_to(e, &l->newcomer, &ask);
}

uint64_t sl_candidate_next_ask_ns(const struct sl_lease *l)
{
    const uint64_t ask_sent_ns = sl_lease_last_ask_ns(l);
    if (l->must_send_ask)
        return 0;
    if (l->repeats > 0)
        return ask_sent_ns + l->step_ns;
    if (!did_last_ask_succeed(l))
        return sl_lease_min(retry_ns(l), l->renew_ns);
    return ask_sent_ns + l->duration_ns;
}

/*
 * Update the voter's RTT estimate. It rises slowly but falls immediately, because a pause can
 * inflate a single sample.
 */
static void update_rtt(struct sl_voter *v, uint64_t rtt_ns)
{
    const bool is_shorter = v->ask_sent_ns == 0 || rtt_ns < v->round_trip_ns;
    v->round_trip_ns = is_shorter ? rtt_ns : (3 * v->round_trip_ns + rtt_ns) / 4;
}

static void record_holders(const struct sl_lease *l, struct sl_voter *v)
{
    memset(v->holders, 0, sizeof(v->holders));
    for (uint8_t h = 0; h < v->grant.holder_count; h++) {
        for (uint32_t i = 0; i < l->config->group_count; i++)
            v->holders[i] = sl_group_bits_has(&v->grant.holders[h].groups, i) ? (uint8_t)(h + 1)
                                                                              : v->holders[i];
    }
}

static void record_votes(struct sl_lease *l, struct sl_voter *v)
{
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const struct sl_group *g = &l->groups[i];
        if (g->is_wanted && !sl_lease_is_number_newer(g->first_number, v->grant.number) &&
            sl_group_bits_has(&v->grant.granted, i))
            v->valid_ns[i] = v->ask_sent_ns + sl_lease_validity_ns(l);
    }
}

static void handle_voter_grant(struct sl_lease *l, struct sl_voter *v, const struct sl_grant *grant)
{
    const uint64_t sent_ns = l->sent_ns[grant->number % SL_LEASE_ASKS];
    sl_contender_handle_grant(l, &v->as_contender, grant);
    if (sent_ns < v->ask_sent_ns || (v->ask_sent_ns != 0 && grant->number == v->grant.number))
        return;
    v->version = grant->version;
    v->refuses_list = (grant->flags & SL_GRANT_OTHER_LIST) != 0;
    v->has_agreed |= !v->refuses_list && grant->version == l->version;
    v->last_reply_ns = l->now_ns;
    if (v->has_list_ns == 0 && grant->version >= l->version + v->refuses_list)
        v->has_list_ns = l->now_ns;
    if (grant->flags & SL_GRANT_NO_VOTE)
        return;
    update_rtt(v, l->now_ns - sent_ns);
    v->grant = *grant;
    v->ask_sent_ns = sent_ns;
    v->grant_rx_ns = l->now_ns;
    record_holders(l, v);
    record_votes(l, v);
}

void sl_candidate_handle_grant(struct sl_engine *e, uint64_t id, const struct sl_grant *grant)
{
    struct sl_lease *l = e->lease;
    struct sl_voter *voter = sl_voters_find(l, id);
    struct sl_contender *contender = sl_contenders_find(l, id);
    if ((voter == NULL && contender == NULL && id != l->newcomer.id) ||
        grant->instance_id != l->instance_id || l->number - grant->number >= SL_LEASE_ASKS ||
        l->sent_ns[grant->number % SL_LEASE_ASKS] == 0) {
        sl_engine_count_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    if (contender != NULL)
        sl_contender_handle_grant(l, contender, grant);
    /*
     * Record the votes only if this node is a candidate. Other nodes send ASKs only to check a
     * proposed voter list, so their record of the votes would go stale.
     */
    if (voter != NULL && l->is_candidate)
        handle_voter_grant(l, voter, grant);
    sl_proposal_handle_grant(l, id, grant);
}

/* ---- Handover: coordinates timing only; ownership still requires votes ---- */

_Static_assert(SL_OWNER_CANDIDATES_MAX <= 8, "handover_to has a bit for each candidate");

/* Time that a former owner waits after a handover before it competes again, in units of step_ns. */
#define HOLDOFF_STEPS 8

/*
 * Delay before offering a group again after a handover. The successor may be unable to serve, and
 * each attempt interrupts traffic.
 */
#define OFFER_AGAIN_NS 60000000000ull

/*
 * Preemption fails if the candidate cannot serve, or if nodes disagree about priorities. Each
 * failure multiplies the delay by 2^PREEMPT_BACKOFF_SHIFT, for at most PREEMPTS_MAX attempts.
 */
#define PREEMPT_BACKOFF_SHIFT 4
#define PREEMPTS_MAX          3

/*
 * Queue a HANDOVER, to be sent SL_LEASE_SENDS times. `to` is a candidate index, or SL_LEASE_NOBODY
 * for all other candidates.
 */
static void queue_handover(struct sl_lease *l, struct sl_group *g, enum sl_handover_step step,
                           uint32_t to)
{
    const uint32_t others = ((1u << g->config->candidate_count) - 1) & ~(1u << g->self);
    g->handover_step = (uint8_t)step;
    g->handover_to = (uint8_t)(to == SL_LEASE_NOBODY ? others : 1u << to);
    g->handover_sends = SL_LEASE_SENDS;
    g->is_preempting = false;
    l->handover_ns = l->now_ns;
}

/* Send member `id` one HANDOVER of type `step`, listing all groups that have one queued for it. */
static void send_handover_to(struct sl_engine *e, uint8_t step, uint64_t id, uint8_t *waiting)
{
    const struct sl_lease *l = e->lease;
    struct sl_handover handover = {.candidate_id = id, .step = step};
    uint8_t record[SL_HANDOVER_BYTES + sizeof(handover.groups.all)];
    struct sl_endpoint to = {.port = 0};
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const uint32_t bit = 1u << sl_group_candidate_index(&l->groups[i], id);
        if (l->groups[i].handover_step != step || (waiting[i] & bit) == 0)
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
    l->handover_ns = 0;
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        struct sl_group *g = &l->groups[i];
        waiting[i] = g->handover_sends > 0 ? g->handover_to : 0;
        if (g->handover_sends > 0 && --g->handover_sends > 0)
            l->handover_ns = l->now_ns + l->step_ns;
    }
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const struct sl_group *g = &l->groups[i];
        while (waiting[i] != 0)
            send_handover_to(e, g->handover_step, g->candidates[__builtin_ctz(waiting[i])],
                             waiting);
    }
}

/*
 * Request the group from its owner. Decline if the group requires a quorum that this node cannot
 * reach, because the group would be left without an owner.
 */
static void accept_invitation(struct sl_engine *e, struct sl_group *g)
{
    struct sl_lease *l = e->lease;
    const bool lacks_quorum = sl_lease_lacks_quorum_for(l, l->step_ns);
    if (!g->is_wanted && (!lacks_quorum || g->config->quorum == SL_QUORUM_OPTIONAL))
        queue_handover(l, g, SL_HANDOVER_REQUEST, SL_LEASE_NOBODY);
}

static void release_to_candidate(struct sl_engine *e, struct sl_group *g, uint32_t to)
{
    struct sl_lease *l = e->lease;
    sl_group_release(e, g, SL_OWNER_MOVED);
    g->holdoff_ns = l->now_ns + HOLDOFF_STEPS * l->step_ns;
    g->preempt_ns = l->now_ns + g->config->preempt_delay_ns;
    g->offer_ns = l->now_ns + OFFER_AGAIN_NS;
    queue_handover(l, g, SL_HANDOVER_YOURS, to);
}

static void record_preemption(const struct sl_lease *l, struct sl_group *g)
{
    if (!g->is_preempting)
        return;
    g->is_preempting = false;
    g->preempt_count++;
    g->preempted_ns = l->now_ns;
}

static void handle_handover_step(struct sl_engine *e, struct sl_group *g, uint64_t id, uint8_t step)
{
    const uint32_t from = sl_group_candidate_index(g, id);
    const bool has_released = step == SL_HANDOVER_YOURS || step == SL_HANDOVER_FREE;
    if (from != SL_LEASE_NOBODY && has_released)
        g->contenders[from]->roles[sl_lease_group_index(e->lease, g)] = SL_ROLE_WANTS;
    if (step == SL_HANDOVER_INVITE) {
        if (from != SL_LEASE_NOBODY || sl_voters_find(e->lease, id) != NULL)
            accept_invitation(e, g);
    } else if (from == SL_LEASE_NOBODY) {
        sl_engine_count_drop(e, SL_DROP_LEASE_REJECTED);
    } else if (step == SL_HANDOVER_OFFER) {
        if (!sl_group_is_impaired(g))
            accept_invitation(e, g);
    } else if (step == SL_HANDOVER_REQUEST) {
        if (g->until_ns != 0)
            release_to_candidate(e, g, from);
    } else if (step == SL_HANDOVER_YOURS && !g->is_wanted) {
        g->handover_sends = 0;
        record_preemption(e->lease, g);
        sl_group_start_acquire(e->lease, g);
    } else if (!g->is_wanted && g->try_ns == 0) {
        g->last_owner_id = id;
        sl_group_schedule_attempt(e, g);
    }
}

void sl_lease_handle_handover(struct sl_engine *e, uint64_t id, const struct sl_handover *handover)
{
    struct sl_lease *l = e->lease;
    for (struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        bool matches = false;
        for (uint32_t i = 0; i < handover->groups.count; i++)
            matches |= sl_group_ids_overlap(&handover->groups.all[i], &g->id);
        if (matches && g->self != SL_LEASE_NOBODY && sl_group_blocker(e, g) == SL_LEASE_ELIGIBLE)
            handle_handover_step(e, g, id, handover->step);
    }
}

int sl_ownership_move(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_owner_move *move = arguments;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *l = e->lease;
    if (bytes != sizeof(*move) || move->group >= l->config->group_count)
        return -EINVAL;
    struct sl_group *g = &l->groups[move->group];
    const uint64_t id = sl_member_id(&e->cluster, move->to, strnlen(move->to, sizeof(move->to)));
    const uint32_t to = sl_group_candidate_index(g, id);
    if (to == SL_LEASE_NOBODY)
        return -ENOENT;
    if (g->self == SL_LEASE_NOBODY && !l->is_voter)
        return -EPERM;
    if (to == g->self && g->until_ns != 0)
        return -EALREADY;
    if (!sl_word_is_live(sl_view_word(e->view, id)))
        return -EHOSTUNREACH;
    /*
     * Send the invitation even if the target seems to be the owner, because another node may have
     * moved the group since the report was updated.
     */
    const int result = id == g->report.owner_id ? -EALREADY : 0;
    if (to == g->self)
        accept_invitation(e, g);
    else
        queue_handover(l, g, SL_HANDOVER_INVITE, to);
    sl_lease_update(e);
    return result;
}

/* ---- require_quorum = no ---- */

/*
 * Return true if this node may serve the group without a majority of the votes. That is never
 * allowed just after startup, when it might not know the voters' addresses yet.
 */
static bool is_unopposed(const struct sl_lease *l, const struct sl_group *g,
                         const struct sl_votes *votes)
{
    if (g->config->quorum != SL_QUORUM_OPTIONAL || l->now_ns - l->started_ns < SL_LEASE_WAIT_NS)
        return false;
    if (votes->replies == 0)
        return sl_lease_is_isolated(l);
    return votes->contender_votes == 0 && votes->free > 0 &&
           (l->quorum_lost_ns == 0 || sl_lease_lacks_quorum_for(l, SL_LEASE_SENDS * l->step_ns));
}

/*
 * Return true if this node, which serves without a majority, must stop. It yields to a candidate
 * that has a majority, or to a higher-priority one that it sees only through the voters. This
 * resolves duplicate owners after a partition heals.
 */
static bool must_yield(const struct sl_lease *l, const struct sl_group *g,
                       const struct sl_votes *votes, const struct sl_contention *contention)
{
    const uint32_t contender = sl_group_candidate_index(g, votes->contender_id);
    return votes->contender_votes >= sl_lease_majority(l) ||
           (contender != SL_LEASE_NOBODY && !(contention->responsive >> contender & 1) &&
            sl_group_outranks(g, contender, g->self));
}

/*
 * Extend the lease regardless of votes. The deadline is still relative to the latest ASK, so the
 * host stops serving if this node hangs.
 */
static void extend_lease_unconditionally(struct sl_engine *e, struct sl_group *g,
                                         enum sl_owner_reason reason)
{
    sl_group_open_fence(e, g, sl_lease_last_ask_ns(e->lease) + sl_lease_validity_ns(e->lease),
                        reason);
}

/* ---- Acquiring and renewing ---- */

/* Release the group and wait a random time, which prevents repeated split votes. */
static void release_and_back_off(struct sl_engine *e, struct sl_group *g)
{
    struct sl_lease *l = e->lease;
    sl_group_release(e, g, SL_OWNER_STANDBY);
    g->holdoff_ns = l->now_ns + l->step_ns + sl_random_next(&e->random) % (2 * l->step_ns);
}

/*
 * If the lease has expired, report the release and start reacquiring. Report it even if reacquiring
 * succeeds at once, because the host has already stopped serving.
 */
static void check_lease_expiry(struct sl_engine *e, struct sl_group *g)
{
    if (g->until_ns == 0 || g->until_ns > e->lease->now_ns)
        return;
    sl_group_close_fence(e, g, SL_OWNER_EXPIRED);
    sl_group_start_acquire(e->lease, g);
}

/* Return when an acquisition attempt times out, allowing two RTTs for other candidates to reply. */
static uint64_t attempt_deadline_ns(const struct sl_group *g,
                                    const struct sl_contention *contention)
{
    return sl_lease_max(g->try_end_ns, g->wanted_ns + 2 * contention->round_trip_ns);
}

static void evaluate_lease(struct sl_engine *e, struct sl_group *g, const struct sl_votes *votes,
                           const struct sl_contention *contention)
{
    struct sl_lease *l = e->lease;
    uint32_t vote_count;
    const uint64_t voted_until_ns =
        sl_voters_majority_expiry_ns(l, sl_lease_group_index(l, g), &vote_count);
    const bool serves_anyway = g->until_ns != 0 && g->config->quorum == SL_QUORUM_OPTIONAL;
    const bool is_over = g->until_ns == 0 && l->now_ns >= attempt_deadline_ns(g, contention);
    const bool is_ask_recent = l->now_ns - sl_lease_last_ask_ns(l) < sl_lease_validity_ns(l);
    if (g->until_ns != 0 ? contention->must_stop : !contention->may_begin) {
        if (g->until_ns != 0 || is_over)
            release_and_back_off(e, g);
        return;
    }
    if (voted_until_ns > l->now_ns && serves_anyway)
        extend_lease_unconditionally(e, g, SL_OWNER_MAJORITY);
    else if (voted_until_ns > l->now_ns)
        sl_group_open_fence(e, g, voted_until_ns, SL_OWNER_MAJORITY);
    else if (serves_anyway ? !must_yield(l, g, votes, contention)
                           : is_over && is_ask_recent && is_unopposed(l, g, votes))
        extend_lease_unconditionally(e, g, SL_OWNER_UNOPPOSED);
    else if (serves_anyway || is_over)
        release_and_back_off(e, g);
    if (g->until_ns != 0)
        sl_lease_publish_owner(e, g, e->self_id, vote_count, g->until_ns);
}

/* ---- Standby ---- */

static bool is_voter_list_rejected(const struct sl_lease *l)
{
    bool is_refused = false;
    for (uint32_t i = 0; i < l->voter_count; i++)
        is_refused |= l->voters[i].refuses_list;
    return is_refused;
}

/*
 * Update the reported owner and return why this node is not serving. Keep the previous owner while
 * missing replies could still give it a majority.
 */
static enum sl_owner_reason update_observed_owner(struct sl_engine *e, struct sl_group *g,
                                                  const struct sl_votes *votes,
                                                  const struct sl_contention *contention)
{
    const struct sl_lease *l = e->lease;
    const uint32_t majority = sl_lease_majority(l);
    const uint64_t known_id = g->report.owner_id;
    const bool lacks_quorum = sl_lease_is_isolated(l);
    const uint32_t min_votes =
        g->config->quorum == SL_QUORUM_OPTIONAL && !g->is_wanted ? 1 : majority;
    const uint32_t possible = l->voter_count - votes->replies +
                              (votes->contender_id == known_id ? votes->contender_votes : 0);
    if (votes->contender_votes >= min_votes) {
        sl_lease_publish_owner(e, g, votes->contender_id, votes->contender_votes,
                               votes->contender_ns);
        return SL_OWNER_STANDBY;
    }
    if (contention->owner_id != 0) {
        sl_lease_publish_owner(e, g, contention->owner_id, votes->contender_votes,
                               contention->owner_ns);
        return SL_OWNER_STANDBY;
    }
    if (!lacks_quorum && known_id != 0 && possible >= majority)
        return SL_OWNER_STANDBY;
    sl_lease_publish_owner(e, g, 0, 0, 0);
    if (lacks_quorum)
        return is_voter_list_rejected(l) ? SL_OWNER_VOTER_MISMATCH : SL_OWNER_NO_QUORUM;
    return votes->replies - votes->free >= majority ? SL_OWNER_WAITING : SL_OWNER_REQUESTING;
}

/* Return true if the time since the last preemption is at least `times` backoff periods. */
static bool is_preempt_backoff_over(const struct sl_lease *l, const struct sl_group *g,
                                    uint32_t times)
{
    return g->preempt_count == 0 || (l->now_ns - g->preempted_ns) >>
                                        PREEMPT_BACKOFF_SHIFT * g->preempt_count >=
                                        times * g->config->preempt_delay_ns;
}

static void maybe_preempt(struct sl_lease *l, struct sl_group *g)
{
    const struct sl_owner_candidate *all = g->config->candidates;
    const uint32_t owner = (uint32_t)g->report.owner;
    if (g->config->preempt_delay_ns == 0 || l->now_ns < g->preempt_ns || l->quorum_lost_ns != 0 ||
        owner == SL_LEASE_NOBODY || all[owner].priority >= all[g->self].priority)
        return;
    if (g->preempt_count == PREEMPTS_MAX || !is_preempt_backoff_over(l, g, 1))
        return;
    g->preempt_ns = l->now_ns + l->duration_ns;
    queue_handover(l, g, SL_HANDOVER_REQUEST, owner);
    g->is_preempting = true;
}

/*
 * Schedule or start an attempt to acquire a free group, or else consider preempting its owner. A
 * majority of free votes counts only if the replies are recent. Stale ones could show the group as
 * free after the voters have failed, which would cause a flood of ASKs.
 */
static void run_standby(struct sl_engine *e, struct sl_group *g, const struct sl_votes *votes,
                        const struct sl_contention *contention)
{
    struct sl_lease *l = e->lease;
    const bool is_free = votes->free >= sl_lease_majority(l) && !is_quorum_unresponsive(l);
    /*
     * Hold off after losing contact with the voters, because the previous owner may have lost
     * contact too. That owner retries every quarter of the lease duration, so it wins and its
     * connections survive.
     */
    if (g->config->quorum == SL_QUORUM_REQUIRED &&
        sl_lease_lacks_quorum_for(l, l->duration_ns / 4) && g->last_owner_id != 0 &&
        g->last_owner_id != e->self_id)
        g->holdoff_ns = l->now_ns + l->duration_ns / 2;
    if (contention->owner_id != 0 || contention->is_silent)
        g->try_ns = 0;
    else if (g->try_ns == 0 && (is_free || is_unopposed(l, g, votes)))
        sl_group_schedule_attempt(e, g);
    if (g->try_ns != 0 && g->try_ns <= l->now_ns)
        sl_group_start_acquire(l, g);
    else
        maybe_preempt(l, g);
}

static void withdraw_candidacy(struct sl_engine *e, struct sl_group *g,
                               enum sl_owner_reason blocker)
{
    /*
     * Tell the other candidates that the group is free. Do so also when draining during an attempt,
     * because this node may hold votes that one of them needs.
     */
    if (g->until_ns != 0 || (g->is_wanted && sl_drain_is_pending(e->lease)))
        queue_handover(e->lease, g, SL_HANDOVER_FREE, SL_LEASE_NOBODY);
    else if (g->handover_step == SL_HANDOVER_REQUEST)
        g->handover_sends = 0;
    if (g->is_wanted)
        sl_group_release(e, g, blocker);
    g->try_ns = 0;
}

/* ---- Per-group state machine ---- */

/*
 * If this node owns the group but has degraded connectivity (SL_LEASE_IMPAIRMENTS), periodically
 * offer the group to the other candidates. Only unimpaired ones accept.
 */
static void offer_handover_if_impaired(struct sl_lease *l, struct sl_group *g)
{
    if (!sl_group_is_impaired(g)) {
        g->offer_ns = 0;
    } else if (g->until_ns != 0 && l->now_ns >= g->offer_ns) {
        g->offer_ns = l->now_ns + l->duration_ns / 2;
        queue_handover(l, g, SL_HANDOVER_OFFER, SL_LEASE_NOBODY);
    }
}

/*
 * Lower the times in `due` to this group's next ASK and next evaluation. A standby polls the voters
 * when the owner's votes would expire. That ASK does not request the group, so it cannot interfere
 * with a handover.
 */
static void update_deadlines(const struct sl_lease *l, const struct sl_group *g,
                             const struct sl_votes *votes, const struct sl_contention *contention,
                             struct sl_lease_due *due)
{
    const uint64_t soonest_ns = sl_lease_last_ask_ns(l) + l->step_ns;
    /*
     * If mutual exclusion depends on another candidate's replies, refresh them before they expire.
     */
    if (contention->is_contested ||
        (contention->owner_id != 0 && votes->contender_id != contention->owner_id))
        lower_deadline(&due->ask_ns, l->renew_ns);
    if (contention->owner_id != 0)
        lower_deadline(&due->update_ns, contention->owner_ns);
    if (g->is_wanted) {
        lower_deadline(&due->ask_ns, g->until_ns != 0 ? l->renew_ns : soonest_ns);
        lower_deadline(&due->update_ns,
                       g->until_ns != 0 ? g->until_ns : attempt_deadline_ns(g, contention));
    } else if (g->try_ns != 0) {
        lower_deadline(&due->update_ns, g->try_ns);
    } else if (votes->free_ns > sl_lease_last_ask_ns(l)) {
        lower_deadline(&due->ask_ns, sl_lease_max(votes->free_ns, soonest_ns));
    } else if (votes->free_ns != 0) { /* the votes should have expired, so poll again soon */
        lower_deadline(&due->ask_ns, soonest_ns + l->step_ns);
    }
    if (!g->is_wanted && g->config->quorum == SL_QUORUM_OPTIONAL &&
        votes->contender_ns > sl_lease_last_ask_ns(l))
        lower_deadline(&due->ask_ns, sl_lease_max(votes->contender_ns, soonest_ns));
}

void sl_candidate_update_group(struct sl_engine *e, struct sl_group *g, struct sl_lease_due *due)
{
    struct sl_lease *l = e->lease;
    const struct sl_votes votes = sl_voters_tally(e, sl_lease_group_index(l, g));
    const enum sl_owner_reason blocker = sl_group_blocker(e, g);
    const bool is_eligible = blocker == SL_LEASE_ELIGIBLE;
    if (!is_eligible || sl_group_is_impaired(g) || sl_lease_is_isolated(l))
        g->preempt_ns = l->now_ns + g->config->preempt_delay_ns;
    if (!is_eligible)
        withdraw_candidacy(e, g, blocker);
    check_lease_expiry(e, g);
    const struct sl_contention contention = sl_contenders_evaluate(e, g);
    __atomic_store_n(&g->report.standbys, contention.standbys, __ATOMIC_RELAXED);
    if (g->is_wanted)
        evaluate_lease(e, g, &votes, &contention);
    if (g->until_ns != 0 && is_preempt_backoff_over(l, g, 2))
        g->preempt_count = 0;
    offer_handover_if_impaired(l, g);
    if (g->until_ns == 0) {
        const enum sl_owner_reason reason = update_observed_owner(e, g, &votes, &contention);
        const enum sl_owner_reason own =
            sl_group_is_impaired(g) ? (enum sl_owner_reason)__builtin_ctz(g->blockers) : reason;
        sl_lease_publish_owner_reason(g, is_eligible ? own : blocker);
    }
    if (is_eligible && !g->is_wanted)
        run_standby(e, g, &votes, &contention);
    update_deadlines(l, g, &votes, &contention, due);
}
