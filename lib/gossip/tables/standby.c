/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/tables/standby.h"

#include <errno.h>

#include "lib/gossip/items/merge.h"
#include "lib/gossip/log/entries.h"

/* The wait before the source is asked to send again. It doubles while that brings no progress. */
#define REQUEST_NS        (20 * SL_MILLISECOND_NS)
#define REQUEST_SHIFT_MAX 5
/* A stream repairs its own losses, so a pass that has made progress waits longer. */
#define STALL_NS          (250 * SL_MILLISECOND_NS)
/* Each request of a full node repeats much of the log in vain. */
#define NO_SPACE_NS       (5 * SL_SECOND_NS)
#define ACK_INTERVAL_NS   SL_MILLISECOND_NS
/* Rescans in a row back off, in case an entry cannot be delivered at all. */
#define RESCAN_NS         (250 * SL_MILLISECOND_NS)
#define RESCAN_SHIFT_MAX  7

/* ---- Passes ---- */

/* Everything after `position` may belong to another history, and must be confirmed. */
static void start_pass(struct sl_engine *e, struct sl_table *table, uint64_t position)
{
    table->base = SL_MIN(table->base, position);
    table->pass = (struct sl_pass){.source_id = table->pass.source_id,
                                   .position = table->base,
                                   .progress_ns = table->pass.progress_ns};
    table->lag = (struct sl_lag){0};
    sl_table_schedule(e, table, 0);
}

/* Return true if all entries after the position are absent. */
static bool mark_absent(struct sl_table *table)
{
    struct sl_contents *contents = &table->contents;
    for (uint32_t i = 0; i < 4 * SL_TABLE_STEP_ENTRIES; i++) {
        const uint32_t slot = sl_order_last(&contents->log);
        if (slot == SL_SLOT_NONE ||
            sl_order_version(&contents->order, slot) <= table->pass.position)
            return true;
        sl_contents_set_absent(contents, slot, true);
    }
    return false;
}

void sl_standby_attach(struct sl_engine *e, struct sl_table *table, uint64_t source_id)
{
    if (table->role == SL_TABLE_FOLLOWING && table->pass.source_id == source_id)
        return;
    if (table->pass.source_id != source_id) {
        table->pass.source_id = source_id;
        table->mismatches = 0;
        table->rescan_ns = 0;
        start_pass(e, table, table->base);
    }
    table->role = SL_TABLE_FOLLOWING;
    table->heard_ns = e->now_ns;
    table->pass.request_ns = e->now_ns;
    sl_standby_run(e, table);
}

/* ---- Requests and acknowledgments ---- */

static uint8_t follow_flags(const struct sl_pass *pass)
{
    return (pass->has_matched ? 0 : SL_FOLLOW_INCOMPLETE) |
           (pass->lacks_space ? SL_FOLLOW_NO_SPACE : 0);
}

static void send_follow(struct sl_engine *e, struct sl_table *table, uint8_t flags)
{
    const struct sl_pass *pass = &table->pass;
    const uint32_t slot = sl_view_find(e->view, pass->source_id, NULL);
    table->acknowledged_ns = e->now_ns;
    table->acknowledge_ns = 0;
    if (slot == SL_SLOT_NONE || sl_view_cold_record(e->view, slot) == NULL ||
        !sl_budget_admit_log_ack(e, SL_HEADER_BYTES + SL_FOLLOW_BYTES))
        return;
    const struct sl_follow follow = {.table_id = table->contents.id,
                                     .pass = pass->number,
                                     .run = table->verified_run,
                                     .position = pass->position,
                                     .verified = table->rank.version,
                                     .epoch = table->rank.epoch,
                                     .flags = flags | follow_flags(pass)};
    struct sl_log_tx tx = sl_log_tx_push(e, slot, 0);
    tx.to_id = pass->source_id; /* a leaving source still has its pair key */
    uint8_t *out = sl_endpoint_is_set(&tx.to) ? sl_log_tx_reserve(e, &tx, SL_FOLLOW_BYTES) : NULL;
    if (out != NULL)
        tx.length_bytes += sl_follow_write(out, &follow);
    sl_log_tx_flush(e, &tx);
}

void sl_standby_flush_ack(struct sl_engine *e, struct sl_table *table)
{
    if (table->acknowledge_ns != 0)
        send_follow(e, table, 0);
}

static void send_request(struct sl_engine *e, struct sl_table *table)
{
    struct sl_pass *pass = &table->pass;
    const uint64_t wait_ns = (pass->run != 0 ? STALL_NS : REQUEST_NS) << pass->stalls;
    pass->stalls += pass->stalls < REQUEST_SHIFT_MAX;
    pass->request_ns =
        e->now_ns + (pass->lacks_space ? NO_SPACE_NS : SL_MIN(wait_ns, SL_TABLE_IDLE_NS));
    send_follow(e, table, SL_FOLLOW_SEND);
}

static void schedule_ack(struct sl_engine *e, struct sl_table *table, uint64_t interval_ns)
{
    const uint64_t due_ns = SL_MAX(table->acknowledged_ns + interval_ns, e->now_ns);
    if (table->acknowledge_ns != 0 && table->acknowledge_ns <= due_ns)
        return;
    table->acknowledge_ns = due_ns;
    sl_logs_expedite(e, &table->timer, due_ns);
}

/* ---- Verification ---- */

static void count_diverged_key(struct sl_table *table)
{
    if (table->verified_run != table->pass.run)
        sl_table_publish(&table->status.diverged_keys, table->status.diverged_keys + 1);
}

/* Return true if none is left. */
static bool drop_absent_entries(struct sl_engine *e, struct sl_table *table)
{
    struct sl_contents *contents = &table->contents;
    for (uint32_t i = 0; i < SL_TABLE_STEP_ENTRIES && !sl_order_is_empty(&contents->absent); i++) {
        const uint32_t slot = sl_order_last(&contents->absent);
        if (!sl_contents_cold(contents, slot)->is_tombstone)
            count_diverged_key(table);
        sl_contents_erase(e, contents, slot);
    }
    return sl_order_is_empty(&contents->absent);
}

static void mark_verified(struct sl_engine *e, struct sl_table *table)
{
    struct sl_pass *pass = &table->pass;
    if (pass->has_matched && !sl_rank_exceeds(&pass->rank, &table->rank))
        return;
    table->rank = pass->rank;
    table->pending_epoch = 0;
    table->base = pass->rank.version;
    table->verified_run = pass->run;
    table->mismatches = 0;
    table->was_verified = pass->has_matched = true;
    /* Dropping the absent entries may have outlasted the source's last range. */
    table->lag = (struct sl_lag){0};
    table->heard_ns = e->now_ns;
    schedule_ack(e, table, ACK_INTERVAL_NS);
}

/* The copy has a key whose tombstone is gone, or lacks one that another history has overwritten. */
static void rescan(struct sl_engine *e, struct sl_table *table)
{
    table->pass.has_matched = false;
    if (e->now_ns < table->rescan_ns)
        return;
    table->rescan_ns = e->now_ns + (RESCAN_NS << table->mismatches) - RESCAN_NS;
    table->mismatches += table->mismatches < RESCAN_SHIFT_MAX;
    SL_STAT(e, state_rescans);
    start_pass(e, table, 0);
}

/* The digests can be compared only at the end of the log, because it skips overwritten entries. */
static void verify(struct sl_engine *e, struct sl_table *table)
{
    const struct sl_pass *pass = &table->pass;
    if (pass->run == 0 || (pass->position < pass->rank.version && !pass->lacks_space))
        return;
    /* Keys whose tombstones are gone may fill the copy, and only absent ones can be displaced. */
    if (pass->position < pass->rank.version || table->contents.digest != pass->digest)
        rescan(e, table);
    else if (drop_absent_entries(e, table))
        mark_verified(e, table);
    else
        sl_table_schedule(e, table, SL_LOG_PAUSE_NS);
}

static void update_state(struct sl_engine *e, struct sl_table *table)
{
    const struct sl_pass *pass = &table->pass;
    enum sl_copy_state state = table->state;
    if (table->heard_ns == e->now_ns)
        state = sl_copy_classify(follow_flags(pass), sl_lag_ns(&table->lag, e->now_ns));
    else if (sl_table_is_out_of_touch(e, table))
        state = pass->lacks_space ? SL_COPY_NO_SPACE : SL_COPY_UNKNOWN;
    if (state != table->state)
        e->tables->copy_changed(e);
    table->state = state;
}

/* ---- Ranges ---- */

static int merge_entry(struct sl_engine *e, struct sl_table *table, struct sl_state_record *entry,
                       uint32_t slot_hint)
{
    struct sl_contents *contents = &table->contents;
    uint64_t word;
    const uint32_t slot = sl_store_find_near(&contents->store, entry->id, slot_hint, &word);
    const uint64_t version = sl_item_version(entry->word);
    const bool is_absent = slot != SL_SLOT_NONE && sl_contents_is_absent(contents, slot);
    if (version <= table->pass.position || (!is_absent && version <= sl_item_version(word)))
        return 0;
    if (is_absent && word == entry->word && sl_contents_cold(contents, slot)->hash == entry->hash) {
        sl_contents_set_absent(contents, slot, false);
        return 0;
    }
    entry->tail = NULL;
    const int error = sl_contents_put(e, contents, slot, entry, SL_CAUSE_LOG);
    if (error == 0 && version < sl_item_version(word))
        count_diverged_key(table);
    /* Until the copy has matched, entries are old because of a transfer, and not of a delay. */
    if (error == 0 && table->pass.has_matched)
        sl_items_record_age(e, sl_items_get_store(e, SL_STORE_KV), version);
    return error;
}

/* Merge all entries, since a later one may free space. End the range before the first that fails.
 */
static void merge_entries(struct sl_engine *e, struct sl_table *table, struct sl_range *range)
{
    struct sl_entry_batch batch;
    range->head.writer_id = table->contents.id;
    while (sl_entries_read_batch(e, &table->contents.order, range, &batch)) {
        for (uint32_t i = 0; i < batch.count; i++) {
            const int error = merge_entry(e, table, &batch.entries[i], batch.slots[i]);
            if (error != 0)
                range->through = SL_MIN(range->through, sl_item_version(batch.entries[i].word) - 1);
            table->pass.lacks_space |= error == -EDQUOT;
        }
    }
    table->written_ns = e->now_ns;
}

static void record_progress(struct sl_engine *e, struct sl_table *table, uint64_t position)
{
    struct sl_pass *pass = &table->pass;
    pass->position = position;
    pass->stalls = 0;
    pass->progress_ns = e->now_ns;
    pass->request_ns = e->now_ns + STALL_NS;
    if (!table->was_verified) /* any part of a copy is better than none */
        table->rank.version = SL_MAX(table->rank.version, position);
}

/* A source may have restarted, or followed another, since the lease module chose it. */
static bool is_worth_following(const struct sl_table *table, const struct sl_table_range *received)
{
    return received->is_from_owner || received->range.head.run == table->verified_run ||
           sl_rank_exceeds(&received->rank, &table->rank);
}

void sl_standby_handle_range(struct sl_engine *e, struct sl_table *table,
                             const struct sl_table_range *received)
{
    struct sl_pass *pass = &table->pass;
    struct sl_range range = received->range;
    if (range.head.run != pass->run && !is_worth_following(table, received))
        return;
    if (pass->run != 0 ? range.head.run != pass->run : received->rank.version < pass->position) {
        start_pass(e, table, received->rank.version);
        return;
    }
    pass->run = range.head.run;
    if (!sl_rank_exceeds(&pass->rank, &received->rank)) {
        pass->rank = received->rank;
        pass->digest = received->digest;
    }
    if (range.after <= pass->position && range.through > pass->position)
        pass->lacks_space = false;
    merge_entries(e, table, &range);
    const uint64_t position =
        sl_early_ranges_advance(&pass->early, &e->random, 0, pass->position, &range);
    if (position > pass->position)
        record_progress(e, table, position);
    verify(e, table);
    sl_lag_update(&table->lag, e->now_ns, table->base, pass->rank.version);
    table->heard_ns = e->now_ns;
    update_state(e, table);
    schedule_ack(e, table, SL_TABLE_IDLE_NS);
}

void sl_standby_run(struct sl_engine *e, struct sl_table *table)
{
    struct sl_pass *pass = &table->pass;
    if (pass->source_id == 0)
        return;
    if (pass->number == 0 && mark_absent(table))
        pass->number = 1 + sl_random_below(&e->random, UINT32_MAX);
    verify(e, table);
    update_state(e, table);
    if (pass->number == 0) {
        pass->progress_ns = e->now_ns;
        sl_table_schedule(e, table, SL_LOG_PAUSE_NS);
        return;
    }
    if (table->role == SL_TABLE_FOLLOWING && e->now_ns >= pass->request_ns)
        send_request(e, table);
    else if (table->acknowledge_ns != 0 && e->now_ns >= table->acknowledge_ns)
        send_follow(e, table, 0);
    if (table->role == SL_TABLE_FOLLOWING)
        sl_logs_expedite(e, &table->timer, pass->request_ns);
    if (table->acknowledge_ns != 0)
        sl_logs_expedite(e, &table->timer, table->acknowledge_ns);
}
