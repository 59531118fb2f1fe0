/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/diff/compare.h"

#include <string.h>

#include "lib/wire/buckets.h"

/* Takes items off the budget of hashes. false: not enough is left. */
static inline bool sl_compare_spend(struct sl_compare *c, uint32_t items)
{
    if (c->work < items)
        return false;
    c->work -= items;
    return true;
}

/* Notes a written record that expects an answer. */
static inline void sl_compare_ask(struct sl_compare *c, uint32_t bytes)
{
    c->length_bytes += bytes;
    c->asks_bytes += bytes;
}

static inline bool sl_compare_is_live(const struct sl_compare *c, const struct sl_item *item)
{
    return sl_kind_is_live(c->store->config.kind, item->word);
}

static inline uint32_t sl_compare_hash(const struct sl_compare *c, const struct sl_item *item)
{
    return sl_digest_hash(sl_store_item_hash(c->store, item->id, item->word), c->salt);
}

/* ---- items ---- */

/* Comparison of a bucket with few items, hash by hash: ITEMS and WANT. */

/* Most gone items that are sent at once to a side that lists an unknown live hash. That hash may be
 * an earlier incarnation of one of them. */
#define GONE_WRITTEN_MAX 4

static void compare_range(const struct sl_compare *c, uint32_t depth, uint32_t bucket,
                          struct sl_store_range *range);

/* Appends the hashes of the live or of the gone items; false: not all of them. */
static bool list_items(struct sl_compare *c, struct sl_digest *head, bool live, uint8_t *at,
                       const uint8_t *end)
{
    struct sl_store_range range;
    struct sl_item item;
    compare_range(c, head->depth, head->bucket, &range);
    at += 4 * (size_t)head->count;
    while (sl_store_range_next(&range, &item)) {
        if (sl_compare_is_live(c, &item) != live)
            continue;
        if (end - at < 4 || head->count == SL_DIGEST_HASHES_MAX || !sl_compare_spend(c, 1))
            return false;
        sl_be32_store(at, sl_compare_hash(c, &item));
        at += 4;
        head->count++;
    }
    return true;
}

bool sl_compare_write_items(struct sl_compare *c, uint32_t depth, uint32_t bucket)
{
    struct sl_digest head = {
        .type = SL_RECORD_ITEMS,
        .depth = (uint8_t)depth,
        .bucket = bucket,
    };
    uint8_t *out = c->out + c->length_bytes;
    const uint8_t *end = c->out + c->room_bytes;
    if (end - out < SL_DIGEST_HEAD_BYTES ||
        !list_items(c, &head, true, out + SL_DIGEST_HEAD_BYTES, end))
        return false;
    head.live_count = (uint16_t)head.count;
    if (!list_items(c, &head, false, out + SL_DIGEST_HEAD_BYTES, end))
        return false;
    sl_compare_ask(c, sl_digest_write(out, (uint32_t)(end - out), &head));
    return true;
}

/* ---- answering ---- */

/* The other side's list, and how this store matches it. */
struct listed {
    const struct sl_digest *d;
    uint8_t matched[SL_DIGEST_HASHES_MAX]; /* 1: this store has the item, and no record need come */
    uint32_t next;    /* likeliest index of the next match: both lists are in order of ids */
    bool lacks_live;  /* the other side lacks a live item, or holds it as gone */
    bool lacks_gone;  /* the other side lacks a gone item */
    uint32_t reached; /* hashes before this index are of ids already compared */
};

/* The index of a hash; d->count if it is not listed. */
static uint32_t find_hash(const struct listed *l, uint32_t hash)
{
    const struct sl_digest *d = l->d;
    for (uint32_t i = l->next; i < d->count; i++) {
        if (sl_digest_at(d, i) == hash)
            return i;
    }
    for (uint32_t i = 0; i < l->next && i < d->count; i++) {
        if (sl_digest_at(d, i) == hash)
            return i;
    }
    return d->count;
}

/* false: no room for the item's record. */
static bool compare_item(struct sl_compare *c, struct listed *l, const struct sl_item *item,
                         uint32_t room_bytes)
{
    bool live = sl_compare_is_live(c, item);
    uint32_t at = find_hash(l, sl_compare_hash(c, item));
    if (at == l->d->count) {
        l->lacks_live |= live;
        l->lacks_gone |= !live;
        return !live || sl_compare_write_record(c, item, room_bytes);
    }
    bool listed_live = at < l->d->live_count;
    if (listed_live) {
        l->next = at + 1;
        l->reached = at + 1;
    }
    if (live && !listed_live) { /* gone on the other side: want() asks for its record */
        l->lacks_live = true;
        return true;
    }
    if (!live && listed_live && !sl_compare_write_record(c, item, room_bytes))
        return false;
    l->matched[at] = 1;
    return true;
}

/* Asks for the items of unmatched hashes. A gone item's record is useful only if this side may
 * hold that item as live. */
static bool want(struct sl_compare *c, const struct listed *l, bool full)
{
    const struct sl_digest *d = l->d;
    struct sl_digest head = {.type = SL_RECORD_WANT, .depth = d->depth, .bucket = d->bucket};
    uint8_t *out = c->out + c->length_bytes;
    uint32_t room = c->room_bytes - c->length_bytes;
    uint32_t limit = full ? l->reached : l->lacks_live ? d->count : d->live_count;
    for (uint32_t i = 0; i < limit; i++) {
        uint32_t at = SL_DIGEST_HEAD_BYTES + 4 * head.count;
        if (l->matched[i] || at + 4 > room)
            continue;
        sl_be32_store(out + at, sl_digest_at(d, i));
        head.count++;
    }
    if (head.count == 0)
        return false;
    sl_compare_ask(c, sl_digest_write(out, room, &head));
    return true;
}

static void write_gone(struct sl_compare *c, const struct listed *l)
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t written = 0;
    compare_range(c, l->d->depth, l->d->bucket, &range);
    while (written < GONE_WRITTEN_MAX && sl_store_range_next(&range, &item)) {
        if (sl_compare_is_live(c, &item))
            continue;
        if (!sl_compare_spend(c, 1))
            return;
        if (find_hash(l, sl_compare_hash(c, &item)) == l->d->count)
            written += sl_compare_write_record(c, &item, c->room_bytes);
    }
}

static void compare_answer_items(struct sl_compare *c, const struct sl_digest *d)
{
    struct listed l = {.d = d};
    struct sl_store_range range;
    struct sl_item item;
    bool full = false;
    /* Keeps up to a quarter of the room for WANT, so that both sides learn what they lack. */
    uint32_t kept = SL_DIGEST_HEAD_BYTES + 4 * d->count;
    uint32_t quarter = (c->room_bytes - c->length_bytes) / 4;
    uint32_t room = c->room_bytes - (kept < quarter ? kept : quarter);
    compare_range(c, d->depth, d->bucket, &range);
    while (!full && sl_store_range_next(&range, &item)) {
        /* the first record may take all the room, so that there is progress */
        uint32_t until = c->length_bytes == 0 ? c->room_bytes : room;
        full = !sl_compare_spend(c, 1) || !compare_item(c, &l, &item, until);
        if (full && item.id - 1 < c->covered_id)
            c->covered_id = item.id - 1;
    }
    bool wanted = want(c, &l, full);
    if (wanted && !full && l.lacks_gone)
        write_gone(c, &l);
}

static void answer_want(struct sl_compare *c, const struct sl_digest *d)
{
    struct listed l = {.d = d};
    struct sl_store_range range;
    struct sl_item item;
    compare_range(c, d->depth, d->bucket, &range);
    while (sl_store_range_next(&range, &item) && sl_compare_spend(c, 1)) {
        if (find_hash(&l, sl_compare_hash(c, &item)) != d->count &&
            !sl_compare_write_record(c, &item, c->room_bytes))
            return;
    }
}

/* ---- compare ---- */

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

/* Begins an iteration over the items of a bucket that lie in first_id..last_id. */
static void compare_range(const struct sl_compare *c, uint32_t depth, uint32_t bucket,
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

/* Sums of a bucket's parts. false: they are too much work. */
static bool compare_sums(struct sl_compare *c, uint32_t depth, uint32_t bucket, uint32_t bits,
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
        !compare_sums(c, depth, bucket, bits, sums))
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
    if (!compare_sums(c, d->depth, d->bucket, d->bits, sums))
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
            compare_answer_items(c, &digest);
        else if (digest.type == SL_RECORD_WANT)
            answer_want(c, &digest);
    }
}

/* ---- buckets ---- */

/*
 * Comparison of stores with a great many small items. Everything goes in the order of ids, and a
 * turn that has no room left says how far it came. So nothing is left out, however much differs.
 * Items are listed with their words. So only the newer one of two records is sent.
 */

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

/* ---- describing a bucket ---- */

/* Lists a bucket's items. false: they are too many. */
static bool list(struct turn *t, uint32_t depth, uint32_t number, uint8_t *items, uint8_t *count)
{
    struct sl_store_range range;
    struct sl_item item;
    *count = 0;
    compare_range(t->c, depth, number, &range);
    while (sl_store_range_next(&range, &item)) {
        if (*count == LISTED_MOST)
            return false;
        uint8_t *at = items + SL_BUCKET_ITEM_BYTES * (size_t)(*count)++;
        sl_be16_store(at, sl_bucket_mark(item.id, t->c->salt));
        sl_be64_store(at + 2, word_of(t, &item));
    }
    return true;
}

/* Chooses parts with about one item each. If sums are stored, the parts are no finer than these. */
static uint8_t bucket_bits(const struct sl_compare *c, uint32_t depth, uint64_t mean)
{
    uint32_t stored = c->store->tree.depth, bits = 1;
    while (bits < FINER_BITS && mean >> bits != 0)
        bits++;
    if (depth < stored && depth + bits > stored)
        bits = stored - depth;
    return (uint8_t)(depth + bits <= SL_BUCKETS_DEPTH_MAX ? bits : SL_BUCKETS_DEPTH_MAX - depth);
}

static bool add_sums(struct turn *t, struct sl_bucket *bucket)
{
    uint64_t sums[1 << SL_BUCKET_BITS_MAX];
    if (!compare_sums(t->c, bucket->depth, bucket->number, bucket->count, sums))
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
    if (!compare_sums(t->c, b->depth, b->number, b->count, sums))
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
        bytes = c->store->config.kind->write(c->store, item, c->self_id, c->out + c->length_bytes,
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

static void want_of_bucket(struct turn *t, const struct sl_bucket *theirs, const bool *is_wanted)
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
    compare_range(t->c, b->depth, b->number, &range);
    while (!t->is_over && sl_store_range_next(&range, &item)) {
        int at = find_mark(b->bytes, b->count, SL_BUCKET_ITEM_BYTES,
                           sl_bucket_mark(item.id, t->c->salt));
        uint64_t mine = word_of(t, &item), theirs = 0;
        if (at >= 0) {
            theirs = sl_be64_load(b->bytes + SL_BUCKET_ITEM_BYTES * (size_t)at + 2);
            is_wanted[at] = theirs > mine;
        }
        bool is_news = mine > theirs && (at >= 0 || sl_kind_is_live(kind, item.word));
        if (!sl_compare_spend(t->c, 1) || (is_news && !write_record(t, &item, kept)))
            stop(t, item.id);
    }
    want_of_bucket(t, b, is_wanted);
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
    compare_range(t->c, b->depth, b->number, &range);
    while (sl_store_range_next(&range, &item)) {
        if (!sl_compare_spend(t->c, 1))
            return write_coming(t, &coming) && stop(t, item.id);
        if (find_mark(b->bytes, b->count, 2, sl_bucket_mark(item.id, t->c->salt)) < 0)
            continue;
        sl_store_prefetch_cold(t->c->store, item.slot);
        coming.all[coming.count++] = item;
        if (coming.count == sizeof(coming.all) / sizeof(coming.all[0]) && !write_coming(t, &coming))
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

/* ---- lacking ---- */

bool sl_lacking_find(const struct sl_store *store, struct sl_note note, struct sl_table_item *out)
{
    struct sl_table_item items[SL_TABLE_READ_MOST];
    uint64_t first_id = (uint64_t)note.id_high << 32;
    uint32_t count =
        sl_table_read(&store->table, first_id == 0 ? 1 : first_id, first_id | UINT32_MAX, items);
    if (count > 0)
        *out = items[0];
    return count > 0;
}

/* Notes name recent versions. One that seems to lie more than a minute behind has probably wrapped
 * around, because the key was last written long ago. */
#define BEHIND_MOST 1024

/* Revisions of facts lie hours or years apart, so any different one may be later. */
static bool may_be_later(const struct sl_notes *notes, uint32_t i, uint64_t word)
{
    int16_t ahead = sl_note_ahead(notes->all[i], word);
    return notes->kind == SL_STORE_FACTS ? ahead != 0 : ahead > 0 || ahead < -BEHIND_MOST;
}

void sl_lacking_filter(const struct sl_store *store, struct sl_notes *notes)
{
    uint8_t kept = 0;
    for (uint32_t i = 0; i < notes->count; i++) {
        struct sl_table_item item;
        if (!sl_lacking_find(store, notes->all[i], &item) || may_be_later(notes, i, item.word))
            notes->all[kept++] = notes->all[i];
    }
    notes->count = kept;
}
