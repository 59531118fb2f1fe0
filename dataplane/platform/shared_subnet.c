/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/shared_subnet.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/platform/kernel_file.h"

struct place {
    char interface[IFNAMSIZ]; /* empty: the kernel does not have the address */
    in_addr_t address, mask;
};

static in_addr_t address_of(const struct sockaddr *address)
{
    return ((const struct sockaddr_in *)(const void *)address)->sin_addr.s_addr;
}

static struct place find(const struct sl_endpoint *claimed, const struct sl_endpoint *bound)
{
    const struct sl_endpoint *own = sl_endpoint_is_set(bound) ? bound : claimed;
    struct place place = {.interface = ""};
    struct ifaddrs *all = NULL;
    if (!sl_endpoint_is_v4(own) || getifaddrs(&all) != 0)
        return place;
    memcpy(&place.address, own->ip + sizeof(SL_V4_PREFIX), sizeof(place.address));
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        if (one->ifa_addr == NULL || one->ifa_addr->sa_family != AF_INET ||
            address_of(one->ifa_addr) != place.address)
            continue;
        place.mask = address_of(one->ifa_netmask);
        snprintf(place.interface, sizeof(place.interface),
                 "%.*s", /* without a label, as in eth0:1 */
                 (int)strcspn(one->ifa_name, ":"), one->ifa_name);
    }
    freeifaddrs(all);
    return place;
}

/* The kernel takes the greater of the interface's value and that of "all". */
static long setting(const char *root, const struct place *place, const char *name)
{
    const char *const scopes[] = {"all", place->interface};
    long most = 0;
    for (int i = 0; i < 2; i++) {
        char path[96], text[16];
        snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/%s", scopes[i], name);
        if (sl_kernel_file_read(root, path, text, sizeof(text)) && strtol(text, NULL, 10) > most)
            most = strtol(text, NULL, 10);
    }
    return most;
}

bool sl_shared_subnet_breaks(const char *root, const struct sl_config *c, char *why,
                             size_t why_bytes)
{
    const struct place a = find(&c->v4, &c->bound_v4), b = find(&c->second, &c->bound_second);
    if (a.interface[0] == '\0' || b.interface[0] == '\0' || strcmp(a.interface, b.interface) == 0 ||
        ((a.address ^ b.address) & a.mask & b.mask) != 0)
        return false;
    const bool filters = setting(root, &a, "rp_filter") == 1 || setting(root, &b, "rp_filter") == 1;
    const bool answers =
        setting(root, &a, "arp_ignore") == 0 || setting(root, &b, "arp_ignore") == 0;
    snprintf(why, why_bytes,
             "%s and %s are in one subnet, so the kernel may lose the frames of one plane; give "
             "each plane a subnet of its own, or run `sysctl%s%s`",
             a.interface, b.interface, filters ? " net.ipv4.conf.all.rp_filter=2" : "",
             answers ? " net.ipv4.conf.all.arp_ignore=1" : "");
    return filters || answers;
}
