/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Per-zone estimators for RTT (RFC 6298, section 2) and PING loss, in integer arithmetic. Not
 * thread-safe.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_round_trip {
    uint64_t smoothed_ns; /* SRTT, or 0 before the first sample */
    uint64_t deviation_ns;
    uint32_t lost; /* moving average of the loss rate, in Q16 */
};

/*
 * Add an RTT sample. Samples are clamped to twice the timeout, so one reply from a paused member
 * has little effect but a slower path is still learned within a few samples.
 */
void sl_round_trip_add_sample(struct sl_round_trip *trip, uint64_t rtt_ns);

/* Update the loss estimate with the PINGs of one probe. */
void sl_round_trip_update_loss(struct sl_round_trip *trip, uint32_t lost, uint32_t acked);

/* Return SRTT + 4 * RTTVAR, or 0 before the first sample. */
uint64_t sl_round_trip_timeout_ns(const struct sl_round_trip *trip);

/*
 * Return the number of direct PINGs or helpers to use, within [min, max]. At the estimated loss
 * rate, all direct PINGs to a live member fail at most once in 4,096 probes, and all helpers at
 * most once in 256, unless `max` limits the count. At 1% loss, three of each are enough.
 */
uint32_t sl_round_trip_tries_needed(const struct sl_round_trip *trip, uint32_t min, uint32_t max);
uint32_t sl_round_trip_helpers_needed(const struct sl_round_trip *trip, uint32_t min, uint32_t max);

__END_DECLS
