/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/pull.h"

#include "lib/gossip/log/entries.h"

/* Incomplete replies before another source is tried. The first may only validate this node. */
#define STRIKES_MAX                2
/* Requests to one source in a row, so that it cannot hold a log back by feigning progress. */
#define REQUESTS_MAX               32
#define WRITER_TRIES               8
/*
 * Maximum doublings of the retry delay. If a writer dies before it has sent some entries, its log
 * never becomes complete, so those retries must become rare.
 */
#define LIVE_BACKOFF_SHIFT_MAX     4
#define DEPARTED_BACKOFF_SHIFT_MAX 10
/* Frames in flight with signing, whose verification must fit in a burst of the CPU budget. */
#define SIGNED_FRAMES_MAX          8
#define SIGNED_RESERVE_NS          (150 * SL_MILLISECOND_NS)
/* Time per member over which requests to the writer itself are spread, so as not to flood it. */
#define WRITER_SPACING_NS          (10 * SL_MILLISECOND_NS)
/* Mean time between rationed requests, and the number that may be early. */
#define GAP_SPACING_DISSEMINATIONS 2
#define GAP_BURST                  2
/*
 * Replies may use this percentage of state_bandwidth_limit, and one peer a quarter of that. The
 * rest is reserved for this node's own changes.
 */
#define SERVED_PERCENT             80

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

static void set_source(const struct sl_engine *e, struct sl_pull *pull, uint32_t slot)
{
    pull->source_slot = slot;
    pull->is_source_chosen = false;
    pull->strikes = pull->requests = 0;
    /* The size of the reply is unknown, and a shared limit has little to reserve for it. */
    pull->window = sl_window_initial(sl_log_has_own_limit(e) ? 4 : 1);
}

/*
 * Only the writer can settle a dispute, or tell that an entry which no peer has was forged. With
 * signing, it is also the only one that is trusted to tell which of its keys are gone.
 */
static bool needs_writer(const struct sl_engine *e, const struct sl_log *log)
{
    if (log->head.newest < log->highest && log->pull.failures >= SL_PULL_FAILURES_MANY)
        return true;
    return log->is_rescanning && (e->evidence.is_signed || log->is_disputed);
}

/* If the writer does not reply, it takes turns with other peers. */
static bool is_writer_available(const struct sl_engine *e, const struct sl_log *log)
{
    return sl_log_is_peer(e, log->writer_slot) && log->pull.failures / WRITER_TRIES % 2 == 0;
}

bool sl_pull_has_substitute(const struct sl_engine *e, const struct sl_log *log)
{
    const bool may_be_disputer = log->is_disputed && (log->disputer_slot == log->pull.source_slot ||
                                                      log->disputer_slot == SL_SLOT_NONE);
    return log->pull.is_source_chosen && needs_writer(e, log) && !may_be_disputer;
}

void sl_pull_start(struct sl_engine *e, struct sl_log *log, uint32_t source_slot, uint64_t delay_ns)
{
    struct sl_pull *pull = &log->pull;
    if (pull->state == SL_PULL_IDLE) {
        pull->failures = 0;

    } else if (pull->state != SL_PULL_WAITING || needs_writer(e, log) ||
               pull->timer.deadline_ns <= e->now_ns + delay_ns) {
        return;
    }
    const bool must_choose =
        needs_writer(e, log) && (e->evidence.is_signed || is_writer_available(e, log));
    set_source(e, pull, must_choose ? SL_SLOT_NONE : source_slot);
    schedule_request(e, pull, delay_ns);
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
        sl_log_is_writer_live(e, log) ? LIVE_BACKOFF_SHIFT_MAX : DEPARTED_BACKOFF_SHIFT_MAX;
    const uint64_t delay_ns = e->config.gossip_interval_ns / 2 << SL_MIN(pull->failures, max_shift);
    pull->failures++;
    schedule_request(e, pull, sl_engine_jitter(e, delay_ns));
}

/* A source that stalls must not keep the log. An unvalidated one gets only a single request. */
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
    schedule_request(e, pull, is_source_exhausted ? e->config.gossip_interval_ns : 0);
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
    const uint64_t elapsed_ns = e->now_ns - pull->sent_ns;
    if (range->flags & SL_RANGE_LAST) {
        pull->reply_end = range->through;
        /* Frames that the last one has overtaken arrive soon, if at all. */
        sl_logs_expedite(e, &pull->timer, e->now_ns + elapsed_ns / 2);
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
    if (pull->strikes >= STRIKES_MAX || !sl_log_is_peer(e, pull->source_slot)) {
        set_source(e, pull, choose_source(e, log));
        pull->is_source_chosen = true;
        /* Do not carry over a position that only the last source has claimed. */
        log->position = SL_MIN(log->position, log->highest);
    }
    return pull->source_slot != SL_SLOT_NONE;
}

/* Return how many more frames this node can afford to receive. */
static uint32_t count_affordable_frames(struct sl_engine *e)
{
    uint32_t max = e->evidence.keeps_signatures ? SIGNED_FRAMES_MAX : SL_WINDOW_FRAMES_MAX;
    if (!sl_log_has_own_limit(e)) {
        /* Leave half of the budget for serving the peers' requests. */
        const uint32_t frames =
            (sl_budget_kv_request_bytes(e) / 2 + e->config.frame_bytes - 1) / e->config.frame_bytes;
        e->logs->items->pace.was_throttled |= frames == 0;
        max = SL_MIN(max, frames);
    }
    return max > e->logs->pulled_frames ? max - e->logs->pulled_frames : 0;
}

static bool can_verify_reply(struct sl_engine *e, uint32_t source_slot)
{
    const struct sl_cpu_account account = {&e->work[SL_WORK_AUTHENTICATED], SL_CPU_PERCENT_MEMBERS,
                                           sl_view_slot_id(e->view, source_slot)};
    return !e->evidence.keeps_signatures ||
           sl_cpu_has_reserve(account, e->now_ns, SIGNED_RESERVE_NS);
}

/*
 * While rumors compete for a shared limit, they leave many gaps, which peers have too and later
 * rumors fill. Ration the requests for those, but not the ones of a transfer in progress.
 */
static bool admit_request(struct sl_engine *e, const struct sl_log *log)
{
    const bool is_congested = !sl_log_has_own_limit(e) && sl_items_is_busy(e, e->logs->items);
    const bool is_progressing = log->pull.requests > 0 && log->pull.strikes == 0;
    if (!is_congested || is_progressing || log->via == SL_VIA_SYNC || log->is_awaited)
        return true;
    const uint64_t spacing_ns = GAP_SPACING_DISSEMINATIONS * e->config.dissemination_ns;
    return sl_rate_admit(&e->logs->gap_request_limiter, e->now_ns, spacing_ns,
                         GAP_BURST * spacing_ns);
}

static void send_request(struct sl_engine *e, struct sl_log_tx *tx, struct sl_log *log,
                         uint32_t max_frames)
{
    struct sl_pull *pull = &log->pull;
    if (tx->peer_slot != pull->source_slot) {
        sl_log_tx_flush(e, tx);
        *tx = sl_log_tx_request(e, pull->source_slot);
    }
    const uint32_t pmtu_bytes = sl_pmtu_bytes(e, sl_pmtu_zone_index(e, pull->source_slot));
    const struct sl_position request = {
        .writer_id = log->head.writer_id,
        .run = log->head.run,
        .version = log->position,
        .frames = (uint8_t)SL_MIN(pull->window.frames, max_frames),
        .frame_bytes = (uint16_t)pmtu_bytes,
    };
    uint8_t *out = sl_log_tx_reserve(e, tx, SL_POSITION_BYTES);
    if (out != NULL)
        tx->length_bytes += sl_position_write(out, SL_RECORD_RANGE_REQUEST, &request);
    pull->frames = request.frames;
    pull->received_frames = 0;
    pull->requested_after = log->position;
    pull->reply_end = UINT64_MAX;
    pull->sent_ns = e->now_ns;
    set_state(e, pull, SL_PULL_IN_FLIGHT,
              sl_window_timeout_ns(&pull->window, &e->config, pull->failures / STRIKES_MAX));
}

static void request_or_postpone(struct sl_engine *e, struct sl_log_tx *tx, struct sl_log *log,
                                uint32_t frames, uint64_t retry_ns)
{
    if (needs_writer(e, log))
        sl_log_tx_flush(e, tx); /* validating the writer needs the buffer */
    if (sl_engine_slot_is_cert_expired(e, log->writer_slot) || !update_source(e, log))
        record_failure(e, log);
    else if (log->cleanup != SL_CLEANUP_NONE || !can_verify_reply(e, log->pull.source_slot))
        schedule_request(e, &log->pull, retry_ns);
    else if (!admit_request(e, log))
        schedule_request(e, &log->pull, sl_engine_jitter(e, e->config.dissemination_ns));
    else /* leave half of the frames to other logs, in case this source stalls */
        send_request(e, tx, log, (frames + 1) / 2);
}

void sl_pull_send_requests(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    struct sl_log_tx tx = {.peer_slot = SL_SLOT_NONE};
    const uint64_t retry_ns = e->config.gossip_interval_ns / 4;
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    for (uint32_t i = 0; i < SL_LOG_STEP_ENTRIES && logs->ready_pulls.count > 0; i++) {
        struct sl_log *log =
            &logs->open[(logs->ready_pulls.heap[0].timer->index - SL_LOG_TIMERS) / 2];
        const uint32_t frames = count_affordable_frames(e);
        if (frames == 0)
            break;
        request_or_postpone(e, &tx, log, frames, retry_ns);
    }
    sl_log_tx_flush(e, &tx);
    if (logs->ready_pulls.count > 0)
        sl_logs_schedule(e, SL_LOG_TIMER_PULLS, retry_ns);
}

/* ---- Serving ---- */

static struct sl_cpu_account served_account(struct sl_engine *e, const struct sl_log_tx *tx)
{
    return (struct sl_cpu_account){&e->logs->served, SERVED_PERCENT,
                                   sl_view_slot_id(e->view, tx->peer_slot)};
}

static bool may_serve(struct sl_engine *e, const struct sl_log_tx *tx)
{
    if (sl_log_has_own_limit(e))
        return sl_cpu_has_credit(served_account(e, tx), e->now_ns);
    /*
     * The replies to this node's own pulls will count too. Also leave something for gossip, or one
     * long log would delay the updates of all other members.
     */
    const uint32_t expected_bytes = e->logs->pulled_frames * e->config.frame_bytes;
    const bool has_budget =
        sl_budget_kv_reply_bytes(e) > expected_bytes && sl_budget_kv_bytes(e) > SL_FRAME_BYTES_MIN;
    e->logs->items->pace.was_throttled |= !has_budget;
    return has_budget;
}

/* Describe the part of the log that a request asks for, and return its tree. */
static const struct sl_order_tree *find_requested_range(const struct sl_logs *logs,
                                                        const struct sl_log *log,
                                                        const struct sl_position *request,
                                                        struct sl_range *out)
{
    const bool is_same_run = request->run == log->head.run;
    *out =
        (struct sl_range){.head = log->head, .verified = log->verified, .after = request->version};
    if (!request->wants_previous) {
        out->after = is_same_run ? request->version : 0;
        return sl_log_entries(logs, log);
    }
    /* This node may not have seen the requester's run begin. */
    const struct sl_order_tree *tree = is_same_run ? &log->previous : sl_log_entries(logs, log);
    out->head.newest =
        sl_order_is_empty(tree) ? 0 : sl_order_version(&logs->order, sl_order_last(tree));
    out->verified = SL_MIN(is_same_run ? log->previous_verified : log->verified, out->head.newest);
    out->flags = SL_RANGE_PREVIOUS;
    return tree;
}

/* Return the number of ranges sent. */
static uint32_t send_ranges(struct sl_engine *e, struct sl_log_tx *tx, const struct sl_log *log,
                            const struct sl_position *request, uint32_t max_frames)
{
    struct sl_range rest;
    const struct sl_order_tree *tree = find_requested_range(e->logs, log, request, &rest);
    for (uint32_t count = 1;; count++) {
        struct sl_range range = rest;
        uint8_t *record = sl_log_tx_begin_range(e, tx, tree, &range, range.head.newest);
        if (record == NULL)
            return count;
        const bool is_last =
            count >= max_frames || range.through >= range.head.newest || !may_serve(e, tx);
        range.flags |= is_last ? SL_RANGE_LAST : 0;
        const uint32_t bytes = SL_HEADER_BYTES + sl_log_tx_end_range(tx, record, &range);
        /* Charge at least the CPU time, which is the only limit if the bandwidth is unlimited. */
        if (sl_log_has_own_limit(e))
            sl_cpu_charge(served_account(e, tx), e->now_ns,
                          SL_MAX(sl_state_cost_ns(&e->fast, bytes), SL_COST_REPLY_NS));
        if (is_last)
            return count;
        rest.after = range.through;
    }
}

void sl_pull_serve(struct sl_engine *e, struct sl_log_tx *tx, const struct sl_position *request,
                   uint32_t *frames_left)
{
    const uint32_t writer_slot = sl_items_find_originator(e->logs->items, request->writer_id);
    if (writer_slot == SL_SLOT_NONE || *frames_left == 0 || !may_serve(e, tx))
        return;
    const uint32_t frame_bytes = SL_MAX(request->frame_bytes, (uint32_t)SL_FRAME_BYTES_MIN);
    tx->frame_bytes = SL_MIN(tx->frame_bytes, frame_bytes);
    struct sl_log *log = sl_log_open(e, writer_slot);
    if (request->wants_previous)
        sl_entries_hold_previous(e, log);
    if (log->cleanup != SL_CLEANUP_END_RUN)
        *frames_left -= send_ranges(e, tx, log, request, SL_MIN(request->frames, *frames_left));
    sl_log_close_if_idle(e, log);
}
