/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/round_trip.h"

#define Q16_ONE 65536u /* 1.0 in Q16 fixed point */

/* EWMA weight of 1/32, small enough that noise at 1% loss does not add retries. */
#define LOSS_SHIFT 5

/*
 * At 5% loss, the fast average is too low a fifth of the time, which causes most false suspicions.
 * A slow average provides a lower bound. Its cap limits the cost after a period of heavy loss to
 * one extra PING and one extra helper.
 */
#define SLOW_LOSS_SHIFT 8
#define SLOW_LOSS_MAX   (Q16_ONE / 8)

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
    uint64_t sample_ns = rtt_ns < max_ns ? rtt_ns : max_ns;
    trip->deviation_ns =
        trip->deviation_ns - trip->deviation_ns / 4 + abs_diff(trip->smoothed_ns, sample_ns) / 4;
    trip->smoothed_ns = trip->smoothed_ns - trip->smoothed_ns / 8 + sample_ns / 8;
    if (trip->smoothed_ns == 0)
        trip->smoothed_ns = 1;
}

static uint32_t update_ewma(uint32_t share, bool lost, uint32_t shift)
{
    return share - (share >> shift) + (lost ? Q16_ONE >> shift : 0);
}

static void add_loss_sample(struct sl_round_trip *trip, bool lost)
{
    const uint32_t slow = update_ewma(trip->lost_slow, lost, SLOW_LOSS_SHIFT);
    trip->lost = update_ewma(trip->lost, lost, LOSS_SHIFT);
    trip->lost_slow = slow < SLOW_LOSS_MAX ? slow : SLOW_LOSS_MAX;
}

static uint32_t expected_loss(const struct sl_round_trip *trip)
{
    return trip->lost > trip->lost_slow ? trip->lost : trip->lost_slow;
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
    return attempts_needed(expected_loss(trip), Q16_ONE / 4096, min, max);
}

uint32_t sl_round_trip_helpers_needed(const struct sl_round_trip *trip, uint32_t min, uint32_t max)
{
    /* A probe through a helper takes two round trips, and either may be lost. */
    uint32_t success_rate = Q16_ONE - expected_loss(trip);
    uint32_t loss = Q16_ONE - (uint32_t)((uint64_t)success_rate * success_rate >> 16);
    return attempts_needed(loss, Q16_ONE / 256, min, max);
}
