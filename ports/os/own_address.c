/* SPDX-License-Identifier: BSD-3-Clause */
/* Local address selection. */
#include "ports/os/own_address.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/in6.h> /* must follow the C library's headers */

#include "ports/os/netlink.h"

/*
 * Documentation addresses (RFC 5737, RFC 3849), used as destinations to look up the default route.
 */
static const uint8_t remote_v4[4] = {192, 0, 2, 1};
static const uint8_t remote_v6[16] = {0x20, 0x01, 0x0d, 0xb8, [15] = 1};

static struct sl_own_address address_from_sockaddr(const struct sockaddr *address)
{
    struct sl_own_address found = {.set = true};
    if (address->sa_family == AF_INET)
        memcpy(found.ip, &((const struct sockaddr_in *)(const void *)address)->sin_addr, 4);
    else
        memcpy(found.ip, &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr, 16);
    return found;
}

struct listing {
    int netlink;
    uint8_t family;
    uint32_t capacity;
    struct sl_address_list list;
    struct sl_listed_address last;
};

static void add_address_to_list(void *context, const struct nlmsghdr *message)
{
    struct listing *listing = context;
    struct sl_listed_address *one = &listing->last, *grown;
    const struct ifaddrmsg *about = NLMSG_DATA(message);
    const struct nlattr *label = sl_netlink_find_attr(message, sizeof(*about), IFA_LABEL);
    const size_t bytes = listing->family == AF_INET ? 4 : 16;
    if (about->ifa_index != one->about.ifa_index) {
        one->interface = (struct ifreq){.ifr_ifindex = (int)about->ifa_index};
        if (ioctl(listing->netlink, SIOCGIFNAME, &one->interface) != 0 ||
            ioctl(listing->netlink, SIOCGIFFLAGS, &one->interface) != 0)
            one->interface.ifr_flags = 0;
    }
    one->about = *about;
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*about), IFA_ADDRESS),
                         one->address.ip, bytes);
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*about), IFA_LOCAL), one->address.ip,
                         bytes);
    if (label != NULL)
        snprintf(one->interface.ifr_name, IFNAMSIZ, "%s", (const char *)(label + 1));
    if (listing->list.count == listing->capacity &&
        (grown = reallocarray(listing->list.all, 2 * listing->capacity + 8, sizeof(*one)))) {
        listing->list.all = grown;
        listing->capacity = 2 * listing->capacity + 8;
    }
    /*
     * Check the family, because a kernel without IPv6 answers an IPv6 dump with all other families.
     */
    if (listing->list.count < listing->capacity && about->ifa_family == listing->family)
        listing->list.all[listing->list.count++] = *one;
}

struct sl_address_list sl_own_address_list(bool is_v6)
{
    struct listing listing = {.netlink = sl_netlink_open(0),
                              .family = is_v6 ? AF_INET6 : AF_INET,
                              .last.address.set = true};
    if (listing.netlink >= 0) {
        (void)sl_netlink_list_addresses(listing.netlink, listing.family, add_address_to_list,
                                        &listing, &listing.list.count);
        close(listing.netlink);
    }
    return listing.list;
}

bool sl_own_address_is_routable(const struct sl_own_address *a, bool is_v6)
{
    static const uint8_t loopback[16] = {[15] = 1}, none[16];
    if (!is_v6)
        return a->ip[0] != 0 && a->ip[0] != 127 && !(a->ip[0] == 169 && a->ip[1] == 254);
    return memcmp(a->ip, none, 16) != 0 && memcmp(a->ip, loopback, 16) != 0 &&
           !sl_ip_is_link_local(a->ip);
}

/* Opens a socket that is bound to `interface`, unless that is empty. Returns the descriptor, or
 * -1. */
static int open_socket(const char *interface, bool is_v6)
{
    int fd = socket(is_v6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || interface[0] == '\0' ||
        setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, interface, (socklen_t)strlen(interface) + 1) ==
            0)
        return fd;
    close(fd);
    return -1;
}

union any_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static socklen_t fill_sockaddr(union any_address *out, bool is_v6, const uint8_t *ip, uint16_t port)
{
    /* Set the UDP port through the IPv6 struct, because it has the same offset in both families. */
    *out = (union any_address){.v6 = {.sin6_port = htons(port)}};
    out->any.sa_family = is_v6 ? AF_INET6 : AF_INET;
    if (is_v6)
        memcpy(&out->v6.sin6_addr, ip, sizeof(out->v6.sin6_addr));
    else
        memcpy(&out->v4.sin_addr, ip, sizeof(out->v4.sin_addr));
    return is_v6 ? sizeof(out->v6) : sizeof(out->v4);
}

/* Test whether a socket can bind to `ip`, which fails during IPv6 duplicate address detection. */
static bool can_bind(const char *interface, bool is_v6, const uint8_t *ip)
{
    union any_address own;
    socklen_t bytes = fill_sockaddr(&own, is_v6, ip, 0);
    int fd = open_socket(interface, is_v6);
    bool is_bound = fd >= 0 && bind(fd, &own.any, bytes) == 0;
    if (fd >= 0)
        close(fd);
    return is_bound;
}

/*
 * Return the source address that the kernel would use to reach `ip`. Connecting a UDP socket
 * performs the route lookup without sending anything.
 */
static struct sl_own_address query_route_source(const char *interface, bool is_v6,
                                                const uint8_t *ip)
{
    struct sl_own_address found = {.set = false};
    const int stable = IPV6_PREFER_SRC_PUBLIC; /* avoid temporary addresses (RFC 8981) */
    const int yes = 1;
    union any_address to, own;
    socklen_t to_bytes = fill_sockaddr(&to, is_v6, ip, 9), bytes = sizeof(own);
    int fd = open_socket(interface, is_v6);
    if (fd < 0)
        return found;
    if (is_v6)
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &stable, sizeof(stable));
    else /* allow connect() to succeed even if `ip` is a broadcast address */
        (void)setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &yes, sizeof(yes));
    if (connect(fd, &to.any, to_bytes) == 0 && getsockname(fd, &own.any, &bytes) == 0)
        found = address_from_sockaddr(&own.any);
    close(fd);
    found.set = found.set && sl_own_address_is_routable(&found, is_v6);
    return found;
}

static void copy_ifaddrmsg(void *context, const struct nlmsghdr *message)
{
    if (message->nlmsg_type == RTM_NEWADDR)
        memcpy(context, NLMSG_DATA(message), sizeof(struct ifaddrmsg));
}

/* Query the flags and prefix length of a local IPv6 address. The result is zeroed on failure. */
static struct ifaddrmsg query_v6_address(const uint8_t *ip)
{
    struct {
        struct ifaddrmsg fixed;
        struct nlattr attribute;
        uint8_t ip[16];
    } query = {{.ifa_family = AF_INET6}, {sizeof(struct nlattr) + 16, IFA_ADDRESS}, {0}};
    struct ifaddrmsg about = {0};
    struct sl_netlink_request request;
    memcpy(query.ip, ip, sizeof(query.ip));
    sl_netlink_init_request(&request, RTM_GETADDR, 0, &query, sizeof(query));
    sl_netlink_transact_once(&request, copy_ifaddrmsg, &about);
    return about;
}

bool sl_own_address_is_deprecated(const uint8_t ip[16])
{
    return (query_v6_address(ip).ifa_flags & IFA_F_DEPRECATED) != 0;
}

/*
 * Return a stable IPv6 address. The kernel prefers new addresses, which may be VIPs (added with
 * IFA_F_NODAD) or temporary. Replace such an address with the oldest one in its subnet, which the
 * kernel lists last.
 */
static struct sl_own_address prefer_stable_address(const struct sl_own_address found)
{
    const struct ifaddrmsg about = query_v6_address(found.ip);
    struct sl_own_address oldest = found;
    if ((about.ifa_flags & (IFA_F_NODAD | IFA_F_TEMPORARY)) == 0)
        return found;
    struct sl_address_list list = sl_own_address_list(true);
    for (uint32_t i = 0; i < list.count; i++) {
        const struct sl_listed_address *one = &list.all[i];
        if (one->about.ifa_index == about.ifa_index &&
            (one->about.ifa_flags & (IFA_F_TENTATIVE | IFA_F_DEPRECATED)) == 0 &&
            memcmp(one->address.ip, found.ip, one->about.ifa_prefixlen / 8u) == 0)
            oldest = one->address;
    }
    free(list.all);
    return oldest;
}

/*
 * Select the source address for reaching `ip`. If `ip` is local, the kernel would select it even if
 * it is a floating VIP, so flip low bits to find a nearby remote address and use the source for
 * that. IPv6 addresses with a prefix shorter than /128 are handled by prefer_stable_address()
 * instead.
 */
static struct sl_own_address select_source_address(const char *interface, bool is_v6,
                                                   const uint8_t *ip)
{
    const size_t bytes = is_v6 ? 16 : 4;
    struct sl_own_address found = query_route_source(interface, is_v6, ip), to = {.set = true};
    memcpy(to.ip, ip, bytes);
    const bool has_network = is_v6 && query_v6_address(ip).ifa_prefixlen < 128;
    for (unsigned bit = 1; bit <= 128 && !has_network; bit *= 2) {
        if (!found.set || memcmp(found.ip, to.ip, bytes) != 0)
            break;
        to.ip[bytes - 1] = (uint8_t)(ip[bytes - 1] ^ bit);
        found = query_route_source(interface, is_v6, to.ip);
    }
    return is_v6 && found.set ? prefer_stable_address(found) : found;
}

/*
 * Return the routable address at index `skipped`, counting only interfaces that have all of
 * `flags`.
 */
static struct sl_own_address find_nth_address(const char *interface, bool is_v6, unsigned flags,
                                              uint32_t skipped)
{
    struct sl_own_address found = {.set = false};
    struct sl_address_list list = sl_own_address_list(is_v6);
    for (uint32_t i = 0; i < list.count && !found.set; i++) {
        const struct ifreq *entry = &list.all[i].interface;
        if (((unsigned)entry->ifr_flags & flags) != flags ||
            (interface[0] != '\0' && strcmp(entry->ifr_name, interface) != 0))
            continue;
        found = list.all[i].address;
        found.set = sl_own_address_is_routable(&found, is_v6) &&
                    can_bind(interface, is_v6, found.ip) && skipped-- == 0;
    }
    free(list.all);
    if (is_v6 && found.set)
        found = prefer_stable_address(found);
    found.is_guess = true;
    return found;
}

struct sl_own_address sl_own_address_select_by_index(const char *interface, bool is_v6,
                                                     uint32_t number)
{
    const struct sl_own_address one = find_nth_address(interface, is_v6, IFF_RUNNING, number);
    return one.set ? select_source_address(interface, is_v6, one.ip) : one;
}

bool sl_own_address_find_interface(const char *wanted, bool is_v6, const uint8_t *ip, char *name)
{
    const size_t bytes = strcspn(wanted, ":");
    struct sl_address_list list = sl_own_address_list(is_v6);
    name[0] = '\0';
    for (uint32_t i = 0; i < list.count; i++) {
        const char *entry = list.all[i].interface.ifr_name;
        if (sl_ip_bytes_equal(list.all[i].address.ip, ip, is_v6) &&
            (bytes == 0 || (strcspn(entry, ":") == bytes && memcmp(entry, wanted, bytes) == 0)))
            memcpy(name, entry, IFNAMSIZ);
    }
    free(list.all);
    return name[0] != '\0';
}

struct sl_own_address sl_own_address_on_same_interface(const struct sl_own_address *other,
                                                       bool is_v6)
{
    char interface[IFNAMSIZ];
    if (!sl_own_address_find_interface("", !is_v6, other->ip, interface))
        return (struct sl_own_address){.set = false};
    return find_nth_address(interface, is_v6, IFF_UP, 0);
}

static bool has_carrier(const char *interface, bool is_v6)
{
    struct ifreq request = {0};
    const int fd = open_socket("", is_v6);
    if (fd < 0)
        return false;
    snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", interface);
    const int rc = ioctl(fd, SIOCGIFFLAGS, &request);
    close(fd);
    return rc == 0 && (request.ifr_flags & IFF_RUNNING) != 0;
}

enum sl_own_state sl_own_address_state(const char *interface, bool is_v6, const uint8_t *ip)
{
    struct sl_address_list list = sl_own_address_list(is_v6);
    enum sl_own_state state = SL_OWN_MISSING;
    for (uint32_t i = 0; i < list.count && state != SL_OWN_USABLE; i++) {
        if (sl_ip_bytes_equal(list.all[i].address.ip, ip, is_v6))
            state =
                list.all[i].interface.ifr_flags & IFF_RUNNING ? SL_OWN_USABLE : SL_OWN_NO_CARRIER;
    }
    free(list.all);
    /* The address may be on another interface, such as lo, but packets must cross this one. */
    if (state == SL_OWN_USABLE && interface[0] != '\0' && !has_carrier(interface, is_v6))
        state = SL_OWN_NO_CARRIER;
    return can_bind(interface, is_v6, ip) ? state : SL_OWN_MISSING;
}

struct sl_own_address sl_own_address_find(const char *interface, bool is_v6,
                                          const struct sl_endpoint *towards)
{
    struct sl_own_address found = {.set = false};
    if (towards->port != 0 && sl_endpoint_is_v4(towards) != is_v6)
        found = select_source_address(interface, is_v6, towards->ip + (is_v6 ? 0 : 12));
    if (!found.set)
        found = select_source_address(interface, is_v6, is_v6 ? remote_v6 : remote_v4);
    return found.set ? found : find_nth_address(interface, is_v6, IFF_UP, 0);
}
