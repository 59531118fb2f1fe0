/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Decaying histogram of the propagation delay from originators to this node. Peers are chosen at
 * random, so its 99th percentile also estimates the time for an update to reach 99% of the members.
 * Not thread-safe.
 */
#include <stdint.h>

__BEGIN_DECLS

#define SL_DELAY_BUCKETS 192 /* log-linear, eight per doubling, from 64 us to an hour */

struct sl_delays {
    uint32_t weights[SL_DELAY_BUCKETS]; /* older delays weigh less */
    uint32_t sum;
    uint64_t halved_ns; /* when the weights were last halved */
};

void sl_delays_add_sample(struct sl_delays *delays, uint64_t now_ns, uint64_t delay_us);
/* Return the 99th percentile, or 0 if there are no samples. */
uint64_t sl_delays_p99_ns(const struct sl_delays *delays);

__END_DECLS
