/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Prefilter for a node that shares a port with an application. It selects all packets for the
 * node's IP addresses or, if the addresses are shared too, only gossip and single-hop BFD control
 * packets. It runs on every packet that the application receives, so it leaves full validation to
 * sl_net_classify().
 */
#include <rte_arp.h>
#include <rte_branch_prediction.h>
#include <rte_udp.h>
#include <string.h>

#include "lib/modules/bfd/session.h"
#include "ports/packet_io/device/dpdk.h"
#include "ports/packet_io/net/link.h"
#include "ports/packet_io/net/nd.h"

__BEGIN_DECLS

/* Maximum bytes read after the L2 header: through the target of a neighbor solicitation. */
#define SL_NET_PREFILTER_BYTES (sizeof(struct rte_ipv6_hdr) + sizeof(struct sl_nd_message))

static inline bool sl_net_address_equal(const uint8_t *at, const uint8_t *address, size_t bytes)
{
    return memcmp(at, address, bytes) == 0;
}

/* Returns whether the UDP header at `l4` belongs to a gossip frame, or to the node's BFD. */
static inline bool sl_net_is_gossip_or_bfd(const struct sl_net *net, uint8_t protocol,
                                           const void *l4, uint32_t bytes)
{
    const struct rte_udp_hdr *udp = (const struct rte_udp_hdr *)l4;
    return protocol == IPPROTO_UDP && bytes >= sizeof(*udp) &&
           ((uint16_t)(rte_be_to_cpu_16(udp->dst_port) - net->udp_port) < net->udp_ports ||
            (net->accepts_bfd && udp->dst_port == RTE_BE16(SL_BFD_PORT)));
}

/* On a shared address, fragments and packets with IP options go to the application. */
static inline bool sl_net_is_my_ipv4(const struct sl_net *net, const uint8_t *l3, uint32_t bytes)
{
    const struct rte_ipv4_hdr *ip = (const struct rte_ipv4_hdr *)l3;
    if (likely(!sl_net_address_equal((const uint8_t *)&ip->dst_addr, net->v4.address, 4)) ||
        !net->v4.set)
        return false;
    return !net->shares_address ||
           (ip->version_ihl == RTE_IPV4_VHL_DEF &&
            (ip->fragment_offset & RTE_BE16(RTE_IPV4_HDR_MF_FLAG | RTE_IPV4_HDR_OFFSET_MASK)) ==
                0 &&
            sl_net_is_gossip_or_bfd(net, ip->next_proto_id, ip + 1, bytes - (uint32_t)sizeof(*ip)));
}

static inline bool sl_net_is_my_ipv6(const struct sl_net *net, const uint8_t *l3, uint32_t bytes)
{
    const struct rte_ipv6_hdr *ip = (const struct rte_ipv6_hdr *)l3;
    const struct sl_nd_message *nd = (const struct sl_nd_message *)(ip + 1);
    if (!net->v6.set || bytes < sizeof(*ip))
        return false;
    if (sl_net_address_equal(sl_ipv6_destination(ip), net->v6.address, 16))
        return !net->shares_address ||
               sl_net_is_gossip_or_bfd(net, ip->proto, ip + 1, bytes - (uint32_t)sizeof(*ip));
    return unlikely(sl_ipv6_destination(ip)[0] == 0xff) && !net->shares_address &&
           bytes >= SL_NET_PREFILTER_BYTES && ip->proto == IPPROTO_ICMPV6 &&
           nd->type == SL_ND_SOLICITATION && sl_net_address_equal(nd->target, net->v6.address, 16);
}

/* Match ARP packets whose sender or target is the node's address. */
static inline bool sl_net_is_my_arp(const struct sl_net *net, const uint8_t *l3, uint32_t bytes)
{
    const struct rte_arp_hdr *arp = (const struct rte_arp_hdr *)l3;
    return net->v4.set && !net->shares_address && bytes >= sizeof(*arp) &&
           (sl_net_address_equal((const uint8_t *)&arp->arp_data.arp_tip, net->v4.address, 4) ||
            sl_net_address_equal((const uint8_t *)&arp->arp_data.arp_sip, net->v4.address, 4));
}

static inline uint16_t sl_net_read_ether_type(const uint8_t *l3)
{
    uint16_t type;
    memcpy(&type, l3 - sizeof(type), sizeof(type));
    return type;
}

static inline bool sl_net_is_my_l3(const struct sl_net *net, const uint8_t *l3, uint32_t bytes)
{
    const uint16_t type = sl_net_read_ether_type(l3);
    if (likely(type == RTE_BE16(RTE_ETHER_TYPE_IPV4)))
        return sl_net_is_my_ipv4(net, l3, bytes);
    if (type == RTE_BE16(RTE_ETHER_TYPE_IPV6))
        return sl_net_is_my_ipv6(net, l3, bytes);
    return type == RTE_BE16(RTE_ETHER_TYPE_ARP) && sl_net_is_my_arp(net, l3, bytes);
}

/*
 * Return true if the packet is on the node's VLAN. A priority tag (VID 0) counts as untagged. If
 * the NIC has stripped a tag, any remaining one means QinQ, which never matches.
 */
static inline bool sl_net_is_in_my_vlan(const struct sl_net *net, const struct rte_mbuf *m,
                                        const struct rte_vlan_hdr *tag)
{
    uint16_t tci = 0;
    if (unlikely((m->ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) != 0)) {
        if (tag != NULL)
            return false;
        tci = m->vlan_tci;
    } else if (tag != NULL) {
        tci = rte_be_to_cpu_16(tag->vlan_tci);
    }
    return (tci & 0xfff) == net->vlan_id;
}

/* Fast reject: if this returns true, sl_net_is_for_node() would return false. */
static inline bool sl_net_is_foreign_ipv4(const struct sl_net *net, const struct rte_mbuf *m)
{
    const uint8_t *l3 = rte_pktmbuf_mtod_offset(m, const uint8_t *, sizeof(struct rte_ether_hdr));
    return m->data_len >= sizeof(struct rte_ether_hdr) + sizeof(struct rte_ipv4_hdr) &&
           sl_net_read_ether_type(l3) == RTE_BE16(RTE_ETHER_TYPE_IPV4) &&
           !sl_net_address_equal(l3 + offsetof(struct rte_ipv4_hdr, dst_addr), net->v4.address, 4);
}

static inline bool sl_net_is_for_node(const struct sl_net *net, const struct rte_mbuf *m)
{
    const uint8_t *l3 = rte_pktmbuf_mtod_offset(m, const uint8_t *, sizeof(struct rte_ether_hdr));
    const struct rte_vlan_hdr *tag = NULL;
    uint32_t bytes = (uint32_t)m->data_len - (uint32_t)sizeof(struct rte_ether_hdr);
    if (unlikely(m->data_len < sizeof(struct rte_ether_hdr) + sizeof(struct rte_ipv4_hdr)))
        return false;
    if (unlikely(sl_net_read_ether_type(l3) == RTE_BE16(RTE_ETHER_TYPE_VLAN))) {
        tag = (const struct rte_vlan_hdr *)l3;
        l3 += sizeof(*tag);
        bytes -= (uint32_t)sizeof(*tag);
        if (bytes < sizeof(struct rte_ipv4_hdr))
            return false;
    }
    return sl_net_is_my_l3(net, l3, bytes) && sl_net_is_in_my_vlan(net, m, tag);
}

__END_DECLS
