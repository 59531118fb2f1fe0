/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Address probes (lib/failover/lease/address_probe.h) on a DPDK port. */
#include "lib/host/ownership.h"
#include "ports/modules/lease/probe_table.h"
#include "ports/packet_io/net/neighbor.h"

__BEGIN_DECLS

/* Only the engine's thread adds and removes addresses. */
struct sl_port_prober {
    struct sl_net *net;
    struct sl_neighbor_host host;
    struct sl_probe_table table;
};

/* Bind a zeroed prober to a port. `host` sends from the engine's thread. */
void sl_port_prober_init(struct sl_port_prober *prober, struct sl_net *net,
                         struct sl_neighbor_host host);

/* Make the engine probe for an address of a group. All of a group's must be on the same port. */
void sl_port_prober_add(struct sl_port_prober *prober, struct sl_engine *engine, uint32_t group,
                        struct sl_endpoint at);

/*
 * Assign a group of an embedded node to the first port whose subnet has one of its addresses.
 * Return that port, or `count` if there is none.
 */
uint32_t sl_port_probers_add_group(struct sl_port_prober *probers, uint32_t count,
                                   struct sl_engine *engine, uint32_t index);

/* Record what a received packet says about the probed addresses. Runs on any packet core. */
void sl_port_prober_inspect(struct sl_port_prober *prober, const struct rte_mbuf *m);

/* Call sl_port_prober_inspect() if the port has ever had an address to probe. */
static inline void sl_port_prober_offer(const struct sl_net *net, const struct rte_mbuf *m)
{
    struct sl_port_prober *prober = __atomic_load_n(&net->prober, __ATOMIC_ACQUIRE);
    if (prober != NULL)
        sl_port_prober_inspect(prober, m);
}

__END_DECLS
