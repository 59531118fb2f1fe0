/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Many members of a cluster behind one port, emulated to load a node that runs elsewhere: they ping
 * it, and answer its ARP requests for their addresses and its own PINGs. One thread. IPv4. */
#include "bench/rate/frames.h"
#include "lib/api/histogram.h"
#include "ports/device/port.h"

#define BENCH_EMULATOR_FRAMES 4095 /* prepared PINGs; more than can be in flight */

struct bench_emulator_config {
    const char *cluster, *target_name;
    uint8_t target[4];
    struct rte_ether_addr mac; /* the target's, if has_mac */
    bool has_mac;
    const struct bench_load *load; /* members, records, frame_bytes */
    struct sl_port_spec spec;
};

struct bench_emulator {
    struct bench_load load;
    struct bench_members members;
    struct sl_port port;
    struct sl_net target; /* the node's addresses */
    struct rte_mempool *sent_pool, *received_pool;
    struct bench_frames frames;
    struct sl_prng random;                   /* draws the pauses */
    uint64_t due_tsc[BENCH_EMULATOR_FRAMES]; /* when each frame in flight was due; else 0 */
    bool has_mac, is_open;
    uint64_t sent, answered, echoed; /* echoed: PINGs that came back as they were (macswap) */
    uint64_t refused;                /* PINGs for which the port had no room */
    uint64_t asked;                  /* PINGs from the node that were answered */
    struct sl_histogram *latency_ns; /* NULL: not kept */
};

struct bench_flow {
    double sent, answered; /* per second */
    uint64_t sent_frames, lost;
};

/* EAL must run. 0, or -1 after one line on stderr; close it in both cases. */
int bench_emulator_open(struct bench_emulator *e, const struct bench_emulator_config *config);
void bench_emulator_close(struct bench_emulator *e);

/* Sends ARP requests to the node until it answers, for at most `ms`. Returns 0, or -1 after one
 * line on stderr. */
int bench_emulator_resolve(struct bench_emulator *e, uint32_t ms);

/* When PINGs are sent; the first field that is not 0 counts. */
struct bench_pace {
    double pps;        /* PINGs per second */
    uint32_t pause_ms; /* one at a time, after a silence of half to one and a half times this */
    uint32_t window;   /* PINGs kept in flight */
};

/* Pings for `ms`. A PING without an answer after 50 ms counts as lost. */
struct bench_flow bench_emulator_ping(struct bench_emulator *e, const struct bench_pace *pace,
                                      uint32_t ms);
