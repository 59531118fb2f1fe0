/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/gates.h"

#include "bench/sim/world.h"

static const struct sim_node *node_of(const struct sim_world *w, uint32_t group, uint32_t candidate)
{
    return &w->nodes[w->scenario->owners.candidates[group][candidate]];
}

static uint32_t candidates_of(const struct sim_world *w, uint32_t group)
{
    return w->scenario->owners.groups[group].candidate_count;
}

/* When the gate closes, by the world's clock; 0: it was closed when the node's clock last changed
 * its rate. A frozen machine serves nothing. */
static uint64_t end_ns(const struct sim_world *w, uint32_t group, uint32_t candidate)
{
    const struct sim_node *node = node_of(w, group, candidate);
    const uint64_t until_ns = w->gates.groups[group].gates[candidate].until_ns;
    return node->frozen_at_ns != 0 || until_ns <= node->drift_at_ns
               ? 0
               : sim_node_world_ns(node, until_ns);
}

static void advance(struct sim_world *w, uint32_t group)
{
    struct sim_served *g = &w->gates.groups[group];
    uint64_t *longest_ns = &w->metrics.values[SIM_METRIC_two_owners_max];
    uint64_t last_ns = 0, second_ns = 0;
    for (uint32_t i = 0; i < candidates_of(w, group); i++) {
        uint64_t at_ns = g->gates[i].is_crashed ? 0 : end_ns(w, group, i);
        at_ns = at_ns < w->now_ns ? at_ns : w->now_ns;
        if (at_ns > second_ns)
            second_ns = at_ns < last_ns ? at_ns : last_ns;
        last_ns = at_ns > last_ns ? at_ns : last_ns;
    }
    if (last_ns > g->served_ns)
        g->served_ns = last_ns;
    if (second_ns > g->seen_ns)
        g->twice_ns += second_ns - g->seen_ns;
    *longest_ns = g->twice_ns > *longest_ns ? g->twice_ns : *longest_ns;
    if (second_ns < w->now_ns)
        g->twice_ns = 0;
    g->seen_ns = w->now_ns;
}

void sim_gates_advance(struct sim_world *w)
{
    for (uint32_t group = 0; group < w->scenario->owners.group_count; group++)
        advance(w, group);
}

static bool serves(const struct sim_world *w, uint32_t group, uint32_t candidate)
{
    return !w->gates.groups[group].gates[candidate].is_crashed &&
           end_ns(w, group, candidate) > w->now_ns;
}

/* A machine whose clock stood still may use what it asked for before, but nothing more. */
static bool counts(const struct sim_world *w, uint32_t group, uint32_t candidate)
{
    return end_ns(w, group, candidate) > w->now_ns &&
           w->gates.groups[group].gates[candidate].until_ns >
               node_of(w, group, candidate)->leases.excused_until_ns;
}

static void check_alone(struct sim_world *w, uint32_t group, uint32_t candidate)
{
    const struct sl_owner_group *config = &w->scenario->owners.groups[group];
    if (config->prefer != SL_PREFER_ONE || !counts(w, group, candidate))
        return;
    for (uint32_t i = 0; i < config->candidate_count; i++) {
        if (i != candidate)
            sim_check_one_owner(&w->invariants, sim_world_ns(w), config->name,
                                node_of(w, group, candidate)->number, node_of(w, group, i)->number,
                                counts(w, group, i));
    }
}

void sim_gates_set(struct sim_node *node, uint32_t group, uint64_t until_ns)
{
    struct sim_world *w = node->world;
    struct sim_served *g = &w->gates.groups[group];
    uint32_t self = 0;
    while (node_of(w, group, self) != node)
        self++;
    advance(w, group);
    const bool was_open = serves(w, group, self);
    g->gates[self] = (struct sim_gate){.until_ns = until_ns};
    check_alone(w, group, self);
    if (was_open || !serves(w, group, self))
        return;
    if (g->served_ns != 0) {
        sim_times_add(&w->gates.gaps, w->now_ns - g->served_ns);
        sim_world_count(w, SIM_METRIC_take_overs, g->owner != self);
    }
    g->owner = self;
}

void sim_gates_crash(struct sim_node *node)
{
    struct sim_world *w = node->world;
    sim_gates_advance(w);
    for (uint32_t group = 0; group < w->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < candidates_of(w, group); i++) {
            struct sim_gate *gate = &w->gates.groups[group].gates[i];
            if (node_of(w, group, i) == node)
                *gate = (struct sim_gate){node->frozen_at_ns != 0 ? 0 : gate->until_ns, true};
        }
    }
}

bool sim_gates_is_owner(const struct sim_node *node)
{
    const struct sim_world *w = node->world;
    bool is_owner = false;
    for (uint32_t group = 0; group < w->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < candidates_of(w, group); i++)
            is_owner |= node_of(w, group, i) == node && serves(w, group, i);
    }
    return is_owner;
}

void sim_gates_finish(struct sim_world *w)
{
    uint64_t *values = w->metrics.values;
    sim_gates_advance(w);
    for (uint32_t group = 0; group < w->scenario->owners.group_count; group++) {
        uint32_t owners = 0;
        for (uint32_t i = 0; i < candidates_of(w, group); i++)
            owners += serves(w, group, i);
        values[SIM_METRIC_groups_unserved] += owners == 0;
        values[SIM_METRIC_groups_doubled] += owners > 1;
        values[SIM_METRIC_groups_at_best] += serves(w, group, 0);
    }
    values[SIM_METRIC_owner_gap_p50] = sim_times_percentile(&w->gates.gaps, 50);
    values[SIM_METRIC_owner_gap_p99] = sim_times_percentile(&w->gates.gaps, 99);
    values[SIM_METRIC_owner_gap_max] = sim_times_percentile(&w->gates.gaps, 100);
}
