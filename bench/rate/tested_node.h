/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The node under test: the daemon's runtime with a preloaded member table, on a ring PMD. Its clock
 * is stopped so that no timer fires during a measurement.
 */
#include <rte_mbuf.h>
#include <rte_mempool.h>
#include <rte_ring.h>

#include "bench/rate/emulated_members.h"
#include "bench/rate/frames.h"
#include "bench/rate/load.h"
#include "bench/rate/sealing.h"
#include "bench/rate/sums.h"
#include "dataplane/datapath/runtime.h"
#include "ports/packet_io/device/port.h"

__BEGIN_DECLS

/* ---- virtual link over the ring PMD ---- */

/* A virtual link between two ring PMD ports, one for the node and one for the generator. */
struct bench_wire_config {
    uint16_t queues;          /* queues at each end */
    uint32_t frames;          /* ring size for each queue and direction */
    struct rte_mempool *pool; /* required by RX queue setup */
    const char *name;         /* unique prefix for DPDK object names */
};

struct bench_wire {
    struct sl_port port;     /* the node's end, started */
    struct sl_port far_port; /* the generator's end */
    struct rte_ring *to_node[SL_WORKERS_MAX];
    struct rte_ring *from_node[SL_WORKERS_MAX];
};

/* ---- node under test ---- */

struct bench_node;

/* A worker and its frame generator, used only by the worker's thread. */
struct bench_worker {
    struct bench_node *node;
    struct sl_worker *core;   /* the daemon's worker */
    struct rte_mempool *pool; /* mempool whose mbufs hold the test frames */
    struct bench_frames frames;
    struct bench_senders senders;          /* unused if encryption is off */
    struct bench_keys baseline_keys;       /* sender keys for the baseline responder */
    uint64_t records_filled, bytes_filled; /* totals of the frames enqueued so far */
    uint64_t frames_filled;
    uint64_t drops; /* frames that the baseline responder dropped */
};

struct bench_node {
    struct bench_load load;
    const char *name; /* prefix for its DPDK objects; two nodes can coexist */
    struct bench_members members;
    struct sl_config config;
    struct sl_net net;
    struct bench_sealing sealing; /* unused if encryption is off */
    struct rte_mempool *packets;  /* TX pool of the engine */
    struct bench_wire wire;
    bench_sums_fn sums; /* checksum function of the baseline responder */
    struct sl_runtime runtime;
    struct bench_worker workers[SL_WORKERS_MAX];
    uint32_t bytes_per_member; /* engine memory divided by max_members */
    bool has_runtime;
};

/* Return the DPDK memory that this workload needs, in MB. */
uint32_t bench_node_memory_mb(const struct bench_load *load);

/* Requires EAL. Return 0, or -1 after printing an error. Destroy the node in either case. */
int bench_node_create(struct bench_node *node, const struct bench_load *load);
void bench_node_destroy(struct bench_node *node);

/*
 * Start the worker's receiver and generate its frames. Worker 0 also starts the engine. Call this
 * on the worker's lcore. Return 0 or -1.
 */
int bench_worker_start(struct bench_worker *worker);
void bench_worker_stop(struct bench_worker *worker);

/*
 * Enqueue up to `count` frames for the node, and return how many were enqueued. Their records are
 * regenerated if `redraw` is set or if they cannot be reused.
 */
uint32_t bench_worker_fill_rx_queue(struct bench_worker *worker, uint32_t count, bool redraw);

/* Free the packets that the node has sent. */
void bench_worker_drain_tx_queue(struct bench_worker *worker);

/* Return the sum of all workers' drop counters. */
uint64_t bench_node_count_drops(const struct bench_node *node);

/* A responder handles one burst, and returns its number of packets. */
typedef unsigned (*bench_responder_fn)(struct bench_worker *worker);

/*
 * Return a responder that runs one iteration of the daemon's worker loop. It includes the engine
 * only if the workload needs it.
 */
bench_responder_fn bench_node_select_responder(const struct bench_load *load);

/*
 * The baseline responder. It decrypts frames or verifies their checksums, frees gossip, and sends
 * canned replies to requests. It does not parse records.
 */
unsigned bench_baseline_respond(struct bench_worker *worker);

__END_DECLS
