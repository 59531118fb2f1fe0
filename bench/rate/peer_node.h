/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The node under test, reached by UDP on loopback. The thread that owns its worker only sends pings
 * meanwhile. */
#include "bench/rate/peer.h"
#include "bench/rate/tested_node.h"

#define BENCH_NODE_PEER_PORT 27949

struct bench_node_ping {
    uint8_t frame[BENCH_FRAME_MAX];
    uint32_t bytes;
    struct sl_endpoint from; /* the member that pings */
};

/* 0, or -1 after one line on stderr. */
int bench_node_peer_run(struct bench_node *node, const struct bench_node_ping *ping, int cpu,
                        uint32_t ms, struct bench_peer_figure *out);
