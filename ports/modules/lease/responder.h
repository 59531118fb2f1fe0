/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * VIP responder for the node's own port. It replies to ARP, neighbor solicitations, and ICMP echo
 * requests for a VIP while this node holds its lease. Runs on any packet core.
 */
#include "ports/modules/lease/probe_table.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

struct sl_vip_responder {
    const struct sl_probe_table *addresses; /* a port probes for the VIPs that it serves */
    const uint64_t *until_ns;               /* the lease expiry of each group, in CLOCK_BOOTTIME */
};

/*
 * Handle a packet that sl_net_classify() rejected as IP_NOT_LOCAL. Return true if it was rewritten
 * into a reply.
 */
bool sl_vip_responder_reply(const struct sl_vip_responder *served, const struct sl_net *net,
                            struct rte_mbuf *m, const struct sl_net_l3 *l3);

/* Build a gratuitous ARP or unsolicited neighbor advertisement in an empty mbuf. */
void sl_vip_responder_announce(const struct sl_net *net, struct rte_mbuf *m,
                               const struct sl_endpoint *at);

__END_DECLS
