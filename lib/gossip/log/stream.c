/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/stream.h"

#define INITIAL_WINDOW_FRAMES 4
/* Acknowledgments requested per window. More would cost bandwidth, and fewer make it bursty. */
#define ACKS_PER_WINDOW       4
#define FRAMES_PER_ACK_MIN    4
/* Frames per call of sl_streams_run(), which bounds its latency. */
#define STEP_FRAMES_MAX       32
/*
 * Mean time between frames that are not full, over all streams. After a burst of PARTIAL_BURST per
 * stream, changes wait for it or for a full frame, which batches them only under load.
 */
#define PARTIAL_INTERVAL_NS   (250 * SL_MICROSECOND_NS)
#define PARTIAL_BURST         4
/* Burst allowances, as time at state_bandwidth_limit and at a peer's rate of verification. */
#define BURST_NS              (10 * SL_MILLISECOND_NS)
#define VERIFY_BURST_NS       (100 * SL_MILLISECOND_NS)
/* Time per signature at nine tenths of the CPU budget that a peer has for one sender. */
#define VERIFY_SPACING_NS     (SL_COST_VERIFY_NS * SL_CPU_SENDER_PARTS * 111 / SL_CPU_PERCENT_MEMBERS)
/* Timeouts until a peer must get the log from others, and until probing stops. */
#define STALLED_TIMEOUTS      3
#define ABANDONED_TIMEOUTS    10
/* Losses at one position that suggest a PMTU black hole and start a period of small frames. */
#define BLACK_HOLE_LOSSES     3
#define SMALL_FRAMES_NS       (5 * SL_SECOND_NS)
/* The backlog of a stream that has been set back, until it reaches the end of the log again. */
#define UNKNOWN_BACKLOG_BYTES (1ull << 62)

#define NONCE_BITS 15

/* ---- Selecting peers ---- */

/* With a shared limit, more streams than gossip_fanout would cost the writer more than gossip. */
static bool reaches_all_peers(const struct sl_engine *e)
{
    const uint32_t max = sl_log_has_own_limit(e) ? SL_STREAMS_MAX : e->config.gossip_fanout;
    return e->phase >= SL_PHASE_MEMBER && e->peers.count <= max;
}

static struct sl_stream *find_stream(const struct sl_streams *streams, uint32_t peer_slot)
{
    for (uint32_t i = 0; i < streams->count; i++) {
        if (streams->all[i].peer_slot == peer_slot)
            return &streams->all[i];
    }
    return NULL;
}

static void add_stream(struct sl_engine *e, uint32_t peer_slot)
{
    struct sl_streams *streams = &e->logs->streams;
    if (streams->count == SL_STREAMS_MAX || !sl_log_is_peer(e, peer_slot) ||
        find_stream(streams, peer_slot) != NULL)
        return;
    streams->all[streams->count++] = (struct sl_stream){
        .peer_id = sl_view_slot_id(e->view, peer_slot),
        .peer_slot = peer_slot,
        .nonce = (uint16_t)sl_random_below(&e->random, 1u << NONCE_BITS),
        .sent = streams->start,
        .sent_bytes = e->logs->written_bytes - UNKNOWN_BACKLOG_BYTES,
        .window = sl_window_initial(INITIAL_WINDOW_FRAMES),
    };
}

static void select_peers(struct sl_engine *e)
{
    struct sl_streams *streams = &e->logs->streams;
    const bool is_direct = reaches_all_peers(e), is_leaving = e->phase == SL_PHASE_LEAVING;
    if (streams->view_generation == e->generation && !e->has_changed && !is_leaving)
        return;
    streams->view_generation = e->generation;
    if (!is_direct && !is_leaving)
        streams->count = 0;
    for (uint32_t i = streams->count; i-- > 0;) {
        struct sl_stream *stream = &streams->all[i];
        if (sl_view_slot_id(e->view, stream->peer_slot) != stream->peer_id ||
            !sl_log_is_peer(e, stream->peer_slot))
            *stream = streams->all[--streams->count];
    }
    for (uint32_t i = 0; is_direct && i < e->peers.count; i++)
        add_stream(e, sl_peers_get_slot(&e->peers, i));
    for (uint32_t i = streams->count; is_leaving && i < e->config.gossip_fanout; i++)
        add_stream(e, sl_log_pick_peer(e, SL_SLOT_NONE));
}

static bool is_stalled(const struct sl_engine *e, const struct sl_stream *stream)
{
    return stream->timeouts >= STALLED_TIMEOUTS ||
           !sl_view_is_validated(e->view, stream->peer_slot);
}

static bool needs_relays(const struct sl_engine *e)
{
    const struct sl_streams *streams = &e->logs->streams;
    for (uint32_t i = 0; i < streams->count; i++) {
        if (is_stalled(e, &streams->all[i]))
            return true;
    }
    return streams->count < e->peers.count;
}

/* ---- Losses ---- */

static uint16_t frames_in_flight(const struct sl_stream *stream)
{
    return (uint16_t)(stream->sent_number - stream->acked_number);
}

static bool is_number_after(uint16_t a, uint16_t b)
{
    return (int16_t)(a - b) > 0;
}

/* Return true if a frame that asked for an acknowledgment has not had one. */
static bool expects_ack(const struct sl_stream *stream)
{
    return is_number_after(stream->flagged_number, stream->acked_number);
}

static void retransmit(struct sl_engine *e, struct sl_stream *stream)
{
    stream->gap_ns = 0;
    stream->sent = stream->acked;
    stream->sent_bytes = e->logs->written_bytes - UNKNOWN_BACKLOG_BYTES;
    stream->rewound_number = stream->sent_number;
    sl_window_record_loss(&stream->window);
    SL_STAT(e, state_retransmissions);
    stream->losses = (uint8_t)SL_MIN(stream->losses + 1, UINT8_MAX);
    if (stream->losses >= BLACK_HOLE_LOSSES) {
        stream->small_until_ns = e->now_ns + SMALL_FRAMES_NS;
        sl_pmtu_request_test(e, sl_pmtu_zone_index(e, stream->peer_slot));
    }
}

/* Allow for reordering, like RACK (RFC 8985), and back off if retransmitting does not help. */
static void schedule_retransmission(const struct sl_engine *e, struct sl_stream *stream)
{
    if (stream->gap_ns != 0)
        return;
    uint64_t delay_ns = stream->window.rtt_ns / 2;
    if (stream->losses > BLACK_HOLE_LOSSES)
        delay_ns =
            sl_window_timeout_ns(&stream->window, &e->config, stream->losses - BLACK_HOLE_LOSSES);
    stream->gap_ns = e->now_ns + delay_ns;
}

/* Return true if the peer has acknowledged the whole log. */
static bool is_idle(const struct sl_engine *e, const struct sl_stream *stream)
{
    return stream->acked >= e->logs->own->head.newest;
}

static void sample_round_trip(struct sl_engine *e, struct sl_stream *stream, uint16_t number,
                              bool has_gap)
{
    if (stream->timed_ns == 0 || is_number_after(stream->timed_number, number))
        return;
    sl_window_record_round_trip(&stream->window, &e->config, e->now_ns - stream->timed_ns,
                                stream->was_full && !has_gap);
    stream->timed_ns = 0;
    stream->was_full = false;
}

void sl_streams_handle_ack(struct sl_engine *e, uint32_t peer_slot, uint32_t probe,
                           const struct sl_position *ack)
{
    struct sl_streams *streams = &e->logs->streams;
    const struct sl_log_head *head = &e->logs->own->head;
    struct sl_stream *stream = find_stream(streams, peer_slot);
    const uint16_t number = (uint16_t)probe;
    if (stream == NULL || probe >> 16 != stream->nonce ||
        is_number_after(number, stream->sent_number))
        return;
    sample_round_trip(e, stream, number, ack->has_gap);

    const uint64_t position = ack->run == head->run ? SL_MIN(ack->version, head->newest) : 0;
    const bool is_latest = is_number_after(number, stream->acked_number);
    if (position > stream->acked)
        stream->gap_ns = stream->losses = 0;
    if (position > stream->acked || is_latest) /* a peer may also go back, to read the log again */
        stream->acked = position;
    if (is_latest) {
        stream->acked_number = number;
        stream->timeouts = 0;
        stream->timeout_ns = e->now_ns + sl_window_timeout_ns(&stream->window, &e->config, 0);
    }
    stream->sent = SL_MAX(stream->sent, stream->acked);
    if (is_latest && ack->has_gap && is_number_after(number, stream->rewound_number))
        schedule_retransmission(e, stream);
    if (is_number_after(stream->acked_number, stream->rewound_number))
        stream->rewound_number = stream->acked_number;
    if (position > streams->confirmed) {
        streams->confirmed = position;
        streams->confirmed_ns = e->now_ns;
    }
    sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
}

/* ---- Sending ---- */

static uint32_t max_frame_bytes(const struct sl_engine *e, const struct sl_stream *stream)
{
    return e->now_ns < stream->small_until_ns
               ? SL_FRAME_BYTES_MIN
               : sl_pmtu_bytes(e, sl_pmtu_zone_index(e, stream->peer_slot));
}

/* Return how many more bytes must be written to fill the stream's next frame. */
static uint64_t bytes_until_full(const struct sl_engine *e, const struct sl_stream *stream)
{
    const uint64_t capacity = max_frame_bytes(e, stream) - SL_HEADER_BYTES - SL_RANGE_HEAD_BYTES;
    const uint64_t backlog = e->logs->written_bytes - stream->sent_bytes;
    return backlog > capacity ? 0 : capacity + 1 - backlog;
}

static uint64_t partial_interval_ns(const struct sl_engine *e)
{
    return PARTIAL_INTERVAL_NS * e->logs->streams.count;
}

/* Send the entries up to version `end`. A frame that cannot be sent counts as lost. */
static void send_frame(struct sl_engine *e, struct sl_stream *stream, uint64_t end, uint8_t flags)
{
    struct sl_logs *logs = e->logs;
    struct sl_range range = {.head = logs->own->head,
                             .verified = logs->own->head.newest,
                             .after = stream->sent,
                             .flags = flags};
    if (!expects_ack(stream))
        stream->timeout_ns = e->now_ns + sl_window_timeout_ns(&stream->window, &e->config, 0);
    struct sl_log_tx tx =
        sl_log_tx_push(e, stream->peer_slot, (uint32_t)stream->nonce << 16 | ++stream->sent_number);
    tx.frame_bytes = max_frame_bytes(e, stream);
    if (!sl_engine_is_address_validated(e, stream->peer_slot, &tx.to)) {
        sl_items_validate_peer(e, stream->peer_slot);
        return;
    }
    uint8_t *record = sl_log_tx_begin_range(e, &tx, sl_log_entries(logs, logs->own), &range, end);
    if (record == NULL)
        return;

    const bool is_full = frames_in_flight(stream) >= stream->window.frames;
    const uint16_t unflagged = (uint16_t)(stream->sent_number - stream->flagged_number);
    if (range.through >= end || is_full ||
        unflagged >= SL_MAX(stream->window.frames / ACKS_PER_WINDOW, FRAMES_PER_ACK_MIN)) {
        range.flags |= SL_RANGE_LAST;
        stream->flagged_number = stream->sent_number;
        if (stream->timed_ns == 0) {
            stream->timed_ns = e->now_ns;
            stream->timed_number = stream->sent_number;
        }
    }
    const uint64_t bytes = sl_log_tx_end_range(&tx, record, &range) - SL_RANGE_HEAD_BYTES;
    sl_log_tx_flush(e, &tx);

    stream->was_full |= is_full;
    stream->sent = range.through;
    stream->sent_bytes += SL_MIN(bytes, logs->written_bytes - stream->sent_bytes);
    if (stream->sent == range.head.newest) {
        logs->streams.throttled_ns = 0;
        stream->sent_bytes = logs->written_bytes;
        sl_rate_charge_capped(&stream->partial_limiter, e->now_ns, partial_interval_ns(e),
                              PARTIAL_BURST * partial_interval_ns(e));
    }
    if (e->evidence.keeps_signatures)
        sl_rate_charge(&stream->verify_limiter, e->now_ns, range.entry_count * VERIFY_SPACING_NS);
}

/* Ask for the peer's position with an empty range, which costs little if the peer is dead. */
static void send_probe(struct sl_engine *e, struct sl_stream *stream, uint8_t flags)
{
    stream->timeouts = (uint8_t)SL_MIN(stream->timeouts + 1, UINT8_MAX);
    stream->timed_ns = 0;
    send_frame(e, stream, stream->sent, flags);
    stream->acked_number = stream->rewound_number =
        (uint16_t)(stream->sent_number -
                   SL_MIN(frames_in_flight(stream), 2 * SL_WINDOW_FRAMES_MAX));
    stream->timeout_ns =
        e->now_ns + sl_window_timeout_ns(&stream->window, &e->config, stream->timeouts);
}

static bool may_send_entries(const struct sl_stream *stream)
{
    return stream->timeouts == 0 && stream->gap_ns == 0 &&
           frames_in_flight(stream) < stream->window.frames;
}

/* Return when the stream may send its next entries, or UINT64_MAX if that depends on the peer. */
static uint64_t next_frame_ns(const struct sl_engine *e, const struct sl_stream *stream)
{
    if (!may_send_entries(stream) || stream->sent >= e->logs->own->head.newest)
        return UINT64_MAX;
    const uint64_t verify_ns = sl_rate_ready_ns(&stream->verify_limiter, VERIFY_BURST_NS);
    const uint64_t partial_ns =
        sl_rate_ready_ns(&stream->partial_limiter, PARTIAL_BURST * partial_interval_ns(e));
    return bytes_until_full(e, stream) == 0 ? verify_ns : SL_MAX(verify_ns, partial_ns);
}

/* Return when the stream must recover from a loss, or UINT64_MAX. */
static uint64_t next_recovery_ns(const struct sl_engine *e, const struct sl_stream *stream)
{
    if (stream->gap_ns != 0)
        return stream->gap_ns;
    const bool awaits_ack = expects_ack(stream) || !may_send_entries(stream) ||
                            stream->sent >= e->logs->own->head.newest;
    return awaits_ack && !is_idle(e, stream) ? stream->timeout_ns : UINT64_MAX;
}

/* Return when the bandwidth limit allows another frame. */
static uint64_t next_budget_ns(struct sl_engine *e)
{
    if (sl_log_has_own_limit(e))
        return sl_rate_ready_ns(&e->logs->limiter, BURST_NS);
    return sl_budget_kv_priority_bytes(e) >= SL_SMALL_FRAME_BYTES
               ? 0
               : e->now_ns + e->config.gossip_interval_ns / 4;
}

static void report_throttling(struct sl_engine *e)
{
    struct sl_streams *streams = &e->logs->streams;
    if (streams->throttled_ns == 0)
        streams->throttled_ns = e->now_ns;
    e->logs->items->pace.stream_delay_ns = e->now_ns - streams->throttled_ns;
}

/* Give the streams one frame each in turn, so that they share the bandwidth equally. */
static void send_frames(struct sl_engine *e, uint8_t flags)
{
    struct sl_streams *streams = &e->logs->streams;
    uint32_t frames = 0;
    for (uint32_t skipped = 0; skipped < streams->count && frames < STEP_FRAMES_MAX;
         streams->next++) {
        struct sl_stream *stream = &streams->all[streams->next % streams->count];
        if (next_frame_ns(e, stream) > e->now_ns) {
            skipped++;
            continue;
        }
        if (next_budget_ns(e) > e->now_ns) {
            report_throttling(e);
            return;
        }
        send_frame(e, stream, e->logs->own->head.newest, flags);
        frames++;
        skipped = 0;
    }
}

/* Arm the timer, and tell the writer how much it may append before it must run the streams. */
static void schedule_next_run(struct sl_engine *e)
{
    struct sl_streams *streams = &e->logs->streams;
    const uint64_t budget_ns = streams->count > 0 ? next_budget_ns(e) : 0;
    uint64_t deadline_ns = UINT64_MAX, bytes = UINT32_MAX;
    for (const struct sl_stream *stream = streams->all; stream < streams->all + streams->count;
         stream++) {
        const uint64_t frame_ns = next_frame_ns(e, stream),
                       recovery_ns = next_recovery_ns(e, stream);
        deadline_ns = SL_MIN(deadline_ns, SL_MAX(frame_ns, budget_ns));
        if (stream->timeouts < ABANDONED_TIMEOUTS)
            deadline_ns = SL_MIN(deadline_ns, recovery_ns);
        if (frame_ns == UINT64_MAX && may_send_entries(stream))
            bytes = 0;
        else if (frame_ns != UINT64_MAX && bytes_until_full(e, stream) > 0)
            bytes = SL_MIN(bytes, bytes_until_full(e, stream));
    }
    streams->wake_bytes = e->logs->written_bytes + (deadline_ns != UINT64_MAX ? bytes : 0);
    /* A deadline in the future lets the host receive frames first. */
    if (deadline_ns != UINT64_MAX)
        sl_logs_expedite(e, &e->logs->timers[SL_LOG_TIMER_STREAMS],
                         SL_MAX(deadline_ns, e->now_ns + 1));
}

void sl_streams_run(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    struct sl_streams *streams = &logs->streams;
    if (e->phase == SL_PHASE_LEFT || logs->own->head.newest == 0)
        return;
    select_peers(e);
    const bool is_relayed = needs_relays(e);
    const uint8_t flags = SL_RANGE_PUSHED | (is_relayed ? SL_RANGE_RELAY : 0);
    for (struct sl_stream *stream = streams->all; stream < streams->all + streams->count;
         stream++) {
        if (next_recovery_ns(e, stream) > e->now_ns)
            continue;
        if (stream->gap_ns != 0)
            retransmit(e, stream);
        else
            send_probe(e, stream, flags);
    }
    send_frames(e, flags);
    schedule_next_run(e);

    if (streams->start != logs->own->head.newest)
        sl_log_publish_head(e, logs->own);
    streams->start = logs->own->head.newest;
    if (!is_relayed && streams->count > 0)
        logs->own->announced = logs->own->head.newest;
    else if (!sl_timer_is_set(&logs->timers[SL_LOG_TIMER_ANNOUNCE]))
        sl_logs_schedule(e, SL_LOG_TIMER_ANNOUNCE, 0);
}

bool sl_streams_are_flushed(const struct sl_engine *e)
{
    const struct sl_streams *streams = &e->logs->streams;
    for (uint32_t i = 0; i < streams->count; i++) {
        if (!is_idle(e, &streams->all[i]) && !is_stalled(e, &streams->all[i]))
            return false;
    }
    return streams->confirmed >= e->logs->own->head.newest;
}
