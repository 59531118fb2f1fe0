/* SPDX-License-Identifier: BSD-3-Clause */
/* A candidate's ASKs, and the GRANTs that answer them. One ASK is about all its groups. */
#include "lib/modules/lease/lease_private.h"

#define DOUBLINGS_MAX  10
/* Losses seldom leave this many ASKs in a row without a majority's answers. */
#define UNANSWERED_MAX 8

static void describe(const struct sl_lease *l, struct sl_ask *ask)
{
    *ask = (struct sl_ask){
        .life = l->life,
        .number = l->number,
        .version = l->version,
        .promise_ms = (uint16_t)(l->promise_ns / SL_LEASE_MS),
        .witnesses_hash = l->witnesses_hash,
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
        if (g->until_ns != 0 && g->until_ns < renewed_ns && g->config->prefer == SL_PREFER_ONE)
            return false;
    }
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++)
        answers += v->asked_ns != 0 && v->grant.number == l->number;
    return answers >= sl_lease_majority(l);
}

/* Late answers count, because on a long path the next ASK leaves before they come. */
bool sl_asking_is_unanswered(const struct sl_lease *l)
{
    uint32_t answers = 0;
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++)
        answers += v->asked_ns != 0 && l->number - v->grant.number <= UNANSWERED_MAX;
    return answers < sl_lease_majority(l);
}

static void ask_one(struct sl_engine *e, struct sl_voter *v, struct sl_ask *ask)
{
    struct sl_grant grant;
    uint8_t record[SL_ASK_BYTES + sizeof(ask->groups.all)];
    const bool is_self = v->id == e->self_id;
    ask->witness_id = v->id;
    ask->groups.count = is_self || v->lacks_groups ? e->lease->config->group_count : 0;
    v->lacks_groups = false;
    if (is_self && sl_witness_answer(e, v->id, ask, &grant))
        sl_asking_take(e, v->id, &grant);
    else if (!is_self && sl_lease_find_endpoint(e, v->id, &v->endpoint))
        sl_lease_send(e, record, sl_ask_write(record, ask), v->id, &v->endpoint);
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
        ask_one(e, &l->voters[i], &ask);
    SL_STAT(e, owners_asks);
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

static void count_promises(struct sl_lease *l, struct sl_voter *v)
{
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const struct sl_group *g = &l->groups[i];
        if (g->is_wanted && !sl_lease_is_newer(g->first_number, v->grant.number) &&
            sl_group_bits_has(&v->grant.granted, i))
            v->valid_ns[i] = v->asked_ns + sl_lease_length_ns(l);
    }
}

void sl_asking_take(struct sl_engine *e, uint64_t id, const struct sl_grant *grant)
{
    struct sl_lease *l = e->lease;
    struct sl_voter *v = sl_voters_find(l, id);
    const uint64_t sent_ns = l->sent_ns[grant->number % SL_LEASE_ASKS];
    if (v == NULL || grant->life != l->life || l->number - grant->number >= SL_LEASE_ASKS ||
        sent_ns == 0) {
        sl_engine_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    if (sent_ns < v->asked_ns || (v->asked_ns != 0 && grant->number == v->grant.number))
        return;
    v->version = grant->version;
    v->lacks_groups = (grant->flags & SL_GRANT_SEND_GROUPS) != 0;
    v->refuses_list = (grant->flags & SL_GRANT_OTHER_LIST) != 0;
    v->has_agreed |= !v->refuses_list && grant->version == l->version;
    v->heard_ns = l->now_ns;
    if (v->has_list_ns == 0 && grant->version >= l->version + v->refuses_list)
        v->has_list_ns = l->now_ns;
    if (grant->flags != 0)
        return;
    note_round_trip(v, l->now_ns - sent_ns);
    v->grant = *grant;
    v->asked_ns = sent_ns;
    v->answered_ns = l->now_ns;
    note_holders(l, v);
    count_promises(l, v);
}
