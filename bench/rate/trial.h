/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Closed-loop trials: how fast node and floor handle frames that always wait. They alternate in
 * short slices within each trial, on each worker. A sample is a round of all frames in flight, and
 * a trial's figure is the median of its samples, so a round in which the kernel ran another process
 * does not move it. Repairing frames is the generator's time and is not counted.
 */
#include "bench/rate/stats.h"
#include "bench/rate/tested_node.h"

struct bench_trials {
    uint32_t trial_ms;
    uint32_t repetitions; /* 1 to BENCH_TRIALS_MAX */
};

/* The responders that take turns, in this order. */
enum bench_side {
    BENCH_FLOOR,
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
    double records_per_frame;
    uint64_t drops;                  /* frames that node or floor did not handle */
    uint64_t reasons[SL_DROP_COUNT]; /* the node's drops */
    uint64_t frames;                 /* frames that node and floor handled */
    double usual; /* share of the PINGs that the fast path answered; 0: no PINGs */
};

/* Worker 0 is the calling thread, which must be the main lcore, registered with RCU and online.
   `clear` may be NULL. 0, or -1 after one line on stderr. */
int bench_trial_run(struct bench_node *node, struct bench_node *clear,
                    const struct bench_trials *trials, struct bench_closed *out);
