/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The values that the nodes exchange, in host byte order. One node, the reader, directs the
 * benchmark through replicated keys, so two hosts need no connection besides the one under test.
 * The others are its peers, numbered from 0. The first peers write, and all store and relay.
 */
#include <stdint.h>

/* The reader's progress, with 8 bytes per writer, must fit in one value. */
#define BENCH_PEERS_MAX 63

/* The reader subscribes to all keys, and its peers to the control keys. */
#define BENCH_PREFIX         "b/"
#define BENCH_UPDATE_PREFIX  BENCH_PREFIX "flows/"
#define BENCH_CONTROL_PREFIX BENCH_PREFIX "c/"

#define BENCH_REQUEST_KEY  BENCH_CONTROL_PREFIX "request"
#define BENCH_REPLY_KEY    BENCH_CONTROL_PREFIX "reply"
/* The highest bench_update::serial that the reader has consumed, for each writer. */
#define BENCH_PROGRESS_KEY BENCH_CONTROL_PREFIX "progress"

struct bench_update_key {
    char prefix[sizeof(BENCH_UPDATE_PREFIX) - 1];
    uint64_t index;
};

struct bench_update {
    uint64_t due_ns;  /* when the write was scheduled, on the writer's clock */
    uint64_t serial;  /* number of writes, including this one */
    uint64_t request; /* bench_request::number of the trial */
    uint64_t writer;  /* the number of the peer */
};

enum bench_request_type {
    BENCH_REQUEST_TIME,      /* only reply */
    BENCH_REQUEST_FILL,      /* wait for all members, and create all keys */
    BENCH_REQUEST_OVERWRITE, /* write random keys */
    BENCH_REQUEST_CHURN,     /* alternately close a random session and open a new one */
    BENCH_REQUEST_USAGE,     /* wait for the last trial's updates, and report its cost */
    BENCH_REQUEST_DIGEST,    /* summarize the local copy of all writers' keys */
    BENCH_REQUEST_EXIT,
};

struct bench_request {
    uint32_t number;
    uint32_t type; /* enum bench_request_type */
    uint32_t peers, writers;
    uint32_t trial_ms;
    uint32_t rate;       /* writes per second of all writers, or 0 for a closed loop */
    uint32_t window;     /* writes by which a closed loop may be ahead of the consumer, in total */
    uint32_t uses_queue; /* write from another thread than worker 0 */
};

struct bench_usage {
    uint64_t cpu_ns;     /* of all threads, without empty polls */
    uint64_t sent_bytes; /* Ethernet frames without the FCS */
};

struct bench_digest {
    uint64_t keys;
    uint64_t hash; /* of their writers, names, and values, in any order */
};

/* Follows the request's writes in the change log, but a repair can deliver it ahead of them. */
struct bench_reply {
    uint32_t number;
    uint32_t peer;
    uint64_t keys;               /* the peer's --keys */
    uint64_t now_ns;             /* the peer's clock */
    uint64_t accepted, rejected; /* a write is rejected with -EAGAIN, and then repeated */
    uint64_t last_serial;        /* of the trial's last update */
    struct bench_usage usage;
    struct bench_digest digest;
};
