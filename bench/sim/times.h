/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Durations of which a run prints percentiles. */
#include <stdint.h>

__BEGIN_DECLS

struct sim_times {
    uint64_t *all;
    uint32_t count, capacity;
};

void sim_times_add(struct sim_times *times, uint64_t took_ns);
/* Sorts the times. Returns 0 if there are none. */
uint64_t sim_times_percentile(struct sim_times *times, uint32_t percentile);
void sim_times_destroy(struct sim_times *times);

__END_DECLS
