/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/diff/compare_private.h"

#include <string.h>

/* Buckets with at most this many items on average are listed as ITEMS: 4 hashes instead of the 16
 * of a finer level. */
#define ITEMS_LISTED 4
#define FINER_BITS   4

bool sl_compare_write_record(struct sl_compare *c, const struct sl_item *item, uint32_t room_bytes)
{
    const struct sl_kind *kind = c->store->config.kind;
    uint32_t bytes = 0;
    if (kind->is_withheld != NULL && kind->is_withheld(c->store, item))
        return true;
    if (c->skip != 0) {
        c->skip--;
        return true;
    }
    if (c->length_bytes < room_bytes)
        bytes = kind->write(c->store, item, c->self_id, c->out + c->length_bytes,
                            room_bytes - c->length_bytes);
    c->length_bytes += bytes;
    c->written += bytes != 0;
    c->left_out |= bytes == 0;
    return bytes != 0;
}

void sl_compare_range(const struct sl_compare *c, uint32_t depth, uint32_t bucket,
                      struct sl_store_range *range)
{
    uint64_t first = sl_bucket_first(depth, bucket), last = sl_bucket_last(depth, bucket);
    if (first < c->first_id)
        first = c->first_id;
    if (last > c->last_id)
        last = c->last_id;
    sl_store_range_begin(range, c->store, first, last);
}

/* ---- sending digests ---- */

/* Items that must be hashed for the parts of a bucket, if no sums of them are stored. Twice the
   mean, because buckets are not equally full. */
static uint32_t bucket_work(const struct sl_compare *c, uint32_t depth)
{
    return 2 * (uint32_t)((uint64_t)c->live_count >> depth) + 1;
}

bool sl_compare_sums(struct sl_compare *c, uint32_t depth, uint32_t bucket, uint32_t bits,
                     uint64_t *sums)
{
    if (!sl_store_keeps_sums(c->store, depth + bits) && !sl_compare_spend(c, bucket_work(c, depth)))
        return false;
    sl_store_sums(c->store, depth, bucket, bits, sums);
    return true;
}

bool sl_compare_write_digests(struct sl_compare *c, uint32_t depth, uint32_t bucket, uint32_t bits)
{
    uint64_t sums[1 << SL_DIGEST_BITS_MAX];
    struct sl_digest head = {
        .type = SL_RECORD_DIGESTS,
        .depth = (uint8_t)depth,
        .bits = (uint8_t)bits,
        .bucket = bucket,
        .count = 1u << bits,
    };
    uint8_t *out = c->out + c->length_bytes;
    if (c->room_bytes - c->length_bytes < SL_DIGEST_HEAD_BYTES + 4 * head.count ||
        !sl_compare_sums(c, depth, bucket, bits, sums))
        return false;
    sl_compare_ask(c, sl_digest_write(out, c->room_bytes - c->length_bytes, &head));
    for (uint32_t i = 0; i < head.count; i++)
        sl_be32_store(out + SL_DIGEST_HEAD_BYTES + 4 * (size_t)i, sl_digest_hash(sums[i], c->salt));
    return true;
}

/* ---- answering digests ---- */

static bool has_few(const struct sl_compare *c, uint32_t depth)
{
    return (uint64_t)c->live_count >> depth <= ITEMS_LISTED ||
           depth + FINER_BITS > SL_DIGEST_DEPTH_MAX;
}

/* The next level for this many buckets. If reading all their items is too much work, it is the
   deepest stored one. */
static uint32_t finer_bits(const struct sl_compare *c, uint32_t depth, uint32_t buckets)
{
    uint32_t stored = c->store->tree.depth;
    bool is_cheap = sl_store_keeps_sums(c->store, depth + FINER_BITS) ||
                    (uint64_t)buckets * bucket_work(c, depth) <= c->work;
    return is_cheap || depth >= stored ? FINER_BITS : stored - depth;
}

static bool write_finer(struct sl_compare *c, uint32_t depth, uint32_t bucket, uint32_t bits)
{
    if (has_few(c, depth) && sl_compare_write_items(c, depth, bucket))
        return true;
    return depth + bits <= SL_DIGEST_DEPTH_MAX && sl_compare_write_digests(c, depth, bucket, bits);
}

/* Marks every part that differs, because some may find no room in this frame: the other side asks
 * for those later. */
static void write_differs(struct sl_compare *c, const struct sl_digest *d, const uint8_t *map)
{
    struct sl_digest head = *d;
    uint8_t *out = c->out + c->length_bytes;
    head.type = SL_RECORD_DIFFERS;
    uint32_t bytes = sl_digest_write(out, c->room_bytes - c->length_bytes, &head);
    if (bytes == 0)
        return;
    memcpy(out + SL_DIGEST_HEAD_BYTES, map, head.count / 8);
    c->length_bytes += bytes;
}

static void answer_digests(struct sl_compare *c, const struct sl_digest *d)
{
    uint64_t sums[1 << SL_DIGEST_BITS_MAX];
    uint8_t map[(1 << SL_DIGEST_BITS_MAX) / 8] = {0};
    uint32_t depth = (uint32_t)d->depth + d->bits;
    uint32_t unequal = 0;
    if (!sl_compare_sums(c, d->depth, d->bucket, d->bits, sums))
        return;
    for (uint32_t i = 0; i < d->count; i++) {
        if (sl_digest_hash(sums[i], c->salt) == sl_digest_at(d, i))
            continue;
        map[i / 8] |= (uint8_t)(0x80 >> i % 8);
        unequal++;
    }
    uint32_t each_bytes =
        SL_DIGEST_HEAD_BYTES + 4 * (has_few(c, depth) ? ITEMS_LISTED : 1u << FINER_BITS);
    if (d->depth == 0 && d->bits >= 3 && unequal * each_bytes > c->room_bytes - c->length_bytes)
        write_differs(c, d, map);
    uint32_t bits = finer_bits(c, depth, unequal);
    for (uint32_t i = 0; i < d->count; i++) {
        if ((map[i / 8] & 0x80 >> i % 8) != 0 &&
            !write_finer(c, depth, (d->bucket << d->bits) + i, bits))
            return;
    }
}

void sl_compare_turn(struct sl_compare *c, const uint8_t *records, uint32_t bytes)
{
    struct sl_record_cursor cursor = {records, records + bytes};
    struct sl_digest digest;
    c->covered_id = c->last_id;
    while (sl_digest_next(&cursor, &digest)) {
        if (digest.type == SL_RECORD_DIGESTS)
            answer_digests(c, &digest);
        else if (digest.type == SL_RECORD_ITEMS)
            sl_compare_answer_items(c, &digest);
        else if (digest.type == SL_RECORD_WANT)
            sl_compare_answer_want(c, &digest);
    }
}
