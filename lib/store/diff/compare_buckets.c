/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Anti-entropy comparison of stores with many small items. Buckets are processed in ID order, and a
 * step that runs out of space reports where it stopped so that the session can resume there. Item
 * lists include the state words, so only the newer of two records is transferred.
 */
#include <string.h>

#include "lib/base/macros.h"
#include "lib/store/diff/compare_private.h"
#include "lib/wire/buckets.h"

/*
 * Maximum average bucket size, in items, at which a bucket is sent as a list of its items instead
 * of as hashes of its sub-buckets.
 */
#define LISTED_MEAN       3
/* Replaces LISTED_MEAN when many items are expected to differ. */
#define LISTED_MEAN_DENSE 12
/* A bucket with more items than this is split, unless it is at the maximum depth. */
#define LISTED_MAX        32

struct reply_builder {
    struct sl_compare *c;
    struct sl_buckets_writer requests; /* staged in `bytes`, then appended after the item records */
    uint32_t listed_mean;
    bool is_done;
    uint8_t bytes[SL_FRAME_BYTES_MAX];
};

static uint32_t output_bytes_left(const struct reply_builder *builder)
{
    return builder->c->capacity - builder->c->length_bytes;
}

/*
 * Stop building this frame, leaving `id` and higher IDs for a later exchange. Always returns false.
 */
static bool stop_at_id(struct reply_builder *builder, uint64_t id)
{
    builder->is_done = true;
    id = SL_MAX(id, builder->c->first_id);
    builder->c->covered_id = id == 0 ? 0 : id - 1; /* avoid underflow; no item has ID 0 */
    return false;
}

/* Return an item's state word without its node-local status bits. */
static uint64_t get_wire_word(const struct reply_builder *builder, const struct sl_item *item)
{
    return item->word & ~builder->c->store->config.kind->local_bits;
}

/*
 * Return a 16-bit hash of the item's contents, or 0 for a tombstone. Tombstone contents are not
 * comparable, because one node may keep a key that another has dropped.
 */
static uint16_t content_fingerprint(const struct reply_builder *builder, const struct sl_item *item)
{
    const struct sl_store *store = builder->c->store;
    if (!sl_kind_is_live(store->config.kind, get_wire_word(builder, item)))
        return 0;
    return sl_bucket_fingerprint(sl_store_content_hash(store, item->slot), builder->c->salt);
}

/* ---- Encoding local buckets ---- */

/* Encode a bucket's items. Returns false if there are more than LISTED_MAX. */
static bool list_items(struct reply_builder *builder, uint32_t depth, uint32_t number,
                       uint8_t *items, uint8_t *count)
{
    struct sl_store_range range;
    struct sl_item item;
    *count = 0;
    sl_compare_range_init(builder->c, depth, number, &range);
    while (sl_store_range_next(&range, &item)) {
        if (*count == LISTED_MAX)
            return false;
        uint8_t *at = items + SL_BUCKET_ITEM_BYTES * (size_t)(*count)++;
        sl_be16_store(at, sl_bucket_fingerprint(item.id, builder->c->salt));
        sl_be64_store(at + 2, get_wire_word(builder, &item));
        sl_be16_store(at + 10, content_fingerprint(builder, &item));
    }
    return true;
}

/*
 * Return log2 of the number of sub-buckets to split a bucket into. Aim for about one item in each,
 * but do not skip the deepest tree level with cached sums.
 */
static uint8_t choose_split_bits(const struct sl_compare *compare, uint32_t depth, uint64_t mean)
{
    uint32_t stored = compare->store->tree.depth, bits = 1;
    while (bits < SL_COMPARE_SPLIT_BITS && mean >> bits != 0)
        bits++;
    if (depth < stored && depth + bits > stored)
        bits = stored - depth;
    return (uint8_t)(depth + bits <= SL_BUCKETS_DEPTH_MAX ? bits : SL_BUCKETS_DEPTH_MAX - depth);
}

static bool add_sums(struct reply_builder *builder, struct sl_bucket *bucket)
{
    uint64_t sums[1 << SL_BUCKET_BITS_MAX];
    if (!sl_compare_get_sums(builder->c, bucket->depth, bucket->number, bucket->count, sums))
        return false;
    uint8_t *at = sl_buckets_add(&builder->requests, output_bytes_left(builder), bucket);
    for (uint32_t i = 0; at != NULL && i < 1u << bucket->count; i++)
        sl_be16_store(at + 2 * (size_t)i, sl_bucket_fingerprint(sums[i], builder->c->salt));
    return at != NULL;
}

/* Write a bucket as an item list or as sums. Returns false if space or work budget runs out. */
static bool write_bucket(struct reply_builder *builder, uint32_t depth, uint32_t number)
{
    uint8_t items[LISTED_MAX * SL_BUCKET_ITEM_BYTES];
    struct sl_bucket bucket = {.depth = depth, .number = number, .form = SL_BUCKET_ITEMS};
    uint64_t all = builder->c->live_count;
    bool is_listed = all >> depth <= builder->listed_mean || depth == SL_BUCKETS_DEPTH_MAX;
    if (is_listed && (list_items(builder, depth, number, items, &bucket.count) ||
                      depth >= SL_BUCKETS_DEPTH_MAX)) {
        if (!sl_compare_charge_work(builder->c, bucket.count))
            return false;
        uint8_t *at = sl_buckets_add(&builder->requests, output_bytes_left(builder), &bucket);
        if (at != NULL)
            memcpy(at, items, SL_BUCKET_ITEM_BYTES * (size_t)bucket.count);
        return at != NULL;
    }
    bucket.form = SL_BUCKET_SUMS;
    /*
     * If listing the items failed, the bucket has more than LISTED_MAX, so split it by that size
     * instead of the average.
     */
    bucket.count = choose_split_bits(builder->c, depth, is_listed ? LISTED_MAX : all >> depth);
    return add_sums(builder, &bucket);
}

/* ---- Handling the peer's buckets ---- */

static bool handle_sums(struct reply_builder *builder, const struct sl_bucket *b)
{
    uint64_t sums[1 << SL_BUCKET_BITS_MAX];
    uint32_t depth = b->depth + b->count;
    if (!sl_compare_get_sums(builder->c, b->depth, b->number, b->count, sums))
        return stop_at_id(builder, sl_bucket_first_id(b->depth, b->number));
    for (uint32_t i = 0; i < 1u << b->count; i++) {
        uint32_t part = (b->number << b->count) + i;
        if (sl_bucket_last_id(depth, part) < builder->c->first_id ||
            sl_bucket_first_id(depth, part) > builder->c->last_id ||
            sl_be16_load(b->bytes + 2 * (size_t)i) ==
                sl_bucket_fingerprint(sums[i], builder->c->salt))
            continue;
        if (!write_bucket(builder, depth, part))
            return stop_at_id(builder, sl_bucket_first_id(depth, part));
    }
    return true;
}

/*
 * Write an item's record, leaving `reserved_bytes` free. A record that does not fit even in an
 * empty frame is skipped.
 */
static bool write_record(struct reply_builder *builder, const struct sl_item *item,
                         uint32_t reserved_bytes)
{
    struct sl_compare *compare = builder->c;
    uint32_t used = compare->length_bytes + builder->requests.length_bytes;
    uint32_t bytes = 0;
    if (used == 0)
        reserved_bytes = 0;
    if (used + reserved_bytes < compare->capacity)
        bytes = compare->store->config.kind->write(
            compare->store, item, compare->self_id, compare->now_ns,
            compare->out + compare->length_bytes, compare->capacity - used - reserved_bytes);
    compare->length_bytes += bytes;
    compare->written += bytes != 0;
    compare->is_truncated |= bytes == 0 && used == 0;
    return bytes != 0 || used == 0;
}

static int find_fingerprint(const uint8_t *at, uint32_t count, uint32_t stride,
                            uint16_t fingerprint)
{
    for (uint32_t i = 0; i < count; i++) {
        if (sl_be16_load(at + (size_t)stride * i) == fingerprint)
            return (int)i;
    }
    return -1;
}

static void write_item_requests(struct reply_builder *builder, const struct sl_bucket *theirs,
                                const bool *is_wanted)
{
    uint8_t fingerprints[2 * SL_BUCKET_COUNT_MAX];
    struct sl_bucket bucket = *theirs;
    bucket.form = SL_BUCKET_WANTED;
    bucket.count = 0;
    for (uint32_t i = 0; i < theirs->count; i++) {
        if (is_wanted[i])
            memcpy(fingerprints + 2 * (size_t)bucket.count++,
                   theirs->bytes + SL_BUCKET_ITEM_BYTES * (size_t)i, 2);
    }
    uint8_t *at = bucket.count == 0
                      ? NULL
                      : sl_buckets_add(&builder->requests, output_bytes_left(builder), &bucket);
    if (at != NULL)
        memcpy(at, fingerprints, 2 * (size_t)bucket.count);
}

/* Send the items that are newer on this node, and request those that are newer on the peer. */
static bool handle_items(struct reply_builder *builder, const struct sl_bucket *b)
{
    const struct sl_kind *kind = builder->c->store->config.kind;
    bool is_wanted[SL_BUCKET_COUNT_MAX];
    uint32_t reserved = SL_BUCKETS_HEAD_BYTES + SL_BUCKET_HEAD_BYTES + 2u * b->count;
    struct sl_store_range range;
    struct sl_item item;
    if (builder->requests.length_bytes + reserved > output_bytes_left(builder))
        return stop_at_id(builder, sl_bucket_first_id(b->depth, b->number));
    for (uint32_t i = 0; i < b->count; i++)
        is_wanted[i] =
            sl_kind_is_live(kind, sl_be64_load(b->bytes + SL_BUCKET_ITEM_BYTES * (size_t)i + 2));
    sl_compare_range_init(builder->c, b->depth, b->number, &range);
    while (!builder->is_done && sl_store_range_next(&range, &item)) {
        int at = find_fingerprint(b->bytes, b->count, SL_BUCKET_ITEM_BYTES,
                                  sl_bucket_fingerprint(item.id, builder->c->salt));
        uint64_t own_word = get_wire_word(builder, &item), theirs = 0;
        bool is_conflict = false;
        if (at >= 0) {
            const uint8_t *entry = b->bytes + SL_BUCKET_ITEM_BYTES * (size_t)at;
            theirs = sl_be64_load(entry + 2);
            /*
             * Equal versions with different contents are a conflict. Fingerprints cannot determine
             * the winner, so both peers send their record.
             */
            is_conflict = theirs == own_word &&
                          sl_be16_load(entry + 10) != content_fingerprint(builder, &item);
            is_wanted[at] = theirs > own_word || is_conflict;
        }
        bool should_send =
            is_conflict || (own_word > theirs && (at >= 0 || sl_kind_is_live(kind, item.word)));
        if (!sl_compare_charge_work(builder->c, 1) ||
            (should_send && !write_record(builder, &item, reserved)))
            stop_at_id(builder, item.id);
    }
    write_item_requests(builder, b, is_wanted);
    return !builder->is_done;
}

/* Items whose cold records are being prefetched. */
struct batch {
    struct sl_item all[8];
    uint32_t count;
};

static bool flush_batch(struct reply_builder *builder, struct batch *batch)
{
    for (uint32_t i = 0; i < batch->count; i++) {
        if (!write_record(builder, &batch->all[i], 0))
            return stop_at_id(builder, batch->all[i].id);
    }
    batch->count = 0;
    return true;
}

static bool handle_item_requests(struct reply_builder *builder, const struct sl_bucket *b)
{
    struct batch batch = {.count = 0};
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range_init(builder->c, b->depth, b->number, &range);
    while (sl_store_range_next(&range, &item)) {
        if (!sl_compare_charge_work(builder->c, 1))
            return flush_batch(builder, &batch) && stop_at_id(builder, item.id);
        builder->c->searched += b->count;
        if (find_fingerprint(b->bytes, b->count, 2,
                             sl_bucket_fingerprint(item.id, builder->c->salt)) < 0)
            continue;
        sl_store_prefetch_cold(builder->c->store, item.slot);
        batch.all[batch.count++] = item;
        if (batch.count == SL_COUNT_OF(batch.all) && !flush_batch(builder, &batch))
            return false;
    }
    return flush_batch(builder, &batch);
}

static void init_reply_builder(struct reply_builder *builder, struct sl_compare *compare)
{
    builder->c = compare;
    builder->requests = (struct sl_buckets_writer){.out = builder->bytes};
    builder->listed_mean = LISTED_MEAN;
    builder->is_done = false;
    compare->covered_id = compare->last_id;
    compare->live_count = __atomic_load_n(&compare->store->totals.live_count, __ATOMIC_RELAXED);
}

static void finish_reply(struct reply_builder *builder)
{
    memcpy(builder->c->out + builder->c->length_bytes, builder->bytes,
           builder->requests.length_bytes);
    builder->c->length_bytes += builder->requests.length_bytes;
    builder->c->request_bytes = builder->requests.length_bytes;
}

void sl_compare_buckets_build_request(struct sl_compare *compare, uint32_t depth, bool many_differ)
{
    struct reply_builder builder;
    init_reply_builder(&builder, compare);
    if (many_differ)
        builder.listed_mean = LISTED_MEAN_DENSE;
    while (many_differ && compare->live_count >> depth > LISTED_MEAN_DENSE)
        depth++;
    uint32_t last = depth == 0 ? 0 : sl_bucket_index(depth, compare->last_id);
    for (uint32_t i = depth == 0 ? 0 : sl_bucket_index(depth, compare->first_id);; i++) {
        if (!write_bucket(&builder, depth, i)) {
            stop_at_id(&builder, sl_bucket_first_id(depth, i));
            break;
        }
        if (i == last)
            break;
    }
    finish_reply(&builder);
}

void sl_compare_buckets_build_reply(struct sl_compare *compare, const uint8_t *records,
                                    uint32_t bytes)
{
    static bool (*const handlers[SL_BUCKET_FORMS])(struct reply_builder *,
                                                   const struct sl_bucket *) = {
        [SL_BUCKET_SUMS] = handle_sums,
        [SL_BUCKET_ITEMS] = handle_items,
        [SL_BUCKET_WANTED] = handle_item_requests,
    };
    struct sl_record_cursor cursor = {records, records + bytes};
    struct sl_buckets buckets;
    struct sl_bucket bucket;
    struct reply_builder builder;
    init_reply_builder(&builder, compare);
    while (!builder.is_done && sl_buckets_next_record(&cursor, &buckets)) {
        while (!builder.is_done && sl_buckets_next(&buckets, &bucket))
            (void)handlers[bucket.form](&builder, &bucket);
    }
    finish_reply(&builder);
}
