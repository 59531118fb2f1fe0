/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/pull.h"

#include "lib/gossip/log/gateway.h"
#include "lib/gossip/log/inbound.h"

/* Incomplete replies before another source is tried. The first may only validate this node. */
#define STRIKES_MAX           2
/* Requests to one source in a row, so that it cannot hold a log back by feigning progress. */
#define REQUESTS_MAX          32
#define WRITER_TRIES          8
/* Maximum doublings of the retry delay. */
#define BACKOFF_SHIFT_MAX     4
/* The same for a log of another zone, which passes from pull to pull, and must not miss a turn. */
#define REMOTE_SHIFT_MAX      2
#define INITIAL_WINDOW_FRAMES 4
/* The replies to all pulls may take this long at the rate limit, which bounds their burst. */
#define IN_FLIGHT_NS          (400 * SL_MILLISECOND_NS)
/* Time per member over which requests to the writer itself are spread, so as not to flood it. */
#define WRITER_SPACING_NS     (10 * SL_MILLISECOND_NS)
/*
 * A stream postpones a pull only while it delivers the log at 1/POSTPONING_SHARE of the rate limit
 * or more, and for at most POSTPONED_REPAIRS times repair_delay. A relay thus cannot prevent a
 * repair.
 */
#define POSTPONING_SHARE      8
#define POSTPONED_REPAIRS     3

/* ---- States ---- */

static void set_state(struct sl_engine *e, struct sl_pull *pull, enum sl_pull_state state,
                      uint64_t delay_ns)
{
    struct sl_logs *logs = e->logs;
    sl_timer_cancel(pull->state == SL_PULL_READY ? &logs->ready_pulls : &e->timers, &pull->timer);
    if (pull->state == SL_PULL_IN_FLIGHT)
        logs->pulled_frames -= pull->frames;
    if (state == SL_PULL_READY || (pull->state == SL_PULL_IN_FLIGHT && logs->ready_pulls.count > 0))
        sl_logs_schedule(e, SL_LOG_TIMER_PULLS, 0);

    pull->state = state;
    if (state == SL_PULL_READY)
        pull->latest_ns = 0;
    if (state == SL_PULL_IN_FLIGHT)
        logs->pulled_frames += pull->frames;
    if (state != SL_PULL_IDLE)
        sl_timer_set(state == SL_PULL_READY ? &logs->ready_pulls : &e->timers, &pull->timer,
                     e->now_ns + delay_ns);
}

static void schedule_request(struct sl_engine *e, struct sl_pull *pull, uint64_t delay_ns)
{
    set_state(e, pull, delay_ns == 0 ? SL_PULL_READY : SL_PULL_WAITING, delay_ns);
}

static void set_source(struct sl_engine *e, struct sl_pull *pull, uint32_t slot)
{
    /* The pulls of many logs and members may start across one link at the same time. */
    const uint16_t frames = sl_member_is_remote(e, slot) ? 1 : INITIAL_WINDOW_FRAMES;
    pull->source_slot = slot;
    pull->origin = SL_SOURCE_OFFERED;
    pull->strikes = pull->requests = 0;
    pull->window = sl_log_initial_window(e, slot, frames);
}

/*
 * Only the writer can settle a dispute, tell which run is current, or tell that an entry which no
 * peer has was forged. With signing, it alone is also trusted to tell which of its keys are gone.
 */
static bool needs_writer(const struct sl_engine *e, const struct sl_log *log)
{
    if (log->head.newest < log->highest && log->pull.failures >= SL_PULL_FAILURES_MANY)
        return true;
    return log->rival_run != 0 || log->pass == SL_PASS_DISPUTE ||
           (log->pass == SL_PASS_RESCAN && e->evidence.is_signed);
}

/* If the writer does not reply, it takes turns with other peers. */
static bool is_writer_available(const struct sl_engine *e, const struct sl_log *log)
{
    return sl_log_is_peer(e, log->writer_slot) && log->pull.failures / WRITER_TRIES % 2 == 0;
}

bool sl_pull_has_substitute(const struct sl_engine *e, const struct sl_log *log)
{
    const bool may_be_disputer =
        log->pass == SL_PASS_DISPUTE &&
        (log->disputer_slot == log->pull.source_slot || log->disputer_slot == SL_SLOT_NONE);
    return log->pull.origin == SL_SOURCE_CHOSEN && needs_writer(e, log) && !may_be_disputer;
}

uint64_t sl_pull_delay_ns(const struct sl_engine *e)
{
    const uint64_t relayed_ns = e->logs->relayed_ns, delay_ns = e->config.dissemination_ns;
    return relayed_ns != 0 && e->now_ns - relayed_ns < delay_ns ? delay_ns : 0;
}

static bool has_begun(const struct sl_pull *pull)
{
    return pull->state != SL_PULL_IDLE && (pull->state != SL_PULL_WAITING || pull->latest_ns == 0);
}

void sl_pull_start(struct sl_engine *e, struct sl_log *log, uint32_t source_slot, uint64_t delay_ns)
{
    struct sl_pull *pull = &log->pull;
    if (pull->state == SL_PULL_IDLE) {
        pull->failures = 0;
        /* The other copies in this zone have probably missed what made this one rewind. */
        if (log->rewinds == 0)
            sl_gateway_await_zone(e, log);
        pull->latest_ns = e->now_ns + POSTPONED_REPAIRS * e->config.repair_delay_ns;
    } else if (pull->state != SL_PULL_WAITING || needs_writer(e, log) ||
               pull->timer.deadline_ns <= e->now_ns + delay_ns) {
        return;
    }
    const bool must_choose =
        needs_writer(e, log) && (e->evidence.is_signed || is_writer_available(e, log));
    if (!has_begun(pull))
        set_source(e, pull, must_choose ? SL_SLOT_NONE : source_slot);
    schedule_request(e, pull, delay_ns);
}

void sl_pull_postpone(struct sl_engine *e, struct sl_log *log, uint32_t bytes)
{
    struct sl_pull *pull = &log->pull;
    if (pull->state != SL_PULL_WAITING || has_begun(pull))
        return;
    const uint64_t earned_ns =
        pull->timer.deadline_ns + POSTPONING_SHARE * sl_bulk_cost_ns(e, bytes);
    const uint64_t max_ns = SL_MIN(pull->latest_ns, e->now_ns + e->config.dissemination_ns);
    if (pull->timer.deadline_ns < max_ns)
        sl_timer_set(&e->timers, &pull->timer, SL_MIN(earned_ns, max_ns));
}

void sl_pull_stop(struct sl_engine *e, struct sl_log *log)
{
    if (log->pull.state != SL_PULL_IDLE)
        set_state(e, &log->pull, SL_PULL_IDLE, 0);
}

void sl_pull_rewind(struct sl_engine *e, struct sl_log *log, uint32_t source_slot)
{
    const uint64_t delay_ns =
        needs_writer(e, log) ? sl_random_below(&e->random, e->peers.count + 1) * WRITER_SPACING_NS
                             : 0;
    sl_pull_stop(e, log);
    sl_pull_start(e, log, source_slot, delay_ns);
}

/* ---- Replies ---- */

/* Back off after a request that brought nothing. */
static void record_failure(struct sl_engine *e, struct sl_log *log)
{
    struct sl_pull *pull = &log->pull;
    const uint32_t max_shift =
        sl_member_is_remote(e, log->writer_slot) ? REMOTE_SHIFT_MAX : BACKOFF_SHIFT_MAX;
    const uint64_t delay_ns = e->config.gossip_interval_ns / 2 << SL_MIN(pull->failures, max_shift);
    pull->failures++;
    schedule_request(e, pull, sl_engine_jitter(e, delay_ns));
}

/* A source that is stuck must not keep the log. An unvalidated one gets only a single request. */
static void record_strike(const struct sl_engine *e, struct sl_pull *pull)
{
    sl_window_record_loss(&pull->window);
    if (++pull->strikes >= STRIKES_MAX || !sl_view_is_validated(e->view, pull->source_slot))
        pull->strikes = STRIKES_MAX;
}

static void finish_request(struct sl_engine *e, struct sl_log *log, bool is_source_exhausted)
{
    struct sl_pull *pull = &log->pull;
    const bool is_full = pull->received_frames >= pull->frames;
    if (is_source_exhausted || ++pull->requests >= REQUESTS_MAX)
        pull->strikes = STRIKES_MAX;
    else if (is_full && log->position > pull->requested_after)
        pull->strikes = 0;
    else
        record_strike(e, pull);

    /* Reading past entries that were rejected is no progress. */
    if (SL_MIN(log->position, log->highest) <= pull->requested_after) {
        record_failure(e, log);
        return;
    }
    pull->failures = 0;
    schedule_request(e, pull,
                     is_source_exhausted ? e->config.gossip_interval_ns : pull->window.pause_ns);
}

void sl_pull_handle_range(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot,
                          const struct sl_range *range)
{
    struct sl_pull *pull = &log->pull;
    if (pull->state != SL_PULL_IN_FLIGHT || pull->source_slot != peer_slot)
        return;
    if (range->entry_count > 0) {
        e->logs->good_source_slot = peer_slot;
        pull->received_frames++;
    }
    /* A range that may reply to an earlier request must not lower the minimum RTT (Karn's rule). */
    const bool is_ambiguous = pull->strikes > 0 || range->after < pull->requested_after;
    const uint64_t elapsed_ns =
        SL_MAX(e->now_ns - pull->sent_ns, is_ambiguous ? pull->window.min_rtt_ns : 0);
    sl_window_record_delay(&pull->window, elapsed_ns);
    if (range->flags & SL_RANGE_LAST) {
        pull->reply_end = range->through;
        /* Frames that the last one has overtaken arrive soon, if at all. */
        sl_timer_expedite(&e->timers, &pull->timer, e->now_ns + elapsed_ns / 2);
    }
    if (log->position < pull->reply_end)
        return;
    sl_window_record_round_trip(&pull->window, &e->config, elapsed_ns,
                                pull->received_frames >= pull->window.frames);
    finish_request(e, log, log->position >= range->head.newest);
}

void sl_pull_handle_timer(struct sl_engine *e, struct sl_log *log)
{
    struct sl_pull *pull = &log->pull;
    if (pull->state == SL_PULL_WAITING) {
        schedule_request(e, pull, 0);
        return;
    }
    if (e->logs->good_source_slot == pull->source_slot)
        e->logs->good_source_slot = SL_SLOT_NONE;
    /*
     * The path may be dropping large frames, or the source may be over its budget. Let a test
     * decide, because a request for small frames skips the large entries.
     */
    if (pull->failures > 0)
        sl_pmtu_request_test(e, sl_pmtu_zone_index(e, pull->source_slot));
    finish_request(e, log, false);
}

/* ---- Requests ---- */

static uint32_t choose_source(struct sl_engine *e, const struct sl_log *log)
{
    const uint32_t last_slot = log->pull.source_slot, good_slot = e->logs->good_source_slot;
    if (!needs_writer(e, log)) {
        /* In a large cluster, few peers have validated this node. Prefer one that has. */
        const bool reuses = good_slot != last_slot && sl_log_is_peer(e, good_slot) &&
                            sl_random_below(&e->random, 2) == 0;
        return reuses ? good_slot : sl_log_pick_peer(e, last_slot);
    }
    if (!is_writer_available(e, log))
        return sl_log_pick_peer(e, log->writer_slot);
    if (sl_view_is_validated(e->view, log->writer_slot))
        return log->writer_slot;
    sl_items_validate_peer(e, log->writer_slot);
    return SL_SLOT_NONE;
}

/* Return false if there is nobody to ask. */
static bool update_source(struct sl_engine *e, struct sl_log *log)
{
    struct sl_pull *pull = &log->pull;
    const bool is_spent = pull->strikes >= STRIKES_MAX || !sl_log_is_peer(e, pull->source_slot);
    const uint32_t wanted = is_spent ? choose_source(e, log) : pull->source_slot;
    const uint32_t slot = needs_writer(e, log)
                              ? wanted
                              : sl_gateway_redirect(e, log, wanted, is_spent || pull->failures > 0);
    if (is_spent || slot != pull->source_slot) {
        set_source(e, pull, slot);
        pull->origin = slot == wanted ? SL_SOURCE_CHOSEN : SL_SOURCE_ROUTED;
        /* Do not carry over a position that only the last source has claimed. */
        log->position = SL_MIN(log->position, log->highest);
    }
    return pull->source_slot != SL_SLOT_NONE;
}

/* Return how many more frames this node can afford to receive. */
static uint32_t count_affordable_frames(struct sl_engine *e)
{
    const uint64_t by_rate = IN_FLIGHT_NS / (sl_bulk_cost_ns(e, e->config.frame_bytes) + 1) + 1;
    const uint32_t window =
        e->evidence.keeps_signatures ? SL_SIGNED_FRAMES_MAX : SL_WINDOW_FRAMES_MAX;
    const uint32_t max = (uint32_t)SL_MIN(by_rate, window);
    return max > e->logs->pulled_frames ? max - e->logs->pulled_frames : 0;
}

/* While RX is congested, pulls get the same share as each stream. */
void sl_pull_charge_reply(struct sl_engine *e, uint32_t bytes)
{
    struct sl_rate_limiter *limiter = &e->logs->pull_limiter;
    sl_bulk_charge(e, SL_BULK_RX, bytes);
    if (sl_bulk_wait_ns(e, SL_BULK_RX, SL_CREDIT_REQUEST) > 0)
        sl_rate_charge(limiter, e->now_ns, sl_inbound_fair_cost_ns(e, bytes));
    else
        *limiter = (struct sl_rate_limiter){0};
}

static uint64_t request_wait_ns(struct sl_engine *e)
{
    const uint64_t wait_ns = sl_bulk_wait_ns(e, SL_BULK_RX, SL_CREDIT_REQUEST);
    return SL_MIN(wait_ns, sl_rate_debt_ns(&e->logs->pull_limiter, e->now_ns));
}

static bool can_verify_reply(struct sl_engine *e, const struct sl_log *log)
{
    const uint64_t source_id = sl_view_slot_id(e->view, log->pull.source_slot);
    return sl_log_can_verify(e, log->head.writer_id, SL_VERIFY_PAUSE_RESERVE_NS) &&
           sl_log_can_verify(e, source_id, SL_VERIFY_RESERVE_NS);
}

static void send_request(struct sl_engine *e, struct sl_bulk_tx *tx, struct sl_log *log,
                         uint32_t max_frames)
{
    struct sl_pull *pull = &log->pull;
    if (tx->peer_slot != pull->source_slot) {
        sl_bulk_tx_flush(e, tx);
        /* The source refuses the cluster key if it has already paired with this node. */
        if (e->evidence.is_signed)
            sl_bulk_greet_peer(e, pull->source_slot);
        *tx = sl_log_tx_request(e, pull->source_slot);
    }
    const uint32_t pmtu_bytes = sl_pmtu_bytes(e, sl_pmtu_zone_index(e, pull->source_slot));
    const struct sl_position request = {
        .writer_id = log->head.writer_id,
        .run = log->head.run,
        .version = log->position,
        .frames = (uint16_t)SL_MIN(pull->window.frames, max_frames),
        .frame_bytes = (uint16_t)pmtu_bytes,
    };
    uint8_t *out = sl_bulk_tx_reserve(e, tx, SL_POSITION_BYTES);
    if (out != NULL)
        tx->length_bytes += sl_position_write(out, &request);
    pull->frames = request.frames;
    pull->received_frames = 0;
    pull->requested_after = log->position;
    pull->reply_end = UINT64_MAX;
    pull->sent_ns = e->now_ns;
    set_state(e, pull, SL_PULL_IN_FLIGHT,
              sl_window_timeout_ns(&pull->window, &e->config, pull->failures / STRIKES_MAX));
}

static void request_or_postpone(struct sl_engine *e, struct sl_bulk_tx *tx, struct sl_log *log,
                                uint32_t frames, uint64_t retry_ns)
{
    if (needs_writer(e, log))
        sl_bulk_tx_flush(e, tx); /* validating the writer needs the buffer */
    if (sl_engine_slot_is_cert_expired(e, log->writer_slot) || !update_source(e, log))
        record_failure(e, log);
    else if (log->cleanup != SL_CLEANUP_NONE || !can_verify_reply(e, log))
        schedule_request(e, &log->pull, retry_ns);
    else /* leave half of the frames to other logs, in case this source gets stuck */
        send_request(e, tx, log, (frames + 1) / 2);
}

void sl_pull_send_requests(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    struct sl_bulk_tx tx = {.peer_slot = SL_SLOT_NONE};
    const uint64_t retry_ns = e->config.gossip_interval_ns / 4;
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    const uint64_t wait_ns = sl_overlay_update(e) ? request_wait_ns(e) : SL_LOG_PAUSE_NS;
    if (wait_ns > 0) {
        sl_logs_schedule(e, SL_LOG_TIMER_PULLS, wait_ns);
        return;
    }
    for (uint32_t i = 0; i < SL_LOG_STEP_ENTRIES && logs->ready_pulls.count > 0; i++) {
        struct sl_log *log =
            &logs->open[(logs->ready_pulls.heap[0].timer->index - SL_LOG_TIMERS) / 2];
        const uint32_t frames = count_affordable_frames(e);
        if (frames == 0)
            break;
        request_or_postpone(e, &tx, log, frames, retry_ns);
    }
    sl_bulk_tx_flush(e, &tx);
    if (logs->ready_pulls.count > 0)
        sl_logs_schedule(e, SL_LOG_TIMER_PULLS, retry_ns);
}

/* ---- Serving ---- */

/* Return the version up to which a log is served. */
static uint64_t find_served_end(const struct sl_engine *e, const struct sl_log *log)
{
    /* A pull that overtook the tree would use up the budget that the pace protects. */
    if (log == e->logs->own && sl_logs_are_paced(e))
        return e->logs->streams.routed;
    /* Entries beyond a gap would make the peer read past that gap, and then start over. */
    return SL_MIN(SL_MAX(log->verified, log->position), log->head.newest);
}

/* Return the number of ranges sent. */
static uint32_t send_ranges(struct sl_engine *e, struct sl_bulk_tx *tx, const struct sl_log *log,
                            const struct sl_position *request, uint32_t max_frames)
{
    const struct sl_order_tree *tree = sl_log_entries(e->logs, log);
    const uint64_t after = request->run == log->head.run ? request->version : 0;
    const uint64_t end = find_served_end(e, log);
    struct sl_range rest = {
        .head = log->head, .verified = log->verified, .after = SL_MIN(after, SL_ITEM_VERSION_MAX)};
    for (uint32_t count = 1;; count++) {
        struct sl_range range = rest;
        uint8_t *record = sl_log_tx_begin_range(e, tx, tree, &range, end);
        if (record == NULL)
            return count;
        const uint32_t bytes = (uint32_t)(tx->buffer.bytes + tx->length_bytes - record) +
                               (record == tx->buffer.bytes + SL_HEADER_BYTES ? SL_HEADER_BYTES : 0);
        sl_bulk_charge(e, SL_BULK_TX, bytes);
        sl_log_charge_peer(e, tx->peer_slot, bytes);
        const bool is_last = count >= max_frames || range.through >= end ||
                             range.through == range.after || !sl_log_may_serve(e, tx->peer_slot);
        range.flags |= is_last ? SL_RANGE_LAST : 0;
        sl_range_write_head(record, (uint32_t)(tx->buffer.bytes + tx->length_bytes - record),
                            &range);
        if (is_last)
            return count;
        rest.after = range.through;
    }
}

void sl_pull_serve(struct sl_engine *e, struct sl_bulk_tx *tx, const struct sl_position *request,
                   uint32_t *frames_left)
{
    const uint32_t writer_slot = sl_items_find_originator(e->logs->items, request->writer_id);
    if (writer_slot == SL_SLOT_NONE || *frames_left == 0 || !sl_log_may_serve(e, tx->peer_slot))
        return;
    const uint32_t frame_bytes = SL_MAX(request->frame_bytes, (uint32_t)SL_FRAME_BYTES_MIN);
    tx->frame_bytes = SL_MIN(tx->frame_bytes, frame_bytes);
    struct sl_log *log = sl_log_open(e, writer_slot);
    if (log->cleanup != SL_CLEANUP_END_RUN)
        *frames_left -= send_ranges(e, tx, log, request, SL_MIN(request->frames, *frames_left));
    sl_log_close_if_idle(e, log);
}
