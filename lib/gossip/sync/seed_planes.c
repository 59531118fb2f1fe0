/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/sync/seed_planes.h"

#include "lib/base/common_bits.h"
#include "lib/gossip/node/core.h"

/* Leading bits in which a local address equals the seed's; 0 if they are of different families. */
static uint32_t common_bits(const struct sl_endpoint *own, const struct sl_endpoint *bound,
                            const struct sl_endpoint *seed)
{
    const uint8_t *ip = sl_endpoint_is_set(bound) ? bound->ip : own->ip;
    if (!sl_endpoint_is_set(own) || sl_endpoint_is_v4(own) != sl_endpoint_is_v4(seed))
        return 0;
    return sl_common_bits(ip, seed->ip) + 1;
}

struct sl_endpoint sl_seed_in_its_plane(const struct sl_engine *e, const struct sl_endpoint *seed)
{
    const struct sl_config *c = &e->config;
    const uint32_t first = sl_endpoint_is_v4(seed) ? common_bits(&c->v4, &c->bound_v4, seed)
                                                   : common_bits(&c->v6, &c->bound_v6, seed);
    struct sl_endpoint placed = *seed;
    placed.plane = e->planes != NULL &&
                   (seed->plane != 0 || common_bits(&c->second, &c->bound_second, seed) > first);
    return placed;
}

bool sl_seed_is_of(const struct sl_engine *e, const struct sl_endpoint *seed, uint32_t slot)
{
    const struct sl_endpoint first = sl_engine_endpoint_in(e, slot, 0);
    /* A node with one plane may have the same list of seeds as the others. */
    const struct sl_endpoint second = sl_cold_second(sl_view_cold(e->view, slot));
    return sl_ip_and_port_equal(seed, &first) || sl_ip_and_port_equal(seed, &second);
}

struct sl_endpoint sl_seed_beside(const struct sl_endpoint *list, uint32_t count, uint32_t asked,
                                  bool is_late)
{
    struct sl_endpoint beside = list[asked];
    uint32_t rank = 0, others = 0;
    beside.plane ^= 1;
    if (is_late)
        return beside;
    for (uint32_t i = 0; i < count; i++) {
        rank += i < asked && list[i].plane != beside.plane;
        others += list[i].plane == beside.plane;
    }
    rank = others > 0 ? rank % others : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].plane == beside.plane && rank-- == 0)
            return list[i];
    }
    return (struct sl_endpoint){.port = 0};
}
