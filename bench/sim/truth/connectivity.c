/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/connectivity.h"

#include "bench/sim/world/world.h"

/* Probe periods within which an unreachable member must be down: 5 s with the lan profile. */
#define UNREACHABLE_PERIODS 25

bool sim_connectivity_is_full(const struct sim_world *w)
{
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const struct sim_node *node = &w->nodes[i];
        if (node->unplugged != 0 || node->state == SIM_NODE_PAUSED || node->is_misadvertised)
            return false;
    }
    return sim_network_is_healthy(&w->network);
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

static bool has_run_for(const struct sim_node *node, uint64_t duration_ns)
{
    return node->state == SIM_NODE_UP && sl_word_is_live(node->word) &&
           node->world->now_ns - node->started_ns >= duration_ns;
}

/*
 * Return true if nothing prevents the running nodes from forming one cluster. Every node knows the
 * seeds, so one running seed is enough.
 */
static bool can_merge(const struct sim_world *w)
{
    bool has_seed = false;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (sim_is_recently_revoked(w, i) || w->now_ns < w->nodes[i].clog_until_ns)
            return false;
        has_seed |= w->nodes[i].is_seed && w->nodes[i].state == SIM_NODE_UP;
    }
    return has_seed && sim_connectivity_is_full(w);
}

static void check_merged(struct sim_world *w)
{
    const uint64_t timeout_ns = w->scenario->merge_timeout_ns;
    const struct sim_node *end = w->nodes + w->scenario->node_count;
    if (!can_merge(w))
        w->disconnected_ns = w->now_ns;
    if (w->now_ns - w->disconnected_ns < timeout_ns)
        return;
    for (const struct sim_node *viewer = w->nodes; viewer < end; viewer++) {
        if (!has_run_for(viewer, timeout_ns))
            continue;
        for (const struct sim_node *member = w->nodes; member < end; member++) {
            if (has_run_for(member, timeout_ns) && !knows_current_generation(viewer, member))
                sim_record_violation(&w->invariants, SIM_RULE_ONE_CLUSTER, sim_world_elapsed_ns(w),
                                     viewer->number, member->number);
        }
    }
}

static void check_unreachable(struct sim_world *w)
{
    const uint64_t timeout_ns = UNREACHABLE_PERIODS * w->scenario->options.config.probe_period_ns;
    const struct sim_node *end = w->nodes + w->scenario->node_count;
    for (const struct sim_node *member = w->nodes; member < end; member++) {
        if (!member->is_misadvertised || !has_run_for(member, timeout_ns))
            continue;
        const uint64_t id = w->directory.entries[member->number].id;
        for (const struct sim_node *viewer = w->nodes; viewer < end; viewer++) {
            if (viewer != member && has_run_for(viewer, timeout_ns) &&
                sl_engine_member_is_up(viewer->engine, id))
                sim_record_violation(&w->invariants, SIM_RULE_UNREACHABLE_DOWN,
                                     sim_world_elapsed_ns(w), viewer->number, member->number);
        }
    }
}

void sim_connectivity_sample(struct sim_world *w)
{
    if (w->scenario->merge_timeout_ns != 0)
        check_merged(w);
    if (w->scenario->changes_identities)
        check_unreachable(w);
}

void sim_connectivity_check_join(const struct sim_node *node)
{
    struct sim_world *w = node->world;
    const struct sim_node *overlooked = NULL, *end = w->nodes + w->scenario->node_count;
    if (w->scenario->merge_timeout_ns == 0 || w->disconnected_ns >= node->started_ns ||
        !can_merge(w))
        return;
    for (const struct sim_node *other = w->nodes; other < end; other++) {
        if (other == node || !has_run_for(other, 0))
            continue;
        if (knows_current_generation(node, other))
            return;
        if (other->is_seed && other->joined_ns < node->started_ns)
            overlooked = other;
    }
    if (overlooked != NULL)
        sim_record_violation(&w->invariants, SIM_RULE_BOOTSTRAP, sim_world_elapsed_ns(w),
                             node->number, overlooked->number);
}
