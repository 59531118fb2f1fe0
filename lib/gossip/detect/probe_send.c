/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends the frames of a probe: PINGs, PING_REQs, and a helper's NACK. Engine thread. */
#include "lib/gossip/detect/probe_private.h"

/* Return the state word to put in the PING: the greater of the probed and the current one. */
static uint64_t ping_target_word(const struct sl_engine *e, const struct sl_probe *p)
{
    if (p->slot == SL_SLOT_NONE || sl_view_slot_id(e->view, p->slot) != p->target_id)
        return p->purpose == SL_PROBE_CONFLICT ? 0 : p->word;
    return sl_word_merge(p->word, sl_view_slot_word(e->view, p->slot));
}

/* Append padding if a PMTU test is due, and rumors otherwise. */
static uint32_t append_ping_payload(struct sl_engine *e, const struct sl_probe *p, uint8_t *frame,
                                    uint32_t length_bytes, struct sl_payload *payload)
{
    uint32_t zone = sl_pmtu_zone_index(e, p->slot);
    uint32_t test_bytes = sl_pmtu_test_bytes(e, zone);
    if (test_bytes == 0)
        return sl_gossip_append_rumors(e, frame, length_bytes, sl_pmtu_bytes(e, zone), payload);
    sl_record_write_pad(frame + length_bytes, test_bytes - length_bytes);
    return test_bytes;
}

/*
 * Return true if the PING should carry this node's ALIVE record. In a name conflict, peers may not
 * forward that record because they hold the other node's record or key.
 */
static bool should_attach_claim(const struct sl_engine *e, const struct sl_probe *p)
{
    return p->purpose == SL_PROBE_CONFLICT && e->phase == SL_PHASE_MEMBER &&
           p->word <= e->self_word;
}

/*
 * Apply the rate limit of an unvalidated address. The probe's start time is moved forward until its
 * first PING has been sent.
 */
static bool admit_ping(struct sl_engine *e, struct sl_probe *p)
{
    if (!p->is_unvalidated)
        return true;
    if (p->first_bytes == 0)
        p->started_ns = e->now_ns;
    return sl_addr_limiter_admit_ping(&e->addr_limiter, &p->endpoint, e->now_ns,
                                      p->purpose != SL_PROBE_RECONNECT);
}

uint32_t sl_probe_send_ping(struct sl_engine *e, const struct sl_probe *p,
                            const struct sl_endpoint *to, uint32_t number, bool may_be_long)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_alloc_frame(e, SL_FRAME_PING, number | sl_reply_auth_key_flag(e, p->slot),
                               &buffer, &length))
        return 0;
    struct sl_probe_body body = {p->target_id, e->self_id, ping_target_word(e, p)};
    sl_probe_body_write(buffer.bytes, &body);
    struct sl_payload payload = {.count = 0};
    if (may_be_long)
        length = append_ping_payload(e, p, buffer.bytes, length, &payload);
    if (should_attach_claim(e, p))
        length += sl_claim_write(e, buffer.bytes + length, SL_FRAME_BYTES_MIN - length,
                                 e->self_slot, SL_RECORD_ALIVE, 0);
    buffer.flow = number % SL_TRIES_MAX;
    sl_engine_send_to_member(e, &buffer, length, SL_CLASS_PROBE, to,
                             p->slot != SL_SLOT_NONE ? p->target_id : 0);
    sl_meter_add(&e->ping_meter, e->now_ns, length);
    sl_gossip_count_sends(e, &payload, 1);
    return length;
}

static bool send_ping(struct sl_engine *e, struct sl_probe *p)
{
    /*
     * A revoked node sends only lightweight probes, which never accuse, because its peers ignore
     * its PINGs.
     */
    bool is_mute = e->is_revoked && !p->is_lightweight;
    if (is_mute || !sl_budget_allows_ping(e) || !admit_ping(e, p))
        return false;
    /* Retries stay small in case of a PMTU black hole. Unvalidated addresses get no rumors. */
    const bool may_be_long =
        p->purpose == SL_PROBE_ROUND && !p->is_lightweight && p->tries == 0 && !p->is_unvalidated;
    const uint32_t length =
        sl_probe_send_ping(e, p, &p->endpoint, p->number + p->tries, may_be_long);
    if (length == 0)
        return false;
    if (sl_probe_needs_both_planes(p))
        sl_probe_ping_other_plane(e, p);
    if (p->tries == 0) {
        p->first_bytes = length;
        p->first_try_ns = e->now_ns;
    }
    p->sent_us[p->tries++] = (uint32_t)((e->now_ns - p->first_try_ns) / 1000);
    return true;
}

void sl_probe_send_try(struct sl_engine *e, struct sl_probe *p, uint64_t due_ns)
{
    /*
     * A PING that cannot be sent is normally postponed. Waiting for an unvalidated address's token
     * bucket would delay detection by seconds, so skip ahead to the helpers (scenario
     * found/made_up_suspects).
     */
    if (!send_ping(e, p) && p->is_unvalidated && p->tries > 0 && p->helper_rounds == 0)
        p->plan.tries = p->tries;
    const bool is_last = p->tries == p->plan.tries;
    sl_timer_set(&e->timers, &p->timer,
                 due_ns + (is_last ? p->plan.last_wait_ns : p->plan.try_interval_ns));
}

static bool is_address_used(const struct sl_probe *p, const struct sl_endpoint *chosen,
                            uint32_t count, const struct sl_endpoint *endpoint)
{
    bool is_used =
        sl_endpoint_equal(endpoint, &p->endpoint) || sl_endpoint_equal(endpoint, &p->other.at);
    for (uint32_t i = 0; i < count; i++)
        is_used |= sl_endpoint_equal(endpoint, &chosen[i]);
    return is_used;
}

uint32_t sl_probe_helper_index(const struct sl_probe *p, uint64_t id)
{
    uint32_t i = 0;
    while (i < p->helper_count && p->helper_ids[i] != id)
        i++;
    return i < p->helper_count ? i : SL_HELPERS_MAX;
}

static uint32_t pick_helpers(struct sl_engine *e, const struct sl_probe *p, uint32_t *slots,
                             uint32_t wanted)
{
    if (!sl_endpoint_is_set(&p->endpoint))
        return sl_dual_stack_pick_helpers(e, &p->dual_stack_peers, slots, wanted);
    uint32_t picked = p->purpose == SL_PROBE_CANARY
                          ? sl_select_helpers_outside_zone(e, p->slot, slots, wanted)
                          : sl_select_helpers(e, p->slot, slots, wanted);
    return sl_select_replace_unvalidated(e, p->slot, slots, picked);
}

/* Add helpers with distinct IDs and addresses, excluding this node's and the target's address. */
static uint32_t add_helpers(struct sl_engine *e, struct sl_probe *p, uint32_t wanted,
                            struct sl_endpoint *to, uint64_t *slowest_ns)
{
    uint32_t slots[SL_HELPERS_MAX];
    uint32_t picked = pick_helpers(e, p, slots, wanted);
    uint32_t count = 0;
    for (uint32_t i = 0; i < picked && p->helper_count < SL_HELPERS_MAX; i++) {
        uint64_t id = sl_view_slot_id(e->view, slots[i]);
        uint32_t zone = sl_zones_get_index(&e->zones, slots[i]);
        uint64_t timeout_ns = sl_round_trip_timeout_ns(&e->detect->round_trips[zone]);
        struct sl_endpoint endpoint = sl_engine_member_endpoint(e, slots[i]);
        if (!sl_endpoint_is_set(&endpoint) || sl_self_has_endpoint(e, &endpoint) ||
            sl_probe_helper_index(p, id) != SL_HELPERS_MAX ||
            is_address_used(p, to, count, &endpoint))
            continue;
        if (zone == sl_zones_get_index(&e->zones, e->self_slot))
            p->near_helpers |= (uint16_t)(1u << p->helper_count);
        p->second_helpers |= (uint16_t)(endpoint.plane << p->helper_count);
        if (timeout_ns > *slowest_ns)
            *slowest_ns = timeout_ns;
        p->helper_ids[p->helper_count++] = id;
        to[count++] = endpoint;
    }
    return count;
}

static bool send_ping_req(struct sl_engine *e, const struct sl_probe *p,
                          const struct sl_endpoint *to, uint32_t index)
{
    const uint64_t id = p->helper_ids[index];
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_alloc_frame(e, SL_FRAME_PING_REQ, p->number | sl_reply_auth_key_flag(e, p->slot),
                               &buffer, &length))
        return false;
    struct sl_probe_body body = {p->target_id, e->self_id, ping_target_word(e, p)};
    sl_probe_body_write(buffer.bytes, &body);
    if (e->now_ns < e->validated_ns) {
        sl_record_write_pad(buffer.bytes + length, SL_PING_REQ_PADDED_BYTES - length);
        length = SL_PING_REQ_PADDED_BYTES;
    }
    sl_engine_send_to_member(e, &buffer, length, SL_CLASS_PROBE, to,
                             sl_reply_auth_key_flag(e, sl_view_find(e->view, id, NULL)) == 0 ? id
                                                                                             : 0);
    return true;
}

uint64_t sl_probe_send_indirect(struct sl_engine *e, struct sl_probe *p)
{
    if (p->helper_rounds == p->plan.helper_rounds || p->slot == SL_SLOT_NONE)
        return 0;
    struct sl_endpoint to[SL_HELPERS_MAX];
    uint32_t rounds_left = p->plan.helper_rounds - p->helper_rounds;
    uint32_t wanted = p->plan.helpers - p->helper_count;
    uint32_t sent_before = p->helper_count;
    uint64_t slowest_ns = 0;
    uint32_t allowed = sl_budget_limit_helpers(e, (wanted + rounds_left - 1) / rounds_left);
    uint32_t count = add_helpers(e, p, allowed, to, &slowest_ns);
    if (count == 0)
        return 0;
    uint32_t sent = 0;
    while (sent < count && send_ping_req(e, p, &to[sent], sent_before + sent))
        sent++;
    p->helper_count = sent_before + sent;
    p->near_helpers &= (uint16_t)((1u << p->helper_count) - 1);
    p->second_helpers &= (uint16_t)((1u << p->helper_count) - 1);
    if (sent == 0)
        return p->plan.try_interval_ns;
    p->helper_rounds++;
    uint64_t target_ns = sl_round_trip_timeout_ns(sl_probe_zone_rtt_estimator(e, p->slot));
    return sl_probe_plan_helper_wait(&e->config, &p->plan, slowest_ns, target_ns);
}

/*
 * Relay the ACK in the plane of the request, which may be the requester's only working one. If that
 * path is marked down, retest it immediately.
 */
static void prefer_request_plane(struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (slot == SL_SLOT_NONE)
        return;
    sl_planes_set_member_preference(e->planes, slot, input->from.plane);
    if (sl_paths_is_down(&e->planes->paths, slot, input->from.plane))
        sl_path_tests_start(e, slot, input->from.plane, SL_TEST_RETRY);
}

void sl_probe_handle_ping_req(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (e->planes != NULL)
        prefer_request_plane(e, input);
    sl_deferred_relays_handle_request(e, input);
    if (sl_engine_max_reply_bytes(e, input, SL_CLASS_PROBE) <
            sl_frame_records_offset(SL_FRAME_NACK) ||
        !sl_engine_alloc_frame(e, SL_FRAME_NACK, input->header.probe, &buffer, &length))
        return;
    sl_probe_body_write(buffer.bytes, &input->body.probe);
    sl_engine_send_reply(e, input, &buffer, length, SL_CLASS_PROBE,
                         input->used_group_key ? 0 : input->header.sender_id);
}
