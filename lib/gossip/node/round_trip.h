/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The path to one zone, as probes measured it: how long an answer takes (smoothed round trip and
 * its deviation, RFC 6298, section 2) and how many tries go unanswered. All in integers. Pure; one
 * thread.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_round_trip {
    uint64_t smoothed_ns; /* 0 = no answer yet */
    uint64_t deviation_ns;
    uint32_t lost;          /* share of unanswered tries, in 1/65536 */
    uint32_t lost_manifest; /* that share over a longer time, at most an eighth */
};

/* A try was answered after this long. A sample counts as at most twice the timeout, so that one
 * late answer of a paused member hardly changes the timeout, and a few samples suffice to learn
 * that a path became slow. */
void sl_round_trip_note(struct sl_round_trip *trip, uint64_t took_ns);

/* Counts the lost and the answered tries of a probe. */
void sl_round_trip_note_tries(struct sl_round_trip *trip, uint32_t lost, uint32_t answered);

/* Time after which an answer is late: smoothed + 4 deviations; 0: not known. */
uint64_t sl_round_trip_timeout_ns(const struct sl_round_trip *trip);

/* The first function returns a number of tries, from `least` to `most`. With it, fewer than one
 * probe in 4,096 of a running member needs helpers. The second returns a number of helpers. With
 * it, fewer than one in 256 of these probes fails. At a loss of 1 % three of each suffice. */
uint32_t sl_round_trip_tries(const struct sl_round_trip *trip, uint32_t least, uint32_t most);
uint32_t sl_round_trip_helpers(const struct sl_round_trip *trip, uint32_t least, uint32_t most);

__END_DECLS
