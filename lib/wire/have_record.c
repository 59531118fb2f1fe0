/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/have_record.h"

#define AT_KIND 4 /* offset of the store kind, which three reserved bytes follow */

static bool parse_have_record(const uint8_t *record, uint32_t length, struct sl_haves *out)
{
    uint32_t bytes = length - SL_HAVES_HEAD;
    if (length < SL_HAVES_HEAD || bytes % SL_HAVE_BYTES != 0 ||
        bytes > SL_HAVES_MAX * SL_HAVE_BYTES)
        return false;
    out->type = *record;
    out->kind = record[AT_KIND];
    out->count = (uint8_t)(bytes / SL_HAVE_BYTES);
    for (uint32_t i = 0; i < out->count; i++) {
        const uint8_t *have = record + SL_HAVES_HEAD + i * SL_HAVE_BYTES;
        out->all[i] = (struct sl_have){sl_be32_load(have), sl_be16_load(have + 4)};
    }
    return true;
}

bool sl_haves_next(struct sl_record_cursor *cursor, struct sl_haves *out)
{
    while (cursor->end - cursor->at >= SL_RECORD_HEAD_BYTES && *cursor->at >= SL_RECORD_SUMMARY &&
           *cursor->at <= SL_RECORD_WANT_ITEMS) {
        const uint8_t *record = cursor->at;
        uint32_t length = sl_be16_load(record + 2);
        if (length < SL_RECORD_HEAD_BYTES || length > (size_t)(cursor->end - record))
            return false;
        cursor->at += length;
        bool is_have_type = *record == SL_RECORD_HAVE || *record == SL_RECORD_WANT_ITEMS;
        if (is_have_type && parse_have_record(record, length, out))
            return true;
    }
    return false;
}

uint32_t sl_haves_write(uint8_t *out, uint32_t capacity, const struct sl_haves *haves)
{
    uint32_t length = SL_HAVES_HEAD + (uint32_t)haves->count * SL_HAVE_BYTES;
    if (haves->count == 0 || length > capacity)
        return 0;
    sl_be32_store(out, (uint32_t)haves->type << 24 | length);
    sl_be32_store(out + AT_KIND, (uint32_t)haves->kind << 24);
    for (uint32_t i = 0; i < haves->count; i++) {
        uint8_t *have = out + SL_HAVES_HEAD + i * SL_HAVE_BYTES;
        sl_be32_store(have, haves->all[i].id_high);
        sl_be16_store(have + 4, haves->all[i].time);
    }
    return length;
}
