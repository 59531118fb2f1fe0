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
    double usual; /* share of the packets that ended in the short way */
    double sum;
    double whole; /* the same load in the worker's own order, not metered */
    double read;  /* cost of reading the TSC, per stage; already subtracted */
};

/* In the worker's thread, after bench_worker_take(). 0, or -1 after one line on stderr. */
int bench_stage_meter(struct bench_worker *worker, uint32_t trial_ms,
                      struct bench_stage_costs *out);
