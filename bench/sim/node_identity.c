/* SPDX-License-Identifier: BSD-3-Clause */
/* A node's identity: its name, address and zone. */
#include <string.h>

#include "bench/sim/world.h"

struct sl_endpoint sim_node_endpoint(const struct sim_node *node)
{
    return sim_endpoint_of(node->number, node->moves);
}

uint32_t sim_node_name(const struct sim_node *node, char *name)
{
    const struct sim_entry *entry = &node->world->directory.entries[node->number];
    struct sl_identity identity = sl_cold_identity(entry->cold);
    memcpy(name, identity.name, identity.name_bytes);
    name[identity.name_bytes] = '\0';
    return identity.name_bytes;
}

struct sim_node *sim_node_namesake(const struct sim_node *node)
{
    uint32_t other = node->world->directory.entries[node->number].namesake;
    return other == SIM_NODE_NONE ? NULL : &node->world->nodes[other];
}

bool sim_node_is_doubled(const struct sim_node *node)
{
    const struct sim_node *other = sim_node_namesake(node);
    return other != NULL && other->state != SIM_NODE_DOWN;
}

void sim_node_describe(const struct sim_node *node, struct sl_config *config)
{
    const struct sim_world *w = node->world;
    sim_node_name(node, config->name);
    strcpy(config->zone, w->scenario->zones[w->directory.entries[node->number].zone].name);
    config->v4 = sim_node_endpoint(node);
    if (sim_pick_has(&w->scenario->planes, node->number))
        config->second = sim_second_endpoint_of(node->number, node->moves);
    if (w->origin.credentials != NULL)
        config->credentials = &w->origin.credentials[node->number];
}

void sim_node_move(struct sim_node *node, uint32_t zone)
{
    uint32_t now = node->world->directory.entries[node->number].zone;
    node->moves_next = true;
    node->next_zone = zone != SIM_SAME_ZONE ? zone : now;
}

/* After 256 moves it has its first address again. */
void sim_node_settle(struct sim_node *node)
{
    if (!node->moves_next)
        return;
    node->moves_next = false;
    node->moves++;
    node->world->directory.entries[node->number].zone = node->next_zone;
}
