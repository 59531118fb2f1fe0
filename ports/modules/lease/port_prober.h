/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Address probes (lib/failover/lease/address_probe.h) on a DPDK port. */
#include "lib/host/ownership.h"
#include "ports/modules/lease/probe_table.h"
#include "ports/packet_io/net/neighbor.h"

__BEGIN_DECLS

/* The addresses are added before the workers start. */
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

/* Return the first port whose subnet has one of the group's addresses, or `count` if none has. */
uint32_t sl_port_probers_find_port(const struct sl_port_prober *probers, uint32_t count,
                                   const struct sl_group_config *group);

/* Assign each group of an embedded node to its port (sl_port_probers_find_port()). */
void sl_port_probers_add_groups(struct sl_port_prober *probers, uint32_t count,
                                struct sl_engine *engine, const struct sl_failover_config *config);

/* Record what a received packet says about the probed addresses. Runs on any packet core. */
void sl_port_prober_inspect(struct sl_port_prober *prober, const struct rte_mbuf *m);

__END_DECLS
