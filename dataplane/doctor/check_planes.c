/* SPDX-License-Identifier: BSD-3-Clause */
/* Whether the kernel keeps the two planes of a node with `udp` ports apart. */
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "dataplane/doctor/checks_private.h"
#include "dataplane/platform/machine.h"
#include "ports/os/netlink.h"

/* ---- routes ---- */

static void take_interface(void *context, const struct nlmsghdr *message)
{
    const struct rtmsg *route = mnl_nlmsg_get_payload(message);
    if (message->nlmsg_type == RTM_NEWROUTE && route->rtm_type == RTN_UNICAST)
        sl_netlink_get(sl_netlink_find(message, sizeof(*route), RTA_OIF), context,
                       sizeof(uint32_t));
}

/* The index of the interface by which the frames of `port` leave; 0: there is no route. */
static uint32_t way_out(const struct sl_options *port, const struct sl_endpoint *to)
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
    struct nlmsghdr *m = sl_netlink_begin(&request, RTM_GETROUTE, 0, &route, sizeof(route));
    mnl_attr_put(m, RTA_DST, bytes, to->ip + sizeof(to->ip) - bytes);
    mnl_attr_put(m, RTA_SRC, bytes, own->address);
    return sl_netlink_ask_once(&request, take_interface, &index) == 0 ? index : 0;
}

/* Both paths of such a member are up, and fail together. */
void sl_check_routes(const struct sl_doctor *d, struct sl_findings *f)
{
    static struct sl_options second; /* larger than a stack should hold */
    const struct sl_options *first = &d->options;
    if (!sl_options_has_planes(first))
        return;
    sl_options_of_second(first, &second);
    if (first->port.kind != SL_PORT_UDP || second.port.kind != SL_PORT_UDP)
        return;
    for (const struct sl_doctor_member *m = d->sample; m < d->sample + d->sample_count; m++) {
        const bool is_v4 = first->v4.set && sl_endpoint_is_set(&m->v4);
        const uint32_t index = way_out(first, is_v4 ? &m->v4 : &m->v6);
        char name[IF_NAMESIZE];
        if (index != way_out(&second, &m->second) || if_indextoname(index, name) == NULL)
            continue;
        sl_finding_add(f, SL_LOG_WARNING,
                       "frames to member '%s' leave by %s in both planes, so one cable takes both "
                       "paths down; give each plane a route by its own interface (`ip route`)",
                       m->name, name);
        break;
    }
}

/* ---- subnets and ARP ---- */

void sl_check_shared_subnet(const struct sl_doctor *d, struct sl_findings *f)
{
    char why[SL_OPTIONS_WHY];
    if (sl_shared_subnet_breaks(d->root, &d->options.config, why, sizeof(why)))
        sl_finding_add(f, SL_LOG_WARNING, "%s", why);
}

struct neighbour {
    char ip[16], mac[18], interface[IF_NAMESIZE];
};

/* Reads the line after the one that `*at` is in. An entry without an answer has no interface. */
static bool next_neighbour(const char **at, struct neighbour *n)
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

static bool ignores_arp(const struct sl_doctor *d, const char *interface)
{
    char path[80], text[16];
    snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/arp_ignore", interface);
    return sl_kernel_file_read(d->root, path, text, sizeof(text)) && strcmp(text, "0") != 0;
}

/* Finds another interface that has the same neighbour, and answers for all addresses. */
static bool find_twin(const struct sl_doctor *d, const char *table, const struct neighbour *n,
                      struct neighbour *twin)
{
    while (next_neighbour(&table, twin)) {
        if (strcmp(twin->ip, n->ip) == 0 && strcmp(twin->mac, n->mac) == 0 &&
            twin->interface[0] != '\0' && strcmp(twin->interface, n->interface) != 0 &&
            !ignores_arp(d, twin->interface))
            return true;
    }
    return false;
}

/* The kernel notes a neighbour on each interface by which it has answered that neighbour. A port
 * that names its interface does not get the frames that arrive on another one. */
void sl_check_arp_answers(const struct sl_doctor *d, struct sl_findings *f)
{
    static char table[65536];
    const struct sl_options *o = &d->options;
    struct neighbour n, twin;
    if (!sl_options_has_planes(o) || o->port.kind != SL_PORT_UDP || o->port.device[0] == '\0' ||
        !o->v4.set || ignores_arp(d, "all") ||
        !sl_kernel_file_read(d->root, "/proc/net/arp", table, sizeof(table)))
        return;
    for (const char *at = table; next_neighbour(&at, &n);) {
        if (strcmp(n.interface, o->port.device) != 0 || !find_twin(d, table, &n, &twin))
            continue;
        sl_finding_add(f, SL_LOG_WARNING,
                       "%s is on the same switch as %s and answers ARP for its address, so frames "
                       "to this node are lost at times; run `sysctl net/ipv4/conf/%s/arp_ignore=1`",
                       twin.interface, n.interface, twin.interface);
        return;
    }
}
