/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The node that requests trials and consumes their updates. On failure, these functions print an
 * error and exit.
 */
#include "bench/replicate/replica.h"
#include "lib/api/histogram.h"

/* At `at_ns`, the writer's clock was ahead by `offset_ns`, give or take `error_ns`. */
struct bench_clock_sample {
    uint64_t at_ns;
    int64_t offset_ns;
    uint64_t error_ns;
};

struct bench_reader {
    /* Set by the caller. */
    struct bench_replica *replica;
    bool shares_clock; /* with the writer */
    uint32_t window;

    uint32_t request_number;
    struct bench_reply reply; /* the latest one */
    uint64_t delivered, serial, published_serial;
    struct sl_histogram *latency_ns; /* NULL outside of trials */
    struct bench_clock_sample first_clock, clock;
    double clock_drift; /* change of the offset per nanosecond */
};

struct bench_delivery {
    uint64_t accepted, rejected, delivered;
    uint64_t elapsed_ns;     /* from the request until the last update has arrived */
    uint64_t clock_error_ns; /* uncertainty of the latencies */
    struct bench_usage writer, reader;
};

/* Wait for the writer, and have it create all keys. */
void bench_reader_prepare(struct bench_reader *reader);

/* Run a trial, and add to `latency_ns`. The request's number and window are filled in. */
struct bench_delivery bench_reader_run_trial(struct bench_reader *reader,
                                             struct bench_request request,
                                             struct sl_histogram *latency_ns);

/* Tell the writer to exit. */
void bench_reader_finish(struct bench_reader *reader);
