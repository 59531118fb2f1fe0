/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Helpers shared by compare.c and compare_buckets.c. */
#include "lib/store/diff/compare.h"

#define SL_COMPARE_SPLIT_BITS 4 /* a bucket splits into at most 2^4 sub-buckets per level */

/* Deduct `items` from the work budget. Returns false if the budget is insufficient. */
static inline bool sl_compare_charge_work(struct sl_compare *compare, uint32_t items)
{
    if (compare->work < items)
        return false;
    compare->work -= items;
    return true;
}

/* Initialize an iterator over the items of a bucket that are within first_id..last_id. */
static inline void sl_compare_range_init(const struct sl_compare *compare, uint32_t depth,
                                         uint32_t bucket, struct sl_store_range *range)
{
    uint64_t first = sl_bucket_first_id(depth, bucket), last = sl_bucket_last_id(depth, bucket);
    first = SL_MAX(first, compare->first_id);
    last = SL_MIN(last, compare->last_id);
    sl_store_range_begin(range, compare->store, first, last);
}

/*
 * Estimate the number of items to hash for a bucket without cached sums. Bucket sizes vary, so use
 * twice the average.
 */
static inline uint32_t sl_compare_estimate_work(const struct sl_compare *compare, uint32_t depth)
{
    return 2 * (uint32_t)((uint64_t)compare->live_count >> depth) + 1;
}

/* Compute the sums of a bucket's sub-buckets. Returns false if that exceeds the work budget. */
static inline bool sl_compare_get_sums(struct sl_compare *compare, uint32_t depth, uint32_t bucket,
                                       uint32_t bits, uint64_t *sums)
{
    if (!sl_store_has_cached_sums(compare->store, depth + bits) &&
        !sl_compare_charge_work(compare, sl_compare_estimate_work(compare, depth)))
        return false;
    sl_store_bucket_sums(compare->store, depth, bucket, bits, sums);
    return true;
}
