/* SPDX-License-Identifier: BSD-3-Clause */
/* Packet classification and header construction on the fast path. */
#include "ports/packet_io/net/net.h"

#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>

#include <rte_arp.h>
#include <rte_branch_prediction.h>
#include <rte_icmp.h>
#include <rte_ip.h>
#include <rte_udp.h>

#include "lib/base/assert.h"
#include "lib/base/bytes.h"
#include "lib/modules/bfd/session.h"
#include "ports/packet_io/device/dpdk.h"
#include "ports/packet_io/net/checksum.h"
#include "ports/packet_io/net/link.h"
#include "ports/packet_io/net/nd.h"
#include "ports/packet_io/net/source.h"

/* ---- Receive ---- */

#define VLAN_ID_MASK      0x0fff
#define V4_NO_OPTIONS     0x45
#define V4_IHL_UNIT_BYTES 4 /* bytes per unit of the header length field */

static inline enum sl_net_kind drop_packet(struct sl_net_rx *rx, enum sl_drop reason)
{
    rx->drop = reason;
    return SL_NET_DROP;
}

/* Trust the checksum flags only if RX offload is enabled; net_ring passes on the sender's flags. */
static inline bool is_checksum_verified(const struct sl_net *net, const struct rte_mbuf *m,
                                        uint64_t mask, uint64_t good)
{
    return net->rx_checksum && (m->ol_flags & mask) == good;
}

static inline bool is_bfd(const struct sl_net *net, const struct rte_udp_hdr *udp)
{
    return net->accepts_bfd && (udp->dst_port == rte_cpu_to_be_16(SL_BFD_PORT) ||
                                udp->dst_port == rte_cpu_to_be_16(SL_BFD_PORT_ECHO) ||
                                udp->dst_port == rte_cpu_to_be_16(SL_BFD_PORT_MULTIHOP));
}

/* Check whether a packet for a foreign IP address may be BFD. Session lookup validates it later. */
static bool may_be_bfd(const struct sl_net *net, bool to_my_mac, uint8_t upper, const void *at,
                       uint32_t bytes)
{
    return to_my_mac && upper == IPPROTO_UDP && bytes >= sizeof(struct rte_udp_hdr) &&
           is_bfd(net, (const struct rte_udp_hdr *)at);
}

/*
 * Enforce TTL 255 for single-hop BFD (RFC 5881, section 5), so that off-link hosts cannot load the
 * engine core. Echo packets have been forwarded once, by the neighbor. Multihop sessions check the
 * TTL themselves.
 */
static enum sl_net_kind classify_bfd(const struct sl_net *net, struct sl_net_rx *rx,
                                     const struct rte_udp_hdr *udp, uint8_t ttl)
{
    if (!is_bfd(net, udp))
        return drop_packet(rx, SL_DROP_NOT_GOSSIP);
    bool is_echo = udp->dst_port == rte_cpu_to_be_16(SL_BFD_PORT_ECHO);
    int min_ttl = SL_BFD_TTL_DIRECT - (is_echo ? 1 : 0);
    if (udp->dst_port != rte_cpu_to_be_16(SL_BFD_PORT_MULTIHOP) && ttl < min_ttl)
        return drop_packet(rx, SL_DROP_BFD_TTL);
    if (is_echo && rte_be_to_cpu_16(udp->dgram_len) > sizeof(*udp) + SL_BFD_PACKET_BYTES_MAX)
        return drop_packet(rx, SL_DROP_BFD_LENGTH);
    return SL_NET_BFD;
}

static inline enum sl_net_kind classify_udp(const struct sl_net *net, struct sl_net_rx *rx,
                                            struct rte_udp_hdr *udp, uint32_t bytes, uint8_t ttl)
{
    if (unlikely(bytes < sizeof(*udp) || rte_be_to_cpu_16(udp->dgram_len) != bytes ||
                 udp->src_port == 0))
        return drop_packet(rx, SL_DROP_IP_MALFORMED);
    uint16_t port_index = (uint16_t)(rte_be_to_cpu_16(udp->dst_port) - net->udp_port);
    if (unlikely(port_index >= net->udp_ports))
        return classify_bfd(net, rx, udp, ttl);
    rx->payload = (uint8_t *)(udp + 1);
    rx->payload_bytes = (uint16_t)(bytes - sizeof(*udp));
    return SL_NET_GOSSIP;
}

static inline enum sl_net_kind classify_v4_l4(const struct sl_net *net, const struct rte_mbuf *m,
                                              struct sl_net_rx *rx, struct rte_ipv4_hdr *ip)
{
    uint32_t bytes = (uint32_t)rte_be_to_cpu_16(ip->total_length) - (uint32_t)sizeof(*ip);
    if (likely(ip->next_proto_id == IPPROTO_UDP)) {
        struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
        enum sl_net_kind kind = classify_udp(net, rx, udp, bytes, ip->time_to_live);
        if (unlikely(kind == SL_NET_DROP))
            return kind;
        /* Over IPv4, zero means that the sender omitted the checksum (RFC 768). */
        if (udp->dgram_cksum != 0 && (!net->is_sealed || kind == SL_NET_BFD) &&
            !is_checksum_verified(net, m, RTE_MBUF_F_RX_L4_CKSUM_MASK,
                                  RTE_MBUF_F_RX_L4_CKSUM_GOOD) &&
            unlikely(!sl_cksum_v4_l4_is_valid(ip, udp, bytes)) &&
            !sl_cksum_v4_is_pseudo_only(ip, udp->dgram_cksum, bytes))
            return drop_packet(rx, SL_DROP_CHECKSUM);
        rx->from.port = rte_be_to_cpu_16(udp->src_port);
        return kind;
    }
    if (ip->next_proto_id != IPPROTO_ICMP)
        return drop_packet(rx, SL_DROP_NOT_GOSSIP);
    const struct rte_icmp_hdr *icmp = (const struct rte_icmp_hdr *)(ip + 1);
    if (bytes < sizeof(*icmp))
        return drop_packet(rx, SL_DROP_IP_MALFORMED);
    if (!sl_cksum_buffer_is_valid(icmp, bytes))
        return drop_packet(rx, SL_DROP_CHECKSUM);
    if (icmp->icmp_type == ICMP_ECHOREPLY ||
        (icmp->icmp_type == ICMP_DEST_UNREACH && icmp->icmp_code == ICMP_PORT_UNREACH))
        return SL_NET_ICMP;
    if (icmp->icmp_type != ICMP_ECHO || icmp->icmp_code != 0)
        return drop_packet(rx, SL_DROP_NOT_GOSSIP);
    return SL_NET_ECHO;
}

/*
 * Drop a truncated or malformed packet. A UDP packet larger than the MTU must have been coalesced
 * by GRO and then truncated by the driver, so it gets its own drop reason.
 */
static enum sl_net_kind drop_truncated(const struct sl_net *net, struct sl_net_rx *rx,
                                       uint8_t upper, uint32_t bytes)
{
    bool is_merged = upper == IPPROTO_UDP && bytes > net->mtu && net->mtu != 0;
    return drop_packet(rx, is_merged ? SL_DROP_GRO_COALESCED : SL_DROP_IP_MALFORMED);
}

static inline enum sl_net_kind classify_v4(const struct sl_net *net, const struct rte_mbuf *m,
                                           struct sl_net_rx *rx, bool to_my_mac)
{
    struct rte_ipv4_hdr *ip = rte_pktmbuf_mtod_offset(m, struct rte_ipv4_hdr *, rx->l3.at);
    uint32_t available = (uint32_t)m->data_len - rx->l3.at;
    if (unlikely(available < sizeof(*ip)))
        return drop_packet(rx, SL_DROP_IP_MALFORMED);
    uint32_t total = rte_be_to_cpu_16(ip->total_length);
    uint32_t header = (ip->version_ihl & 15u) * V4_IHL_UNIT_BYTES;
    if (unlikely(ip->version_ihl >> 4 != 4 || header < sizeof(*ip) || total < header ||
                 total > available))
        return drop_truncated(net, rx, ip->next_proto_id, total);

    if (unlikely(!to_my_mac || !net->v4.set || memcmp(&ip->dst_addr, net->v4.address, 4) != 0) &&
        !may_be_bfd(net, to_my_mac, ip->next_proto_id, ip + 1, total - header))
        return drop_packet(rx, SL_DROP_IP_NOT_LOCAL);
    if (unlikely(ip->version_ihl != V4_NO_OPTIONS ||
                 (ip->fragment_offset &
                  rte_cpu_to_be_16(RTE_IPV4_HDR_MF_FLAG | RTE_IPV4_HDR_OFFSET_MASK))))
        return drop_packet(rx, SL_DROP_IP_FRAGMENT);
    if (!is_checksum_verified(net, m, RTE_MBUF_F_RX_IP_CKSUM_MASK, RTE_MBUF_F_RX_IP_CKSUM_GOOD) &&
        unlikely(!sl_cksum_v4_header_is_valid(ip)))
        return drop_packet(rx, SL_DROP_CHECKSUM);
    /*
     * Drop martian sources, unless the node has a loopback address. It then uses kernel sockets, so
     * the kernel has already checked the source.
     */
    if (unlikely(!sl_net_is_valid_source_v4(ip->src_addr)) && net->v4.address[0] != IN_LOOPBACKNET)
        return drop_packet(rx, SL_DROP_IP_MALFORMED);

    rx->l3.is_v6 = false;
    rx->from = sl_endpoint_v4((const uint8_t *)&ip->src_addr, 0);
    return classify_v4_l4(net, m, rx, ip);
}

static inline bool is_local_ipv6_address(const struct sl_net *net, const uint8_t address[16])
{
    return memcmp(address, net->v6.address, 16) == 0 || memcmp(address, net->link_local, 16) == 0;
}

/* Validate an ND message, and drop solicitations for other hosts. */
static enum sl_net_kind classify_nd(const struct sl_net *net, struct sl_net_rx *rx,
                                    const struct rte_ipv6_hdr *ip, uint32_t bytes)
{
    const struct sl_nd_message *nd = (const struct sl_nd_message *)(ip + 1);
    if (bytes < sizeof(*nd) || nd->code != 0 || ip->hop_limits != SL_ND_HOP_LIMIT)
        return drop_packet(rx, SL_DROP_IP_MALFORMED);
    if (nd->type == SL_ND_SOLICITATION && !is_local_ipv6_address(net, nd->target))
        return drop_packet(rx, SL_DROP_IP_NOT_LOCAL);
    return SL_NET_NEIGHBOR;
}

static enum sl_net_kind classify_icmp6(const struct sl_net *net, struct sl_net_rx *rx,
                                       const struct rte_ipv6_hdr *ip, uint32_t bytes, bool to_me)
{
    const struct rte_icmp_hdr *icmp = (const struct rte_icmp_hdr *)(ip + 1);
    if (bytes < sizeof(*icmp))
        return drop_packet(rx, SL_DROP_IP_MALFORMED);
    if (!sl_cksum_v6_l4_is_valid(ip, icmp, bytes))
        return drop_packet(rx, SL_DROP_CHECKSUM);
    if (icmp->icmp_type == SL_ND_SOLICITATION || icmp->icmp_type == SL_ND_ADVERTISEMENT)
        return classify_nd(net, rx, ip, bytes);
    if (!to_me)
        return drop_packet(rx, SL_DROP_IP_NOT_LOCAL);
    if (!sl_net_is_valid_source_v6(sl_ipv6_source(ip)))
        return drop_packet(rx, SL_DROP_IP_MALFORMED);
    if (icmp->icmp_type == SL_ICMP6_ECHO_REPLY ||
        (icmp->icmp_type == ICMP6_DST_UNREACH && icmp->icmp_code == ICMP6_DST_UNREACH_NOPORT))
        return SL_NET_ICMP;
    if (icmp->icmp_type != SL_ICMP6_ECHO_REQUEST || icmp->icmp_code != 0)
        return drop_packet(rx, SL_DROP_NOT_GOSSIP);
    return SL_NET_ECHO;
}

static inline bool is_extension_header(uint8_t next_header)
{
    return next_header == IPPROTO_HOPOPTS || next_header == IPPROTO_ROUTING ||
           next_header == IPPROTO_FRAGMENT || next_header == IPPROTO_DSTOPTS;
}

static inline enum sl_net_kind classify_v6_udp(const struct sl_net *net, const struct rte_mbuf *m,
                                               struct sl_net_rx *rx, struct rte_ipv6_hdr *ip,
                                               uint32_t bytes)
{
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
    enum sl_net_kind kind = classify_udp(net, rx, udp, bytes, ip->hop_limits);
    if (unlikely(kind == SL_NET_DROP))
        return kind;
    if (unlikely(!sl_net_is_valid_source_v6(sl_ipv6_source(ip))))
        return drop_packet(rx, SL_DROP_IP_MALFORMED);
    /* Over IPv6 the checksum is not optional (RFC 8200, 8.1), whatever the device reports. */
    if (unlikely(udp->dgram_cksum == 0) ||
        ((!net->is_sealed || kind == SL_NET_BFD) &&
         !is_checksum_verified(net, m, RTE_MBUF_F_RX_L4_CKSUM_MASK, RTE_MBUF_F_RX_L4_CKSUM_GOOD) &&
         unlikely(!sl_cksum_v6_l4_is_valid(ip, udp, bytes)) &&
         !sl_cksum_v6_is_pseudo_only(ip, udp->dgram_cksum, bytes)))
        return drop_packet(rx, SL_DROP_CHECKSUM);
    rx->from.port = rte_be_to_cpu_16(udp->src_port);
    return kind;
}

static inline enum sl_net_kind classify_v6(const struct sl_net *net, const struct rte_mbuf *m,
                                           struct sl_net_rx *rx, bool to_my_mac)
{
    struct rte_ipv6_hdr *ip = rte_pktmbuf_mtod_offset(m, struct rte_ipv6_hdr *, rx->l3.at);
    uint32_t available = (uint32_t)m->data_len - rx->l3.at;
    if (unlikely(available < sizeof(*ip)))
        return drop_packet(rx, SL_DROP_IP_MALFORMED);
    uint32_t bytes = rte_be_to_cpu_16(ip->payload_len);
    if (unlikely(rte_be_to_cpu_32(ip->vtc_flow) >> 28 != 6 || bytes > available - sizeof(*ip)))
        return drop_truncated(net, rx, ip->proto, bytes);

    const uint8_t *to = sl_ipv6_destination(ip);
    bool to_me = to_my_mac && is_local_ipv6_address(net, to);
    if (unlikely(!to_me) && may_be_bfd(net, to_my_mac, ip->proto, ip + 1, bytes))
        to_me = true;
    bool to_my_group = to[0] == 0xff && sl_nd_is_my_group(net, to);
    if (unlikely(!net->v6.set || (!to_me && !to_my_group)))
        return drop_packet(rx, SL_DROP_IP_NOT_LOCAL);

    rx->l3.is_v6 = true;
    rx->from = sl_endpoint_v6(sl_ipv6_source(ip), 0);
    if (likely(ip->proto == IPPROTO_UDP && to_me))
        return classify_v6_udp(net, m, rx, ip, bytes);
    if (ip->proto == IPPROTO_ICMPV6)
        return classify_icmp6(net, rx, ip, bytes, to_me);
    if (!to_me)
        return drop_packet(rx, SL_DROP_IP_NOT_LOCAL);
    return drop_packet(rx,
                       is_extension_header(ip->proto) ? SL_DROP_IP_FRAGMENT : SL_DROP_NOT_GOSSIP);
}

/* Accept ARP packets whose target or sender is our address, and gratuitous ARP. */
static enum sl_net_kind classify_arp(const struct sl_net *net, const struct rte_mbuf *m,
                                     struct sl_net_rx *rx)
{
    const struct rte_arp_hdr *arp =
        rte_pktmbuf_mtod_offset(m, const struct rte_arp_hdr *, rx->l3.at);
    if (m->data_len - rx->l3.at < (int)sizeof(*arp) ||
        arp->arp_hardware != rte_cpu_to_be_16(RTE_ARP_HRD_ETHER) ||
        arp->arp_protocol != rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4) ||
        arp->arp_hlen != RTE_ETHER_ADDR_LEN || arp->arp_plen != sizeof(rte_be32_t))
        return drop_packet(rx, SL_DROP_L2_MALFORMED);
    rx->l3.is_v6 = false;
    const struct rte_arp_ipv4 *data = &arp->arp_data;
    uint32_t local_ip;
    memcpy(&local_ip, net->v4.address, sizeof(local_ip));
    if (!net->v4.set ||
        (data->arp_tip != local_ip && data->arp_tip != data->arp_sip && data->arp_sip != local_ip))
        return drop_packet(rx, SL_DROP_IP_NOT_LOCAL);
    return SL_NET_NEIGHBOR;
}

enum sl_net_kind sl_net_classify(const struct sl_net *net, struct rte_mbuf *m, struct sl_net_rx *rx)
{
    const struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *);
    if (unlikely(m->nb_segs != 1 || m->data_len < sizeof(*ether) ||
                 rte_is_multicast_ether_addr(&ether->src_addr)))
        return drop_packet(rx, SL_DROP_L2_MALFORMED);
    rx->l3.at = sizeof(*ether);
    rte_be16_t type = ether->ether_type;
    uint16_t vlan_id = 0; /* a priority tag (VID 0) counts as untagged (802.1Q, 6.9.1) */
    if (type == rte_cpu_to_be_16(RTE_ETHER_TYPE_VLAN)) {
        const struct rte_vlan_hdr *tag = (const struct rte_vlan_hdr *)(ether + 1);
        rx->l3.at = sizeof(*ether) + sizeof(*tag);
        if (unlikely(m->data_len < rx->l3.at))
            return drop_packet(rx, SL_DROP_L2_MALFORMED);
        vlan_id = rte_be_to_cpu_16(tag->vlan_tci) & VLAN_ID_MASK;
        type = tag->eth_proto;
    }
    if (unlikely(vlan_id != net->vlan_id))
        return drop_packet(rx, SL_DROP_NOT_GOSSIP);

    bool to_my_mac = rte_is_same_ether_addr(&ether->dst_addr, &net->mac);
    if (type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4))
        return classify_v4(net, m, rx, to_my_mac);
    if (type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV6))
        return classify_v6(net, m, rx, to_my_mac);
    if (type == rte_cpu_to_be_16(RTE_ETHER_TYPE_ARP))
        return classify_arp(net, m, rx);
    return drop_packet(rx, SL_DROP_NOT_GOSSIP);
}

/* ---- Transmit ---- */

/* Compute or offload the checksums. The headers must be complete, with zero checksum fields. */
static inline void set_checksums_v4(const struct sl_net *net, struct rte_mbuf *m,
                                    struct rte_ipv4_hdr *ip, uint16_t l2_bytes, uint16_t udp_bytes)
{
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
    uint64_t flags = 0;
    if (net->tx_checksum_udp) {
        flags |= RTE_MBUF_F_TX_UDP_CKSUM | RTE_MBUF_F_TX_IPV4;
        udp->dgram_cksum = rte_ipv4_phdr_cksum(ip, 0);
    } else {
        udp->dgram_cksum = sl_cksum_finish_udp(sl_cksum_datagram_after_write(udp, udp_bytes) +
                                               sl_cksum_pseudo_v4(ip, udp_bytes));
    }
    if (net->tx_checksum_ipv4)
        flags |= RTE_MBUF_F_TX_IP_CKSUM | RTE_MBUF_F_TX_IPV4;
    else
        ip->hdr_checksum = (uint16_t)~sl_cksum_fold(sl_cksum_raw_after_write(ip, sizeof(*ip)));
    m->ol_flags |= flags;
    /* Set tx_offload only if it is needed, because it is in the mbuf's second cache line. */
    if (flags != 0)
        m->tx_offload = l2_bytes | (uint64_t)sizeof(*ip) << RTE_MBUF_L2_LEN_BITS;
}

static inline void set_checksums_v6(const struct sl_net *net, struct rte_mbuf *m,
                                    struct rte_ipv6_hdr *ip, uint16_t l2_bytes, uint16_t udp_bytes)
{
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
    if (net->tx_checksum_udp) {
        m->ol_flags |= RTE_MBUF_F_TX_UDP_CKSUM | RTE_MBUF_F_TX_IPV6;
        udp->dgram_cksum = rte_ipv6_phdr_cksum(ip, 0);
        m->tx_offload = l2_bytes | (uint64_t)sizeof(*ip) << RTE_MBUF_L2_LEN_BITS;
    } else {
        udp->dgram_cksum = sl_cksum_finish_udp(sl_cksum_datagram_after_write(udp, udp_bytes) +
                                               sl_cksum_pseudo_v6(ip, udp_bytes));
    }
}

/*
 * Write the IPv4 header with stores as wide as the loads in sl_cksum_raw_after_write(), to allow
 * store forwarding. The IP ID can be zero because DF is set (RFC 6864).
 */
static inline void write_ipv4_header(const struct sl_net *net, struct rte_ipv4_hdr *ip,
                                     uint16_t udp_bytes, uint32_t from, uint32_t to)
{
    uint8_t *at = (uint8_t *)ip;
    uint64_t start = (uint64_t)RTE_IPV4_VHL_DEF << 56 | (uint64_t)net->dscp << 50;
    uint64_t total = sizeof(*ip) + udp_bytes;
    uint64_t upper = (uint64_t)net->hop_limit << 56 | (uint64_t)IPPROTO_UDP << 48;
    sl_be64_store(at, start | total << 32 | RTE_IPV4_HDR_DF_FLAG);
    sl_be64_store(at + 8, upper | from);
    sl_be32_store(at + 16, to);
}

static inline void write_udp_header(struct rte_udp_hdr *udp, uint16_t from, uint16_t to,
                                    uint16_t udp_bytes)
{
    sl_be64_store((uint8_t *)udp,
                  (uint64_t)from << 48 | (uint64_t)to << 32 | (uint64_t)udp_bytes << 16);
}

void sl_net_rewrite_as_reply(const struct sl_net *net, struct rte_mbuf *m,
                             const struct sl_net_rx *rx, uint16_t payload_bytes)
{
    struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    ether->dst_addr = ether->src_addr;
    ether->src_addr = net->mac;
    if (unlikely(rx->l3.at != sizeof(*ether)))
        ((struct rte_vlan_hdr *)(ether + 1))->vlan_tci = sl_link_vlan_tci(net);

    uint16_t udp_bytes = (uint16_t)(sizeof(struct rte_udp_hdr) + payload_bytes);
    void *l3 = rte_pktmbuf_mtod_offset(m, void *, rx->l3.at);
    if (unlikely(rx->l3.is_v6)) {
        struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)l3;
        sl_link_set_length(m, (uint16_t)(rx->l3.at + sizeof(*ip) + udp_bytes));
        sl_link_write_ipv6_header(net, ip, IPPROTO_UDP, udp_bytes, net->hop_limit);
        memcpy(&ip->src_addr, &ip->dst_addr, 16);
        memcpy(&ip->dst_addr, rx->from.ip, 16);
        struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
        write_udp_header(udp, rte_be_to_cpu_16(udp->dst_port), rx->from.port, udp_bytes);
        set_checksums_v6(net, m, ip, rx->l3.at, udp_bytes);
        return;
    }
    struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)l3;
    sl_link_set_length(m, (uint16_t)(rx->l3.at + sizeof(*ip) + udp_bytes));
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
    write_ipv4_header(net, ip, udp_bytes, rte_be_to_cpu_32(ip->dst_addr),
                      rte_be_to_cpu_32(ip->src_addr));
    write_udp_header(udp, rte_be_to_cpu_16(udp->dst_port), rx->from.port, udp_bytes);
    set_checksums_v4(net, m, ip, rx->l3.at, udp_bytes);
}

static uint16_t select_source_port(const struct sl_net *net, const struct sl_endpoint *to,
                                   bool is_v4, uint8_t lane)
{
    if (likely(net->rss == NULL))
        return (uint16_t)(net->udp_port + lane);
    return sl_rss_select_source_port(net->rss, is_v4 ? net->v4.address : net->v6.address, to, lane);
}

void sl_net_encapsulate(const struct sl_net *net, struct rte_mbuf *m, const struct sl_endpoint *to,
                        const struct rte_ether_addr *next_hop, uint8_t lane)
{
    bool is_v4 = sl_endpoint_is_v4(to);
    uint16_t l2_bytes = sl_link_header_bytes(net);
    uint16_t l3_bytes = is_v4 ? sizeof(struct rte_ipv4_hdr) : sizeof(struct rte_ipv6_hdr);
    uint16_t udp_bytes = (uint16_t)(sizeof(struct rte_udp_hdr) + m->pkt_len);
    uint8_t *frame = (uint8_t *)rte_pktmbuf_prepend(
        m, (uint16_t)(l2_bytes + l3_bytes + sizeof(struct rte_udp_hdr)));
    SL_ASSERT(frame != NULL);
    sl_link_clear_offloads(m);

    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(frame + l2_bytes + l3_bytes);
    write_udp_header(udp, select_source_port(net, to, is_v4, lane), to->port, udp_bytes);
    sl_link_write_ether_header(net, frame, next_hop,
                               is_v4 ? RTE_ETHER_TYPE_IPV4 : RTE_ETHER_TYPE_IPV6);
    if (is_v4) {
        struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)(frame + l2_bytes);
        write_ipv4_header(net, ip, udp_bytes, sl_be32_load(net->v4.address),
                          sl_be32_load(to->ip + sizeof(SL_V4_PREFIX)));
        set_checksums_v4(net, m, ip, l2_bytes, udp_bytes);
        return;
    }
    struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)(frame + l2_bytes);
    sl_link_write_ipv6_header(net, ip, IPPROTO_UDP, udp_bytes, net->hop_limit);
    memcpy(&ip->src_addr, net->v6.address, 16);
    memcpy(&ip->dst_addr, to->ip, 16);
    set_checksums_v6(net, m, ip, l2_bytes, udp_bytes);
}

void sl_net_decapsulate(struct rte_mbuf *m, const struct sl_net_rx *rx, uint16_t payload_bytes)
{
    m->data_off = (uint16_t)(rx->payload - (uint8_t *)m->buf_addr);
    sl_link_set_length(m, payload_bytes);
}
