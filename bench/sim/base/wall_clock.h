/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "ports/os/clocks.h"

/** Return real (not simulated) time in milliseconds, from an arbitrary origin. */
static inline uint64_t sim_wall_ms(void)
{
    return sl_time_ns(CLOCK_MONOTONIC) / SL_MILLISECOND_NS;
}
