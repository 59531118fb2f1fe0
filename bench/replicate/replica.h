/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A node of `starling-bench replicate`, driven through the public API. A process has
 * only one. On failure, these functions print an error and exit.
 */
#include <sched.h>

#include "bench/replicate/busy_meter.h"
#include "bench/replicate/protocol.h"
#include "lib/crypto/sign/credential.h"
#include "lib/starling/dpdk.h"
#include "ports/os/files/key_file.h"
#include "ports/packet_io/device/port.h"

/* Packets, writes, or changes per call. */
#define BENCH_REPLICA_BURST    32
/* Time to wait for another node. It is long enough to start that node by hand. */
#define BENCH_PEER_TIMEOUT_S   60
/* Share of the store's capacity that a member's own keys occupy. A table's quota fits exactly. */
#define BENCH_STORE_PERCENT    70
/* The reader's index among the candidates for the table. */
#define BENCH_READER_CANDIDATE 1

/* The threads get the highest available CPUs, in this order. */
enum bench_thread { BENCH_THREAD_READER, BENCH_THREAD_WRITER, BENCH_THREAD_PRODUCER };

struct bench_memory {
    uint64_t reserved_bytes, resident_bytes;
};

struct bench_replica {
    /* Set by the caller. Opening fills in a UDP port of 0, and can clear `hugepages`. */
    enum bench_thread role;
    struct sl_port_spec spec;
    struct sl_endpoint address, seed;
    char cluster_keys[SL_KEY_FILE_BYTES];
    uint32_t keys; /* of all writers together */
    uint32_t nodes;
    uint32_t peer; /* this node's number, unless it is the reader */
    bool hugepages, signs, has_table, has_default_limits;
    char **argv;

    cpu_set_t cpus;                     /* the affinity with which the process started */
    char node_key[SL_CREDENTIAL_BYTES]; /* outlasts a restart, or the peer would reject it */
    struct sl_node *node;
    struct sl_subscription *subscription;       /* to the members' keys */
    struct sl_subscription *table_subscription; /* NULL except on the reader of a table */
    uint64_t sent_bytes;
    struct bench_memory base_memory;             /* of the process, before it had a node */
    struct bench_reply replies[BENCH_PEERS_MAX]; /* the latest one of each peer */

    int socket; /* libstarling only */

    struct sl_dpdk *dpdk; /* NULL with libstarling */
    struct sl_port port;
    struct rte_mempool *packets;
    struct bench_busy_meter meter;
};

/* Start the node, and subscribe to the keys of its role. `replica` is used until exit. */
void bench_replica_open(struct bench_replica *replica);

/* Destroy the node without leaving, as in a crash. Then start an empty one, which joins peer 0. */
void bench_replica_restart(struct bench_replica *replica);

/* Return the memory of the node and its subscription. Call this before a restart. */
struct bench_memory bench_replica_memory(const struct bench_replica *replica);

/* Pin the calling thread. With more than two nodes, the scheduler places it instead. */
void bench_replica_pin(const struct bench_replica *replica, enum bench_thread thread);

/* Return whether `thread` shares its CPU with another one if all of them run on this host. */
bool bench_replica_shares_cpu(const struct bench_replica *replica, enum bench_thread thread,
                              bool uses_queue);

typedef void (*bench_changes_fn)(void *context, const struct sl_change *changes, unsigned count);

/*
 * Run the node once, and pass all changes of its subscriptions to `handle`. A node on a socket can
 * sleep until `wake_ns`. Pass 0 if the caller has done work since the previous call.
 */
void bench_replica_poll(struct bench_replica *replica, uint64_t wake_ns, bench_changes_fn handle,
                        void *context);

/* Write a control key. Return false if the node has rejected it, so that the caller must retry. */
bool bench_replica_publish(struct bench_replica *replica, const char *name, const void *value,
                           size_t bytes);

/* If `change` sets the control key `name`, copy its value and return true. */
bool bench_change_read(const struct sl_change *change, const char *name, void *value, size_t bytes);

/* If `change` is a peer's reply, store it in `replies`. */
void bench_replica_read_reply(struct bench_replica *replica, const struct sl_change *change);

/* Return true if the first `peers` peers have replied to the request `number` or a later one. */
bool bench_replica_has_replies(const struct bench_replica *replica, uint32_t peers,
                               uint32_t number);

/* Summarize the local copy of all writers' keys. Meanwhile, poll with `handle` and `context`. */
struct bench_digest bench_replica_digest(struct bench_replica *replica, bench_changes_fn handle,
                                         void *context);

/* Start measuring. Pass the result to bench_replica_usage_since(). */
struct bench_usage bench_replica_usage_start(struct bench_replica *replica, bool uses_queue);
struct bench_usage bench_replica_usage_since(const struct bench_replica *replica,
                                             struct bench_usage start);

/* ---- Transports, for replica.c ---- */

void bench_replica_udp_open(struct bench_replica *replica);
void bench_replica_udp_create_node(struct bench_replica *replica, struct sl_node_options *options);
void bench_replica_udp_poll(struct bench_replica *replica, uint64_t wake_ns);

void bench_replica_dpdk_open(struct bench_replica *replica);
void bench_replica_dpdk_create_node(struct bench_replica *replica,
                                    const struct sl_node_options *options);
/* Return the memory that is allocated from EAL. */
uint64_t bench_replica_dpdk_heap_bytes(void);
/* Return true if the node had work. */
bool bench_replica_dpdk_poll(struct bench_replica *replica);
