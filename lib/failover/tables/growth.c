/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/growth.h"

/* Entries that one step copies, which bounds its latency to about 0.1 ms. */
#define STEP_ENTRIES 256
/* The pause after the spare store had no space. Only the fragments of a nearly full one cause it.
 */
#define RETRY_NS     SL_SECOND_NS

static void retire_unread(void *, struct sl_retire_ticket *ticket)
{
    sl_retire_done(ticket);
}

void sl_growth_begin(struct sl_engine *e, struct sl_table *table)
{
    sl_growth_spare_store(table)->contents.retired.retire = retire_unread;
    table->growth = SL_GROWTH_COPYING;
    table->grown_id = 0;
    sl_table_schedule(e, table, e->now_ns);
}

/* After a failure, the copying resumes with that entry. */
static bool copy_entry(const struct sl_engine *e, struct sl_table *table,
                       const struct sl_table_op *op)
{
    struct sl_contents *spare = &sl_growth_spare_store(table)->contents;
    const struct sl_table_entry *old;
    sl_contents_reclaim(spare);
    const bool fits = sl_contents_put(spare, op, sl_table_now_ms(e), &old) == 0;
    if (!fits)
        table->grown_id = op->id - 1;
    return fits;
}

void sl_growth_mirror_put(const struct sl_engine *e, struct sl_table *table,
                          const struct sl_table_op *op)
{
    if (op->id <= table->grown_id)
        (void)copy_entry(e, table, op);
}

void sl_growth_mirror_erase(struct sl_table *table, uint64_t id)
{
    (void)sl_contents_erase(&sl_growth_spare_store(table)->contents, id);
}

static void switch_contents(struct sl_engine *e, struct sl_table *table)
{
    struct sl_contents *grown = &sl_growth_spare_store(table)->contents;
    SL_ASSERT(grown->key_count == table->contents->key_count &&
              grown->digest == table->contents->digest);
    grown->retired.retire = e->host.retire;
    table->contents = grown;
    __atomic_store_n(&table->kv.contents, grown, __ATOMIC_RELEASE);
    sl_table_publish(&table->status.max_keys, grown->max_keys);
    sl_table_publish(&table->status.max_bytes, grown->max_bytes);
    table->growth = SL_GROWTH_SWITCHED;
    table->growth_ticket.pending = 1;
    e->host.retire(e->host.context, &table->growth_ticket);
}

void sl_growth_continue(struct sl_engine *e, struct sl_table *table)
{
    if (table->growth != SL_GROWTH_COPYING)
        return;
    const struct sl_table_entry *entries[STEP_ENTRIES];
    const uint32_t count =
        sl_contents_scan(table->contents, &table->grown_id, UINT64_MAX, entries, STEP_ENTRIES);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_table_op op = sl_table_entry_to_op(entries[i], sl_table_now_ms(e));
        if (!copy_entry(e, table, &op)) {
            sl_table_schedule(e, table, e->now_ns + RETRY_NS);
            return;
        }
    }
    if (table->grown_id == UINT64_MAX)
        switch_contents(e, table);
    else
        sl_table_yield(e, table);
}
