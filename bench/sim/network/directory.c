/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/directory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/language/settings.h"

static_assert(SIM_NODES_MAX < 1 << 16, "the node index must fit in two address bytes");

struct sl_endpoint sim_make_endpoint(uint32_t node, uint8_t moves)
{
    uint32_t host = node + 1;
    const uint8_t v4[4] = {10, moves, (uint8_t)(host >> 8), (uint8_t)host};
    return sl_endpoint_v4(v4, SL_UDP_PORT);
}

#define SECOND_NETWORK 172 /* first byte of addresses in plane b */

struct sl_endpoint sim_make_plane_b_endpoint(uint32_t node, uint8_t moves)
{
    struct sl_endpoint second = sim_make_endpoint(node, moves);
    second.ip[12] = SECOND_NETWORK;
    second.plane = 1;
    return second;
}

uint32_t sim_decode_endpoint(const struct sl_endpoint *endpoint, uint8_t *moves)
{
    const uint8_t *ip = endpoint->ip + 12;
    uint32_t host = (uint32_t)ip[2] << 8 | ip[3];
    *moves = ip[1];
    if (!sl_endpoint_is_v4(endpoint) || endpoint->port != SL_UDP_PORT ||
        ip[0] != (endpoint->plane == 0 ? 10 : SECOND_NETWORK) || host == 0)
        return SIM_NODE_NONE;
    return host - 1;
}

static int compare_ids(const void *a, const void *b, void *entries)
{
    const struct sim_entry *all = entries;
    uint64_t x = all[*(const uint32_t *)a].id;
    uint64_t y = all[*(const uint32_t *)b].id;
    return x < y ? -1 : x > y;
}

static bool alloc_tables(struct sim_directory *directory)
{
    uint32_t cells = 16;
    while (cells < 2 * directory->count)
        cells *= 2;
    directory->index_mask = cells - 1;
    directory->entries = calloc(directory->count, sizeof(*directory->entries));
    directory->index = calloc(cells, sizeof(*directory->index));
    directory->by_id = calloc(directory->count, sizeof(*directory->by_id));
    directory->colds = calloc(directory->count, (SL_COLD_BYTES_MAX + 7) & ~7u);
    return directory->entries != NULL && directory->index != NULL && directory->by_id != NULL &&
           directory->colds != NULL;
}

/* Encode the optional fields with which the node starts, and return their length. */
static uint8_t write_fields(const struct sim_scenario *scenario, uint32_t node, char *out)
{
    const struct sl_endpoint second = sim_make_plane_b_endpoint(node, 0);
    const bool has_planes = sim_selector_has_node(&scenario->planes, node);
    const uint8_t bytes = has_planes ? sl_fields_write_second_endpoint(out, &second) : 0;
    struct sl_config config;
    sim_build_node_config(scenario, node, &config);
    return bytes + sl_fields_write_flag(out + bytes, SL_FIELD_NO_STORE, config.max_kv_keys == 0);
}

/*
 * Add a node to the directory. Its name is derived from the index `named`, which differs from
 * `node` if it duplicates another node's name.
 */
static void add_entry(struct sim_directory *directory, const struct sim_scenario *scenario,
                      uint32_t node, uint32_t named, const char *zone, uint8_t **at)
{
    char fields[SL_FIELDS_BYTES_MAX];
    char name[SL_NAME_BYTES_MAX + 1];
    struct sim_entry *entry = &directory->entries[node];
    struct sl_identity identity = {
        .v4 = sim_make_endpoint(node, 0),
        .name = name,
        .zone = zone,
        .name_bytes = (uint8_t)snprintf(name, sizeof(name), "n%u", named + 1),
        .zone_bytes = (uint8_t)strlen(zone),
        .fields = fields,
        .fields_bytes = write_fields(scenario, node, fields),
    };
    entry->id = sl_member_id(&directory->cluster, name, identity.name_bytes);
    entry->cold = (void *)*at;
    sl_cold_write(entry->cold, entry->id, &identity);
    *at += (sl_cold_bytes(&identity) + 7) & ~7u;
    uint32_t cell = (uint32_t)(entry->id >> 32) & directory->index_mask;
    while (directory->index[cell].node != 0)
        cell = (cell + 1) & directory->index_mask;
    directory->index[cell] = (struct sim_index_cell){entry->id, node + 1};
}

/* Link two nodes that share a name. Return the index from which the node's name is derived. */
static uint32_t link_duplicate_name(struct sim_directory *directory,
                                    const struct sim_scenario *scenario, uint32_t node)
{
    directory->entries[node].same_name_node = SIM_NODE_NONE;
    for (uint32_t i = 0; i < scenario->shared_count; i++) {
        const struct sim_shared_name *shared = &scenario->shared[i];
        if (node != shared->node && node != shared->first)
            continue;
        directory->entries[node].same_name_node =
            node == shared->node ? shared->first : shared->node;
        return shared->first;
    }
    return node;
}

bool sim_directory_create(struct sim_directory *directory, const struct sim_scenario *scenario)
{
    memset(directory, 0, sizeof(*directory));
    directory->count = scenario->node_count;
    directory->cluster = sl_cluster_from_name(scenario->options.config.cluster_name);
    if (!alloc_tables(directory))
        return false;
    uint8_t *at = directory->colds;
    for (uint32_t z = 0; z < scenario->zone_count; z++) {
        const struct sim_zone *zone = &scenario->zones[z];
        for (uint32_t node = zone->first; node < zone->first + zone->count; node++) {
            add_entry(directory, scenario, node, link_duplicate_name(directory, scenario, node),
                      zone->name, &at);
            directory->entries[node].zone = z;
            directory->by_id[node] = node;
        }
    }
    qsort_r(directory->by_id, directory->count, sizeof(*directory->by_id), compare_ids,
            directory->entries);
    return true;
}

void sim_directory_destroy(struct sim_directory *directory)
{
    free(directory->entries);
    free(directory->index);
    free(directory->by_id);
    free(directory->colds);
    memset(directory, 0, sizeof(*directory));
}

uint32_t sim_directory_find(const struct sim_directory *directory, uint64_t id)
{
    uint32_t cell = (uint32_t)(id >> 32) & directory->index_mask;
    while (directory->index[cell].node != 0) {
        if (directory->index[cell].id == id)
            return directory->index[cell].node - 1;
        cell = (cell + 1) & directory->index_mask;
    }
    return SIM_NODE_NONE;
}

const struct sl_cold *sim_directory_find_cold_record(void *directory, uint64_t id)
{
    const struct sim_directory *d = directory;
    uint32_t node = sim_directory_find(d, id);
    return node == SIM_NODE_NONE ? NULL : d->entries[node].cold;
}

uint64_t sim_non_member_id(const struct sim_directory *directory)
{
    static const char name[] = "a stranger";
    return sl_member_id(&directory->cluster, name, strlen(name));
}
