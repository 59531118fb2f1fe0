/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/tables/append.h"

#include <errno.h>

#include "lib/gossip/items/convert.h"
#include "lib/gossip/log/entries.h"

#define SWEEP_INTERVAL_NS (500 * SL_MILLISECOND_NS)
#define SWEEP_STEP_SLOTS  16384
/* A refresh may have been lost with the last owner, so the application gets time to repeat it. */
#define EXPIRY_GRACE_NS   (2 * SL_SECOND_NS)

uint64_t sl_table_next_version(const struct sl_engine *e, struct sl_table *table)
{
    const uint64_t now_us = sl_engine_wall_us(e);
    table->base = table->rank.version = SL_MAX(now_us, table->rank.version + 1);
    return table->rank.version;
}

/* `slot` has the key's current entry, or is SL_SLOT_NONE. */
static int append_entry(struct sl_engine *e, struct sl_table *table, uint32_t slot,
                        struct sl_state_record *entry, enum sl_change_cause cause)
{
    const uint64_t previous = table->rank.version;
    entry->originator_id = table->contents.id;
    entry->run = table->run;
    entry->word |= sl_table_next_version(e, table) << SL_ITEM_STATUS_BITS;
    entry->hash = sl_log_entry_hash(&e->cluster, entry);
    const int error = sl_contents_put(e, &table->contents, slot, entry, cause);
    if (error != 0)
        table->base = table->rank.version = previous;
    else
        table->unqueued_bytes += sl_log_entry_bytes(entry);
    return error;
}

static void finish_appending(struct sl_engine *e, struct sl_table *table)
{
    table->written_ns = e->now_ns;
    sl_table_publish(&table->status.version, table->rank.version);
    sl_table_schedule(e, table, 0);
}

/* ---- Writes ---- */

static int apply_write(struct sl_engine *e, struct sl_table *table, uint64_t id, uint32_t slot_hint,
                       const struct sl_kv_write *write)
{
    uint64_t word;
    const uint32_t slot = sl_store_find_near(&table->contents.store, id, slot_hint, &word);
    if (write->type == SL_VALUE_NONE && !sl_items_is_present(word))
        return 0;
    char text[SL_NUMBER_TEXT_BYTES];
    struct sl_state_record entry = sl_kv_write_to_record(write, id, text);
    if (SL_TABLE_FRAME_HEAD_BYTES + SL_FRAME_RESERVE_BYTES + sl_log_entry_bytes(&entry) >
        e->config.frame_bytes)
        return -EMSGSIZE;
    const int error = append_entry(e, table, slot, &entry, SL_CAUSE_WRITE);
    table->rank.offset += error == 0 && write->type != SL_VALUE_NONE;
    return error;
}

static struct sl_table *find_writable_table(const struct sl_engine *e, uint32_t term)
{
    const uint32_t index = term % SL_TABLES_MAX;
    if (e->tables == NULL || index >= e->tables->count)
        return NULL;
    struct sl_table *table = &e->tables->all[index];
    return table->term == term && table->term_state != SL_TERM_CLOSED ? table : NULL;
}

int sl_table_write_batch(struct sl_engine *e, const void *batch, uint32_t bytes)
{
    const struct sl_kv_write *writes[SL_KV_BATCH_MAX];
    uint64_t ids[SL_KV_BATCH_MAX];
    uint32_t slots[SL_KV_BATCH_MAX];
    struct sl_table *table = find_writable_table(e, ((const struct sl_kv_write *)batch)->term);
    if (table == NULL)
        return -ESTALE;
    const uint32_t count = sl_kv_split_batch(batch, bytes, writes, SL_KV_BATCH_MAX);
    for (uint32_t i = 0; i < count; i++) {
        ids[i] =
            sl_item_id(&e->cluster, table->contents.id, writes[i]->bytes, writes[i]->key_bytes);
        sl_store_prefetch_item(&table->contents.store, ids[i]);
    }
    sl_entries_prefetch(&table->contents.order, ids, count, slots);

    int done = 0, error = 0;
    for (; done < (int)count; done++) {
        error = apply_write(e, table, ids[done], slots[done], writes[done]);
        if (error != 0)
            break;
    }
    finish_appending(e, table);
    return done > 0 ? done : error;
}

/* ---- Upkeep ---- */

static int append_from_slot(struct sl_engine *e, struct sl_table *table, uint32_t slot,
                            bool is_expiry)
{
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
    struct sl_state_record entry = sl_items_derive_change(sl_contents_cold(&table->contents, slot),
                                                          e->now_ns, is_expiry, text);
    return append_entry(e, table, slot, &entry, SL_CAUSE_LOG);
}

void sl_table_seal(struct sl_engine *e, struct sl_table *table)
{
    if (table->role >= SL_TABLE_SEALING)
        return;
    const uint32_t last = sl_order_last(&table->contents.log);
    if (last != SL_SLOT_NONE)
        table->rank.version =
            SL_MAX(table->rank.version, sl_order_version(&table->contents.order, last));
    table->base = table->rank.version;
    table->role = SL_TABLE_SEALING;
    table->run = 1 + sl_random_below(&e->random, UINT32_MAX);
    table->pass.source_id = 0;
    sl_table_continue_sealing(e, table);
}

/* Nobody has confirmed that an absent key was deleted, so it may be the only copy of a write. */
void sl_table_continue_sealing(struct sl_engine *e, struct sl_table *table)
{
    struct sl_contents *contents = &table->contents;
    for (uint32_t i = 0; i < SL_TABLE_STEP_ENTRIES && !sl_order_is_empty(&contents->absent); i++) {
        const uint32_t slot = sl_order_last(&contents->absent);
        if (sl_contents_cold(contents, slot)->is_tombstone)
            sl_contents_erase(e, contents, slot);
        else if (append_from_slot(e, table, slot, false) != 0)
            break;
    }
    if (sl_order_is_empty(&contents->absent))
        table->role = SL_TABLE_SOURCE;
    sl_table_publish(&table->status.version, table->rank.version);
    sl_table_schedule(e, table, SL_LOG_PAUSE_NS);
}

static void expire_keys(struct sl_engine *e, struct sl_table *table)
{
    const struct sl_contents *contents = &table->contents;
    const uint32_t now_ms = sl_items_time_ms(e->now_ns);
    const uint32_t end = SL_MIN(table->sweep_slot + SWEEP_STEP_SLOTS, contents->store.used_slots);
    uint32_t slot = table->sweep_slot, expired = 0;
    for (; slot < end && expired < SL_TABLE_STEP_ENTRIES; slot++) {
        const uint32_t expires_ms = contents->expires_ms[slot];
        if (expires_ms != 0 && (int32_t)(now_ms - expires_ms) >= 0)
            expired += append_from_slot(e, table, slot, true) == 0;
    }
    const bool is_done = slot == contents->store.used_slots;
    table->sweep_slot = is_done ? 0 : slot;
    table->sweep_ns = e->now_ns + (is_done ? SWEEP_INTERVAL_NS : SL_LOG_PAUSE_NS);
    if (expired > 0)
        finish_appending(e, table);
}

void sl_table_sweep(struct sl_engine *e, struct sl_table *table)
{
    if (table->contents.expiring_count == 0)
        return;
    table->sweep_ns = SL_MAX(table->sweep_ns, table->term_ns + EXPIRY_GRACE_NS);
    if (e->now_ns >= table->sweep_ns)
        expire_keys(e, table);
    sl_logs_expedite(e, &table->timer, table->sweep_ns);
}
