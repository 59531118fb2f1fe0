/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Forges the records of a group's table with the numbers that the engine expects, and checks it. */
#include "lib/gossip/tables/table_state.h"
#include "tests/fuzz/driver.h"

enum {
    TABLE_KEYS = 16, /* the quota */
};

/* Return one of the versions at which the table's behavior changes, or a neighbor. */
static uint64_t consume_version(struct driver *d, const struct sl_table *table)
{
    const uint64_t choice = consume(d, 1), now_us = sl_engine_wall_us(d->engine);
    const uint64_t versions[] = {table->pass.position,
                                 table->rank.version,
                                 table->rank.epoch,
                                 0,
                                 table->pending_epoch,
                                 table->base,
                                 now_us,
                                 now_us + 4 * SL_ITEM_AHEAD_US};
    return versions[choice % 8] + (choice & 128 ? choice / 8 % 16 - 8 : 0);
}

static struct sl_rank consume_rank(struct driver *d, const struct sl_table *table)
{
    struct sl_rank rank = {.epoch = consume_version(d, table)};
    rank.offset = table->rank.offset + consume(d, 1) % 3 - 1;
    rank.version = consume_version(d, table);
    return rank;
}

/* Append an entry to a range, and update the digest that the receiver will then have. */
static uint32_t append_entry(struct driver *d, const struct sl_table *table,
                             struct sl_table_range *out, uint8_t *at)
{
    const uint64_t choice = consume(d, 1);
    const char text[64] = {(char)(consume(d, 1) % (4 * TABLE_KEYS))};
    out->range.through += 1 + choice / 64;
    struct sl_state_record entry = {.word = out->range.through << SL_ITEM_STATUS_BITS |
                                            (choice & SL_ITEM_DELETED),
                                    .id = sl_item_id(&d->cluster, table->contents.id, text, 1),
                                    .originator_id = table->contents.id,
                                    .run = out->range.head.run,
                                    .key_bytes = 1,
                                    .text = text};
    if (!(choice & SL_ITEM_DELETED)) {
        entry.value_bytes = choice % 64;
        entry.has_ttl = choice & 1;
        entry.left_ms = entry.has_ttl ? (uint32_t)choice : 0;
    }
    const uint32_t slot = sl_store_find(&table->contents.store, entry.id, NULL);
    if (slot != SL_SLOT_NONE && !sl_contents_is_absent(&table->contents, slot))
        out->digest -= sl_contents_cold(&table->contents, slot)->hash;
    out->digest += sl_log_entry_hash(&d->cluster, &entry);
    return sl_log_entry_write(at, &entry);
}

static uint32_t write_table_range(struct driver *d, const struct sl_table *table, uint8_t *frame)
{
    const uint64_t how = consume(d, 1);
    uint8_t *record = frame + sl_stream_write(frame, SL_STREAM_HAS_TABLES, SL_STREAM_BYTES);
    struct sl_table_range out = {.pass = table->pass.number,
                                 .is_from_owner = !(how & 1),
                                 .digest = table->contents.digest + (how & 2),
                                 .range.head.run = how & 4 ? table->pass.run + 1 : 1};
    uint32_t bytes = SL_TABLE_RANGE_HEAD_BYTES;
    out.rank = consume_rank(d, table);
    out.range.through = out.range.after = consume_version(d, table);
    for (uint64_t count = how / 16; count > 0; count--)
        bytes += append_entry(d, table, &out, record + bytes);
    out.rank.version = SL_MAX(how & 8 ? out.rank.version : 0, out.range.through);
    sl_table_range_write_head(record, bytes, &out);
    return SL_STREAM_BYTES + bytes;
}

static uint32_t write_follow(struct driver *d, const struct sl_table *table, uint8_t *record)
{
    const uint64_t how = consume(d, 1);
    struct sl_follow follow = {.table_id = table->contents.id,
                               .pass = 1 + (uint32_t)how / 128,
                               .run = table->run + (how & 1),
                               .flags = how % 16 & ~1u};
    follow.position = consume_version(d, table);
    follow.verified = consume_version(d, table);
    follow.epoch = consume_version(d, table);
    return sl_follow_write(record, &follow);
}

static void write_table_key(struct driver *d, const struct sl_table *table)
{
    const uint64_t how = consume(d, 1);
    struct sl_kv_write write = {.term = table->term + (table->term == 0),
                                .type = how & 1 ? SL_VALUE_NONE : SL_VALUE_BYTES,
                                .ttl_ns = how & 2 ? how * SL_MILLISECOND_NS : 0,
                                .key_bytes = 1,
                                .value_bytes = how & 1 ? 0 : (uint16_t)how,
                                .bytes = {(char)(consume(d, 1) % (4 * TABLE_KEYS))}};
    (void)sl_kv_write_batch(d->engine, d->now_ns, &write, sl_kv_write_bytes(&write));
}

/* Recompute what the table maintains incrementally. */
static void check_table(const struct sl_table *table)
{
    const struct sl_contents *contents = &table->contents;
    const struct sl_order *order = &contents->order;
    uint64_t digest = 0, bytes = 0, count = 0;
    for (int is_absent = 0; is_absent < 2; is_absent++) {
        uint32_t slot = sl_order_seek(order, is_absent ? &contents->absent : &contents->log, 0);
        for (; slot != SL_SLOT_NONE; slot = sl_order_next(order, slot), count++) {
            const struct sl_items_cold *cold = sl_contents_cold(contents, slot);
            SL_ASSERT(sl_contents_is_absent(contents, slot) == is_absent);
            digest += is_absent ? 0 : cold->hash;
            bytes += cold->is_tombstone ? 0 : (uint32_t)cold->key_bytes + cold->value_bytes;
        }
    }
    SL_ASSERT(digest == contents->digest && bytes == contents->bytes);
    SL_ASSERT(count == contents->store.totals.item_count);
}
