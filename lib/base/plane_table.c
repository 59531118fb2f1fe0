/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/plane_table.h"

struct sl_prefix sl_prefix_make(const uint8_t *address, uint32_t bits, bool is_v6)
{
    const struct sl_endpoint at = is_v6 ? sl_endpoint_v6(address, 0) : sl_endpoint_v4(address, 0);
    struct sl_prefix prefix = {.bits = (uint8_t)(is_v6 || bits == 0 ? bits : bits + 96)};
    memcpy(prefix.ip, at.ip, sizeof(prefix.ip));
    return prefix;
}

bool sl_prefix_contains(const struct sl_prefix *prefix, const uint8_t ip[16])
{
    const uint32_t bytes = prefix->bits / 8u, bits = prefix->bits % 8u;
    return memcmp(prefix->ip, ip, bytes) == 0 &&
           (bits == 0 || (prefix->ip[bytes] ^ ip[bytes]) >> (8 - bits) == 0);
}

static uint32_t match_subnets(const struct sl_plane_table *table, const uint8_t ip[16])
{
    const bool is_v6 = memcmp(ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX)) != 0;
    uint32_t planes = 0;
    for (uint32_t i = 0; i < table->count; i++) {
        const struct sl_prefix *subnet = &table->subnets[i][is_v6];
        if (subnet->bits != 0 && (sl_ip_is_link_local(ip) || sl_prefix_contains(subnet, ip)))
            planes |= 1u << i;
        /* Without a prefix, or with a host prefix, only the kernel knows a udp port's subnet. */
        else if (sl_ip_is_link_local(ip) ||
                 (subnet->bits % 128 == 0 && !(table->poll_mode >> i & 1)))
            planes |= SL_PLANE_SET_UNSURE;
    }
    const uint32_t bits_a = table->subnets[0][is_v6].bits, bits_b = table->subnets[1][is_v6].bits;
    if (planes != SL_PLANE_SET_BOTH || bits_a == bits_b || sl_ip_is_link_local(ip))
        return planes;
    return (bits_a > bits_b ? SL_PLANE_SET_A : SL_PLANE_SET_B) | SL_PLANE_SET_UNSURE;
}

uint32_t sl_plane_lookup(const struct sl_plane_table *table, const char *interface,
                         const uint8_t *ip)
{
    const uint32_t by_subnet = ip != NULL ? match_subnets(table, ip) : 0;
    if (interface == NULL)
        return by_subnet;
    uint32_t by_name = 0, unbound = 0;
    for (uint32_t i = 0; i < table->count; i++) {
        by_name |= (uint32_t)(strcmp(table->interfaces[i], interface) == 0) << i;
        unbound |= (uint32_t)(table->interfaces[i][0] == '\0') << i;
    }
    if (by_name == SL_PLANE_SET_A || by_name == SL_PLANE_SET_B)
        return by_name;
    if ((by_subnet & SL_PLANE_SET_BOTH) != 0)
        return by_subnet & SL_PLANE_SET_BOTH;
    return (unbound & ~table->poll_mode) != 0 ? SL_PLANE_SET_UNSURE : by_name;
}

uint32_t sl_plane_lookup_between(const struct sl_endpoint *a, const struct sl_endpoint *b,
                                 const uint8_t ip[16])
{
    const struct sl_endpoint *const own[] = {a, b};
    struct sl_plane_table table = {.count = SL_PLANES};
    for (uint32_t i = 0; i < SL_PLANES; i++) {
        struct sl_prefix *subnet = &table.subnets[i][!sl_endpoint_is_v4(own[i])];
        memcpy(subnet->ip, own[i]->ip, sizeof(subnet->ip));
        while (sl_endpoint_is_set(own[i]) && subnet->bits < 128 &&
               sl_prefix_contains(subnet, own[!i]->ip))
            subnet->bits++;
    }
    return sl_plane_lookup(&table, NULL, ip) & SL_PLANE_SET_BOTH;
}
