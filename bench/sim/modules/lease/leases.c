/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/lease/leases.h"

#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/api/command.h"
#include "lib/modules/lease/lease_record.h"

#define RELOAD_TIMEOUT_NS 1000000000ull /* timeout of a configuration reload, as in starlingd */

/* ---- fences: which nodes serve each group ---- */

static const struct sim_node *candidate_node(const struct sim_world *w, uint32_t group,
                                             uint32_t candidate)
{
    return &w->nodes[w->scenario->owners.candidates[group][candidate]];
}

static uint32_t count_candidates(const struct sim_world *w, uint32_t group)
{
    return w->scenario->owners.groups[group].candidate_count;
}

/*
 * Return the simulator time at which the fence closes. Return 0 if the host is frozen, or if the
 * fence closed before the last change of clock rate.
 */
static uint64_t fence_close_ns(const struct sim_world *w, uint32_t group, uint32_t candidate)
{
    const struct sim_node *node = candidate_node(w, group, candidate);
    const uint64_t until_ns = w->fences.groups[group].fences[candidate].until_ns;
    return node->frozen_at_ns != 0 || until_ns <= node->drift_at_ns
               ? 0
               : sim_node_to_world_ns(node, until_ns);
}

static void update_group_stats(struct sim_world *w, uint32_t group)
{
    struct sim_served *g = &w->fences.groups[group];
    uint64_t *longest_ns = &w->metrics.values[SIM_METRIC_two_owners_max];
    uint64_t last_ns = 0, second_ns = 0;
    for (uint32_t i = 0; i < count_candidates(w, group); i++) {
        uint64_t at_ns = g->fences[i].is_crashed ? 0 : fence_close_ns(w, group, i);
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

void sim_fences_advance(struct sim_world *w)
{
    for (uint32_t group = 0; group < w->scenario->owners.group_count; group++)
        update_group_stats(w, group);
}

static bool is_serving(const struct sim_world *w, uint32_t group, uint32_t candidate)
{
    return !w->fences.groups[group].fences[candidate].is_crashed &&
           fence_close_ns(w, group, candidate) > w->now_ns;
}

/*
 * Return true if the candidate holds a lease that counts for the single-owner invariant. Leases
 * requested before a freeze are exempt, because the host cannot tell that they expired.
 */
static bool has_nonexempt_lease(const struct sim_world *w, uint32_t group, uint32_t candidate)
{
    return fence_close_ns(w, group, candidate) > w->now_ns &&
           w->fences.groups[group].fences[candidate].until_ns >
               candidate_node(w, group, candidate)->leases.exempt_until_ns;
}

static void check_single_owner(struct sim_world *w, uint32_t group, uint32_t candidate)
{
    const struct sl_owner_group *config = &w->scenario->owners.groups[group];
    if (config->quorum != SL_QUORUM_REQUIRED || !has_nonexempt_lease(w, group, candidate))
        return;
    for (uint32_t i = 0; i < config->candidate_count; i++) {
        if (i != candidate)
            sim_check_one_owner(&w->invariants, sim_world_elapsed_ns(w), config->name,
                                candidate_node(w, group, candidate)->number,
                                candidate_node(w, group, i)->number,
                                has_nonexempt_lease(w, group, i));
    }
}

void sim_fences_set_deadline(struct sim_node *node, uint32_t group, uint64_t until_ns)
{
    struct sim_world *w = node->world;
    struct sim_served *g = &w->fences.groups[group];
    uint32_t self = 0;
    while (candidate_node(w, group, self) != node)
        self++;
    update_group_stats(w, group);
    const bool was_open = is_serving(w, group, self);
    g->fences[self] = (struct sim_fence){.until_ns = until_ns};
    check_single_owner(w, group, self);
    if (was_open || !is_serving(w, group, self))
        return;
    if (g->served_ns != 0) {
        sim_times_add(&w->fences.gaps, w->now_ns - g->served_ns);
        sim_metric_add(w, SIM_METRIC_failovers, g->owner != self);
    }
    g->owner = self;
}

void sim_fences_crash(struct sim_node *node)
{
    struct sim_world *w = node->world;
    sim_fences_advance(w);
    for (uint32_t group = 0; group < w->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < count_candidates(w, group); i++) {
            struct sim_fence *fence = &w->fences.groups[group].fences[i];
            if (candidate_node(w, group, i) == node)
                *fence = (struct sim_fence){node->frozen_at_ns != 0 ? 0 : fence->until_ns, true};
        }
    }
}

bool sim_fences_is_owner(const struct sim_node *node)
{
    const struct sim_world *w = node->world;
    bool is_owner = false;
    for (uint32_t group = 0; group < w->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < count_candidates(w, group); i++)
            is_owner |= candidate_node(w, group, i) == node && is_serving(w, group, i);
    }
    return is_owner;
}

void sim_fences_finish(struct sim_world *w)
{
    uint64_t *values = w->metrics.values;
    sim_fences_advance(w);
    for (uint32_t group = 0; group < w->scenario->owners.group_count; group++) {
        uint32_t owners = 0;
        for (uint32_t i = 0; i < count_candidates(w, group); i++)
            owners += is_serving(w, group, i);
        values[SIM_METRIC_groups_unserved] += owners == 0;
        values[SIM_METRIC_groups_doubled] += owners > 1;
        values[SIM_METRIC_groups_at_best] += is_serving(w, group, 0);
    }
    values[SIM_METRIC_owner_gap_p50] = sim_times_percentile(&w->fences.gaps, 50);
    values[SIM_METRIC_owner_gap_p99] = sim_times_percentile(&w->fences.gaps, 99);
    values[SIM_METRIC_owner_gap_max] = sim_times_percentile(&w->fences.gaps, 100);
}

/* ---- a node's configuration, traffic and commands ---- */

/* Offset the lease clock from the engine clock, to expose code that confuses the two. */
#define CLOCK_AHEAD_NS (1ull << 50)
#define HEADERS_BYTES  42 /* Ethernet, IPv4 and UDP */

struct sim_ownership {
    struct sl_ownership_config is;
    struct sl_owner_group groups[];
};

static uint64_t read_clock(void *context)
{
    return sim_node_now_ns(context) + CLOCK_AHEAD_NS;
}

static void set_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    sim_fences_set_deadline(context, group, until_ns == 0 ? 0 : until_ns - CLOCK_AHEAD_NS);
}

static bool contains_node(const uint32_t *nodes, uint32_t count, uint32_t node)
{
    while (count > 0 && nodes[count - 1] != node)
        count--;
    return count > 0;
}

static bool is_voter_or_candidate(const struct sim_owners *o, uint32_t node)
{
    bool is_found = false;
    for (uint32_t i = 0; i < o->list_count; i++)
        is_found |= contains_node(o->voters[i], o->lists[i].count, node);
    for (uint32_t i = 0; i < o->group_count; i++)
        is_found |= contains_node(o->candidates[i], o->groups[i].candidate_count, node);
    return is_found;
}

/* Produce one of three variants of a group. Any two share either the name or one address. */
static void vary_group_config(struct sl_owner_group *g, uint32_t index, uint32_t form)
{
    if (form == 0)
        snprintf(g->name, sizeof(g->name), "#%u", index);
    if (form != 1)
        sl_be32_store(g->address4, 1 + index);
    if (form != 2)
        sl_be32_store(g->address6 + 12, 1 + index);
}

const struct sl_ownership_config *sim_leases_config(struct sim_node *node)
{
    const struct sim_scenario *s = node->world->scenario;
    struct sim_leases *l = &node->leases;
    if (!is_voter_or_candidate(&s->owners, node->number))
        return NULL;
    const size_t bytes = sizeof(*l->config) + s->owners.group_count * sizeof(*s->owners.groups);
    if (l->config == NULL && (l->config = malloc(bytes)) == NULL)
        errx(1, "out of memory for groups");
    struct sl_ownership_config *c = &l->config->is;
    *c = sim_scenario_ownership_config(s, l->list);
    c->groups = l->config->groups;
    c->context = node;
    c->read_clock = read_clock;
    c->set_deadline = set_deadline;
    l->starts++;
    l->reload_until_ns = 0;
    for (uint32_t i = 0; i < c->group_count; i++) {
        l->config->groups[i] = s->owners.groups[i];
        if (s->owners.is_changing[i])
            vary_group_config(&l->config->groups[i], i, (node->number + l->starts + i) % 3);
    }
    return c;
}

bool sim_leases_count_frame(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes,
                            bool is_received)
{
    if (frame[SL_HEADER_TYPE_AT] != SL_FRAME_GOSSIP ||
        !sl_is_lease_record(frame + SL_HEADER_BYTES, length_bytes - SL_HEADER_BYTES))
        return false;
    node->leases.bytes[is_received] += HEADERS_BYTES + length_bytes;
    return true;
}

void sim_leases_collect_stats(struct sim_node *node)
{
    struct sim_world *w = node->world;
    uint64_t *bytes = node->leases.bytes;
    const uint64_t max = bytes[0] > bytes[1] ? bytes[0] : bytes[1];
    const uint64_t rate = max * 1000 / ((w->now_ns - node->started_ns) / 1000000 + 1);
    uint64_t *owner_bytes = &w->metrics.values[SIM_METRIC_owner_bytes];
    if (node->leases.config == NULL)
        sim_metric_add(w, SIM_METRIC_bystander_bytes, max);
    else if (rate > *owner_bytes && sim_fences_is_owner(node))
        *owner_bytes = rate;
    sim_metric_add(w, SIM_METRIC_leases_expired, sl_engine_stats(node->engine)->vip_leases_expired);
    bytes[0] = bytes[1] = 0;
}

void sim_leases_exempt_after_freeze(struct sim_node *node)
{
    const struct sim_scenario *s = node->world->scenario;
    const uint64_t lease_duration_ns =
        s->owners.lease_duration_ns != 0
            ? s->owners.lease_duration_ns
            : sl_ownership_default_lease_ns(s->options.config.max_pause_ns);
    node->leases.exempt_until_ns = sim_node_now_ns(node) + lease_duration_ns / 5 * 4;
}

void sim_leases_set_healthy(struct sim_node *node, bool is_fit)
{
    const struct sl_owner_blocker o = {SL_OWNER_ALL_GROUPS, SL_OWNER_CHECK_FAILED, !is_fit};
    (void)sl_ownership_set_blocker(node->engine, sim_node_now_ns(node), &o, sizeof(o));
}

void sim_leases_handover(struct sim_node *node, uint32_t to)
{
    struct sl_owner_move move = {.group = 0};
    snprintf(move.to, sizeof(move.to), "n%u", to + 1);
    for (; move.group < node->world->scenario->owners.group_count; move.group++)
        (void)sl_ownership_move(node->engine, sim_node_now_ns(node), &move, sizeof(move));
}

static void submit_voter_list(struct sim_node *node, sl_command_run_fn run)
{
    struct sim_leases *l = &node->leases;
    const struct sl_owner_voters *list = &node->world->scenario->owners.lists[l->reload_list];
    const int result = run(node->engine, sim_node_now_ns(node), list, sizeof(*list));
    if (result != -EHOSTUNREACH)
        l->reload_until_ns = 0;
    if (result == 0)
        l->list = l->reload_list;
    sim_metric_add(node->world, SIM_METRIC_voter_changes, result == 0);
}

static void start_reload(struct sim_node *node, uint32_t list)
{
    if (list >= node->world->scenario->owners.list_count)
        return;
    node->leases.reload_list = list;
    node->leases.reload_until_ns = sim_node_now_ns(node) + RELOAD_TIMEOUT_NS;
    submit_voter_list(node, sl_ownership_propose_voters);
}

void sim_leases_poll_reload(struct sim_node *node)
{
    if (sim_node_now_ns(node) < node->leases.reload_until_ns)
        submit_voter_list(node, sl_ownership_set_voters);
    else
        node->leases.reload_until_ns = 0;
}

void sim_leases_propose_next_voters(struct sim_node *node)
{
    start_reload(node, node->leases.list + 1);
}

void sim_leases_set_random_voters(struct sim_node *node)
{
    node->leases.list = sl_prng_below(&node->world->prng, node->world->scenario->owners.list_count);
    start_reload(node, node->leases.list);
}
