/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/table_record.h"

#include "lib/base/bytes.h"

#define RANGE_FROM_OWNER 0x02
/* A valid entry has a writer, but only the receiver knows the table to which a pass belongs. */
#define PLACEHOLDER_ID   1

enum {
    RANGE_AT_FLAGS = 1,
    RANGE_AT_PASS = 4,
    RANGE_AT_RUN = 8,
    RANGE_AT_AFTER = 12,
    RANGE_AT_THROUGH = 20,
    RANGE_AT_EPOCH = 28,
    RANGE_AT_OFFSET = 36,
    RANGE_AT_VERSION = 44,
    RANGE_AT_DIGEST = 52,
};

enum {
    FOLLOW_AT_FLAGS = 1,
    FOLLOW_AT_TABLE = 4,
    FOLLOW_AT_PASS = 12,
    FOLLOW_AT_RUN = 16,
    FOLLOW_AT_POSITION = 20,
    FOLLOW_AT_VERIFIED = 28,
    FOLLOW_AT_EPOCH = 36,
};

bool sl_table_range_read(const uint8_t *record, uint32_t length_bytes, struct sl_table_range *out)
{
    if (length_bytes < SL_TABLE_RANGE_HEAD_BYTES)
        return false;
    *out = (struct sl_table_range){
        .pass = sl_be32_load(record + RANGE_AT_PASS),
        .is_from_owner = (record[RANGE_AT_FLAGS] & RANGE_FROM_OWNER) != 0,
        .rank = {sl_be64_load(record + RANGE_AT_EPOCH), sl_be64_load(record + RANGE_AT_OFFSET),
                 sl_be64_load(record + RANGE_AT_VERSION)},
        .digest = sl_be64_load(record + RANGE_AT_DIGEST),
        .range = {.head = {.writer_id = PLACEHOLDER_ID, .run = sl_be32_load(record + RANGE_AT_RUN)},
                  .after = sl_be64_load(record + RANGE_AT_AFTER),
                  .through = sl_be64_load(record + RANGE_AT_THROUGH),
                  .entries = {record + SL_TABLE_RANGE_HEAD_BYTES, record + length_bytes}},
    };
    return out->range.head.run != 0 && out->range.through <= out->rank.version &&
           out->rank.version <= SL_ITEM_VERSION_MAX &&
           sl_range_validate_entries(&out->range) <= out->range.through;
}

void sl_table_range_write_head(uint8_t *out, uint32_t length_bytes,
                               const struct sl_table_range *range)
{
    (void)sl_log_record_write_header(out, SL_RECORD_TABLE_RANGE,
                                     range->is_from_owner ? RANGE_FROM_OWNER : 0, length_bytes);
    sl_be32_store(out + RANGE_AT_PASS, range->pass);
    sl_be32_store(out + RANGE_AT_RUN, range->range.head.run);
    sl_be64_store(out + RANGE_AT_AFTER, range->range.after);
    sl_be64_store(out + RANGE_AT_THROUGH, range->range.through);
    sl_be64_store(out + RANGE_AT_EPOCH, range->rank.epoch);
    sl_be64_store(out + RANGE_AT_OFFSET, range->rank.offset);
    sl_be64_store(out + RANGE_AT_VERSION, range->rank.version);
    sl_be64_store(out + RANGE_AT_DIGEST, range->digest);
}

bool sl_follow_read(const uint8_t *record, uint32_t length_bytes, struct sl_follow *out)
{
    if (length_bytes < SL_FOLLOW_BYTES)
        return false;
    *out = (struct sl_follow){
        .table_id = sl_be64_load(record + FOLLOW_AT_TABLE),
        .pass = sl_be32_load(record + FOLLOW_AT_PASS),
        .run = sl_be32_load(record + FOLLOW_AT_RUN),
        .position = sl_be64_load(record + FOLLOW_AT_POSITION),
        .verified = sl_be64_load(record + FOLLOW_AT_VERIFIED),
        .epoch = sl_be64_load(record + FOLLOW_AT_EPOCH),
        .flags = record[FOLLOW_AT_FLAGS],
    };
    return out->pass != 0;
}

uint32_t sl_follow_write(uint8_t *out, const struct sl_follow *follow)
{
    sl_be64_store(out + FOLLOW_AT_TABLE, follow->table_id);
    sl_be32_store(out + FOLLOW_AT_PASS, follow->pass);
    sl_be32_store(out + FOLLOW_AT_RUN, follow->run);
    sl_be64_store(out + FOLLOW_AT_POSITION, follow->position);
    sl_be64_store(out + FOLLOW_AT_VERIFIED, follow->verified);
    sl_be64_store(out + FOLLOW_AT_EPOCH, follow->epoch);
    return sl_log_record_write_header(out, SL_RECORD_FOLLOW, follow->flags, SL_FOLLOW_BYTES);
}
