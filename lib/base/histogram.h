/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Histogram of 64-bit values with a fixed relative error. Its slots and results match the Java and
 * JavaScript versions of Gil Tene's HdrHistogram.
 *
 * Only counts are stored, so recording updates a single counter. The total, extremes, and
 * percentiles are derived from the counts.
 *
 * There is one writer, and any thread may read concurrently. For a consistent set of statistics,
 * merge into a private histogram and read that.
 *
 * A slot is 8 bytes. A range of 1 ns to 10 s needs 3,584 slots (28 KiB) for 2 significant digits,
 * or 25,600 (200 KiB) for 3.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

/* Range and precision. The caller chooses the unit. */
struct sl_histogram_config {
    uint64_t lowest; /* smallest value that is distinguished from 0; at least 1 */
    /*
     * Largest trackable value, from 2 * lowest to INT64_MAX. JavaScript readers support up to 2^53.
     */
    uint64_t highest;
    uint32_t decimal_digits; /* significant digits kept, 1 to 5 */
};

struct sl_histogram {
    uint64_t mask;    /* bits of a value that the first bucket resolves */
    uint64_t clamped; /* number of recorded values that exceeded `highest` */
    uint32_t slots;
    uint32_t bucket_base; /* bucket of a value = bucket_base - its leading zeros */
    uint32_t unit_shift;  /* log2 of `lowest`, rounded down */
    uint32_t half_shift;  /* log2 of half the slots of the first bucket */
    struct sl_histogram_config config;
    uint64_t counts[]; /* writer: the recording thread; read relaxed by any */
};

/* Return 0, or -EINVAL if a parameter is out of range. */
int sl_histogram_config_check(const struct sl_histogram_config *config);

/* Return the number of slots that a valid configuration needs. */
uint32_t sl_histogram_config_slots(const struct sl_histogram_config *config);

/* Return the arena bytes that sl_histogram_create() needs, or 0 for an invalid configuration. */
size_t sl_histogram_bytes(const struct sl_histogram_config *config);

/*
 * Create an empty histogram. Return NULL if the arena is too small or is only being sized, or if
 * the configuration is invalid.
 */
struct sl_histogram *sl_histogram_create(struct sl_arena *arena,
                                         const struct sl_histogram_config *config);

/* ---- writer ---- */

/* Return the slot index for `value`, which must not exceed config.highest. */
static inline uint32_t sl_histogram_slot(const struct sl_histogram *h, uint64_t value)
{
    uint32_t bucket = h->bucket_base - (uint32_t)__builtin_clzll(value | h->mask);
    return (bucket << h->half_shift) + (uint32_t)(value >> (bucket + h->unit_shift));
}

/* Add to a counter. No atomic read-modify-write is needed, because there is only one writer. */
static inline void sl_histogram_add(uint64_t *counter, uint64_t count)
{
    __atomic_store_n(counter, __atomic_load_n(counter, __ATOMIC_RELAXED) + count, __ATOMIC_RELAXED);
}

/* Records a value `count` times. A value above `highest` is recorded as `highest` and counted in
 * `clamped`: never dropped silently. */
static inline void sl_histogram_record_n(struct sl_histogram *h, uint64_t value, uint64_t count)
{
    if (__builtin_expect(value > h->config.highest, 0)) {
        value = h->config.highest;
        sl_histogram_add(&h->clamped, count);
    }
    sl_histogram_add(&h->counts[sl_histogram_slot(h, value)], count);
}

static inline void sl_histogram_record(struct sl_histogram *h, uint64_t value)
{
    sl_histogram_record_n(h, value, 1);
}

/*
 * Add the counts of `from`, which another thread may be writing. If the configurations differ, each
 * sample is recorded as the upper bound of its slot in `from`.
 */
void sl_histogram_merge(struct sl_histogram *into, const struct sl_histogram *from);

void sl_histogram_reset(struct sl_histogram *h);

/* ---- Readers: thread-safe, and O(slots) except for sl_histogram_clamped() ---- */

uint64_t
sl_histogram_total(const struct sl_histogram *h); /* values recorded, clamped ones included */
uint64_t sl_histogram_clamped(const struct sl_histogram *h); /* values that were above `highest` */

/* Return the upper bound of the highest nonempty slot, or 0 if the histogram is empty. */
uint64_t sl_histogram_max(const struct sl_histogram *h);

/* Estimates the sum of all values from the middle of each slot's range. */
uint64_t sl_histogram_sum(const struct sl_histogram *h);

/*
 * Return the upper bound of the slot at `percentile` (clamped to 0-100), or the lower bound for
 * percentile 0. Return 0 if the histogram is empty. Rounding follows the Java and JavaScript
 * versions; HdrHistogram_c may differ by one sample for small totals.
 */
uint64_t sl_histogram_percentile(const struct sl_histogram *h, double percentile);

/*
 * Store in up_to[i] the number of values <= bounds[i]. The bounds must be ascending. A slot that
 * straddles a bound counts as above it.
 */
void sl_histogram_cumulative_counts(const struct sl_histogram *h, const uint64_t *bounds,
                                    uint32_t count, uint64_t *up_to);

/* ---- slots, for encoders ---- */

static inline uint64_t sl_histogram_count(const struct sl_histogram *h, uint32_t slot)
{
    return __atomic_load_n(&h->counts[slot], __ATOMIC_RELAXED);
}

uint64_t sl_histogram_slot_low(const struct sl_histogram *h, uint32_t slot);
uint64_t sl_histogram_slot_high(const struct sl_histogram *h, uint32_t slot); /* inclusive */

__END_DECLS
