/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Addresses of groups on the node's own port. The port answers ARP, neighbor discovery and echo
 * requests for one of them while this node's lease lasts. Any packet core. */
#include "lib/modules/lease/ownership.h"
#include "ports/net/net.h"

__BEGIN_DECLS

struct sl_served_address {
    struct sl_endpoint at; /* the port does not matter */
    /* End of the lease by CLOCK_BOOTTIME. The engine's core writes it; workers load it. */
    const uint64_t *until_ns;
};

/* Filled before workers start, then read-only. */
struct sl_served {
    uint32_t count;
    struct sl_served_address all[2 * SL_OWNER_GROUPS_MAX];
};

/* Takes a packet that sl_net_classify() has dropped as IP_NOT_LOCAL. Returns true if it has turned
 * the packet into an answer. */
bool sl_served_answer(const struct sl_served *served, const struct sl_net *net, struct rte_mbuf *m,
                      const struct sl_net_l3 *l3);

/* Writes the announcement of an address into an empty mbuf. */
void sl_served_announce(const struct sl_net *net, struct rte_mbuf *m, const struct sl_endpoint *at);

__END_DECLS
