/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/replication.h"

#include "lib/gossip/log/audit.h"
#include "lib/gossip/log/inbound.h"
#include "lib/gossip/member/merge.h"
#include "lib/wire/input.h"
#include "lib/wire/record_prefix.h"

/* Frames in reply to a request without a pair key, which limits amplification. */
#define SPOOFABLE_FRAMES_MAX 4

uint32_t sl_replication_timer_count(const struct sl_config *config)
{
    return config->max_kv_keys != 0 ? SL_LOG_TIMERS + 2 * config->max_members : 0;
}

void sl_replication_start(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    if (logs == NULL)
        return;
    /* Derive the secrets, so that enabling the store leaves the engine's random sequence alone. */
    struct sl_random random = {
        .key = {e->random.key.k1, sl_hash(&e->random.key, "log", 3) + sl_engine_wall_us(e)}};
    logs->cookie_key = sl_random_key(&random);
    logs->order.secret = sl_random_next(&random);
    logs->audit.writer_slot = (uint32_t)sl_random_next(&random);
    logs->own = sl_log_open(e, e->self_slot);
    logs->own->head.run = 1 + sl_random_below(&random, UINT32_MAX);
}

/* ---- Frames ---- */

/* A received frame, and the reply to its requests. */
struct frame {
    const struct sl_input *input;
    uint32_t peer_slot;
    struct sl_bulk_tx reply;
    uint32_t frames_left; /* frames that the reply may still have */
    bool has_audit;       /* only the first counts, which bounds the latency */
};

static bool accept_reply(struct sl_engine *e, const struct sl_input *input)
{
    if (!sl_log_is_reply(e, input)) {
        sl_engine_count_drop(e, SL_DROP_UNSOLICITED);
        return false;
    }
    if (!sl_engine_is_source_validated(e, input)) {
        sl_budget_charge_reply(e, input);
        sl_member_validate_address(e, input->header.sender_id, &input->from);
    }
    return true;
}

/* A member that is leaving may still ask about its own log (departure.h). */
static bool may_request(const struct sl_engine *e, const struct frame *frame, uint64_t writer_id)
{
    return sl_log_is_peer(e, frame->peer_slot) || (writer_id == frame->input->header.sender_id &&
                                                   !sl_engine_slot_is_revoked(e, frame->peer_slot));
}

/* Replies are larger than requests, so they go only to the validated address of a member. */
static bool accept_request(struct sl_engine *e, const struct frame *frame, uint64_t writer_id)
{
    if (!may_request(e, frame, writer_id) || sl_engine_is_draining_backlog(e) ||
        sl_log_avoids_pair_key(e, frame->input, frame->peer_slot))
        return false;
    if (sl_engine_is_source_validated(e, frame->input))
        return sl_work_try_charge_cpu(e, sl_work_select_cpu_account(e, frame->input, false),
                                      SL_COST_REPLY_NS);
    sl_items_validate_peer(e, frame->peer_slot); /* so that its retry is served */
    return false;
}

static bool handle_range(struct sl_engine *e, struct frame *frame, const uint8_t *record,
                         uint32_t length)
{
    const struct sl_input *input = frame->input;
    struct sl_range range;
    if (!sl_range_read(record, length, &range))
        return false;
    if (!accept_reply(e, input))
        return true;
    if (range.head.writer_id == e->self_id)
        sl_departure_handle_range(e, frame->peer_slot, &range);
    else
        sl_replica_merge_range(e, input, frame->peer_slot, &range);
    return true;
}

static bool handle_relay(struct sl_engine *e, struct frame *frame, const uint8_t *record,
                         uint32_t length)
{
    struct sl_range range;
    struct sl_route route;
    if (!sl_inbound_is_stream_frame(frame->input) || !sl_relay_read(record, length, &range, &route))
        return false;
    sl_relay_handle_range(e, frame->input, frame->peer_slot, &range, route);
    return true;
}

static bool handle_ack(struct sl_engine *e, struct frame *frame, const uint8_t *record,
                       uint32_t length)
{
    struct sl_stream_ack ack;
    if (!sl_stream_ack_read(record, length, &ack))
        return false;
    if (!sl_bulk_may_be_spoofed(e, frame->input))
        sl_stream_handle_ack(e, frame->peer_slot, frame->input->header.probe, &ack);
    return true;
}

static bool handle_request(struct sl_engine *e, struct frame *frame, const uint8_t *record,
                           uint32_t length)
{
    struct sl_position position;
    if (!sl_position_read(record, length, &position))
        return false;
    if (accept_request(e, frame, position.writer_id))
        sl_pull_serve(e, &frame->reply, &position, &frame->frames_left);
    return true;
}

static bool handle_audit(struct sl_engine *e, struct frame *frame, const uint8_t *record,
                         uint32_t length)
{
    struct sl_audit audit;
    if (!sl_audit_read(record, length, &audit))
        return false;
    if (!frame->has_audit && !sl_log_avoids_pair_key(e, frame->input, frame->peer_slot))
        sl_audit_handle(e, frame->input, frame->peer_slot, &audit);
    frame->has_audit = true;
    return true;
}

/* Return false if the record is malformed. Unknown types are skipped. */
static bool handle_record(struct sl_engine *e, struct frame *frame, const uint8_t *record,
                          uint32_t length)
{
    if (*record != SL_RECORD_RANGE_REQUEST)
        sl_bulk_tx_flush(e, &frame->reply); /* other records may need the buffer */
    switch (*record) {
    case SL_RECORD_RANGE:
        return handle_range(e, frame, record, length);
    case SL_RECORD_RANGE_REQUEST:
        return handle_request(e, frame, record, length);
    case SL_RECORD_RELAY:
        return handle_relay(e, frame, record, length);
    case SL_RECORD_STREAM_ACK:
        return handle_ack(e, frame, record, length);
    case SL_RECORD_AUDIT:
        return handle_audit(e, frame, record, length);
    default:
        return true;
    }
}

/* Return the sender's slot, or SL_SLOT_NONE if its LOG frames are ignored. */
static uint32_t find_sender(const struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    return e->logs != NULL && slot != e->self_slot ? slot : SL_SLOT_NONE;
}

bool sl_replication_admit_frame(struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t slot = find_sender(e, input);
    if (slot == SL_SLOT_NONE)
        return false;
    if (sl_inbound_is_stream_frame(input))
        return sl_inbound_admit_frame(e, input, slot);
    const bool is_reply = sl_log_is_reply(e, input);
    if (is_reply && input->records_bytes > 0 && input->records[0] == SL_RECORD_RANGE)
        sl_pull_charge_reply(e, SL_HEADER_BYTES + input->records_bytes);
    if (sl_log_verify_wait_ns(e, input, is_reply, SL_VERIFY_RESERVE_NS) == 0)
        return true;
    sl_engine_count_drop(e, SL_DROP_CPU_BUDGET);
    return false;
}

void sl_replication_handle_frame(struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t slot = find_sender(e, input);
    if (slot == SL_SLOT_NONE)
        return;
    struct frame frame = {input, slot, sl_log_tx_reply(e, slot, input), SL_WINDOW_FRAMES_MAX,
                          false};
    if (sl_bulk_may_be_spoofed(e, input))
        frame.frames_left = SPOOFABLE_FRAMES_MAX;
    const uint8_t *end = input->records + input->records_bytes;
    for (const uint8_t *at = input->records; at < end;) {
        const uint32_t length = sl_record_skippable_bytes(at, (size_t)(end - at));
        if (length == 0 || !handle_record(e, &frame, at, length)) {
            sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
            break;
        }
        at += length;
    }
    sl_bulk_tx_flush(e, &frame.reply);
}

/* ---- Timers ---- */

void sl_replication_handle_timer(struct sl_engine *e, uint32_t index)
{
    static void (*const handlers[SL_LOG_TIMERS])(struct sl_engine *) = {
        [SL_LOG_TIMER_STREAMS] = sl_relay_run,
        [SL_LOG_TIMER_PULLS] = sl_pull_send_requests,
        [SL_LOG_TIMER_REPUBLISH] = sl_writer_continue_republishing,
        [SL_LOG_TIMER_COLLECT] = sl_entries_collect,
        [SL_LOG_TIMER_AUDIT] = sl_audit_send,
        [SL_LOG_TIMER_CATCHUP] = sl_catchup_handle_timer,
    };
    if (index < SL_LOG_TIMERS) {
        handlers[index](e);
        return;
    }
    struct sl_log *log = &e->logs->open[(index - SL_LOG_TIMERS) / 2];
    if (index == log->timer.index)
        sl_entries_clean_up(e, log);
    else
        sl_pull_handle_timer(e, log);
    sl_replica_settle(e, log);
}

/* ---- Members ---- */

void sl_replication_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    if (e->logs == NULL || slot == e->self_slot)
        return;
    const struct sl_streams *streams = &e->logs->streams;
    if (streams->confirmed < streams->needed || sl_stream_find(e, slot) != NULL)
        sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
    if (previous == 0)
        return;
    struct sl_log_writer *writer = &e->logs->writers[slot];
    if (sl_order_is_empty(&writer->entries) && writer->open_index == 0 && !writer->is_evicted &&
        word != 0)
        return;
    struct sl_log *log = sl_log_open(e, slot);
    sl_pull_stop(e, log); /* a new pull starts without backoff */
    if (word == 0) {
        sl_early_ranges_drop(e->logs->early, log->writer_slot);
        sl_catchup_forget(e, log);
        sl_log_destroy(e, log);
        return;
    }
    if (sl_word_is_live(word) && writer->is_evicted) {
        writer->is_evicted = false;
        log->highest = log->head.newest;
        if (log->cleanup == SL_CLEANUP_EVICT)
            log->cleanup = SL_CLEANUP_NONE;
    }
    sl_replica_settle(e, log);
}

/* A run without a store has no entry that would end the previous run's log. */
void sl_replication_observe_store(struct sl_engine *e, uint32_t slot, uint64_t word,
                                  uint64_t previous)
{
    (void)previous;
    if (e->logs == NULL || slot == e->self_slot || word == 0 ||
        e->logs->items->originators[slot].account.items == 0 ||
        !sl_member_has_field(e, slot, SL_FIELD_NO_STORE))
        return;
    struct sl_log *log = sl_log_open(e, slot);
    log->highest = log->target = log->rival_run = 0;
    sl_entries_evict(e, log);
}

/* Count the entries of ordinary keys in a range of a log. */
static uint32_t count_changes(const struct sl_logs *logs, uint32_t writer_slot, uint64_t after,
                              uint64_t through)
{
    uint32_t count = 0;
    for (uint32_t slot = sl_order_seek(&logs->order, &logs->writers[writer_slot].entries, after);
         slot != SL_SLOT_NONE && sl_order_version(&logs->order, slot) <= through;
         slot = sl_order_next(&logs->order, slot)) {
        const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, slot);
        count += sl_items_classify(logs->items, cold->text, cold->key_bytes) == SL_KEY_ORDINARY;
    }
    return count;
}

/* The changes of another live writer do not count, because it can still repair them. */
static uint32_t count_stranded(const struct sl_engine *e, const struct sl_queue *queue)
{
    const struct sl_logs *logs = e->logs;
    uint32_t count = 0;
    for (const struct sl_segment *at = sl_queue_peek(&logs->segments, queue); at != NULL;
         at = sl_queue_next(&logs->segments, at)) {
        if (at->writer_slot == e->self_slot ||
            !sl_items_is_originator_live(logs->items, at->writer_slot))
            count += count_changes(logs, at->writer_slot, at->after, at->through);
    }
    return count;
}

uint32_t sl_replication_count_unconfirmed(const struct sl_engine *e)
{
    if (e->logs == NULL)
        return 0;
    const struct sl_streams *streams = &e->logs->streams;
    const uint64_t confirmed = SL_MIN(streams->confirmed, sl_departure_verified_version(e));
    uint32_t count = count_changes(e->logs, e->self_slot, confirmed, UINT64_MAX);
    for (const struct sl_stream *at = streams->all; at < streams->all + streams->count; at++) {
        const uint32_t lacking = count_stranded(e, &at->queued) + count_stranded(e, &at->in_flight);
        count = SL_MAX(count, lacking);
    }
    return count;
}
