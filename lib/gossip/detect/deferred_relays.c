/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/deferred_relays.h"

#include "lib/gossip/detect/detect_state.h"

/* The PING, and its ACK in and out. */
#define DEFERRED_RELAY_BYTES (3 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

static struct sl_deferred_relay deferred_relay_of(const struct sl_engine *e,
                                                  const struct sl_input *input)
{
    return (struct sl_deferred_relay){
        .body = input->body.probe,
        .until_ns = e->now_ns + SL_WAIT_STRETCH_MAX * e->config.probe_helper_wait_ns,
        /* The PING is sealed as a worker would seal it: see answers.h. */
        .number = input->header.probe | (input->is_by_group ? SL_PROBE_EITHER : 0),
    };
}

static bool relay(struct sl_engine *e, const struct sl_deferred_relay *deferred_relay,
                  const struct sl_endpoint *to)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_begin(e, SL_FRAME_PING, deferred_relay->number, &buffer, &length))
        return false;
    sl_probe_body_write(buffer.bytes, &deferred_relay->body);
    sl_count(&e->counters.relays, 1);
    sl_engine_send_for(e, &buffer, length, SL_CLASS_PROBE, to, deferred_relay->body.target_id);
    return true;
}

/* A worker has relayed the PING in one plane. Asker and target may have lost different planes, and
 * this node may not know that yet. An asker that is not validated must not get two ACKs. */
static void relay_in_other_plane(struct sl_engine *e, const struct sl_input *input, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold(e->view, slot);
    const uint32_t plane =
        sl_paths_choose(&e->fast, slot, cold, input->from.plane, false).plane ^ 1u;
    const struct sl_endpoint to = sl_engine_endpoint_in(e, slot, plane);
    if (!sl_endpoint_is_set(&to) || !sl_view_is_validated_in(e->view, slot, plane) ||
        sl_paths_is_down(&e->planes->paths, slot, plane) ||
        !sl_engine_is_from_validated(e, input) || !sl_engine_has_room(e, DEFERRED_RELAY_BYTES))
        return;
    const struct sl_deferred_relay deferred_relay = deferred_relay_of(e, input);
    (void)relay(e, &deferred_relay, &to);
}

void sl_deferred_relays_take(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_deferred_relays *deferred_relays = &e->detect->deferred_relays;
    const uint32_t slot = sl_view_find(e->view, input->body.probe.target_id, NULL);
    if (slot == SL_SLOT_NONE || slot == e->self_slot)
        return;
    if (sl_view_is_validated(e->view, slot)) {
        if (e->planes != NULL)
            relay_in_other_plane(e, input, slot);
        return;
    }
    const struct sl_endpoint at = sl_engine_endpoint(e, slot);
    if (sl_silent_addresses_is_crowded(&e->silent, &at, e->now_ns))
        return;
    deferred_relays->all[deferred_relays->next++ % SL_DEFERRED_RELAYS_MAX] =
        deferred_relay_of(e, input);
    (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
}

void sl_deferred_relays_run(struct sl_engine *e, uint64_t member_id, const struct sl_endpoint *at)
{
    for (uint32_t i = 0; i < SL_DEFERRED_RELAYS_MAX; i++) {
        struct sl_deferred_relay *deferred_relay = &e->detect->deferred_relays.all[i];
        if (deferred_relay->body.target_id == member_id && e->now_ns < deferred_relay->until_ns &&
            relay(e, deferred_relay, at))
            deferred_relay->until_ns = 0;
    }
}
