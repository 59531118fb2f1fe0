/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Closed-loop trials measure throughput with a full RX ring. The node and the baseline alternate in
 * short slices. Each sample times one ring of frames, excluding their preparation, and a trial
 * reports the median sample.
 *
 * Open-loop trials offer frames at a fixed rate on a virtual clock, which advances while the
 * responder works and skips ahead when it is idle. The generator can therefore share the core.
 * Frames that find the ring full are lost. Latency is measured from the scheduled arrival, which
 * avoids coordinated omission. A preempted burst is assigned the duration of the previous one and
 * counted as disturbed.
 */
#include "bench/rate/report.h"
#include "bench/rate/tested_node.h"
#include "lib/base/histogram.h"

__BEGIN_DECLS

struct bench_trials {
    uint32_t trial_ms;
    uint32_t repetitions; /* 1 to BENCH_TRIALS_MAX */
};

/* The responders, in the order in which they alternate. */
enum bench_side {
    BENCH_BASELINE,
    BENCH_CLEAR, /* a second node without encryption */
    BENCH_NODE,
    BENCH_SIDES
};

/*
 * Closed-loop results. `pps` is the rate of all workers together, per responder and trial, and
 * `ratio` is the node's rate divided by that responder's. The other fields cover all trials.
 */
struct bench_closed_loop_result {
    double pps[BENCH_SIDES][BENCH_TRIALS_MAX]; /* 0 if the responder was not measured */
    double ratio[BENCH_SIDES][BENCH_TRIALS_MAX];
    uint32_t trials;
    double records_per_frame, bytes_per_frame;
    uint64_t drops;                  /* frames dropped by any responder */
    uint64_t reasons[SL_DROP_COUNT]; /* the node's drops, by reason */
    uint64_t frames;                 /* frames handled by all responders */
    double predicted;                /* fraction of the PINGs that the fast path handled */
};

/*
 * Run the closed-loop trials. The calling thread acts as worker 0; it must be the main lcore,
 * registered with RCU and online. `clear` is an unencrypted node to compare with, or NULL. Return
 * 0, or -1 on failure.
 */
int bench_trial_run(struct bench_node *node, struct bench_node *clear,
                    const struct bench_trials *trials, struct bench_closed_loop_result *out);

/* ---- open loop ---- */

struct bench_open_loop_result {
    uint64_t offered; /* frames that were scheduled to arrive */
    uint64_t lost;
    double seconds;     /* virtual time until the last frame was handled */
    uint64_t disturbed; /* number of preempted bursts */
};

/*
 * Offer `pps` for `ms` of responder time. latency_ns may be NULL. The calling thread has the same
 * requirements as for bench_trial_run().
 */
struct bench_open_loop_result bench_open_loop_run(struct bench_worker *worker,
                                                  bench_responder_fn respond, double pps,
                                                  uint32_t ms, struct sl_histogram *latency_ns);

__END_DECLS
