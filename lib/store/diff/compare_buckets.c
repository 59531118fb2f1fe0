/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Comparison of stores with a great many small items. Everything goes in the order of ids, and a
 * turn that has no room left says how far it came. So nothing is left out, however much differs.
 * Items are listed with their words. So only the newer one of two records is sent.
 */
#include <string.h>

#include "lib/api/macros.h"
#include "lib/store/diff/compare_private.h"
#include "lib/wire/buckets.h"

/* Buckets with at most this many items on average are listed; others are summed in finer parts. */
#define LISTED_MEAN       3
/* This replaces LISTED_MEAN where many items differ. */
#define LISTED_MEAN_DENSE 12
/* A bucket with more items than this is always summed. */
#define LISTED_MOST       32

struct turn {
    struct sl_compare *c;
    struct sl_buckets_writer asks; /* behind the items' records, at the end */
    uint32_t listed_mean;
    bool is_over;
    uint8_t bytes[SL_FRAME_BYTES_MAX];
};

static uint32_t room(const struct turn *t)
{
    return t->c->room_bytes - t->c->length_bytes;
}

/* Ends the turn; the ids from this one on are left for another exchange. */
static bool stop(struct turn *t, uint64_t id)
{
    t->is_over = true;
    if (id < t->c->first_id)
        id = t->c->first_id;
    t->c->covered_id = id == 0 ? 0 : id - 1; /* no item has id 0 */
    return false;
}

/* An item's word without the bits that are local to this node. */
static uint64_t word_of(const struct turn *t, const struct sl_item *item)
{
    return item->word & ~t->c->store->config.kind->local_bits;
}

/* Deleted items have no contents to compare: one node may keep a key that another has dropped. */
static uint16_t content_mark(const struct turn *t, const struct sl_item *item)
{
    const struct sl_store *store = t->c->store;
    if (!sl_kind_is_live(store->config.kind, word_of(t, item)))
        return 0;
    return sl_bucket_mark(sl_store_content_hash(store, item->slot), t->c->salt);
}

/* ---- describing a bucket ---- */

/* Lists a bucket's items. false: they are too many. */
static bool list(struct turn *t, uint32_t depth, uint32_t number, uint8_t *items, uint8_t *count)
{
    struct sl_store_range range;
    struct sl_item item;
    *count = 0;
    sl_compare_range(t->c, depth, number, &range);
    while (sl_store_range_next(&range, &item)) {
        if (*count == LISTED_MOST)
            return false;
        uint8_t *at = items + SL_BUCKET_ITEM_BYTES * (size_t)(*count)++;
        sl_be16_store(at, sl_bucket_mark(item.id, t->c->salt));
        sl_be64_store(at + 2, word_of(t, &item));
        sl_be16_store(at + 10, content_mark(t, &item));
    }
    return true;
}

/* Chooses parts with about one item each. If sums are stored, the parts are no finer than these. */
static uint8_t bucket_bits(const struct sl_compare *c, uint32_t depth, uint64_t mean)
{
    uint32_t stored = c->store->tree.depth, bits = 1;
    while (bits < SL_FINER_BITS && mean >> bits != 0)
        bits++;
    if (depth < stored && depth + bits > stored)
        bits = stored - depth;
    return (uint8_t)(depth + bits <= SL_BUCKETS_DEPTH_MAX ? bits : SL_BUCKETS_DEPTH_MAX - depth);
}

static bool add_sums(struct turn *t, struct sl_bucket *bucket)
{
    uint64_t sums[1 << SL_BUCKET_BITS_MAX];
    if (!sl_compare_sums(t->c, bucket->depth, bucket->number, bucket->count, sums))
        return false;
    uint8_t *at = sl_buckets_add(&t->asks, room(t), bucket);
    for (uint32_t i = 0; at != NULL && i < 1u << bucket->count; i++)
        sl_be16_store(at + 2 * (size_t)i, sl_bucket_mark(sums[i], t->c->salt));
    return at != NULL;
}

/* Writes what this store has in a bucket. false: no room. */
static bool describe(struct turn *t, uint32_t depth, uint32_t number)
{
    uint8_t items[LISTED_MOST * SL_BUCKET_ITEM_BYTES];
    struct sl_bucket bucket = {.depth = depth, .number = number, .form = SL_BUCKET_ITEMS};
    uint64_t all = t->c->live_count;
    bool is_listed = all >> depth <= t->listed_mean || depth == SL_BUCKETS_DEPTH_MAX;
    if (is_listed &&
        (list(t, depth, number, items, &bucket.count) || depth >= SL_BUCKETS_DEPTH_MAX)) {
        if (!sl_compare_spend(t->c, bucket.count))
            return false;
        uint8_t *at = sl_buckets_add(&t->asks, room(t), &bucket);
        if (at != NULL)
            memcpy(at, items, SL_BUCKET_ITEM_BYTES * (size_t)bucket.count);
        return at != NULL;
    }
    bucket.form = SL_BUCKET_SUMS;
    /* A bucket whose list was too long is crowded, whatever the mean says. */
    bucket.count = bucket_bits(t->c, depth, is_listed ? LISTED_MOST : all >> depth);
    return add_sums(t, &bucket);
}

/* ---- answering ---- */

static bool answer_sums(struct turn *t, const struct sl_bucket *b)
{
    uint64_t sums[1 << SL_BUCKET_BITS_MAX];
    uint32_t depth = b->depth + b->count;
    if (!sl_compare_sums(t->c, b->depth, b->number, b->count, sums))
        return stop(t, sl_bucket_first(b->depth, b->number));
    for (uint32_t i = 0; i < 1u << b->count; i++) {
        uint32_t part = (b->number << b->count) + i;
        if (sl_bucket_last(depth, part) < t->c->first_id ||
            sl_bucket_first(depth, part) > t->c->last_id ||
            sl_be16_load(b->bytes + 2 * (size_t)i) == sl_bucket_mark(sums[i], t->c->salt))
            continue;
        if (!describe(t, depth, part))
            return stop(t, sl_bucket_first(depth, part));
    }
    return true;
}

/* Writes an item's record, and keeps kept_bytes free. A record that fits no frame is skipped. */
static bool write_record(struct turn *t, const struct sl_item *item, uint32_t kept_bytes)
{
    struct sl_compare *c = t->c;
    uint32_t taken = c->length_bytes + t->asks.length_bytes;
    uint32_t bytes = 0;
    if (taken == 0)
        kept_bytes = 0;
    if (taken + kept_bytes < c->room_bytes)
        bytes = c->store->config.kind->write(c->store, item, c->self_id, c->now_ns,
                                             c->out + c->length_bytes,
                                             c->room_bytes - taken - kept_bytes);
    c->length_bytes += bytes;
    c->written += bytes != 0;
    c->left_out |= bytes == 0 && taken == 0;
    return bytes != 0 || taken == 0;
}

static int find_mark(const uint8_t *at, uint32_t count, uint32_t each_bytes, uint16_t mark)
{
    for (uint32_t i = 0; i < count; i++) {
        if (sl_be16_load(at + (size_t)each_bytes * i) == mark)
            return (int)i;
    }
    return -1;
}

static void want(struct turn *t, const struct sl_bucket *theirs, const bool *is_wanted)
{
    uint8_t marks[2 * SL_BUCKET_COUNT_MAX];
    struct sl_bucket bucket = *theirs;
    bucket.form = SL_BUCKET_WANTED;
    bucket.count = 0;
    for (uint32_t i = 0; i < theirs->count; i++) {
        if (is_wanted[i])
            memcpy(marks + 2 * (size_t)bucket.count++,
                   theirs->bytes + SL_BUCKET_ITEM_BYTES * (size_t)i, 2);
    }
    uint8_t *at = bucket.count == 0 ? NULL : sl_buckets_add(&t->asks, room(t), &bucket);
    if (at != NULL)
        memcpy(at, marks, 2 * (size_t)bucket.count);
}

/* Sends what is newer here, and asks for what is newer there. */
static bool answer_items(struct turn *t, const struct sl_bucket *b)
{
    const struct sl_kind *kind = t->c->store->config.kind;
    bool is_wanted[SL_BUCKET_COUNT_MAX];
    uint32_t kept = SL_BUCKETS_HEAD_BYTES + SL_BUCKET_HEAD_BYTES + 2u * b->count;
    struct sl_store_range range;
    struct sl_item item;
    if (t->asks.length_bytes + kept > room(t))
        return stop(t, sl_bucket_first(b->depth, b->number));
    for (uint32_t i = 0; i < b->count; i++)
        is_wanted[i] =
            sl_kind_is_live(kind, sl_be64_load(b->bytes + SL_BUCKET_ITEM_BYTES * (size_t)i + 2));
    sl_compare_range(t->c, b->depth, b->number, &range);
    while (!t->is_over && sl_store_range_next(&range, &item)) {
        int at = find_mark(b->bytes, b->count, SL_BUCKET_ITEM_BYTES,
                           sl_bucket_mark(item.id, t->c->salt));
        uint64_t mine = word_of(t, &item), theirs = 0;
        bool is_conflict = false;
        if (at >= 0) {
            const uint8_t *entry = b->bytes + SL_BUCKET_ITEM_BYTES * (size_t)at;
            theirs = sl_be64_load(entry + 2);
            /* The marks do not show which contents win, so the two sides exchange records. */
            is_conflict = theirs == mine && sl_be16_load(entry + 10) != content_mark(t, &item);
            is_wanted[at] = theirs > mine || is_conflict;
        }
        bool is_news =
            is_conflict || (mine > theirs && (at >= 0 || sl_kind_is_live(kind, item.word)));
        if (!sl_compare_spend(t->c, 1) || (is_news && !write_record(t, &item, kept)))
            stop(t, item.id);
    }
    want(t, b, is_wanted);
    return !t->is_over;
}

/* Items whose cold records are being prefetched. */
struct coming {
    struct sl_item all[8];
    uint32_t count;
};

static bool write_coming(struct turn *t, struct coming *coming)
{
    for (uint32_t i = 0; i < coming->count; i++) {
        if (!write_record(t, &coming->all[i], 0))
            return stop(t, coming->all[i].id);
    }
    coming->count = 0;
    return true;
}

static bool answer_wanted(struct turn *t, const struct sl_bucket *b)
{
    struct coming coming = {.count = 0};
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range(t->c, b->depth, b->number, &range);
    while (sl_store_range_next(&range, &item)) {
        if (!sl_compare_spend(t->c, 1))
            return write_coming(t, &coming) && stop(t, item.id);
        t->c->searched += b->count;
        if (find_mark(b->bytes, b->count, 2, sl_bucket_mark(item.id, t->c->salt)) < 0)
            continue;
        sl_store_prefetch_cold(t->c->store, item.slot);
        coming.all[coming.count++] = item;
        if (coming.count == SL_COUNT_OF(coming.all) && !write_coming(t, &coming))
            return false;
    }
    return write_coming(t, &coming);
}

static void begin(struct turn *t, struct sl_compare *c)
{
    t->c = c;
    t->asks = (struct sl_buckets_writer){.out = t->bytes};
    t->listed_mean = LISTED_MEAN;
    t->is_over = false;
    c->covered_id = c->last_id;
    c->live_count = __atomic_load_n(&c->store->totals.live_count, __ATOMIC_RELAXED);
}

static void end(struct turn *t)
{
    memcpy(t->c->out + t->c->length_bytes, t->bytes, t->asks.length_bytes);
    t->c->length_bytes += t->asks.length_bytes;
    t->c->asks_bytes = t->asks.length_bytes;
}

void sl_compare_buckets_ask(struct sl_compare *c, uint32_t depth, bool is_share_large)
{
    struct turn t;
    begin(&t, c);
    if (is_share_large)
        t.listed_mean = LISTED_MEAN_DENSE;
    while (is_share_large && c->live_count >> depth > LISTED_MEAN_DENSE)
        depth++;
    uint32_t last = depth == 0 ? 0 : sl_bucket_of(depth, c->last_id);
    for (uint32_t i = depth == 0 ? 0 : sl_bucket_of(depth, c->first_id);; i++) {
        if (!describe(&t, depth, i)) {
            stop(&t, sl_bucket_first(depth, i));
            break;
        }
        if (i == last)
            break;
    }
    end(&t);
}

void sl_compare_buckets_turn(struct sl_compare *c, const uint8_t *records, uint32_t bytes)
{
    static bool (*const answers[SL_BUCKET_FORMS])(struct turn *, const struct sl_bucket *) = {
        [SL_BUCKET_SUMS] = answer_sums,
        [SL_BUCKET_ITEMS] = answer_items,
        [SL_BUCKET_WANTED] = answer_wanted,
    };
    struct sl_record_cursor cursor = {records, records + bytes};
    struct sl_buckets buckets;
    struct sl_bucket bucket;
    struct turn t;
    begin(&t, c);
    while (!t.is_over && sl_buckets_next_record(&cursor, &buckets)) {
        while (!t.is_over && sl_buckets_next(&buckets, &bucket))
            (void)answers[bucket.form](&t, &bucket);
    }
    end(&t);
}
