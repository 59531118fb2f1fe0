/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tracks one member whose clock differs from this node's (lib/host/clock_skew.h). A replayed frame
 * looks like a slow clock, so the result serves only for an alarm.
 */
#include "lib/host/clock_skew.h"

__BEGIN_DECLS

struct sl_input;

/* The engine writes these fields, and other threads load them atomically. */
struct sl_clock_skew_state {
    uint64_t sample;  /* the member's slot in the high half, and its offset in the low half */
    uint64_t seen_ns; /* time of its latest skewed timestamp, or 0 if no member is tracked */
};

/* Compare the timestamp of a frame that may have been queued for up to `delay_ns`. */
void sl_clock_skew_observe(struct sl_engine *e, const struct sl_input *input, uint64_t delay_ns);

__END_DECLS
