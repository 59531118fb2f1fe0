/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * ICMP between the nodes' kernels. A kernel runs while its node is running, stalled, or killed, but
 * not after `crash` or during `pause`, which affect the whole host.
 */
#include "bench/sim/network/packet.h"
#include "lib/base/rate_limiter.h"
#include "lib/host/icmp_log.h"

__BEGIN_DECLS

struct sim_node;

struct sim_kernel {
    bool outlives_process; /* the node is stalled or was killed */
    struct sl_icmp_log log;
    struct sl_rate_limiter *error_limiters; /* one per peer, allocated on demand */
};

/* The engine's callbacks, whose context is a struct sim_node. */
extern const struct sl_icmp_ops sim_icmp_ops;

/* Handle an ICMP packet, and free it. */
void sim_icmp_receive(struct sim_node *node, struct sim_packet *packet);
/* Answer a gossip packet for a stopped node with port unreachable, if its kernel would. */
void sim_icmp_refuse(struct sim_node *node, const struct sim_packet *packet);

__END_DECLS
