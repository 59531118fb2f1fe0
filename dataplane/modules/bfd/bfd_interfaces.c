/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_interfaces.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/config/options_check.h"
#include "lib/api/macros.h"
#include "ports/os/loop.h"
#include "ports/os/own_address.h"

/* A longer time saves netlink dumps, but hides a new address from more sessions. */
#define CACHE_NS 1000000000ull

struct sl_bfd_kernel_address {
    struct sl_prefix subnet; /* includes the host bits */
    uint32_t index;
    bool is_classified; /* `is_bridge_port` is set on first use, because that reads sysfs */
    bool is_bridge_port;
};

/* A plane's port, with its settings for the peer's address family. */
struct port {
    uint32_t index; /* ifindex, or a unique placeholder if no kernel interface is on the link */
    bool is_poll_mode;
    const struct sl_options_family *family;
};

struct best_match {
    uint32_t rank, index;
    bool is_tied;
};

static bool is_v4_path(const struct sl_bfd_path *path)
{
    const struct sl_endpoint remote = sl_bfd_remote_endpoint(path);
    return sl_endpoint_is_v4(&remote);
}

static const struct sl_options_family *plane_family(const struct sl_options *o, uint32_t plane,
                                                    bool is_v4)
{
    if (plane == 0)
        return is_v4 ? &o->v4 : &o->v6;
    return is_v4 ? &o->second.v4 : &o->second.v6;
}

static struct port describe_port(const struct sl_options *o, uint32_t plane, bool is_v4)
{
    const struct sl_port_spec *spec = plane == 0 ? &o->port : &o->second.port;
    const bool is_tagged = (plane == 0 ? o->vlan : o->second.vlan) != 0;
    const uint32_t index = is_tagged ? 0 : if_nametoindex(spec->device);
    return (struct port){.index = index != 0 ? index : UINT32_MAX - plane,
                         .is_poll_mode = spec->kind != SL_PORT_UDP,
                         .family = plane_family(o, plane, is_v4)};
}

static struct sl_prefix make_subnet(const uint8_t *ip, uint8_t bits, bool is_v6)
{
    const struct sl_endpoint v4 = sl_endpoint_v4(ip, 0);
    struct sl_prefix subnet = {.bits = (uint8_t)(bits + (is_v6 ? 0 : 96))};
    memcpy(subnet.ip, is_v6 ? ip : v4.ip, sizeof(subnet.ip));
    return subnet;
}

static void load_addresses(struct sl_bfd_interfaces *cache, bool is_v6)
{
    const struct sl_address_list list = sl_own_address_list(is_v6);
    void *grown = reallocarray(cache->all, cache->count + list.count + 1, sizeof(*cache->all));
    if (grown != NULL)
        cache->all = grown;
    for (uint32_t i = 0; grown != NULL && i < list.count; i++) {
        const struct sl_listed_address *one = &list.all[i];
        const int kind = one->interface.ifr_flags & (IFF_LOOPBACK | IFF_NOARP | IFF_POINTOPOINT);
        if (kind == IFF_LOOPBACK || kind == IFF_NOARP)
            continue; /* loopback, dummy, and VRF devices have no neighbors */
        cache->all[cache->count++] = (struct sl_bfd_kernel_address){
            .subnet = make_subnet(one->address.ip, one->about.ifa_prefixlen, is_v6),
            .index = one->about.ifa_index,
        };
    }
    free(list.all);
}

static bool is_on_bridge_port(struct sl_bfd_kernel_address *address)
{
    char name[IF_NAMESIZE], path[64];
    if (!address->is_classified && if_indextoname(address->index, name) != NULL) {
        snprintf(path, sizeof(path), "/sys/class/net/%s/brport", name);
        address->is_bridge_port = access(path, F_OK) == 0;
    }
    address->is_classified = true;
    return address->is_bridge_port;
}

/*
 * Return how well `own` matches, or 0. For a link-local peer, the local address decides. Otherwise
 * the longest prefix comes first, because the local address may be borrowed from another interface.
 * Every address then ranks at least 1, because an unnumbered peer can be on any link.
 */
static uint32_t rank_address(const struct sl_prefix *own, const struct sl_bfd_path *path)
{
    const bool is_local = memcmp(own->ip, path->local, sizeof(own->ip)) == 0;
    if (sl_ip_is_link_local(path->remote))
        return is_local ? 2 : sl_ip_is_link_local(own->ip);
    return 1 + (sl_prefix_contains(own, path->remote) ? 2u * own->bits : 0) + is_local;
}

static void add_match(struct best_match *best, uint32_t rank, uint32_t index)
{
    if (rank > best->rank)
        *best = (struct best_match){.rank = rank, .index = index};
    else if (rank == best->rank && index != best->index)
        best->is_tied = true;
}

/* A port is always a candidate, because its interface may be missing or have no address yet. */
static void match_port(struct best_match *best, const struct port *port,
                       const struct sl_bfd_path *path)
{
    const struct sl_options_family *own = port->family;
    const struct sl_prefix subnet = make_subnet(own->address, own->prefix_bits, !is_v4_path(path));
    add_match(best, 1, port->index);
    if (own->set && port->is_poll_mode)
        add_match(best, rank_address(&subnet, path), port->index);
}

static void match_kernel_addresses(struct best_match *best, struct sl_bfd_interfaces *cache,
                                   const struct sl_bfd_path *path)
{
    const bool is_stale = sl_loop_now_ns() >= cache->expires_ns;
    if (is_stale) {
        cache->count = 0;
        load_addresses(cache, false);
        load_addresses(cache, true);
    }
    for (uint32_t i = 0; i < cache->count; i++) {
        struct sl_bfd_kernel_address *address = &cache->all[i];
        const uint32_t rank = rank_address(&address->subnet, path);
        /* A bridge port keeps its link-local address, but its neighbors are on the bridge. */
        if (rank >= best->rank && !is_on_bridge_port(address))
            add_match(best, rank, address->index);
    }
    if (is_stale)
        cache->expires_ns = sl_loop_now_ns() + CACHE_NS;
}

/* Return the length of the port's configured prefix if it contains `ip`, or else 0. */
static uint32_t matching_bits(const struct sl_options_family *own, const uint8_t ip[16], bool is_v6)
{
    const struct sl_prefix subnet = make_subnet(own->address, own->prefix_bits, is_v6);
    const bool has_prefix = own->set && own->prefix_bits != 0; /* automatic addresses have none */
    return has_prefix && sl_prefix_contains(&subnet, ip) ? subnet.bits : 0;
}

/* Ignore the kernel's addresses, because they can disappear while a link is down. */
static uint32_t select_multihop_plane(const struct port ports[2], const struct sl_bfd_path *path)
{
    const uint8_t *const ips[] = {path->remote, path->local};
    for (size_t i = 0; i < SL_COUNT_OF(ips); i++) {
        const uint32_t bits_a = matching_bits(ports[0].family, ips[i], !is_v4_path(path));
        const uint32_t bits_b = matching_bits(ports[1].family, ips[i], !is_v4_path(path));
        if (bits_a != bits_b)
            return bits_b > bits_a;
    }
    return !ports[0].family->has_gateway && ports[1].family->has_gateway;
}

int sl_bfd_select_plane(struct sl_bfd_interfaces *cache, const struct sl_options *options,
                        struct sl_bfd_path *path)
{
    const uint32_t plane_count = sl_options_has_plane_b(options) ? 2 : 1;
    const struct port ports[] = {describe_port(options, 0, is_v4_path(path)),
                                 describe_port(options, 1, is_v4_path(path))};
    if (path->interface == 0 && !path->is_multihop) {
        struct best_match best = {0};
        for (uint32_t i = 0; i < plane_count; i++)
            match_port(&best, &ports[i], path);
        match_kernel_addresses(&best, cache, path);
        if (best.is_tied)
            return -ENOTUNIQ;
        path->interface = best.index;
    }
    uint32_t index = path->interface;
    if (index == 0)
        index = ports[select_multihop_plane(ports, path)].index;
    for (uint32_t i = 0; i < plane_count; i++) {
        if (ports[i].index == index && ports[i].is_poll_mode)
            return ports[i].family->set ? (int)i : -EAFNOSUPPORT;
    }
    return -ENODEV;
}

bool sl_bfd_is_plane_known(const struct sl_options *options, const struct sl_bfd_path *path)
{
    if (!path->is_multihop || !sl_options_has_plane_b(options))
        return true;
    const bool is_on_link = sl_options_neighbor_planes(options, path->remote) != 0;
    const uint8_t *ip = is_on_link ? path->remote : path->local;
    if (sl_options_neighbor_planes(options, ip) == 0 ||
        sl_options_is_neighbor_ambiguous(options, ip))
        return false;
    /* With a local address on the other plane, the two directions use different links. */
    const uint32_t other_plane = sl_options_is_on_plane_b(options, ip) ? 0 : 1;
    const struct sl_options_family *other = plane_family(options, other_plane, is_v4_path(path));
    return matching_bits(other, path->local, !is_v4_path(path)) == 0;
}
