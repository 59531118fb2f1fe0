/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_interfaces.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/config/options_check.h"
#include "lib/modules/bfd/planes.h"
#include "ports/os/loop.h"
#include "ports/os/own_address.h"

/* A longer time saves netlink dumps, but hides a new address from more sessions. */
#define CACHE_NS SL_SECOND_NS

struct sl_bfd_kernel_address {
    struct sl_prefix subnet; /* includes the host bits */
    uint32_t index;
    bool is_classified; /* `is_bridge_port` is set on first use, because that reads sysfs */
    bool is_bridge_port;
};

struct best_match {
    uint32_t rank, index;
    bool is_tied;
};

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
            .subnet = sl_prefix_make(one->address.ip, one->about.ifa_prefixlen, is_v6),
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

/* Return the plane's ifindex, or a unique placeholder if no kernel interface is on its link. */
static uint32_t plane_ifindex(const struct sl_plane_table *table, uint32_t plane)
{
    const uint32_t index = if_nametoindex(table->interfaces[plane]);
    return index != 0 ? index : UINT32_MAX - plane;
}

static struct best_match match_ports(const struct sl_plane_table *table,
                                     const struct sl_bfd_path *path, bool is_v6)
{
    struct best_match best = {0};
    /* A port is always a candidate, because its interface may be missing or have no address. */
    for (uint32_t i = 0; i < table->count; i++) {
        const struct sl_prefix *own = &table->subnets[i][is_v6];
        add_match(&best, 1, plane_ifindex(table, i));
        if (own->bits != 0 && (table->poll_mode >> i & 1))
            add_match(&best, rank_address(own, path), plane_ifindex(table, i));
    }
    return best;
}

int sl_bfd_select_plane(struct sl_bfd_interfaces *cache, const struct sl_options *options,
                        struct sl_bfd_path *path)
{
    const struct sl_plane_table table = sl_options_plane_table(options);
    const struct sl_endpoint remote = sl_bfd_remote_endpoint(path);
    const bool is_v6 = !sl_endpoint_is_v4(&remote);
    if (path->interface == 0 && !path->is_multihop) {
        struct best_match best = match_ports(&table, path, is_v6);
        match_kernel_addresses(&best, cache, path);
        if (best.is_tied)
            return -ENOTUNIQ;
        path->interface = best.index;
    }
    int plane =
        path->interface == 0 ? sl_bfd_find_plane(&table, path, options->bfd.plane) : -ENODEV;
    for (uint32_t i = 0; i < table.count; i++) {
        if ((table.poll_mode >> i & 1) && plane_ifindex(&table, i) == path->interface)
            plane = (int)i;
    }
    return plane >= 0 && table.subnets[plane][is_v6].bits == 0 ? -EAFNOSUPPORT : plane;
}
