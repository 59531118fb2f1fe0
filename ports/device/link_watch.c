/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/link_watch.h"

#include <errno.h>
#include <linux/if.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/os/log.h"

#define BUFFER_BYTES 32768 /* longer than any message that the kernel puts together */

/* State of one interface, as a message reports it. */
struct link_state {
    unsigned index;
    bool deleted, up, lower_up;
    const char *name;
    unsigned mtu; /* 0: not reported */
    const struct rte_ether_addr *mac;
};

static bool stands_on_interface(const struct sl_port_spec *spec)
{
    return spec->kind == SL_PORT_AF_PACKET || spec->kind == SL_PORT_AF_XDP;
}

/* Asks for the state of all interfaces; the answer arrives like news. */
static int ask_all(int fd)
{
    struct {
        struct nlmsghdr header;
        struct ifinfomsg info;
    } request = {
        .header = {.nlmsg_len = sizeof(request),
                   .nlmsg_type = RTM_GETLINK,
                   .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        .info = {.ifi_family = AF_UNSPEC},
    };
    return send(fd, &request, sizeof(request), 0) == sizeof(request) ? 0 : -errno;
}

int sl_link_watch_open(struct sl_link_watch *w, const struct sl_port_spec *spec)
{
    struct sockaddr_nl address = {.nl_family = AF_NETLINK,
                                  .nl_groups =
                                      RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};
    memset(w, 0, sizeof(*w));
    w->fd = -1;
    w->is_machines = spec->kind == SL_PORT_UDP;
    if (!stands_on_interface(spec) && !w->is_machines)
        return 0;
    w->packet_bytes = spec->packet_bytes;
    memcpy(w->interface, spec->device, strnlen(spec->device, sizeof(w->interface) - 1));
    w->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (w->fd >= 0 && bind(w->fd, (struct sockaddr *)&address, sizeof(address)) == 0)
        return 0;
    int error = -errno;
    SL_LOG(SL_LOG_ERROR,
           "port %s: cannot ask the kernel for the link's state: %s; is netlink filtered?",
           spec->text, strerror(-error));
    sl_link_watch_close(w);
    return error;
}

void sl_link_watch_start(struct sl_link_watch *w, struct sl_port *port)
{
    if (w->fd < 0 || w->is_machines)
        return;
    w->index = if_nametoindex(w->interface);
    if (if_indextoname(w->index, w->name) == NULL) /* port.spec may have another of its names */
        memcpy(w->name, w->interface, sizeof(w->name));
    w->mac = (struct rte_ether_addr){{0}};
    w->gone = w->index == 0;
    w->replaced = false;
    w->addresses_changed = true;
    port->trusts_kernel = true;
    __atomic_store_n(&port->kernel_link, w->gone ? SL_LINK_GONE : SL_LINK_UP, __ATOMIC_RELAXED);
    ask_all(w->fd);
    sl_link_watch_run(w, port); /* the answer is there as soon as the question was sent */
}

/* A bridge also uses these message types, for interfaces that join and leave it. */
static bool is_of_interface(const struct nlmsghdr *header)
{
    const struct ifinfomsg *info = NLMSG_DATA(header);
    return (header->nlmsg_type == RTM_NEWLINK || header->nlmsg_type == RTM_DELLINK) &&
           info->ifi_family == AF_UNSPEC;
}

static void note_addresses(struct sl_link_watch *w, const struct nlmsghdr *header)
{
    const struct ifaddrmsg *info = NLMSG_DATA(header);
    if (header->nlmsg_type == RTM_NEWADDR || header->nlmsg_type == RTM_DELADDR)
        w->addresses_changed |= w->is_machines || info->ifa_index == w->index;
}

static struct link_state read_message(const struct nlmsghdr *header)
{
    const struct ifinfomsg *info = NLMSG_DATA(header);
    struct link_state state = {
        .index = (unsigned)info->ifi_index,
        .deleted = header->nlmsg_type == RTM_DELLINK,
        .up = info->ifi_flags & IFF_UP,
        .lower_up = info->ifi_flags & IFF_LOWER_UP,
        .name = "",
    };
    ssize_t bytes = (ssize_t)IFLA_PAYLOAD(header);
    for (const struct rtattr *a = IFLA_RTA(info); RTA_OK(a, bytes); a = RTA_NEXT(a, bytes)) {
        if (a->rta_type == IFLA_IFNAME)
            state.name = RTA_DATA(a);
        else if (a->rta_type == IFLA_MTU)
            memcpy(&state.mtu, RTA_DATA(a), sizeof(state.mtu));
        else if (a->rta_type == IFLA_ADDRESS && RTA_PAYLOAD(a) == sizeof(*state.mac))
            state.mac = RTA_DATA(a);
    }
    return state;
}

/* A port that keeps the interface's former MAC address would get no frames. */
static void note_mac(struct sl_link_watch *w, const struct rte_ether_addr *mac)
{
    if (mac == NULL)
        return;
    if (rte_is_zero_ether_addr(&w->mac))
        w->mac = *mac;
    else
        w->replaced |= !rte_is_same_ether_addr(&w->mac, mac);
}

/* The port stays on its interface, whatever that is called. */
static void note_name(struct sl_link_watch *w, const char *name)
{
    if (name[0] == '\0' || strcmp(name, w->name) == 0)
        return;
    snprintf(w->name, sizeof(w->name), "%s", name);
    w->addresses_changed = true;
    if (if_nametoindex(w->interface) != w->index)
        SL_LOG(SL_LOG_WARNING,
               "interface %s is called %s now: this node goes on there, but looks for %s at its "
               "next start; give the interface its name back, or write the new one in `spec`",
               w->interface, name, w->interface);
    else
        SL_LOG(SL_LOG_NOTICE, "interface %s has its name back", w->interface);
}

/* Short packets still pass, so nothing else shows where the long ones are lost. */
static void note_mtu(struct sl_link_watch *w, unsigned mtu)
{
    bool is_short = mtu != 0 && mtu < w->packet_bytes;
    if (is_short && !w->is_short)
        SL_LOG(SL_LOG_WARNING,
               "interface %s has MTU %u now, and this node's packets have up to %u bytes: longer "
               "ones are lost; run `ip link set %s mtu %u`",
               w->name, mtu, w->packet_bytes, w->name, w->packet_bytes);
    else if (!is_short && w->is_short)
        SL_LOG(SL_LOG_NOTICE, "interface %s takes this node's longest packets again", w->name);
    w->is_short = is_short;
}

static void note(struct sl_link_watch *w, struct sl_port *port, const struct link_state *state)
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
        note_mac(w, state->mac);
        note_name(w, state->name);
        note_mtu(w, state->mtu);
    }
    __atomic_store_n(&port->kernel_link, link, __ATOMIC_RELAXED);
}

/* Messages were lost: a dump shows only interfaces that exist, so this checks whether ours does. */
static void catch_up(struct sl_link_watch *w, struct sl_port *port)
{
    char name[IF_NAMESIZE];
    struct link_state state = {.index = w->index, .deleted = true};
    w->addresses_changed = true;
    if (w->is_machines)
        return;
    if (if_indextoname(w->index, name) == NULL)
        note(w, port, &state);
    ask_all(w->fd);
}

void sl_link_watch_run(struct sl_link_watch *w, struct sl_port *port)
{
    _Alignas(struct nlmsghdr) char buffer[BUFFER_BYTES];
    while (w->fd >= 0) {
        ssize_t got = recv(w->fd, buffer, sizeof(buffer), 0);
        if (got < 0 && errno == ENOBUFS) {
            catch_up(w, port);
            continue;
        }
        if (got <= 0)
            return;
        for (const struct nlmsghdr *h = (const void *)buffer; NLMSG_OK(h, got);
             h = NLMSG_NEXT(h, got)) {
            note_addresses(w, h);
            if (!is_of_interface(h))
                continue;
            w->addresses_changed |= w->is_machines; /* an address without a link is useless */
            if (w->is_machines)
                continue;
            struct link_state state = read_message(h);
            note(w, port, &state);
        }
    }
}

void sl_link_watch_close(struct sl_link_watch *w)
{
    if (w->fd >= 0)
        close(w->fd);
    w->fd = -1;
}
