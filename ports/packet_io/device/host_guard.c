/* SPDX-License-Identifier: BSD-3-Clause */
/* Netlink scan for addresses and routes that depend on an interface. */
#include "ports/packet_io/device/host_guard.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/nexthop.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/errorf.h"
#include "ports/os/netlink.h"
#include "ports/os/own_address.h"
#include "ports/packet_io/device/interface.h"

#define DUMP_ATTEMPTS 16 /* tries per netlink dump, which a concurrent change can interrupt */

struct link {
    uint32_t index;
    uint32_t master; /* ifindex of the bridge or bond that it belongs to, or 0 */
    uint32_t parent; /* for a VLAN or macvlan, ifindex of the underlying interface; else 0 */
    bool is_affected;
    char name[IF_NAMESIZE];
};

struct nexthop {
    uint32_t id;
    const struct link *link;
};

struct scan {
    struct link *links;
    size_t link_count;
    struct nexthop *nexthops; /* the nexthop objects and groups that lead to one of the links */
    size_t nexthop_count;
    char use[SL_HOST_USE_SIZE]; /* describes how the host uses the interface; empty if unused */
};

/*
 * Run a netlink dump, retrying if a concurrent change interrupts it. The handler may then see some
 * entries twice, which is harmless.
 */
static int dump_with_retry(struct sl_netlink_request *request, sl_netlink_each_fn handler,
                           struct scan *scan)
{
    int rc = -EAGAIN;
    for (int i = 0; i < DUMP_ATTEMPTS && rc == -EAGAIN; i++)
        rc = sl_netlink_transact_once(request, handler, scan);
    return rc;
}

/* ---- Interfaces stacked on the device ---- */

static void add_link(void *context, const struct nlmsghdr *message)
{
    struct scan *scan = context;
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(message);
    const struct nlattr *name = sl_netlink_find_attr(message, sizeof(*info), IFLA_IFNAME);
    const struct nlattr *kind = sl_netlink_find_nested(
        sl_netlink_find_attr(message, sizeof(*info), IFLA_LINKINFO), IFLA_INFO_KIND);
    struct link link = {.index = (uint32_t)info->ifi_index};

    snprintf(link.name, sizeof(link.name), "%s", name != NULL ? mnl_attr_get_str(name) : "");
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*info), IFLA_MASTER), &link.master,
                         sizeof(link.master));
    /*
     * Treat IFLA_LINK as the parent, unless it is a veth's peer or an index in another namespace.
     */
    const bool is_veth = kind != NULL && strcmp(mnl_attr_get_str(kind), "veth") == 0;
    if (!is_veth && sl_netlink_find_attr(message, sizeof(*info), IFLA_LINK_NETNSID) == NULL)
        sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*info), IFLA_LINK), &link.parent,
                             sizeof(link.parent));

    scan->links = reallocarray(scan->links, scan->link_count + 1, sizeof(link));
    SL_ASSERT(scan->links != NULL);
    scan->links[scan->link_count++] = link;
}

static void mark_link_and_upper_devices(struct scan *scan, uint32_t index)
{
    for (size_t i = 0; i < scan->link_count && index != 0; i++) {
        struct link *link = &scan->links[i];
        if (link->is_affected || (link->index != index && link->parent != index))
            continue;
        link->is_affected = true;
        mark_link_and_upper_devices(scan, link->index);
        mark_link_and_upper_devices(scan, link->master);
    }
}

/* Fills scan->links, which the caller frees, with the interface and all those stacked on it. */
static int load_links(struct scan *scan, const char *interface)
{
    const struct ifinfomsg any = {.ifi_family = AF_UNSPEC};
    struct sl_netlink_request request;
    size_t kept = 0;

    sl_netlink_init_request(&request, RTM_GETLINK, NLM_F_DUMP, &any, sizeof(any));
    const int rc = dump_with_retry(&request, add_link, scan);
    mark_link_and_upper_devices(scan, if_nametoindex(interface));
    for (size_t i = 0; i < scan->link_count; i++) {
        if (scan->links[i].is_affected)
            scan->links[kept++] = scan->links[i];
    }
    scan->link_count = kept;
    return rc;
}

/* Find an interface by ifindex among the device and those stacked on it. Returns NULL if absent. */
static const struct link *find_link(const struct scan *scan, uint32_t index)
{
    for (size_t i = 0; i < scan->link_count; i++) {
        if (scan->links[i].index == index)
            return &scan->links[i];
    }
    return NULL;
}

/* ---- Nexthop objects that use those interfaces ---- */

static const struct link *find_nexthop_link(const struct scan *scan, uint32_t id)
{
    for (size_t i = 0; i < scan->nexthop_count; i++) {
        if (scan->nexthops[i].id == id)
            return scan->nexthops[i].link;
    }
    return NULL;
}

static const struct link *find_group_link(const struct scan *scan, const struct nlattr *group)
{
    const struct nexthop_grp *members = mnl_attr_get_payload(group);
    const size_t count = mnl_attr_get_payload_len(group) / sizeof(*members);
    const struct link *link = NULL;
    for (size_t i = 0; i < count && link == NULL; i++)
        link = find_nexthop_link(scan, members[i].id);
    return link;
}

static void add_nexthop(void *context, const struct nlmsghdr *message)
{
    struct scan *scan = context;
    const struct nlattr *group = sl_netlink_find_attr(message, sizeof(struct nhmsg), NHA_GROUP);
    uint32_t id = 0, index = 0;

    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(struct nhmsg), NHA_ID), &id,
                         sizeof(id));
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(struct nhmsg), NHA_OIF), &index,
                         sizeof(index));
    const struct link *link = group != NULL ? find_group_link(scan, group) : find_link(scan, index);
    if (link == NULL)
        return;
    scan->nexthops = reallocarray(scan->nexthops, scan->nexthop_count + 1, sizeof(struct nexthop));
    SL_ASSERT(scan->nexthops != NULL);
    scan->nexthops[scan->nexthop_count++] = (struct nexthop){.id = id, .link = link};
}

/*
 * Collect the kernel's nexthop objects that use the scanned interfaces. The caller frees
 * scan->nexthops.
 */
static int load_nexthops(struct scan *scan)
{
    const struct nhmsg any = {.nh_family = AF_UNSPEC};
    struct sl_netlink_request request;
    int rc = 0;

    sl_netlink_init_request(&request, RTM_GETNEXTHOP, NLM_F_DUMP, &any, sizeof(any));
    /*
     * Dump twice, because a nexthop group may be listed before its members. Groups do not nest, so
     * two passes find them all.
     */
    for (int pass = 0; pass < 2 && rc == 0; pass++)
        rc = dump_with_retry(&request, add_nexthop, scan);
    return rc == -EOPNOTSUPP ? 0 : rc; /* Linux has no nexthop objects before 5.3 */
}

/* ---- Addresses and routes ---- */

static bool is_interface_in_use(const struct scan *scan)
{
    return scan->use[0] != '\0';
}

static bool has_tcp_connection(const uint8_t ip[16])
{
    char line[256];
    bool found = false;
    FILE *table = fopen("/proc/net/tcp6", "re");
    if (table == NULL)
        return false;
    while (!found && fgets(line, sizeof(line), table) != NULL) {
        uint32_t local[4], state;
        found = sscanf(line, "%*u: %8x%8x%8x%8x:%*x %*s %x", &local[0], &local[1], &local[2],
                       &local[3], &state) == 5 &&
                state == TCP_ESTABLISHED && memcmp(local, ip, sizeof(local)) == 0;
    }
    fclose(table);
    return found;
}

/* Searches for the address `wanted` or, if that is NULL, for any address that is in use. */
static void scan_addresses(struct scan *scan, bool is_v6, const uint8_t *wanted)
{
    const struct sl_address_list list = sl_own_address_list(is_v6);
    const int family = is_v6 ? AF_INET6 : AF_INET;
    for (uint32_t i = 0; i < list.count && !is_interface_in_use(scan); i++) {
        const struct link *link = find_link(scan, list.all[i].about.ifa_index);
        const uint8_t *ip = list.all[i].address.ip;
        char text[INET6_ADDRSTRLEN];
        if (link == NULL)
            continue;
        const bool matches = wanted != NULL
                                 ? sl_ip_bytes_equal(ip, wanted, is_v6)
                                 : !is_v6 || !sl_ip_is_link_local(ip) || has_tcp_connection(ip);
        if (matches && inet_ntop(family, ip, text, sizeof(text)) != NULL)
            snprintf(scan->use, sizeof(scan->use), "%s on %s", text, link->name);
    }
    free(list.all);
}

static const struct link *find_route_link(const struct scan *scan, const struct nlmsghdr *message)
{
    /* With nexthop_compat_mode=0, a route names only its nexthop object, not the interface. */
    const struct nlattr *object = sl_netlink_find_attr(message, sizeof(struct rtmsg), RTA_NH_ID);
    if (object != NULL)
        return find_nexthop_link(scan, mnl_attr_get_u32(object));
    const struct nlattr *paths = sl_netlink_find_attr(message, sizeof(struct rtmsg), RTA_MULTIPATH);
    if (paths == NULL) {
        uint32_t index = 0;
        sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(struct rtmsg), RTA_OIF), &index,
                             sizeof(index));
        return find_link(scan, index);
    }
    const uint8_t *hops = mnl_attr_get_payload(paths);
    const size_t size = mnl_attr_get_payload_len(paths);
    const struct link *link = NULL;
    struct rtnexthop hop;
    for (size_t at = 0; link == NULL && at + sizeof(hop) <= size; at += hop.rtnh_len) {
        memcpy(&hop, hops + at, sizeof(hop));
        link = find_link(scan, (uint32_t)hop.rtnh_ifindex);
    }
    return link;
}

static void handle_route(void *context, const struct nlmsghdr *message)
{
    struct scan *scan = context;
    const struct rtmsg *route = mnl_nlmsg_get_payload(message);
    const bool is_v6 = route->rtm_family == AF_INET6;
    uint8_t prefix[16] = {0};
    char text[INET6_ADDRSTRLEN];

    if (is_interface_in_use(scan) || route->rtm_type != RTN_UNICAST ||
        (!is_v6 && route->rtm_family != AF_INET))
        return;
    const struct link *link = find_route_link(scan, message);
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*route), RTA_DST), prefix,
                         is_v6 ? 16 : 4);
    if (link == NULL || (is_v6 && (sl_ip_is_link_local(prefix) || prefix[0] == 0xff)))
        return;
    inet_ntop(route->rtm_family, prefix, text, sizeof(text));
    snprintf(scan->use, sizeof(scan->use), "a route to %s/%u on %s", text, route->rtm_dst_len,
             link->name);
}

/*
 * Look for a route through the interfaces. An unnumbered interface, as used with BGP over
 * link-local addresses, would pass the address check although the host depends on it.
 */
static int scan_routes(struct scan *scan)
{
    const struct rtmsg any = {.rtm_family = AF_UNSPEC};
    struct sl_netlink_request request;
    sl_netlink_init_request(&request, RTM_GETROUTE, NLM_F_DUMP, &any, sizeof(any));
    return dump_with_retry(&request, handle_route, scan);
}

static int scan_interface(struct scan *scan, const char *interface)
{
    int rc = load_links(scan, interface);
    if (rc != 0)
        return rc;
    if (find_link(scan, if_nametoindex("ovs-system")) != NULL)
        snprintf(scan->use, sizeof(scan->use), "Open vSwitch on %.15s", interface);
    scan_addresses(scan, false, NULL);
    scan_addresses(scan, true, NULL);
    if (is_interface_in_use(scan))
        return 0;
    rc = load_nexthops(scan);
    return rc != 0 ? rc : scan_routes(scan);
}

static int check_interface(const struct sl_port_spec *spec, const char *interface, char *errbuf,
                           size_t errbuf_size)
{
    struct scan scan = {.links = NULL};
    char advice[96] = "use an SR-IOV VF of this NIC, or the udp device";
    const int rc = scan_interface(&scan, interface);
    free(scan.nexthops);
    free(scan.links);
    if (rc != 0)
        return sl_errorf(-rc, errbuf, errbuf_size,
                         "port %s: cannot determine whether the host uses %s: %s; allow this "
                         "process to open netlink sockets",
                         spec->text, interface, strerror(-rc));
    if (!is_interface_in_use(&scan))
        return 0;
    if (spec->kind == SL_PORT_AF_XDP)
        snprintf(advice, sizeof(advice), "use af_packet, or af_xdp:%.15s,shared (starlingd only)",
                 interface);
    return sl_errorf(
        EADDRINUSE, errbuf, errbuf_size,
        "port %s: the kernel has %s, and would lose the traffic that arrives on %s; %s", spec->text,
        scan.use, interface, advice);
}

int sl_host_guard_check_interface_unused(const struct sl_port_spec *spec, char *errbuf,
                                         size_t errbuf_size)
{
    char interface[IF_NAMESIZE];
    int rc = 0;

    /*
     * Skip the check if the port has a custom XDP program, which decides what the kernel receives.
     */
    if (spec->kind == SL_PORT_AF_XDP && !spec->is_shared &&
        strstr(spec->options, "xdp_prog=") == NULL)
        return check_interface(spec, spec->device, errbuf, errbuf_size);
    /*
     * Check a PCI NIC's kernel interfaces too. A bifurcated driver keeps them, but DPDK would
     * receive all traffic to their MAC address.
     */
    for (unsigned i = 0; rc == 0 && sl_interface_find_by_pci(spec, i, interface); i++)
        rc = check_interface(spec, interface, errbuf, errbuf_size);
    return rc;
}

bool sl_kernel_has_address(const char *interface, const uint8_t *v4, const uint8_t *v6,
                           char use[SL_HOST_USE_SIZE])
{
    struct scan scan = {.links = NULL};
    /* Ignore errors, because sl_link_watch_open() already fails if netlink is unavailable. */
    (void)load_links(&scan, interface);
    if (v4 != NULL)
        scan_addresses(&scan, false, v4);
    if (v6 != NULL)
        scan_addresses(&scan, true, v6);
    free(scan.links);
    memcpy(use, scan.use, sizeof(scan.use));
    return is_interface_in_use(&scan);
}
