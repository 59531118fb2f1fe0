/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/monitor/seed_routes.h"
#include "dataplane/config/options_check.h"

/*
 * Return true if `to` is on-link or there is a gateway. Assume that a kernel UDP port has a route.
 */
static bool has_plane_a_route(const struct sl_options *o, const struct sl_endpoint *to)
{
    bool is_v4 = sl_endpoint_is_v4(to);
    const struct sl_options_family *family = is_v4 ? &o->v4 : &o->v6;
    const struct sl_endpoint own =
        is_v4 ? sl_endpoint_v4(family->address, 0) : sl_endpoint_v6(family->address, 0);
    struct sl_prefix link = {.bits = (uint8_t)(family->prefix_bits + (is_v4 ? 96 : 0))};
    bool is_link_local = to->ip[0] == 0xfe && (to->ip[1] & 0xc0) == 0x80;
    memcpy(link.ip, own.ip, sizeof(link.ip));
    return o->port.kind == SL_PORT_UDP || family->has_gateway || is_link_local ||
           sl_prefix_contains(&link, to->ip);
}

static bool has_plane_b_route(const struct sl_options *o, const struct sl_endpoint *to)
{
    const bool is_v4 = sl_endpoint_is_v4(to);
    if (!sl_endpoint_is_set(&o->config.second) || sl_endpoint_is_v4(&o->config.second) != is_v4)
        return false;
    return o->second.port.kind == SL_PORT_UDP ||
           (is_v4 ? o->second.v4 : o->second.v6).has_gateway || sl_options_is_on_plane_b(o, to->ip);
}

static bool has_route(const void *options, const struct sl_endpoint *to)
{
    return has_plane_a_route(options, to) || has_plane_b_route(options, to);
}

struct sl_seed_network sl_seed_network_from_options(const struct sl_options *options)
{
    return (struct sl_seed_network){&options->config, has_route, options};
}
