/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/net/predicted_headers.h"

_Static_assert(RTE_BYTE_ORDER == RTE_LITTLE_ENDIAN, "UDP's header is written as one word");

#define V4_FRAGMENT (RTE_IPV4_HDR_MF_FLAG | RTE_IPV4_HDR_OFFSET_MASK)

static void must_be(struct sl_net_head *head, size_t at, const void *bytes, size_t count)
{
    memcpy(head->match + at, bytes, count);
    memset(head->mask + at, 0xff, count);
}

/* Up to the IP header. A source that is a group has the lowest bit of its first byte set. */
static void init_link(struct sl_net_head *head, const struct sl_net *net, uint16_t ether_type)
{
    const size_t type_at = offsetof(struct rte_ether_hdr, ether_type);
    memset(head, 0, sizeof(*head));
    head->l3_at = sl_link_bytes(net);
    must_be(head, 0, &net->mac, sizeof(net->mac));
    head->mask[offsetof(struct rte_ether_hdr, src_addr)] = 1;
    sl_link_put(net, head->reply, &(struct rte_ether_addr){{0}}, ether_type);
    must_be(head, type_at, head->reply + type_at, head->l3_at - type_at);
    if (net->vlan_id != 0) { /* a tag's upper four bits are not its identifier */
        head->match[sizeof(struct rte_ether_hdr)] &= 0x0f;
        head->mask[sizeof(struct rte_ether_hdr)] = 0x0f;
    }
}

static void init_v4(struct sl_net_head *head, const struct sl_net *net)
{
    init_link(head, net, RTE_ETHER_TYPE_IPV4);
    struct rte_ipv4_hdr predicted = {.version_ihl = RTE_IPV4_VHL_DEF, .next_proto_id = IPPROTO_UDP};
    memcpy(&predicted.dst_addr, net->v4.address, 4);
    const uint16_t whole = rte_cpu_to_be_16(V4_FRAGMENT);
    uint8_t *mask = head->mask + head->l3_at;
    memcpy(head->match + head->l3_at, &predicted, sizeof(predicted));
    mask[offsetof(struct rte_ipv4_hdr, version_ihl)] = 0xff;
    mask[offsetof(struct rte_ipv4_hdr, next_proto_id)] = 0xff;
    memcpy(mask + offsetof(struct rte_ipv4_hdr, fragment_offset), &whole, sizeof(whole));
    memset(mask + offsetof(struct rte_ipv4_hdr, dst_addr), 0xff, 4);

    struct rte_ipv4_hdr reply = {.version_ihl = RTE_IPV4_VHL_DEF,
                                 .type_of_service = (uint8_t)(net->dscp << 2),
                                 .fragment_offset = rte_cpu_to_be_16(RTE_IPV4_HDR_DF_FLAG),
                                 .time_to_live = net->hop_limit,
                                 .next_proto_id = IPPROTO_UDP};
    memcpy(&reply.src_addr, net->v4.address, 4);
    memcpy(head->reply + head->l3_at, &reply, sizeof(reply));
    head->ip_sum = sl_sum(&reply, sizeof(reply));
    head->udp_sum = sl_sum_pseudo_v4(&reply, 0);
    head->is_set = net->v4.set;
}

static void init_v6(struct sl_net_head *head, const struct sl_net *net)
{
    init_link(head, net, RTE_ETHER_TYPE_IPV6);
    struct rte_ipv6_hdr predicted = {.vtc_flow = rte_cpu_to_be_32(6u << 28), .proto = IPPROTO_UDP};
    memcpy(&predicted.dst_addr, net->v6.address, 16);
    uint8_t *mask = head->mask + head->l3_at;
    memcpy(head->match + head->l3_at, &predicted, sizeof(predicted));
    mask[0] = 0xf0; /* the version */
    mask[offsetof(struct rte_ipv6_hdr, proto)] = 0xff;
    memset(mask + offsetof(struct rte_ipv6_hdr, dst_addr), 0xff, 16);

    struct rte_ipv6_hdr reply = {0};
    sl_link_put_v6(net, &reply, IPPROTO_UDP, 0, net->hop_limit);
    memcpy(&reply.src_addr, net->v6.address, 16);
    memcpy(head->reply + head->l3_at, &reply, sizeof(reply));
    head->udp_sum = sl_sum_pseudo_v6(&reply, 0);
    head->is_set = net->v6.set;
}

void sl_net_predicted_init(struct sl_net_predicted *u, const struct sl_net *net)
{
    init_v4(&u->v4, net);
    init_v6(&u->v6, net);
}
