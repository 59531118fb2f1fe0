/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/copy.h"

#include "lib/failover/tables/clock.h"
#include "lib/failover/tables/growth.h"
#include "lib/failover/tables/peers.h"
#include "lib/gossip/feed/watch.h"

/* ---- Histories ---- */

struct sl_dot sl_copy_take_dot(const struct sl_engine *e, struct sl_table *table)
{
    if (table->term_state != SL_TERM_CLOSED)
        sl_table_clock_advance(e, table, sl_version_from_us(sl_engine_wall_us(e)));
    table->newest_version = sl_version_next(table->newest_version, sl_table_clock_read(e, table));
    return (struct sl_dot){table->newest_version, table->dot_run};
}

/* Forgetting the run that a candidate stands on would make an owner merge it again and again. */
static void forget_oldest_run(const struct sl_engine *e, const struct sl_table *table,
                              struct sl_history *history)
{
    uint32_t kept_runs[2 * SL_GROUP_CANDIDATES_MAX], kept_count = 0;
    SL_FOR_EACH_PEER (peer, table) {
        if (!sl_peer_is_present(e, table, peer))
            continue;
        kept_runs[kept_count++] = sl_history_position(&peer->report.history).run;
        kept_runs[kept_count++] = peer->report.history.origin.run;
    }
    sl_history_forget_oldest(history, kept_runs, kept_count);
}

void sl_copy_cover(const struct sl_engine *e, struct sl_table *table, struct sl_history *history,
                   struct sl_dot dot)
{
    table->newest_version = SL_MAX(table->newest_version, dot.version);
    sl_history_add(history, dot);
    if (history->count > SL_HISTORY_RUNS_MAX)
        forget_oldest_run(e, table, history);
}

void sl_copy_cover_change(const struct sl_engine *e, struct sl_table *table,
                          struct sl_history *history, const struct sl_table_op *change)
{
    sl_copy_cover(e, table, history, change->position);
    if (change->type == SL_OP_LEARN)
        sl_copy_cover(e, table, history, change->dot);
    history->origin = (struct sl_dot){0};
}

void sl_copy_mark_partial(const struct sl_engine *e, struct sl_table *table,
                          const struct sl_history *source)
{
    const struct sl_dot origin =
        sl_history_is_partial(source) ? source->origin : sl_history_position(source);
    const struct sl_dot position = sl_copy_take_dot(e, table);
    sl_copy_cover(e, table, &table->history, position);
    table->history.origin = origin;
    sl_backlog_clear(&table->backlog, position);
}

void sl_copy_adopt(struct sl_table *table, const struct sl_history *source)
{
    table->history = *source;
    sl_backlog_clear(&table->backlog, sl_history_position(source));
}

void sl_copy_forget_history(struct sl_engine *e, struct sl_table *table)
{
    table->history = (struct sl_history){0};
    memset(table->notes, 0, sizeof(table->notes));
    table->dot_run = 1 + sl_random_below(&e->random, UINT32_MAX);
}

void sl_copy_add_note(struct sl_table *table, const struct sl_note *note)
{
    memmove(table->notes + 1, table->notes, sizeof(table->notes) - sizeof(*note));
    table->notes[0] = *note;
}

bool sl_copy_has_seen_entry(const struct sl_table *table, const struct sl_table_op *op)
{
    for (const struct sl_note *note = table->notes; note < table->notes + SL_TABLE_NOTES_MAX;
         note++) {
        if (sl_note_covers(note, op->id, op->dot))
            return true;
    }
    return sl_history_covers(&table->history, op->dot);
}

/* ---- Entries ---- */

/* Rewriting a key with a TTL counts as a change, because its expiry time moves. */
static bool is_same_value(const struct sl_table_entry *old, const struct sl_table_op *op)
{
    return old != NULL && !old->has_ttl && !op->has_ttl && sl_table_entry_has_text(old, op);
}

static void notify_subscribers(struct sl_engine *e, const struct sl_table *table,
                               enum sl_change_type type, uint32_t flags,
                               const struct sl_table_op *op, enum sl_change_cause cause)
{
    struct sl_kv_item item;
    sl_table_op_to_item(op, table->contents->id, &item);
    flags |= cause == SL_CAUSE_OWN_WRITE ? SL_CHANGE_OWN_WRITE : 0;
    sl_watches_publish_change(&e->watches, type, flags, &item, op->text + op->key_bytes);
}

static int put_entry(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op,
                     enum sl_change_cause cause)
{
    const struct sl_table_entry *old;
    const int error = sl_contents_put(table->contents, op, sl_table_now_ms(e), &old);
    if (error != 0)
        return error;
    if (table->growth == SL_GROWTH_COPYING)
        sl_growth_mirror_put(e, table, op);
    table->newest_version = SL_MAX(table->newest_version, op->dot.version);
    SL_STAT(e, table_updates);
    if (!sl_watches_is_empty(&e->watches) && !is_same_value(old, op))
        notify_subscribers(e, table, SL_CHANGE_SET, 0, op, cause);
    return 0;
}

static void erase_entry(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op,
                        enum sl_change_cause cause)
{
    const struct sl_table_entry *old = sl_contents_erase(table->contents, op->id);
    if (old == NULL)
        return;
    if (table->growth == SL_GROWTH_COPYING)
        sl_growth_mirror_erase(table, op->id);
    SL_STAT(e, table_updates);
    if (sl_watches_is_empty(&e->watches))
        return;
    const struct sl_table_op erased = sl_table_entry_to_op(old, sl_table_now_ms(e));
    notify_subscribers(e, table, SL_CHANGE_DELETE, op->type == SL_OP_EXPIRE ? SL_CHANGE_EXPIRED : 0,
                       &erased, cause);
}

int sl_copy_store(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op,
                  enum sl_change_cause cause)
{
    if (op->key_bytes != 0)
        return put_entry(e, table, op, cause);
    if (op->type == SL_OP_DELETE || op->type == SL_OP_EXPIRE)
        erase_entry(e, table, op, cause);
    return 0;
}

int sl_copy_commit(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *change,
                   enum sl_change_cause cause)
{
    const int error = sl_copy_store(e, table, change, cause);
    if (error != 0)
        return error;
    sl_copy_cover_change(e, table, &table->history, change);
    sl_backlog_append(&table->backlog, change, sl_table_now_ms(e));
    return 0;
}
