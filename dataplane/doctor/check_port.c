/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of the port's device and of the kernel's configuration of the same interface. */
#include <inttypes.h>
#include <libmnl/libmnl.h>
#include <limits.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/config/host_address.h"
#include "dataplane/config/options_check.h"
#include "dataplane/doctor/checks_private.h"
#include "dataplane/platform/host_info.h"
#include "ports/os/netlink.h"
#include "ports/packet_io/device/host_guard.h"
#include "ports/packet_io/device/interface.h"

/* Report packet loss above 1/LOSS_DIVISOR. */
#define LOSS_DIVISOR 10000

void sl_check_port(const struct sl_doctor *d, struct sl_findings *findings)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    if (sl_port_spec_check(&d->options.port, errbuf, sizeof(errbuf)) != 0 ||
        sl_port_spec_check_queues(&d->options.port, d->options.workers, errbuf, sizeof(errbuf)) !=
            0)
        sl_finding_add(findings, SL_LOG_ERROR, "%s", errbuf);
    if (d->options.port.kind == SL_PORT_AF_XDP &&
        sl_interface_has_unpolled_queues(d->options.port.device, d->options.workers))
        sl_finding_add(findings, SL_LOG_ERROR,
                       "port %s: the node would read only %u of the receive queues; %s",
                       d->options.port.text, d->options.workers,
                       sl_interface_unpolled_queues_advice(d->options.port.device));
    if (d->options.port.kind == SL_PORT_AF_XDP && d->options.vlan != 0 &&
        sl_interface_feature_bit_if_enabled(d->options.port.device, "rx-vlan-hw-parse") != 0)
        sl_finding_add(findings, SL_LOG_ERROR,
                       "port %s: the NIC strips VLAN tags before AF_XDP sees them, so the node "
                       "would drop the packets of VLAN %u; run `ethtool -K %s rxvlan off`",
                       d->options.port.text, d->options.vlan, d->options.port.device);
    if (!d->options.lacks_address)
        return;
    sl_host_address_describe_missing(&d->options, errbuf, sizeof(errbuf));
    sl_finding_add(
        findings, SL_LOG_ERROR, "port %s: this host does not have %s; the %s would wait for it",
        d->options.port.text, errbuf, sl_options_has_plane_b(&d->options) ? "plane" : "node");
}

/* vfio-pci needs an IOMMU, or its unsafe no-IOMMU mode; uio_pci_generic never uses an IOMMU. */
void sl_check_iommu(const struct sl_doctor *d, struct sl_findings *findings)
{
    char path[PATH_MAX], driver[PATH_MAX], unsafe[8] = "";
    const char *device = d->options.port.device;
    if (d->options.port.kind != SL_PORT_PCI)
        return;
    snprintf(path, sizeof(path), "%s/sys/bus/pci/devices/%s/driver", d->root, device);
    ssize_t length = readlink(path, driver, sizeof(driver) - 1);
    driver[SL_MAX(length, 0)] = '\0';
    snprintf(path, sizeof(path), "%s/sys/bus/pci/devices/%s/iommu_group", d->root, device);
    bool is_uio = strstr(driver, "uio_pci_generic") != NULL;
    if ((strstr(driver, "vfio-pci") == NULL && !is_uio) || access(path, F_OK) == 0)
        return;
    sl_kernel_file_read(d->root, "/sys/module/vfio/parameters/enable_unsafe_noiommu_mode", unsafe,
                        sizeof(unsafe));
    if (is_uio || unsafe[0] == 'Y')
        sl_finding_add(
            findings, SL_LOG_NOTICE,
            "port %s: no IOMMU restricts the device's access to memory; if the host has one, "
            "enable it in the firmware, and boot with intel_iommu=on or amd_iommu=on",
            d->options.port.text);
    else
        sl_finding_add(findings, SL_LOG_ERROR,
                       "port %s: vfio-pci does not work without an IOMMU; run `systemctl restart "
                       "starling-bind@%s`, which falls back to uio_pci_generic",
                       d->options.port.text, device);
}

/*
 * Read a sysfs attribute of the port's kernel interface. Return false if there is no such
 * interface.
 */
static bool read_interface_attr(const struct sl_doctor *d, const char *file, char *out,
                                size_t out_bytes)
{
    char path[160];
    snprintf(path, sizeof(path), "/sys/class/net/%s/%s", d->options.port.device, file);
    return sl_doctor_port_uses_kernel_interface(d) &&
           sl_kernel_file_read(d->root, path, out, out_bytes);
}

void sl_check_link(const struct sl_doctor *d, struct sl_findings *findings)
{
    const char *device = d->options.port.device;
    char state[32], flags[32];
    if (!read_interface_attr(d, "flags", flags, sizeof(flags)) ||
        !read_interface_attr(d, "operstate", state, sizeof(state)))
        return;
    if ((strtoul(flags, NULL, 16) & 1) == 0) /* IFF_UP is clear */
        sl_finding_add(findings, SL_LOG_ERROR,
                       "interface %s is administratively down; run `ip link set %s up`", device,
                       device);
    else if (strcmp(state, "down") == 0 || strcmp(state, "lowerlayerdown") == 0)
        sl_finding_add(
            findings, SL_LOG_ERROR,
            "interface %s has no link; check the cable, the switch port, or the veth peer", device);
}

/*
 * Check that full-size frames fit the interface's MTU. A poll-mode port with port.mtu set is
 * exempt, because the node raises the MTU itself.
 */
void sl_check_mtu(const struct sl_doctor *d, struct sl_findings *findings)
{
    const struct sl_options *o = &d->options;
    char text[32], errbuf[SL_OPTIONS_ERRBUF_SIZE];
    if (o->port.kind == SL_PORT_UDP && !sl_host_address_check_mtu(o, errbuf, sizeof(errbuf)))
        sl_finding_add(findings, SL_LOG_WARNING, "%s", errbuf);
    if (o->mtu != 0 || !read_interface_attr(d, "mtu", text, sizeof(text)))
        return;
    unsigned long mtu = strtoul(text, NULL, 10);
    if (mtu < o->port.packet_bytes)
        sl_finding_add(findings, SL_LOG_ERROR,
                       "interface %s has MTU %lu, but max_udp_payload = %u requires %u; lower "
                       "protocol.max_udp_payload on all nodes, or raise the MTU if the whole "
                       "network supports it",
                       o->port.device, mtu, o->config.frame_bytes, o->port.packet_bytes);
}

void sl_check_address(const struct sl_doctor *d, struct sl_findings *findings)
{
    const struct sl_options *o = &d->options;
    char address[SL_HOST_USE_SIZE], errbuf[SL_OPTIONS_ERRBUF_SIZE];
    if (sl_doctor_port_uses_kernel_interface(d) &&
        sl_kernel_has_address(o->port.device, sl_family_address(&o->v4), sl_family_address(&o->v6),
                              address))
        sl_finding_add(findings, SL_LOG_ERROR,
                       "the kernel has the node's address %s and would reply in place of the "
                       "node; " SL_KERNEL_ADDRESS_ADVICE,
                       address);
    else if (sl_host_guard_check_interface_unused(&o->port, errbuf, sizeof(errbuf)) != 0)
        sl_finding_add(findings, SL_LOG_ERROR, "%s", errbuf);
}

/*
 * Count neighbor table overflows. The file has a heading and one line per CPU, with the hexadecimal
 * count in column 13.
 */
static uint64_t count_neighbor_table_overflows(const struct sl_doctor *d, const char *path)
{
    static char text[65536];
    uint64_t overflows = 0;
    if (!sl_kernel_file_read(d->root, path, text, sizeof(text)))
        return 0;
    for (const char *line = strchr(text, '\n'); line != NULL; line = strchr(line + 1, '\n')) {
        unsigned long one;
        if (sscanf(line, "%*x %*x %*x %*x %*x %*x %*x %*x %*x %*x %*x %*x %lx", &one) == 1)
            overflows += one;
    }
    return overflows;
}

/*
 * Warn if the kernel's neighbor table has overflowed. It needs an entry for each on-link member,
 * and holds 1,024 by default.
 */
void sl_check_arp_table(const struct sl_doctor *d, struct sl_findings *findings)
{
    const struct sl_options *o = &d->options;
    bool is_v4 = o->v4.set && count_neighbor_table_overflows(d, "/proc/net/stat/arp_cache") > 0;
    bool is_v6 = o->v6.set && count_neighbor_table_overflows(d, "/proc/net/stat/ndisc_cache") > 0;
    if (o->port.kind == SL_PORT_UDP && (is_v4 || is_v6))
        sl_finding_add(findings, SL_LOG_WARNING,
                       "the kernel's neighbor table has overflowed, so packets to other members "
                       "are dropped; raise net.%s.neigh.default.gc_thresh2 and gc_thresh3 (sysctl) "
                       "above the number of on-link hosts",
                       is_v4 ? "ipv4" : "ipv6");
}

/* softnet_stat has a line for each CPU. The first two columns count the packets processed and
 * dropped since boot, in hexadecimal. */
void sl_check_kernel_drops(const struct sl_doctor *d, struct sl_findings *findings)
{
    static char text[65536];
    uint64_t processed = 0, dropped = 0;
    if (!sl_doctor_port_uses_kernel_interface(d) ||
        !sl_kernel_file_read(d->root, "/proc/net/softnet_stat", text, sizeof(text)))
        return;
    for (const char *line = text; line != NULL && *line != '\0';) {
        unsigned long one, other;
        if (sscanf(line, "%lx %lx", &one, &other) == 2) {
            processed += one;
            dropped += other;
        }
        line = strchr(line, '\n');
        line = line != NULL ? line + 1 : NULL;
    }
    if (dropped > processed / LOSS_DIVISOR)
        sl_finding_add(findings, SL_LOG_WARNING,
                       "the kernel has dropped %" PRIu64 " of %" PRIu64
                       " packets from its backlog queue; raise net.core.netdev_max_backlog "
                       "(sysctl), or give the node a dedicated NIC (port.device = pci:ADDRESS)",
                       dropped, processed + dropped);
}

/* ---- Route separation between two kernel UDP planes ---- */

static void parse_route_oif(void *context, const struct nlmsghdr *message)
{
    const struct rtmsg *route = mnl_nlmsg_get_payload(message);
    if (message->nlmsg_type == RTM_NEWROUTE && route->rtm_type == RTN_UNICAST)
        sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*route), RTA_OIF), context,
                             sizeof(uint32_t));
}

/* Return the index of the egress interface from `port` to `to`, or 0 if there is no route. */
static uint32_t egress_ifindex(const struct sl_options *port, const struct sl_endpoint *to)
{
    const bool is_v4 = sl_endpoint_is_v4(to);
    const struct sl_options_family *own = is_v4 ? &port->v4 : &port->v6;
    const uint8_t bytes = is_v4 ? 4 : 16;
    const struct rtmsg route = {.rtm_family = is_v4 ? AF_INET : AF_INET6,
                                .rtm_dst_len = 8 * bytes,
                                .rtm_src_len = 8 * bytes};
    struct sl_netlink_request request;
    uint32_t index = 0;
    if (!own->set || !sl_endpoint_is_set(to))
        return 0;
    if (port->port.device[0] != '\0')
        return if_nametoindex(port->port.device);
    struct nlmsghdr *m = sl_netlink_init_request(&request, RTM_GETROUTE, 0, &route, sizeof(route));
    mnl_attr_put(m, RTA_DST, bytes, to->ip + sizeof(to->ip) - bytes);
    mnl_attr_put(m, RTA_SRC, bytes, own->address);
    return sl_netlink_transact_once(&request, parse_route_oif, &index) == 0 ? index : 0;
}

/*
 * Detect members that both planes reach through one interface. Such paths look healthy but fail
 * together.
 */
void sl_check_routes(const struct sl_doctor *d, struct sl_findings *findings)
{
    static struct sl_options second; /* too large for the stack */
    const struct sl_options *first = &d->options;
    if (!sl_options_has_plane_b(first))
        return;
    sl_options_for_plane_b(first, &second);
    if (first->port.kind != SL_PORT_UDP || second.port.kind != SL_PORT_UDP)
        return;
    for (const struct sl_doctor_member *m = d->sample; m < d->sample + d->sample_count; m++) {
        const bool is_v4 = first->v4.set && sl_endpoint_is_set(&m->v4);
        const uint32_t index = egress_ifindex(first, is_v4 ? &m->v4 : &m->v6);
        char name[IF_NAMESIZE];
        if (index != egress_ifindex(&second, &m->second) || if_indextoname(index, name) == NULL)
            continue;
        sl_finding_add(findings, SL_LOG_WARNING,
                       "packets to member '%s' leave through %s on both planes, which is a single "
                       "point of failure; route each plane through its own interface (`ip route`)",
                       m->name, name);
        break;
    }
}

/* ---- subnets and ARP ---- */

void sl_check_shared_subnet(const struct sl_doctor *d, struct sl_findings *findings)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    if (sl_has_shared_subnet_problem(d->root, &d->options.config, errbuf, sizeof(errbuf)))
        sl_finding_add(findings, SL_LOG_WARNING, "%s", errbuf);
}

struct neighbor {
    char ip[16], mac[18], interface[IF_NAMESIZE];
};

/* Parse the next line of /proc/net/arp. An incomplete entry gets an empty interface name. */
static bool parse_next_arp_entry(const char **at, struct neighbor *n)
{
    unsigned flags;
    *at = strchr(*at, '\n');
    if (*at == NULL ||
        sscanf(++*at, "%15s %*s %x %17s %*s %15s", n->ip, &flags, n->mac, n->interface) != 4)
        return false;
    if (flags == 0)
        n->interface[0] = '\0';
    return true;
}

static bool has_arp_ignore_set(const struct sl_doctor *d, const char *interface)
{
    char path[80], text[16];
    snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/arp_ignore", interface);
    return sl_kernel_file_read(d->root, path, text, sizeof(text)) && strcmp(text, "0") != 0;
}

/* Find the same neighbor on another interface that replies to ARP for any local address. */
static bool find_duplicate_neighbor(const struct sl_doctor *d, const char *table,
                                    const struct neighbor *n, struct neighbor *duplicate)
{
    while (parse_next_arp_entry(&table, duplicate)) {
        if (strcmp(duplicate->ip, n->ip) == 0 && strcmp(duplicate->mac, n->mac) == 0 &&
            duplicate->interface[0] != '\0' && strcmp(duplicate->interface, n->interface) != 0 &&
            !has_arp_ignore_set(d, duplicate->interface))
            return true;
    }
    return false;
}

/*
 * Detect ARP flux. The kernel records a neighbor on every interface from which it replied to that
 * neighbor. A port bound to one interface misses packets that arrive on another.
 */
void sl_check_arp_flux(const struct sl_doctor *d, struct sl_findings *findings)
{
    static char table[65536];
    const struct sl_options *o = &d->options;
    struct neighbor n, duplicate;
    if (!sl_options_has_plane_b(o) || o->port.kind != SL_PORT_UDP || o->port.device[0] == '\0' ||
        !o->v4.set || has_arp_ignore_set(d, "all") ||
        !sl_kernel_file_read(d->root, "/proc/net/arp", table, sizeof(table)))
        return;
    for (const char *at = table; parse_next_arp_entry(&at, &n);) {
        if (strcmp(n.interface, o->port.device) != 0 ||
            !find_duplicate_neighbor(d, table, &n, &duplicate))
            continue;
        sl_finding_add(
            findings, SL_LOG_WARNING,
            "%s is on the same switch as %s and answers ARP for its address, which causes "
            "intermittent packet loss; run `sysctl net/ipv4/conf/%s/arp_ignore=1`",
            duplicate.interface, n.interface, duplicate.interface);
        return;
    }
}
