/* SPDX-License-Identifier: BSD-3-Clause */
/* ARP, ND, and ICMP echo replies for VIPs. */
#include "ports/modules/lease/responder.h"

#include "ports/os/clocks.h"
#include "ports/packet_io/net/arp.h"
#include "ports/packet_io/net/icmp.h"
#include "ports/packet_io/net/prefilter.h"

/* Return a copy of the port's network settings with `at` as the local address. */
static struct sl_net copy_net_with_address(const struct sl_net *net, const struct sl_endpoint *at)
{
    struct sl_net other = *net;
    const bool is_v4 = sl_endpoint_is_v4(at);
    struct sl_net_family *family = is_v4 ? &other.v4 : &other.v6;
    family->set = true;
    memcpy(family->address, at->ip + (is_v4 ? sizeof(SL_V4_PREFIX) : 0), is_v4 ? 4 : 16);
    return other;
}

/*
 * Return the packet's destination, or the target of an ARP or ND request. The classifier has
 * already validated the length of the IP header or ARP message.
 */
static struct sl_endpoint get_target_address(const uint8_t *l3, uint32_t bytes)
{
    const uint16_t type = sl_net_read_ether_type(l3);
    if (type == RTE_BE16(RTE_ETHER_TYPE_ARP))
        return sl_endpoint_v4(l3 + offsetof(struct rte_arp_hdr, arp_data.arp_tip), 0);
    if (type == RTE_BE16(RTE_ETHER_TYPE_IPV4))
        return sl_endpoint_v4(l3 + offsetof(struct rte_ipv4_hdr, dst_addr), 0);
    const struct rte_ipv6_hdr *ip = (const struct rte_ipv6_hdr *)l3;
    const struct sl_nd_message *nd = (const struct sl_nd_message *)(ip + 1);
    const bool is_solicitation = bytes >= SL_NET_PREFILTER_BYTES && ip->proto == IPPROTO_ICMPV6 &&
                                 nd->type == SL_ND_SOLICITATION;
    return sl_endpoint_v6(is_solicitation ? nd->target : sl_ipv6_destination(ip), 0);
}

static bool has_valid_lease(const struct sl_vip_responder *responder, const struct sl_endpoint *at)
{
    const uint32_t group = sl_probe_table_find_group(responder->addresses, at);
    return group < SL_GROUPS_MAX &&
           sl_group_may_serve(&responder->until_ns[group], sl_time_ns(CLOCK_BOOTTIME));
}

bool sl_vip_responder_reply(const struct sl_vip_responder *responder, const struct sl_net *net,
                            struct rte_mbuf *m, const struct sl_net_l3 *l3)
{
    const struct sl_endpoint at = get_target_address(
        rte_pktmbuf_mtod_offset(m, const uint8_t *, l3->at), (uint32_t)m->data_len - l3->at);
    if (!has_valid_lease(responder, &at))
        return false;
    const struct sl_net other = copy_net_with_address(net, &at);
    struct sl_net_rx rx;
    const enum sl_net_kind kind = sl_net_classify(&other, m, &rx);
    if (kind == SL_NET_ECHO)
        sl_net_echo_reply(&other, m, &rx);
    else if (kind == SL_NET_NEIGHBOR && rx.l3.is_v6 && sl_nd_parse(m, &rx.l3).needs_reply)
        sl_nd_build_reply(&other, m, &rx.l3);
    else if (kind == SL_NET_NEIGHBOR && !rx.l3.is_v6 && sl_arp_parse(&other, m, &rx.l3).needs_reply)
        sl_arp_build_reply(&other, m, &rx.l3);
    else
        return false;
    return true;
}

void sl_vip_responder_announce(const struct sl_net *net, struct rte_mbuf *m,
                               const struct sl_endpoint *at)
{
    const struct sl_net other = copy_net_with_address(net, at);
    if (sl_endpoint_is_v4(at))
        sl_arp_build_request(&other, m, other.v4.address, NULL);
    else
        sl_nd_build_announcement(&other, m, at->ip);
}
