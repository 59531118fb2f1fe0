/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* ICMP and ICMPv6 echo, and port unreachable errors. */
#include "lib/host/icmp_log.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

/* Turns an echo request into its reply in place (RFC 792, RFC 4443). */
void sl_net_echo_reply(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_rx *rx);

/* Write an echo request whose payload is `token` to an empty mbuf. */
void sl_net_echo_request(const struct sl_net *net, struct rte_mbuf *m, const struct sl_endpoint *to,
                         const struct rte_ether_addr *next_hop, uint64_t token);

/*
 * Add an SL_NET_ICMP packet to the log. Return false if it is neither an echo of `token` nor an
 * error about a gossip packet.
 */
bool sl_net_icmp_input(const struct sl_net *net, const struct rte_mbuf *m,
                       const struct sl_net_l3 *l3, uint64_t token, struct sl_icmp_log *log,
                       uint64_t now_ns);

__END_DECLS
