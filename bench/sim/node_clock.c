/* SPDX-License-Identifier: BSD-3-Clause */
/* Clocks that run faster or slower than the world's. Integers only, so every compiler gives the
 * same result. */
#include "bench/sim/node.h"
#include "bench/sim/world.h"

#define PPM 1000000u

/* Later times count as never. */
#define FAR_NS (1ull << 60)

uint64_t sim_node_now_ns(const struct sim_node *node)
{
    uint64_t now_ns = node->world->now_ns;
    uint64_t rate = (uint64_t)((int64_t)PPM + node->drift_ppm),
             since_ns = now_ns - node->drift_from_ns;
    if (node->drift_at_ns == 0)
        return now_ns;
    return node->drift_at_ns + since_ns / PPM * rate + since_ns % PPM * rate / PPM;
}

uint64_t sim_node_world_ns(const struct sim_node *node, uint64_t own_ns)
{
    uint64_t rate = (uint64_t)((int64_t)PPM + node->drift_ppm),
             ahead_ns = own_ns - node->drift_at_ns;
    if (node->drift_at_ns == 0 || own_ns < node->drift_at_ns || ahead_ns > FAR_NS)
        return own_ns;
    return node->drift_from_ns + ahead_ns / rate * PPM + (ahead_ns % rate * PPM + rate - 1) / rate;
}
