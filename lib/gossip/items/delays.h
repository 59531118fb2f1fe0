/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How long the latest changes took from their owners to this node. Peers are random, so this node
 * is as often among the last to get a change as any other. The time within which it got 99 % of the
 * changes therefore estimates the time in which a change reaches 99 % of the members. Pure; one
 * thread.
 */
#include <stdint.h>

__BEGIN_DECLS

#define SL_DELAY_BUCKETS 192 /* eight for each doubling, from 64 us to an hour */

struct sl_delays {
    uint32_t weights[SL_DELAY_BUCKETS]; /* older delays weigh less */
    uint32_t sum;
    uint64_t halved_ns; /* when the weights were last halved */
};

void sl_delays_note(struct sl_delays *delays, uint64_t now_ns, uint64_t delay_us);
/* Returns the delay that 99 % did not exceed; 0: none was noted. */
uint64_t sl_delays_p99_ns(const struct sl_delays *delays);

__END_DECLS
