/* SPDX-License-Identifier: BSD-3-Clause */
/* Name conflicts: decides which of two nodes keeps their name. */
#include "lib/gossip/detect/detect_state.h"

#include <string.h>

#include "lib/base/macros.h"
#include "lib/wire/placeholder.h"

/*
 * Supersede the ALIVE record of an unresponsive node with the same name. Limit the attempts, in
 * case that node is alive but unreachable. Attempts against a later generation are not counted in
 * this function, because sl_refute_alive_from_other_run() counts them.
 */
static void supersede_stale_claim(struct sl_engine *e, uint64_t word)
{
    bool is_counted = sl_word_generation(word) > sl_word_generation(e->self_word);
    if (word >= e->self_word && !is_counted && sl_namesake_detect_duplicate(e, word))
        return;
    sl_refute_alive_from_other_run(e, word);
}

/*
 * Consecutive replies from a node with the same name before this one gives up the name. Probing
 * then continues at a lower rate until the other node stops replying.
 */
#define REPLIES_TO_YIELD     5
#define HOLDER_PROBE_NS      SL_SECOND_NS
#define HOLDER_SLOW_PROBE_NS (5 * SL_SECOND_NS)
#define HOLDER_TIMEOUT_NS    (8 * HOLDER_PROBE_NS)
/* Lifetime of a member's confirmation. It is requested with each probe, so two may be lost. */
#define CONFIRMATION_NS      (3 * HOLDER_SLOW_PROBE_NS + HOLDER_PROBE_NS)

void sl_name_conflict_handle_timeout(struct sl_engine *e, const struct sl_endpoint *endpoint,
                                     uint64_t word)
{
    struct sl_name_holder *holder = &e->detect->name_holder;
    if (holder->replies >= REPLIES_TO_YIELD && sl_endpoint_equal(&holder->endpoint, endpoint)) {
        /*
         * The node that holds this name may have left, or its reply was lost. Rejoin through the
         * seeds to find out.
         */
        holder->replies = 0;
    } else {
        e->detect->silent_holder = *endpoint;
        e->detect->silent_since_ns = e->now_ns;
        supersede_stale_claim(e, word);
    }
    if (e->phase == SL_PHASE_JOINING)
        sl_timer_set(&e->timers, &e->join_timer, e->now_ns);
}

/*
 * Return the conflicting node's plane b address, or an unset endpoint if this node cannot probe it.
 * A record from a previous run may contain this node's own address.
 */
static struct sl_endpoint usable_second_endpoint(const struct sl_engine *e,
                                                 const struct sl_identity *other)
{
    const struct sl_endpoint second = sl_fields_second_endpoint(other->fields, other->fields_bytes);
    const bool can_probe = e->planes != NULL && !sl_self_has_endpoint(e, &second) &&
                           sl_endpoint_is_v4(&second) == sl_endpoint_is_v4(&e->config.second);
    return can_probe ? second : (struct sl_endpoint){.port = 0};
}

void sl_name_conflict_handle_claim(struct sl_engine *e, const struct sl_record *claim,
                                   const struct sl_endpoint *requested_from)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    if (requested_from != NULL) {
        e->detect->name_check.peer = *requested_from;
        e->detect->name_holder.confirmed_ns = e->now_ns;
    } else if (e->evidence.is_signed && e->phase == SL_PHASE_JOINING) {
        return; /* the probe would delay the join, and the claim may be a replay */
    }
    const struct sl_identity *other = &claim->identity;
    bool has_v4 = sl_endpoint_is_set(&e->config.v4) && sl_endpoint_is_set(&other->v4);
    bool has_v6 = sl_endpoint_is_set(&e->config.v6) && sl_endpoint_is_set(&other->v6);
    const bool shares_family = has_v4 || has_v6;
    const struct sl_endpoint *address =
        has_v4 || !sl_endpoint_is_set(&other->v6) ? &other->v4 : &other->v6;
    const struct sl_endpoint second = usable_second_endpoint(e, other);
    /*
     * Prefer plane b if plane a has only a placeholder address, which is unroutable and identical
     * for all nodes with the same name.
     */
    const bool has_first_plane = shares_family &&
                                 !sl_is_placeholder_address(&other->v4, e->self_id) &&
                                 !sl_is_placeholder_address(&e->config.v4, e->self_id);
    if (!has_first_plane && sl_endpoint_is_set(&second))
        address = &second;
    e->detect->conflict_second = second;
    if (sl_namesake_is_silent(e, address))
        supersede_stale_claim(e, claim->word);
    else if (shares_family || address == &second)
        sl_probe_start_name_conflict_check(e, address, claim->word, 0);
    else
        sl_name_conflict_handle_timeout(e, address, claim->word);
}

static bool should_yield_name(const struct sl_engine *e, uint64_t other_initial_word,
                              const struct sl_endpoint *other)
{
    if (sl_join_awaits_name(e->join_state))
        return true;
    uint64_t own_generation = sl_word_generation(e->fast.initial_word);
    uint64_t other_generation = sl_word_generation(other_initial_word);
    if (own_generation != other_generation)
        return own_generation > other_generation;
    const struct sl_endpoint *own_endpoint =
        sl_endpoint_is_v4(other) || !sl_endpoint_is_set(&e->config.v6) ? &e->config.v4
                                                                       : &e->config.v6;
    if (other->plane != 0)
        own_endpoint = &e->config.second;
    int order = memcmp(own_endpoint->ip, other->ip, sizeof(own_endpoint->ip));
    return order != 0 ? order > 0 : own_endpoint->port > other->port;
}

/*
 * The interval between name conflict checks is the time since the join divided by this value, up to
 * CHECK_EVERY_MAX_NS.
 */
#define CHECKS_PER_AGE     4
#define CHECK_EVERY_MAX_NS (60 * SL_SECOND_NS)

void sl_name_conflict_start_checks(struct sl_engine *e)
{
    e->detect->name_check.since_ns = e->now_ns;
}

static bool request_own_record(struct sl_engine *e)
{
    const struct sl_endpoint *peer = &e->detect->name_check.peer;
    return sl_endpoint_is_set(peer) &&
           sl_request_range(e, peer, e->self_id, e->self_id,
                            sl_admission_request_cookie(e, e->self_id, peer), false,
                            SL_CLAIM_REQUEST_BYTES);
}

void sl_name_conflict_check(struct sl_engine *e, const struct sl_endpoint *member)
{
    struct sl_name_check *check = &e->detect->name_check;
    check->peer = *member;
    if (e->phase != SL_PHASE_MEMBER || check->since_ns == 0)
        return;
    uint64_t every_ns = (e->now_ns - check->since_ns) / CHECKS_PER_AGE;
    every_ns = SL_MIN(every_ns, CHECK_EVERY_MAX_NS);
    if (e->now_ns - check->requested_ns >= every_ns && request_own_record(e))
        check->requested_ns = e->now_ns;
}

/*
 * For this long after joining, peers may still associate this node's name with another node's
 * signing key.
 */
#define NEWCOMER_PERIOD_NS (30 * SL_SECOND_NS)

/* A reply under a pair key proves that its sender holds this node's key. */
bool sl_name_conflict_is_key_in_doubt(const struct sl_engine *e)
{
    if (e->detect->reply_auth.has_paired)
        return false;
    return e->phase == SL_PHASE_JOINING ||
           sl_detect_is_recent(e, e->detect->name_check.since_ns, NEWCOMER_PERIOD_NS);
}

void sl_name_conflict_handle_frame(struct sl_engine *e, const struct sl_input *input)
{
    /*
     * A joining node does not report the conflict yet, but waits for the result of its own probe.
     */
    if (e->phase == SL_PHASE_MEMBER)
        sl_namesake_notify(e, SL_EVENT_NAME_CONFLICT, &input->from, 0);
}

/* Count a reply from the name's holder, and return the number of consecutive replies. */
static uint32_t count_name_holder_reply(struct sl_engine *e, const struct sl_endpoint *endpoint)
{
    struct sl_name_holder *other = &e->detect->name_holder;
    bool is_consecutive = sl_endpoint_equal(&other->endpoint, endpoint) &&
                          e->now_ns - other->last_reply_ns < HOLDER_TIMEOUT_NS;
    other->replies = is_consecutive ? other->replies + 1 : 1;
    other->endpoint = *endpoint;
    other->last_reply_ns = e->now_ns;
    return other->replies;
}

static bool is_holder_confirmed(const struct sl_engine *e)
{
    return !e->evidence.is_signed ||
           sl_detect_is_recent(e, e->detect->name_holder.confirmed_ns, CONFIRMATION_NS);
}

/* Handle a reply from a node that takes precedence. Return true if this node yields now. */
static bool defer_to_holder(struct sl_engine *e, const struct sl_probe *probe)
{
    const uint32_t replies = count_name_holder_reply(e, &probe->endpoint);
    if (replies >= REPLIES_TO_YIELD && !is_holder_confirmed(e)) {
        /*
         * A node that has already yielded asks its seeds, in case only the confirmation was lost.
         */
        if (e->join_state != SL_JOIN_NAME_IN_USE)
            e->detect->name_holder.replies = 0;
        sl_name_conflict_handle_timeout(e, &probe->endpoint, probe->word);
        return false;
    }
    if (replies >= REPLIES_TO_YIELD && sl_join_transition(e, SL_JOIN_ON_NAME_LOST))
        sl_rumors_remove(&e->gossip->rumors, e->gossip->own_item);
    if (e->evidence.is_signed)
        (void)request_own_record(e);
    sl_probe_start_name_conflict_check(e, &probe->endpoint, probe->word,
                                       replies < REPLIES_TO_YIELD ? HOLDER_PROBE_NS
                                                                  : HOLDER_SLOW_PROBE_NS);
    return replies == REPLIES_TO_YIELD;
}

void sl_name_conflict_handle_ack(struct sl_engine *e, const struct sl_probe *probe,
                                 const struct sl_input *input)
{
    const uint64_t other_initial_word = input->body.probe.target_word;
    bool has_yielded = false;
    if (should_yield_name(e, other_initial_word, &probe->endpoint))
        has_yielded = defer_to_holder(e, probe);
    else
        sl_refute_alive_from_other_run(e, probe->word);
    sl_namesake_notify(e, has_yielded ? SL_EVENT_NAME_IN_USE : SL_EVENT_NAME_CONFLICT,
                       &probe->endpoint, other_initial_word);
}
