/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/round_trip.h"

#define ONE 65536u /* the whole, in shares of 1/65536 */

/* One try weighs 1/32 in the average, so the noise at 1 % loss does not cause further tries. */
#define LOSS_SHIFT 5

/* At 5 % loss that average is too low for a fifth of the time, and most false suspicions arise
 * then. A slower average is its floor. The floor asks for at most one more try and one more helper,
 * so it costs little after a heavy loss has ended. */
#define MANIFEST_SHIFT 8
#define MANIFEST_MAX   (ONE / 8)

static uint64_t distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

void sl_round_trip_note(struct sl_round_trip *trip, uint64_t took_ns)
{
    if (trip->smoothed_ns == 0) {
        trip->smoothed_ns = took_ns > 0 ? took_ns : 1;
        trip->deviation_ns = took_ns / 2;
        return;
    }
    uint64_t most_ns = 2 * sl_round_trip_timeout_ns(trip);
    uint64_t sample_ns = took_ns < most_ns ? took_ns : most_ns;
    trip->deviation_ns =
        trip->deviation_ns - trip->deviation_ns / 4 + distance(trip->smoothed_ns, sample_ns) / 4;
    trip->smoothed_ns = trip->smoothed_ns - trip->smoothed_ns / 8 + sample_ns / 8;
    if (trip->smoothed_ns == 0)
        trip->smoothed_ns = 1;
}

static uint32_t averaged(uint32_t share, bool lost, uint32_t shift)
{
    return share - (share >> shift) + (lost ? ONE >> shift : 0);
}

static void note_try(struct sl_round_trip *trip, bool lost)
{
    const uint32_t slow = averaged(trip->lost_manifest, lost, MANIFEST_SHIFT);
    trip->lost = averaged(trip->lost, lost, LOSS_SHIFT);
    trip->lost_manifest = slow < MANIFEST_MAX ? slow : MANIFEST_MAX;
}

static uint32_t expected_loss(const struct sl_round_trip *trip)
{
    return trip->lost > trip->lost_manifest ? trip->lost : trip->lost_manifest;
}

void sl_round_trip_note_tries(struct sl_round_trip *trip, uint32_t lost, uint32_t answered)
{
    for (uint32_t i = 0; i < lost; i++)
        note_try(trip, true);
    for (uint32_t i = 0; i < answered; i++)
        note_try(trip, false);
}

uint64_t sl_round_trip_timeout_ns(const struct sl_round_trip *trip)
{
    return trip->smoothed_ns + 4 * trip->deviation_ns;
}

/* The least number of tries (or helpers) of which all fail with a probability of at most `enough`,
 * if one fails with `fails`. */
static uint32_t count_needed(uint32_t fails, uint32_t enough, uint32_t least, uint32_t most)
{
    uint64_t all_fail = ONE;
    uint32_t count = 0;
    while (count < most && (count < least || all_fail > enough)) {
        all_fail = all_fail * fails >> 16;
        count++;
    }
    return count;
}

uint32_t sl_round_trip_tries(const struct sl_round_trip *trip, uint32_t least, uint32_t most)
{
    return count_needed(expected_loss(trip), ONE / 4096, least, most);
}

uint32_t sl_round_trip_helpers(const struct sl_round_trip *trip, uint32_t least, uint32_t most)
{
    /* A probe through a helper takes two round trips, and either may be lost. */
    uint32_t arrives = ONE - expected_loss(trip);
    uint32_t fails = ONE - (uint32_t)((uint64_t)arrives * arrives >> 16);
    return count_needed(fails, ONE / 256, least, most);
}
