/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The system's clocks as numbers. */
#include <stdint.h>
#include <time.h>

#include "lib/api/macros.h"

/* clock: CLOCK_REALTIME for times since 1970, CLOCK_MONOTONIC for spans, or any other. */
static inline uint64_t sl_time_ns(clockid_t clock)
{
    struct timespec t = {0, 0};
    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * SL_SECOND_NS + (uint64_t)t.tv_nsec;
}

/* The pause after work that took took_ns, so that such work takes 1 % of the time. It has a limit,
 * because the process or its machine may have stood still during the work. */
#define SL_CLOCK_REST_NS_MAX SL_SECOND_NS
static inline uint64_t sl_clock_rest_ns(uint64_t took_ns)
{
    return took_ns < SL_CLOCK_REST_NS_MAX / 100 ? 100 * took_ns : SL_CLOCK_REST_NS_MAX;
}
