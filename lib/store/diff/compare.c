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

/* Add a DIGESTS, ITEMS, or WANT record that was just written to the output and request lengths. */
static inline void commit_request(struct sl_compare *compare, uint32_t bytes)
{
    compare->length_bytes += bytes;
    compare->request_bytes += bytes;
}

static inline bool is_live(const struct sl_compare *compare, const struct sl_item *item)
{
    return sl_kind_is_live(compare->store->config.kind, item->word);
}

static inline uint32_t salted_item_hash(const struct sl_compare *compare,
                                        const struct sl_item *item)
{
    return sl_digest_hash(sl_store_item_hash(compare->store, item->id, item->word), compare->salt);
}

bool sl_compare_write_record(struct sl_compare *compare, const struct sl_item *item,
                             uint32_t capacity)
{
    const struct sl_kind *kind = compare->store->config.kind;
    uint32_t bytes = 0;
    if (kind->is_withheld != NULL && kind->is_withheld(compare->store, item))
        return true;
    if (compare->skip != 0) {
        compare->skip--;
        return true;
    }
    if (compare->length_bytes < capacity)
        bytes = kind->write(compare->store, item, compare->self_id, compare->now_ns,
                            compare->out + compare->length_bytes, capacity - compare->length_bytes);
    compare->length_bytes += bytes;
    compare->written += bytes != 0;
    compare->is_truncated |= bytes == 0;
    return bytes != 0;
}

/* ---- ITEMS and WANT: item-by-item comparison of small buckets ---- */

/*
 * Append the hashes of a bucket's live items or, if `live` is false, of its tombstones. Return
 * false if space or the work budget runs out.
 */
static bool list_items(struct sl_compare *compare, struct sl_digest *head, bool live, uint8_t *at,
                       const uint8_t *end)
{
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range_init(compare, head->depth, head->bucket, &range);
    at += 4 * (size_t)head->count;
    while (sl_store_range_next(&range, &item)) {
        if (is_live(compare, &item) != live)
            continue;
        if (end - at < 4 || head->count == SL_DIGEST_HASHES_MAX ||
            !sl_compare_charge_work(compare, 1))
            return false;
        sl_be32_store(at, salted_item_hash(compare, &item));
        at += 4;
        head->count++;
    }
    return true;
}

bool sl_compare_write_items(struct sl_compare *compare, uint32_t depth, uint32_t bucket)
{
    struct sl_digest head = {
        .type = SL_RECORD_ITEMS,
        .depth = (uint8_t)depth,
        .bucket = bucket,
    };
    uint8_t *out = compare->out + compare->length_bytes;
    const uint8_t *end = compare->out + compare->capacity;
    if (end - out < SL_DIGEST_HEAD_BYTES ||
        !list_items(compare, &head, true, out + SL_DIGEST_HEAD_BYTES, end))
        return false;
    head.live_count = (uint16_t)head.count;
    if (!list_items(compare, &head, false, out + SL_DIGEST_HEAD_BYTES, end))
        return false;
    commit_request(compare, sl_digest_write(out, (uint32_t)(end - out), &head));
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

/* Return the index of a hash in the peer's list, or digest->count if it is absent. */
static uint32_t find_hash(const struct peer_list *list, uint32_t hash)
{
    const struct sl_digest *digest = list->d;
    for (uint32_t i = list->next; i < digest->count; i++) {
        if (sl_digest_get_hash(digest, i) == hash)
            return i;
    }
    for (uint32_t i = 0; i < list->next && i < digest->count; i++) {
        if (sl_digest_get_hash(digest, i) == hash)
            return i;
    }
    return digest->count;
}

/* Write a local item's record if the peer needs it. Returns false if it does not fit. */
static bool compare_item(struct sl_compare *compare, struct peer_list *list,
                         const struct sl_item *item, uint32_t capacity)
{
    bool live = is_live(compare, item);
    uint32_t at = find_hash(list, salted_item_hash(compare, item));
    if (at == list->d->count) {
        list->lacks_live |= live;
        list->lacks_tombstone |= !live;
        return !live || sl_compare_write_record(compare, item, capacity);
    }
    bool listed_live = at < list->d->live_count;
    if (listed_live) {
        list->next = at + 1;
        list->reached = at + 1;
    }
    /*
     * The peer has a tombstone for this item. Leave it unmatched, so that write_want_record()
     * requests it.
     */
    if (live && !listed_live) {
        list->lacks_live = true;
        return true;
    }
    if (!live && listed_live && !sl_compare_write_record(compare, item, capacity))
        return false;
    list->matched[at] = 1;
    return true;
}

/*
 * Write a WANT record for the peer's unmatched items, and return whether one was written. The
 * peer's tombstones are requested only if this node may still consider one of them live.
 */
static bool write_want_record(struct sl_compare *compare, const struct peer_list *list, bool full)
{
    const struct sl_digest *digest = list->d;
    struct sl_digest head = {
        .type = SL_RECORD_WANT, .depth = digest->depth, .bucket = digest->bucket};
    uint8_t *out = compare->out + compare->length_bytes;
    uint32_t available = compare->capacity - compare->length_bytes;
    uint32_t limit = full ? list->reached : list->lacks_live ? digest->count : digest->live_count;
    for (uint32_t i = 0; i < limit; i++) {
        uint32_t at = SL_DIGEST_HEAD_BYTES + 4 * head.count;
        if (list->matched[i] || at + 4 > available)
            continue;
        sl_be32_store(out + at, sl_digest_get_hash(digest, i));
        head.count++;
    }
    if (head.count == 0)
        return false;
    commit_request(compare, sl_digest_write(out, available, &head));
    return true;
}

static void write_tombstones(struct sl_compare *compare, const struct peer_list *list)
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t written = 0;
    sl_compare_range_init(compare, list->d->depth, list->d->bucket, &range);
    while (written < TOMBSTONES_MAX && sl_store_range_next(&range, &item)) {
        if (is_live(compare, &item))
            continue;
        if (!sl_compare_charge_work(compare, 1))
            return;
        if (find_hash(list, salted_item_hash(compare, &item)) == list->d->count)
            written += sl_compare_write_record(compare, &item, compare->capacity);
    }
}

static void handle_items(struct sl_compare *compare, const struct sl_digest *digest)
{
    struct peer_list list = {.d = digest};
    struct sl_store_range range;
    struct sl_item item;
    bool full = false;
    /*
     * Reserve up to a quarter of the reply for a WANT record, so that this node can request the
     * peer's items as well as send its own.
     */
    uint32_t want_bytes = SL_DIGEST_HEAD_BYTES + 4 * digest->count;
    uint32_t quarter = (compare->capacity - compare->length_bytes) / 4;
    uint32_t available = compare->capacity - SL_MIN(want_bytes, quarter);
    sl_compare_range_init(compare, digest->depth, digest->bucket, &range);
    while (!full && sl_store_range_next(&range, &item)) {
        /* To guarantee progress, the first record may also use the reserved space. */
        uint32_t limit = compare->length_bytes == 0 ? compare->capacity : available;
        full = !sl_compare_charge_work(compare, 1) || !compare_item(compare, &list, &item, limit);
        if (full && item.id - 1 < compare->covered_id)
            compare->covered_id = item.id - 1;
    }
    bool wanted = write_want_record(compare, &list, full);
    if (wanted && !full && list.lacks_tombstone)
        write_tombstones(compare, &list);
}

static void handle_want_record(struct sl_compare *compare, const struct sl_digest *digest)
{
    struct peer_list list = {.d = digest};
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range_init(compare, digest->depth, digest->bucket, &range);
    while (sl_store_range_next(&range, &item) && sl_compare_charge_work(compare, 1)) {
        compare->searched += digest->count;
        if (find_hash(&list, salted_item_hash(compare, &item)) != digest->count &&
            !sl_compare_write_record(compare, &item, compare->capacity))
            return;
    }
}

/* ---- DIGESTS: comparison of large buckets by sub-bucket ---- */

bool sl_compare_write_digests(struct sl_compare *compare, uint32_t depth, uint32_t bucket,
                              uint32_t bits)
{
    uint64_t sums[1 << SL_DIGEST_BITS_MAX];
    struct sl_digest head = {
        .type = SL_RECORD_DIGESTS,
        .depth = (uint8_t)depth,
        .bits = (uint8_t)bits,
        .bucket = bucket,
        .count = 1u << bits,
    };
    uint8_t *out = compare->out + compare->length_bytes;
    if (compare->capacity - compare->length_bytes < SL_DIGEST_HEAD_BYTES + 4 * head.count ||
        !sl_compare_get_sums(compare, depth, bucket, bits, sums))
        return false;
    commit_request(compare, sl_digest_write(out, compare->capacity - compare->length_bytes, &head));
    for (uint32_t i = 0; i < head.count; i++)
        sl_be32_store(out + SL_DIGEST_HEAD_BYTES + 4 * (size_t)i,
                      sl_digest_hash(sums[i], compare->salt));
    return true;
}

static bool should_list_items(const struct sl_compare *compare, uint32_t depth)
{
    return (uint64_t)compare->live_count >> depth <= ITEMS_LISTED ||
           depth + SL_COMPARE_SPLIT_BITS > SL_DIGEST_DEPTH_MAX;
}

/*
 * Return log2 of the number of sub-buckets to split each differing bucket into. If hashing the
 * items of all `buckets` would exceed the work budget, stop at the deepest level whose sums are
 * cached.
 */
static uint32_t choose_split_bits(const struct sl_compare *compare, uint32_t depth,
                                  uint32_t buckets)
{
    uint32_t stored = compare->store->tree.depth;
    bool is_cheap = sl_store_has_cached_sums(compare->store, depth + SL_COMPARE_SPLIT_BITS) ||
                    (uint64_t)buckets * sl_compare_estimate_work(compare, depth) <= compare->work;
    return is_cheap || depth >= stored ? SL_COMPARE_SPLIT_BITS : stored - depth;
}

static bool write_next_level(struct sl_compare *compare, uint32_t depth, uint32_t bucket,
                             uint32_t bits)
{
    if (should_list_items(compare, depth) && sl_compare_write_items(compare, depth, bucket))
        return true;
    return depth + bits <= SL_DIGEST_DEPTH_MAX &&
           sl_compare_write_digests(compare, depth, bucket, bits);
}

/*
 * Write a bitmap of all differing sub-buckets, so that the peer can later request those that do not
 * fit in this frame.
 */
static void write_diff_bitmap(struct sl_compare *compare, const struct sl_digest *digest,
                              const uint8_t *map)
{
    struct sl_digest head = *digest;
    uint8_t *out = compare->out + compare->length_bytes;
    head.type = SL_RECORD_DIFFERS;
    uint32_t bytes = sl_digest_write(out, compare->capacity - compare->length_bytes, &head);
    if (bytes == 0)
        return;
    memcpy(out + SL_DIGEST_HEAD_BYTES, map, head.count / 8);
    compare->length_bytes += bytes;
}

static void handle_digests(struct sl_compare *compare, const struct sl_digest *digest)
{
    uint64_t sums[1 << SL_DIGEST_BITS_MAX];
    uint8_t map[(1 << SL_DIGEST_BITS_MAX) / 8] = {0};
    uint32_t depth = (uint32_t)digest->depth + digest->bits;
    uint32_t unequal = 0;
    if (!sl_compare_get_sums(compare, digest->depth, digest->bucket, digest->bits, sums))
        return;
    for (uint32_t i = 0; i < digest->count; i++) {
        if (sl_digest_hash(sums[i], compare->salt) == sl_digest_get_hash(digest, i))
            continue;
        map[i / 8] |= (uint8_t)(0x80 >> i % 8);
        unequal++;
    }
    uint32_t each_bytes =
        SL_DIGEST_HEAD_BYTES +
        4 * (should_list_items(compare, depth) ? ITEMS_LISTED : 1u << SL_COMPARE_SPLIT_BITS);
    if (digest->depth == 0 && digest->bits >= 3 &&
        unequal * each_bytes > compare->capacity - compare->length_bytes)
        write_diff_bitmap(compare, digest, map);
    uint32_t bits = choose_split_bits(compare, depth, unequal);
    for (uint32_t i = 0; i < digest->count; i++) {
        if ((map[i / 8] & 0x80 >> i % 8) != 0 &&
            !write_next_level(compare, depth, (digest->bucket << digest->bits) + i, bits))
            return;
    }
}

void sl_compare_build_reply(struct sl_compare *compare, const uint8_t *records, uint32_t bytes)
{
    struct sl_record_cursor cursor = {records, records + bytes};
    struct sl_digest digest;
    compare->covered_id = compare->last_id;
    while (sl_digest_next(&cursor, &digest)) {
        if (digest.type == SL_RECORD_DIGESTS)
            handle_digests(compare, &digest);
        else if (digest.type == SL_RECORD_ITEMS)
            handle_items(compare, &digest);
        else if (digest.type == SL_RECORD_WANT)
            handle_want_record(compare, &digest);
    }
}
