/* SPDX-License-Identifier: BSD-3-Clause */
/* Name conflicts: decides which of two nodes keeps their name, and notifies users. */
#include "lib/gossip/detect/detect_state.h"

#include <string.h>

#include "lib/api/macros.h"
#include "lib/wire/stand_in.h"

/* Two nodes with one name may meet in every frame, so users get one event in this time. */
#define NOTIFY_INTERVAL_NS (10 * SL_SECOND_NS)

static void notify_conflict(struct sl_engine *e, enum sl_event_type type,
                            const struct sl_endpoint *endpoint, uint64_t other_birth)
{
    bool again = type == SL_EVENT_NAME_CONFLICT && e->detect->name_conflict_notified_ns != 0 &&
                 e->now_ns - e->detect->name_conflict_notified_ns < NOTIFY_INTERVAL_NS;
    if (again)
        return;
    e->detect->name_conflict_notified_ns = e->now_ns;
    struct sl_event event = {
        .type = type,
        .id = e->self_id,
        .word = e->self_word,
        .previous_word = other_birth,
        .endpoint = *endpoint,
    };
    e->host.event(e->host.context, &event);
}

/* An earlier life with a faster clock is overtaken once or twice. A second node with the same name
 * and address would raise its word again each time, and rumors of it would reach all members. */
#define OVERTAKEN_MAX     2
#define OVERTAKEN_LONG_NS 60000000000ull

/* A holder of the name at this address did not answer lately. */
static bool was_silent(const struct sl_engine *e, const struct sl_endpoint *there)
{
    return sl_endpoint_equal(there, &e->detect->silent_holder) &&
           e->now_ns - e->detect->silent_since_ns < e->config.join_retry_max_ns;
}

/* The other node's address, as far as it is known. It is that of a silent holder that keeps
 * claiming the name, or else this node's own. */
static const struct sl_endpoint *twin_endpoint(const struct sl_engine *e)
{
    const struct sl_endpoint *holder = &e->detect->silent_holder;
    if (sl_endpoint_is_set(holder) && was_silent(e, holder))
        return holder;
    return sl_endpoint_is_set(&e->config.v4) ? &e->config.v4 : &e->config.v6;
}

bool sl_name_conflict_is_twin(struct sl_engine *e, uint64_t word)
{
    struct sl_twin *twin = &e->detect->twin;
    if (sl_word_status(word) != SL_ALIVE || e->phase != SL_PHASE_MEMBER)
        return false;
    if (e->now_ns - twin->since_ns >= OVERTAKEN_LONG_NS)
        twin->overtaken = 0;
    if (twin->overtaken > OVERTAKEN_MAX)
        return true;
    twin->since_ns = e->now_ns;
    if (++twin->overtaken <= OVERTAKEN_MAX)
        return false;
    notify_conflict(e, SL_EVENT_NAME_CONFLICT, twin_endpoint(e), word);
    return true;
}

/* Overtakes the word of a silent holder of the name. Once is enough for an earlier life. But a live
 * node that cannot be reached from here would answer with a greater word each time, so the number
 * of times is limited. sl_refute_claim() counts only words of later generations. */
static void overtake_silent(struct sl_engine *e, uint64_t word)
{
    bool is_counted = sl_word_generation(word) > sl_word_generation(e->self_word);
    if (word >= e->self_word && !is_counted && sl_name_conflict_is_twin(e, word))
        return;
    sl_refute_claim(e, word);
}

/* This node gives up its name only to a node that keeps answering at the address it claims. Then it
 * asks that node less often, until it is silent. */
#define RIVAL_ANSWERS     5
#define RIVAL_EVERY_NS    SL_SECOND_NS
#define RIVAL_WAIT_NS     5000000000ull
#define RIVAL_PATIENCE_NS (8 * RIVAL_EVERY_NS)

void sl_name_conflict_silence(struct sl_engine *e, const struct sl_endpoint *endpoint,
                              uint64_t word)
{
    struct sl_name_rival *rival = &e->detect->name_rival;
    if (rival->answers >= RIVAL_ANSWERS && sl_endpoint_equal(&rival->endpoint, endpoint)) {
        /* Ask the seeds who has the name now: the rival may have left, or only this one answer was
         * lost. */
        rival->answers = 0;
    } else {
        e->detect->silent_holder = *endpoint;
        e->detect->silent_since_ns = e->now_ns;
        overtake_silent(e, word);
    }
    if (e->phase == SL_PHASE_JOINING)
        sl_timer_set(&e->timers, &e->join_timer, e->now_ns);
}

/* The other node's second address, if this node can ask there. A claim of its own earlier life may
 * have the address that it has itself. */
static struct sl_endpoint second_of(const struct sl_engine *e, const struct sl_identity *other)
{
    const struct sl_endpoint second = sl_fields_second(other->fields, other->fields_bytes);
    const bool can_ask = e->planes != NULL && !sl_self_has_endpoint(e, &second) &&
                         sl_endpoint_is_v4(&second) == sl_endpoint_is_v4(&e->config.second);
    return can_ask ? second : (struct sl_endpoint){.port = 0};
}

void sl_name_conflict_claimed(struct sl_engine *e, const struct sl_record *claim)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    const struct sl_identity *other = &claim->identity;
    bool has_v4 = sl_endpoint_is_set(&e->config.v4) && sl_endpoint_is_set(&other->v4);
    bool has_v6 = sl_endpoint_is_set(&e->config.v6) && sl_endpoint_is_set(&other->v6);
    const struct sl_endpoint *there =
        has_v4 || !sl_endpoint_is_set(&other->v6) ? &other->v4 : &other->v6;
    const struct sl_endpoint second = second_of(e, other);
    /* No frame reaches a stand-in or leaves from one, and all nodes of one name have the same. */
    const bool has_first_plane = (has_v4 || has_v6) && !sl_is_stand_in(&other->v4, e->self_id) &&
                                 !sl_is_stand_in(&e->config.v4, e->self_id);
    if (!has_first_plane && sl_endpoint_is_set(&second))
        there = &second;
    e->detect->rival_second = second;
    if (was_silent(e, there))
        overtake_silent(e, claim->word);
    else if (has_v4 || has_v6 || there == &second)
        sl_probe_start_conflict(e, there, claim->word, 0);
    else
        sl_name_conflict_silence(e, there, claim->word);
}

static bool is_later(const struct sl_engine *e, uint64_t other_birth,
                     const struct sl_endpoint *other)
{
    if (e->phase == SL_PHASE_JOINING && !e->name_is_free)
        return true;
    uint64_t mine = sl_word_generation(e->fast.birth_word);
    uint64_t theirs = sl_word_generation(other_birth);
    if (mine != theirs)
        return mine > theirs;
    const struct sl_endpoint *me = sl_endpoint_is_v4(other) || !sl_endpoint_is_set(&e->config.v6)
                                       ? &e->config.v4
                                       : &e->config.v6;
    if (other->plane != 0)
        me = &e->config.second;
    int order = memcmp(me->ip, other->ip, sizeof(me->ip));
    return order != 0 ? order > 0 : me->port > other->port;
}

/* Checks are frequent at first, then rarer, up to CHECK_EVERY_MAX_NS apart. */
#define CHECKS_PER_AGE     4
#define CHECK_EVERY_MAX_NS 60000000000ull

void sl_name_conflict_joined(struct sl_engine *e)
{
    e->detect->name_check.since_ns = e->now_ns;
}

void sl_name_conflict_check(struct sl_engine *e, const struct sl_endpoint *member)
{
    struct sl_name_check *check = &e->detect->name_check;
    if (e->phase != SL_PHASE_MEMBER || check->since_ns == 0)
        return;
    uint64_t every_ns = (e->now_ns - check->since_ns) / CHECKS_PER_AGE;
    if (every_ns > CHECK_EVERY_MAX_NS)
        every_ns = CHECK_EVERY_MAX_NS;
    if (e->now_ns - check->asked_ns >= every_ns &&
        sl_request_range(e, member, e->self_id, e->self_id, 0, false, SL_CLAIM_QUESTION_BYTES))
        check->asked_ns = e->now_ns;
}

/* Members may hold another node's key for this name until this long after a join. */
#define NEW_FOR_NS 30000000000ull

bool sl_name_conflict_is_new(const struct sl_engine *e)
{
    uint64_t since_ns = e->detect->name_check.since_ns;
    return e->phase == SL_PHASE_JOINING || (since_ns != 0 && e->now_ns - since_ns < NEW_FOR_NS);
}

void sl_name_conflict_frame(struct sl_engine *e, const struct sl_input *input)
{
    /* While joining, this node's own probe decides. */
    if (e->phase == SL_PHASE_MEMBER)
        notify_conflict(e, SL_EVENT_NAME_CONFLICT, &input->from, 0);
}

/* Counts the other node's answers in a row. */
static uint32_t count_answer(struct sl_engine *e, const struct sl_endpoint *endpoint)
{
    struct sl_name_rival *other = &e->detect->name_rival;
    bool goes_on = sl_endpoint_equal(&other->endpoint, endpoint) &&
                   e->now_ns - other->answered_ns < RIVAL_PATIENCE_NS;
    other->answers = goes_on ? other->answers + 1 : 1;
    other->endpoint = *endpoint;
    other->answered_ns = e->now_ns;
    return other->answers;
}

/* While another member has the name, this node sends nothing under it, like a node that has not
 * joined yet. It takes the name once it is free. */
static void wait_for_name(struct sl_engine *e)
{
    e->name_is_free = false;
    sl_rumors_remove(&e->spread->rumors, e->spread->own_item);
    if (e->phase == SL_PHASE_JOINING)
        return;
    sl_engine_set_phase(e, SL_PHASE_JOINING);
    sl_budget_publish(e);
}

/* Where members sign, anybody can repeat a claim that this node made at an earlier address, and
 * answer from there. A true holder of the name has seen this node's claim in the PING, and signs a
 * greater one. */
static bool may_be_recorded(const struct sl_engine *e, const struct sl_probe *probe)
{
    return e->evidence.is_signed && !sl_name_conflict_is_new(e) && probe->word < e->self_word;
}

void sl_name_conflict_answer(struct sl_engine *e, const struct sl_probe *probe,
                             const struct sl_input *input)
{
    uint64_t other_birth = input->body.probe.target_word;
    uint32_t answers = 0;
    if (is_later(e, other_birth, &probe->endpoint) && !may_be_recorded(e, probe)) {
        answers = count_answer(e, &probe->endpoint);
        if (answers >= RIVAL_ANSWERS)
            wait_for_name(e);
        sl_probe_start_conflict(e, &probe->endpoint, probe->word,
                                answers < RIVAL_ANSWERS ? RIVAL_EVERY_NS : RIVAL_WAIT_NS);
    } else {
        sl_refute_claim(e, probe->word);
    }
    notify_conflict(e, answers == RIVAL_ANSWERS ? SL_EVENT_NAME_IN_USE : SL_EVENT_NAME_CONFLICT,
                    &probe->endpoint, other_birth);
}
