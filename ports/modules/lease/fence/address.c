/* SPDX-License-Identifier: BSD-3-Clause */
/* VIP management through rtnetlink, and ARP/ND announcements. */
#include "ports/modules/lease/fence/address.h"

#include <errno.h>
#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/ip.h>
#include <linux/ipv6.h>

#include "lib/base/bytes.h"
#include "lib/base/ip_address.h"
#include "lib/base/macros.h"
#include "ports/os/netlink.h"

#define OUR_PROTOCOL  83 /* IFA_PROTO value that marks Starling's addresses; the kernel uses 0-3 */
#define VIPS_MAX      256
/* Metric of the route to a VIP's subnet, so high that the host's own routes take precedence. */
#define SUBNET_METRIC INT32_MAX

static void init_address_request(struct sl_netlink_request *request, uint16_t type, uint16_t flags,
                                 const struct sl_link_address *a, bool *is_v4)
{
    const struct sl_endpoint at = sl_endpoint_v6(a->ip, 0);
    *is_v4 = sl_endpoint_is_v4(&at);
    const size_t bytes = *is_v4 ? 4 : 16;
    /*
     * Skip duplicate address detection, which takes a second. The lease already ensures
     * exclusivity.
     */
    const struct ifaddrmsg fixed = {.ifa_family = *is_v4 ? AF_INET : AF_INET6,
                                    .ifa_prefixlen = a->prefix_bits,
                                    .ifa_flags = *is_v4 ? 0 : IFA_F_NODAD,
                                    .ifa_index = a->link};
    struct nlmsghdr *m = sl_netlink_init_request(request, type, flags, &fixed, sizeof(fixed));
    mnl_attr_put(m, IFA_LOCAL, bytes, a->ip + 16 - bytes);
}

/* The route that the kernel selects for an IPv4 address. */
struct route {
    uint32_t link, metric;
    uint8_t prefix_bits;
    bool is_on_link;
};

static void parse_route(void *context, const struct nlmsghdr *message)
{
    struct route *route = context;
    const struct rtmsg *fixed = mnl_nlmsg_get_payload(message);
    route->prefix_bits = fixed->rtm_dst_len;
    route->is_on_link = fixed->rtm_type == RTN_UNICAST && fixed->rtm_scope == RT_SCOPE_LINK;
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*fixed), RTA_OIF), &route->link,
                         sizeof(route->link));
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*fixed), RTA_PRIORITY),
                         &route->metric, sizeof(route->metric));
}

/* Return true if the host has its own on-link route to a wider subnet around an IPv4 VIP's. */
static bool is_within_host_subnet(int netlink, const struct sl_link_address *a)
{
    struct sl_netlink_request request;
    struct route route = {.is_on_link = false};
    const struct rtmsg fixed = {
        .rtm_family = AF_INET, .rtm_dst_len = 32, .rtm_flags = RTM_F_FIB_MATCH};
    struct nlmsghdr *m = sl_netlink_init_request(&request, RTM_GETROUTE, 0, &fixed, sizeof(fixed));
    mnl_attr_put(m, RTA_DST, 4, a->ip + sizeof(SL_V4_PREFIX));
    (void)sl_netlink_transact(netlink, &request, parse_route, &route);
    const bool is_host_route = route.is_on_link && route.metric != SUBNET_METRIC;
    return is_host_route && route.link == a->link && route.prefix_bits < a->prefix_bits;
}

static void parse_vrf_table(void *table, const struct nlmsghdr *message)
{
    const struct nlattr *info =
        sl_netlink_find_attr(message, sizeof(struct ifinfomsg), IFLA_LINKINFO);
    char kind[sizeof("vrf")] = "";
    sl_netlink_copy_attr(sl_netlink_find_nested(info, IFLA_INFO_SLAVE_KIND), kind, sizeof(kind));
    const struct nlattr *port = sl_netlink_find_nested(info, IFLA_INFO_SLAVE_DATA);
    if (memcmp(kind, "vrf", sizeof(kind)) == 0)
        sl_netlink_copy_attr(sl_netlink_find_nested(port, IFLA_VRF_PORT_TABLE), table,
                             sizeof(uint32_t));
}

/*
 * Add or renew the route to an IPv6 VIP's subnet, which expires by itself. The kernel must not
 * manage it, because with the address, it removes the subnet's best route, which is the host's.
 */
static void renew_ipv6_route(int netlink, const struct sl_link_address *a)
{
    struct sl_netlink_request request;
    uint32_t table = RT_TABLE_MAIN;
    const struct ifinfomsg link = {.ifi_index = (int)a->link};
    sl_netlink_init_request(&request, RTM_GETLINK, 0, &link, sizeof(link));
    (void)sl_netlink_transact(netlink, &request, parse_vrf_table, &table);

    const struct rtmsg fixed = {.rtm_family = AF_INET6,
                                .rtm_dst_len = a->prefix_bits,
                                .rtm_protocol = RTPROT_KERNEL,
                                .rtm_type = RTN_UNICAST};
    struct nlmsghdr *m =
        sl_netlink_init_request(&request, RTM_NEWROUTE, NLM_F_CREATE, &fixed, sizeof(fixed));
    mnl_attr_put(m, RTA_DST, sizeof(a->ip), a->ip);
    mnl_attr_put_u32(m, RTA_TABLE, table);
    mnl_attr_put_u32(m, RTA_OIF, a->link);
    mnl_attr_put_u32(m, RTA_PRIORITY, SUBNET_METRIC);
    mnl_attr_put_u32(m, RTA_EXPIRES, SL_ADDRESS_LIFETIME_S);
    (void)sl_netlink_transact(netlink, &request, NULL, NULL); /* a renewal returns -EEXIST */
}

static int assign_address(int netlink, const struct sl_link_address *a, uint16_t flag)
{
    struct sl_netlink_request request;
    bool is_v4;
    init_address_request(&request, RTM_NEWADDR, NLM_F_CREATE | flag, a, &is_v4);
    /*
     * Keep the VIP from becoming the source of the host's own connections. For IPv6, mark it
     * deprecated. IPv4 uses the subnet's primary address instead.
     */
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = is_v4 ? SL_ADDRESS_LIFETIME_S : 0,
                                           .ifa_valid = SL_ADDRESS_LIFETIME_S};
    mnl_attr_put(&request.header, IFA_CACHEINFO, sizeof(lifetime), &lifetime);
    mnl_attr_put_u8(&request.header, IFA_PROTO, OUR_PROTOCOL);
    /* A routing daemon that announces a /32 or /128 VIP would take over the metric. */
    const bool has_subnet = a->prefix_bits < (is_v4 ? 32 : 128);
    if (has_subnet && is_v4) {
        mnl_attr_put_u32(&request.header, IFA_RT_PRIORITY, SUBNET_METRIC);
        /* A longer prefix wins at any metric, and would make the VIP the host's source address. */
        if (is_within_host_subnet(netlink, a))
            mnl_attr_put_u32(&request.header, IFA_FLAGS, IFA_F_NOPREFIXROUTE);
    } else if (has_subnet) {
        mnl_attr_put_u32(&request.header, IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
    }
    const int error = sl_netlink_transact(netlink, &request, NULL, NULL);
    if (error == 0 && has_subnet && !is_v4)
        renew_ipv6_route(netlink, a);
    return error;
}

int sl_address_add(int netlink, const struct sl_link_address *a)
{
    return assign_address(netlink, a, NLM_F_EXCL) == 0 ? 1
                                                       : assign_address(netlink, a, NLM_F_REPLACE);
}

int sl_address_remove(int netlink, const struct sl_link_address *a)
{
    struct sl_netlink_request request;
    bool is_v4;
    init_address_request(&request, RTM_DELADDR, 0, a, &is_v4);
    int error = sl_netlink_transact(netlink, &request, NULL, NULL);
    return error == -EADDRNOTAVAIL || error == -ENODEV || error == -ENXIO ? 0 : error;
}

int sl_address_set_promote_secondaries(int netlink, uint32_t link, bool enable)
{
    struct sl_netlink_request request;
    const struct ifinfomsg fixed = {.ifi_index = (int)link};
    struct nlmsghdr *m = sl_netlink_init_request(&request, RTM_SETLINK, 0, &fixed, sizeof(fixed));
    struct nlattr *families = mnl_attr_nest_start(m, IFLA_AF_SPEC);
    struct nlattr *v4 = mnl_attr_nest_start(m, AF_INET);
    struct nlattr *settings = mnl_attr_nest_start(m, IFLA_INET_CONF);
    mnl_attr_put_u32(m, IPV4_DEVCONF_PROMOTE_SECONDARIES, enable);
    mnl_attr_nest_end(m, settings);
    mnl_attr_nest_end(m, v4);
    mnl_attr_nest_end(m, families);
    return sl_netlink_transact(netlink, &request, NULL, NULL);
}

static void parse_promote_secondaries(void *value, const struct nlmsghdr *message)
{
    const struct nlattr *families =
        sl_netlink_find_attr(message, sizeof(struct ifinfomsg), IFLA_AF_SPEC);
    uint32_t settings[IPV4_DEVCONF_PROMOTE_SECONDARIES] = {0}; /* setting N is at index N - 1 */
    sl_netlink_copy_attr(
        sl_netlink_find_nested(sl_netlink_find_nested(families, AF_INET), IFLA_INET_CONF), settings,
        sizeof(settings));
    *(bool *)value = settings[IPV4_DEVCONF_PROMOTE_SECONDARIES - 1] != 0;
}

bool sl_address_promotes_secondaries(int netlink, uint32_t link)
{
    struct sl_netlink_request request;
    const struct ifinfomsg fixed = {.ifi_index = (int)link};
    bool is_enabled = true;
    sl_netlink_init_request(&request, RTM_GETLINK, 0, &fixed, sizeof(fixed));
    (void)sl_netlink_transact(netlink, &request, parse_promote_secondaries, &is_enabled);
    return is_enabled;
}

static void parse_disable_ipv6(void *value, const struct nlmsghdr *message)
{
    const struct nlattr *families =
        sl_netlink_find_attr(message, sizeof(struct ifinfomsg), IFLA_AF_SPEC);
    uint32_t settings[DEVCONF_DISABLE_IPV6 + 1] = {0};
    sl_netlink_copy_attr(
        sl_netlink_find_nested(sl_netlink_find_nested(families, AF_INET6), IFLA_INET6_CONF),
        settings, sizeof(settings));
    *(bool *)value = settings[DEVCONF_DISABLE_IPV6] != 0;
}

bool sl_address_is_ipv6_disabled(int netlink, uint32_t link)
{
    struct sl_netlink_request request;
    const struct ifinfomsg fixed = {.ifi_index = (int)link};
    bool is_disabled = false;
    sl_netlink_init_request(&request, RTM_GETLINK, 0, &fixed, sizeof(fixed));
    (void)sl_netlink_transact(netlink, &request, parse_disable_ipv6, &is_disabled);
    return is_disabled;
}

/* A parsed RTM_NEWADDR message. */
struct kernel_address {
    struct sl_link_address address;
    bool is_v4, is_secondary, is_short_lived, is_ours;
    enum sl_address_use use;
};

static enum sl_address_use use_from_flags(uint8_t flags)
{
    if (flags & IFA_F_DADFAILED)
        return SL_ADDRESS_USE_DAD_FAILED;
    return flags & IFA_F_TENTATIVE ? SL_ADDRESS_USE_TENTATIVE : SL_ADDRESS_USE_ACTIVE;
}

static void get_attribute(const struct nlmsghdr *message, uint16_t type, void *out, size_t bytes)
{
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(struct ifaddrmsg), type), out, bytes);
}

static bool parse_address(const struct nlmsghdr *message, struct kernel_address *out)
{
    const struct ifaddrmsg *fixed = mnl_nlmsg_get_payload(message);
    struct ifa_cacheinfo lifetime = {.ifa_valid = UINT32_MAX};
    uint8_t protocol = 0;
    if (mnl_nlmsg_get_payload_len(message) < sizeof(*fixed) ||
        (fixed->ifa_family != AF_INET && fixed->ifa_family != AF_INET6))
        return false;
    *out = (struct kernel_address){
        .address = {.prefix_bits = fixed->ifa_prefixlen, .link = fixed->ifa_index},
        .is_v4 = fixed->ifa_family == AF_INET};
    const size_t bytes = out->is_v4 ? 4 : 16;
    uint8_t *ip = out->address.ip + 16 - bytes;
    memcpy(out->address.ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
    get_attribute(message, IFA_ADDRESS, ip, bytes);
    /* Prefer IFA_LOCAL, because IFA_ADDRESS is the peer's address on a point-to-point link. */
    get_attribute(message, IFA_LOCAL, ip, bytes);
    get_attribute(message, IFA_CACHEINFO, &lifetime, sizeof(lifetime));
    get_attribute(message, IFA_PROTO, &protocol, sizeof(protocol));
    out->is_secondary = out->is_v4 && (fixed->ifa_flags & IFA_F_SECONDARY) != 0;
    out->is_short_lived = lifetime.ifa_valid <= SL_ADDRESS_LIFETIME_S;
    out->is_ours = out->is_short_lived && protocol == OUR_PROTOCOL;
    out->use = use_from_flags(fixed->ifa_flags);
    return true;
}

/* Filter and results of an address dump. With no filter set, all Starling addresses match. */
struct search {
    const uint8_t *ip; /* if set, match this address where another program has added it */
    /* If set, match a VIP that is the primary address of this subnet. */
    const struct sl_link_address *subnet;
    uint32_t count;
    struct kernel_address found[VIPS_MAX];
};

static bool is_in_subnet(const struct kernel_address *entry, const struct sl_link_address *subnet)
{
    const uint64_t difference =
        sl_be32_load(entry->address.ip + 12) ^ sl_be32_load(subnet->ip + 12);
    return entry->is_v4 && entry->address.link == subnet->link &&
           entry->address.prefix_bits == subnet->prefix_bits &&
           difference >> (32 - subnet->prefix_bits) == 0;
}

static bool is_wanted(const struct search *search, const struct kernel_address *entry)
{
    if (search->ip != NULL)
        return !entry->is_short_lived &&
               memcmp(entry->address.ip, search->ip, sizeof(entry->address.ip)) == 0;
    if (search->subnet != NULL)
        return entry->is_ours && !entry->is_secondary && is_in_subnet(entry, search->subnet);
    return entry->is_ours;
}

static void collect_address(void *context, const struct nlmsghdr *message)
{
    struct search *search = context;
    struct kernel_address entry;
    if (search->count != VIPS_MAX && parse_address(message, &entry) && is_wanted(search, &entry))
        search->found[search->count++] = entry;
}

static int dump_addresses(int netlink, struct search *search)
{
    const int error =
        sl_netlink_list_addresses(netlink, AF_INET, collect_address, search, &search->count);
    return error != 0 ? error
                      : sl_netlink_list_addresses(netlink, AF_INET6, collect_address, search,
                                                  &search->count);
}

bool sl_address_is_foreign_ipv4(const struct nlmsghdr *message)
{
    struct kernel_address entry;
    return parse_address(message, &entry) && entry.is_v4 && !entry.is_short_lived;
}

bool sl_address_message_has_ip(const struct nlmsghdr *message, const uint8_t ip[16])
{
    struct kernel_address entry;
    return parse_address(message, &entry) &&
           memcmp(entry.address.ip, ip, sizeof(entry.address.ip)) == 0;
}

bool sl_address_is_foreign_secondary(const struct nlmsghdr *message,
                                     const struct sl_link_address *ours)
{
    struct kernel_address other;
    return parse_address(message, &other) && other.is_secondary && !other.is_short_lived &&
           is_in_subnet(&other, ours);
}

/*
 * Remove VIPs in a loop, because each removal promotes the next address, which may also be a VIP.
 */
bool sl_address_remove_primary_vips(int netlink, const struct sl_link_address *ours)
{
    uint32_t removed = 0;
    for (; removed < VIPS_MAX; removed++) {
        struct search search = {.subnet = ours};
        if (dump_addresses(netlink, &search) != 0 || search.count == 0 ||
            sl_address_set_promote_secondaries(netlink, ours->link, true) != 0 ||
            sl_address_remove(netlink, &search.found[0].address) != 0)
            break;
    }
    return removed > 0;
}

int sl_address_find_foreign(int netlink, const uint8_t ip[16])
{
    struct search search = {.ip = ip};
    const int error = dump_addresses(netlink, &search);
    return search.count > 0 ? (int)search.found[0].address.link : error;
}

int sl_address_get_foreign_use(int netlink, const uint8_t ip[16])
{
    struct search search = {.ip = ip};
    const int error = dump_addresses(netlink, &search);
    enum sl_address_use best = SL_ADDRESS_USE_ABSENT;
    for (uint32_t i = 0; i < search.count; i++)
        best = SL_MAX(best, search.found[i].use);
    return error != 0 ? error : (int)best;
}

int sl_address_remove_all(int netlink)
{
    struct search search = {.ip = NULL};
    const int dump_error = dump_addresses(netlink, &search);
    int error = 0;
    for (uint32_t i = 0; i < search.count && error == 0; i++)
        error = sl_address_remove(netlink, &search.found[i].address);
    return error != 0 ? error : dump_error;
}

/* ---- Interfaces ---- */

void sl_vip_link_refresh(struct sl_vip_link *link, int fd)
{
    struct ifreq request;
    memset(&request, 0, sizeof(request));
    memcpy(request.ifr_name, link->name, sizeof(link->name));
    link->index = ioctl(fd, SIOCGIFINDEX, &request) == 0 ? (uint32_t)request.ifr_ifindex : 0;
    const int flags = ioctl(fd, SIOCGIFFLAGS, &request) == 0 ? request.ifr_flags : 0;
    link->has_carrier = (flags & IFF_RUNNING) != 0;
    const bool has_kind = ioctl(fd, SIOCGIFHWADDR, &request) == 0;
    link->is_ethernet = has_kind && request.ifr_hwaddr.sa_family == ARPHRD_ETHER;
    link->uses_arp = link->is_ethernet && !(flags & IFF_NOARP);
    link->is_loopback = has_kind && request.ifr_hwaddr.sa_family == ARPHRD_LOOPBACK;
    memcpy(link->mac, request.ifr_hwaddr.sa_data, sizeof(link->mac));
}

/*
 * Return true if `ip` is the interface's first IPv4 address, apart from those with a label. This
 * avoids a dump of all addresses, which would delay a failover.
 */
static bool is_first_address(const struct sl_vip_link *link, const uint8_t ip[16])
{
    struct ifreq request = {};
    struct sockaddr_in first;
    memcpy(request.ifr_name, link->name, sizeof(link->name));
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    const bool has_address = ioctl(fd, SIOCGIFADDR, &request) == 0;
    close(fd);
    memcpy(&first, &request.ifr_addr, sizeof(first));
    return has_address &&
           memcmp(&first.sin_addr, ip + sizeof(SL_V4_PREFIX), sizeof(first.sin_addr)) == 0;
}

void sl_vip_link_protect_routes(const struct sl_vip_link *link, int netlink, const uint8_t ip[16])
{
    static const uint8_t placeholder[4] = {127, OUR_PROTOCOL, 0, 1};
    struct sl_netlink_request request;
    char label[IFNAMSIZ];
    if (!is_first_address(link, ip))
        return;
    const struct ifaddrmsg fixed = {.ifa_family = AF_INET,
                                    .ifa_prefixlen = 32,
                                    .ifa_scope = RT_SCOPE_HOST,
                                    .ifa_index = link->index};
    struct nlmsghdr *m =
        sl_netlink_init_request(&request, RTM_NEWADDR, NLM_F_CREATE, &fixed, sizeof(fixed));
    mnl_attr_put(m, IFA_LOCAL, sizeof(placeholder), placeholder);
    /* The label hides it from programs that ask for the interface's address by name. */
    snprintf(label, sizeof(label), "%.12s:sl", link->name);
    mnl_attr_put_strz(m, IFA_LABEL, label);
    (void)sl_netlink_transact(netlink, &request, NULL, NULL); /* -EEXIST from the second time on */
}

int sl_vip_link_open_announce_socket(void)
{
    /* Use protocol 0, so that the socket can send but receives no packets. */
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    return fd >= 0 ? fd : -errno;
}

void sl_vip_link_send(uint32_t link, int packet_fd, const struct sl_probe_packet *packet)
{
    struct sockaddr_ll to = {.sll_family = AF_PACKET,
                             .sll_protocol = htons(packet->ether_type),
                             .sll_ifindex = (int)link,
                             .sll_halen = ETH_ALEN};
    sl_mac_number_store(to.sll_addr, packet->to_mac);
    (void)sendto(packet_fd, packet->l3, packet->length_bytes, 0, (const struct sockaddr *)&to,
                 sizeof(to));
}

/*
 * Return true if the interface forwards IPv6. Its neighbor advertisements then need the router
 * flag, or hosts stop using it as a default router (RFC 4861, 7.2.5).
 */
static bool is_router(const struct sl_vip_link *link)
{
    char path[64], value = '0';
    snprintf(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/forwarding", link->name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_read = read(fd, &value, 1) == 1;
    close(fd);
    return is_read && value != '0';
}

void sl_vip_link_announce(const struct sl_vip_link *link, int packet_fd, const uint8_t ip[16])
{
    const struct sl_endpoint at = sl_endpoint_v6(ip, 0);
    if (!link->is_ethernet)
        return;
    const struct sl_probe_packet packet = sl_probe_packet_build_announcement(
        sl_mac_number(link->mac), &at, !sl_endpoint_is_v4(&at) && is_router(link));
    sl_vip_link_send(link->index, packet_fd, &packet);
}
