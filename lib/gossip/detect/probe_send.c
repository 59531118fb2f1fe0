/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends the frames of a probe: PINGs, PING_REQs, and a helper's NACK. Engine thread. */
#include "lib/gossip/detect/probe_private.h"

/* Return the state word to put in the PING: the greater of the probed and the current one. */
static uint64_t ping_target_word(const struct sl_engine *e, const struct sl_probe *probe)
{
    if (probe->slot == SL_SLOT_NONE || sl_view_slot_id(e->view, probe->slot) != probe->target_id)
        return probe->purpose == SL_PROBE_CONFLICT ? 0 : probe->word;
    return sl_word_merge(probe->word, sl_view_slot_word(e->view, probe->slot));
}

/* Append padding if a PMTU test is due, and rumors otherwise. */
static uint32_t append_ping_payload(struct sl_engine *e, const struct sl_probe *probe,
                                    uint8_t *frame, uint32_t length_bytes,
                                    struct sl_payload *payload)
{
    uint32_t zone = sl_pmtu_zone_index(e, probe->slot);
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
static bool should_attach_alive_record(const struct sl_engine *e, const struct sl_probe *probe)
{
    return probe->purpose == SL_PROBE_CONFLICT && e->phase == SL_PHASE_MEMBER &&
           probe->word <= e->self_word;
}

/*
 * Apply the rate limit of an unvalidated address. The probe's start time is moved forward until its
 * first PING has been sent.
 */
static bool admit_ping(struct sl_engine *e, struct sl_probe *probe)
{
    if (!probe->is_unvalidated)
        return true;
    if (probe->first_bytes == 0)
        probe->started_ns = e->now_ns;
    return sl_addr_limiter_admit_ping(&e->addr_limiter, &probe->endpoint, e->now_ns,
                                      probe->purpose != SL_PROBE_RECONNECT);
}

uint32_t sl_probe_send_ping(struct sl_engine *e, const struct sl_probe *probe,
                            const struct sl_endpoint *to, uint32_t number, bool may_be_long)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_alloc_frame(e, SL_FRAME_PING, number | sl_reply_auth_key_flag(e, probe->slot),
                               &buffer, &length))
        return 0;
    struct sl_probe_body body = {probe->target_id, e->self_id, ping_target_word(e, probe)};
    sl_probe_body_write(buffer.bytes, &body);
    struct sl_payload payload = {.count = 0};
    if (may_be_long)
        length = append_ping_payload(e, probe, buffer.bytes, length, &payload);
    if (should_attach_alive_record(e, probe))
        length += sl_claim_write(e, buffer.bytes + length, SL_FRAME_BYTES_MIN - length,
                                 e->self_slot, SL_RECORD_ALIVE, 0);
    buffer.flow = number % SL_TRIES_MAX;
    sl_engine_send_to_member(e, &buffer, length, SL_CLASS_PROBE, to,
                             probe->slot != SL_SLOT_NONE ? probe->target_id : 0);
    sl_meter_add(&e->ping_meter, e->now_ns, length);
    sl_gossip_count_sends(e, &payload, 1);
    return length;
}

static bool send_ping(struct sl_engine *e, struct sl_probe *probe)
{
    /*
     * Peers ignore a revoked node's PINGs, so it sends only single-PING probes, whose failure
     * accuses nobody.
     */
    bool is_suppressed = e->is_revoked && !probe->is_lightweight;
    if (is_suppressed || !sl_budget_allows_ping(e) || !admit_ping(e, probe))
        return false;
    /*
     * Only the first PING may be large, in case of a path MTU black hole. Unvalidated addresses get
     * no rumors.
     */
    const bool may_be_long = probe->purpose == SL_PROBE_ROUND && !probe->is_lightweight &&
                             probe->tries == 0 && !probe->is_unvalidated;
    const uint32_t length =
        sl_probe_send_ping(e, probe, &probe->endpoint, probe->number + probe->tries, may_be_long);
    if (length == 0)
        return false;
    if (sl_probe_needs_both_planes(probe))
        sl_probe_ping_other_plane(e, probe);
    if (probe->purpose == SL_PROBE_FINAL && sl_suspicion_find(e, probe->slot) != NULL)
        sl_host_check_send_echo(e, probe->slot);
    if (probe->tries == 0) {
        probe->first_bytes = length;
        probe->first_try_ns = e->now_ns;
    }
    probe->sent_us[probe->tries++] = (uint32_t)((e->now_ns - probe->first_try_ns) / 1000);
    return true;
}

void sl_probe_send_try(struct sl_engine *e, struct sl_probe *probe, uint64_t due_ns)
{
    /*
     * A PING that cannot be sent is normally postponed. Waiting for an unvalidated address's token
     * bucket would delay detection by seconds, so skip ahead to the helpers (scenario
     * found/made_up_suspects).
     */
    if (!send_ping(e, probe) && probe->is_unvalidated && probe->tries > 0 &&
        probe->helper_rounds == 0)
        probe->plan.tries = probe->tries;
    const bool is_last = probe->tries == probe->plan.tries;
    sl_timer_set(&e->timers, &probe->timer,
                 due_ns + (is_last ? probe->plan.last_wait_ns : probe->plan.try_interval_ns));
}

static bool is_address_used(const struct sl_probe *probe, const struct sl_endpoint *chosen,
                            uint32_t count, const struct sl_endpoint *endpoint)
{
    bool is_used = sl_endpoint_equal(endpoint, &probe->endpoint) ||
                   sl_endpoint_equal(endpoint, &probe->other.at);
    for (uint32_t i = 0; i < count; i++)
        is_used |= sl_endpoint_equal(endpoint, &chosen[i]);
    return is_used;
}

uint32_t sl_probe_helper_index(const struct sl_probe *probe, uint64_t id)
{
    uint32_t i = 0;
    while (i < probe->helper_count && probe->helper_ids[i] != id)
        i++;
    return i < probe->helper_count ? i : SL_HELPERS_MAX;
}

static uint32_t pick_helpers(struct sl_engine *e, const struct sl_probe *probe, uint32_t *slots,
                             uint32_t wanted)
{
    if (!sl_endpoint_is_set(&probe->endpoint))
        return sl_dual_stack_pick_helpers(e, &probe->dual_stack_peers, slots, wanted);
    uint32_t picked = probe->purpose == SL_PROBE_CANARY
                          ? sl_select_helpers_outside_zone(e, probe->slot, slots, wanted)
                          : sl_select_helpers(e, probe->slot, slots, wanted);
    return sl_select_replace_unvalidated(e, probe->slot, slots, picked);
}

/*
 * Alternate between the planes, because one may have failed so recently that this node has not
 * noticed. The plane of the first PING is the more likely one, so start with the other.
 */
static struct sl_endpoint next_helper_address(const struct sl_engine *e,
                                              const struct sl_probe *probe, uint32_t slot)
{
    if (e->planes == NULL || !sl_view_is_validated(e->view, slot))
        return sl_engine_member_endpoint(e, slot);
    return sl_paths_choose(&e->fast, slot, sl_view_cold_record(e->view, slot),
                           (probe->endpoint.plane + 1u + probe->helper_count) % SL_PLANES, false);
}

/* Add helpers with distinct IDs and addresses, excluding this node's and the target's address. */
static uint32_t add_helpers(struct sl_engine *e, struct sl_probe *probe, uint32_t wanted,
                            struct sl_endpoint *to, uint64_t *slowest_ns)
{
    uint32_t slots[SL_HELPERS_MAX];
    uint32_t picked = pick_helpers(e, probe, slots, wanted);
    uint32_t count = 0;
    for (uint32_t i = 0; i < picked && probe->helper_count < SL_HELPERS_MAX; i++) {
        uint64_t id = sl_view_slot_id(e->view, slots[i]);
        uint32_t zone = sl_zones_get_index(&e->zones, slots[i]);
        uint64_t timeout_ns = sl_round_trip_timeout_ns(&e->detect->round_trips[zone]);
        struct sl_endpoint endpoint = next_helper_address(e, probe, slots[i]);
        if (!sl_endpoint_is_set(&endpoint) || sl_self_has_endpoint(e, &endpoint) ||
            sl_probe_helper_index(probe, id) != SL_HELPERS_MAX ||
            is_address_used(probe, to, count, &endpoint))
            continue;
        if (zone == sl_zones_get_index(&e->zones, e->self_slot))
            probe->near_helpers |= (uint16_t)(1u << probe->helper_count);
        probe->second_helpers |= (uint16_t)(endpoint.plane << probe->helper_count);
        if (timeout_ns > *slowest_ns)
            *slowest_ns = timeout_ns;
        probe->helper_ids[probe->helper_count++] = id;
        to[count++] = endpoint;
    }
    return count;
}

static bool send_ping_req(struct sl_engine *e, const struct sl_probe *probe,
                          const struct sl_endpoint *to, uint32_t index)
{
    const uint64_t id = probe->helper_ids[index];
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_alloc_frame(e, SL_FRAME_PING_REQ,
                               probe->number | sl_reply_auth_key_flag(e, probe->slot), &buffer,
                               &length))
        return false;
    struct sl_probe_body body = {probe->target_id, e->self_id, ping_target_word(e, probe)};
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

uint64_t sl_probe_send_indirect(struct sl_engine *e, struct sl_probe *probe)
{
    if (probe->helper_rounds == probe->plan.helper_rounds || probe->slot == SL_SLOT_NONE)
        return 0;
    struct sl_endpoint to[SL_HELPERS_MAX];
    uint32_t rounds_left = probe->plan.helper_rounds - probe->helper_rounds;
    uint32_t wanted = probe->plan.helpers - probe->helper_count;
    uint32_t sent_before = probe->helper_count;
    uint64_t slowest_ns = 0;
    uint32_t allowed = sl_budget_limit_helpers(e, (wanted + rounds_left - 1) / rounds_left);
    uint32_t count = add_helpers(e, probe, allowed, to, &slowest_ns);
    if (count == 0)
        return 0;
    uint32_t sent = 0;
    while (sent < count && send_ping_req(e, probe, &to[sent], sent_before + sent))
        sent++;
    probe->helper_count = sent_before + sent;
    probe->near_helpers &= (uint16_t)((1u << probe->helper_count) - 1);
    probe->second_helpers &= (uint16_t)((1u << probe->helper_count) - 1);
    if (sent == 0)
        return probe->plan.try_interval_ns;
    probe->helper_rounds++;
    uint64_t target_ns = sl_round_trip_timeout_ns(sl_probe_zone_rtt_estimator(e, probe->slot));
    return sl_probe_plan_helper_wait(&e->config, &probe->plan, slowest_ns, target_ns);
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
                         input->used_cluster_key ? 0 : input->header.sender_id);
}
