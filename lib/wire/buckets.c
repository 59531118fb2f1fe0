/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/buckets.h"

#include <string.h>

#include "lib/wire/record_prefix.h"

/* Field offsets; see WIRE.md. */
enum {
    AT_DEPTH = 4,
    AT_FIRST = 8,
};

/*
 * The last byte of a bucket header has the count in its low 6 bits and sl_bucket_form in the rest.
 */
#define COUNT_BITS 6

static uint32_t contents_bytes(uint8_t form, uint8_t count)
{
    if (form == SL_BUCKET_SUMS)
        return 2u << count;
    return count * (form == SL_BUCKET_ITEMS ? SL_BUCKET_ITEM_BYTES : 2u);
}

static bool is_valid_bucket(uint32_t depth, uint8_t form, uint8_t count)
{
    if (form != SL_BUCKET_SUMS)
        return form < SL_BUCKET_FORMS;
    return count != 0 && count <= SL_BUCKET_BITS_MAX && depth + count <= SL_BUCKETS_DEPTH_MAX;
}

bool sl_buckets_next_record(struct sl_record_cursor *cursor, struct sl_buckets *out)
{
    while (cursor->end - cursor->at >= SL_RECORD_HEAD_BYTES) {
        const uint8_t *record = cursor->at;
        uint32_t length = sl_be16_load(record + 2);
        if (length < SL_RECORD_HEAD_BYTES || length > (size_t)(cursor->end - record))
            return false;
        cursor->at += length;
        if (record[0] != SL_RECORD_BUCKETS || length < SL_BUCKETS_HEAD_BYTES || record[1] != 0 ||
            record[AT_DEPTH] > SL_BUCKETS_DEPTH_MAX)
            continue;
        *out = (struct sl_buckets){
            .depth = record[AT_DEPTH],
            .next = sl_be32_load(record + AT_FIRST),
            .at = record + SL_BUCKETS_HEAD_BYTES,
            .end = record + length,
            .record_bytes = length,
        };
        return true;
    }
    return false;
}

bool sl_buckets_next(struct sl_buckets *b, struct sl_bucket *out)
{
    if (b->end - b->at < SL_BUCKET_HEAD_BYTES)
        return false;
    uint64_t number = (uint64_t)b->next + sl_be16_load(b->at);
    out->depth = b->depth;
    out->number = (uint32_t)number;
    out->form = b->at[2] >> COUNT_BITS;
    out->count = b->at[2] & SL_BUCKET_COUNT_MAX;
    out->bytes = b->at + SL_BUCKET_HEAD_BYTES;
    if (number >= (uint64_t)1 << b->depth || !is_valid_bucket(b->depth, out->form, out->count) ||
        contents_bytes(out->form, out->count) > (size_t)(b->end - out->bytes))
        return false;
    b->at = out->bytes + contents_bytes(out->form, out->count);
    b->next = out->number + 1;
    return true;
}

static bool needs_new_record(const struct sl_buckets_writer *w, const struct sl_bucket *bucket)
{
    return w->length_bytes == 0 || bucket->depth != w->depth || bucket->number < w->next ||
           bucket->number - w->next > UINT16_MAX;
}

uint8_t *sl_buckets_add(struct sl_buckets_writer *w, uint32_t capacity,
                        const struct sl_bucket *bucket)
{
    bool is_new_record = needs_new_record(w, bucket);
    uint32_t contents = contents_bytes(bucket->form, bucket->count);
    uint32_t bytes = SL_BUCKET_HEAD_BYTES + contents;
    if (is_new_record)
        bytes += SL_BUCKETS_HEAD_BYTES;
    if (w->length_bytes + bytes > capacity)
        return NULL;
    if (is_new_record) {
        w->head_at = w->length_bytes;
        w->depth = bucket->depth;
        w->next = bucket->number;
        uint8_t *head = w->out + w->head_at;
        memset(head, 0, SL_BUCKETS_HEAD_BYTES);
        head[AT_DEPTH] = (uint8_t)bucket->depth;
        sl_be32_store(head + AT_FIRST, bucket->number);
    }
    w->length_bytes += bytes;
    sl_be32_store(w->out + w->head_at,
                  (uint32_t)SL_RECORD_BUCKETS << 24 | (w->length_bytes - w->head_at));
    uint8_t *at = w->out + w->length_bytes - contents;
    sl_be16_store(at - SL_BUCKET_HEAD_BYTES, (uint16_t)(bucket->number - w->next));
    at[-1] = (uint8_t)(bucket->form << COUNT_BITS | bucket->count);
    w->next = bucket->number + 1;
    return at;
}
