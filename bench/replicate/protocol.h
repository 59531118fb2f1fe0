/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The values that the two nodes exchange, in host byte order. The reader directs the benchmark
 * through replicated keys, so two hosts need no connection besides the one under test.
 */
#include <stdint.h>

/* Each node subscribes to the other's prefix. */
#define BENCH_READER_PREFIX "r/"
#define BENCH_WRITER_PREFIX "w/"

#define BENCH_REQUEST_KEY   BENCH_READER_PREFIX "request"
#define BENCH_PROGRESS_KEY  BENCH_READER_PREFIX "progress" /* the latest bench_update::serial */
#define BENCH_REPLY_KEY     BENCH_WRITER_PREFIX "reply"
#define BENCH_UPDATE_PREFIX BENCH_WRITER_PREFIX "flows/"

struct bench_update_key {
    char prefix[sizeof(BENCH_UPDATE_PREFIX) - 1];
    uint64_t index;
};

struct bench_update {
    uint64_t due_ns;  /* when the write was scheduled, on the writer's clock */
    uint64_t serial;  /* number of accepted writes, including this one */
    uint64_t request; /* bench_request::number of the trial */
    uint64_t padding;
};

enum bench_request_type {
    BENCH_REQUEST_TIME,      /* only reply */
    BENCH_REQUEST_FILL,      /* create all keys */
    BENCH_REQUEST_OVERWRITE, /* write random keys */
    BENCH_REQUEST_CHURN,     /* alternately delete the oldest key and create a new one */
    BENCH_REQUEST_USAGE,     /* report the cost of the last trial, including its backlog */
    BENCH_REQUEST_EXIT,
};

struct bench_request {
    uint32_t number;
    uint32_t type; /* enum bench_request_type */
    uint32_t trial_ms;
    uint32_t rate;       /* writes per second, or 0 for a closed loop */
    uint32_t window;     /* writes by which a closed loop may be ahead of the consumer */
    uint32_t uses_queue; /* write from another thread than worker 0 */
};

struct bench_usage {
    uint64_t cpu_ns;     /* of all threads, without empty polls */
    uint64_t sent_bytes; /* Ethernet frames without the FCS */
};

/* Follows the request's writes in the change log, so it also marks the end of a trial. */
struct bench_reply {
    uint32_t number;
    uint32_t keys;   /* the writer's --keys */
    uint64_t now_ns; /* the writer's clock */
    uint64_t accepted, rejected;
    struct bench_usage usage;
};
