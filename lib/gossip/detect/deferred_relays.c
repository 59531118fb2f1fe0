/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/deferred_relays.h"

#include "lib/gossip/detect/detect_state.h"

/* Bytes per relay: the PING, the received ACK, and the forwarded ACK. */
#define DEFERRED_RELAY_BYTES (3 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

static struct sl_deferred_relay make_relay(const struct sl_engine *e, const struct sl_input *input)
{
    return (struct sl_deferred_relay){
        .body = input->body.probe,
        .until_ns = e->now_ns + SL_WAIT_STRETCH_MAX * e->config.probe_helper_wait_ns,
        /* Like a worker, relay under the cluster key if the PING_REQ used it (see reply_auth.h). */
        .number = input->header.probe | (input->used_cluster_key ? SL_PROBE_HAS_PAIR_KEY : 0),
    };
}

static bool send_relayed_ping(struct sl_engine *e, const struct sl_deferred_relay *entry,
                              const struct sl_endpoint *to)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_alloc_frame(e, SL_FRAME_PING, entry->number, &buffer, &length))
        return false;
    sl_probe_body_write(buffer.bytes, &entry->body);
    sl_counter_add(&e->counters.relays, 1);
    sl_engine_send_to_member(e, &buffer, length, SL_CLASS_PROBE, to, entry->body.target_id);
    return true;
}

/*
 * Resend on the other network (plane) a PING that a worker has relayed, because the requester and
 * the target may have lost different planes. Skip unvalidated requesters: sending them two ACKs
 * would allow traffic amplification.
 */
static void relay_in_other_plane(struct sl_engine *e, const struct sl_input *input, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    const uint32_t plane =
        sl_paths_choose(&e->fast, slot, cold, input->from.plane, false).plane ^ 1u;
    const struct sl_endpoint to = sl_engine_member_plane_endpoint(e, slot, plane);
    const bool is_path_usable = sl_endpoint_is_set(&to) &&
                                sl_view_is_validated_in_plane(e->view, slot, plane) &&
                                !sl_paths_is_down(&e->planes->paths, slot, plane);
    if (!is_path_usable || !sl_engine_is_source_validated(e, input) ||
        !sl_budget_allows_member_sync(e, DEFERRED_RELAY_BYTES) ||
        !sl_budget_admit_reply(e, input->header.sender_id, SL_CLASS_PROBE,
                               sl_frame_records_offset(SL_FRAME_PING)))
        return;
    const struct sl_deferred_relay entry = make_relay(e, input);
    (void)send_relayed_ping(e, &entry, &to);
}

void sl_deferred_relays_handle_request(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_deferred_relays *relays = &e->detect->deferred_relays;
    const uint32_t slot = sl_view_find(e->view, input->body.probe.target_id, NULL);
    if (slot == SL_SLOT_NONE || slot == e->self_slot)
        return;
    if (sl_view_is_validated(e->view, slot)) {
        if (e->planes != NULL)
            relay_in_other_plane(e, input, slot);
        return;
    }
    const struct sl_endpoint at = sl_engine_member_endpoint(e, slot);
    if (sl_addr_limiter_is_contested(&e->addr_limiter, &at, e->now_ns))
        return;
    relays->all[relays->next++ % SL_DEFERRED_RELAYS_MAX] = make_relay(e, input);
    /* The requester chooses the targets, so keep half of the table for this node's own probes. */
    if (__builtin_popcountll(e->detect->probes_used) < SL_PROBES_MAX / 2)
        (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
}

void sl_deferred_relays_flush(struct sl_engine *e, uint64_t member_id, const struct sl_endpoint *at)
{
    for (uint32_t i = 0; i < SL_DEFERRED_RELAYS_MAX; i++) {
        struct sl_deferred_relay *entry = &e->detect->deferred_relays.all[i];
        if (entry->body.target_id == member_id && e->now_ns < entry->until_ns &&
            send_relayed_ping(e, entry, at))
            entry->until_ns = 0;
    }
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
