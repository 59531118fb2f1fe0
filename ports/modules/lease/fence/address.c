/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/fence/address.h"

#include <errno.h>
#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/ip.h>

#include "lib/api/ip_address.h"
#include "lib/base/bytes.h"
#include "ports/os/netlink.h"

#define OUR_PROTOCOL 83 /* the value of IFA_PROTO; the kernel's own are below 4 */
#define OURS_MAX     256

static void begin(struct sl_netlink_request *request, uint16_t type, uint16_t flags,
                  const struct sl_link_address *a, bool *is_v4)
{
    const struct sl_endpoint at = sl_endpoint_v6(a->ip, 0);
    *is_v4 = sl_endpoint_is_v4(&at);
    const size_t bytes = *is_v4 ? 4 : 16;
    /* The lease has shown that the address is free, and detecting duplicates takes a second. */
    const struct ifaddrmsg fixed = {.ifa_family = *is_v4 ? AF_INET : AF_INET6,
                                    .ifa_prefixlen = a->prefix_bits,
                                    .ifa_flags = *is_v4 ? 0 : IFA_F_NODAD,
                                    .ifa_index = a->link};
    struct nlmsghdr *m = sl_netlink_begin(request, type, flags, &fixed, sizeof(fixed));
    mnl_attr_put(m, IFA_LOCAL, bytes, a->ip + 16 - bytes);
}

static int set(int netlink, const struct sl_link_address *a, uint16_t flag)
{
    struct sl_netlink_request request;
    bool is_v4;
    begin(&request, RTM_NEWADDR, NLM_F_CREATE | flag, a, &is_v4);
    /* The machine's own connections must not start from an address that moves. IPv6 avoids an
     * address that is not preferred, and IPv4 takes the first one of a network. */
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = is_v4 ? SL_ADDRESS_LIFETIME_S : 0,
                                           .ifa_valid = SL_ADDRESS_LIFETIME_S};
    mnl_attr_put(&request.header, IFA_CACHEINFO, sizeof(lifetime), &lifetime);
    mnl_attr_put_u8(&request.header, IFA_PROTO, OUR_PROTOCOL);
    return sl_netlink_ask(netlink, &request, NULL, NULL);
}

int sl_address_add(int netlink, const struct sl_link_address *a)
{
    return set(netlink, a, NLM_F_EXCL) == 0 ? 1 : set(netlink, a, NLM_F_REPLACE);
}

int sl_address_remove(int netlink, const struct sl_link_address *a)
{
    struct sl_netlink_request request;
    bool is_v4;
    begin(&request, RTM_DELADDR, 0, a, &is_v4);
    int error = sl_netlink_ask(netlink, &request, NULL, NULL);
    return error == -EADDRNOTAVAIL || error == -ENODEV || error == -ENXIO ? 0 : error;
}

int sl_address_spare_others(int netlink, uint32_t link, bool enable)
{
    struct sl_netlink_request request;
    const struct ifinfomsg fixed = {.ifi_index = (int)link};
    struct nlmsghdr *m = sl_netlink_begin(&request, RTM_SETLINK, 0, &fixed, sizeof(fixed));
    struct nlattr *families = mnl_attr_nest_start(m, IFLA_AF_SPEC);
    struct nlattr *v4 = mnl_attr_nest_start(m, AF_INET);
    struct nlattr *settings = mnl_attr_nest_start(m, IFLA_INET_CONF);
    mnl_attr_put_u32(m, IPV4_DEVCONF_PROMOTE_SECONDARIES, enable);
    mnl_attr_nest_end(m, settings);
    mnl_attr_nest_end(m, v4);
    mnl_attr_nest_end(m, families);
    return sl_netlink_ask(netlink, &request, NULL, NULL);
}

static void parse_promote_secondaries(void *value, const struct nlmsghdr *message)
{
    const struct nlattr *families =
        sl_netlink_find(message, sizeof(struct ifinfomsg), IFLA_AF_SPEC);
    uint32_t settings[IPV4_DEVCONF_PROMOTE_SECONDARIES] = {0}; /* numbered from 1 */
    sl_netlink_get(sl_netlink_find_in(sl_netlink_find_in(families, AF_INET), IFLA_INET_CONF),
                   settings, sizeof(settings));
    *(bool *)value = settings[IPV4_DEVCONF_PROMOTE_SECONDARIES - 1] != 0;
}

bool sl_address_promotes_secondaries(int netlink, uint32_t link)
{
    struct sl_netlink_request request;
    const struct ifinfomsg fixed = {.ifi_index = (int)link};
    bool is_enabled = true;
    sl_netlink_begin(&request, RTM_GETLINK, 0, &fixed, sizeof(fixed));
    (void)sl_netlink_ask(netlink, &request, parse_promote_secondaries, &is_enabled);
    return is_enabled;
}

/* An address as the kernel describes it. */
struct described {
    struct sl_link_address is;
    bool is_v4, is_secondary, is_brief, is_ours;
};

static void get(const struct nlmsghdr *message, uint16_t type, void *out, size_t bytes)
{
    sl_netlink_get(sl_netlink_find(message, sizeof(struct ifaddrmsg), type), out, bytes);
}

static bool describe(const struct nlmsghdr *message, struct described *out)
{
    const struct ifaddrmsg *fixed = mnl_nlmsg_get_payload(message);
    struct ifa_cacheinfo lifetime = {.ifa_valid = UINT32_MAX};
    uint8_t protocol = 0;
    if (mnl_nlmsg_get_payload_len(message) < sizeof(*fixed) ||
        (fixed->ifa_family != AF_INET && fixed->ifa_family != AF_INET6))
        return false;
    *out = (struct described){.is = {.prefix_bits = fixed->ifa_prefixlen, .link = fixed->ifa_index},
                              .is_v4 = fixed->ifa_family == AF_INET};
    const size_t bytes = out->is_v4 ? 4 : 16;
    uint8_t *ip = out->is.ip + 16 - bytes;
    memcpy(out->is.ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
    get(message, IFA_ADDRESS, ip, bytes);
    get(message, IFA_LOCAL, ip, bytes); /* differs on a link to a peer */
    get(message, IFA_CACHEINFO, &lifetime, sizeof(lifetime));
    get(message, IFA_PROTO, &protocol, sizeof(protocol));
    out->is_secondary = out->is_v4 && (fixed->ifa_flags & IFA_F_SECONDARY) != 0;
    out->is_brief = lifetime.ifa_valid <= SL_ADDRESS_LIFETIME_S;
    out->is_ours = out->is_brief && protocol == OUR_PROTOCOL;
    return true;
}

/* With neither `ip` nor `behind`, the search is for all our addresses. */
struct search {
    const uint8_t *ip;                    /* for somebody else's address with these bytes */
    const struct sl_link_address *behind; /* for our address that is first in this one's network */
    uint32_t count;
    struct sl_link_address found[OURS_MAX];
};

static bool is_in_network(const struct described *one, const struct sl_link_address *of)
{
    const uint64_t difference = sl_be32_load(one->is.ip + 12) ^ sl_be32_load(of->ip + 12);
    return one->is_v4 && one->is.link == of->link && one->is.prefix_bits == of->prefix_bits &&
           difference >> (32 - of->prefix_bits) == 0;
}

static void note(void *context, const struct nlmsghdr *message)
{
    struct search *s = context;
    struct described one;
    if (s->count == OURS_MAX || !describe(message, &one))
        return;
    if (s->ip != NULL ? !one.is_brief && memcmp(one.is.ip, s->ip, sizeof(one.is.ip)) == 0
                      : one.is_ours && (s->behind == NULL ||
                                        (!one.is_secondary && is_in_network(&one, s->behind))))
        s->found[s->count++] = one.is;
}

static int search(int netlink, struct search *s)
{
    const int error = sl_netlink_list_addresses(netlink, AF_INET, note, s, &s->count);
    return error != 0 ? error : sl_netlink_list_addresses(netlink, AF_INET6, note, s, &s->count);
}

bool sl_address_may_be_behind(const struct nlmsghdr *news, const struct sl_link_address *ours)
{
    struct described other;
    return describe(news, &other) && other.is_secondary && !other.is_brief &&
           is_in_network(&other, ours);
}

/* Each removal makes the next address the first, and that may be ours again. */
bool sl_address_make_way(int netlink, const struct sl_link_address *ours)
{
    uint32_t removed = 0;
    for (; removed < OURS_MAX; removed++) {
        struct search s = {.behind = ours};
        if (search(netlink, &s) != 0 || s.count == 0 ||
            sl_address_spare_others(netlink, ours->link, true) != 0 ||
            sl_address_remove(netlink, &s.found[0]) != 0)
            break;
    }
    return removed > 0;
}

int sl_address_find_foreign(int netlink, const uint8_t ip[16])
{
    struct search s = {.ip = ip};
    const int error = search(netlink, &s);
    return s.count > 0 ? (int)s.found[0].link : error;
}

int sl_address_remove_all(int netlink)
{
    struct search s = {.ip = NULL};
    const int unread = search(netlink, &s);
    int error = 0;
    for (uint32_t i = 0; i < s.count && error == 0; i++)
        error = sl_address_remove(netlink, &s.found[i]);
    return error != 0 ? error : unread;
}

/* ---- interfaces ---- */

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

static void send_arp(const struct sl_served_link *l, int fd, const uint8_t from[4],
                     const uint8_t ip[4])
{
    static const uint8_t everybody[ETH_ALEN] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    struct ether_arp arp = {
        .ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)}};
    memcpy(arp.arp_sha, l->mac, ETH_ALEN);
    memcpy(arp.arp_spa, from, 4);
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

/* A solicitation has the form of an advertisement. to: a multicast address. */
static void send_discovery(const struct sl_served_link *l, int fd, uint8_t type,
                           const uint8_t from[16], const uint8_t to[16], const uint8_t ip[16])
{
    const uint8_t to_mac[ETH_ALEN] = {0x33, 0x33, to[12], to[13], to[14], to[15]};
    const bool asks = type == ND_NEIGHBOR_SOLICIT;
    struct advertisement a = {
        .option = {asks ? ND_OPT_SOURCE_LINKADDR : ND_OPT_TARGET_LINKADDR, 1}};
    a.ip.ip6_flow = htonl(6u << 28);
    a.ip.ip6_plen = htons(sizeof(a) - sizeof(a.ip));
    a.ip.ip6_nxt = IPPROTO_ICMPV6;
    a.ip.ip6_hlim = 255;
    memcpy(&a.ip.ip6_src, from, 16);
    memcpy(&a.ip.ip6_dst, to, 16);
    a.message.nd_na_type = type;
    if (!asks)
        a.message.nd_na_flags_reserved =
            ND_NA_FLAG_OVERRIDE | (is_router(l) ? ND_NA_FLAG_ROUTER : 0);
    memcpy(&a.message.nd_na_target, ip, 16);
    memcpy(a.mac, l->mac, ETH_ALEN);
    a.message.nd_na_cksum = checksum(&a);
    send_frame(l, fd, ETH_P_IPV6, to_mac, &a, sizeof(a));
}

void sl_served_link_announce(const struct sl_served_link *l, int announcer, const uint8_t ip[16])
{
    static const uint8_t all_nodes[16] = {0xff, 0x02, [15] = 1};
    const struct sl_endpoint at = sl_endpoint_v6(ip, 0);
    if (!l->is_ethernet)
        return;
    if (sl_endpoint_is_v4(&at))
        send_arp(l, announcer, ip + sizeof(SL_V4_PREFIX), ip + sizeof(SL_V4_PREFIX));
    else
        send_discovery(l, announcer, ND_NEIGHBOR_ADVERT, ip, all_nodes, ip);
}

/* IPv6 needs some sender: without one, the answer would draw all hosts to the one that answers. */
void sl_served_link_ask(const struct sl_served_link *l, int announcer, bool is_v6,
                        const uint8_t *ip)
{
    static const uint8_t nobody[4] = {0}; /* RFC 5227, 2.1.1 */
    if (!is_v6) {
        send_arp(l, announcer, nobody, ip);
        return;
    }
    const uint8_t solicited[16] = {0xff, 0x02, [11] = 1, 0xff, ip[13], ip[14], ip[15]};
    uint8_t from[16] = {0xfe, 0x80};
    memcpy(from + sizeof(from) - ETH_ALEN, l->mac, ETH_ALEN);
    send_discovery(l, announcer, ND_NEIGHBOR_SOLICIT, from, solicited, ip);
}
