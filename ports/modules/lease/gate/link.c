/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/gate/link.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "lib/starling/endpoint.h"

void sl_served_link_read(struct sl_served_link *l, int fd)
{
    struct ifreq request;
    memset(&request, 0, sizeof(request));
    memcpy(request.ifr_name, l->name, sizeof(l->name));
    l->index = ioctl(fd, SIOCGIFINDEX, &request) == 0 ? (uint32_t)request.ifr_ifindex : 0;
    l->has_carrier = ioctl(fd, SIOCGIFFLAGS, &request) == 0 && (request.ifr_flags & IFF_RUNNING);
    const bool has_kind = ioctl(fd, SIOCGIFHWADDR, &request) == 0;
    l->is_ethernet = has_kind && request.ifr_hwaddr.sa_family == ARPHRD_ETHER;
    l->is_loopback = has_kind && request.ifr_hwaddr.sa_family == ARPHRD_LOOPBACK;
    memcpy(l->mac, request.ifr_hwaddr.sa_data, sizeof(l->mac));
}

int sl_served_link_open_announcer(void)
{
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0); /* receives nothing */
    return fd >= 0 ? fd : -errno;
}

static void send_frame(const struct sl_served_link *l, int fd, uint16_t protocol,
                       const uint8_t mac[ETH_ALEN], const void *packet, size_t bytes)
{
    struct sockaddr_ll to = {.sll_family = AF_PACKET,
                             .sll_protocol = htons(protocol),
                             .sll_ifindex = (int)l->index,
                             .sll_halen = ETH_ALEN};
    memcpy(to.sll_addr, mac, ETH_ALEN);
    (void)sendto(fd, packet, bytes, 0, (const struct sockaddr *)&to, sizeof(to));
}

static void announce_v4(const struct sl_served_link *l, int fd, const uint8_t ip[4])
{
    static const uint8_t everybody[ETH_ALEN] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    struct ether_arp arp = {
        .ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)}};
    memcpy(arp.arp_sha, l->mac, ETH_ALEN);
    memcpy(arp.arp_spa, ip, 4);
    memcpy(arp.arp_tpa, ip, 4);
    send_frame(l, fd, ETH_P_ARP, everybody, &arp, sizeof(arp));
}

/* Hosts drop a default router whose advertisement lacks the router flag (RFC 4861, 7.2.5). */
static bool is_router(const struct sl_served_link *l)
{
    char path[64], value = '0';
    snprintf(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/forwarding", l->name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_read = read(fd, &value, 1) == 1;
    close(fd);
    return is_read && value != '0';
}

struct advertisement {
    struct ip6_hdr ip;
    struct nd_neighbor_advert message;
    struct nd_opt_hdr option;
    uint8_t mac[ETH_ALEN];
};

/* RFC 4443, 2.3: the sum covers both addresses, the length, the protocol and the message. */
static uint16_t checksum(const struct advertisement *a)
{
    const uint8_t *bytes = (const uint8_t *)a;
    uint32_t sum = ntohs(a->ip.ip6_plen) + (uint32_t)IPPROTO_ICMPV6;
    for (size_t at = offsetof(struct ip6_hdr, ip6_src); at < sizeof(*a); at += 2)
        sum += (uint32_t)bytes[at] << 8 | bytes[at + 1];
    sum = (sum >> 16) + (sum & 0xffff);
    return htons((uint16_t) ~(sum + (sum >> 16)));
}

static void announce_v6(const struct sl_served_link *l, int fd, const uint8_t ip[16])
{
    static const uint8_t all_nodes[16] = {0xff, 0x02, [15] = 1};
    static const uint8_t all_nodes_mac[ETH_ALEN] = {0x33, 0x33, 0, 0, 0, 1};
    struct advertisement a = {.option = {ND_OPT_TARGET_LINKADDR, 1}};
    a.ip.ip6_flow = htonl(6u << 28);
    a.ip.ip6_plen = htons(sizeof(a) - sizeof(a.ip));
    a.ip.ip6_nxt = IPPROTO_ICMPV6;
    a.ip.ip6_hlim = 255;
    memcpy(&a.ip.ip6_src, ip, 16);
    memcpy(&a.ip.ip6_dst, all_nodes, 16);
    a.message.nd_na_type = ND_NEIGHBOR_ADVERT;
    a.message.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE | (is_router(l) ? ND_NA_FLAG_ROUTER : 0);
    memcpy(&a.message.nd_na_target, ip, 16);
    memcpy(a.mac, l->mac, ETH_ALEN);
    a.message.nd_na_cksum = checksum(&a);
    send_frame(l, fd, ETH_P_IPV6, all_nodes_mac, &a, sizeof(a));
}

void sl_served_link_announce(const struct sl_served_link *l, int announcer, const uint8_t ip[16])
{
    const struct sl_endpoint at = sl_endpoint_v6(ip, 0);
    if (!l->is_ethernet)
        return;
    if (sl_endpoint_is_v4(&at))
        announce_v4(l, announcer, ip + sizeof(SL_V4_PREFIX));
    else
        announce_v6(l, announcer, ip);
}
