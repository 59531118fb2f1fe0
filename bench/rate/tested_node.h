/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The node under test: the daemon's own runtime with a full table, on a wire, its clock stopped so
 * that no timer fires while packets are counted. Each of its workers has frames of its own.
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
#include "ports/device/port.h"

__BEGIN_DECLS

/* ---- the wire ---- */

/* A wire of rings, over DPDK's ring driver, with a port at each end: the node's, and the far one,
 * which is the generator's. */
struct bench_wire_config {
    uint16_t queues;          /* queues at each end */
    uint32_t frames;          /* carried at once each way, per queue */
    struct rte_mempool *pool; /* the driver asks for one */
    const char *name;         /* no other wire has it */
};

struct bench_wire {
    struct sl_port port;     /* the node's end, started */
    struct sl_port far_port; /* the generator's end */
    struct rte_ring *to_node[SL_WORKERS_MAX];
    struct rte_ring *from_node[SL_WORKERS_MAX];
};

/* ---- the node ---- */

struct bench_node;

/* A worker and its generator. Owner: the worker's thread. */
struct bench_worker {
    struct bench_node *node;
    struct sl_worker *core;   /* the daemon's worker */
    struct rte_mempool *pool; /* holds the frames */
    struct bench_frames frames;
    struct bench_senders senders;          /* if frames are sealed */
    struct bench_keys baseline_keys;       /* the senders' keys, by their places */
    uint64_t records_filled, bytes_filled; /* records in the frames put onto the wire so far */
    uint64_t frames_filled;
    uint64_t drops; /* frames that a responder did not handle as it should have */
};

struct bench_node {
    struct bench_load load;
    const char
        *name; /* of its DPDK objects; a sealing node and one in the clear can exist at once */
    struct bench_members members;
    struct sl_config config;
    struct sl_net net;
    struct bench_sealing sealing; /* if frames are sealed */
    struct rte_mempool *packets;  /* what the engine sends */
    struct bench_wire wire;
    bench_sums_fn sums; /* used by the floor */
    struct sl_runtime runtime;
    struct bench_worker workers[SL_WORKERS_MAX];
    uint32_t bytes_per_member; /* the engine's whole memory divided by the members that it has room
                                  for */
    bool has_runtime;
};

/* MB of DPDK memory that a node for this load takes, with those in the places before it. */
uint32_t bench_node_memory_mb(const struct bench_load *load);

/* EAL must run. 0, or -1 after one line on stderr; destroy it in both cases. */
int bench_node_create(struct bench_node *node, const struct bench_load *load);
void bench_node_destroy(struct bench_node *node);

/* Prepares the worker's thread: RCU, spare input; the first also starts the engine. The thread must
   be the lcore that will run the worker. 0, or -1 after one line on stderr. */
int bench_worker_take(struct bench_worker *worker);
void bench_worker_leave(struct bench_worker *worker);

/* Puts frames onto the wire until it carries `count`. Frames are drawn anew if asked for, or if the
   node may see a frame only once. Returns how many it put. */
uint32_t bench_worker_fill(struct bench_worker *worker, uint32_t count, bool redraw);

/* Removes what the node sent. */
void bench_worker_drain(struct bench_worker *worker);

/* Packets that the node dropped or could not handle so far, for all reasons. */
uint64_t bench_node_drops(const struct bench_node *node);

/* A responder handles one burst, and returns its number of packets. */
typedef unsigned (*bench_responder_fn)(struct bench_worker *worker);

/* Returns one turn of the worker as the daemon runs it, with the engine only if the case needs
 * it. */
bench_responder_fn bench_responder_node(const struct bench_load *load);

/* The floor. It opens sealed frames, or verifies the checksums of clear ones. It frees frames that
 * ask nothing, and answers the rest by frames of an answer's size. It reads no records. */
unsigned bench_baseline(struct bench_worker *worker);

__END_DECLS
