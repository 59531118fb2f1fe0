/* SPDX-License-Identifier: BSD-3-Clause */
/* Unreliable unicast messages between applications. Engine thread only. */
#include "lib/api/message.h"

#include <errno.h>

#include "lib/gossip/engine/engine_state.h"
#include "lib/wire/record_prefix.h"

/* Layout after the receiver's ID (WIRE.md, "Messages"). The topic and the payload follow. */
enum { AT_GENERATION = 12, AT_FLAGS = 17, AT_TOPIC_BYTES = 19, HEAD_BYTES = 20 };

/* The generation is the upper five bytes of the 64-bit value at AT_GENERATION. */
#define GENERATION_SHIFT 24
/* A receiver must understand these flags, and may ignore the others. None is defined yet. */
#define CRITICAL_FLAGS   0xff00u
#define TOPIC_BYTES_MAX  63

/*
 * Burst allowance of an idle sender, as time at its message rate limit. A longer burst could
 * overflow the receiver's queue, which probes share.
 */
#define BURST_NS 100000000ull

_Static_assert(SL_HEADER_BYTES + HEAD_BYTES + TOPIC_BYTES_MAX + SL_MESSAGE_BYTES_MAX +
                       SL_FRAME_RESERVE_BYTES <=
                   SL_FRAME_BYTES_MIN,
               "every supported path carries the longest message");

static bool is_message_well_formed(const uint8_t *record, uint32_t length)
{
    if (length < HEAD_BYTES || record[AT_TOPIC_BYTES] > TOPIC_BYTES_MAX)
        return false;
    const uint32_t payload_at = (uint32_t)HEAD_BYTES + record[AT_TOPIC_BYTES];
    return length >= payload_at && length - payload_at <= SL_MESSAGE_BYTES_MAX;
}

/* Applications can subscribe only to the default topic, which has an empty name. */
static bool is_supported_message(const uint8_t *record)
{
    return record[1] == 0 && (sl_be16_load(record + AT_FLAGS) & CRITICAL_FLAGS) == 0 &&
           record[AT_TOPIC_BYTES] == 0;
}

/*
 * Tolerated clock skew. Senders hold back messages during the second in which the receiver started,
 * and for this margin before and after it.
 */
#define CLOCK_MARGIN_US 100000

/*
 * Return true during the wall-clock second in which the generation of `word` started. Runs of a
 * node that start in the same second share a generation. No message is delivered during that
 * second, so only the last of these runs can receive any.
 */
static bool is_in_generation_start_second(const struct sl_engine *e, uint64_t word,
                                          uint64_t margin_us)
{
    const uint64_t now_us = sl_engine_wall_us(e), start_us = sl_word_generation(word) * 1000000;
    return now_us + margin_us >= start_us && now_us < start_us + 1000000 + margin_us;
}

/*
 * Return true if the message names this node's ID and generation. A restart clears the replay
 * windows, so the generation check is needed to reject replayed messages.
 */
static bool is_addressed_to_self(const struct sl_engine *e, const uint8_t *record)
{
    return sl_be64_load(record + SL_RECORD_AT_ID) == e->self_id &&
           sl_be64_load(record + AT_GENERATION) >> GENERATION_SHIFT ==
               sl_word_generation(e->self_word) &&
           !is_in_generation_start_second(e, e->self_word, 0);
}

static void deliver_message(struct sl_engine *e, uint32_t sender_slot, const void *payload,
                            uint32_t bytes)
{
    const struct sl_event event = {
        .type = SL_EVENT_MESSAGE,
        .id = sl_view_slot_id(e->view, sender_slot),
        .word = sl_view_slot_word(e->view, sender_slot),
        .cold = sl_view_cold_record(e->view, sender_slot),
        .user = {.payload = payload,
                 .payload_bytes = (uint16_t)bytes,
                 .is_pair_key_required = e->evidence.is_signed},
    };
    e->host.event(e->host.context, &event);
}

void sl_message_deliver(struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t length = sl_record_skippable_bytes(input->records, input->records_bytes);
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    /* Any holder of the cluster key can seal a frame in another member's name. */
    const bool may_be_forged = input->used_cluster_key && e->evidence.is_signed;
    if (!is_message_well_formed(input->records, length))
        sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
    else if (may_be_forged || slot == SL_SLOT_NONE || slot == e->self_slot ||
             !sl_engine_member_has_address(e, slot, &input->from) ||
             !is_addressed_to_self(e, input->records) || !is_supported_message(input->records))
        sl_engine_count_drop(e, SL_DROP_MESSAGE_REJECTED);
    else if (!sl_replay_admit_message(e, input))
        sl_engine_count_drop(e, SL_DROP_REPLAYED);
    else
        deliver_message(e, slot, input->records + HEAD_BYTES, length - HEAD_BYTES);
}

/*
 * Probe the recipient to validate its address, and return -EAGAIN so that the caller retries. Skip
 * the probe if a quarter of the probe table is in use, to leave the rest for failure detection.
 */
static int validate_recipient(struct sl_engine *e, uint32_t slot)
{
    if (__builtin_popcountll(e->detect->probes_used) < SL_PROBES_MAX / 4 &&
        sl_budget_allows_message_probe(e, SL_SMALL_FRAME_BYTES) &&
        sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot)))
        sl_meter_add(&e->message_meter, e->now_ns, SL_SMALL_FRAME_BYTES);
    return -EAGAIN;
}

static int send_message_frame(struct sl_engine *e, uint32_t slot, const struct sl_user_message *m)
{
    const struct sl_endpoint to = sl_engine_member_endpoint(e, slot);
    const uint64_t generation = sl_word_generation(sl_view_slot_word(e->view, slot));
    const uint32_t record_bytes = HEAD_BYTES + m->payload_bytes;
    const uint32_t frame_bytes = SL_HEADER_BYTES + record_bytes;
    struct sl_buffer buffer;
    uint32_t at;
    if (!sl_endpoint_is_set(&to))
        return -EHOSTUNREACH;
    if (e->phase != SL_PHASE_MEMBER || e->messages_paid_ns >= e->now_ns + BURST_NS)
        return -EAGAIN;
    if (!sl_engine_is_address_validated(e, slot, &to) || sl_reply_auth_needs_pairing(e, slot))
        return validate_recipient(e, slot);
    if (is_in_generation_start_second(e, sl_view_slot_word(e->view, slot), CLOCK_MARGIN_US))
        return -EAGAIN;
    if (!sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &at))
        return -EAGAIN;
    /*
     * Require the pair key. If it is missing, the payload is erased instead of being sent under the
     * cluster key.
     */
    if (e->evidence.is_signed)
        buffer.bytes[SL_HEADER_LANE_AT] = SL_LANE_PAIR;
    sl_be32_store(buffer.bytes + at, (uint32_t)SL_RECORD_MESSAGE << 24 | record_bytes);
    sl_be64_store(buffer.bytes + at + SL_RECORD_AT_ID, m->to_id);
    sl_be64_store(buffer.bytes + at + AT_GENERATION, generation << GENERATION_SHIFT);
    memcpy(buffer.bytes + at + HEAD_BYTES, m->payload, m->payload_bytes);
    if (e->messages_paid_ns < e->now_ns)
        e->messages_paid_ns = e->now_ns;
    e->messages_paid_ns += sl_message_cost_ns(&e->fast, frame_bytes);
    sl_engine_send_unmetered(e, &buffer, frame_bytes, SL_CLASS_BULK, &to, m->to_id);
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
    if (!sl_word_is_live(sl_view_slot_word(e->view, slot)) ||
        sl_engine_id_is_revoked(e, m->to_id) || sl_engine_slot_is_cert_expired(e, slot))
        return -EHOSTUNREACH;
    if (slot != e->self_slot)
        return send_message_frame(e, slot, m);
    deliver_message(e, slot, m->payload, m->payload_bytes);
    return 0;
}
