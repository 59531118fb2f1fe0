/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/inspection/seed_routes.h"
#include "dataplane/config/options_check.h"

/*
 * Return true if `to` is on-link or there is a gateway. Assume that a kernel UDP port has a route.
 */
static bool has_route(const void *options, const struct sl_endpoint *to)
{
    const struct sl_endpoint *b = &((const struct sl_options *)options)->config.second;
    const struct sl_plane_table table = sl_options_plane_table(options);
    const bool is_v4 = sl_endpoint_is_v4(to);
    const bool can_use_b = sl_endpoint_is_set(b) && sl_endpoint_is_v4(b) == is_v4;
    const uint32_t routed =
        sl_plane_lookup(&table, NULL, to->ip) | table.gateways[!is_v4] | ~table.poll_mode;
    return (routed & (can_use_b ? SL_PLANE_SET_BOTH : SL_PLANE_SET_A)) != 0;
}

struct sl_seed_network sl_seed_network_from_options(const struct sl_options *options)
{
    return (struct sl_seed_network){&options->config, has_route, options};
}
