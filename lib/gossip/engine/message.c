/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/api/message.h"

#include <errno.h>

#include "lib/gossip/engine/engine_state.h"
#include "lib/wire/record_prefix.h"

/* The record's head, and the receiver's id. */
#define HEAD_BYTES (SL_RECORD_HEAD_BYTES + 8u)

static void report(struct sl_engine *e, uint32_t sender_slot, const void *payload, uint32_t bytes)
{
    const struct sl_event event = {
        .type = SL_EVENT_MESSAGE,
        .id = sl_view_slot_id(e->view, sender_slot),
        .word = sl_view_slot_word(e->view, sender_slot),
        .cold = sl_view_cold(e->view, sender_slot),
        .user = {.payload = payload, .payload_bytes = (uint16_t)bytes},
    };
    e->host.event(e->host.context, &event);
}

void sl_message_take(struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t length = sl_record_skippable_bytes(input->records, input->records_bytes);
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    /* Any holder of the group key can seal a frame in another member's name. */
    const bool may_be_forged = input->is_by_group && e->evidence.is_signed;
    if (length < HEAD_BYTES || length > HEAD_BYTES + SL_MESSAGE_BYTES_MAX)
        sl_engine_drop(e, SL_DROP_RECORD_MALFORMED);
    else if (may_be_forged || slot == SL_SLOT_NONE || slot == e->self_slot ||
             !sl_engine_is_at(e, slot, &input->from) ||
             sl_be64_load(input->records + SL_RECORD_AT_ID) != e->self_id)
        sl_engine_drop(e, SL_DROP_MESSAGE_REFUSED);
    else
        report(e, slot, input->records + HEAD_BYTES, length - HEAD_BYTES);
}

/* Asks for the answer that a message needs. Most probes stay free for the detection of failures. */
static int ask_for_answer(struct sl_engine *e, uint32_t slot)
{
    if (__builtin_popcountll(e->detect->probes_used) < SL_PROBES_MAX / 4 &&
        sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot)))
        sl_meter_add(&e->message_meter, e->now_ns, SL_FRAME_BYTES_MIN);
    return -EAGAIN;
}

static int send_frame(struct sl_engine *e, uint32_t slot, const struct sl_user_message *m)
{
    const struct sl_endpoint to = sl_engine_endpoint(e, slot);
    const uint32_t record_bytes = HEAD_BYTES + m->payload_bytes;
    const uint32_t frame_bytes = SL_HEADER_BYTES + record_bytes;
    struct sl_buffer buffer;
    uint32_t at;
    if (!sl_endpoint_is_set(&to))
        return -EHOSTUNREACH;
    if (frame_bytes > sl_pmtu_bytes(e, sl_pmtu_zone(e, slot)))
        return -EMSGSIZE;
    if (e->phase != SL_PHASE_MEMBER || !sl_budget_message(e, frame_bytes))
        return -EAGAIN;
    if (!sl_engine_is_validated_at(e, slot, &to) || sl_answers_lack_pair(e, slot))
        return ask_for_answer(e, slot);
    if (!sl_engine_begin(e, SL_FRAME_GOSSIP, 0, &buffer, &at))
        return -EAGAIN;
    if (e->evidence.is_signed) /* if the secret is missing, sealing then erases the payload */
        buffer.bytes[SL_HEADER_LANE_AT] = SL_LANE_PAIR;
    sl_be32_store(buffer.bytes + at, (uint32_t)SL_RECORD_MESSAGE << 24 | record_bytes);
    sl_be64_store(buffer.bytes + at + SL_RECORD_AT_ID, m->to_id);
    memcpy(buffer.bytes + at + HEAD_BYTES, m->payload, m->payload_bytes);
    sl_meter_add(&e->message_meter, e->now_ns, frame_bytes);
    sl_engine_send_for(e, &buffer, frame_bytes, SL_CLASS_BULK, &to, m->to_id);
    return 0;
}

int sl_message_send(struct sl_engine *e, uint64_t now_ns, const void *message, uint32_t bytes)
{
    const struct sl_user_message *m = message;
    SL_ASSERT(bytes == sizeof(*m) && m->payload_bytes <= SL_MESSAGE_BYTES_MAX);
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    const uint32_t slot = m->to_id != 0 ? sl_view_find(e->view, m->to_id, NULL) : SL_SLOT_NONE;
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (slot == SL_SLOT_NONE)
        return e->phase == SL_PHASE_MEMBER ? -ENXIO : -EAGAIN;
    if (!sl_word_is_live(sl_view_slot_word(e->view, slot)) || sl_engine_denies(e, m->to_id))
        return -EHOSTUNREACH;
    if (slot != e->self_slot)
        return send_frame(e, slot, m);
    report(e, slot, m->payload, m->payload_bytes);
    return 0;
}
