/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The node that requests trials and consumes their updates. On failure, these functions print an
 * error and exit.
 */
#include "bench/replicate/replica.h"
#include "lib/base/histogram.h"

/* At `at_ns`, the writer's clock was ahead by `offset_ns`, give or take `error_ns`. */
struct bench_clock_sample {
    uint64_t at_ns;
    int64_t offset_ns;
    uint64_t error_ns;
};

struct bench_reader {
    /* Set by the caller. */
    struct bench_replica *replica;
    bool shares_clock; /* with the peers; false only for a single one */
    uint32_t writers, window;

    uint32_t request_number;
    uint32_t trial_number; /* of the request that started the latest trial */
    uint64_t delivered;
    uint64_t serials[BENCH_PEERS_MAX]; /* see BENCH_PROGRESS_KEY */
    uint64_t published_serials[BENCH_PEERS_MAX];
    bool is_report_due;
    struct sl_histogram *latency_ns; /* NULL outside of trials */
    struct bench_clock_sample first_clock, clock;
    double clock_drift; /* change of the offset per nanosecond */
};

struct bench_delivery {
    uint64_t accepted, rejected, delivered;
    uint64_t elapsed_ns;              /* from the request until all nodes have the last update */
    uint64_t clock_error_ns;          /* uncertainty of the latencies */
    struct bench_usage peers, reader; /* the peers' is their sum */
};

/* Wait for the peers, and have the writers create all keys. */
void bench_reader_prepare(struct bench_reader *reader);

/* Run a trial, and add to `latency_ns`. The request's number, node counts, and window are filled
 * in. */
struct bench_delivery bench_reader_run_trial(struct bench_reader *reader,
                                             struct bench_request request,
                                             struct sl_histogram *latency_ns);

/* Wait until all nodes have the same keys and values. Return the number of keys. */
uint64_t bench_reader_compare_copies(struct bench_reader *reader);

/* Restart this node. Return the time until it has a verified copy of the whole table again. */
uint64_t bench_reader_measure_refill(struct bench_reader *reader);

/* Tell the peers to exit. */
void bench_reader_finish(struct bench_reader *reader);
