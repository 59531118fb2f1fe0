/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What the comparisons of members (compare.c) and of other state (compare_buckets.c) share. */
#include "lib/store/diff/compare.h"

#define SL_FINER_BITS 4 /* the next level has up to 2^4 parts of a bucket */

/* Takes items off the budget of hashes. false: not enough is left. */
static inline bool sl_compare_spend(struct sl_compare *c, uint32_t items)
{
    if (c->work < items)
        return false;
    c->work -= items;
    return true;
}

/* Begins an iteration over the items of a bucket that lie in first_id..last_id. */
static inline void sl_compare_range(const struct sl_compare *c, uint32_t depth, uint32_t bucket,
                                    struct sl_store_range *range)
{
    uint64_t first = sl_bucket_first(depth, bucket), last = sl_bucket_last(depth, bucket);
    if (first < c->first_id)
        first = c->first_id;
    if (last > c->last_id)
        last = c->last_id;
    sl_store_range_begin(range, c->store, first, last);
}

/* Items that must be hashed for the parts of a bucket, if no sums of them are stored. Twice the
   mean, because buckets are not equally full. */
static inline uint32_t sl_compare_work(const struct sl_compare *c, uint32_t depth)
{
    return 2 * (uint32_t)((uint64_t)c->live_count >> depth) + 1;
}

/* Sums of a bucket's parts. false: they are too much work. */
static inline bool sl_compare_sums(struct sl_compare *c, uint32_t depth, uint32_t bucket,
                                   uint32_t bits, uint64_t *sums)
{
    if (!sl_store_keeps_sums(c->store, depth + bits) &&
        !sl_compare_spend(c, sl_compare_work(c, depth)))
        return false;
    sl_store_sums(c->store, depth, bucket, bits, sums);
    return true;
}
