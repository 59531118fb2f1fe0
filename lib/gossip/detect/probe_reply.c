/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Matches ACKs and NACKs to probes, and updates address validation, path estimates and suspicions
 * from them. Engine thread.
 */
#include "lib/gossip/detect/detect_state.h"
#include "lib/store/view/rtt.h"

static void compare_view_hash(struct sl_engine *e, const struct sl_header *header)
{
    const struct sl_view_summary *summary = sl_view_summary(e->view);
    if (header->view_hash != summary->view_hash) {
        e->member->settle.differed_ns = e->now_ns;
        return;
    }
    e->member->settle.agreed_ns = e->now_ns;
    if (!e->member->settle.awaiting_agreement)
        return;
    e->member->settle.awaiting_agreement = false;
    sl_histogram_record(e->detect->convergence, e->now_ns - e->member->settle.changed_ns);
}

/*
 * Peers push rumors only to validated addresses, and in a large cluster it takes hours until all
 * have probed a new node. To compensate, pull from a newly validated member whose view differs. The
 * padding permits a reply of the same size.
 */
static void pull_updates(struct sl_engine *e, const struct sl_probe *probe,
                         const struct sl_header *ack)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!probe->is_unvalidated || probe->purpose != SL_PROBE_ROUND || e->phase != SL_PHASE_MEMBER ||
        ack->view_hash == sl_view_summary(e->view)->view_hash)
        return;
    if (!sl_budget_allows_member_sync(e, 2 * SL_SMALL_FRAME_BYTES) ||
        !sl_engine_alloc_frame(e, SL_FRAME_PULL, 0, &buffer, &length))
        return;
    sl_record_write_pad(buffer.bytes + length, SL_SMALL_FRAME_BYTES - length);
    sl_engine_send(e, &buffer, SL_SMALL_FRAME_BYTES, SL_CLASS_MEMBERSHIP, &probe->endpoint, 1);
}

/*
 * If the ACK reveals a newer incarnation, request the member's ALIVE record, which the ACK does not
 * contain.
 */
static void request_alive_record(struct sl_engine *e, const struct sl_probe *probe,
                                 uint64_t acked_word)
{
    const uint64_t stored = sl_view_slot_word(e->view, probe->slot);
    bool is_newer = sl_word_status(acked_word) == SL_ALIVE && acked_word > stored;
    /* Always request the record after a reconnect or restart, since gossip may not deliver it. */
    bool should_fetch = probe->purpose == SL_PROBE_RECONNECT ||
                        sl_word_generation(acked_word) != sl_word_generation(stored) ||
                        sl_select_should_self_verify(e, SL_VERIFIERS);
    if (is_newer && should_fetch &&
        sl_view_is_validated_in_plane(e->view, probe->slot, probe->endpoint.plane) &&
        sl_endpoint_is_set(&probe->endpoint))
        sl_request_range(e, &probe->endpoint, probe->target_id, probe->target_id,
                         sl_admission_request_cookie(e, probe->target_id, &probe->endpoint), true,
                         SL_CLAIM_REQUEST_BYTES);
}

/*
 * Update the path MTU estimate. Only a probe's first PING is large, so an ACK of a later PING
 * suggests that the large one was lost.
 */
static void update_pmtu(struct sl_engine *e, const struct sl_probe *probe, uint32_t acked_try)
{
    uint32_t zone = sl_pmtu_zone_index(e, probe->slot);
    if (acked_try == 1)
        sl_pmtu_confirm_black_hole(e, zone, probe->first_bytes);
    if (probe->first_bytes > sl_pmtu_bytes(e, zone))
        sl_pmtu_record_test_result(e, zone, probe->first_bytes, acked_try == 0);
    else if (acked_try == 0)
        sl_pmtu_record_delivery(e, zone, probe->first_bytes);
    else
        sl_pmtu_record_large_loss(e, zone);
}

/*
 * Update the RTT, loss, and PMTU estimates from a direct ACK. Earlier tries count as lost if their
 * ACKs are overdue. Relayed ACKs are ignored: losing every try suggests a broken path, where more
 * tries from all nodes would only overload the member.
 */
static void update_path_estimates(struct sl_engine *e, const struct sl_probe *probe,
                                  const struct sl_input *input)
{
    /* Skip the sample if a local stall may have delayed the ACK in the RX queue. */
    if (probe->first_try_ns < e->detect->stalled_ns)
        return;
    struct sl_round_trip *trip = sl_probe_zone_rtt_estimator(e, probe->slot);
    uint64_t timeout_ns = sl_round_trip_timeout_ns(trip);
    uint32_t acked_try = input->header.probe % SL_TRIES_MAX;
    uint32_t lost = 0;
    for (uint32_t i = 0; i < probe->tries; i++) {
        uint64_t sent_ns = probe->first_try_ns + probe->sent_us[i] * 1000ull;
        uint64_t elapsed_ns = input->received_ns > sent_ns ? input->received_ns - sent_ns : 0;
        if (i == acked_try) {
            sl_histogram_record(e->detect->probe_rtt, elapsed_ns);
            sl_round_trip_add_sample(trip, elapsed_ns);
            sl_congestion_record_ack(e, probe, elapsed_ns);
            sl_view_add_rtt_sample(e->view, probe->target_id, elapsed_ns);
            sl_round_trip_update_loss(trip, 0, 1);
        } else if (i < acked_try && timeout_ns != 0 && elapsed_ns > timeout_ns) {
            lost++;
        }
    }
    sl_round_trip_update_loss(trip, lost, 0);
    sl_engine_publish_path_stats(e);
    if (acked_try == 0)
        sl_pmtu_verify_path(e, sl_pmtu_zone_index(e, probe->slot));
    if (probe->first_bytes > SL_FRAME_BYTES_MIN)
        update_pmtu(e, probe, acked_try);
}

/* After an ACK in one plane, start a path test of the remaining plane if necessary. */
static void test_remaining_path(struct sl_engine *e, const struct sl_probe *probe,
                                bool via_other_plane)
{
    if (!sl_probe_has_other_address(e, probe) || probe->slot == SL_SLOT_NONE)
        return;
    const struct sl_probe_other first = {probe->endpoint, probe->number, probe->tries};
    const struct sl_probe_other *path = via_other_plane ? &first : &probe->other;
    if (path->tries > 0)
        sl_path_tests_continue_probe(e, probe->slot, &path->at, path->number);
    else
        sl_path_tests_start_validation(e, probe->slot, path->at.plane);
}

/* Handle a direct ACK, which validates the address that it came from. */
static void validate_target(struct sl_engine *e, const struct sl_probe *probe, bool via_other_plane)
{
    const struct sl_endpoint *at = via_other_plane ? &probe->other.at : &probe->endpoint;
    sl_counter_add(&e->detect->counts.acked, 1);
    sl_counter_add(&e->detect->counts.acked_v4, sl_endpoint_is_v4(at));
    sl_member_validate_address(e, probe->target_id, at);
    if (probe->is_unvalidated)
        sl_deferred_relays_flush(e, probe->target_id, at);
    test_remaining_path(e, probe, via_other_plane);
}

/* Update zone and suspicion state. */
static void apply_probe_success(struct sl_engine *e, const struct sl_probe *probe,
                                const struct sl_input *input, bool direct)
{
    if (!input->used_cluster_key || sl_word_is_live(sl_view_slot_word(e->view, probe->slot)))
        sl_zone_handle_reply(e, probe->slot);
    if (sl_endpoint_is_set(&probe->endpoint))
        sl_indirect_record_result(e, probe, direct);
    if (probe->purpose == SL_PROBE_CANARY)
        sl_zone_handle_probe_end(e, probe->zone);
    request_alive_record(e, probe, input->body.probe.target_word);
    /*
     * If a DEAD member replies with the cluster key instead of the pair key, it no longer has this
     * node's ALIVE record. Resend it.
     */
    if (direct && input->used_cluster_key && sl_word_status(probe->word) == SL_DEAD)
        sl_self_send_claim(e, &probe->endpoint);
    if (probe->purpose != SL_PROBE_FINAL)
        return;
    if (e->evidence.is_signed && (input->used_cluster_key || !direct))
        sl_suspicion_withdraw_probe_failure(e, probe->slot);
    else
        sl_suspicion_handle_final_probe(e, probe->slot, probe->started_ns, true);
}

static void complete_probe(struct sl_engine *e, struct sl_probe *probe,
                           const struct sl_input *input, bool direct, bool via_other_plane)
{
    if (direct)
        validate_target(e, probe, via_other_plane);
    compare_view_hash(e, &input->header);
    struct sl_probe ended = *probe;
    sl_probe_release(e, probe);
    if (ended.purpose == SL_PROBE_CONFLICT) {
        sl_name_conflict_handle_ack(e, &ended, input);
        return;
    }
    if (!direct)
        SL_STAT(e, probes_indirect);
    if (sl_probe_affects_health(&ended))
        sl_stall_adjust_health(e, -1);
    if (ended.purpose == SL_PROBE_ROUND)
        sl_health_record_probe(&e->health, true);
    /*
     * The first plane may be down, so its lost PINGs must not affect the loss and PMTU estimates.
     */
    if (via_other_plane)
        ended.endpoint = ended.other.at;
    else if (direct)
        update_path_estimates(e, &ended, input);
    if (direct) {
        sl_name_conflict_check(e, &ended.endpoint);
        pull_updates(e, &ended, &input->header);
    }
    /* The member may have been reaped during the probe. */
    if (sl_view_slot_id(e->view, ended.slot) == ended.target_id)
        apply_probe_success(e, &ended, input, direct);
    else if (ended.purpose == SL_PROBE_CANARY)
        sl_zone_handle_probe_end(e, ended.zone);
}

/* Return true if the frame acknowledges a PING that was sent in the other plane. */
static bool is_other_plane_ack(const struct sl_engine *e, const struct sl_probe *probe,
                               const struct sl_input *input)
{
    return sl_reply_auth_request_number(e, input) / SL_TRIES_MAX != probe->number / SL_TRIES_MAX;
}

static bool is_from_target(const struct sl_probe *probe, const struct sl_endpoint *probed,
                           const struct sl_input *input)
{
    /* Ignore the UDP port, which depends on the lane that received the PING. */
    return input->header.sender_id == probe->target_id && sl_ip_equal(&input->from, probed);
}

/* Return the sender's helper index, or SL_HELPERS_MAX if its ID or address does not match. */
static uint32_t find_helper(const struct sl_engine *e, const struct sl_probe *probe,
                            const struct sl_input *input)
{
    uint32_t index = sl_probe_helper_index(probe, input->header.sender_id);
    if (index == SL_HELPERS_MAX)
        return SL_HELPERS_MAX;
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (slot == SL_SLOT_NONE || !sl_engine_member_has_address(e, slot, &input->from))
        return SL_HELPERS_MAX;
    return index;
}

void sl_probe_handle_ack(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_probe *probe = sl_probe_find(e, input);
    if (probe == NULL) {
        if (sl_path_tests_handle_ack(e, input))
            return;
        sl_reply_auth_handle_late_ack(e, input);
        sl_congestion_handle_late_ack(e, input);
        sl_engine_count_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    sl_budget_charge_reply(e, input);
    const bool via_other_plane = is_other_plane_ack(e, probe, input);
    const bool direct =
        is_from_target(probe, via_other_plane ? &probe->other.at : &probe->endpoint, input);
    if (!direct && (via_other_plane || find_helper(e, probe, input) == SL_HELPERS_MAX))
        sl_engine_count_drop(e, SL_DROP_SENDER_UNVALIDATED);
    else if (sl_reply_auth_accept(e, probe->slot, input))
        complete_probe(e, probe, input, direct, via_other_plane);
}

void sl_probe_handle_helper_nack(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_probe *probe = sl_probe_find(e, input);
    uint32_t index = probe == NULL ? SL_HELPERS_MAX : find_helper(e, probe, input);
    if (index == SL_HELPERS_MAX) {
        sl_engine_count_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (!sl_reply_auth_accept(e, slot, input))
        return;
    /*
     * The helper knows the nonce and could spoof its other address or a newly claimed one. Only
     * refresh the already validated address to which the request was sent.
     */
    if (input->from.plane == (probe->second_helpers >> index & 1) && slot != SL_SLOT_NONE &&
        sl_engine_is_address_validated(e, slot, &input->from))
        sl_member_validate_address(e, input->header.sender_id, &input->from);
    probe->nacks |= (uint16_t)(1u << index);
    sl_zone_handle_reply(e, slot);
}
