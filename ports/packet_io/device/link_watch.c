/* SPDX-License-Identifier: BSD-3-Clause */
/* rtnetlink link monitor. */
#include "ports/packet_io/device/link_watch.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/os/log.h"
#include "ports/os/netlink.h"

#define DUMPS_PER_POLL_MAX \
    2 /* maximum link dumps per sl_link_watch_run() after netlink overflows */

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

int sl_link_watch_open(struct sl_link_watch *watch, const struct sl_port_spec *spec)
{
    memset(watch, 0, sizeof(*watch));
    watch->fd = -1;
    watch->is_host_wide = spec->kind == SL_PORT_UDP;
    if (!uses_kernel_interface(spec) && !watch->is_host_wide)
        return 0;
    watch->packet_bytes = spec->packet_bytes;
    memcpy(watch->interface, spec->device, strnlen(spec->device, sizeof(watch->interface) - 1));
    watch->fd = sl_netlink_open(RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR);
    if (watch->fd >= 0)
        return 0;
    const int error = watch->fd;
    SL_LOG(SL_LOG_ERROR,
           "port %s: cannot monitor the link state: %s; allow this process to open netlink sockets",
           spec->text, strerror(-error));
    sl_link_watch_close(watch);
    return error;
}

void sl_link_watch_start(struct sl_link_watch *watch, struct sl_port *port)
{
    if (watch->fd < 0 || watch->is_host_wide)
        return;
    watch->index = if_nametoindex(watch->interface);
    /* Look up the primary name, because port.device may be an alternative name (altname). */
    if (if_indextoname(watch->index, watch->name) == NULL)
        memcpy(watch->name, watch->interface, sizeof(watch->name));
    watch->mac = (struct rte_ether_addr){{0}};
    watch->gone = watch->index == 0;
    watch->replaced = false;
    watch->addresses_changed = true;
    port->uses_kernel_link_state = true;
    __atomic_store_n(&port->kernel_link, watch->gone ? SL_LINK_GONE : SL_LINK_UP, __ATOMIC_RELAXED);
    request_link_dump(watch->fd);
    /* Process the dump immediately, because the kernel has already queued the reply. */
    sl_link_watch_run(watch, port);
}

/* Ignore AF_BRIDGE messages, which use the same types for bridge port changes. */
static bool is_link_message(const struct nlmsghdr *header)
{
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(header);
    return (header->nlmsg_type == RTM_NEWLINK || header->nlmsg_type == RTM_DELLINK) &&
           info->ifi_family == AF_UNSPEC;
}

static void handle_address_message(struct sl_link_watch *watch, const struct nlmsghdr *header)
{
    const struct ifaddrmsg *info = mnl_nlmsg_get_payload(header);
    if (header->nlmsg_type == RTM_NEWADDR || header->nlmsg_type == RTM_DELADDR)
        watch->addresses_changed |= watch->is_host_wide || info->ifa_index == watch->index;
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
static void update_mac(struct sl_link_watch *watch, const struct rte_ether_addr *mac)
{
    if (mac == NULL)
        return;
    if (rte_is_zero_ether_addr(&watch->mac))
        watch->mac = *mac;
    else
        watch->replaced |= !rte_is_same_ether_addr(&watch->mac, mac);
}

/* The port keeps working after a rename, but warn that the next start would fail. */
static void update_name(struct sl_link_watch *watch, const char *name)
{
    if (name[0] == '\0' || strcmp(name, watch->name) == 0)
        return;
    snprintf(watch->name, sizeof(watch->name), "%s", name);
    watch->addresses_changed = true;
    if (if_nametoindex(watch->interface) != watch->index)
        SL_LOG(SL_LOG_WARNING,
               "interface %s was renamed to %s; the node keeps running, but will need %s when it "
               "restarts; restore the name, or update `device`",
               watch->interface, name, watch->interface);
    else
        SL_LOG(SL_LOG_NOTICE, "interface %s has its original name again", watch->interface);
}

/*
 * Warn if the MTU becomes too small. Only large packets are then lost while the small probes still
 * arrive, which would be hard to diagnose.
 */
static void update_mtu(struct sl_link_watch *watch, unsigned mtu)
{
    bool too_small = mtu != 0 && mtu < watch->packet_bytes;
    if (too_small && !watch->mtu_too_small)
        SL_LOG(SL_LOG_WARNING,
               "interface %s now has MTU %u, but this node's packets are up to %u bytes, so large "
               "ones are dropped; run `ip link set %s mtu %u`",
               watch->name, mtu, watch->packet_bytes, watch->name, watch->packet_bytes);
    else if (!too_small && watch->mtu_too_small)
        SL_LOG(SL_LOG_NOTICE, "the MTU of interface %s is large enough again", watch->name);
    watch->mtu_too_small = too_small;
}

static void apply_link_state(struct sl_link_watch *watch, struct sl_port *port,
                             const struct link_state *state)
{
    enum sl_link link = state->up && state->lower_up ? SL_LINK_UP : SL_LINK_DOWN;
    if (state->index != watch->index) {
        watch->replaced |= watch->gone && !state->deleted && state->up &&
                           strcmp(state->name, watch->interface) == 0;
        return;
    }
    watch->features_changed = true;
    if (state->deleted) {
        watch->gone = true;
        link = SL_LINK_GONE;
    } else {
        update_mac(watch, state->mac);
        update_name(watch, state->name);
        update_mtu(watch, state->mtu);
        watch->program = state->program;
        if (watch->own_program == 0)
            watch->own_program = watch->program;
    }
    __atomic_store_n(&port->kernel_link, link, __ATOMIC_RELAXED);
}

/*
 * Request the link state again after netlink notifications were lost. First check whether the
 * interface still exists, because a dump does not report deletions.
 */
static void resync_after_overflow(struct sl_link_watch *watch, struct sl_port *port)
{
    char name[IF_NAMESIZE];
    struct link_state state = {.index = watch->index, .deleted = true};
    watch->addresses_changed = true;
    if (watch->is_host_wide)
        return;
    if (if_indextoname(watch->index, name) == NULL)
        apply_link_state(watch, port, &state);
    request_link_dump(watch->fd);
}

struct listener {
    struct sl_link_watch *watch;
    struct sl_port *port;
};

static void handle_netlink_message(void *context, const struct nlmsghdr *header)
{
    const struct listener *ctx = context;
    handle_address_message(ctx->watch, header);
    if (!is_link_message(header))
        return;
    if (ctx->watch->is_host_wide) {
        ctx->watch->addresses_changed = true; /* link state affects which addresses are usable */
        return;
    }
    const struct link_state state = parse_link_message(header);
    apply_link_state(ctx->watch, ctx->port, &state);
}

void sl_link_watch_run(struct sl_link_watch *watch, struct sl_port *port)
{
    struct listener ctx = {watch, port};
    for (int i = 0;
         i < DUMPS_PER_POLL_MAX && watch->fd >= 0 &&
         sl_netlink_read_notifications(watch->fd, handle_netlink_message, &ctx) == -ENOBUFS;
         i++)
        resync_after_overflow(watch, port);
}

void sl_link_watch_close(struct sl_link_watch *watch)
{
    if (watch->fd >= 0)
        close(watch->fd);
    watch->fd = -1;
}
