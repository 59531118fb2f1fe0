/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/delays.h"

#include "lib/base/macros.h"

#define UNIT_US              64
#define STEPS_BITS           3
#define BUCKETS_PER_DOUBLING (1u << STEPS_BITS) /* buckets for each doubling */

/* Initial weight of a sample, so that it survives several halvings. */
#define WEIGHT 16

/*
 * Half-life of the histogram's weights. The short one applies while there are at least
 * ENOUGH_SAMPLES samples, and the long one otherwise.
 */
#define ENOUGH_SAMPLES     1024
#define SHORT_HALF_LIFE_NS (4 * SL_SECOND_NS)
#define LONG_HALF_LIFE_NS  (60 * SL_SECOND_NS)

static uint32_t bucket_index(uint64_t delay_us)
{
    const uint64_t units = delay_us / UNIT_US;
    if (units < BUCKETS_PER_DOUBLING)
        return (uint32_t)units;
    const uint32_t shift = 63 - (uint32_t)__builtin_clzll(units) - STEPS_BITS;
    const uint32_t bucket = shift * BUCKETS_PER_DOUBLING + (uint32_t)(units >> shift);
    return bucket < SL_DELAY_BUCKETS ? bucket : SL_DELAY_BUCKETS - 1;
}

static uint64_t bucket_min_us(uint32_t bucket)
{
    if (bucket < BUCKETS_PER_DOUBLING)
        return bucket * UNIT_US;
    return (uint64_t)(BUCKETS_PER_DOUBLING + bucket % BUCKETS_PER_DOUBLING) * UNIT_US
           << (bucket / BUCKETS_PER_DOUBLING - 1);
}

static void decay_weights(struct sl_delays *delays, uint64_t now_ns)
{
    const uint64_t period_ns =
        delays->sum >= ENOUGH_SAMPLES * WEIGHT ? SHORT_HALF_LIFE_NS : LONG_HALF_LIFE_NS;
    if (now_ns - delays->halved_ns < period_ns)
        return;
    const uint64_t halvings = (now_ns - delays->halved_ns) / period_ns;
    delays->halved_ns = now_ns;
    delays->sum = 0;
    for (uint32_t i = 0; i < SL_DELAY_BUCKETS; i++) {
        delays->weights[i] = halvings < 32 ? delays->weights[i] >> halvings : 0;
        delays->sum += delays->weights[i];
    }
}

void sl_delays_add_sample(struct sl_delays *delays, uint64_t now_ns, uint64_t delay_us)
{
    decay_weights(delays, now_ns);
    delays->weights[bucket_index(delay_us)] += WEIGHT;
    delays->sum += WEIGHT;
}

uint64_t sl_delays_p99_ns(const struct sl_delays *delays)
{
    uint64_t above = delays->sum / 100; /* weight that may lie above the result */
    for (uint32_t i = SL_DELAY_BUCKETS; i-- > 0;) {
        const uint32_t weight = delays->weights[i];
        if (weight > above)
            return (bucket_min_us(i + 1) -
                    (bucket_min_us(i + 1) - bucket_min_us(i)) * above / weight) *
                   1000;
        above -= weight;
    }
    return 0;
}
