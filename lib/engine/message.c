/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Unreliable unicast messages between applications. Engine thread only.
 *
 * Flow control is credit-based, like MAX_DATA in QUIC (RFC 9000, section 4.1), but the receiver
 * tracks no offsets: it grants credit beyond whatever offset a request names. Lost frames thus leak
 * no credit. The event feed limits senders that ignore their credit (sl_feed_admit()).
 */
#include "lib/host/message.h"

#include <errno.h>

#include "lib/engine/engine_state.h"
#include "lib/host/query.h"
#include "lib/wire/record_prefix.h"

/* Layout after the receiver's ID (WIRE.md, "Messages"). The topic and the payload follow. */
enum { AT_GENERATION = 12, AT_FLAGS = 17, AT_TOPIC_BYTES = 19, HEAD_BYTES = 20 };

/* The record flags. A credit record has an offset and a number of bytes in place of the payload. */
enum kind { DATA, CREDIT_REQUEST, CREDIT_GRANT, QUERY };
enum { AT_KIND = 1, AT_OFFSET = HEAD_BYTES, AT_CREDIT = 28, CREDIT_RECORD_BYTES = 32 };

/* The generation is the upper five bytes of the 64-bit value at AT_GENERATION. */
#define GENERATION_SHIFT 24
/* A receiver must understand these flags, and may ignore the others. None is defined yet. */
#define CRITICAL_FLAGS   0xff00u
#define TOPIC_BYTES_MAX  63

/* Burst allowance of an idle sender, as time at its message rate limit. */
#define BURST_NS (100 * SL_MILLISECOND_NS)

/* The initial and the highest credit. With the cost of a frame, it allows at most 55 in flight. */
#define CREDIT_BYTES_MAX    65536u
#define FRAME_COST_BYTES    1024
#define REQUESTS_PER_CREDIT 4
/* A grant is this fraction of the receiver's space, which other senders may be filling too. */
#define SPACE_SHARE         8
/* Bounds of the time between the requests of a blocked sender, which backs off. */
#define POLL_NS_MIN         (500 * SL_MICROSECOND_NS)
#define POLL_NS_MAX         (100 * SL_MILLISECOND_NS)
/*
 * After this time, a flow without replies may send one more message, and an unsent batch is lost.
 */
#define FLOW_TIMEOUT_NS     SL_SECOND_NS

/*
 * Mean time between frames that are not full. After a short burst, messages wait for it
 * or for a full frame, which batches them only under load.
 */
#define PARTIAL_INTERVAL_NS (250 * SL_MICROSECOND_NS)
#define PARTIAL_BURST_NS    (4 * PARTIAL_INTERVAL_NS)

/* Space for messages in a frame, which always has room for a credit request. */
#define BATCH_BYTES_MAX (SL_FRAME_BYTES_MIN - SL_HEADER_BYTES - CREDIT_RECORD_BYTES)

static_assert(HEAD_BYTES + TOPIC_BYTES_MAX + SL_MESSAGE_BYTES_MAX <= BATCH_BYTES_MAX,
              "every supported path carries the longest message");

/* ---- Records and frames ---- */

static bool is_message_well_formed(const uint8_t *record, uint32_t length)
{
    if (length < HEAD_BYTES || record[AT_TOPIC_BYTES] > TOPIC_BYTES_MAX)
        return false;
    const uint32_t payload_at = (uint32_t)HEAD_BYTES + record[AT_TOPIC_BYTES];
    return length >= payload_at && length - payload_at <= SL_MESSAGE_BYTES_MAX;
}

/*
 * Applications can subscribe only to the default topic, which has an empty name. A query record
 * ends its frame, so that one frame draws at most one reply.
 */
static bool is_supported_message(const uint8_t *record, bool ends_frame)
{
    if ((sl_be16_load(record + AT_FLAGS) & CRITICAL_FLAGS) != 0)
        return false;
    if (record[AT_KIND] == QUERY)
        return ends_frame;
    return record[AT_KIND] == DATA && record[AT_TOPIC_BYTES] == 0;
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
    const uint64_t now_us = sl_engine_wall_us(e),
                   start_us = sl_word_generation(word) * SL_SECOND_US;
    return now_us + margin_us >= start_us && now_us < start_us + SL_SECOND_US + margin_us;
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

static void write_head(uint8_t *out, enum kind kind, uint32_t length, uint64_t to_id,
                       uint64_t generation)
{
    sl_be32_store(out, (uint32_t)SL_RECORD_MESSAGE << 24 | (uint32_t)kind << 16 | length);
    sl_be64_store(out + SL_RECORD_AT_ID, to_id);
    sl_be64_store(out + AT_GENERATION, generation << GENERATION_SHIFT);
}

static void write_credit(uint8_t *out, enum kind kind, uint64_t to_id, uint64_t offset,
                         uint32_t credit_bytes)
{
    write_head(out, kind, CREDIT_RECORD_BYTES, to_id, 0);
    sl_be64_store(out + AT_OFFSET, offset);
    sl_be32_store(out + AT_CREDIT, credit_bytes);
}

/* Return false if the host has no buffer. */
static bool send_records(struct sl_engine *e, const uint8_t *records, uint32_t bytes,
                         const struct sl_endpoint *to, uint64_t to_id)
{
    struct sl_buffer buffer;
    uint32_t at;
    if (!sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &at))
        return false;
    /*
     * Require the pair key. If it is missing, the payload is erased instead of being sent under the
     * cluster key.
     */
    if (e->evidence.is_signed)
        buffer.bytes[SL_HEADER_LANE_AT] = SL_LANE_PAIR;
    memcpy(buffer.bytes + at, records, bytes);
    sl_engine_send_unmetered(e, &buffer, at + bytes, SL_CLASS_BULK, to, to_id);
    return true;
}

/* ---- Flows ---- */

static struct sl_message_flow *find_flow(const struct sl_messages *messages, uint64_t member_id)
{
    for (uint32_t i = 0; i < messages->flow_count; i++) {
        if (messages->flows[i].member_id == member_id)
            return &messages->flows[i];
    }
    return NULL;
}

static void charge_bandwidth(struct sl_engine *e, uint32_t bytes)
{
    sl_rate_charge(&e->messages->limiter, e->now_ns, sl_message_cost_ns(&e->fast, bytes));
}

/* Send the batch, which may be empty. Return false, and keep it, if the host has no buffer. */
static bool send_batch(struct sl_engine *e, struct sl_message_flow *flow, bool requests_credit)
{
    const uint32_t request_bytes = requests_credit ? CREDIT_RECORD_BYTES : 0;
    if (requests_credit)
        write_credit(flow->batch + flow->batch_bytes, CREDIT_REQUEST, flow->member_id, flow->offset,
                     0);
    if (!send_records(e, flow->batch, flow->batch_bytes + request_bytes, &flow->to,
                      flow->member_id))
        return false;
    charge_bandwidth(e, SL_HEADER_BYTES + request_bytes);
    flow->batch_bytes = 0;
    sl_rate_charge_capped(&flow->partial_limiter, e->now_ns, PARTIAL_INTERVAL_NS, PARTIAL_BURST_NS);
    if (!requests_credit)
        return true;
    flow->requested_offset = flow->offset;
    flow->requested_ns = e->now_ns;
    if (flow->unanswered_ns == 0)
        flow->unanswered_ns = e->now_ns;
    return true;
}

/* Return true if the flow's batch is now empty. */
static bool flush_flow(struct sl_engine *e, struct sl_message_flow *flow)
{
    const bool needs_credit =
        flow->offset - flow->requested_offset >= CREDIT_BYTES_MAX / REQUESTS_PER_CREDIT;
    return flow->batch_bytes == 0 || send_batch(e, flow, needs_credit);
}

static void schedule_flush(struct sl_engine *e)
{
    if (!sl_timer_is_set(&e->messages->timer))
        sl_timer_set(&e->timers, &e->messages->timer, e->now_ns + PARTIAL_INTERVAL_NS);
}

void sl_messages_handle_timer(struct sl_engine *e)
{
    for (uint32_t i = 0; i < e->messages->flow_count; i++) {
        struct sl_message_flow *flow = &e->messages->flows[i];
        if (flush_flow(e, flow))
            continue;
        if (e->now_ns - flow->used_ns < FLOW_TIMEOUT_NS)
            schedule_flush(e);
        else /* the port is down, and the host has counted the drop */
            flow->batch_bytes = 0;
    }
}

int sl_message_flush(struct sl_engine *e, uint64_t now_ns, const void *none, uint32_t bytes)
{
    (void)none;
    (void)bytes;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    sl_messages_handle_timer(e);
    return 0;
}

/* Return an unused flow, or else the least recently used one. */
static struct sl_message_flow *alloc_flow(struct sl_messages *messages)
{
    if (messages->flow_count < SL_MESSAGE_FLOWS_MAX)
        return &messages->flows[messages->flow_count++];
    struct sl_message_flow *oldest = messages->flows;
    for (uint32_t i = 1; i < messages->flow_count; i++) {
        if (messages->flows[i].used_ns < oldest->used_ns)
            oldest = &messages->flows[i];
    }
    return oldest;
}

/* Return the flow to this run of the member, or NULL if an older batch must be sent first. */
static struct sl_message_flow *open_flow(struct sl_engine *e, uint64_t member_id,
                                         uint64_t generation)
{
    struct sl_message_flow *flow = find_flow(e->messages, member_id);
    if (flow == NULL)
        flow = alloc_flow(e->messages);
    else if (flow->generation == generation)
        return flow;
    if (!flush_flow(e, flow))
        return NULL;
    /* A random start keeps a replayed grant from matching. */
    const uint64_t start = sl_random_next(&e->random) >> 1;
    *flow = (struct sl_message_flow){.member_id = member_id,
                                     .generation = generation,
                                     .offset = start,
                                     .requested_offset = start,
                                     .granted_offset = start,
                                     .max_offset = start + CREDIT_BYTES_MAX};
    return flow;
}

/*
 * Return true if the flow may accept a message. If not, request credit. The application's retries
 * drive these requests, so a flow needs no timer.
 */
static bool acquire_credit(struct sl_engine *e, struct sl_message_flow *flow)
{
    if (flow->offset < flow->max_offset) {
        flow->blocked_ns = 0;
        return true;
    }
    if (flow->unanswered_ns != 0 && e->now_ns - flow->unanswered_ns >= FLOW_TIMEOUT_NS) {
        flow->unanswered_ns = e->now_ns;
        return true;
    }
    if (flow->blocked_ns == 0)
        flow->blocked_ns = e->now_ns;
    const uint64_t poll_ns = SL_MIN(POLL_NS_MIN + (e->now_ns - flow->blocked_ns) / 2, POLL_NS_MAX);
    if (flow->requested_offset != flow->offset || e->now_ns - flow->requested_ns >= poll_ns)
        (void)send_batch(e, flow, true);
    return false;
}

/* ---- Receiving ---- */

static uint64_t queue_space_bytes(const struct sl_engine *e, uint64_t sender_id)
{
    return e->host.message_space != NULL ? e->host.message_space(e->host.context, sender_id)
                                         : UINT64_MAX;
}

/* The reply is no larger than the request, whose sender the worker has rate-limited. */
static void grant_credit(struct sl_engine *e, const struct sl_input *input, uint32_t slot,
                         uint64_t offset)
{
    const uint32_t frame_bytes = SL_HEADER_BYTES + CREDIT_RECORD_BYTES;
    if (!sl_engine_is_address_validated(e, slot, &input->from)) {
        sl_probe_validate_address(e, slot);
        if (sl_budget_unvalidated_reply_bytes(e, frame_bytes) == 0)
            return;
        sl_meter_add(&e->unvalidated_meter, e->now_ns, frame_bytes);
    }
    const uint64_t space_bytes = queue_space_bytes(e, input->header.sender_id);
    uint8_t grant[CREDIT_RECORD_BYTES];
    write_credit(grant, CREDIT_GRANT, input->header.sender_id, offset,
                 (uint32_t)SL_MIN(space_bytes / SPACE_SHARE, CREDIT_BYTES_MAX));
    (void)send_records(e, grant, sizeof(grant), &input->from, input->header.sender_id);
}

static void handle_credit(struct sl_engine *e, const struct sl_input *input, uint32_t slot,
                          const uint8_t *record)
{
    const uint64_t offset = sl_be64_load(record + AT_OFFSET);
    if (record[AT_KIND] == CREDIT_REQUEST) {
        grant_credit(e, input, slot, offset);
        return;
    }
    struct sl_message_flow *flow = find_flow(e->messages, input->header.sender_id);
    if (flow == NULL || offset < flow->granted_offset || offset > flow->requested_offset)
        return;
    flow->granted_offset = offset;
    flow->max_offset = offset + SL_MIN(sl_be32_load(record + AT_CREDIT), CREDIT_BYTES_MAX);
    flow->unanswered_ns = 0;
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

/* Return the reason to drop all messages of a frame, or SL_DROP_COUNT if there is none. */
static enum sl_drop check_sender(struct sl_engine *e, const struct sl_input *input, uint32_t slot)
{
    /* Any holder of the cluster key can seal a frame in another member's name. */
    if (input->used_cluster_key && e->evidence.is_signed)
        return SL_DROP_MESSAGE_REJECTED;
    if (slot == SL_SLOT_NONE || slot == e->self_slot ||
        !sl_engine_member_has_address(e, slot, &input->from))
        return SL_DROP_MESSAGE_REJECTED;
    /* A frame that was meant for another node must not advance the replay window. */
    if (sl_be64_load(input->records + SL_RECORD_AT_ID) != e->self_id)
        return SL_DROP_MESSAGE_REJECTED;
    return sl_replay_admit_message(e, input) ? SL_DROP_COUNT : SL_DROP_REPLAYED;
}

/* A credit record ends its frame, so that one frame draws at most one reply. */
static bool is_credit(const uint8_t *record, const uint8_t *end)
{
    return end - record == CREDIT_RECORD_BYTES &&
           (record[AT_KIND] == CREDIT_REQUEST || record[AT_KIND] == CREDIT_GRANT);
}

/* Allow one more frame to go out at once, so that batching never delays a reply to a message. */
static void expect_reply(struct sl_engine *e, uint64_t member_id)
{
    struct sl_message_flow *flow = find_flow(e->messages, member_id);
    if (flow != NULL)
        sl_rate_refund(&flow->partial_limiter, PARTIAL_INTERVAL_NS);
}

void sl_message_deliver(struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    const uint8_t *at = input->records, *end = at + input->records_bytes;
    const enum sl_drop reason = input->records_bytes >= HEAD_BYTES ? check_sender(e, input, slot)
                                                                   : SL_DROP_RECORD_MALFORMED;
    if (reason != SL_DROP_COUNT) {
        sl_engine_count_drop(e, reason);
        return;
    }
    if (at[AT_KIND] == DATA)
        expect_reply(e, input->header.sender_id);
    for (uint32_t length; at < end && *at == SL_RECORD_MESSAGE; at += length) {
        length = sl_record_skippable_bytes(at, (size_t)(end - at));
        if (!is_message_well_formed(at, length)) {
            sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
            return;
        }
        const uint32_t payload_at = (uint32_t)HEAD_BYTES + at[AT_TOPIC_BYTES];
        if (is_credit(at, end))
            handle_credit(e, input, slot, at);
        else if (!is_addressed_to_self(e, at) || !is_supported_message(at, at + length == end))
            sl_engine_count_drop(e, SL_DROP_MESSAGE_REJECTED);
        else if (at[AT_KIND] == QUERY)
            sl_query_receive(e, slot, at + HEAD_BYTES, at[AT_TOPIC_BYTES], at + payload_at,
                             length - payload_at);
        else
            deliver_message(e, slot, at + payload_at, length - payload_at);
    }
}

/* ---- Sending ---- */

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

static int add_to_batch(struct sl_engine *e, struct sl_message_flow *flow,
                        const struct sl_user_message *m)
{
    const uint32_t length = HEAD_BYTES + m->payload_bytes;
    if (flow->batch_bytes + length > BATCH_BYTES_MAX && !flush_flow(e, flow))
        return -EAGAIN;
    uint8_t *record = flow->batch + flow->batch_bytes;
    write_head(record, DATA, length, m->to_id, flow->generation);
    sl_copy_short(record + HEAD_BYTES, m->payload, m->payload_bytes);
    if (flow->batch_bytes == 0)
        flow->offset += FRAME_COST_BYTES;
    flow->offset += (uint64_t)SL_MESSAGE_OVERHEAD_BYTES + m->payload_bytes;
    flow->batch_bytes += length;
    charge_bandwidth(e, length);

    const bool is_idle = sl_rate_debt_ns(&flow->partial_limiter, e->now_ns) <= PARTIAL_BURST_NS;
    if (!is_idle || !flush_flow(e, flow))
        schedule_flush(e);
    return 0;
}

struct recipient {
    uint32_t slot;
    uint64_t generation;
    struct sl_endpoint at;
};

/* Return 0 if the member can be sent a message now. For this node, to->at is not set. */
static int find_recipient(struct sl_engine *e, uint64_t id, struct recipient *to)
{
    const uint32_t slot = id != 0 ? sl_view_find(e->view, id, NULL) : SL_SLOT_NONE;
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (slot == SL_SLOT_NONE)
        return e->phase == SL_PHASE_MEMBER ? -ENXIO : -EAGAIN;
    const uint64_t word = sl_view_slot_word(e->view, slot);
    if (!sl_word_is_live(word) || sl_engine_id_is_revoked(e, id) ||
        sl_engine_slot_is_cert_expired(e, slot))
        return -EHOSTUNREACH;
    *to = (struct recipient){.slot = slot, .generation = sl_word_generation(word)};
    if (slot == e->self_slot)
        return 0;
    to->at = sl_engine_member_endpoint(e, slot);
    if (!sl_endpoint_is_set(&to->at))
        return -EHOSTUNREACH;
    if (e->phase != SL_PHASE_MEMBER)
        return -EAGAIN;
    if (!sl_engine_is_address_validated(e, slot, &to->at) || sl_reply_auth_needs_pairing(e, slot))
        return validate_recipient(e, slot);
    return is_in_generation_start_second(e, word, CLOCK_MARGIN_US) ? -EAGAIN : 0;
}

int sl_message_send(struct sl_engine *e, uint64_t now_ns, const void *message, uint32_t bytes)
{
    const struct sl_user_message *m = message;
    struct recipient to;
    SL_ASSERT(bytes == sizeof(*m) && m->payload_bytes <= SL_MESSAGE_BYTES_MAX);
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    const int error = find_recipient(e, m->to_id, &to);
    if (error != 0)
        return error;
    if (to.slot == e->self_slot) {
        if (queue_space_bytes(e, e->self_id) == 0)
            return -EAGAIN;
        deliver_message(e, to.slot, m->payload, m->payload_bytes);
        return 0;
    }
    if (sl_rate_debt_ns(&e->messages->limiter, e->now_ns) >= BURST_NS) {
        sl_limit_count_refusal(e->limits, SL_LIMIT_MESSAGE_RATE);
        return -EAGAIN;
    }
    struct sl_message_flow *flow = open_flow(e, m->to_id, to.generation);
    if (flow == NULL)
        return -EAGAIN;
    flow->to = to.at;
    flow->used_ns = e->now_ns;
    return acquire_credit(e, flow) ? add_to_batch(e, flow, m) : -EAGAIN;
}

bool sl_message_send_query(struct sl_engine *e, const char *name, const struct sl_user_message *m)
{
    const uint32_t name_bytes = (uint32_t)strlen(name);
    const uint32_t length = HEAD_BYTES + name_bytes + m->payload_bytes;
    struct sl_rate_limiter *limiter = &e->messages->query_limiter;
    uint8_t record[BATCH_BYTES_MAX];
    struct recipient to;
    if (find_recipient(e, m->to_id, &to) != 0)
        return true;
    if (to.slot == e->self_slot) {
        sl_query_receive(e, to.slot, name, name_bytes, m->payload, m->payload_bytes);
        return true;
    }
    if (sl_rate_debt_ns(limiter, e->now_ns) >= BURST_NS)
        return false;
    sl_rate_charge(limiter, e->now_ns, sl_message_cost_ns(&e->fast, SL_HEADER_BYTES + length));
    write_head(record, QUERY, length, m->to_id, to.generation);
    record[AT_TOPIC_BYTES] = (uint8_t)name_bytes;
    memcpy(record + HEAD_BYTES, name, name_bytes);
    memcpy(record + HEAD_BYTES + name_bytes, m->payload, m->payload_bytes);
    (void)send_records(e, record, length, &to.at, m->to_id);
    return true;
}
