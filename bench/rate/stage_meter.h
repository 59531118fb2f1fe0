/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node's work, cut into the stages that a packet passes. */
#include "bench/rate/tested_node.h"

enum bench_stage {
    BENCH_STAGE_RECEIVE,
    BENCH_STAGE_USUAL,
    BENCH_STAGE_PARSE,
    BENCH_STAGE_ADMIT,
    BENCH_STAGE_OPEN,
    BENCH_STAGE_LOOK_UP,
    BENCH_STAGE_ACT,
    BENCH_STAGE_SEAL,
    BENCH_STAGE_REPLY,
    BENCH_STAGE_TRANSMIT,
    BENCH_STAGE_FREE,
    BENCH_STAGE_MERGE,
    BENCH_STAGE_COUNT,
};

/* Cycles per packet, of all packets. */
struct bench_stage_costs {
    double cycles[BENCH_STAGE_COUNT];
    double usual; /* share of the packets that the fast path answered */
    double sum;
    double whole; /* cycles without the meter, in the worker's own order */
    double read;  /* cost of reading the TSC, per stage; already subtracted */
};

/* Call in the worker's thread, after bench_worker_take(). Returns 0, or -1 after one line on
 * stderr. */
int bench_stage_meter(struct bench_worker *worker, uint32_t trial_ms,
                      struct bench_stage_costs *out);
