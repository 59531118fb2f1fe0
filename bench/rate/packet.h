/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* `starling-bench packet`: how many packets the workers' code handles, compared with a bare
 * responder. */
#include <jansson.h>

#include "bench/rate/load.h"
#include "bench/rate/trial.h"
#include "lib/api/histogram.h"

#define BENCH_LATENCY_S 0.25 /* of the responder's time, in which latency is measured */

/* Result of one load. Rates are of all workers together. */
struct bench_packet_result {
    const struct bench_load *load;
    const struct bench_trials *trials;
    struct bench_closed closed;
    /* Rate offered to a worker while latency was measured: half of the node's rate (the floor gets
     * half of its own). */
    double latency_pps;
    double p50_ns, p99_ns, floor_p50_ns, floor_p99_ns;  /* medians over the slices */
    struct sl_histogram *latency_ns, *floor_latency_ns; /* from due to answered, of all slices */
    uint64_t disturbed;                                 /* disturbed bursts in the latency trials */
    json_t *search, *floor_search;                      /* of bench_search(); NULL: not searched */
    uint32_t bytes_per_member;
    bool hugepages;
};

json_t *bench_packet_json(const struct bench_packet_result *result);
void bench_packet_print(const struct bench_packet_result *result);

struct bench_packet_plan {
    struct bench_trials trials;
    bool search; /* for NDR and PDR */
};

/* Runs one load on a node of its own. EAL must run; the thread must be registered with RCU and
   offline. 0, or -1 after one line on stderr. The result refers to load and plan; the caller frees
   its histograms and searches in both cases. */
int bench_packet_measure(const struct bench_load *load, const struct bench_packet_plan *plan,
                         struct bench_packet_result *result);
