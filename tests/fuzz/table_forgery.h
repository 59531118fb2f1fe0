/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Forges the records of a group's table with the numbers that the engine expects, and checks it. */
#include "lib/failover/tables/table_state.h"
#include "tests/fuzz/input.h"

enum {
    TABLE_KEYS = 16, /* the quota */
    KEY_SPACE = 4 * TABLE_KEYS,
};

/* Return one of the dots at which the table's behavior changes, or a neighbor. */
static struct sl_dot consume_dot(const struct sl_engine *e, const struct sl_table *table)
{
    const uint64_t choice = consume(1), now_us = sl_engine_wall_us(e);
    const struct sl_dot dots[] = {
        sl_history_position(&table->history),
        sl_history_position(&table->receiver.delivered.history),
        table->backlog.block_positions[0],
        table->history.origin,
        {table->newest_version + 1, 1},
        {sl_version_from_us(now_us), 1},
        {sl_version_from_us(now_us), 2 + (uint32_t)choice / 8},
        {sl_version_from_us(now_us + 4 * SL_ITEM_AHEAD_US), 1},
    };
    struct sl_dot dot = dots[choice % 8];
    dot.version += choice & 128 && dot.version != 0 ? choice / 8 % 16 - 8 : 0;
    return dot;
}

static void consume_history(const struct sl_engine *e, const struct sl_table *table,
                            struct sl_history *out)
{
    const uint64_t how = consume(1);
    if (how & 1)
        *out = table->history;
    if (how & 2)
        out->origin = consume_dot(e, table);
    for (uint64_t count = how / 4 % 4; count > 0 && out->count < SL_HISTORY_RUNS_MAX; count--) {
        const struct sl_dot dot = consume_dot(e, table);
        if (dot.version != 0)
            sl_history_add(out, dot);
    }
}

/* An input of zeros confirms this node's last report, and acknowledges all that it has sent. */
static uint32_t write_report(const struct sl_engine *e, const struct sl_table *table,
                             const struct sl_table_peer *peer, uint8_t *record)
{
    const uint64_t how = consume(1), arrived = consume(1);
    const struct sl_sender *sender = &peer->sender;
    const bool is_new_request = how & 2 || sender->id == 0;
    struct sl_table_report report = {
        .table_id = table->contents->id,
        .flags = (uint8_t)consume(1),
        .run = SL_MAX(peer->report.run, 1u) + (how & 1),
        .time_ns = peer->report.time_ns + !(how & 4),
        .echoed_run = table->run,
        .echoed_ns = e->now_ns,
        .inbound_id = how & 8 ? 0 : sender->id + is_new_request,
        .next_frame = is_new_request ? 0
                      : how & 16     ? sender->buffer.base
                                     : sender->buffer.next,
        .buffered_bytes = arrived != 0,
        .buffered = {(uint8_t)arrived},
        .outbound_id = table->receiver.id,
        .state = (uint8_t)(how / 32),
    };
    report.path_count = how & 8 ? UINT8_MAX : 0;
    consume_history(e, table, &report.history);
    return sl_table_report_write(record, &report);
}

/* Return the key with the lowest ID after `id`, or any key if there is none. */
static char find_next_key(const struct sl_table *table, uint64_t id)
{
    uint64_t least = UINT64_MAX;
    char found = 0;
    for (char key = 0; key < KEY_SPACE; key++) {
        const uint64_t key_id = sl_contents_key_id(table->contents, &key, 1);
        if (key_id > id && key_id < least) {
            least = key_id;
            found = key;
        }
    }
    return found;
}

/* Append an operation, which usually continues after `last`, and update that. */
static void append_op(const struct sl_engine *e, const struct sl_table *table,
                      struct sl_op_writer *writer, struct sl_table_op *last)
{
    const uint64_t how = consume(1);
    char text[256] = {how & 16 ? (char)(consume(1) % KEY_SPACE) : find_next_key(table, last->id)};
    const uint64_t usual_type =
        table->receiver.kind == SL_TRANSFER_REPLAY ? SL_OP_SET : SL_OP_ENTRY;
    struct sl_table_op op = {
        .type = (uint8_t)(SL_OP_SET +
                          (usual_type - SL_OP_SET + how % 16) % (SL_OP_TYPE_END - SL_OP_SET)),
        .position = {last->position.version + 1, 1},
        .id = sl_contents_key_id(table->contents, text, 1),
        .text = text,
        .key_bytes = 1,
        .value_bytes = how & 32 ? 200 : 1,
        .has_ttl = how & 64,
        .ttl_ms = how & 64 ? (uint32_t)consume(1) : 0,
    };
    op.dot = how & 128 ? consume_dot(e, table) : last->position;
    if (op.type == SL_OP_AUDIT)
        op.digest = table->contents->digest + (how & 32);
    else if (op.type == SL_OP_BOUND && how & 32)
        op.id = UINT64_MAX;
    (void)sl_table_op_write(writer, &op);
    *last = op;
}

static uint32_t write_data(const struct sl_engine *e, const struct sl_table *table, uint8_t *record)
{
    const uint64_t how = consume(1);
    const struct sl_receiver *receiver = &table->receiver;
    uint8_t ops[SL_TABLE_DATA_BYTES_MAX];
    struct sl_op_writer writer = {.at = ops, .end = ops + sizeof(ops)};
    struct sl_table_op last = {.position = {SL_MAX(table->newest_version, 1ull), 1},
                               .id = receiver->delivered.swept_id};
    for (uint64_t count = 1 + how % 32; count > 0; count--)
        append_op(e, table, &writer, &last);
    const struct sl_table_data data = {receiver->id, receiver->next + (uint32_t)how / 64 % 3, ops,
                                       (uint32_t)(writer.at - ops), how & 32};
    return sl_table_data_write(record, &data);
}

/* Tell of up to twice as many runs as a history holds, and perhaps end the sweep or the merge. */
static inline uint32_t write_runs(const struct sl_table *table, uint8_t *record)
{
    const uint64_t how = consume(1), first_run = 2 + consume(1);
    const struct sl_receiver *receiver = &table->receiver;
    uint8_t ops[SL_TABLE_DATA_BYTES_MAX];
    struct sl_op_writer writer = {.at = ops, .end = ops + sizeof(ops)};
    struct sl_table_op op = {.type =
                                 receiver->kind == SL_TRANSFER_REPLAY ? SL_OP_LEARN : SL_OP_COVER,
                             .position = {table->newest_version + 1, 1}};
    for (uint64_t i = 0; i <= how % (2 * SL_HISTORY_RUNS_MAX); i++) {
        op.dot = (struct sl_dot){how & 64 ? op.position.version : 1 + i, (uint32_t)(first_run + i)};
        op.position.version++;
        (void)sl_table_op_write(&writer, &op);
    }
    if (!(how & 128))
        (void)sl_table_op_write(&writer,
                                &(struct sl_table_op){.type = SL_OP_BOUND, .id = UINT64_MAX});
    const struct sl_table_data data = {receiver->id, receiver->next, ops,
                                       (uint32_t)(writer.at - ops), false};
    return sl_table_data_write(record, &data);
}

static void write_table_key(struct sl_engine *e, uint64_t now_ns, const struct sl_table *table)
{
    const uint64_t how = consume(1);
    struct sl_kv_write write = {.table_id = table->contents->id,
                                .term = table->term,
                                .is_delete = how & 1,
                                .ttl_ns = how & 2 ? how * SL_MILLISECOND_NS : 0,
                                .key_bytes = 1,
                                .value_bytes = how & 1 ? 0 : (uint16_t)(how * 4),
                                .bytes = {(char)(consume(1) % KEY_SPACE)}};
    (void)sl_kv_write_batch(e, now_ns, &write, sl_kv_write_bytes(&write));
}

/* Whatever it has received, the engine must send only records that others can parse. */
static void check_table_record(const uint8_t *record, uint32_t bytes)
{
    struct sl_table_report report;
    struct sl_table_data data;
    struct sl_table_op op;
    if (*record == SL_RECORD_TABLE_REPORT)
        SL_ASSERT(sl_table_report_read(record, bytes, &report));
    if (*record != SL_RECORD_TABLE_DATA)
        return;
    SL_ASSERT(sl_table_data_read(record, bytes, &data));
    struct sl_op_reader reader = {.at = data.ops, .end = data.ops + data.ops_bytes};
    while (reader.at < reader.end)
        SL_ASSERT(sl_table_op_read(&reader, &op));
}

/* Recompute what the table maintains incrementally. */
static void check_table(const struct sl_table *table)
{
    const struct sl_contents *contents = table->contents;
    uint64_t digest = 0, bytes = 0, count = 0, expiring_count = 0;
    for (uint64_t after_id = 0; after_id != UINT64_MAX;) {
        const struct sl_table_entry *entry;
        if (sl_contents_scan(contents, &after_id, UINT64_MAX, &entry, 1) == 0)
            continue;
        SL_ASSERT(sl_contents_find(contents, entry->id) == entry);
        digest += entry->hash;
        bytes += (uint32_t)entry->key_bytes + entry->value_bytes;
        expiring_count += entry->has_ttl;
        count++;
    }
    SL_ASSERT(digest == contents->digest && bytes == contents->bytes);
    SL_ASSERT(count == contents->key_count && expiring_count == contents->expiring_count);
}
