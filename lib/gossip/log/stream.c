/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/stream.h"

#include "lib/gossip/log/inbound.h"

#define INITIAL_WINDOW_FRAMES 4
/* Acknowledgments requested per window. More would cost bandwidth, and fewer make it bursty. */
#define ACKS_PER_WINDOW       4
#define FRAMES_PER_ACK_MIN    4
/* A frame asks for one in any case after this long, which is less than the shortest timeout. */
#define ACK_INTERVAL_NS       (5 * SL_MILLISECOND_NS)
/* Frames per call of sl_streams_send(), which bounds its latency. */
#define STEP_FRAMES_MAX       32
/* A peer stops relaying if it holds its stream up for a gossip interval and this many RTTs. */
#define BLOCKED_ROUND_TRIPS   4
/* Timeouts until such a peer counts as silent, and until an idle stream stops polling. */
#define SILENT_TIMEOUTS       2
#define ABANDONED_TIMEOUTS    10
/* A leaving node backs off only this far, because it waits only briefly for an answer. */
#define LEAVING_BACKOFF_NS    (100 * SL_MILLISECOND_NS)
/* Losses in a row that suggest a PMTU black hole and start a period of small frames. */
#define BLACK_HOLE_LOSSES     3
#define SMALL_FRAMES_NS       (5 * SL_SECOND_NS)
/* Time until a failing peer in another zone relays again. Each failed attempt delays its zone. */
#define REMOTE_RETRY_NS       (300 * SL_SECOND_NS)
/* The shortest wait for a new peer's address or pair key. It grows with the time already spent. */
#define GREETING_WAIT_NS      (250 * SL_MICROSECOND_NS)
/*
 * This node stops relaying if its rate limit delays an entry by 1/LATE_SHARE of a gossip interval,
 * plus the time for a few frames, which is long under a low limit even without a backlog.
 */
#define LATE_FRAMES           4
#define LATE_SHARE            2

/* ---- The table of streams ---- */

struct sl_stream *sl_stream_find(const struct sl_engine *e, uint32_t peer_slot)
{
    const struct sl_streams *streams = &e->logs->streams;
    for (struct sl_stream *at = streams->all; at < streams->all + streams->count; at++) {
        if (at->peer_slot == peer_slot)
            return at;
    }
    return NULL;
}

static bool is_half_busy(const struct sl_streams *streams)
{
    uint32_t busy_count = 0;
    for (const struct sl_stream *at = streams->all; at < streams->all + streams->count; at++)
        busy_count += !sl_stream_is_idle(at);
    return busy_count >= SL_STREAMS_MAX / 2;
}

/* Return a free entry, or the idle stream that has sent least recently, or NULL. */
static struct sl_stream *alloc_stream(struct sl_streams *streams)
{
    struct sl_stream *oldest = NULL;
    for (struct sl_stream *at = streams->all; at < streams->all + streams->count; at++) {
        if (sl_stream_is_idle(at) && (oldest == NULL || at->sent_ns < oldest->sent_ns))
            oldest = at;
    }
    const bool is_free = oldest != NULL && oldest->peer_slot == SL_SLOT_NONE;
    return is_free || streams->count == SL_STREAMS_MAX ? oldest : &streams->all[streams->count++];
}

struct sl_stream *sl_stream_open(struct sl_engine *e, uint32_t peer_slot, bool is_essential)
{
    struct sl_stream *stream = sl_stream_find(e, peer_slot);
    const bool is_busy = stream != NULL && !sl_stream_is_idle(stream);
    if (!is_essential && !is_busy && is_half_busy(&e->logs->streams))
        return NULL;
    /* A stream that was routed around has had no chance to see its congestion end. */
    if (stream != NULL && !is_busy && e->now_ns - stream->sent_ns >= e->config.repair_delay_ns)
        sl_window_restart(&stream->window, INITIAL_WINDOW_FRAMES);
    if (stream != NULL || (stream = alloc_stream(&e->logs->streams)) == NULL)
        return stream;
    *stream = (struct sl_stream){
        .peer_id = sl_view_slot_id(e->view, peer_slot),
        .peer_slot = peer_slot,
        .nonce = (uint16_t)(1 + sl_random_below(&e->random, SL_STREAM_NONCE_MAX)),
        .window = sl_log_initial_window(e, peer_slot, INITIAL_WINDOW_FRAMES),
        .sent_ns = e->now_ns,
    };
    return stream;
}

/* ---- Acknowledgments and losses ---- */

static bool is_number_after(uint16_t a, uint16_t b)
{
    return (int16_t)(a - b) > 0;
}

/* Return the unacknowledged frames up to this number, as a bitmap like stream->unacked. */
static uint64_t unacked_through(const struct sl_stream *stream, uint16_t number)
{
    const uint16_t age = (uint16_t)(stream->sent_number - number);
    return age < SL_WINDOW_FRAMES_MAX ? stream->unacked >> age << age : 0;
}

/* The backoff lasts until the next sample (Karn's algorithm), or a longer RTT would never show. */
static void arm_timeout(const struct sl_engine *e, struct sl_stream *stream)
{
    const uint32_t backoff = SL_MAX(stream->timeouts, stream->spoiled_samples);
    uint64_t delay_ns = sl_window_timeout_ns(&stream->window, &e->config, backoff);
    if (e->phase == SL_PHASE_LEAVING && delay_ns > LEAVING_BACKOFF_NS)
        delay_ns = SL_MAX(sl_window_timeout_ns(&stream->window, &e->config, 0), LEAVING_BACKOFF_NS);
    stream->timeout_ns = e->now_ns + delay_ns;
}

static void record_confirmation(struct sl_engine *e, const struct sl_segment *segment)
{
    struct sl_streams *streams = &e->logs->streams;
    streams->delivered_ns = e->now_ns;
    if (segment->writer_slot == e->self_slot)
        streams->confirmed = SL_MAX(streams->confirmed, segment->through);
}

/* Release the segments in flight up to the first frame that is neither acknowledged nor `lost`. */
static void release_segments(struct sl_engine *e, struct sl_stream *stream, uint64_t lost)
{
    struct sl_segments *pool = &e->logs->segments;
    stream->unacked &= ~lost;
    for (const struct sl_segment *first;
         (first = sl_queue_peek(pool, &stream->in_flight)) != NULL;) {
        const uint16_t age = (uint16_t)(stream->sent_number - first->frame_number);
        if (unacked_through(stream, first->frame_number) != 0)
            return;
        const struct sl_segment segment = sl_queue_pop(pool, &stream->in_flight);
        if (age < SL_WINDOW_FRAMES_MAX && lost >> age & 1)
            (void)sl_queue_add_essential(pool, &stream->queued, segment);
        else
            record_confirmation(e, &segment);
    }
}

void sl_stream_recall(struct sl_engine *e, struct sl_stream *stream)
{
    if (stream->unacked != 0)
        sl_window_record_loss(&stream->window);
    release_segments(e, stream, stream->unacked);
    stream->gap_ns = 0;
}

void sl_stream_close(struct sl_engine *e, struct sl_stream *stream)
{
    sl_stream_recall(e, stream);
    while (stream->queued.count > 0)
        (void)sl_queue_pop(&e->logs->segments, &stream->queued);
    *stream = (struct sl_stream){.peer_slot = SL_SLOT_NONE};
}

/*
 * A frame that a later one has overtaken counts as lost after a delay, as in RACK (RFC 8985). The
 * delay is half of the minimum RTT, plus what jitter adds to it on average.
 */
static void watch_gaps(const struct sl_engine *e, struct sl_stream *stream)
{
    if (stream->gap_ns != 0 && unacked_through(stream, stream->gap_number) != 0)
        return;
    const bool has_gap = unacked_through(stream, stream->acked_number) != 0;
    const struct sl_window *window = &stream->window;
    const uint64_t delay_ns = window->rtt_ns - SL_MIN(window->rtt_ns, window->min_rtt_ns) / 2;
    stream->gap_ns = has_gap ? e->now_ns + delay_ns : 0;
    stream->gap_number = stream->acked_number;
}

static void sample_round_trip(struct sl_engine *e, struct sl_stream *stream, uint16_t number)
{
    if (stream->timed_ns == 0 || is_number_after(stream->timed_number, number))
        return;
    sl_window_record_round_trip(&stream->window, &e->config, e->now_ns - stream->timed_ns,
                                stream->was_full);
    stream->resume_ns = SL_MAX(stream->resume_ns, e->now_ns + stream->window.pause_ns);
    stream->timed_ns = 0;
    stream->spoiled_samples = 0;
    stream->was_full = false;
}

void sl_stream_handle_ack(struct sl_engine *e, uint32_t peer_slot, uint32_t probe,
                          const struct sl_stream_ack *ack)
{
    struct sl_stream *stream = sl_stream_find(e, peer_slot);
    const uint16_t number = (uint16_t)probe;
    if (stream == NULL || sl_stream_nonce(probe) != stream->nonce)
        return;
    const uint16_t age = (uint16_t)(stream->sent_number - number);
    if (age >= SL_WINDOW_FRAMES_MAX)
        return;
    sample_round_trip(e, stream, number);
    const bool has_large_frame = (stream->unacked & stream->large & ack->received << age) != 0;
    /* A peer that asks for a pause may have refused the missing frames. */
    if (has_large_frame || ack->pause_us != 0)
        stream->losses = 0;
    if (has_large_frame && e->now_ns >= stream->small_until_ns)
        stream->small_until_ns = 0;
    stream->unacked &= ~(ack->received << age);
    release_segments(e, stream, 0);
    if (!is_number_after(stream->acked_number, number)) {
        const uint64_t pause_ns =
            SL_MIN(ack->pause_us * SL_MICROSECOND_NS, e->config.repair_delay_ns);
        stream->acked_number = number;
        stream->timeouts = 0;
        stream->is_declining = ack->is_declining;
        stream->resume_ns = SL_MAX(stream->resume_ns, e->now_ns) + pause_ns;
        stream->resume_ns = SL_MIN(stream->resume_ns, e->now_ns + e->config.repair_delay_ns);
        arm_timeout(e, stream);
    }
    watch_gaps(e, stream);
    sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
}

static void retransmit(struct sl_engine *e, struct sl_stream *stream)
{
    const uint64_t lost = unacked_through(stream, stream->gap_number);
    /* The losses of one round trip count as one. The last reduction can be arbitrarily old. */
    if ((uint16_t)(stream->recovery_number - stream->gap_number) >= SL_WINDOW_FRAMES_MAX) {
        sl_window_record_loss(&stream->window);
        stream->recovery_number = stream->sent_number;
        stream->losses = (uint8_t)SL_MIN(stream->losses + ((lost & stream->large) != 0), UINT8_MAX);
    }
    if (stream->losses >= BLACK_HOLE_LOSSES) {
        stream->losses = 0;
        stream->small_until_ns = e->now_ns + SMALL_FRAMES_NS;
        sl_pmtu_request_test(e, sl_pmtu_zone_index(e, stream->peer_slot));
    }
    SL_STAT(e, state_retransmissions);
    release_segments(e, stream, lost);
    watch_gaps(e, stream);
}

static struct sl_bulk_tx start_frame(const struct sl_engine *e, const struct sl_stream *stream,
                                     uint16_t number)
{
    struct sl_bulk_tx tx =
        sl_bulk_tx_push(e, stream->peer_slot, sl_stream_probe(stream->nonce, number));
    if (stream->ignores_pmtu)
        tx.frame_bytes = e->config.frame_bytes;
    else if (e->now_ns < stream->small_until_ns)
        tx.frame_bytes = SL_FRAME_BYTES_MIN;
    return tx;
}

/* Ask which frames have arrived. That costs little if the peer is dead, and duplicates nothing. */
static void send_poll(struct sl_engine *e, struct sl_stream *stream)
{
    struct sl_bulk_tx tx = start_frame(e, stream, stream->sent_number);
    stream->timeouts = (uint8_t)SL_MIN(stream->timeouts + 1, UINT8_MAX);
    if (stream->timed_ns != 0)
        stream->spoiled_samples = (uint8_t)SL_MIN(stream->spoiled_samples + 1, UINT8_MAX);
    stream->timed_ns = 0;
    arm_timeout(e, stream);
    sl_bulk_greet_peer(e, stream->peer_slot);
    if (!sl_bulk_tx_may_push(e, &tx))
        return;
    uint8_t *out = sl_bulk_tx_reserve(e, &tx, SL_STREAM_ACK_BYTES);
    if (out != NULL)
        tx.length_bytes +=
            sl_stream_write(out, SL_STREAM_WANTS_ACK | SL_STREAM_IS_POLL, SL_STREAM_ACK_BYTES);
    sl_bulk_tx_flush(e, &tx);
}

void sl_stream_keep_polling(struct sl_stream *stream)
{
    stream->timeouts = SL_MIN(stream->timeouts, ABANDONED_TIMEOUTS - 1);
}

/* Return when the stream must poll its peer, or UINT64_MAX. */
static uint64_t next_poll_ns(const struct sl_stream *stream)
{
    const bool is_unanswered =
        stream->timeouts > 0 && (stream->timeouts < ABANDONED_TIMEOUTS || stream->queued.count > 0);
    return stream->unacked != 0 || stream->greeted_ns != 0 || is_unanswered ? stream->timeout_ns
                                                                            : UINT64_MAX;
}

/* ---- The peer's state ---- */

static bool is_window_open(const struct sl_engine *e, const struct sl_stream *stream)
{
    const int max_frames =
        e->evidence.keeps_signatures ? SL_SIGNED_FRAMES_MAX : SL_WINDOW_FRAMES_MAX;
    return stream->timeouts == 0 && stream->unacked >> (SL_WINDOW_FRAMES_MAX - 1) == 0 &&
           __builtin_popcountll(stream->unacked) < SL_MIN(stream->window.frames, max_frames);
}

static void record_blocking(const struct sl_engine *e, struct sl_stream *stream)
{
    const bool is_held_up = !is_window_open(e, stream) || e->now_ns < stream->resume_ns;
    if (stream->timeouts == 0 && !(is_held_up && stream->queued.count > 0))
        stream->blocked_ns = 0;
    else if (stream->blocked_ns == 0)
        stream->blocked_ns = e->now_ns;
}

/* Return when the peer will have held the stream up for too long, or UINT64_MAX. */
static uint64_t demotion_ns(const struct sl_engine *e, const struct sl_stream *stream)
{
    if (stream->blocked_ns == 0)
        return UINT64_MAX;
    return stream->blocked_ns + e->config.gossip_interval_ns +
           BLOCKED_ROUND_TRIPS * stream->window.min_rtt_ns;
}

/* A bypassed peer in another zone gets nothing from this node, so no own copy tests its path. */
static bool may_lose_large_frames(const struct sl_engine *e, const struct sl_stream *stream)
{
    if (stream->small_until_ns == 0)
        return false;
    const uint64_t retry_ns = sl_member_is_remote(e, stream->peer_slot) ? REMOTE_RETRY_NS : 0;
    return e->now_ns < stream->small_until_ns + retry_ns;
}

/* Return true if the stream delivers late, or may have to skip large entries. */
static bool is_failing(const struct sl_engine *e, const struct sl_stream *stream)
{
    return demotion_ns(e, stream) <= e->now_ns || may_lose_large_frames(e, stream);
}

/* If this node is behind too, the overload is general, and more streams would only add to it. */
static bool is_excused(const struct sl_engine *e, const struct sl_stream *stream)
{
    return (stream->is_declining || e->now_ns < stream->retry_ns) &&
           e->now_ns >= e->logs->declining_until_ns;
}

void sl_stream_update(struct sl_engine *e, struct sl_stream *stream)
{
    if (stream->gap_ns != 0 && stream->gap_ns <= e->now_ns)
        retransmit(e, stream);
    if (next_poll_ns(stream) <= e->now_ns) {
        stream->greeted_ns = 0;
        send_poll(e, stream);
    }
    /* A slow peer in another zone gets nothing from this node, and so would seem fit at once. */
    if (demotion_ns(e, stream) <= e->now_ns && stream->timeouts == 0 &&
        sl_member_is_remote(e, stream->peer_slot))
        stream->retry_ns = e->now_ns + REMOTE_RETRY_NS;
    if (demotion_ns(e, stream) <= e->now_ns && stream->timeouts >= SILENT_TIMEOUTS)
        stream->state = SL_STREAM_SILENT;
    else if (is_failing(e, stream))
        stream->state = SL_STREAM_SLOW;
    else
        stream->state = is_excused(e, stream) ? SL_STREAM_DECLINING : SL_STREAM_RELAYING;
}

/* ---- Building frames ---- */

/*
 * Entries are read when they are sent, so a writer could queue sparse ranges for many subtrees, and
 * then fill them all at once. A repair can also add a few entries, hence the margin.
 */
static bool has_outgrown(const struct sl_engine *e, const struct sl_segment *segment,
                         uint32_t record_bytes)
{
    const uint32_t entry_bytes = record_bytes - sl_relay_head_bytes(&segment->route);
    return segment->writer_slot != e->self_slot && entry_bytes / 2 > segment->bytes;
}

/*
 * Append the beginning of a segment to a frame, and set *through to the version up to which the
 * segment is done. Return false if nothing more fits.
 */
static bool write_segment(struct sl_engine *e, struct sl_bulk_tx *tx,
                          const struct sl_segment *segment, uint64_t *through)
{
    const uint32_t start = tx->length_bytes;
    struct sl_range range = {
        .head = {.writer_id = sl_view_slot_id(e->view, segment->writer_slot), .run = segment->run},
        .verified = UINT64_MAX,
        .after = segment->after};
    tx->length_bytes += sl_relay_head_bytes(&segment->route);
    const bool is_done = sl_log_tx_append_entries(
        e, tx, &e->logs->writers[segment->writer_slot].entries, &range, segment->through);
    if (has_outgrown(e, segment, tx->length_bytes - start)) {
        SL_STAT(e, state_ranges_not_relayed);
        tx->length_bytes = start;
        *through = segment->through;
        return true;
    }
    const bool has_skipped = range.verified != UINT64_MAX;
    if (has_skipped && sl_pmtu_bytes(e, sl_pmtu_zone_index(e, SL_SLOT_NONE)) == tx->frame_bytes)
        sl_inbound_decline(e); /* the entry is too large for all paths of this node */
    *through = is_done ? segment->through : range.through;
    if (range.entry_count == 0)
        tx->length_bytes = start;
    else
        sl_relay_write_head(tx->buffer.bytes + start, tx->length_bytes - start, &range,
                            &segment->route);
    return is_done || *through != segment->after;
}

/* The logs take turns, so that a busy writer does not delay the others. */
static void fill_frame(struct sl_engine *e, struct sl_stream *stream, struct sl_bulk_tx *tx)
{
    struct sl_segments *pool = &e->logs->segments;
    for (uint32_t i = 0; i < SL_LOG_STEP_ENTRIES && stream->queued.count > 0; i++) {
        const uint32_t start = tx->length_bytes;
        uint64_t through;
        if (!write_segment(e, tx, sl_queue_peek(pool, &stream->queued), &through))
            return;
        struct sl_segment rest = sl_queue_pop(pool, &stream->queued), sent = rest;
        const uint32_t record_bytes = tx->length_bytes - start;
        sent.through = rest.after = through;
        sent.bytes = record_bytes - SL_MIN(record_bytes, sl_relay_head_bytes(&sent.route));
        sent.frame_number = (uint16_t)tx->number;
        if (record_bytes > 0)
            (void)sl_queue_append(pool, &stream->in_flight, sent);
        if (rest.after == rest.through)
            continue;
        rest.bytes -= SL_MIN(rest.bytes, sent.bytes);
        (void)sl_queue_add_essential(pool, &stream->queued, rest);
        return;
    }
}

static bool should_request_ack(const struct sl_engine *e, const struct sl_stream *stream)
{
    const uint16_t unflagged = (uint16_t)(stream->sent_number - stream->flagged_number);
    /* Signatures take so long to verify that the peer must be able to pause after any frame. */
    return stream->queued.count == 0 || !is_window_open(e, stream) ||
           e->evidence.keeps_signatures ||
           unflagged >= SL_MAX(stream->window.frames / ACKS_PER_WINDOW, FRAMES_PER_ACK_MIN) ||
           e->now_ns - stream->flagged_ns >= ACK_INTERVAL_NS;
}

/* Count a frame as sent, and return its enum sl_stream_flag. */
static uint8_t number_frame(const struct sl_engine *e, struct sl_stream *stream)
{
    stream->sent_number++;
    stream->unacked = stream->unacked << 1 | 1;
    stream->sent_ns = e->now_ns;
    stream->was_full |= !is_window_open(e, stream);
    arm_timeout(e, stream);
    if (!should_request_ack(e, stream))
        return 0;
    stream->flagged_number = stream->sent_number;
    stream->flagged_ns = e->now_ns;
    if (stream->timed_ns == 0) {
        stream->timed_ns = e->now_ns;
        stream->timed_number = stream->sent_number;
    }
    return SL_STREAM_WANTS_ACK;
}

/* The first PING may only make the peer derive the pair key, so it is repeated. */
static void await_greeting(struct sl_engine *e, struct sl_stream *stream)
{
    if (stream->greeted_ns == 0) {
        stream->greeted_ns = e->now_ns;
        arm_timeout(e, stream);
    }
    sl_bulk_greet_peer(e, stream->peer_slot);
    stream->resume_ns = e->now_ns + GREETING_WAIT_NS + (e->now_ns - stream->greeted_ns) / 2;
}

static void send_frame(struct sl_engine *e, struct sl_stream *stream)
{
    struct sl_streams *streams = &e->logs->streams;
    struct sl_bulk_tx tx = start_frame(e, stream, (uint16_t)(stream->sent_number + 1));
    if (!sl_bulk_tx_may_push(e, &tx)) {
        await_greeting(e, stream);
        return;
    }
    stream->greeted_ns = 0;
    uint8_t *record = sl_bulk_tx_reserve(e, &tx, SL_STREAM_BYTES);
    if (record == NULL) {
        stream->resume_ns = e->now_ns + SL_MILLISECOND_NS;
        return;
    }
    tx.length_bytes += SL_STREAM_BYTES;
    fill_frame(e, stream, &tx);
    /* If all entries were overwritten, pad the frame to the size of its acknowledgment. */
    const bool is_empty = tx.length_bytes == SL_HEADER_BYTES + SL_STREAM_BYTES;
    const uint32_t bytes = is_empty ? SL_STREAM_ACK_BYTES : SL_STREAM_BYTES;
    tx.length_bytes += sl_stream_write(record, number_frame(e, stream), bytes) - SL_STREAM_BYTES;
    stream->large = stream->large << 1 | (tx.length_bytes > SL_FRAME_BYTES_MIN);
    if (stream->queued.count == 0)
        sl_bulk_charge_partial(e, &streams->partial_limiter);
    sl_bulk_charge(e, SL_BULK_TX, tx.length_bytes);
    sl_bulk_tx_flush(e, &tx);
}

/* ---- Scheduling ---- */

/* Return when the stream may send its next frame, or UINT64_MAX if that depends on the peer. */
static uint64_t next_frame_ns(struct sl_engine *e, const struct sl_stream *stream)
{
    if (stream->queued.count == 0 || !is_window_open(e, stream))
        return UINT64_MAX;
    const bool is_full = SL_HEADER_BYTES + stream->queued.bytes >= e->config.frame_bytes;
    const uint64_t ready_ns =
        is_full ? 0 : sl_bulk_partial_ready_ns(e, &e->logs->streams.partial_limiter);
    return SL_MAX(stream->resume_ns, ready_ns);
}

/* Return the ready stream whose turn it is, or NULL. */
static struct sl_stream *pick_stream(struct sl_engine *e)
{
    const struct sl_streams *streams = &e->logs->streams;
    struct sl_stream *next = NULL;
    for (struct sl_stream *at = streams->all; at < streams->all + streams->count; at++) {
        if ((next == NULL || at->turn < next->turn) && next_frame_ns(e, at) <= e->now_ns)
            next = at;
    }
    return next;
}

static uint64_t next_deadline_ns(struct sl_engine *e, const struct sl_stream *stream,
                                 uint64_t budget_ns)
{
    const uint64_t frame_ns = next_frame_ns(e, stream), poll_ns = next_poll_ns(stream);
    uint64_t deadline_ns = SL_MIN(SL_MAX(frame_ns, budget_ns), poll_ns);
    if (stream->gap_ns != 0)
        deadline_ns = SL_MIN(deadline_ns, stream->gap_ns);
    if (demotion_ns(e, stream) > e->now_ns)
        deadline_ns = SL_MIN(deadline_ns, demotion_ns(e, stream));
    return deadline_ns;
}

/* Versions are times, so they tell how much older a segment's first entry is than its last. */
static uint64_t segment_age_ms(const struct sl_segment *segment, uint32_t now_ms)
{
    const uint64_t span_ms = sl_version_to_us(segment->through - segment->after) / 1000;
    return SL_MIN(now_ms - segment->extended_ms + span_ms, now_ms - segment->created_ms);
}

/* Return how long this node's oldest change has waited to enter the tree. */
static uint64_t paced_age_ms(const struct sl_engine *e)
{
    const struct sl_logs *logs = e->logs;
    if (!sl_logs_are_paced(e))
        return 0;
    const uint32_t slot =
        sl_order_seek(&logs->order, sl_log_entries(logs, logs->own), logs->streams.routed);
    const uint64_t now_us = sl_engine_wall_us(e);
    if (slot == SL_SLOT_NONE || sl_rate_debt_ns(&logs->streams.signed_limiter, e->now_ns) == 0)
        return 0;
    const uint64_t written_us = sl_version_to_us(sl_order_version(&logs->order, slot));
    return (now_us - SL_MIN(now_us, written_us)) / 1000;
}

/* Publish the longest wait of a queued entry. Waits below a gossip interval are only batching. */
static void publish_delay(struct sl_engine *e)
{
    struct sl_streams *streams = &e->logs->streams;
    const struct sl_segments *pool = &e->logs->segments;
    if (e->now_ns < streams->measure_ns && e->stats.state_throttle_delay_ns == 0)
        return;
    uint64_t max_ms = paced_age_ms(e);
    bool is_blocked = max_ms > 0;
    for (struct sl_stream *at = streams->all; at < streams->all + streams->count; at++) {
        if (at->state == SL_STREAM_SILENT || at->queued.count == 0)
            continue;
        if (e->now_ns < streams->measure_ns)
            return;
        for (const struct sl_segment *segment = sl_queue_peek(pool, &at->queued); segment != NULL;
             segment = sl_queue_next(pool, segment)) {
            const uint64_t age_ms = segment_age_ms(segment, sl_items_time_ms(e->now_ns));
            is_blocked = age_ms > max_ms ? at->blocked_ns != 0 : is_blocked;
            max_ms = SL_MAX(max_ms, age_ms);
        }
    }
    const uint64_t max_ns = max_ms * SL_MILLISECOND_NS, interval_ns = e->config.gossip_interval_ns;
    __atomic_store_n(&e->stats.state_throttle_delay_ns, max_ns > interval_ns ? max_ns : 0,
                     __ATOMIC_RELAXED);
    __atomic_store_n(&streams->is_blocked, is_blocked, __ATOMIC_RELAXED);
    streams->measure_ns = e->now_ns + interval_ns;
}

bool sl_engine_is_backlog_blocked(const struct sl_engine *e)
{
    return e->logs != NULL && __atomic_load_n(&e->logs->streams.is_blocked, __ATOMIC_RELAXED);
}

/* Return true if the rate limit, which is exhausted, makes another member's changes late. */
static bool is_limit_too_low(struct sl_engine *e)
{
    const struct sl_stream *next = pick_stream(e);
    if (next == NULL)
        return false;
    const struct sl_segment *segment = sl_queue_peek(&e->logs->segments, &next->queued);
    const uint64_t age_ms = segment_age_ms(segment, sl_items_time_ms(e->now_ns));
    const uint64_t late_ns = e->config.gossip_interval_ns / LATE_SHARE +
                             sl_bulk_cost_ns(e, LATE_FRAMES * e->config.frame_bytes);
    return segment->writer_slot != e->self_slot && age_ms * SL_MILLISECOND_NS > late_ns;
}

/*
 * Return true if most streams in use are failing, which points to this node's link. If the fault is
 * with an only child, the parent that takes it over has other streams, and keeps relaying.
 */
static bool is_link_failing(const struct sl_engine *e)
{
    const struct sl_streams *streams = &e->logs->streams;
    int balance = 0;
    for (const struct sl_stream *at = streams->all; at < streams->all + streams->count; at++) {
        if (at->state != SL_STREAM_SILENT && e->now_ns - at->sent_ns < e->config.repair_delay_ns)
            balance += at->state == SL_STREAM_SLOW ? 1 : -1;
    }
    return balance > 0;
}

void sl_streams_send(struct sl_engine *e)
{
    struct sl_streams *streams = &e->logs->streams;
    uint64_t wait_ns, deadline_ns = UINT64_MAX;
    for (uint32_t i = 0; (wait_ns = sl_bulk_wait_ns(e, SL_BULK_TX, SL_CREDIT_STREAM)) == 0; i++) {
        struct sl_stream *stream = pick_stream(e);
        if (stream == NULL || i == STEP_FRAMES_MAX)
            break;
        stream->turn = ++streams->turns;
        send_frame(e, stream);
    }
    for (struct sl_stream *at = streams->all; at < streams->all + streams->count; at++) {
        const bool was_blocked = at->blocked_ns != 0;
        record_blocking(e, at);
        if (was_blocked && at->blocked_ns == 0)
            sl_stream_update(e, at);
        deadline_ns = SL_MIN(deadline_ns, next_deadline_ns(e, at, e->now_ns + wait_ns));
    }
    publish_delay(e);
    if ((wait_ns > 0 && is_limit_too_low(e)) || is_link_failing(e))
        sl_inbound_decline(e);
    /* A deadline in the future lets the host receive frames first. */
    if (deadline_ns != UINT64_MAX)
        sl_timer_expedite(&e->timers, &e->logs->timers[SL_LOG_TIMER_STREAMS],
                          SL_MAX(deadline_ns, e->now_ns + 1));
}
