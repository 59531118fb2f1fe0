/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/owner.h"

#include <errno.h>

#include "lib/failover/tables/copy.h"
#include "lib/failover/tables/sender.h"
#include "lib/gossip/items/convert.h"

/*
 * While writes use all that the standbys can take, merges and expiry get 1/N as much. They can save
 * up or overdraw about one frame.
 */
#define BACKGROUND_SHARE     2
#define BACKGROUND_BYTES_MAX 2048

/* Completing a version can skip a microsecond, so this keeps the versions from running ahead. */
#define COMPLETION_INTERVAL_NS (16 * SL_MICROSECOND_NS)

/* A refresh may have been lost with a failed owner, so the application gets time to repeat it. */
#define EXPIRY_GRACE_NS   (2 * SL_SECOND_NS)
/*
 * The search visits each chain once per lap. In a large table, laps take longer, to save CPU time.
 */
#define LAP_NS_MIN        (200 * SL_MILLISECOND_NS)
#define CHAIN_INTERVAL_NS 100u
/* One step covers at most this many chains, and about this many keys that have a TTL. */
#define STEP_CHAINS_MAX   16384u
#define STEP_KEYS         256u
#define STEP_BATCHES_MAX  8
/* A search that was held up makes up for at most this much time. */
#define EXPIRY_BURST_NS   (10 * SL_MILLISECOND_NS)

static int commit_own_change(struct sl_engine *e, struct sl_table *table,
                             struct sl_table_op *change, enum sl_change_cause cause)
{
    SL_ASSERT(table->term_state != SL_TERM_CLOSED);
    change->position = sl_copy_take_dot(e, table);
    if (change->type == SL_OP_SET)
        change->dot = change->position;
    const int error = sl_copy_commit(e, table, change, cause);
    return error == -ENOSPC ? -EDQUOT : error;
}

static void finish_changes(struct sl_engine *e, struct sl_table *table)
{
    sl_table_publish_size(table);
    sl_table_publish(&table->status.version,
                     sl_version_to_us(sl_history_position(&table->history).version));
    sl_table_schedule(e, table, e->now_ns);
}

/* ---- Writes ---- */

/* The last writes of a term do not wait, because the successor is waiting for them. */
static bool must_wait(const struct sl_table *table)
{
    return table->backlog.head >= table->write_limit && table->term_state == SL_TERM_OPEN;
}

static int apply_write(struct sl_engine *e, struct sl_table *table, uint64_t id,
                       const struct sl_kv_write *write)
{
    const struct sl_table_entry *old = sl_contents_find(table->contents, id);
    struct sl_table_op change = {.type = SL_OP_DELETE, .id = id};
    if (!write->is_delete) {
        const struct sl_state_record record = sl_kv_write_to_record(write, id);
        change = (struct sl_table_op){.type = SL_OP_SET,
                                      .id = id,
                                      .text = record.text,
                                      .ttl_ms = record.left_ms,
                                      .value_bytes = record.value_bytes,
                                      .key_bytes = record.key_bytes,
                                      .has_ttl = record.has_ttl};
        if (!sl_contents_admits(table->contents, old, &change))
            return -EDQUOT;
    } else if (old == NULL || !sl_table_entry_has_key(old, write->bytes, write->key_bytes)) {
        return 0;
    }
    const int error =
        must_wait(table) ? -EAGAIN : commit_own_change(e, table, &change, SL_CAUSE_OWN_WRITE);
    table->set_count += error == 0 && change.type == SL_OP_SET;
    return error;
}

static int count_failure(struct sl_engine *e, struct sl_table *table, int error)
{
    if (error == -EDQUOT) {
        SL_TABLE_COUNT(e, table, rejected_writes);
    } else if (must_wait(table) && table->throttled_head != table->backlog.head) {
        table->throttled_head = table->backlog.head; /* a caller may retry in a tight loop */
        SL_TABLE_COUNT(e, table, throttled_writes);
    }
    return error;
}

int sl_table_write_batch(struct sl_engine *e, const void *batch, uint32_t bytes)
{
    const struct sl_kv_write *writes[SL_KV_BATCH_MAX];
    uint64_t ids[SL_KV_BATCH_MAX];
    const struct sl_kv_write *first = batch;
    struct sl_table *table = sl_engine_find_table(e, first->table_id);
    if (table == NULL || table->term != first->term || table->term_state == SL_TERM_CLOSED)
        return -ESTALE;
    const uint32_t count = sl_kv_split_batch(batch, bytes, writes, SL_KV_BATCH_MAX);
    for (uint32_t i = 0; i < count; i++)
        ids[i] = sl_contents_key_id(table->contents, writes[i]->bytes, writes[i]->key_bytes);
    sl_contents_prefetch(table->contents, ids, count);

    const uint64_t head = table->backlog.head;
    int done = 0, error = 0;
    while (done < (int)count && (error = apply_write(e, table, ids[done], writes[done])) == 0)
        done++;
    if (done == 0)
        return count_failure(e, table, error);
    const int64_t earned_bytes = (int64_t)(table->backlog.head - head) / BACKGROUND_SHARE;
    table->background_bytes = SL_MIN(table->background_bytes + earned_bytes, BACKGROUND_BYTES_MAX);
    finish_changes(e, table);
    return done;
}

void sl_owner_complete_version(struct sl_engine *e, struct sl_table *table)
{
    const uint64_t version = sl_history_position(&table->history).version;
    const uint64_t due_ns = table->completed_ns + COMPLETION_INTERVAL_NS;
    if (version == 0 || version == sl_version_end_of_us(version))
        return;
    if (e->now_ns < due_ns) {
        sl_table_schedule(e, table, due_ns);
        return;
    }
    table->completed_ns = e->now_ns;
    table->newest_version = sl_version_end_of_us(table->newest_version + 1);
    const struct sl_table_op skip = {.type = SL_OP_SKIP,
                                     .position = {table->newest_version, table->dot_run}};
    const int error = sl_copy_commit(e, table, &skip, SL_CAUSE_REPLICATION);
    SL_ASSERT(error == 0);
}

void sl_owner_adopt_copy(struct sl_engine *e, struct sl_table *table, bool has_all_writes)
{
    struct sl_table_op change = {.type = SL_OP_SKIP};
    table->expiry_ns = e->now_ns + (has_all_writes ? 0 : EXPIRY_GRACE_NS);
    if (sl_history_is_partial(&table->history))
        SL_ASSERT(commit_own_change(e, table, &change, SL_CAUSE_REPLICATION) == 0);
}

/* ---- Background changes, which leave half of the allowed lag to the writes ---- */

static bool may_change_in_background(struct sl_engine *e, const struct sl_table *table)
{
    return table->background_bytes > 0 ||
           table->backlog.head + sl_sender_max_lag_bytes(e) / 2 < table->write_limit;
}

static int commit_in_background(struct sl_engine *e, struct sl_table *table,
                                struct sl_table_op *change)
{
    const uint64_t head = table->backlog.head;
    const int error = commit_own_change(e, table, change, SL_CAUSE_REPLICATION);
    const int64_t spent_bytes = (int64_t)(table->backlog.head - head);
    table->background_bytes = SL_MAX(table->background_bytes - spent_bytes, -BACKGROUND_BYTES_MAX);
    return error;
}

/* ---- Merges ---- */

/* An expired entry would only take the space of a live one until the search has found it. */
int sl_owner_merge_entry(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op)
{
    const struct sl_table_entry *old = sl_contents_find(table->contents, op->id);
    if (sl_copy_has_seen_entry(table, op) || (op->has_ttl && op->ttl_ms == 0) ||
        (old != NULL && !sl_dot_is_later(op->dot, sl_table_entry_dot(old))))
        return 0;
    const bool fits = sl_contents_admits(table->contents, old, op);
    if (fits && !may_change_in_background(e, table))
        return -EAGAIN;
    struct sl_table_op change = *op;
    change.type = SL_OP_ADD;
    table->newest_version = SL_MAX(table->newest_version, op->dot.version);
    const int error = fits ? commit_in_background(e, table, &change) : -EDQUOT;
    if (error == 0)
        SL_TABLE_COUNT(e, table, merged_keys);
    else if (error == -EDQUOT)
        SL_TABLE_COUNT(e, table, dropped_keys);
    return error == -EAGAIN ? error : 0;
}

/* The position comes last, because a standby that has it may let the merged copy follow. */
void sl_owner_merge_history(struct sl_engine *e, struct sl_table *table,
                            const struct sl_history *history)
{
    for (uint32_t i = history->count; i-- > 0;) {
        struct sl_table_op change = {.type = SL_OP_LEARN, .dot = history->dots[i]};
        if (!sl_history_covers(&table->history, change.dot))
            SL_ASSERT(commit_own_change(e, table, &change, SL_CAUSE_REPLICATION) == 0);
    }
}

/* ---- Expiry ---- */

/* Expire one batch of keys, and advance table->expiry_ns by the part of a lap that this covers. */
static void expire_batch(struct sl_engine *e, struct sl_table *table)
{
    struct sl_contents *contents = table->contents;
    const uint64_t chain_count = contents->max_keys;
    const uint64_t lap_ns = SL_MAX(LAP_NS_MIN, chain_count * CHAIN_INTERVAL_NS);
    const uint64_t step_chains =
        SL_MIN(STEP_CHAINS_MAX, STEP_KEYS * chain_count / SL_MAX(contents->expiring_count, 1u));
    const uint32_t first = table->expiry_chain;
    uint64_t ids[SL_KV_BATCH_MAX];
    const uint32_t count = sl_contents_list_expired(
        contents, &table->expiry_chain, (uint32_t)SL_MIN(first + step_chains, chain_count),
        sl_table_now_ms(e), ids, SL_COUNT_OF(ids));
    for (uint32_t i = 0; i < count; i++) {
        struct sl_table_op change = {.type = SL_OP_EXPIRE, .id = ids[i]};
        SL_ASSERT(commit_in_background(e, table, &change) == 0);
    }
    table->expiry_ns += (table->expiry_chain - first) * lap_ns / chain_count;
    table->expiry_chain %= contents->max_keys;
}

void sl_owner_expire_keys(struct sl_engine *e, struct sl_table *table)
{
    if (table->contents->expiring_count == 0)
        return;
    const uint64_t earliest_ns = e->now_ns - SL_MIN(e->now_ns, EXPIRY_BURST_NS);
    table->expiry_ns = SL_MAX(table->expiry_ns, earliest_ns);
    for (uint32_t i = 0; i < STEP_BATCHES_MAX && table->expiry_ns <= e->now_ns; i++) {
        if (!may_change_in_background(e, table)) {
            sl_table_schedule(e, table, e->now_ns + SL_MILLISECOND_NS);
            return;
        }
        expire_batch(e, table);
    }
    sl_table_schedule(e, table, SL_MAX(table->expiry_ns, e->now_ns + 1));
}
