/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Matches ACKs and NACKs to probes, and updates address validation, path estimates and suspicions
 * from them. Engine thread.
 */
#include "lib/gossip/detect/probe_private.h"

static void note_agreement(struct sl_engine *e, const struct sl_header *header)
{
    const struct sl_view_summary *mine = sl_view_summary(e->view);
    if (header->view_hash != mine->view_hash) {
        e->member->settle.differed_ns = e->now_ns;
        return;
    }
    e->member->settle.agreed_ns = e->now_ns;
    if (!e->member->settle.awaiting_agreement)
        return;
    e->member->settle.awaiting_agreement = false;
    sl_histogram_record(e->detect->convergence, e->now_ns - e->member->settle.changed_ns);
}

/* Members send no rumors to a node that they have not probed yet, and in a large cluster that
 * takes hours. Meanwhile most of this node's own probes are first ones, too. So after a first probe
 * it pulls from a member with another view. The padding makes room for the answer. */
static void pull_news(struct sl_engine *e, const struct sl_probe *p, const struct sl_header *ack)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!p->is_bare || p->purpose != SL_PROBE_ROUND || e->phase != SL_PHASE_MEMBER ||
        ack->view_hash == sl_view_summary(e->view)->view_hash)
        return;
    if (!sl_engine_has_room(e, 2 * SL_SMALL_FRAME_BYTES) ||
        !sl_engine_begin(e, SL_FRAME_PULL, 0, &buffer, &length))
        return;
    sl_record_write_pad(buffer.bytes + length, SL_SMALL_FRAME_BYTES - length);
    sl_engine_send(e, &buffer, SL_SMALL_FRAME_BYTES, SL_CLASS_MEMBERSHIP, &p->endpoint, 1);
}

/* The ACK shows a newer word than the one held, but it is no claim: request the claim. */
static void fetch_claim(struct sl_engine *e, const struct sl_probe *p, uint64_t its_word)
{
    const uint64_t held = sl_view_slot_word(e->view, p->slot);
    bool is_newer = sl_word_status(its_word) == SL_ALIVE && its_word > held;
    /* Few nodes try to reconnect at once. A member that restarted may know nobody to gossip to. */
    bool is_my_turn = p->purpose == SL_PROBE_RECONNECT ||
                      sl_word_generation(its_word) != sl_word_generation(held) ||
                      sl_choice_is_verifier(e, SL_VERIFIERS);
    if (is_newer && is_my_turn && sl_view_is_validated_in(e->view, p->slot, p->endpoint.plane) &&
        sl_endpoint_is_set(&p->endpoint))
        sl_request_range(e, &p->endpoint, p->target_id, p->target_id, 0, true,
                         SL_CLAIM_QUESTION_BYTES);
}

/* Only a probe's first try is long. */
static void learn_of_length(struct sl_engine *e, const struct sl_probe *p, uint32_t answered_try)
{
    uint32_t zone = sl_pmtu_zone(e, p->slot);
    if (answered_try == 1)
        sl_pmtu_confirm(e, zone, p->first_bytes);
    if (p->first_bytes > sl_pmtu_bytes(e, zone))
        sl_pmtu_tested(e, zone, p->first_bytes, answered_try == 0);
    else if (answered_try == 0)
        sl_pmtu_passed(e, zone, p->first_bytes);
    else
        sl_pmtu_long_lost(e, zone);
}

/* Each try has its own number, so even a late answer shows which try arrived. Earlier tries count
 * as lost if their answers would be late by now. Answers through helpers are not counted. If all
 * tries were lost, the path is probably cut, and if all nodes then used more tries, they would
 * overload the member. */
static void learn_of_path(struct sl_engine *e, const struct sl_probe *p,
                          const struct sl_input *input)
{
    /* The answer may have waited in this node's own queue. */
    if (p->first_try_ns < e->detect->stalled_ns)
        return;
    struct sl_round_trip *trip = sl_probe_round_trip(e, p->slot);
    uint64_t timeout_ns = sl_round_trip_timeout_ns(trip);
    uint32_t answered_try = input->header.probe % SL_TRIES_MAX;
    uint32_t lost = 0;
    for (uint32_t i = 0; i < p->tries; i++) {
        uint64_t sent_ns = p->first_try_ns + p->sent_us[i] * 1000ull;
        uint64_t took_ns = input->received_ns > sent_ns ? input->received_ns - sent_ns : 0;
        if (i == answered_try) {
            sl_histogram_record(e->detect->probe_rtt, took_ns);
            sl_round_trip_note(trip, took_ns);
            sl_round_trip_note_tries(trip, 0, 1);
        } else if (i < answered_try && timeout_ns != 0 && took_ns > timeout_ns) {
            lost++;
        }
    }
    sl_round_trip_note_tries(trip, lost, 0);
    sl_engine_publish_paths(e);
    if (p->first_bytes > SL_FRAME_BYTES_MIN)
        learn_of_length(e, p, answered_try);
}

/* The target itself has answered, in one of its planes. */
static void validate_target(struct sl_engine *e, const struct sl_probe *p, bool is_by_other)
{
    const struct sl_endpoint *at = is_by_other ? &p->other.at : &p->endpoint;
    sl_count(&e->detect->counts.answered, 1);
    sl_count(&e->detect->counts.answered_v4, sl_endpoint_is_v4(at));
    sl_member_validate(e, p->target_id, at);
    if (p->is_bare)
        sl_deferred_relays_run(e, p->target_id, at);
    sl_probe_hand_over(e, p, is_by_other);
}

/* What an answer means for the member, which may have been forgotten meanwhile. */
static void conclude(struct sl_engine *e, const struct sl_probe *p, const struct sl_input *input,
                     bool direct)
{
    bool same_member = sl_view_slot_id(e->view, p->slot) == p->target_id;
    if (same_member) {
        if (!input->is_by_group || sl_word_is_live(sl_view_slot_word(e->view, p->slot)))
            sl_zone_rule_answered(e, p->slot);
        if (sl_endpoint_is_set(&p->endpoint))
            sl_indirect_note(e, p, direct);
    }
    if (p->purpose == SL_PROBE_CANARY)
        sl_zone_rule_probe_ended(e, p->zone);
    if (!same_member)
        return;
    fetch_claim(e, p, input->body.probe.target_word);
    /* A dead member that replies without the pair key has forgotten this node. */
    if (direct && input->is_by_group && sl_word_status(p->word) == SL_DEAD)
        sl_self_introduce(e, &p->endpoint);
    if (p->purpose != SL_PROBE_FINAL)
        return;
    if (e->evidence.is_signed && (input->is_by_group || !direct))
        sl_suspicion_withdraw(e, p->slot);
    else
        sl_suspicion_final(e, p->slot, p->started_ns, true);
}

static void take_answer(struct sl_engine *e, struct sl_probe *p, const struct sl_input *input,
                        bool direct, bool is_by_other)
{
    if (direct)
        validate_target(e, p, is_by_other);
    note_agreement(e, &input->header);
    struct sl_probe answered = *p;
    sl_probe_release(e, p);
    if (answered.purpose == SL_PROBE_CONFLICT) {
        sl_name_conflict_answer(e, &answered, input);
        return;
    }
    if (!direct)
        SL_STAT(e, probes_indirect);
    if (sl_probe_measures_health(&answered))
        sl_stall_note_health(e, -1);
    if (answered.purpose == SL_PROBE_ROUND)
        sl_health_note_probe(&e->health, true);
    /* A plane that is down says nothing about losses and lengths in the one that works. */
    if (is_by_other)
        answered.endpoint = answered.other.at;
    else if (direct)
        learn_of_path(e, &answered, input);
    if (direct) {
        sl_name_conflict_check(e, &answered.endpoint);
        pull_news(e, &answered, &input->header);
    }
    conclude(e, &answered, input, direct);
}

static bool is_from_target(const struct sl_probe *p, const struct sl_endpoint *asked,
                           const struct sl_input *input)
{
    /* Only the address counts: an answer leaves from the port of the lane that took the PING. */
    return input->header.sender_id == p->target_id && sl_ip_equal(&input->from, asked);
}

/* The sender's index among the helpers that were asked; SL_HELPERS_MAX: it is none of them, or sent
 * from another address. */
static uint32_t helper_of(const struct sl_engine *e, const struct sl_probe *p,
                          const struct sl_input *input)
{
    uint32_t place = sl_probe_helper_index(p, input->header.sender_id);
    uint64_t word;
    uint32_t slot = place == SL_HELPERS_MAX ? SL_SLOT_NONE
                                            : sl_view_find(e->view, input->header.sender_id, &word);
    return slot != SL_SLOT_NONE && sl_engine_is_at(e, slot, &input->from) ? place : SL_HELPERS_MAX;
}

void sl_probe_answered(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_probe *p = sl_probe_find(e, sl_answers_asked(e, input));
    if (p == NULL || input->body.probe.target_id != p->target_id) {
        if (sl_path_tests_answered(e, input))
            return;
        sl_answers_note_late(e, input);
        sl_engine_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    sl_budget_answered(e, input);
    const bool is_by_other = sl_probe_is_by_other(e, p, input);
    const bool direct = is_from_target(p, is_by_other ? &p->other.at : &p->endpoint, input);
    if (!direct && (is_by_other || helper_of(e, p, input) == SL_HELPERS_MAX))
        sl_engine_drop(e, SL_DROP_SENDER_UNVALIDATED);
    else if (sl_answers_count(e, p->slot, input))
        take_answer(e, p, input, direct, is_by_other);
}

void sl_probe_helper_heard(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_probe *p = sl_probe_find(e, sl_answers_asked(e, input));
    uint32_t place = p == NULL || input->body.probe.target_id != p->target_id
                         ? SL_HELPERS_MAX
                         : helper_of(e, p, input);
    if (place == SL_HELPERS_MAX) {
        sl_engine_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (!sl_answers_count(e, slot, input))
        return;
    /* The helper knows the number, so it could send it in the name of its other address, or of one
     * that it has claimed since. It was asked where it was validated. */
    if (input->from.plane == (p->second_helpers >> place & 1) && slot != SL_SLOT_NONE &&
        sl_engine_is_validated_at(e, slot, &input->from))
        sl_member_validate(e, input->header.sender_id, &input->from);
    p->nacks |= (uint16_t)(1u << place);
    sl_zone_rule_answered(e, slot);
}
