/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/digest.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/wire/record_prefix.h"

/* Field offsets; see WIRE.md. */
enum {
    AT_DEPTH = 4,
    AT_BITS = 5,
    AT_LIVE = 6,
    AT_BUCKET = 8,
};

static bool is_valid_digest(const struct sl_digest *digest, uint32_t length_bytes)
{
    bool has_parts = digest->type == SL_RECORD_DIGESTS || digest->type == SL_RECORD_DIFFERS;
    bool is_byte_aligned = digest->type != SL_RECORD_DIFFERS || digest->bits >= 3;
    return is_byte_aligned && length_bytes == sl_digest_bytes(digest) &&
           digest->count <= SL_DIGEST_HASHES_MAX && (digest->bits != 0) == has_parts &&
           digest->bits <= SL_DIGEST_BITS_MAX &&
           digest->depth + digest->bits <= SL_DIGEST_DEPTH_MAX &&
           (uint64_t)digest->bucket < (uint64_t)1 << digest->depth &&
           digest->live_count <= (digest->type == SL_RECORD_ITEMS ? digest->count : 0);
}

static bool parse_digest(const uint8_t *record, uint32_t length_bytes, struct sl_digest *out)
{
    if (length_bytes < SL_DIGEST_HEAD_BYTES || record[1] != 0)
        return false;
    out->type = record[0];
    out->depth = record[AT_DEPTH];
    out->bits = record[AT_BITS];
    out->live_count = sl_be16_load(record + AT_LIVE);
    out->bucket = sl_be32_load(record + AT_BUCKET);
    out->bytes = record + SL_DIGEST_HEAD_BYTES;
    if (out->type == SL_RECORD_DIFFERS)
        out->count = (length_bytes - SL_DIGEST_HEAD_BYTES) * 8;
    else
        out->count = (length_bytes - SL_DIGEST_HEAD_BYTES) / 4;
    bool has_parts = out->bits != 0 && out->bits <= SL_DIGEST_BITS_MAX;
    return is_valid_digest(out, length_bytes) && (!has_parts || out->count == 1u << out->bits);
}

bool sl_digest_next(struct sl_record_cursor *cursor, struct sl_digest *out)
{
    while (cursor->end - cursor->at >= SL_RECORD_HEAD_BYTES) {
        const uint8_t *record = cursor->at;
        uint32_t length = sl_be32_load(record) & 0xffff;
        if (length < SL_RECORD_HEAD_BYTES || length > (size_t)(cursor->end - record))
            return false;
        cursor->at += length;
        if (record[0] >= SL_RECORD_DIGESTS && record[0] <= SL_RECORD_DIFFERS &&
            parse_digest(record, length, out))
            return true;
    }
    return false;
}

uint32_t sl_digest_write(uint8_t *out, uint32_t capacity, const struct sl_digest *digest)
{
    uint32_t length = sl_digest_bytes(digest);
    SL_ASSERT(is_valid_digest(digest, length));
    if (length > capacity)
        return 0;
    sl_be32_store(out, (uint32_t)digest->type << 24 | length);
    out[AT_DEPTH] = digest->depth;
    out[AT_BITS] = digest->bits;
    sl_be16_store(out + AT_LIVE, digest->live_count);
    sl_be32_store(out + AT_BUCKET, digest->bucket);
    if (digest->type == SL_RECORD_DIFFERS)
        memset(out + SL_DIGEST_HEAD_BYTES, 0, length - SL_DIGEST_HEAD_BYTES);
    return length;
}
