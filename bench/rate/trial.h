/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Closed-loop trials: how fast node and floor handle frames that always wait. They alternate in
 * short slices within each trial, on each worker. A sample is a round of all frames in flight, and
 * a trial's figure is the median of its samples, so a round in which the kernel ran another process
 * does not move it. Repairing frames is the generator's time and is not counted.
 *
 * Open-loop trials on one core: frames come at a fixed rate, whether or not the last one is done.
 * Time is the responder's own: a clock that runs while it works, and jumps to the next frame's
 * arrival when there is none. So the generator, on the same core, costs nothing. Frames that find
 * the receive ring full are lost. A frame's latency runs from when it was due to arrive until its
 * answer is handed over, so it includes the wait behind a slow burst (no coordinated omission). If
 * the kernel gave the CPU to another process during a burst, the burst's time is replaced by that
 * of the last undisturbed one and counted as disturbed: other processes must not change the rate.
 */
#include "bench/rate/report.h"
#include "bench/rate/tested_node.h"
#include "lib/api/histogram.h"

__BEGIN_DECLS

struct bench_trials {
    uint32_t trial_ms;
    uint32_t repetitions; /* 1 to BENCH_TRIALS_MAX */
};

/* The responders that take turns, in this order. */
enum bench_side {
    BENCH_BASELINE,
    BENCH_CLEAR, /* a second node, whose frames are in the clear */
    BENCH_NODE,
    BENCH_SIDES
};

/* Rates of all workers together, for each trial; then totals of all trials. A ratio is the node's
 * rate divided by that side's. */
struct bench_closed {
    double pps[BENCH_SIDES][BENCH_TRIALS_MAX]; /* 0: this side was not measured */
    double ratio[BENCH_SIDES][BENCH_TRIALS_MAX];
    uint32_t trials;
    double records_per_frame, bytes_per_frame;
    uint64_t drops;                  /* frames that node or floor did not handle */
    uint64_t reasons[SL_DROP_COUNT]; /* the node's drops */
    uint64_t frames;                 /* frames that node and floor handled */
    double predicted; /* share of the PINGs that the fast path answered; 0: no PINGs */
};

/* Worker 0 is the calling thread, which must be the main lcore, registered with RCU and online.
   `clear` may be NULL. 0, or -1 after one line on stderr. */
int bench_trial_run(struct bench_node *node, struct bench_node *clear,
                    const struct bench_trials *trials, struct bench_closed *out);

/* ---- open loop ---- */

struct bench_paced {
    uint64_t offered; /* frames due */
    uint64_t lost;
    double seconds;     /* until the last answer */
    uint64_t disturbed; /* bursts */
};

/* Offers `pps` for `ms` of the responder's time. latency_ns may be NULL. The calling thread must
 * meet the conditions of bench_trial_run(), and the case must be one that receives. */
struct bench_paced bench_paced_run(struct bench_worker *worker, bench_responder_fn respond,
                                   double pps, uint32_t ms, struct sl_histogram *latency_ns);

__END_DECLS
