/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds a node's traffic and counters to the run's figures. */
#include "bench/sim/node.h"
#include "bench/sim/world.h"

#define SECOND_NS 1000000000u

void sim_node_is_young_until(struct sim_node *node, uint64_t until_ns)
{
    if (node->young_until_ns < until_ns)
        node->young_until_ns = until_ns;
}

void sim_node_has_joined(struct sim_node *node)
{
    const struct sl_config *c = &node->world->scenario->options.config;
    node->joined_ns = node->world->now_ns;
    /* A second that began under the joiner's cap is judged by it. */
    node->young_until_ns = node->joined_ns + SECOND_NS;
    sim_node_is_young_until(node, node->born_ns + c->join_grace_ns + SECOND_NS);
}

static uint64_t cap_of(const struct sim_node *node)
{
    const struct sl_config *c = &node->world->scenario->options.config;
    if (node->is_seed)
        return SIM_SEED_CAP_BYTES;
    return node->world->now_ns < node->young_until_ns && c->byte_cap != SL_BYTE_CAP_NONE
               ? c->byte_cap_joining
               : c->byte_cap;
}

static void check_mean(struct sim_node *node, uint32_t bytes)
{
    struct sim_world *w = node->world;
    const uint64_t usual = w->scenario->options.config.byte_cap, cap = cap_of(node);
    const uint32_t counted = cap > usual ? (uint32_t)(bytes * usual / cap) : bytes;
    const uint64_t sum = sim_second_add(&node->mean, w->now_ns / SIM_MEAN_SECONDS, counted);
    sim_check_mean_bytes(&w->invariants, sim_world_ns(w), node->number, sum / SIM_MEAN_SECONDS,
                         usual);
}

void sim_node_meter(struct sim_node *node, uint32_t bytes, bool is_refused)
{
    struct sim_world *w = node->world;
    uint64_t *most = &w->metrics.values[SIM_METRIC_bytes_per_node_1s];
    uint64_t sum = sim_second_add(&node->meter, w->now_ns, bytes);
    w->bytes += bytes;
    w->packets++;
    if (sum > *most)
        *most = sum;
    sum -= sim_second_add(&node->refused, w->now_ns, is_refused ? bytes : 0);
    if (node->is_liar)
        return;
    sim_check_bytes(&w->invariants, sim_world_ns(w), node->number, sum, cap_of(node));
    if (!is_refused)
        check_mean(node, bytes);
}

void sim_node_meter_down(struct sim_node *node, uint32_t bytes)
{
    struct sim_world *w = node->world;
    uint64_t *most = &w->metrics.values[SIM_METRIC_bytes_to_down_1s];
    uint64_t sum = sim_second_add(&node->meter, w->now_ns, bytes);
    if (sum > *most)
        *most = sum;
    sim_check_bytes_down(&w->invariants, sim_world_ns(w), node->number, sum, cap_of(node));
}

void sim_node_absorb(struct sim_node *node)
{
    struct sim_world *w = node->world;
    if (node->state == SIM_NODE_DOWN)
        return;
    const struct sl_engine_stats *stats = sl_engine_stats(node->engine);
    const struct sl_counters *counters = sl_engine_counters(node->engine);
    sim_world_count(w, SIM_METRIC_suspicions, stats->suspicions_raised);
    sim_world_count(w, SIM_METRIC_refutations, stats->refutations);
    sim_world_count(w, SIM_METRIC_probes, stats->probes);
    sim_world_count(w, SIM_METRIC_probes_failed, stats->probes_failed);
    sim_world_count(w, SIM_METRIC_probes_saved, stats->probes_saved);
    sim_world_count(w, SIM_METRIC_stalls, stats->stalls);
    sim_world_count(w, SIM_METRIC_rumours_sent, stats->rumours_sent);
    sim_world_count(w, SIM_METRIC_syncs, stats->syncs_started);
    sim_world_count(w, SIM_METRIC_syncs_failed, stats->syncs_failed);
    sim_world_count(w, SIM_METRIC_sync_learned, stats->sync_learned);
    sim_world_count(w, SIM_METRIC_sync_bytes, counters->tx_bytes[SL_CLASS_BULK]);
    sim_world_count(w, SIM_METRIC_refused,
                    counters->drops[SL_DROP_RUMOURS_FULL] +
                        counters->drops[SL_DROP_SUSPICIONS_FULL]);
    sim_world_count(w, SIM_METRIC_state_sent, counters->tx_frames[SL_CLASS_SOFT]);
    sim_world_count(w, SIM_METRIC_state_refused, counters->drops[SL_DROP_STATE_FULL]);
    const uint64_t *drops = node->counters->drops;
    sim_world_count(w, SIM_METRIC_seal_refused,
                    drops[SL_DROP_NOT_SEALED] + drops[SL_DROP_KEY_UNKNOWN] +
                        drops[SL_DROP_PAIR_UNKNOWN] + drops[SL_DROP_FORGED]);
    sim_world_count(w, SIM_METRIC_replays_refused,
                    drops[SL_DROP_REPLAYED] + drops[SL_DROP_OLD_BOOT]);
    sim_leases_absorb(node);
    w->state_bytes += counters->tx_bytes[SL_CLASS_SOFT];
    w->node_ns += w->now_ns - node->born_ns;
}
