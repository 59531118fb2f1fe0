/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * XDP program for shared interfaces. It redirects packets for the node's addresses to the AF_XDP
 * socket, and passes all others to the kernel.
 */
#include <linux/bpf.h>
#include <linux/icmpv6.h>
#include <linux/if_ether.h>
#include <linux/ip.h>
#include <linux/ipv6.h>

#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

/* DPDK's driver finds this map by its name, and puts the socket of each receive queue there. */
struct {
    __uint(type, BPF_MAP_TYPE_XSKMAP);
    __uint(max_entries, 256);
    __type(key, __u32);
    __type(value, __u32);
} xsks_map SEC(".maps");

/* share.c replaces this placeholder with the node's IPv4 and IPv6 addresses. */
const volatile char addresses[20] __attribute__((aligned(4))) = "the node's addresses";

struct arp {
    __u8 head[8], sender_mac[6], sender[4], target_mac[6], target[4];
};

#define SOLICITATION  135
#define ADVERTISEMENT 136

struct discovery {
    struct ipv6hdr ip;
    struct icmp6hdr icmp;
    __u8 target[16];
};

static __always_inline int is_node_address(const void *address, unsigned first, unsigned bytes)
{
    const __u16 *words = address;
    const volatile __u16 *mine = (const volatile __u16 *)(addresses + first);
    for (unsigned i = 0; i < bytes / 2; i++)
        if (words[i] != mine[i])
            return 0;
    return 1;
}

/* Also match the sender address, so that the node can detect address conflicts. */
static __always_inline int is_arp_for_node(const struct arp *arp, const void *end)
{
    return (const void *)(arp + 1) <= end &&
           (is_node_address(arp->target, 0, 4) || is_node_address(arp->sender, 0, 4));
}

static __always_inline int is_ipv4_for_node(const struct iphdr *ip, const void *end)
{
    return (const void *)(ip + 1) <= end && is_node_address(&ip->daddr, 0, 4);
}

/* Neighbor solicitations and conflicting advertisements are multicast, so match their target. */
static __always_inline int is_ipv6_for_node(const struct discovery *nd, const void *end)
{
    if ((const void *)(&nd->ip + 1) > end)
        return 0;
    if (is_node_address(&nd->ip.daddr, 4, 16))
        return 1;
    return (const void *)(nd + 1) <= end && nd->ip.nexthdr == IPPROTO_ICMPV6 &&
           (nd->icmp.icmp6_type == SOLICITATION || nd->icmp.icmp6_type == ADVERTISEMENT) &&
           is_node_address(nd->target, 4, 16);
}

SEC("xdp")
int starling_share(struct xdp_md *frame)
{
    const struct ethhdr *ethernet = (const void *)(long)frame->data;
    const void *end = (const void *)(long)frame->data_end, *packet = ethernet + 1;
    int is_for_node = 0;
    if (packet > end)
        return XDP_PASS;
    if (ethernet->h_proto == bpf_htons(ETH_P_IP))
        is_for_node = is_ipv4_for_node(packet, end);
    else if (ethernet->h_proto == bpf_htons(ETH_P_IPV6))
        is_for_node = is_ipv6_for_node(packet, end);
    else if (ethernet->h_proto == bpf_htons(ETH_P_ARP))
        is_for_node = is_arp_for_node(packet, end);
    /* If this queue has no socket, the kernel gets the frame. */
    return is_for_node ? bpf_redirect_map(&xsks_map, frame->rx_queue_index, XDP_PASS) : XDP_PASS;
}
