/* SPDX-License-Identifier: BSD-3-Clause */
#include <netinet/ip_icmp.h>
#include <rte_icmp.h>
#include <rte_ip.h>
#include <rte_udp.h>

#include "ports/packet_io/device/dpdk.h"
#include "ports/packet_io/net/checksum.h"
#include "ports/packet_io/net/icmp.h"
#include "ports/packet_io/net/link.h"
#include "ports/packet_io/net/nd.h"
#include "ports/packet_io/net/net.h"

/*
 * Set the ICMP type and update the checksum incrementally (RFC 1624). Swapping the IP addresses
 * does not change the checksum.
 */
static void set_icmp_type(struct rte_icmp_hdr *icmp, uint8_t type)
{
    uint16_t before = rte_cpu_to_be_16((uint16_t)(icmp->icmp_type << 8));
    uint16_t after = rte_cpu_to_be_16((uint16_t)(type << 8));
    uint32_t sum = (uint32_t)(uint16_t)~icmp->icmp_cksum + (uint16_t)~before + after;
    icmp->icmp_type = type;
    icmp->icmp_cksum = (uint16_t)~sl_cksum_fold(sum);
}

static void build_reply_v4(const struct sl_net *net, struct rte_mbuf *m, uint16_t l3_at)
{
    struct rte_ipv4_hdr *ip = rte_pktmbuf_mtod_offset(m, struct rte_ipv4_hdr *, l3_at);
    rte_be32_t local = ip->dst_addr;
    ip->dst_addr = ip->src_addr;
    ip->src_addr = local;
    ip->time_to_live = net->hop_limit;
    ip->hdr_checksum = 0;
    ip->hdr_checksum = rte_ipv4_cksum(ip);
    set_icmp_type((struct rte_icmp_hdr *)(ip + 1), ICMP_ECHOREPLY);
    sl_link_set_length(m, (uint16_t)(l3_at + rte_be_to_cpu_16(ip->total_length)));
}

static void build_reply_v6(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_rx *rx)
{
    struct rte_ipv6_hdr *ip = rte_pktmbuf_mtod_offset(m, struct rte_ipv6_hdr *, rx->l3.at);
    memcpy(&ip->src_addr, &ip->dst_addr, 16);
    memcpy(&ip->dst_addr, rx->from.ip, 16);
    ip->hop_limits = net->hop_limit;
    set_icmp_type((struct rte_icmp_hdr *)(ip + 1), SL_ICMP6_ECHO_REPLY);
    sl_link_set_length(m, (uint16_t)(rx->l3.at + sizeof(*ip) + rte_be_to_cpu_16(ip->payload_len)));
}

void sl_net_echo_reply(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_rx *rx)
{
    struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    ether->dst_addr = ether->src_addr;
    ether->src_addr = net->mac;
    if (rx->l3.is_v6)
        build_reply_v6(net, m, rx);
    else
        build_reply_v4(net, m, rx->l3.at);
}

/* ---- Requests and their results ---- */

#define ECHO_BYTES (sizeof(struct rte_icmp_hdr) + sizeof(uint64_t))

static uint16_t ip_header_bytes(bool is_v6)
{
    return is_v6 ? sizeof(struct rte_ipv6_hdr) : sizeof(struct rte_ipv4_hdr);
}

static void finish_request_v4(const struct sl_net *net, struct rte_ipv4_hdr *ip,
                              const struct sl_endpoint *to)
{
    struct rte_icmp_hdr *icmp = (struct rte_icmp_hdr *)(ip + 1);
    *ip = (struct rte_ipv4_hdr){.version_ihl = RTE_IPV4_VHL_DEF,
                                .type_of_service = (uint8_t)(net->dscp << 2),
                                .total_length = rte_cpu_to_be_16(sizeof(*ip) + ECHO_BYTES),
                                .fragment_offset = rte_cpu_to_be_16(RTE_IPV4_HDR_DF_FLAG),
                                .time_to_live = net->hop_limit,
                                .next_proto_id = IPPROTO_ICMP};
    memcpy(&ip->src_addr, net->v4.address, sizeof(ip->src_addr));
    memcpy(&ip->dst_addr, to->ip + sizeof(SL_V4_PREFIX), sizeof(ip->dst_addr));
    ip->hdr_checksum = rte_ipv4_cksum(ip);
    icmp->icmp_type = ICMP_ECHO;
    icmp->icmp_cksum = (uint16_t)~rte_raw_cksum(icmp, ECHO_BYTES);
}

static void finish_request_v6(const struct sl_net *net, struct rte_ipv6_hdr *ip,
                              const struct sl_endpoint *to)
{
    struct rte_icmp_hdr *icmp = (struct rte_icmp_hdr *)(ip + 1);
    sl_link_write_ipv6_header(net, ip, IPPROTO_ICMPV6, ECHO_BYTES, net->hop_limit);
    memcpy(&ip->src_addr, net->v6.address, 16);
    memcpy(&ip->dst_addr, to->ip, 16);
    icmp->icmp_type = SL_ICMP6_ECHO_REQUEST;
    icmp->icmp_cksum = rte_ipv6_udptcp_cksum(ip, icmp);
}

void sl_net_echo_request(const struct sl_net *net, struct rte_mbuf *m, const struct sl_endpoint *to,
                         const struct rte_ether_addr *next_hop, uint64_t token)
{
    const bool is_v6 = !sl_endpoint_is_v4(to);
    const uint16_t l3_at = sl_link_header_bytes(net), icmp_at = l3_at + ip_header_bytes(is_v6);
    struct rte_icmp_hdr *icmp = rte_pktmbuf_mtod_offset(m, struct rte_icmp_hdr *, icmp_at);
    sl_link_set_length(m, icmp_at + ECHO_BYTES);
    sl_link_write_ether_header(net, rte_pktmbuf_mtod(m, uint8_t *), next_hop,
                               is_v6 ? RTE_ETHER_TYPE_IPV6 : RTE_ETHER_TYPE_IPV4);
    *icmp = (struct rte_icmp_hdr){.icmp_ident = rte_cpu_to_be_16(net->udp_port)};
    memcpy(icmp + 1, &token, sizeof(token));
    if (is_v6)
        finish_request_v6(net, rte_pktmbuf_mtod_offset(m, void *, l3_at), to);
    else
        finish_request_v4(net, rte_pktmbuf_mtod_offset(m, void *, l3_at), to);
}

struct ip_summary {
    struct sl_endpoint from, to;
    uint8_t protocol;
};

static struct ip_summary parse_ip_header(const void *header, bool is_v6)
{
    const struct rte_ipv4_hdr *v4 = header;
    const struct rte_ipv6_hdr *v6 = header;
    if (is_v6)
        return (struct ip_summary){sl_endpoint_v6(sl_ipv6_source(v6), 0),
                                   sl_endpoint_v6(sl_ipv6_destination(v6), 0), v6->proto};
    return (struct ip_summary){sl_endpoint_v4((const uint8_t *)&v4->src_addr, 0),
                               sl_endpoint_v4((const uint8_t *)&v4->dst_addr, 0),
                               v4->next_proto_id};
}

bool sl_net_icmp_input(const struct sl_net *net, const struct rte_mbuf *m,
                       const struct sl_net_l3 *l3, uint64_t token, struct sl_icmp_log *log,
                       uint64_t now_ns)
{
    const uint16_t ip_bytes = ip_header_bytes(l3->is_v6);
    const uint8_t *ip = rte_pktmbuf_mtod_offset(m, const uint8_t *, l3->at);
    const struct rte_icmp_hdr *icmp = (const struct rte_icmp_hdr *)(ip + ip_bytes);
    const uint8_t *body = (const uint8_t *)(icmp + 1);
    const size_t body_bytes = m->data_len - (sizeof(*icmp) + l3->at + ip_bytes);
    if (icmp->icmp_type == ICMP_ECHOREPLY || icmp->icmp_type == SL_ICMP6_ECHO_REPLY) {
        if (body_bytes < sizeof(token) || memcmp(body, &token, sizeof(token)) != 0)
            return false;
        const struct ip_summary reply = parse_ip_header(ip, l3->is_v6);
        sl_icmp_log_add_echo_reply(log, &reply.from, now_ns);
        return true;
    }
    /* An error quotes the packet that caused it. Gossip packets have no IP options. */
    if (body_bytes < ip_bytes + sizeof(struct rte_udp_hdr))
        return false;
    struct ip_summary quoted = parse_ip_header(body, l3->is_v6);
    const struct rte_udp_hdr *udp = (const struct rte_udp_hdr *)(body + ip_bytes);
    const uint16_t port_index = (uint16_t)(rte_be_to_cpu_16(udp->src_port) - net->udp_port);
    if (quoted.protocol != IPPROTO_UDP || port_index >= net->udp_ports)
        return false;
    quoted.to.port = rte_be_to_cpu_16(udp->dst_port);
    sl_icmp_log_add_closed_port(log, &quoted.to, now_ns);
    return true;
}
