/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the state and change log decoders, and checks that accepted input round-trips. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/wire/have_record.h"
#include "lib/wire/log_record.h"
#include "lib/wire/record.h"
#include "lib/wire/state_record.h"
#include "lib/wire/table_record.h"
#include "tests/fuzz/fuzz.h"

static void check_haves(const uint8_t *from, const uint8_t *end)
{
    struct sl_record_cursor cursor = {from, end};
    struct sl_haves haves, again;
    uint8_t buffer[SL_HAVES_BYTES_MAX];
    while (sl_haves_next(&cursor, &haves)) {
        if (haves.count == 0) /* never encoded */
            continue;
        uint32_t length = sl_haves_write(buffer, sizeof(buffer), &haves);
        struct sl_record_cursor written = {buffer, buffer + length};
        SL_ASSERT(length != 0 && cursor.at <= end && sl_haves_next(&written, &again));
        SL_ASSERT(again.count == haves.count && again.kind == haves.kind);
    }
}

static void check_state(const uint8_t *bytes, uint32_t length_bytes)
{
    struct sl_state_record record;
    if (!sl_state_record_read(bytes, length_bytes, &record))
        return;
    SL_ASSERT(record.text + record.key_bytes + record.value_bytes <=
              (const char *)bytes + length_bytes);
    uint8_t *buffer = malloc(length_bytes);
    SL_ASSERT(buffer != NULL);
    SL_ASSERT(sl_state_record_write(buffer, length_bytes - 1, bytes[0], &record) == 0);
    SL_ASSERT(sl_state_record_write(buffer, length_bytes, bytes[0], &record) == length_bytes);
    SL_ASSERT(memcmp(buffer + 4, bytes + 4, length_bytes - 4) == 0);
    free(buffer);
}

static void check_range(const uint8_t *bytes, uint32_t length_bytes)
{
    struct sl_range range;
    struct sl_state_record entry;
    uint8_t again[SL_STATE_BYTES_MAX];
    struct sl_route route;
    if (*bytes == SL_RECORD_RELAY && sl_relay_read(bytes, length_bytes, &range, &route))
        sl_relay_write_head(again, length_bytes, &range, &route);
    else if (sl_range_read(bytes, length_bytes, &range))
        sl_range_write_head(again, length_bytes, &range);
    else
        return;
    SL_ASSERT(memcmp(again + 4, bytes + 4, (size_t)(range.entries.at - bytes) - 4) == 0);
    for (const uint8_t *at = range.entries.at; sl_range_next_entry(&range, &entry);
         at = range.entries.at) {
        /* The first byte differs if the signature is marked as ignored. */
        SL_ASSERT(memcmp(again + 1, at + 1, sl_log_entry_write(again, &entry) - 1) == 0);
        entry.id = 1;
        const uint32_t length =
            sl_state_record_write(again, sizeof(again), SL_RECORD_STATE, &entry);
        SL_ASSERT(sl_state_record_read(again, length, &entry));
        range.entry_count--;
    }
    SL_ASSERT(range.entry_count == 0 && range.entries.at == bytes + length_bytes);
}

/* A dot has several encodings, so compare the operations instead of their bytes. */
static void check_table_data(const uint8_t *bytes, uint32_t length_bytes)
{
    struct sl_table_data data;
    struct sl_table_op op, same;
    if (!sl_table_data_read(bytes, length_bytes, &data))
        return;
    struct sl_op_reader reader = {.at = data.ops, .end = data.ops + data.ops_bytes};
    while (reader.at < reader.end && sl_table_op_read(&reader, &op)) {
        uint8_t again[SL_TABLE_DATA_BYTES_MAX];
        struct sl_op_writer writer = {.at = again, .end = again + sizeof(again)};
        SL_ASSERT(sl_table_op_write(&writer, &op));
        SL_ASSERT(sl_table_op_read(&(struct sl_op_reader){.at = again, .end = writer.at}, &same));
        SL_ASSERT(same.dot.version == op.dot.version && same.dot.run == op.dot.run);
        SL_ASSERT(same.id == op.id && same.ttl_ms == op.ttl_ms &&
                  same.value_bytes == op.value_bytes);
    }
}

static void check_other_log_records(const uint8_t *bytes, uint32_t length_bytes)
{
    struct sl_position position, same;
    struct sl_audit audit;
    struct sl_stream_ack ack;
    struct sl_table_report report;
    uint8_t again[SL_TABLE_REPORT_BYTES_MAX];
    if (sl_stream_ack_read(bytes, length_bytes, &ack))
        SL_ASSERT(memcmp(again + 4, bytes + 4, sl_stream_ack_write(again, &ack) - 4) == 0);
    if (sl_audit_read(bytes, length_bytes, &audit))
        SL_ASSERT(memcmp(again + 4, bytes + 4, sl_audit_write(again, &audit) - 4) == 0);
    if (sl_table_report_read(bytes, length_bytes, &report))
        SL_ASSERT(memcmp(again + 4, bytes + 4, sl_table_report_write(again, &report) - 4) == 0);
    if (!sl_position_read(bytes, length_bytes, &position))
        return;
    SL_ASSERT(sl_position_read(again, sl_position_write(again, &position), &same));
    SL_ASSERT(same.version == position.version && same.frames == position.frames);
}

static void check_summary(const uint8_t *from, const uint8_t *end)
{
    struct sl_summary summary, same;
    uint8_t again[SL_SUMMARY_BYTES];
    if (!sl_summary_read(from, end, &summary))
        return;
    SL_ASSERT(sl_summary_write(again, &summary) == sizeof(again));
    SL_ASSERT(sl_summary_read(again, again + sizeof(again), &same));
    SL_ASSERT(same.hash == summary.hash && same.unsettled == summary.unsettled);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 4 || size > UINT16_MAX)
        return 0;
    check_haves(data, data + size);
    check_summary(data, data + size);
    check_state(data, (uint32_t)size);
    check_range(data, (uint32_t)size);
    check_other_log_records(data, (uint32_t)size);
    check_table_data(data, (uint32_t)size);
    return 0;
}
