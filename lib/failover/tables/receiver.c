/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/receiver.h"

#include <errno.h>

#include "lib/failover/tables/copy.h"
#include "lib/failover/tables/intake.h"
#include "lib/failover/tables/peers.h"

/* Frames per step, which bounds its latency, and operations whose cache misses overlap. */
#define STEP_FRAMES_MAX 8
#define BATCH_OPS       40
/* The pause of a copy that is full. Each new attempt repeats most of a sweep, perhaps in vain. */
#define NO_SPACE_NS     (5 * SL_SECOND_NS)

static uint16_t *buffered_bytes(const struct sl_receiver *receiver, uint32_t number)
{
    return &receiver->ring->ops_bytes[number % SL_TRANSFER_FRAMES_MAX];
}

/* ---- Beginning and ending ---- */

static bool is_unfinished(const struct sl_receiver *receiver)
{
    return receiver->delivered.swept_id != 0 && receiver->delivered.swept_id != UINT64_MAX;
}

void sl_receiver_restart(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *source)
{
    struct sl_receiver *receiver = &table->receiver;
    if (is_unfinished(receiver))
        sl_copy_add_note(table, &receiver->delivered);
    for (; receiver->next != receiver->end; receiver->next++)
        *buffered_bytes(receiver, receiver->next) = 0;
    if (receiver->source != NULL)
        sl_peer_announce(e, table, receiver->source);
    table->lacks_space &= source == receiver->source;
    *receiver = (struct sl_receiver){.ring = receiver->ring, .progress_ns = e->now_ns};
    if (source == NULL)
        return;
    receiver->kind = table->term_state == SL_TERM_OPEN ? SL_TRANSFER_MERGE : SL_TRANSFER_REPLAY;
    receiver->source = source;
    receiver->id = 1 + sl_random_below(&e->random, UINT32_MAX);
    sl_peer_announce(e, table, source);
}

/* Replace a copy that is in doubt. A position of its own keeps the source from replaying. */
static void request_sweep(struct sl_engine *e, struct sl_table *table)
{
    sl_copy_mark_partial(e, table, &table->history);
    sl_receiver_restart(e, table, table->receiver.source);
}

/* ---- Acknowledgments ---- */

/* Each frame counts twice: when it arrives, and when it is applied. */
static void schedule_report(struct sl_engine *e, struct sl_table *table)
{
    struct sl_receiver *receiver = &table->receiver;
    if (++receiver->unreported_count >= 2 * SL_FRAMES_PER_REPORT)
        receiver->source->report_due_ns = e->now_ns;
    sl_peer_expedite_ack(e, table, receiver->source);
}

/* Return the note that spares a merge the most. Omitting a run only makes it send more. */
static struct sl_note choose_note(const struct sl_table *table, const struct sl_history *source)
{
    struct sl_note best = {};
    for (const struct sl_note *note = table->notes; note < table->notes + SL_TABLE_NOTES_MAX;
         note++) {
        if (note->swept_id > best.swept_id &&
            sl_history_covers(source, sl_history_position(&note->history)))
            best = *note;
    }
    while (best.history.count > SL_REPORT_NOTE_RUNS_MAX)
        sl_history_forget_oldest(&best.history, NULL, 0);
    return best;
}

void sl_receiver_fill_report(struct sl_table *table, struct sl_table_report *report)
{
    struct sl_receiver *receiver = &table->receiver;
    if (receiver->kind == SL_TRANSFER_MERGE && receiver->end == 0)
        report->note = choose_note(table, &receiver->source->report.history);
    report->barrier = receiver->barrier;
    report->flags |= receiver->kind == SL_TRANSFER_MERGE ? SL_REPORT_MERGES : 0;
    report->inbound_id = receiver->id;
    report->next_frame = receiver->next;
    report->buffered_bytes = (receiver->end - receiver->next + 7) / 8;
    for (uint32_t i = 0; i < receiver->end - receiver->next; i++)
        report->buffered[i / 8] |=
            (uint8_t)((*buffered_bytes(receiver, receiver->next + i) != 0) << i % 8);
    receiver->unreported_count = 0;
}

void sl_receiver_handle_data(struct sl_engine *e, struct sl_table *table,
                             const struct sl_table_data *data)
{
    struct sl_receiver *receiver = &table->receiver;
    const uint32_t ahead = data->number - receiver->next;
    receiver->source->heard_ns = e->now_ns;
    if (data->wants_report)
        receiver->source->report_due_ns = e->now_ns;
    schedule_report(e, table);
    if (ahead >= SL_TRANSFER_FRAMES_MAX || *buffered_bytes(receiver, data->number) != 0)
        return;
    memcpy(receiver->ring->ops[data->number % SL_TRANSFER_FRAMES_MAX], data->ops, data->ops_bytes);
    *buffered_bytes(receiver, data->number) = (uint16_t)data->ops_bytes;
    if (ahead >= receiver->end - receiver->next)
        receiver->end = data->number + 1;
    sl_table_schedule(e, table, e->now_ns);
}

/* ---- Applying frames ---- */

/* Parse the next operations, and prefetch their entries. Return how many, or -EBADMSG. */
static int read_batch(const struct sl_table *table, struct sl_op_reader *reader,
                      struct sl_table_op ops[BATCH_OPS])
{
    uint64_t ids[BATCH_OPS];
    uint32_t count = 0, id_count = 0;
    for (; count < BATCH_OPS && reader->at < reader->end; count++) {
        struct sl_table_op *op = &ops[count];
        if (!sl_table_op_read(reader, op))
            return -EBADMSG;
        if (op->key_bytes != 0)
            op->id = sl_contents_key_id(table->contents, op->text, op->key_bytes);
        if (op->id != 0)
            ids[id_count++] = op->id;
    }
    sl_contents_prefetch(table->contents, ids, id_count);
    return (int)count;
}

/* Apply the rest of the next frame. Return like sl_intake_apply(). */
static int apply_frame(struct sl_engine *e, struct sl_table *table)
{
    struct sl_receiver *receiver = &table->receiver;
    const uint8_t *bytes = receiver->ring->ops[receiver->next % SL_TRANSFER_FRAMES_MAX];
    struct sl_op_reader reader = {.at = bytes,
                                  .end = bytes + *buffered_bytes(receiver, receiver->next)};
    struct sl_table_op ops[BATCH_OPS];
    for (uint32_t i = 0; i < receiver->applied_ops; i++)
        SL_ASSERT(sl_table_op_read(&reader, ops));
    while (reader.at < reader.end) {
        const int count = read_batch(table, &reader, ops);
        if (count < 0)
            return count;
        for (int i = 0; i < count; i++, receiver->applied_ops++) {
            const int error = sl_intake_apply(e, table, &ops[i]);
            if (error != 0)
                return error;
        }
    }
    return 0;
}

static void release_frame(struct sl_engine *e, struct sl_table *table)
{
    struct sl_receiver *receiver = &table->receiver;
    uint16_t *bytes = buffered_bytes(receiver, receiver->next++);
    sl_bulk_charge_table(e, SL_BULK_RX, SL_HEADER_BYTES + SL_TABLE_DATA_HEAD_BYTES + *bytes);
    *bytes = 0;
    receiver->applied_ops = 0;
    receiver->progress_ns = e->now_ns;
    if (receiver->kind == SL_TRANSFER_MERGE)
        table->refilled_ns = e->now_ns;
    schedule_report(e, table);
}

static void handle_error(struct sl_engine *e, struct sl_table *table, int error)
{
    struct sl_receiver *receiver = &table->receiver;
    switch (error) {
    case -EINPROGRESS:
        sl_table_yield(e, table);
        break;
    case -EAGAIN:
        sl_table_schedule(e, table, e->now_ns + SL_MILLISECOND_NS);
        break;
    case -ENOSPC:
        table->lacks_space = true;
        receiver->resume_ns = e->now_ns + NO_SPACE_NS;
        sl_peer_announce(e, table, receiver->source);
        break;
    case -EILSEQ:
        SL_STAT(e, table_audit_failures);
        request_sweep(e, table);
        break;
    default:
        sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
        sl_receiver_restart(e, table, receiver->source);
    }
}

/* Return false if no further frame can be applied in this step. */
static bool apply_next_frame(struct sl_engine *e, struct sl_table *table)
{
    struct sl_receiver *receiver = &table->receiver;
    const uint64_t wait_ns = sl_bulk_table_wait_ns(e, SL_BULK_RX);
    if (wait_ns > 0) {
        sl_table_schedule(e, table, e->now_ns + wait_ns);
        return false;
    }
    const int error = apply_frame(e, table);
    if (receiver->kind == SL_TRANSFER_SWEEP)
        sl_copy_mark_partial(e, table, &receiver->delivered.history);
    if (error != 0) {
        handle_error(e, table, error);
        return false;
    }
    release_frame(e, table);
    if (receiver->kind == SL_TRANSFER_MERGE && receiver->delivered.swept_id == UINT64_MAX)
        sl_receiver_restart(e, table, NULL);
    return true;
}

void sl_receiver_run(struct sl_engine *e, struct sl_table *table)
{
    struct sl_receiver *receiver = &table->receiver;
    if (receiver->resume_ns != 0) {
        if (e->now_ns >= receiver->resume_ns && sl_peer_is_active(e, table, receiver->source))
            request_sweep(e, table);
        return;
    }
    for (uint32_t i = 0; *buffered_bytes(receiver, receiver->next) != 0; i++) {
        if (i == STEP_FRAMES_MAX) {
            sl_table_yield(e, table);
            return;
        }
        if (!apply_next_frame(e, table))
            return;
    }
}
