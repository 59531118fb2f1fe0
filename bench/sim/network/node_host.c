/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/node_host.h"

#include <string.h>

#include "bench/sim/node/node.h"
#include "bench/sim/world/world.h"
#include "lib/base/macros.h"

/* ---- drifting clocks, in integers so that every compiler gives the same result ---- */

#define PPM 1000000u

/* Deadlines further away than this are treated as infinite. */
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

uint64_t sim_node_to_world_ns(const struct sim_node *node, uint64_t own_ns)
{
    uint64_t rate = (uint64_t)((int64_t)PPM + node->drift_ppm),
             ahead_ns = own_ns - node->drift_at_ns;
    if (node->drift_at_ns == 0 || own_ns < node->drift_at_ns || ahead_ns > FAR_NS)
        return own_ns;
    return node->drift_from_ns + ahead_ns / rate * PPM + (ahead_ns % rate * PPM + rate - 1) / rate;
}

/* ---- a node's identity: its name, address and zone ---- */

struct sl_endpoint sim_node_endpoint(const struct sim_node *node)
{
    return sim_make_endpoint(node->number, node->moves);
}

uint32_t sim_node_name(const struct sim_node *node, char *name)
{
    const struct sim_entry *entry = &node->world->directory.entries[node->number];
    struct sl_identity identity = sl_cold_identity(entry->cold);
    memcpy(name, identity.name, identity.name_bytes);
    name[identity.name_bytes] = '\0';
    return identity.name_bytes;
}

struct sim_node *sim_node_with_same_name(const struct sim_node *node)
{
    uint32_t other = node->world->directory.entries[node->number].same_name_node;
    return other == SIM_NODE_NONE ? NULL : &node->world->nodes[other];
}

bool sim_node_has_name_conflict(const struct sim_node *node)
{
    const struct sim_node *other = sim_node_with_same_name(node);
    return other != NULL && other->state != SIM_NODE_DOWN;
}

void sim_node_fill_identity(const struct sim_node *node, struct sl_config *config)
{
    const struct sim_world *world = node->world;
    sim_node_name(node, config->name);
    strcpy(config->zone, world->scenario->zones[world->directory.entries[node->number].zone].name);
    config->v4 = sim_node_endpoint(node);
    if (node->is_misadvertised) {
        /*
         * Advertise a wrong UDP port. Replies still arrive, because they go to the source address
         * of a request.
         */
        config->bound_v4 = config->v4;
        config->v4.port++;
    }
    if (sim_selector_has_node(&world->scenario->planes, node->number))
        config->second = sim_make_plane_b_endpoint(node->number, node->moves);
    if (world->signer.credentials != NULL)
        config->credentials = &world->signer.credentials[node->number];
}

void sim_node_schedule_address_change(struct sim_node *node, uint32_t zone)
{
    uint32_t now = node->world->directory.entries[node->number].zone;
    node->moves_next = true;
    node->next_zone = zone != SIM_SAME_ZONE ? zone : now;
}

/* The number of address changes is one byte of the IP address, so it wraps after 256 changes. */
void sim_node_apply_address_change(struct sim_node *node)
{
    node->is_misadvertised = node->misadvertises_next;
    node->misadvertises_next = false;
    if (!node->moves_next)
        return;
    node->moves_next = false;
    node->moves++;
    node->world->directory.entries[node->number].zone = node->next_zone;
}

/* ---- bandwidth accounting ---- */

void sim_node_extend_join_bandwidth_limit(struct sim_node *node, uint64_t until_ns)
{
    node->join_limit_until_ns = SL_MAX(node->join_limit_until_ns, until_ns);
}

void sim_node_mark_joined(struct sim_node *node)
{
    const struct sl_config *config = &node->world->scenario->options.config;
    node->joined_ns = node->world->now_ns;
    /* Keep the join bandwidth limit until the one-second window no longer includes join traffic. */
    node->join_limit_until_ns = node->joined_ns + SL_SECOND_NS;
    sim_node_extend_join_bandwidth_limit(node,
                                         node->started_ns + config->join_grace_ns + SL_SECOND_NS);
}

static uint64_t current_bandwidth_limit(const struct sim_node *node)
{
    const struct sim_limits *limits = &node->limits;
    if (node->is_seed)
        return SL_MAX(limits->usual, SIM_SEED_CAP_BYTES);
    const bool is_joining = node->world->now_ns < node->join_limit_until_ns;
    return is_joining && limits->usual != SL_BANDWIDTH_UNLIMITED ? limits->join : limits->usual;
}

static void check_mean_bandwidth(struct sim_node *node, uint32_t bytes)
{
    struct sim_world *world = node->world;
    const uint64_t usual = node->limits.usual, cap = current_bandwidth_limit(node);
    const uint32_t counted = cap > usual ? (uint32_t)(bytes * usual / cap) : bytes;
    const uint64_t sum =
        sim_byte_window_add(&node->mean, world->now_ns / SIM_MEAN_SECONDS, counted);
    sim_check_mean_bandwidth(&world->invariants, sim_world_elapsed_ns(world), node->number,
                             sum / SIM_MEAN_SECONDS, usual);
}

void sim_node_count_bytes(struct sim_node *node, uint32_t bytes, bool is_exempt)
{
    struct sim_world *world = node->world;
    uint64_t *max = &world->metrics.values[SIM_METRIC_bytes_per_node_1s];
    uint64_t sum = sim_byte_window_add(&node->meter, world->now_ns, bytes);
    world->bytes += bytes;
    world->packets++;
    *max = SL_MAX(*max, sum);
    sum -= sim_byte_window_add(&node->refused, world->now_ns, is_exempt ? bytes : 0);
    if (node->is_adversary)
        return;
    sim_check_peak_bandwidth(&world->invariants, sim_world_elapsed_ns(world), node->number, sum,
                             current_bandwidth_limit(node));
    if (!is_exempt)
        check_mean_bandwidth(node, bytes);
}

bool sim_has_state_limit(const struct sim_node *node, const uint8_t *frame)
{
    return frame[SL_HEADER_TYPE_AT] == SL_FRAME_LOG && node->limits.state != 0;
}

void sim_node_count_log_bytes(struct sim_node *node, uint32_t bytes)
{
    struct sim_world *world = node->world;
    sim_check_peak_bandwidth(&world->invariants, sim_world_elapsed_ns(world), node->number,
                             sim_byte_window_add(&node->log_meter, world->now_ns, bytes),
                             node->limits.state);
}

void sim_node_count_bytes_while_down(struct sim_node *node, const uint8_t *frame, uint32_t bytes)
{
    struct sim_world *world = node->world;
    uint64_t *max = &world->metrics.values[SIM_METRIC_bytes_to_down_1s];
    uint64_t sum = sim_byte_window_add(&node->meter, world->now_ns, bytes);
    const bool has_state_limit = sim_has_state_limit(node, frame);
    *max = SL_MAX(*max, sum);
    sum -= sim_byte_window_add(&node->refused, world->now_ns, has_state_limit ? bytes : 0);
    if (has_state_limit)
        sim_node_count_log_bytes(node, bytes);
    sim_check_bytes_to_stopped_node(&world->invariants, sim_world_elapsed_ns(world), node->number,
                                    sum, current_bandwidth_limit(node));
}
