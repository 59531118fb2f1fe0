/* SPDX-License-Identifier: BSD-3-Clause */
/* Anti-entropy comparison of member tables; see compare.h. */
#include <string.h>

#include "lib/store/diff/compare_private.h"

/*
 * A bucket with at most this many items on average is sent as ITEMS, which is smaller than the 16
 * digests of the next level.
 */
#define ITEMS_LISTED   4
/*
 * Maximum number of tombstones sent per bucket when the peer lists an unknown hash. That hash may
 * belong to an earlier incarnation of one of these members.
 */
#define TOMBSTONES_MAX 4

/* Account for a written record that expects a reply. */
static inline void commit_request(struct sl_compare *c, uint32_t bytes)
{
    c->length_bytes += bytes;
    c->request_bytes += bytes;
}

static inline bool is_live(const struct sl_compare *c, const struct sl_item *item)
{
    return sl_kind_is_live(c->store->config.kind, item->word);
}

static inline uint32_t salted_item_hash(const struct sl_compare *c, const struct sl_item *item)
{
    return sl_digest_hash(sl_store_item_hash(c->store, item->id, item->word), c->salt);
}

bool sl_compare_write_record(struct sl_compare *c, const struct sl_item *item, uint32_t capacity)
{
    const struct sl_kind *kind = c->store->config.kind;
    uint32_t bytes = 0;
    if (kind->is_withheld != NULL && kind->is_withheld(c->store, item))
        return true;
    if (c->skip != 0) {
        c->skip--;
        return true;
    }
    if (c->length_bytes < capacity)
        bytes = kind->write(c->store, item, c->self_id, c->now_ns, c->out + c->length_bytes,
                            capacity - c->length_bytes);
    c->length_bytes += bytes;
    c->written += bytes != 0;
    c->is_truncated |= bytes == 0;
    return bytes != 0;
}

/* ---- ITEMS and WANT: item-by-item comparison of small buckets ---- */

/*
 * Append the hashes of the live items or the tombstones. Returns false if the list is incomplete.
 */
static bool list_items(struct sl_compare *c, struct sl_digest *head, bool live, uint8_t *at,
                       const uint8_t *end)
{
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range_init(c, head->depth, head->bucket, &range);
    at += 4 * (size_t)head->count;
    while (sl_store_range_next(&range, &item)) {
        if (is_live(c, &item) != live)
            continue;
        if (end - at < 4 || head->count == SL_DIGEST_HASHES_MAX || !sl_compare_charge_work(c, 1))
            return false;
        sl_be32_store(at, salted_item_hash(c, &item));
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
    const uint8_t *end = c->out + c->capacity;
    if (end - out < SL_DIGEST_HEAD_BYTES ||
        !list_items(c, &head, true, out + SL_DIGEST_HEAD_BYTES, end))
        return false;
    head.live_count = (uint16_t)head.count;
    if (!list_items(c, &head, false, out + SL_DIGEST_HEAD_BYTES, end))
        return false;
    commit_request(c, sl_digest_write(out, (uint32_t)(end - out), &head));
    return true;
}

/* The peer's hash list and the result of matching the local store against it. */
struct peer_list {
    const struct sl_digest *d;
    uint8_t matched[SL_DIGEST_HASHES_MAX]; /* set for entries that need not be requested */
    uint32_t next;        /* index at which to start the next search; items are in ID order */
    bool lacks_live;      /* the peer lacks one of our live items, or has it as a tombstone */
    bool lacks_tombstone; /* a local tombstone is missing on the peer */
    uint32_t reached;     /* entries before this index have been compared */
};

/* Return the index of a hash in the peer's list, or d->count if it is absent. */
static uint32_t find_hash(const struct peer_list *l, uint32_t hash)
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

/* Write a local item's record if the peer needs it. Returns false if it does not fit. */
static bool compare_item(struct sl_compare *c, struct peer_list *l, const struct sl_item *item,
                         uint32_t capacity)
{
    bool live = is_live(c, item);
    uint32_t at = find_hash(l, salted_item_hash(c, item));
    if (at == l->d->count) {
        l->lacks_live |= live;
        l->lacks_tombstone |= !live;
        return !live || sl_compare_write_record(c, item, capacity);
    }
    bool listed_live = at < l->d->live_count;
    if (listed_live) {
        l->next = at + 1;
        l->reached = at + 1;
    }
    /*
     * The peer has a tombstone for this item. Leave it unmatched, so that write_want() requests it.
     */
    if (live && !listed_live) {
        l->lacks_live = true;
        return true;
    }
    if (!live && listed_live && !sl_compare_write_record(c, item, capacity))
        return false;
    l->matched[at] = 1;
    return true;
}

/*
 * Write a WANT record for the peer's unmatched items, and return whether one was written. The
 * peer's tombstones are requested only if this node may still consider one of them live.
 */
static bool write_want(struct sl_compare *c, const struct peer_list *l, bool full)
{
    const struct sl_digest *d = l->d;
    struct sl_digest head = {.type = SL_RECORD_WANT, .depth = d->depth, .bucket = d->bucket};
    uint8_t *out = c->out + c->length_bytes;
    uint32_t available = c->capacity - c->length_bytes;
    uint32_t limit = full ? l->reached : l->lacks_live ? d->count : d->live_count;
    for (uint32_t i = 0; i < limit; i++) {
        uint32_t at = SL_DIGEST_HEAD_BYTES + 4 * head.count;
        if (l->matched[i] || at + 4 > available)
            continue;
        sl_be32_store(out + at, sl_digest_at(d, i));
        head.count++;
    }
    if (head.count == 0)
        return false;
    commit_request(c, sl_digest_write(out, available, &head));
    return true;
}

static void write_tombstones(struct sl_compare *c, const struct peer_list *l)
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t written = 0;
    sl_compare_range_init(c, l->d->depth, l->d->bucket, &range);
    while (written < TOMBSTONES_MAX && sl_store_range_next(&range, &item)) {
        if (is_live(c, &item))
            continue;
        if (!sl_compare_charge_work(c, 1))
            return;
        if (find_hash(l, salted_item_hash(c, &item)) == l->d->count)
            written += sl_compare_write_record(c, &item, c->capacity);
    }
}

static void handle_items(struct sl_compare *c, const struct sl_digest *d)
{
    struct peer_list l = {.d = d};
    struct sl_store_range range;
    struct sl_item item;
    bool full = false;
    /*
     * Reserve up to a quarter of the reply for a WANT record, so that this node can request the
     * peer's items as well as send its own.
     */
    uint32_t want_bytes = SL_DIGEST_HEAD_BYTES + 4 * d->count;
    uint32_t quarter = (c->capacity - c->length_bytes) / 4;
    uint32_t available = c->capacity - (want_bytes < quarter ? want_bytes : quarter);
    sl_compare_range_init(c, d->depth, d->bucket, &range);
    while (!full && sl_store_range_next(&range, &item)) {
        /* To guarantee progress, the first record may also use the reserved space. */
        uint32_t limit = c->length_bytes == 0 ? c->capacity : available;
        full = !sl_compare_charge_work(c, 1) || !compare_item(c, &l, &item, limit);
        if (full && item.id - 1 < c->covered_id)
            c->covered_id = item.id - 1;
    }
    bool wanted = write_want(c, &l, full);
    if (wanted && !full && l.lacks_tombstone)
        write_tombstones(c, &l);
}

static void handle_want(struct sl_compare *c, const struct sl_digest *d)
{
    struct peer_list l = {.d = d};
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range_init(c, d->depth, d->bucket, &range);
    while (sl_store_range_next(&range, &item) && sl_compare_charge_work(c, 1)) {
        c->searched += d->count;
        if (find_hash(&l, salted_item_hash(c, &item)) != d->count &&
            !sl_compare_write_record(c, &item, c->capacity))
            return;
    }
}

/* ---- DIGESTS: comparison of large buckets by sub-bucket ---- */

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
    if (c->capacity - c->length_bytes < SL_DIGEST_HEAD_BYTES + 4 * head.count ||
        !sl_compare_get_sums(c, depth, bucket, bits, sums))
        return false;
    commit_request(c, sl_digest_write(out, c->capacity - c->length_bytes, &head));
    for (uint32_t i = 0; i < head.count; i++)
        sl_be32_store(out + SL_DIGEST_HEAD_BYTES + 4 * (size_t)i, sl_digest_hash(sums[i], c->salt));
    return true;
}

static bool should_list_items(const struct sl_compare *c, uint32_t depth)
{
    return (uint64_t)c->live_count >> depth <= ITEMS_LISTED ||
           depth + SL_COMPARE_SPLIT_BITS > SL_DIGEST_DEPTH_MAX;
}

/*
 * Return how many ID bits to descend. If hashing the items of all `buckets` would exceed the work
 * budget, stop at the deepest level whose sums are cached.
 */
static uint32_t choose_split_bits(const struct sl_compare *c, uint32_t depth, uint32_t buckets)
{
    uint32_t stored = c->store->tree.depth;
    bool is_cheap = sl_store_has_cached_sums(c->store, depth + SL_COMPARE_SPLIT_BITS) ||
                    (uint64_t)buckets * sl_compare_estimate_work(c, depth) <= c->work;
    return is_cheap || depth >= stored ? SL_COMPARE_SPLIT_BITS : stored - depth;
}

static bool write_next_level(struct sl_compare *c, uint32_t depth, uint32_t bucket, uint32_t bits)
{
    if (should_list_items(c, depth) && sl_compare_write_items(c, depth, bucket))
        return true;
    return depth + bits <= SL_DIGEST_DEPTH_MAX && sl_compare_write_digests(c, depth, bucket, bits);
}

/*
 * Write a bitmap of all differing sub-buckets, so that the peer can later request those that do not
 * fit in this frame.
 */
static void write_diff_bitmap(struct sl_compare *c, const struct sl_digest *d, const uint8_t *map)
{
    struct sl_digest head = *d;
    uint8_t *out = c->out + c->length_bytes;
    head.type = SL_RECORD_DIFFERS;
    uint32_t bytes = sl_digest_write(out, c->capacity - c->length_bytes, &head);
    if (bytes == 0)
        return;
    memcpy(out + SL_DIGEST_HEAD_BYTES, map, head.count / 8);
    c->length_bytes += bytes;
}

static void handle_digests(struct sl_compare *c, const struct sl_digest *d)
{
    uint64_t sums[1 << SL_DIGEST_BITS_MAX];
    uint8_t map[(1 << SL_DIGEST_BITS_MAX) / 8] = {0};
    uint32_t depth = (uint32_t)d->depth + d->bits;
    uint32_t unequal = 0;
    if (!sl_compare_get_sums(c, d->depth, d->bucket, d->bits, sums))
        return;
    for (uint32_t i = 0; i < d->count; i++) {
        if (sl_digest_hash(sums[i], c->salt) == sl_digest_at(d, i))
            continue;
        map[i / 8] |= (uint8_t)(0x80 >> i % 8);
        unequal++;
    }
    uint32_t each_bytes =
        SL_DIGEST_HEAD_BYTES +
        4 * (should_list_items(c, depth) ? ITEMS_LISTED : 1u << SL_COMPARE_SPLIT_BITS);
    if (d->depth == 0 && d->bits >= 3 && unequal * each_bytes > c->capacity - c->length_bytes)
        write_diff_bitmap(c, d, map);
    uint32_t bits = choose_split_bits(c, depth, unequal);
    for (uint32_t i = 0; i < d->count; i++) {
        if ((map[i / 8] & 0x80 >> i % 8) != 0 &&
            !write_next_level(c, depth, (d->bucket << d->bits) + i, bits))
            return;
    }
}

void sl_compare_build_reply(struct sl_compare *c, const uint8_t *records, uint32_t bytes)
{
    struct sl_record_cursor cursor = {records, records + bytes};
    struct sl_digest digest;
    c->covered_id = c->last_id;
    while (sl_digest_next(&cursor, &digest)) {
        if (digest.type == SL_RECORD_DIGESTS)
            handle_digests(c, &digest);
        else if (digest.type == SL_RECORD_ITEMS)
            handle_items(c, &digest);
        else if (digest.type == SL_RECORD_WANT)
            handle_want(c, &digest);
    }
}
