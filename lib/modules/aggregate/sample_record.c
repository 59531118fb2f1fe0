/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/sample_record.h"

#include "lib/wire/record_prefix.h"
#include "lib/wire/state_record.h"

#define AT_KEY       4
#define AT_EXTREMES  8
#define AT_LEFT      9
#define AT_KEY_BYTES 10
#define AT_SKETCH    11

/* A sample: member (4 bytes), age (1), length of the value (1), value. */
#define SAMPLE_HEAD_BYTES 6
#define AGE_UNIT_MS       32
#define NO_VALUE          0xff /* value length for a member that has not set the key */

uint32_t sl_samples_bytes(const uint8_t *at, const uint8_t *end)
{
    uint32_t length = sl_record_skippable_bytes(at, (size_t)(end - at));
    return length >= SL_SAMPLES_HEAD_BYTES && *at == SL_RECORD_SAMPLES ? length : 0;
}

bool sl_samples_cursor_init(struct sl_samples_cursor *cursor, const uint8_t *record,
                            uint32_t length)
{
    const uint8_t *key = record + SL_SAMPLES_HEAD_BYTES;
    const struct sl_samples_head head = {
        .key_hash = sl_be32_load(record + AT_KEY),
        .extreme_count = record[AT_EXTREMES],
        .left_s = record[AT_LEFT],
        .key_bytes = record[AT_KEY_BYTES],
        .sketch_bytes = record[AT_SKETCH],
        .key = (const char *)key,
    };
    if ((uint32_t)head.key_bytes + head.sketch_bytes > length - SL_SAMPLES_HEAD_BYTES)
        return false;
    const uint8_t *sketch = key + head.key_bytes;
    *cursor = (struct sl_samples_cursor){sketch, sketch + head.sketch_bytes, record + length, head};
    return true;
}

bool sl_samples_read_sketch(const struct sl_samples_cursor *cursor, struct sl_wire_sketch *out)
{
    const uint8_t *at = cursor->sketch, *end = cursor->at;
    for (uint32_t i = 0; i < SL_WIRE_SKETCH_PARTS; i++) {
        uint32_t bytes = at < end ? *at++ : UINT32_MAX;
        if (bytes > 8 || end - at < (ptrdiff_t)bytes)
            return false;
        out->parts[i] = sl_number_read(at, bytes);
        at += bytes;
    }
    return true;
}

uint32_t sl_sketch_write(uint8_t *out, uint32_t capacity, const struct sl_wire_sketch *sketch)
{
    uint32_t length = 0;
    for (uint32_t i = 0; i < SL_WIRE_SKETCH_PARTS; i++) {
        uint8_t value[8];
        uint32_t bytes = sl_number_write(value, sketch->parts[i]);
        if (length + 1 + bytes > capacity)
            return 0;
        out[length++] = (uint8_t)bytes;
        sl_copy_short(out + length, value, bytes);
        length += bytes;
    }
    return length;
}

bool sl_samples_next(struct sl_samples_cursor *cursor, struct sl_wire_sample *out)
{
    const uint8_t *at = cursor->at;
    if (cursor->end - at < SAMPLE_HEAD_BYTES)
        return false;
    bool has_value = at[5] != NO_VALUE;
    uint32_t value_bytes = has_value ? at[5] : 0;
    if (value_bytes > 8 || cursor->end - at < (ptrdiff_t)(SAMPLE_HEAD_BYTES + value_bytes))
        return false;
    *out = (struct sl_wire_sample){
        .member = sl_be32_load(at),
        .age_ms = at[4] * AGE_UNIT_MS,
        .value = sl_number_read(at + SAMPLE_HEAD_BYTES, value_bytes),
        .has_value = has_value,
    };
    cursor->at += SAMPLE_HEAD_BYTES + value_bytes;
    return true;
}

uint32_t sl_sample_write(uint8_t *out, uint32_t capacity, const struct sl_wire_sample *sample)
{
    uint8_t value[8];
    uint32_t value_bytes = sample->has_value ? sl_number_write(value, sample->value) : 0;
    if (SAMPLE_HEAD_BYTES + value_bytes > capacity)
        return 0;
    uint32_t age = (sample->age_ms + AGE_UNIT_MS / 2) / AGE_UNIT_MS;
    sl_be32_store(out, sample->member);
    out[4] = (uint8_t)SL_MIN(age, 255);
    out[5] = (uint8_t)(sample->has_value ? value_bytes : NO_VALUE);
    sl_copy_short(out + SAMPLE_HEAD_BYTES, value, value_bytes);
    return SAMPLE_HEAD_BYTES + value_bytes;
}

void sl_samples_write_head(uint8_t *record, uint32_t length_bytes,
                           const struct sl_samples_head *head)
{
    sl_be32_store(record, (uint32_t)SL_RECORD_SAMPLES << 24 | length_bytes);
    sl_be32_store(record + AT_KEY, head->key_hash);
    record[AT_EXTREMES] = head->extreme_count;
    record[AT_LEFT] = head->left_s;
    record[AT_KEY_BYTES] = head->key_bytes;
    record[AT_SKETCH] = head->sketch_bytes;
}
