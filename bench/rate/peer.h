/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Responders to compare with, reached by UDP on loopback: a socket of the kernel's, and memberlist
 * nodes. Each runs on the last CPU that the process may use, like the node under test; the asking
 * thread runs on another CPU if there is one.
 */
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "bench/rate/sealing.h"
#include "bench/rate/tested_node.h"

__BEGIN_DECLS

struct bench_peer_figure {
    double acks_per_s;
    double cpu_ns_per_ack; /* the responder's CPU time */
};

/* ---- asking: a closed loop with a window of pings, all alike ---- */

struct bench_asker {
    int fd; /* connected */
    const uint8_t *ping;
    uint32_t ping_bytes;
    struct bench_senders *senders; /* not NULL: each ping is sealed anew, as one of `member` */
    uint32_t member;
};

/* The last CPU answers and the others send; a single CPU does both. Find the CPUs before the
 * process pins itself. */
struct bench_places {
    int cpu;
    cpu_set_t others;
};
struct bench_places bench_places_find(void);

/* Moves the calling thread. */
void bench_places_go_to_answer(const struct bench_places *places);
void bench_places_go_to_ask(const struct bench_places *places);

/* ---- a socket, recvmmsg() and sendmmsg() of up to 32, answering with a ready datagram ---- */

struct bench_kernel_peer;

struct bench_kernel_peer *bench_kernel_peer_start(int cpu, const uint8_t *ping, uint32_t ping_bytes,
                                                  uint32_t answer_bytes);
int bench_kernel_peer_run(struct bench_kernel_peer *peer, uint32_t ms,
                          struct bench_peer_figure *out);
void bench_kernel_peer_stop(struct bench_kernel_peer *peer);

/* ---- HashiCorp memberlist, in a process of its own ---- */

struct bench_memberlist_peer;

/* Returns NULL after one line on stderr about what is missing. is_sealed: use AES-128-GCM. */
struct bench_memberlist_peer *bench_memberlist_peer_start(int cpu, bool is_sealed);
int bench_memberlist_peer_run(struct bench_memberlist_peer *peer, uint32_t ms,
                              struct bench_peer_figure *out);
void bench_memberlist_peer_stop(struct bench_memberlist_peer *peer);

/* ---- the node under test, whose worker's own thread only sends pings meanwhile ---- */

#define BENCH_NODE_PEER_PORT 27949

struct bench_node_ping {
    uint8_t frame[BENCH_FRAME_MAX];
    uint32_t bytes;
    struct sl_endpoint from; /* the member that pings */
};

/* 0, or -1 after one line on stderr. */
int bench_node_peer_run(struct bench_node *node, const struct bench_node_ping *ping, int cpu,
                        uint32_t ms, struct bench_peer_figure *out);

__END_DECLS
