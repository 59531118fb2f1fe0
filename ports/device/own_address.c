/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/own_address.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/in6.h> /* must follow the C library's headers */

#include "ports/os/netlink.h"

/* Documentation addresses (RFC 5737, RFC 3849), to which only the default route leads. */
static const uint8_t far_v4[4] = {192, 0, 2, 1};
static const uint8_t far_v6[16] = {0x20, 0x01, 0x0d, 0xb8, [15] = 1};

static struct sl_own_address of(const struct sockaddr *address)
{
    struct sl_own_address found = {.set = true};
    if (address->sa_family == AF_INET)
        memcpy(found.ip, &((const struct sockaddr_in *)(const void *)address)->sin_addr, 4);
    else
        memcpy(found.ip, &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr, 16);
    return found;
}

static bool has_ip(const struct ifaddrs *one, bool is_v6, const uint8_t *ip)
{
    return one->ifa_addr != NULL && one->ifa_addr->sa_family == (is_v6 ? AF_INET6 : AF_INET) &&
           memcmp(of(one->ifa_addr).ip, ip, is_v6 ? 16 : 4) == 0;
}

/* Others cannot reach this machine by a loopback or link-local address. */
static bool is_useful(const struct sl_own_address *a, bool is_v6)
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

static socklen_t fill(union any_address *out, bool is_v6, const uint8_t *ip, uint16_t port)
{
    /* The port is at the same offset in both families. */
    *out = (union any_address){.v6 = {.sin6_port = htons(port)}};
    out->any.sa_family = is_v6 ? AF_INET6 : AF_INET;
    if (is_v6)
        memcpy(&out->v6.sin6_addr, ip, sizeof(out->v6.sin6_addr));
    else
        memcpy(&out->v4.sin_addr, ip, sizeof(out->v4.sin_addr));
    return is_v6 ? sizeof(out->v6) : sizeof(out->v4);
}

/* The kernel refuses to bind an IPv6 address during duplicate address detection. */
static bool can_bind(const char *interface, bool is_v6, const uint8_t *ip)
{
    union any_address own;
    socklen_t bytes = fill(&own, is_v6, ip, 0);
    int fd = open_socket(interface, is_v6);
    bool can = fd >= 0 && bind(fd, &own.any, bytes) == 0;
    if (fd >= 0)
        close(fd);
    return can;
}

/* The kernel chooses the source when a datagram socket is connected, and sends nothing. */
static struct sl_own_address source_towards(const char *interface, bool is_v6, const uint8_t *ip)
{
    struct sl_own_address found = {.set = false};
    const int stable = IPV6_PREFER_SRC_PUBLIC; /* temporary ones expire within days (RFC 8981) */
    const int yes = 1;
    union any_address to, own;
    socklen_t to_bytes = fill(&to, is_v6, ip, 9), bytes = sizeof(own);
    int fd = open_socket(interface, is_v6);
    if (fd < 0)
        return found;
    if (is_v6)
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &stable, sizeof(stable));
    else /* a neighbour's address may be that of the network's broadcast */
        (void)setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &yes, sizeof(yes));
    if (connect(fd, &to.any, to_bytes) == 0 && getsockname(fd, &own.any, &bytes) == 0)
        found = of(&own.any);
    close(fd);
    found.set = found.set && is_useful(&found, is_v6);
    return found;
}

static void take_description(void *context, const struct nlmsghdr *message)
{
    if (message->nlmsg_type == RTM_NEWADDR)
        memcpy(context, mnl_nlmsg_get_payload(message), sizeof(struct ifaddrmsg));
}

/* Asks the kernel for the flags and the prefix length of one of this machine's IPv6 addresses.
 * Returns zeroes if there is no answer. */
static struct ifaddrmsg describe(const uint8_t *ip)
{
    const struct ifaddrmsg fixed = {.ifa_family = AF_INET6};
    struct ifaddrmsg about = {0};
    struct sl_netlink_request request;
    struct nlmsghdr *m = sl_netlink_begin(&request, RTM_GETADDR, 0, &fixed, sizeof(fixed));
    mnl_attr_put(m, IFA_ADDRESS, 16, ip);
    sl_netlink_ask_once(&request, take_description, &about);
    return about;
}

bool sl_own_address_is_deprecated(const uint8_t ip[16])
{
    return (describe(ip).ifa_flags & IFA_F_DEPRECATED) != 0;
}

/* Programs that move an IPv6 address between machines add it without duplicate address detection,
 * and temporary addresses expire. The kernel prefers new addresses, so this replaces either kind
 * by the oldest address of its network, which the kernel lists last. */
static struct sl_own_address lasting(const struct sl_own_address found)
{
    const struct ifaddrmsg about = describe(found.ip);
    struct sl_own_address oldest = found;
    struct ifaddrs *all = NULL;
    if ((about.ifa_flags & (IFA_F_NODAD | IFA_F_TEMPORARY)) == 0 || getifaddrs(&all) != 0)
        return found;
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        if (one->ifa_addr == NULL || one->ifa_addr->sa_family != AF_INET6)
            continue;
        const struct sl_own_address here = of(one->ifa_addr);
        const struct ifaddrmsg its = describe(here.ip);
        if (its.ifa_index == about.ifa_index &&
            (its.ifa_flags & (IFA_F_TENTATIVE | IFA_F_DEPRECATED)) == 0 &&
            memcmp(here.ip, found.ip, its.ifa_prefixlen / 8u) == 0)
            oldest = here;
    }
    freeifaddrs(all);
    return oldest;
}

/* Packets to a local address come from that address, also if it is a floating one. So the route to
 * its nearest neighbour on another host decides. An IPv6 address with a network is left to
 * lasting(), because the kernel would answer with the newest address of that network. */
static struct sl_own_address own_towards(const char *interface, bool is_v6, const uint8_t *ip)
{
    const size_t bytes = is_v6 ? 16 : 4;
    struct sl_own_address found = source_towards(interface, is_v6, ip), to = {.set = true};
    memcpy(to.ip, ip, bytes);
    const bool has_network = is_v6 && describe(ip).ifa_prefixlen < 128;
    for (unsigned bit = 1; bit <= 128 && !has_network; bit *= 2) {
        if (!found.set || memcmp(found.ip, to.ip, bytes) != 0)
            break;
        to.ip[bytes - 1] = (uint8_t)(ip[bytes - 1] ^ bit);
        found = source_towards(interface, is_v6, to.ip);
    }
    return is_v6 && found.set ? lasting(found) : found;
}

/* Finds the first address of an interface that has all of `flags`, after `skipped` others. */
static struct sl_own_address first_of(const char *interface, bool is_v6, unsigned flags,
                                      uint32_t skipped)
{
    struct sl_own_address found = {.set = false};
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all) != 0)
        return found;
    for (const struct ifaddrs *one = all; one != NULL && !found.set; one = one->ifa_next) {
        if (one->ifa_addr == NULL || one->ifa_addr->sa_family != (is_v6 ? AF_INET6 : AF_INET) ||
            (one->ifa_flags & flags) != flags ||
            (interface[0] != '\0' && strcmp(one->ifa_name, interface) != 0))
            continue;
        found = of(one->ifa_addr);
        found.set =
            is_useful(&found, is_v6) && can_bind(interface, is_v6, found.ip) && skipped-- == 0;
    }
    freeifaddrs(all);
    if (is_v6 && found.set)
        found = lasting(found);
    found.is_guess = true;
    return found;
}

struct sl_own_address sl_own_address_by_number(const char *interface, bool is_v6, uint32_t number)
{
    const struct sl_own_address one = first_of(interface, is_v6, IFF_RUNNING, number);
    return one.set ? own_towards(interface, is_v6, one.ip) : one;
}

bool sl_own_address_interface(const char *wanted, bool is_v6, const uint8_t *ip, char *name)
{
    const size_t bytes = strcspn(wanted, ":");
    struct ifaddrs *all = NULL;
    name[0] = '\0';
    if (getifaddrs(&all) != 0)
        return false;
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        const bool is_wanted = bytes == 0 || (strcspn(one->ifa_name, ":") == bytes &&
                                              memcmp(one->ifa_name, wanted, bytes) == 0);
        if (is_wanted && has_ip(one, is_v6, ip))
            snprintf(name, IFNAMSIZ, "%s", one->ifa_name);
    }
    freeifaddrs(all);
    return name[0] != '\0';
}

struct sl_own_address sl_own_address_beside(const struct sl_own_address *other, bool is_v6)
{
    char interface[IFNAMSIZ];
    if (!sl_own_address_interface("", !is_v6, other->ip, interface))
        return (struct sl_own_address){.set = false};
    return first_of(interface, is_v6, IFF_UP, 0);
}

enum sl_own_state sl_own_address_state(const char *interface, bool is_v6, const uint8_t *ip)
{
    struct ifaddrs *all = NULL;
    enum sl_own_state state = SL_OWN_MISSING;
    if (getifaddrs(&all) != 0)
        return state;
    for (const struct ifaddrs *one = all; one != NULL && state != SL_OWN_USABLE;
         one = one->ifa_next) {
        if (has_ip(one, is_v6, ip))
            state = (one->ifa_flags & IFF_RUNNING) != 0 ? SL_OWN_USABLE : SL_OWN_UNLINKED;
    }
    freeifaddrs(all);
    return can_bind(interface, is_v6, ip) ? state : SL_OWN_MISSING;
}

struct sl_own_address sl_own_address_find(const char *interface, bool is_v6,
                                          const struct sl_endpoint *towards)
{
    struct sl_own_address found = {.set = false};
    if (towards->port != 0 && sl_endpoint_is_v4(towards) != is_v6)
        found = own_towards(interface, is_v6, towards->ip + (is_v6 ? 0 : 12));
    if (!found.set)
        found = own_towards(interface, is_v6, is_v6 ? far_v6 : far_v4);
    return found.set ? found : first_of(interface, is_v6, IFF_UP, 0);
}
