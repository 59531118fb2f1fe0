/* SPDX-License-Identifier: BSD-3-Clause */
/* Comparison of a bucket with few items, hash by hash: ITEMS and WANT. */
#include "lib/store/diff/compare_private.h"

/* Most gone items that are sent at once to a side that lists an unknown live hash. That hash may be
 * an earlier incarnation of one of them. */
#define GONE_WRITTEN_MAX 4

/* Appends the hashes of the live or of the gone items; false: not all of them. */
static bool list_items(struct sl_compare *c, struct sl_digest *head, bool live, uint8_t *at,
                       const uint8_t *end)
{
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range(c, head->depth, head->bucket, &range);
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
    sl_compare_range(c, l->d->depth, l->d->bucket, &range);
    while (written < GONE_WRITTEN_MAX && sl_store_range_next(&range, &item)) {
        if (sl_compare_is_live(c, &item))
            continue;
        if (!sl_compare_spend(c, 1))
            return;
        if (find_hash(l, sl_compare_hash(c, &item)) == l->d->count)
            written += sl_compare_write_record(c, &item, c->room_bytes);
    }
}

void sl_compare_answer_items(struct sl_compare *c, const struct sl_digest *d)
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

void sl_compare_answer_want(struct sl_compare *c, const struct sl_digest *d)
{
    struct listed l = {.d = d};
    struct sl_store_range range;
    struct sl_item item;
    sl_compare_range(c, d->depth, d->bucket, &range);
    while (sl_store_range_next(&range, &item) && sl_compare_spend(c, 1)) {
        if (find_hash(&l, sl_compare_hash(c, &item)) != d->count &&
            !sl_compare_write_record(c, &item, c->room_bytes))
            return;
    }
}
