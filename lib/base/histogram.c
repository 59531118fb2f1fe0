/* SPDX-License-Identifier: BSD-3-Clause */
/* Log-linear histogram; see lib/base/histogram.h. */
#include "lib/base/histogram.h"

#include <errno.h>
#include <math.h>

#include "lib/base/macros.h"

#define DIGITS_MAX     5
/* The range of the first bucket must fit in an int64_t. */
#define VALUE_BITS_MAX 62

/* Return log2 of half the number of slots per bucket that this decimal precision requires. */
static uint32_t calc_half_shift(uint32_t decimal_digits)
{
    static const uint8_t shift[DIGITS_MAX + 1] = {0, 4, 7, 10, 14, 17};
    return shift[decimal_digits];
}

static uint32_t calc_unit_shift(uint64_t lowest)
{
    return 63 - (uint32_t)__builtin_clzll(lowest);
}

int sl_histogram_config_check(const struct sl_histogram_config *config)
{
    if (config->lowest < 1 || config->highest > INT64_MAX || config->lowest > config->highest / 2 ||
        config->decimal_digits < 1 || config->decimal_digits > DIGITS_MAX)
        return -EINVAL;
    uint32_t bits = calc_unit_shift(config->lowest) + calc_half_shift(config->decimal_digits) + 1;
    return bits > VALUE_BITS_MAX ? -EINVAL : 0;
}

uint32_t sl_histogram_config_slots(const struct sl_histogram_config *config)
{
    uint32_t half_shift = calc_half_shift(config->decimal_digits);
    uint64_t untrackable = UINT64_C(2) << (half_shift + calc_unit_shift(config->lowest));
    uint32_t halves = 2;
    while (untrackable <= config->highest) {
        untrackable <<= 1; /* cannot overflow, because `highest` is below 2^63 */
        halves++;
    }
    return halves << half_shift;
}

size_t sl_histogram_bytes(const struct sl_histogram_config *config)
{
    struct sl_arena dry = sl_arena_for_sizing();
    sl_histogram_create(&dry, config);
    return dry.used_bytes;
}

struct sl_histogram *sl_histogram_create(struct sl_arena *arena,
                                         const struct sl_histogram_config *config)
{
    if (sl_histogram_config_check(config) != 0)
        return NULL;
    uint32_t slots = sl_histogram_config_slots(config);
    struct sl_histogram *h = sl_arena_alloc(arena, 1, sizeof(*h) + slots * sizeof(h->counts[0]));
    if (h == NULL)
        return NULL;
    h->config = *config;
    h->slots = slots;
    h->unit_shift = calc_unit_shift(config->lowest);
    h->half_shift = calc_half_shift(config->decimal_digits);
    h->bucket_base = 63 - h->unit_shift - h->half_shift;
    h->mask = ((UINT64_C(2) << h->half_shift) - 1) << h->unit_shift;
    return h;
}

/* log2 of the number of values that share a slot. */
static uint32_t slot_width_shift(const struct sl_histogram *h, uint32_t slot)
{
    uint32_t half = slot >> h->half_shift;
    return h->unit_shift + (half > 1 ? half - 1 : 0);
}

uint64_t sl_histogram_slot_low(const struct sl_histogram *h, uint32_t slot)
{
    uint32_t half_slots = UINT32_C(1) << h->half_shift;
    uint64_t step = slot < half_slots ? slot : (slot & (half_slots - 1)) + half_slots;
    return step << slot_width_shift(h, slot);
}

uint64_t sl_histogram_slot_high(const struct sl_histogram *h, uint32_t slot)
{
    return sl_histogram_slot_low(h, slot) + (UINT64_C(1) << slot_width_shift(h, slot)) - 1;
}

static double slot_midpoint(const struct sl_histogram *h, uint32_t slot)
{
    uint64_t half_width = (UINT64_C(1) << slot_width_shift(h, slot)) >> 1;
    return (double)(sl_histogram_slot_low(h, slot) + half_width);
}

void sl_histogram_merge(struct sl_histogram *into, const struct sl_histogram *from)
{
    for (uint32_t slot = 0; slot < from->slots; slot++) {
        const uint64_t count = sl_histogram_count(from, slot);
        if (count == 0)
            continue;
        const uint64_t value = sl_histogram_slot_high(from, slot), max = from->config.highest;
        sl_histogram_record_n(into, SL_MIN(value, max), count);
    }
    sl_histogram_add(&into->clamped, sl_histogram_clamped(from));
}

void sl_histogram_reset(struct sl_histogram *h)
{
    for (uint32_t slot = 0; slot < h->slots; slot++)
        __atomic_store_n(&h->counts[slot], 0, __ATOMIC_RELAXED);
    __atomic_store_n(&h->clamped, 0, __ATOMIC_RELAXED);
}

uint64_t sl_histogram_total(const struct sl_histogram *h)
{
    uint64_t total = 0;
    for (uint32_t slot = 0; slot < h->slots; slot++)
        total += sl_histogram_count(h, slot);
    return total;
}

uint64_t sl_histogram_clamped(const struct sl_histogram *h)
{
    return __atomic_load_n(&h->clamped, __ATOMIC_RELAXED);
}

uint64_t sl_histogram_max(const struct sl_histogram *h)
{
    for (uint32_t slot = h->slots; slot-- > 0;)
        if (sl_histogram_count(h, slot) > 0)
            return sl_histogram_slot_high(h, slot);
    return 0;
}

/* Use integer arithmetic, so that rounding never makes the sum decrease as values are added. */
uint64_t sl_histogram_sum(const struct sl_histogram *h)
{
    uint64_t sum = 0;
    for (uint32_t slot = 0; slot < h->slots; slot++)
        sum += sl_histogram_count(h, slot) * (uint64_t)slot_midpoint(h, slot);
    return sum;
}

void sl_histogram_cumulative_counts(const struct sl_histogram *h, const uint64_t *bounds,
                                    uint32_t count, uint64_t *up_to)
{
    uint64_t total = 0;
    uint32_t slot = 0;
    for (uint32_t i = 0; i < count; i++) {
        for (; slot < h->slots && sl_histogram_slot_high(h, slot) <= bounds[i]; slot++)
            total += sl_histogram_count(h, slot);
        up_to[i] = total;
    }
}

/*
 * Return the 1-based rank of the value at a percentile. Subtract one ULP before rounding up, so
 * that floating-point error does not push an exact rank, such as 0.999 * 1000, to the next one.
 */
static uint64_t percentile_to_rank(double percentile, uint64_t total)
{
    double rank = percentile / 100 * (double)total;
    rank = ceil(rank - (nextafter(rank, INFINITY) - rank));
    return rank >= 1 ? (uint64_t)rank : 1;
}

uint64_t sl_histogram_percentile(const struct sl_histogram *h, double percentile)
{
    double p = percentile > 0 ? fmin(percentile, 100) : 0;
    uint64_t rank = percentile_to_rank(p, sl_histogram_total(h)), seen = 0;
    for (uint32_t slot = 0; slot < h->slots; slot++) {
        seen += sl_histogram_count(h, slot);
        if (seen >= rank)
            return p > 0 ? sl_histogram_slot_high(h, slot) : sl_histogram_slot_low(h, slot);
    }
    return 0;
}
