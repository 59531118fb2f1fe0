/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/rtt.h"

#include "lib/base/macros.h"
#include "lib/store/view/view_private.h"

/* An RTT is a 16-bit floating-point number of nanoseconds, which is accurate to 0.1%. */
#define MANTISSA_BITS 11
#define MANTISSA_MAX  ((1ull << MANTISSA_BITS) - 1)
#define EXPONENT_MAX  31

static uint16_t encode_rtt(uint64_t ns)
{
    uint32_t exponent = 0;
    for (ns = SL_MIN(ns, MANTISSA_MAX << EXPONENT_MAX); ns > MANTISSA_MAX; ns /= 2)
        exponent++;
    return (uint16_t)(exponent << MANTISSA_BITS | ns);
}

static uint64_t load_rtt_ns(const struct sl_view *view, uint32_t slot)
{
    const uint16_t rtt = __atomic_load_n(&view->rtts[slot], __ATOMIC_RELAXED);
    return (rtt & MANTISSA_MAX) << (rtt >> MANTISSA_BITS);
}

uint64_t sl_view_rtt_ns(const struct sl_view *view, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(view, id, &word);
    return slot != SL_SLOT_NONE && sl_word_is_live(word) ? load_rtt_ns(view, slot) : 0;
}

/*
 * A moving average with a weight of 1/4, because a member is probed only once per cycle. Queues and
 * pauses only add delay, so a much higher sample is clamped, and a much lower one starts over.
 */
void sl_view_add_rtt_sample(struct sl_view *view, uint64_t id, uint64_t sample_ns)
{
    const uint32_t slot = sl_view_find(view, id, NULL);
    if (slot == SL_SLOT_NONE || sample_ns == 0)
        return;
    const uint64_t old_ns = load_rtt_ns(view, slot);
    const bool starts_over = old_ns == 0 || sample_ns < old_ns / 2;
    const uint64_t ns = starts_over ? sample_ns : (3 * old_ns + SL_MIN(sample_ns, 4 * old_ns)) / 4;
    __atomic_store_n(&view->rtts[slot], encode_rtt(ns), __ATOMIC_RELAXED);
}
