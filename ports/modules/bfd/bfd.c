/* SPDX-License-Identifier: BSD-3-Clause */
/* BFD packet encapsulation. */
#include "ports/modules/bfd/bfd.h"

#include <rte_byteorder.h>
#include <rte_ip.h>
#include <rte_udp.h>
#include <string.h>

#include "ports/packet_io/net/next_hop.h"

void sl_net_bfd_parse_headers(const struct rte_mbuf *m, const struct sl_net_l3 *l3,
                              struct sl_net_bfd_rx *rx)
{
    const void *at = rte_pktmbuf_mtod_offset(m, const void *, l3->at);
    const struct rte_udp_hdr *udp;
    *rx = (struct sl_net_bfd_rx){.ttl = 0};
    if (l3->is_v6) {
        const struct rte_ipv6_hdr *ip = (const struct rte_ipv6_hdr *)at;
        memcpy(rx->path.local, &ip->dst_addr, 16);
        memcpy(rx->path.remote, &ip->src_addr, 16);
        rx->ttl = ip->hop_limits;
        udp = (const struct rte_udp_hdr *)(ip + 1);
    } else {
        const struct rte_ipv4_hdr *ip = (const struct rte_ipv4_hdr *)at;
        struct sl_endpoint to = sl_endpoint_v4((const uint8_t *)&ip->dst_addr, 0);
        struct sl_endpoint from = sl_endpoint_v4((const uint8_t *)&ip->src_addr, 0);
        memcpy(rx->path.local, to.ip, 16);
        memcpy(rx->path.remote, from.ip, 16);
        rx->ttl = ip->time_to_live;
        udp = (const struct rte_udp_hdr *)(ip + 1);
    }
    rx->path.is_multihop = udp->dst_port == rte_cpu_to_be_16(SL_BFD_PORT_MULTIHOP);
    if (udp->dst_port == rte_cpu_to_be_16(SL_BFD_PORT_ECHO))
        rx->echo_port = rte_be_to_cpu_16(udp->src_port);
    uint32_t bytes = rte_be_to_cpu_16(udp->dgram_len) - (uint32_t)sizeof(*udp);
    rx->payload_bytes = (uint8_t)SL_MIN(bytes, sizeof(rx->payload));
    memcpy(rx->payload, udp + 1, rx->payload_bytes);
}

bool sl_net_bfd_next_hop(const struct sl_net *net, const struct sl_bfd_path *path,
                         uint8_t next_hop[16])
{
    struct sl_endpoint remote = sl_bfd_remote_endpoint(path);
    if (path->is_multihop)
        return sl_net_next_hop(net, &remote, next_hop);
    memcpy(next_hop, path->remote, 16);
    return sl_endpoint_is_v4(&remote) ? net->v4.set : net->v6.set;
}

/*
 * Use the session's local address as the source; it may be a kernel address rather than the port's
 * own. If the session has none, use the link-local address for a link-local peer.
 */
static void set_source_address(struct sl_net *net, const struct sl_bfd_path *path, bool is_v4)
{
    static const uint8_t any[16];
    bool is_known = memcmp(path->local, any, sizeof(any)) != 0;
    if (is_known && is_v4)
        memcpy(net->v4.address, path->local + sizeof(SL_V4_PREFIX), 4);
    else if (is_known)
        memcpy(net->v6.address, path->local, 16);
    else if (!is_v4 && sl_ip_is_link_local(path->remote))
        memcpy(net->v6.address, net->link_local, 16);
}

static void prepend_headers(const struct sl_net *net, struct rte_mbuf *m,
                            const struct sl_bfd_path *path, const struct rte_ether_addr *next_hop,
                            uint16_t from_port, uint16_t to_port, uint8_t ttl)
{
    struct sl_net own = *net;
    const struct sl_endpoint to = sl_endpoint_v6(path->remote, to_port);
    own.hop_limit = ttl;
    own.udp_port = from_port;
    own.rss = NULL;
    set_source_address(&own, path, sl_endpoint_is_v4(&to));
    sl_net_encapsulate(&own, m, &to, next_hop, 0);
}

void sl_net_bfd_encapsulate(const struct sl_net *net, struct rte_mbuf *m,
                            const struct sl_bfd_path *path, const struct rte_ether_addr *next_hop,
                            uint16_t source_port)
{
    prepend_headers(net, m, path, next_hop, source_port, sl_bfd_remote_endpoint(path).port,
                    SL_BFD_TTL_DIRECT);
}

void sl_net_bfd_encapsulate_echo(const struct sl_net *net, struct rte_mbuf *m,
                                 const struct sl_bfd_echo_head *head,
                                 const struct rte_ether_addr *next_hop)
{
    struct sl_bfd_path path = {.is_multihop = false};
    memcpy(path.local, head->from.ip, sizeof(path.local));
    memcpy(path.remote, head->to.ip, sizeof(path.remote));
    prepend_headers(net, m, &path, next_hop, head->from.port, head->to.port, head->ttl);
}
