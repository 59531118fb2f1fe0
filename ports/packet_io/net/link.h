/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Helpers that write Ethernet, VLAN, and IPv6 headers. */
#include <rte_ether.h>
#include <rte_ip.h>
#include <rte_mbuf.h>

#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

#define SL_ND_HOP_LIMIT 255 /* proves that the packet was not routed (RFC 4861, 6.1) */

/* Return the L2 header length: 18 with a VLAN tag, or 14 without. */
static inline uint16_t sl_link_header_bytes(const struct sl_net *net)
{
    return (uint16_t)(sizeof(struct rte_ether_hdr) +
                      (net->vlan_id ? sizeof(struct rte_vlan_hdr) : 0));
}

/* Return the VLAN TCI. The priority is the DSCP class selector, the usual default mapping. */
static inline rte_be16_t sl_link_vlan_tci(const struct sl_net *net)
{
    return rte_cpu_to_be_16((uint16_t)(net->vlan_id | (net->dscp >> 3) << 13));
}

static inline void sl_link_write_ether_header(const struct sl_net *net, uint8_t *frame,
                                              const struct rte_ether_addr *to, uint16_t ether_type)
{
    struct rte_ether_hdr *ether = (struct rte_ether_hdr *)frame;
    ether->dst_addr = *to;
    ether->src_addr = net->mac;
    ether->ether_type = rte_cpu_to_be_16(ether_type);
    if (net->vlan_id == 0)
        return;
    struct rte_vlan_hdr *tag = (struct rte_vlan_hdr *)(ether + 1);
    tag->eth_proto = ether->ether_type;
    tag->vlan_tci = sl_link_vlan_tci(net);
    ether->ether_type = rte_cpu_to_be_16(RTE_ETHER_TYPE_VLAN);
}

/*
 * Reinsert the VLAN tags that the NIC has stripped, which some VFs do unasked. Errors are ignored,
 * because a packet left untagged then fails the node's VLAN check.
 */
static inline void sl_link_reinsert_vlan_tags(const struct sl_net *net, struct rte_mbuf **packets,
                                              unsigned count)
{
    if (net->vlan_id == 0)
        return;
    for (unsigned i = 0; i < count; i++) {
        if ((packets[i]->ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) != 0)
            (void)rte_vlan_insert(&packets[i]);
    }
}

/* Writes all fields except the addresses. */
static inline void sl_link_write_ipv6_header(const struct sl_net *net, struct rte_ipv6_hdr *ip,
                                             uint8_t proto, uint16_t payload_bytes,
                                             uint8_t hop_limit)
{
    ip->vtc_flow = rte_cpu_to_be_32(6u << 28 | (uint32_t)net->dscp << 22);
    ip->payload_len = rte_cpu_to_be_16(payload_bytes);
    ip->proto = proto;
    ip->hop_limits = hop_limit;
}

/*
 * Clear the RX offload flags of an mbuf that is reused for TX. Keep the attachment flags, because
 * some drivers attach their own buffers and need them back.
 */
static inline void sl_link_clear_offloads(struct rte_mbuf *m)
{
    m->ol_flags &= RTE_MBUF_F_EXTERNAL | RTE_MBUF_F_INDIRECT;
}

/* Set the length of a single-segment mbuf and clear its offload flags. */
static inline void sl_link_set_length(struct rte_mbuf *m, uint16_t bytes)
{
    m->data_len = bytes;
    m->pkt_len = bytes;
    sl_link_clear_offloads(m);
}

__END_DECLS
