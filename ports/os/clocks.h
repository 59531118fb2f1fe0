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
