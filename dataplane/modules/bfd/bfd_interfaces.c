/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_interfaces.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/os/loop.h"
#include "ports/os/own_address.h"

/* A longer time saves netlink dumps, but hides a new address from more sessions. */
#define CACHE_NS 1000000000ull

struct sl_bfd_kernel_address {
    struct sl_prefix subnet; /* includes the host bits */
    uint32_t index;
    bool is_classified; /* `link` is set on first use, because that reads sysfs */
    struct sl_bfd_candidates link;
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
        const struct sl_endpoint v4 = sl_endpoint_v4(one->address.ip, 0);
        struct sl_bfd_kernel_address *out = &cache->all[cache->count++];
        *out = (struct sl_bfd_kernel_address){.index = one->about.ifa_index};
        out->subnet.bits = (uint8_t)(one->about.ifa_prefixlen + (is_v6 ? 0 : 96));
        memcpy(out->subnet.ip, is_v6 ? one->address.ip : v4.ip, sizeof(out->subnet.ip));
    }
    free(list.all);
}

static bool has_sysfs_entry(const char *interface, const char *directory, const char *name)
{
    char path[256];
    snprintf(path, sizeof(path), "/sys/class/net/%s/%s/%s", interface, directory, name);
    return access(path, F_OK) == 0;
}

static void classify_address(struct sl_bfd_kernel_address *address, const struct sl_options *o)
{
    const char *const devices[] = {o->port.device, o->second.port.device};
    const uint32_t ports[] = {if_nametoindex(devices[0]), if_nametoindex(devices[1])};
    struct sl_bfd_candidates *link = &address->link;
    char name[IF_NAMESIZE];
    address->is_classified = true;
    if (address->index == ports[0] || address->index == ports[1]) {
        link->port[address->index == ports[1]] = address->index;
        return;
    }
    /* A bridge port keeps its link-local address, but its neighbors are on the bridge. */
    if (if_indextoname(address->index, name) == NULL || has_sysfs_entry(name, "brport", ""))
        return;
    /* A bridge is on the same link as its ports, whereas a VLAN is a separate link. */
    for (int i = 0; i < 2; i++) {
        if (has_sysfs_entry(name, "brif", devices[i]))
            link->port[i] = ports[i];
    }
    if (link->port[0] == 0 && link->port[1] == 0)
        link->other = address->index;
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

struct sl_bfd_candidates sl_bfd_interfaces_find(struct sl_bfd_interfaces *cache,
                                                const struct sl_options *options,
                                                const struct sl_bfd_path *path)
{
    struct sl_bfd_candidates found = {0};
    uint32_t best = 1;
    const bool is_stale = sl_loop_now_ns() >= cache->expires_ns;
    if (is_stale) {
        cache->count = 0;
        load_addresses(cache, false);
        load_addresses(cache, true);
    }
    for (uint32_t i = 0; i < cache->count; i++) {
        struct sl_bfd_kernel_address *address = &cache->all[i];
        const uint32_t rank = rank_address(&address->subnet, path);
        if (rank < best)
            continue;
        if (!address->is_classified)
            classify_address(address, options);
        if (rank > best)
            found = address->link;
        best = rank;
        found.port[0] |= address->link.port[0];
        found.port[1] |= address->link.port[1];
        if (found.other == 0)
            found.other = address->link.other;
    }
    if (is_stale)
        cache->expires_ns = sl_loop_now_ns() + CACHE_NS;
    return found;
}
