/* SPDX-License-Identifier: BSD-3-Clause */
/* rtnetlink link monitor. */
#include "ports/device/link_watch.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/os/log.h"
#include "ports/os/netlink.h"

#define DUMPS_AT_ONCE 2 /* maximum link dumps per sl_link_watch_run() after netlink overflows */

/* Interface state parsed from an RTM_NEWLINK or RTM_DELLINK message. */
struct link_state {
    unsigned index;
    bool deleted, up, lower_up;
    const char *name;
    unsigned mtu;     /* 0 if not reported */
    uint32_t program; /* XDP program ID, or 0 */
    const struct rte_ether_addr *mac;
};

static bool uses_kernel_interface(const struct sl_port_spec *spec)
{
    return spec->kind == SL_PORT_AF_PACKET || spec->kind == SL_PORT_AF_XDP;
}

/* Request the state of all interfaces. The replies are handled like notifications. */
static void request_link_dump(int fd)
{
    const struct ifinfomsg any = {.ifi_family = AF_UNSPEC};
    struct sl_netlink_request request;
    sl_netlink_init_request(&request, RTM_GETLINK, NLM_F_DUMP, &any, sizeof(any));
    (void)send(fd, &request, request.header.nlmsg_len, 0);
}

int sl_link_watch_open(struct sl_link_watch *w, const struct sl_port_spec *spec)
{
    memset(w, 0, sizeof(*w));
    w->fd = -1;
    w->is_host_wide = spec->kind == SL_PORT_UDP;
    if (!uses_kernel_interface(spec) && !w->is_host_wide)
        return 0;
    w->packet_bytes = spec->packet_bytes;
    memcpy(w->interface, spec->device, strnlen(spec->device, sizeof(w->interface) - 1));
    w->fd = sl_netlink_open(RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR);
    if (w->fd >= 0)
        return 0;
    const int error = w->fd;
    SL_LOG(SL_LOG_ERROR,
           "port %s: cannot monitor the link state: %s; allow this process to open netlink sockets",
           spec->text, strerror(-error));
    sl_link_watch_close(w);
    return error;
}

void sl_link_watch_start(struct sl_link_watch *w, struct sl_port *port)
{
    if (w->fd < 0 || w->is_host_wide)
        return;
    w->index = if_nametoindex(w->interface);
    /* Look up the primary name, because port.device may be an alternative name (altname). */
    if (if_indextoname(w->index, w->name) == NULL)
        memcpy(w->name, w->interface, sizeof(w->name));
    w->mac = (struct rte_ether_addr){{0}};
    w->gone = w->index == 0;
    w->replaced = false;
    w->addresses_changed = true;
    port->trusts_kernel = true;
    __atomic_store_n(&port->kernel_link, w->gone ? SL_LINK_GONE : SL_LINK_UP, __ATOMIC_RELAXED);
    request_link_dump(w->fd);
    /* Process the dump immediately, because the kernel has already queued the reply. */
    sl_link_watch_run(w, port);
}

/* Ignore AF_BRIDGE messages, which use the same types for bridge port changes. */
static bool is_link_message(const struct nlmsghdr *header)
{
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(header);
    return (header->nlmsg_type == RTM_NEWLINK || header->nlmsg_type == RTM_DELLINK) &&
           info->ifi_family == AF_UNSPEC;
}

static void handle_address_message(struct sl_link_watch *w, const struct nlmsghdr *header)
{
    const struct ifaddrmsg *info = mnl_nlmsg_get_payload(header);
    if (header->nlmsg_type == RTM_NEWADDR || header->nlmsg_type == RTM_DELADDR)
        w->addresses_changed |= w->is_host_wide || info->ifa_index == w->index;
}

static struct link_state parse_link_message(const struct nlmsghdr *header)
{
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(header);
    const struct nlattr *name = sl_netlink_find_attr(header, sizeof(*info), IFLA_IFNAME);
    const struct nlattr *mac = sl_netlink_find_attr(header, sizeof(*info), IFLA_ADDRESS);
    const struct nlattr *xdp = sl_netlink_find_attr(header, sizeof(*info), IFLA_XDP);
    struct link_state state = {
        .index = (unsigned)info->ifi_index,
        .deleted = header->nlmsg_type == RTM_DELLINK,
        .up = info->ifi_flags & IFF_UP,
        .lower_up = info->ifi_flags & IFF_LOWER_UP,
        .name = name != NULL ? mnl_attr_get_str(name) : "",
    };
    sl_netlink_copy_attr(sl_netlink_find_attr(header, sizeof(*info), IFLA_MTU), &state.mtu,
                         sizeof(state.mtu));
    sl_netlink_copy_attr(sl_netlink_find_nested(xdp, IFLA_XDP_PROG_ID), &state.program,
                         sizeof(state.program));
    if (mac != NULL && mnl_attr_get_payload_len(mac) == sizeof(*state.mac))
        state.mac = mnl_attr_get_payload(mac);
    return state;
}

/*
 * Mark the interface as replaced if its MAC address changes, because the port receives nothing
 * until it is reopened.
 */
static void update_mac(struct sl_link_watch *w, const struct rte_ether_addr *mac)
{
    if (mac == NULL)
        return;
    if (rte_is_zero_ether_addr(&w->mac))
        w->mac = *mac;
    else
        w->replaced |= !rte_is_same_ether_addr(&w->mac, mac);
}

/* The port keeps working after a rename, but warn that the next start would fail. */
static void update_name(struct sl_link_watch *w, const char *name)
{
    if (name[0] == '\0' || strcmp(name, w->name) == 0)
        return;
    snprintf(w->name, sizeof(w->name), "%s", name);
    w->addresses_changed = true;
    if (if_nametoindex(w->interface) != w->index)
        SL_LOG(SL_LOG_WARNING,
               "interface %s was renamed to %s; the node keeps running, but will need %s when it "
               "restarts; restore the name, or update `device`",
               w->interface, name, w->interface);
    else
        SL_LOG(SL_LOG_NOTICE, "interface %s has its original name again", w->interface);
}

/*
 * Warn if the MTU becomes too small. Only large packets are then lost while the small probes still
 * arrive, which would be hard to diagnose.
 */
static void update_mtu(struct sl_link_watch *w, unsigned mtu)
{
    bool too_small = mtu != 0 && mtu < w->packet_bytes;
    if (too_small && !w->mtu_too_small)
        SL_LOG(SL_LOG_WARNING,
               "interface %s now has MTU %u, but this node's packets are up to %u bytes, so large "
               "ones are dropped; run `ip link set %s mtu %u`",
               w->name, mtu, w->packet_bytes, w->name, w->packet_bytes);
    else if (!too_small && w->mtu_too_small)
        SL_LOG(SL_LOG_NOTICE, "the MTU of interface %s is large enough again", w->name);
    w->mtu_too_small = too_small;
}

static void apply_link_state(struct sl_link_watch *w, struct sl_port *port,
                             const struct link_state *state)
{
    enum sl_link link = state->up && state->lower_up ? SL_LINK_UP : SL_LINK_DOWN;
    if (state->index != w->index) {
        w->replaced |=
            w->gone && !state->deleted && state->up && strcmp(state->name, w->interface) == 0;
        return;
    }
    w->features_changed = true;
    if (state->deleted) {
        w->gone = true;
        link = SL_LINK_GONE;
    } else {
        update_mac(w, state->mac);
        update_name(w, state->name);
        update_mtu(w, state->mtu);
        w->program = state->program;
        if (w->own_program == 0)
            w->own_program = w->program;
    }
    __atomic_store_n(&port->kernel_link, link, __ATOMIC_RELAXED);
}

/* Recover from a netlink overflow. A dump does not report deletions, so check for that first. */
static void resync_after_overflow(struct sl_link_watch *w, struct sl_port *port)
{
    char name[IF_NAMESIZE];
    struct link_state state = {.index = w->index, .deleted = true};
    w->addresses_changed = true;
    if (w->is_host_wide)
        return;
    if (if_indextoname(w->index, name) == NULL)
        apply_link_state(w, port, &state);
    request_link_dump(w->fd);
}

struct listener {
    struct sl_link_watch *watch;
    struct sl_port *port;
};

static void handle_netlink_message(void *context, const struct nlmsghdr *header)
{
    const struct listener *l = context;
    handle_address_message(l->watch, header);
    if (!is_link_message(header))
        return;
    if (l->watch->is_host_wide) {
        l->watch->addresses_changed = true; /* link state affects which addresses are usable */
        return;
    }
    const struct link_state state = parse_link_message(header);
    apply_link_state(l->watch, l->port, &state);
}

void sl_link_watch_run(struct sl_link_watch *w, struct sl_port *port)
{
    struct listener l = {w, port};
    for (int i = 0; i < DUMPS_AT_ONCE && w->fd >= 0 &&
                    sl_netlink_read_notifications(w->fd, handle_netlink_message, &l) == -ENOBUFS;
         i++)
        resync_after_overflow(w, port);
}

void sl_link_watch_close(struct sl_link_watch *w)
{
    if (w->fd >= 0)
        close(w->fd);
    w->fd = -1;
}
