/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Open-loop trials on one core: frames come at a fixed rate, whether or not the last one is done.
 *
 * Time is the responder's own: a clock that runs while it works, and jumps to the next frame's
 * arrival when there is none. So the generator, on the same core, costs nothing. Frames that find
 * the receive ring full are lost. A frame's latency runs from when it was due to arrive until its
 * answer is handed over, so it includes the wait behind a slow burst (no coordinated omission). If
 * the kernel gave the CPU to another process during a burst, the burst's time is replaced by that
 * of the last undisturbed one and counted as disturbed: other processes must not change the rate.
 */
#include "bench/rate/tested_node.h"
#include "lib/api/histogram.h"

struct bench_paced {
    uint64_t offered; /* frames due */
    uint64_t lost;
    uint64_t disturbed; /* bursts */
};

/* Offers `pps` for `ms` of the responder's time. latency_ns may be NULL. The calling thread must
 * meet the conditions of bench_trial_run(), and the case must be one that receives. */
struct bench_paced bench_paced_run(struct bench_worker *worker, bench_responder_fn respond,
                                   double pps, uint32_t ms, struct sl_histogram *latency_ns);
