/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The headers of predicted packets: gossip for this node over IPv4 or IPv6 without options. One
 * comparison with a template checks all constant fields. The reply's headers are a template, too,
 * with checksums precomputed except for the peer's fields. A packet that does not match is left
 * unchanged for sl_net_classify(), which accepts every packet that these functions accept. */
#include <rte_branch_prediction.h>
#include <rte_udp.h>

#include "lib/base/bytes.h"
#include "ports/device/dpdk.h"
#include "ports/net/checksum.h"
#include "ports/net/link.h"
#include "ports/net/net.h"
#include "ports/net/source.h"

__BEGIN_DECLS

/* All headers before UDP's, with 802.1Q. */
#define SL_NET_PREDICTED_BYTES (14 + 4 + 40)

/* The templates of one address family. Constant once made. */
struct sl_net_head {
    uint8_t match[SL_NET_PREDICTED_BYTES]; /* a predicted packet's bytes where `mask` has ones */
    uint8_t mask[SL_NET_PREDICTED_BYTES];
    uint8_t reply[SL_NET_PREDICTED_BYTES]; /* zeros where lengths, checksums and the peer come */
    uint64_t ip_sum;                       /* the sum of the reply's IPv4 header */
    uint64_t udp_sum;                      /* the sum of the reply's pseudo header */
    uint16_t l3_at;
    bool is_set;
};

/* Owner: one worker. */
struct sl_net_predicted {
    struct sl_net_head v4, v6;
};

void sl_net_predicted_init(struct sl_net_predicted *u, const struct sl_net *net);

/* The result of parsing a packet whose headers match. */
struct sl_net_predicted_rx {
    uint8_t *udp;
    uint32_t udp_bytes;
    bool is_v6;
};

static inline uint8_t *sl_net_predicted_payload(const struct sl_net_predicted_rx *rx)
{
    return rx->udp + sizeof(struct rte_udp_hdr);
}

/* Returns both ports in network order, swapped. */
static inline uint32_t sl_net_swapped_ports(const uint8_t *udp)
{
    uint32_t ports;
    memcpy(&ports, udp, sizeof(ports));
    return ports << 16 | ports >> 16;
}

/* Compares the bytes before the UDP header in words of 16 bytes; the last word may overlap. */
static inline __attribute__((always_inline)) bool
sl_net_head_matches(const struct sl_net_head *head, const uint8_t *packet, uint32_t l4_at,
                    bool is_v6)
{
    const uint32_t words = is_v6 ? 3 : 2;
    sl_sum_lanes wrong =
        (sl_sum_load(packet + l4_at - 16) ^ sl_sum_load(head->match + l4_at - 16)) &
        sl_sum_load(head->mask + l4_at - 16);
    for (uint32_t i = 0; i < words; i++)
        wrong |= (sl_sum_load(packet + 16 * i) ^ sl_sum_load(head->match + 16 * i)) &
                 sl_sum_load(head->mask + 16 * i);
    return (wrong[0] | wrong[1]) == 0;
}

/* Checks UDP's length, ports and non-zero checksum field, and the payload's first two bytes. */
static inline bool sl_net_predicted_udp(const struct sl_net *net, const uint8_t *udp,
                                        uint32_t bytes, uint16_t start)
{
    uint16_t payload;
    memcpy(&payload, udp + sizeof(struct rte_udp_hdr), sizeof(payload));
    uint16_t sum = sl_be16_load(udp + 6); /* zero over IPv4: its sender computed none */
    uint32_t ports = sl_be32_load(udp);
    uint16_t nth = (uint16_t)(ports - net->udp_port);
    uint32_t wrong = (uint32_t)sl_be16_load(udp + 4) ^ bytes;
    wrong |= (uint32_t)payload ^ start;
    return (wrong == 0) & (nth < net->udp_ports) & (ports >> 16 != 0) & (sum != 0);
}

/* The first 128 bytes of the packet may be read. */
static inline __attribute__((always_inline)) bool
sl_net_predicted_take_v4(const struct sl_net *net, const struct sl_net_head *head,
                         const struct rte_mbuf *m, uint16_t start, struct sl_net_predicted_rx *rx)
{
    uint8_t *packet = rte_pktmbuf_mtod(m, uint8_t *);
    const struct rte_ipv4_hdr *ip = (const struct rte_ipv4_hdr *)(packet + head->l3_at);
    uint32_t l4_at = head->l3_at + (uint32_t)sizeof(*ip);
    uint32_t total = rte_be_to_cpu_16(ip->total_length);
    rx->is_v6 = false;
    rx->udp = packet + l4_at;
    rx->udp_bytes = total - (uint32_t)sizeof(*ip);
    return sl_net_head_matches(head, packet, l4_at, false) && total + head->l3_at <= m->data_len &&
           sl_source_is_v4(ip->src_addr) &&
           sl_net_predicted_udp(net, rx->udp, rx->udp_bytes, start);
}

static inline __attribute__((always_inline)) bool
sl_net_predicted_take_v6(const struct sl_net *net, const struct sl_net_head *head,
                         const struct rte_mbuf *m, uint16_t start, struct sl_net_predicted_rx *rx)
{
    uint8_t *packet = rte_pktmbuf_mtod(m, uint8_t *);
    const struct rte_ipv6_hdr *ip = (const struct rte_ipv6_hdr *)(packet + head->l3_at);
    uint32_t l4_at = head->l3_at + (uint32_t)sizeof(*ip);
    rx->is_v6 = true;
    rx->udp = packet + l4_at;
    rx->udp_bytes = rte_be_to_cpu_16(ip->payload_len);
    return sl_net_head_matches(head, packet, l4_at, true) && l4_at + rx->udp_bytes <= m->data_len &&
           sl_source_is_v6(sl_ipv6_source(ip)) &&
           sl_net_predicted_udp(net, rx->udp, rx->udp_bytes, start);
}

/* Treats anything other than IPv4 as IPv6; sl_net_predicted_take() checks exactly. */
static inline bool sl_net_predicted_is_v6(const struct sl_net_predicted *u,
                                          const struct rte_mbuf *m)
{
    uint16_t type;
    memcpy(&type, rte_pktmbuf_mtod(m, const uint8_t *) + u->v4.l3_at - sizeof(type), sizeof(type));
    return unlikely(type != rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4));
}

/* Returns whether the headers match and are followed by at least `least_bytes` of payload that
 * begins with `start`. This refuses other kinds of packets before the checksum reads them whole.
 * `is_v6` should be a constant, here and below, so that the compiler specializes each family. */
static inline __attribute__((always_inline)) bool
sl_net_predicted_take(const struct sl_net *net, const struct sl_net_predicted *u,
                      const struct rte_mbuf *m, uint32_t least_bytes, uint16_t start, bool is_v6,
                      struct sl_net_predicted_rx *rx)
{
    const struct sl_net_head *head = is_v6 ? &u->v6 : &u->v4;
    const uint32_t l3_bytes = is_v6 ? sizeof(struct rte_ipv6_hdr) : sizeof(struct rte_ipv4_hdr);
    if (unlikely(!head->is_set || m->nb_segs != 1 ||
                 m->data_len < head->l3_at + l3_bytes + sizeof(struct rte_udp_hdr) + least_bytes))
        return false;
    return (is_v6 ? sl_net_predicted_take_v6(net, head, m, start, rx)
                  : sl_net_predicted_take_v4(net, head, m, start, rx)) &&
           rx->udp_bytes >= sizeof(struct rte_udp_hdr) + least_bytes;
}

static inline bool sl_net_predicted_is_verified(const struct sl_net *net, const struct rte_mbuf *m,
                                                bool is_v6)
{
    uint64_t ip = is_v6 ? 0 : RTE_MBUF_F_RX_IP_CKSUM_MASK;
    uint64_t ip_good = is_v6 ? 0 : RTE_MBUF_F_RX_IP_CKSUM_GOOD;
    return net->rx_checksum && (m->ol_flags & (ip | RTE_MBUF_F_RX_L4_CKSUM_MASK)) ==
                                   (ip_good | RTE_MBUF_F_RX_L4_CKSUM_GOOD);
}

/* Verifies the checksums. Call it last, because it reads the whole packet. */
static inline __attribute__((always_inline)) bool
sl_net_predicted_is_sound(const struct sl_net *net, const struct rte_mbuf *m,
                          const struct sl_net_predicted_rx *rx)
{
    if (sl_net_predicted_is_verified(net, m, rx->is_v6))
        return true;
    if (unlikely(rx->is_v6))
        return sl_sum_v6_is_sound((const struct rte_ipv6_hdr *)(const void *)rx->udp - 1, rx->udp,
                                  rx->udp_bytes);
    const struct rte_ipv4_hdr *ip = (const struct rte_ipv4_hdr *)(const void *)rx->udp - 1;
    int header = sl_sum_v4_header_is_sound(ip); /* an int, because && would be one more jump */
    return header & sl_sum_v4_is_sound(ip, rx->udp, rx->udp_bytes);
}

/* Returns the same sender as sl_net_classify(). */
static inline struct sl_endpoint sl_net_predicted_from(const struct sl_net_predicted_rx *rx)
{
    uint16_t port = sl_be16_load(rx->udp);
    return rx->is_v6 ? sl_endpoint_v6(rx->udp - 32, port) : sl_endpoint_v4(rx->udp - 8, port);
}

static inline void sl_net_predicted_put_udp(uint8_t *udp, uint32_t ports, uint16_t length,
                                            uint64_t sum)
{
    uint64_t header = (uint64_t)sl_sum_to_udp(sum) << 48 | (uint64_t)length << 32 | ports;
    memcpy(udp, &header, sizeof(header));
}

static inline void sl_net_predicted_reply_v6(const struct sl_net_head *head, struct rte_mbuf *m,
                                             const struct sl_net_predicted_rx *rx,
                                             uint32_t udp_bytes, uint64_t payload_sum)
{
    uint8_t *packet = rte_pktmbuf_mtod(m, uint8_t *);
    struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)(packet + head->l3_at);
    uint32_t l4_at = head->l3_at + (uint32_t)sizeof(*ip);
    sl_sum_lanes peer = sl_sum_load(&ip->src_addr);
    uint32_t ports = sl_net_swapped_ports(rx->udp);
    struct rte_ether_addr mac = ((const struct rte_ether_hdr *)packet)->src_addr;
    uint16_t length = rte_cpu_to_be_16((uint16_t)udp_bytes);
    uint64_t peer_sum = sl_sum(&peer, sizeof(peer));
    memcpy(packet, head->reply, l4_at - sizeof(peer));
    ((struct rte_ether_hdr *)packet)->dst_addr = mac;
    ip->payload_len = length;
    memcpy(&ip->dst_addr, &peer, sizeof(peer));
    sl_net_predicted_put_udp(packet + l4_at, ports, length,
                             head->udp_sum + peer_sum + ports + 2u * (uint64_t)length +
                                 payload_sum);
    sl_link_set_length(m, (uint16_t)(l4_at + udp_bytes));
}

/* Writes the reply's headers. payload_sum: the sum of the payload's 32-bit words. It completes the
 * checksum, so the device need not fill it in. */
static inline __attribute__((always_inline)) void
sl_net_predicted_reply(const struct sl_net_predicted *u, struct rte_mbuf *m,
                       const struct sl_net_predicted_rx *rx, uint32_t payload_bytes,
                       uint64_t payload_sum)
{
    uint32_t udp_bytes = (uint32_t)sizeof(struct rte_udp_hdr) + payload_bytes;
    if (unlikely(rx->is_v6)) {
        sl_net_predicted_reply_v6(&u->v6, m, rx, udp_bytes, payload_sum);
        return;
    }
    const struct sl_net_head *head = &u->v4;
    uint8_t *packet = rte_pktmbuf_mtod(m, uint8_t *);
    struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)(packet + head->l3_at);
    uint32_t l4_at = head->l3_at + (uint32_t)sizeof(*ip);
    uint32_t peer = ip->src_addr, ports = sl_net_swapped_ports(rx->udp);
    struct rte_ether_addr mac = ((const struct rte_ether_hdr *)packet)->src_addr;
    uint16_t total = rte_cpu_to_be_16((uint16_t)(udp_bytes + sizeof(*ip)));
    uint16_t length = rte_cpu_to_be_16((uint16_t)udp_bytes);
    sl_sum_lanes last = sl_sum_load(head->reply + l4_at - 16);
    memcpy(packet, head->reply, 32);
    memcpy(packet + l4_at - 16, &last, sizeof(last));
    ((struct rte_ether_hdr *)packet)->dst_addr = mac;
    ip->total_length = total;
    ip->hdr_checksum = (uint16_t)~sl_sum_fold(head->ip_sum + total + peer);
    ip->dst_addr = peer;
    sl_net_predicted_put_udp(packet + l4_at, ports, length,
                             head->udp_sum + peer + ports + 2u * (uint64_t)length + payload_sum);
    sl_link_set_length(m, (uint16_t)(l4_at + udp_bytes));
}

__END_DECLS
