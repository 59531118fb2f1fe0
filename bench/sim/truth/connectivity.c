/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/connectivity.h"

#include "bench/sim/world/world.h"

/* Probe periods within which an unreachable member must be down: 5 s with the lan profile. */
#define UNREACHABLE_PERIODS 25

bool sim_connectivity_is_full(const struct sim_world *world)
{
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        if (node->unplugged != 0 || node->state == SIM_NODE_PAUSED || node->is_misadvertised)
            return false;
    }
    return sim_network_is_healthy(&world->network);
}

/*
 * Return true if `viewer` considers the member's current generation alive. A view can still list an
 * earlier generation, especially of a member in maintenance.
 */
static bool knows_current_generation(const struct sim_node *viewer, const struct sim_node *member)
{
    const uint64_t id = viewer->world->directory.entries[member->number].id;
    const uint64_t word = sl_view_word(sl_engine_view(viewer->engine), id);
    return sl_word_is_live(word) && sl_word_generation(word) == sl_word_generation(member->word);
}

static bool has_min_uptime(const struct sim_node *node, uint64_t duration_ns)
{
    return node->state == SIM_NODE_UP && sl_word_is_live(node->word) &&
           node->world->now_ns - node->started_ns >= duration_ns;
}

/*
 * Return true if nothing prevents the running nodes from forming one cluster. Every node knows the
 * seeds, so one running seed is enough.
 */
static bool can_form_one_cluster(const struct sim_world *world)
{
    bool has_seed = false;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (sim_is_recently_revoked(world, i) || world->now_ns < world->nodes[i].clog_until_ns)
            return false;
        has_seed |= world->nodes[i].is_seed && world->nodes[i].state == SIM_NODE_UP;
    }
    return has_seed && sim_connectivity_is_full(world);
}

static void check_cluster_merged(struct sim_world *world)
{
    const uint64_t timeout_ns = world->scenario->merge_timeout_ns;
    const struct sim_node *end = world->nodes + world->scenario->node_count;
    if (!can_form_one_cluster(world))
        world->disconnected_ns = world->now_ns;
    if (world->now_ns - world->disconnected_ns < timeout_ns)
        return;
    for (const struct sim_node *viewer = world->nodes; viewer < end; viewer++) {
        if (!has_min_uptime(viewer, timeout_ns))
            continue;
        for (const struct sim_node *member = world->nodes; member < end; member++) {
            if (has_min_uptime(member, timeout_ns) && !knows_current_generation(viewer, member))
                sim_record_violation(&world->invariants, SIM_RULE_ONE_CLUSTER,
                                     sim_world_elapsed_ns(world), viewer->number, member->number);
        }
    }
}

static void check_unreachable_members_down(struct sim_world *world)
{
    const uint64_t timeout_ns =
        UNREACHABLE_PERIODS * world->scenario->options.config.probe_period_ns;
    const struct sim_node *end = world->nodes + world->scenario->node_count;
    for (const struct sim_node *member = world->nodes; member < end; member++) {
        if (!member->is_misadvertised || !has_min_uptime(member, timeout_ns))
            continue;
        const uint64_t id = world->directory.entries[member->number].id;
        for (const struct sim_node *viewer = world->nodes; viewer < end; viewer++) {
            if (viewer != member && has_min_uptime(viewer, timeout_ns) &&
                sl_engine_member_is_up(viewer->engine, id))
                sim_record_violation(&world->invariants, SIM_RULE_UNREACHABLE_DOWN,
                                     sim_world_elapsed_ns(world), viewer->number, member->number);
        }
    }
}

void sim_connectivity_sample(struct sim_world *world)
{
    if (world->scenario->merge_timeout_ns != 0)
        check_cluster_merged(world);
    if (world->scenario->changes_identities)
        check_unreachable_members_down(world);
}

void sim_connectivity_check_join(const struct sim_node *node)
{
    struct sim_world *world = node->world;
    const struct sim_node *overlooked = NULL, *end = world->nodes + world->scenario->node_count;
    if (world->scenario->merge_timeout_ns == 0 || world->disconnected_ns >= node->started_ns ||
        !can_form_one_cluster(world))
        return;
    for (const struct sim_node *other = world->nodes; other < end; other++) {
        if (other == node || !has_min_uptime(other, 0))
            continue;
        if (knows_current_generation(node, other))
            return;
        if (other->is_seed && other->joined_ns < node->started_ns)
            overlooked = other;
    }
    if (overlooked != NULL)
        sim_record_violation(&world->invariants, SIM_RULE_BOOTSTRAP, sim_world_elapsed_ns(world),
                             node->number, overlooked->number);
}
