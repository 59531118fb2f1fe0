/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * VIP responder for the node's own port. It replies to ARP, neighbor solicitations, and ICMP echo
 * requests for a VIP while this node holds its lease. Runs on any packet core.
 */
#include "lib/host/ownership.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

struct sl_served_address {
    struct sl_endpoint at; /* the UDP port is ignored */
    /*
     * Lease expiry in CLOCK_BOOTTIME. Written by the engine thread and read atomically by workers.
     */
    const uint64_t *until_ns;
};

/* Filled before workers start, then read-only. */
struct sl_vip_responder {
    uint32_t count;
    struct sl_served_address all[2 * SL_GROUPS_MAX];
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
