/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Measures the CPU time that a polling thread spends on work rather than on empty polls. */

#include "ports/os/clocks.h"

struct bench_busy_meter {
    bool shares_cpu;     /* yield after an empty poll, because another poller needs the CPU */
    uint64_t now_ns;     /* start of the current iteration */
    uint64_t off_cpu_ns; /* the clock minus the thread's CPU time, when both were last read */
    uint64_t start_cpu_ns, busy_ns;
};

/* Read a clock that NTP does not slew, so that its drift against another host's is constant. */
static inline uint64_t bench_now_ns(void)
{
    return sl_time_ns(CLOCK_MONOTONIC_RAW);
}

/* Start measuring the calling thread. */
struct bench_busy_meter bench_busy_meter_start(bool shares_cpu);

/* Account for one iteration of the polling loop. */
void bench_busy_meter_record(struct bench_busy_meter *meter, bool had_work);

/* Return the CPU time of all empty polls. */
uint64_t bench_busy_meter_idle_ns(const struct bench_busy_meter *meter);
