/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Responders on the loopback interface for `starling-bench compare`. Each runs on the last
 * available CPU, like the node under test. The client runs on another CPU if there is one.
 */
#include <sched.h>
#include <stdint.h>
#include <sys/types.h>

#include "bench/rate/sealing.h"
#include "bench/rate/tested_node.h"

__BEGIN_DECLS

struct bench_peer_result {
    double acks_per_s;
    double cpu_ns_per_ack; /* the responder's CPU time */
};

/* ---- client: sends identical PINGs in a closed loop ---- */

struct bench_client {
    int fd; /* connected UDP socket */
    const uint8_t *ping;
    uint32_t ping_bytes;
    struct bench_senders *senders; /* if not NULL, each PING is sealed as `member` */
    uint32_t member;
};

/* CPUs for the server and the client. Determine them before the process pins itself. */
struct bench_cpus {
    int cpu;
    cpu_set_t others;
};
struct bench_cpus bench_cpus_select(void);

/* Set the CPU affinity of the calling thread. */
void bench_pin_to_server_cpu(const struct bench_cpus *layout);
void bench_pin_to_client_cpus(const struct bench_cpus *layout);

/* ---- kernel UDP socket that sends a canned reply ---- */

struct bench_kernel_peer;

struct bench_kernel_peer *bench_kernel_peer_start(int cpu, const uint8_t *ping, uint32_t ping_bytes,
                                                  uint32_t reply_bytes);
int bench_kernel_peer_run(struct bench_kernel_peer *peer, uint32_t ms,
                          struct bench_peer_result *out);
void bench_kernel_peer_stop(struct bench_kernel_peer *peer);

/* ---- HashiCorp memberlist, in a process of its own ---- */

struct bench_memberlist_peer;

/* Start memberlist, optionally with AES-128-GCM. Return NULL if it is missing or fails to start. */
struct bench_memberlist_peer *bench_memberlist_peer_start(int cpu, bool is_sealed);
int bench_memberlist_peer_run(struct bench_memberlist_peer *peer, uint32_t ms,
                              struct bench_peer_result *out);
void bench_memberlist_peer_stop(struct bench_memberlist_peer *peer);

/* ---- the node under test, behind a kernel UDP socket ---- */

#define BENCH_NODE_PEER_PORT 27949

struct bench_node_ping {
    uint8_t frame[BENCH_FRAME_MAX];
    uint32_t bytes;
    struct sl_endpoint from; /* the member that pings */
};

/*
 * Measure the node for `ms`. Return 0, or -1 if setup failed or no reply arrived. Only a setup
 * failure prints an error.
 */
int bench_node_peer_run(struct bench_node *node, const struct bench_node_ping *ping, int cpu,
                        uint32_t ms, struct bench_peer_result *out);

__END_DECLS
