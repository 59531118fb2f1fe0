/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A candidate's vote requests (ASKs) and their replies (GRANTs). One ASK covers all groups, so they
 * share its schedule and backoff. Engine thread only.
 */
#include "lib/failover/lease/lease_private.h"

#define DOUBLINGS_MAX          10
/* Faster repetitions of a renewal could overload a slow link by themselves. */
#define REPEAT_INTERVAL_NS_MIN (SL_SECOND_NS / 16)

static void build_vote_request(const struct sl_lease *lease, struct sl_ask *ask)
{
    *ask = (struct sl_ask){
        .instance_id = lease->instance_id,
        .number = lease->number,
        .version = lease->version,
        .lease_duration_ms = (uint16_t)(lease->duration_ns / SL_MILLISECOND_NS),
        .voters_hash = lease->voters_hash,
        .term = lease->highest_term,
        .intent = lease->stop.intent,
    };
    sl_id_list_add_to_ask(lease, ask);
}

bool sl_candidate_has_majority_replied(const struct sl_lease *lease, uint32_t missed)
{
    uint32_t replies = 0;
    SL_FOR_EACH_VOTER (voter, lease)
        replies += voter->ask_sent_ns != 0 && lease->number - voter->grant.number <= missed;
    return replies >= sl_lease_majority(lease);
}

uint64_t sl_candidate_renewed_expiry_ns(const struct sl_lease *lease)
{
    return sl_lease_last_vote_request_ns(lease) + sl_lease_validity_ns(lease);
}

/*
 * Return true if a majority replied to the latest vote request (ASK) and every lease was renewed.
 * Both checks are needed, because a voter that has just started replies without voting.
 */
static bool did_last_vote_request_succeed(const struct sl_lease *lease)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->state == SL_GROUP_OWNER &&
            group->until_ns < sl_candidate_renewed_expiry_ns(lease) &&
            group->config->quorum == SL_QUORUM_REQUIRED)
            return false;
    }
    return sl_candidate_has_majority_replied(lease, 0);
}

static bool needs_vote_of(const struct sl_lease *lease, uint64_t id)
{
    bool is_needed = false;
    SL_FOR_EACH_GROUP (group, lease)
        is_needed |= sl_group_is_wanted(group) && sl_group_needs_vote_of(lease, group, id);
    return is_needed;
}

/*
 * Return true if a running contender does not reply. It may not have validated this node's address,
 * and a GRANT with roles then fits its limit only if the ASK has the group list.
 */
static bool may_need_longer_ask(struct sl_lease *lease, uint64_t id)
{
    const struct sl_contender *contender = sl_contenders_find(lease, id);
    return contender != NULL && lease->now_ns < contender->ask_rx_ns + lease->duration_ns &&
           sl_contender_is_silent_for(lease, contender,
                                      contender->round_trip_ns + lease->duration_ns / 8);
}

static void send_vote_request(struct sl_engine *e, struct sl_contender *to, struct sl_ask *ask)
{
    struct sl_grant grant;
    uint8_t record[SL_ASK_BYTES + sizeof(ask->groups.all)];
    const bool is_self = to->id == e->self_id;
    ask->voter_id = to->id;
    ask->needs_vote = needs_vote_of(e->lease, to->id);
    const bool has_groups =
        is_self || to->lacks_groups || to->has_old_list || may_need_longer_ask(e->lease, to->id);
    ask->groups.count = has_groups ? e->lease->list.ids.count : 0;
    ask->has_empty_list = has_groups && ask->groups.count == 0;
    to->lacks_groups = to->has_old_list = false;
    if (is_self && sl_voter_handle_vote_request(e, to->id, ask, &grant))
        sl_candidate_handle_grant(e, to->id, &grant);
    else if (!is_self && sl_lease_find_endpoint(e, to->id, &to->endpoint))
        sl_lease_send(e, record, sl_ask_record_write(record, ask), to->id, &to->endpoint);
}

static uint64_t retry_ns(const struct sl_lease *lease)
{
    return sl_lease_last_vote_request_ns(lease) + (2 * lease->step_ns << lease->retries);
}

/*
 * Reset the retry backoff if the last vote request (ASK) succeeded, or else double it. Double it
 * only once the retry interval has elapsed, because acquisition attempts send ASKs in bursts.
 */
static void update_retry_backoff(struct sl_lease *lease)
{
    if (did_last_vote_request_succeed(lease))
        lease->retries = 0;
    else if (lease->now_ns >= retry_ns(lease) && lease->retries < DOUBLINGS_MAX)
        lease->retries++;
}

/* Keep a sequence number recent, or it would seem to be in the future after 2^31 ASKs. */
static void keep_recent(const struct sl_lease *lease, uint32_t *number)
{
    if (sl_lease_is_number_newer(lease->number - SL_LEASE_ASKS, *number))
        *number = lease->number - SL_LEASE_ASKS;
}

void sl_candidate_send_vote_request(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    struct sl_ask ask;
    update_retry_backoff(lease);
    lease->repeats -= lease->repeats > 0;
    lease->must_send_ask = false;
    lease->sent_ns[++lease->number % SL_LEASE_ASKS] = lease->now_ns;
    sl_terms_propose_next(e);
    lease->sent_terms[lease->number % SL_LEASE_ASKS] = lease->highest_term;
    SL_FOR_EACH_GROUP (group, lease)
        keep_recent(lease, &group->first_number);
    keep_recent(lease, &lease->list.first_ask);
    lease->renew_ns = lease->now_ns + lease->duration_ns / 4 -
                      sl_random_next(&e->random) % (lease->duration_ns / 100);
    build_vote_request(lease, &ask);
    sl_contenders_await_replies(lease);
    for (uint32_t i = 0; i < lease->voter_count; i++)
        send_vote_request(e, &lease->voters[i].as_contender, &ask);
    for (struct sl_contender *contender = lease->contenders;
         contender < lease->contenders + lease->contender_count; contender++) {
        if (sl_voters_find(lease, contender->id) == NULL)
            send_vote_request(e, contender, &ask);
    }
    SL_STAT(e, group_vote_requests);
}

void sl_candidate_query_new_voter(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    struct sl_ask ask;
    build_vote_request(lease, &ask);
    ask.version++;
    ask.voters_hash += lease->newcomer.id;
    lease->newcomer.lacks_groups = lease->is_candidate;
    send_vote_request(e, &lease->newcomer, &ask);
}

uint64_t sl_candidate_next_vote_request_ns(const struct sl_lease *lease)
{
    const uint64_t ask_sent_ns = sl_lease_last_vote_request_ns(lease);
    if (lease->must_send_ask)
        return 0;
    if (lease->repeats > 0)
        return ask_sent_ns + lease->step_ns;
    if (!did_last_vote_request_succeed(lease))
        return SL_MIN(retry_ns(lease), lease->renew_ns);
    return ask_sent_ns + lease->duration_ns;
}

/*
 * The backoff alone can skip every moment at which a busy link has room. On a long path, a loss
 * shows too late, so the repetitions do not wait for it.
 */
uint64_t sl_candidate_repeat_renewal_ns(const struct sl_lease *lease, const struct sl_group *group)
{
    const uint64_t rtt_ns = lease->quorum_rtt_ns;
    const uint64_t least_ns = SL_MAX(lease->duration_ns / 16, REPEAT_INTERVAL_NS_MIN);
    const uint64_t interval_ns = SL_MIN(SL_MAX(rtt_ns, least_ns), 2 * least_ns);
    const uint64_t lead_ns = rtt_ns + lease->duration_ns / 4;
    return SL_MAX(sl_lease_last_vote_request_ns(lease) + interval_ns,
                  group->until_ns - SL_MIN(group->until_ns, lead_ns));
}

/*
 * Update the voter's RTT estimate. It rises slowly but falls immediately, because a pause can
 * inflate a single sample.
 */
static void update_rtt(struct sl_voter *voter, uint64_t rtt_ns)
{
    const bool is_shorter = voter->ask_sent_ns == 0 || rtt_ns < voter->round_trip_ns;
    voter->round_trip_ns = is_shorter ? rtt_ns : (3 * voter->round_trip_ns + rtt_ns) / 4;
}

static void record_votes(struct sl_lease *lease, struct sl_voter *voter)
{
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        const struct sl_group *group = &lease->groups[i];
        voter->holders[i] = sl_grant_find_holder(&voter->grant, i);
        if (sl_group_is_wanted(group) &&
            !sl_lease_is_number_newer(group->first_number, voter->grant.number) &&
            sl_group_bits_test(&voter->grant.granted, i))
            voter->valid_ns[i] = voter->ask_sent_ns + sl_lease_validity_ns(lease);
    }
}

static void handle_voter_grant(struct sl_lease *lease, struct sl_voter *voter,
                               const struct sl_grant *grant)
{
    const uint64_t sent_ns = lease->sent_ns[grant->number % SL_LEASE_ASKS];
    sl_contender_handle_grant(lease, &voter->as_contender, grant);
    if (sent_ns < voter->ask_sent_ns ||
        (voter->ask_sent_ns != 0 && grant->number == voter->grant.number))
        return;
    voter->version = grant->version;
    voter->refuses_list = (grant->flags & SL_GRANT_OTHER_LIST) != 0;
    voter->last_reply_ns = lease->now_ns;
    if (voter->has_list_ns == 0 && grant->version >= lease->version + voter->refuses_list)
        voter->has_list_ns = lease->now_ns;
    if (grant->flags & SL_GRANT_NO_VOTE)
        return;
    update_rtt(voter, lease->now_ns - sent_ns);
    voter->grant = *grant;
    voter->ask_sent_ns = sent_ns;
    voter->proposed_term = lease->sent_terms[grant->number % SL_LEASE_ASKS];
    voter->grant_rx_ns = lease->now_ns;
    record_votes(lease, voter);
}

void sl_candidate_handle_grant(struct sl_engine *e, uint64_t id, struct sl_grant *grant)
{
    struct sl_lease *lease = e->lease;
    struct sl_voter *voter = sl_voters_find(lease, id);
    struct sl_contender *contender = sl_contenders_find(lease, id);
    if ((voter == NULL && contender == NULL && id != lease->newcomer.id) ||
        grant->instance_id != lease->instance_id ||
        lease->number - grant->number >= SL_LEASE_ASKS ||
        lease->sent_ns[grant->number % SL_LEASE_ASKS] == 0) {
        sl_engine_count_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    if (sl_lease_is_number_newer(lease->list.first_ask, grant->number))
        return; /* it refers to an earlier list */
    sl_id_list_translate_grant(lease, grant);
    grant->prior_term = sl_term_if_plausible(e, grant->prior_term);
    if (contender != NULL)
        sl_contender_handle_grant(lease, contender, grant);
    if (contender != NULL && contender->number == grant->number) {
        sl_contenders_handle_roles(e, contender);
        sl_copies_handle_grant(lease, id, grant);
    }
    /*
     * Record the votes only if this node is a candidate. Other nodes send ASKs only to check a
     * proposed voter list, so their record of the votes would go stale.
     */
    if (voter != NULL && lease->is_candidate)
        handle_voter_grant(lease, voter, grant);
    if (voter != NULL && sl_lease_is_number_newer(grant->number, lease->drain.last_stale_number)) {
        const uint32_t bit = 1u << (voter - lease->voters);
        const bool stays = !(grant->flags & (SL_GRANT_AWAY | SL_GRANT_OTHER_LIST));
        lease->drain.staying = (lease->drain.staying & ~bit) | (stays ? bit : 0);
    }
    sl_proposal_handle_grant(lease, id, grant);
}
