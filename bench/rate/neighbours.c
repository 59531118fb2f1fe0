/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/neighbours.h"

#include "bench/rate/emulated_members.h"
#include "lib/api/fast_neighbours.h"

#define INTERVAL_NS 10000000ull

const struct sl_near_config *bench_neighbours_config(uint32_t count)
{
    static struct sl_near_config near;
    static const struct bench_members unnamed; /* a name depends only on the member's number */
    near =
        (struct sl_near_config){.interval_ns = INTERVAL_NS, .multiplier = 3, .name_count = count};
    for (uint32_t i = 0; i < count; i++)
        bench_member_identity(&unnamed, i + 1, near.names[i]);
    return &near;
}
