/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/round_trip.h"

#include "lib/base/macros.h"

#define Q16_ONE 65536u /* 1.0 in Q16 fixed point */

/* EWMA weight of 1/32, small enough that noise at 1% loss does not add retries. */
#define LOSS_SHIFT 5

static uint64_t abs_diff(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

void sl_round_trip_add_sample(struct sl_round_trip *trip, uint64_t rtt_ns)
{
    if (trip->smoothed_ns == 0) {
        trip->smoothed_ns = rtt_ns > 0 ? rtt_ns : 1;
        trip->deviation_ns = rtt_ns / 2;
        return;
    }
    uint64_t max_ns = 2 * sl_round_trip_timeout_ns(trip);
    uint64_t sample_ns = SL_MIN(rtt_ns, max_ns);
    trip->deviation_ns =
        trip->deviation_ns - trip->deviation_ns / 4 + abs_diff(trip->smoothed_ns, sample_ns) / 4;
    trip->smoothed_ns = trip->smoothed_ns - trip->smoothed_ns / 8 + sample_ns / 8;
    if (trip->smoothed_ns == 0)
        trip->smoothed_ns = 1;
}

static void add_loss_sample(struct sl_round_trip *trip, bool lost)
{
    trip->lost -= trip->lost >> LOSS_SHIFT;
    if (lost)
        trip->lost += Q16_ONE >> LOSS_SHIFT;
}

void sl_round_trip_update_loss(struct sl_round_trip *trip, uint32_t lost, uint32_t acked)
{
    for (uint32_t i = 0; i < lost; i++)
        add_loss_sample(trip, true);
    for (uint32_t i = 0; i < acked; i++)
        add_loss_sample(trip, false);
}

uint64_t sl_round_trip_timeout_ns(const struct sl_round_trip *trip)
{
    return trip->smoothed_ns + 4 * trip->deviation_ns;
}

/* Return the smallest n in [min, max] for which loss^n <= target, or else max. Both are Q16. */
static uint32_t attempts_needed(uint32_t loss, uint32_t target, uint32_t min, uint32_t max)
{
    uint64_t all_fail = Q16_ONE;
    uint32_t count = 0;
    while (count < max && (count < min || all_fail > target)) {
        all_fail = all_fail * loss >> 16;
        count++;
    }
    return count;
}

uint32_t sl_round_trip_tries_needed(const struct sl_round_trip *trip, uint32_t min, uint32_t max)
{
    return attempts_needed(trip->lost, Q16_ONE / 4096, min, max);
}

uint32_t sl_round_trip_helpers_needed(const struct sl_round_trip *trip, uint32_t min, uint32_t max)
{
    /* A probe through a helper takes two round trips, and either may be lost. */
    uint32_t success_rate = Q16_ONE - trip->lost;
    uint32_t loss = Q16_ONE - (uint32_t)((uint64_t)success_rate * success_rate >> 16);
    return attempts_needed(loss, Q16_ONE / 256, min, max);
}
