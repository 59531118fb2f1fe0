/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/replicate/busy_meter.h"

#include <sched.h>

/* A longer iteration did work that the node does not report, such as reclaiming memory. */
#define EMPTY_POLL_NS_MAX 2000
/* Only longer iterations are checked for preemption, because that takes a system call. */
#define PREEMPTION_NS_MIN 100000

/* Return how long the thread has not been running since the previous call. */
static uint64_t measure_preemption(struct bench_busy_meter *meter)
{
    const uint64_t before_ns = meter->off_cpu_ns, cpu_ns = sl_time_ns(CLOCK_THREAD_CPUTIME_ID);
    meter->now_ns = bench_now_ns();
    meter->off_cpu_ns = meter->now_ns - cpu_ns;
    return meter->off_cpu_ns - SL_MIN(before_ns, meter->off_cpu_ns);
}

struct bench_busy_meter bench_busy_meter_start(bool shares_cpu)
{
    struct bench_busy_meter meter = {.shares_cpu = shares_cpu,
                                     .start_cpu_ns = sl_time_ns(CLOCK_THREAD_CPUTIME_ID)};
    measure_preemption(&meter);
    return meter;
}

void bench_busy_meter_record(struct bench_busy_meter *meter, bool had_work)
{
    uint64_t from_ns = meter->now_ns;
    meter->now_ns = bench_now_ns();
    if (meter->now_ns > from_ns + PREEMPTION_NS_MIN)
        from_ns += measure_preemption(meter);
    if (meter->now_ns > from_ns + (had_work ? 0 : EMPTY_POLL_NS_MAX))
        meter->busy_ns += meter->now_ns - from_ns;
    if (!had_work && meter->shares_cpu) {
        sched_yield();
        measure_preemption(meter);
    }
}

uint64_t bench_busy_meter_idle_ns(const struct bench_busy_meter *meter)
{
    const uint64_t cpu_ns = sl_time_ns(CLOCK_THREAD_CPUTIME_ID) - meter->start_cpu_ns;
    return cpu_ns - SL_MIN(meter->busy_ns, cpu_ns);
}
