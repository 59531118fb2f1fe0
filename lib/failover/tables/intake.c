/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/intake.h"

#include <errno.h>

#include "lib/failover/tables/clock.h"
#include "lib/failover/tables/copy.h"
#include "lib/failover/tables/owner.h"
#include "lib/failover/tables/sender.h"
#include "lib/gossip/items/merge.h"

/* Scans and entries per scan with which one operation erases, which bounds its latency. */
#define SCANS_MAX  8
#define SCAN_BATCH 32

/* A change is newer than all that its source had, including any dot that it carries. */
static bool continues_history(const struct sl_history *history, const struct sl_table_op *change)
{
    return change->position.version > sl_history_position(history).version &&
           (change->dot.version < change->position.version ||
            sl_dot_equals(change->dot, change->position));
}

static void begin_delivery(struct sl_receiver *receiver, const struct sl_table_op *begin)
{
    receiver->delivered = (struct sl_note){.history.origin = begin->dot};
    receiver->evicted_id = 0;
}

/* ---- Replays ---- */

static int replay_change(struct sl_engine *e, struct sl_table *table,
                         const struct sl_table_op *change)
{
    if (!continues_history(&table->history, change))
        return -EBADMSG;
    const int error = sl_copy_commit(e, table, change, SL_CAUSE_REPLICATION);
    /* Until the copy is verified, changes are old because of an absence, and not of a delay. */
    if (error == 0 && change->type == SL_OP_SET && table->verified_ns != 0)
        sl_items_record_age(e, sl_items_get_store(e, SL_STORE_KV),
                            sl_version_to_us(change->dot.version));
    return error;
}

static int replay_op(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op)
{
    if (sl_table_op_is_change(op))
        return replay_change(e, table, op);
    if (op->type == SL_OP_BEGIN) {
        table->receiver.kind = SL_TRANSFER_SWEEP;
        begin_delivery(&table->receiver, op);
        SL_STAT(e, table_sweeps);
        return 0;
    }
    if (op->type != SL_OP_AUDIT)
        return -EBADMSG;
    table->lacks_space = false;
    return op->digest == table->contents->digest ? 0 : -EILSEQ;
}

/* ---- Sweeps ---- */

/* Erase a batch of the entries after *after_id, and advance that. */
static void erase_batch(struct sl_engine *e, struct sl_table *table, uint64_t *after_id,
                        uint64_t last_id)
{
    const struct sl_table_entry *entries[SCAN_BATCH];
    const uint32_t count =
        sl_contents_scan(table->contents, after_id, last_id, entries, SCAN_BATCH);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_table_op deletion = {.type = SL_OP_DELETE, .id = entries[i]->id};
        SL_ASSERT(sl_copy_store(e, table, &deletion, SL_CAUSE_REPLICATION) == 0);
    }
}

/* Advance the sweep to an ID, up to which the source has no more entries. */
static int erase_through(struct sl_engine *e, struct sl_table *table, uint64_t last_id)
{
    uint64_t *swept_id = &table->receiver.delivered.swept_id;
    for (uint32_t i = 0; i < SCANS_MAX && *swept_id < last_id; i++)
        erase_batch(e, table, swept_id, last_id);
    return *swept_id < last_id ? -EINPROGRESS : 0;
}

/*
 * Erase a batch of the entries that the sweep has yet to replace. They would count as deleted under
 * the copy's history, or under the one that a merge from it is delivering, so both must end.
 */
static void evict_batch(struct sl_engine *e, struct sl_table *table)
{
    struct sl_receiver *receiver = &table->receiver;
    sl_copy_forget_history(e, table);
    SL_FOR_EACH_PEER (peer, table)
        sl_sender_end(&peer->sender);
    receiver->evicted_id = SL_MAX(receiver->evicted_id, receiver->delivered.swept_id);
    erase_batch(e, table, &receiver->evicted_id, UINT64_MAX);
}

/* Only a copy that has overflowed before must evict. Otherwise, it could never recover. */
static int store_or_evict(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op)
{
    const int error = sl_copy_store(e, table, op, SL_CAUSE_REPLICATION);
    if (error != -ENOSPC || table->receiver.evicted_id == UINT64_MAX)
        return error;
    evict_batch(e, table);
    return -EINPROGRESS;
}

static int sweep_change(struct sl_engine *e, struct sl_table *table,
                        const struct sl_table_op *change)
{
    struct sl_note *delivered = &table->receiver.delivered;
    if (!continues_history(&delivered->history, change) || change->id > delivered->swept_id)
        return -EBADMSG;
    const int error = store_or_evict(e, table, change);
    if (error == 0)
        sl_copy_cover_change(e, table, &delivered->history, change);
    return error;
}

static int sweep_entry(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op)
{
    int error = erase_through(e, table, op->id - 1);
    if (error != 0)
        return error;
    const struct sl_table_entry *old = sl_contents_find(table->contents, op->id);
    if (old == NULL || !sl_dot_equals(sl_table_entry_dot(old), op->dot) ||
        !sl_table_entry_has_text(old, op))
        error = store_or_evict(e, table, op);
    if (error == 0)
        table->receiver.delivered.swept_id = op->id;
    return error;
}

static int sweep_range(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op)
{
    struct sl_receiver *receiver = &table->receiver;
    const int error =
        op->type == SL_OP_ENTRY ? sweep_entry(e, table, op) : erase_through(e, table, op->id);
    if (receiver->delivered.swept_id == UINT64_MAX) {
        sl_copy_adopt(table, &receiver->delivered.history);
        table->lacks_space = false;
        receiver->kind = SL_TRANSFER_REPLAY;
    }
    return error;
}

/* ---- Merges ---- */

static int merge_range(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op)
{
    struct sl_note *delivered = &table->receiver.delivered;
    const int error = op->type == SL_OP_ENTRY ? sl_owner_merge_entry(e, table, op) : 0;
    if (error != 0)
        return error;
    delivered->swept_id = op->id;
    if (delivered->swept_id == UINT64_MAX)
        sl_owner_merge_history(e, table, &delivered->history);
    return 0;
}

/* ---- Dispatch ---- */

int sl_intake_apply(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op)
{
    struct sl_receiver *receiver = &table->receiver;
    const bool is_sweep = receiver->kind == SL_TRANSFER_SWEEP;
    const uint64_t version = SL_MAX(op->position.version, op->dot.version);
    if (!sl_table_clock_is_plausible(e, version))
        return -EBADMSG;
    sl_table_clock_advance(e, table, version);
    if (receiver->kind == SL_TRANSFER_REPLAY)
        return replay_op(e, table, op);
    switch (op->type) {
    case SL_OP_BEGIN:
        begin_delivery(receiver, op);
        return 0;
    case SL_OP_COVER:
        sl_copy_cover(e, table, &receiver->delivered.history, op->dot);
        return 0;
    case SL_OP_ENTRY:
    case SL_OP_BOUND:
        if (op->id <= receiver->delivered.swept_id)
            return -EBADMSG;
        return is_sweep ? sweep_range(e, table, op) : merge_range(e, table, op);
    default:
        return is_sweep && sl_table_op_is_change(op) ? sweep_change(e, table, op) : -EBADMSG;
    }
}
