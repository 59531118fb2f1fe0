/* SPDX-License-Identifier: BSD-3-Clause */
/* The comparison of members: DIGESTS, ITEMS and WANT, as compare.h describes them. */
#include <string.h>

#include "lib/store/diff/compare_private.h"

/* Buckets with at most this many items on average are listed as ITEMS: 4 hashes instead of the 16
 * of a finer level. */
#define ITEMS_LISTED     4
/* Most gone items that are sent at once to a side that lists an unknown live hash. That hash may be
 * an earlier incarnation of one of them. */
#define GONE_WRITTEN_MAX 4

/* Notes a written record that expects an answer. */
static inline void note_ask(struct sl_compare *c, uint32_t bytes)
{
    c->length_bytes += bytes;
    c->asks_bytes += bytes;
}

static inline bool is_live(const struct sl_compare *c, const struct sl_item *item)
{
    return sl_kind_is_live(c->store->config.kind, item->word);
}

static inline uint32_t hash_of(const struct sl_compare *c, const struct sl_item *item)
{
    return sl_digest_hash(sl_store_item_hash(c->store, item->id, item->word), c->salt);
}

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
        bytes = kind->write(c->store, item, c->self_id, c->now_ns, c->out + c->length_bytes,
                            room_bytes - c->length_bytes);
    c->length_bytes += bytes;
    c->written += bytes != 0;
    c->left_out |= bytes == 0;
    return bytes != 0;
}

/* ---- a bucket with few items is compared hash by hash: ITEMS and WANT ---- */

/* Appends the hashes of the live or of the gone items; false: not all of them. */
static bool list_items(struct sl_compare *c, struct sl_digest *head, bool live, uint8_t *at,
                       const uint8_t *end)
{
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range(c, head->depth, head->bucket, &range);
    at += 4 * (size_t)head->count;
    while (sl_store_range_next(&range, &item)) {
        if (is_live(c, &item) != live)
            continue;
        if (end - at < 4 || head->count == SL_DIGEST_HASHES_MAX || !sl_compare_spend(c, 1))
            return false;
        sl_be32_store(at, hash_of(c, &item));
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
    note_ask(c, sl_digest_write(out, (uint32_t)(end - out), &head));
    return true;
}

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
    bool live = is_live(c, item);
    uint32_t at = find_hash(l, hash_of(c, item));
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
    note_ask(c, sl_digest_write(out, room, &head));
    return true;
}

static void write_gone(struct sl_compare *c, const struct listed *l)
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t written = 0;
    sl_compare_range(c, l->d->depth, l->d->bucket, &range);
    while (written < GONE_WRITTEN_MAX && sl_store_range_next(&range, &item)) {
        if (is_live(c, &item))
            continue;
        if (!sl_compare_spend(c, 1))
            return;
        if (find_hash(l, hash_of(c, &item)) == l->d->count)
            written += sl_compare_write_record(c, &item, c->room_bytes);
    }
}

static void answer_items(struct sl_compare *c, const struct sl_digest *d)
{
    struct listed l = {.d = d};
    struct sl_store_range range;
    struct sl_item item;
    bool full = false;
    /* Keeps up to a quarter of the room for WANT, so that both sides learn what they lack. */
    uint32_t kept = SL_DIGEST_HEAD_BYTES + 4 * d->count;
    uint32_t quarter = (c->room_bytes - c->length_bytes) / 4;
    uint32_t room = c->room_bytes - (kept < quarter ? kept : quarter);
    sl_compare_range(c, d->depth, d->bucket, &range);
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
    sl_compare_range(c, d->depth, d->bucket, &range);
    while (sl_store_range_next(&range, &item) && sl_compare_spend(c, 1)) {
        c->searched += d->count;
        if (find_hash(&l, hash_of(c, &item)) != d->count &&
            !sl_compare_write_record(c, &item, c->room_bytes))
            return;
    }
}

/* ---- a larger bucket is compared part by part: DIGESTS ---- */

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
    note_ask(c, sl_digest_write(out, c->room_bytes - c->length_bytes, &head));
    for (uint32_t i = 0; i < head.count; i++)
        sl_be32_store(out + SL_DIGEST_HEAD_BYTES + 4 * (size_t)i, sl_digest_hash(sums[i], c->salt));
    return true;
}

static bool has_few(const struct sl_compare *c, uint32_t depth)
{
    return (uint64_t)c->live_count >> depth <= ITEMS_LISTED ||
           depth + SL_FINER_BITS > SL_DIGEST_DEPTH_MAX;
}

/* The next level for this many buckets. If reading all their items is too much work, it is the
   deepest stored one. */
static uint32_t finer_bits(const struct sl_compare *c, uint32_t depth, uint32_t buckets)
{
    uint32_t stored = c->store->tree.depth;
    bool is_cheap = sl_store_keeps_sums(c->store, depth + SL_FINER_BITS) ||
                    (uint64_t)buckets * sl_compare_work(c, depth) <= c->work;
    return is_cheap || depth >= stored ? SL_FINER_BITS : stored - depth;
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
        SL_DIGEST_HEAD_BYTES + 4 * (has_few(c, depth) ? ITEMS_LISTED : 1u << SL_FINER_BITS);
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
            answer_items(c, &digest);
        else if (digest.type == SL_RECORD_WANT)
            answer_want(c, &digest);
    }
}
