/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Building and parsing of ARP messages (RFC 826). */
#include "ports/packet_io/net/neighbor_msg.h"
#include "ports/packet_io/net/net.h"

/* Build a request for `target` in an empty mbuf. If to_mac is NULL, it is a broadcast. */
void sl_arp_build_request(const struct sl_net *net, struct rte_mbuf *m, const uint8_t target[4],
                          const struct rte_ether_addr *to_mac);

/* Build an ARP probe for the node's own address in an empty mbuf (RFC 5227, section 2.1.1). */
void sl_arp_build_probe(const struct sl_net *net, struct rte_mbuf *m);

/* Parse an ARP packet that sl_net_classify() has validated. */
struct sl_neighbor_msg sl_arp_parse(const struct sl_net *net, const struct rte_mbuf *m,
                                    const struct sl_net_l3 *l3);

/* Convert a request for the node's address into a reply, in place. */
void sl_arp_build_reply(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_l3 *l3);
