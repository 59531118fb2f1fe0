/* SPDX-License-Identifier: BSD-3-Clause */
/* The kernel runs this XDP program for each frame that an interface receives. Frames for the node's
 * addresses go to the node, and all others to the kernel, which has other addresses there. */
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

/* share.c replaces these 20 bytes by the node's IPv4 address and its IPv6 address. */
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

static __always_inline int is_mine(const void *address, unsigned first, unsigned bytes)
{
    const __u16 *is = address;
    const volatile __u16 *mine = (const volatile __u16 *)(addresses + first);
    for (unsigned i = 0; i < bytes / 2; i++)
        if (is[i] != mine[i])
            return 0;
    return 1;
}

/* If the sender's address is the node's, another host uses the address, too. */
static __always_inline int is_arp_for_node(const struct arp *arp, const void *end)
{
    return (const void *)(arp + 1) <= end &&
           (is_mine(arp->target, 0, 4) || is_mine(arp->sender, 0, 4));
}

static __always_inline int is_ipv4_for_node(const struct iphdr *ip, const void *end)
{
    return (const void *)(ip + 1) <= end && is_mine(&ip->daddr, 0, 4);
}

/* Neighbors ask a group for the node's MAC address. Another host that uses the node's address
 * announces that to a group, too. */
static __always_inline int is_ipv6_for_node(const struct discovery *nd, const void *end)
{
    if ((const void *)(&nd->ip + 1) > end)
        return 0;
    if (is_mine(&nd->ip.daddr, 4, 16))
        return 1;
    return (const void *)(nd + 1) <= end && nd->ip.nexthdr == IPPROTO_ICMPV6 &&
           (nd->icmp.icmp6_type == SOLICITATION || nd->icmp.icmp6_type == ADVERTISEMENT) &&
           is_mine(nd->target, 4, 16);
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
