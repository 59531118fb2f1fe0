/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* System clock helpers. */
#include <stdint.h>
#include <time.h>

#include "lib/base/macros.h"

/* Read a clock in nanoseconds. */
static inline uint64_t sl_time_ns(clockid_t clock)
{
    struct timespec t = {0, 0};
    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * SL_SECOND_NS + (uint64_t)t.tv_nsec;
}

/* Upper limit on the duty cycle pause, because a stall may have inflated the measured work time. */
#define SL_DUTY_CYCLE_PAUSE_NS_MAX SL_SECOND_NS
/* Return the pause that limits work lasting took_ns to a 1% duty cycle. */
static inline uint64_t sl_duty_cycle_pause_ns(uint64_t took_ns)
{
    return took_ns < SL_DUTY_CYCLE_PAUSE_NS_MAX / 100 ? 100 * took_ns : SL_DUTY_CYCLE_PAUSE_NS_MAX;
}
