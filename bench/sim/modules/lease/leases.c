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

static const struct sim_node *candidate_node(const struct sim_world *world, uint32_t group,
                                             uint32_t candidate)
{
    return &world->nodes[world->scenario->owners.candidates[group][candidate]];
}

static uint32_t count_candidates(const struct sim_world *world, uint32_t group)
{
    return world->scenario->owners.groups[group].candidate_count;
}

/*
 * Return the simulator time at which the candidate's fence closes and it stops serving the VIP.
 * Return 0 if the host is frozen, or if the fence closed before the last change of clock rate.
 */
static uint64_t fence_close_ns(const struct sim_world *world, uint32_t group, uint32_t candidate)
{
    const struct sim_node *node = candidate_node(world, group, candidate);
    const uint64_t until_ns = world->fences.groups[group].fences[candidate].until_ns;
    return node->frozen_at_ns != 0 || until_ns <= node->drift_at_ns
               ? 0
               : sim_node_to_world_ns(node, until_ns);
}

static void update_group_stats(struct sim_world *world, uint32_t group)
{
    struct sim_group_ownership *ownership = &world->fences.groups[group];
    uint64_t *longest_ns = &world->metrics.values[SIM_METRIC_two_owners_max];
    uint64_t last_ns = 0, second_ns = 0;
    for (uint32_t i = 0; i < count_candidates(world, group); i++) {
        uint64_t at_ns = ownership->fences[i].is_crashed ? 0 : fence_close_ns(world, group, i);
        at_ns = at_ns < world->now_ns ? at_ns : world->now_ns;
        if (at_ns > second_ns)
            second_ns = at_ns < last_ns ? at_ns : last_ns;
        last_ns = at_ns > last_ns ? at_ns : last_ns;
    }
    if (last_ns > ownership->served_ns)
        ownership->served_ns = last_ns;
    if (second_ns > ownership->seen_ns)
        ownership->twice_ns += second_ns - ownership->seen_ns;
    *longest_ns = ownership->twice_ns > *longest_ns ? ownership->twice_ns : *longest_ns;
    if (second_ns < world->now_ns)
        ownership->twice_ns = 0;
    ownership->seen_ns = world->now_ns;
}

void sim_fences_update_stats(struct sim_world *world)
{
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++)
        update_group_stats(world, group);
}

static bool is_serving_vip(const struct sim_world *world, uint32_t group, uint32_t candidate)
{
    return !world->fences.groups[group].fences[candidate].is_crashed &&
           fence_close_ns(world, group, candidate) > world->now_ns;
}

/*
 * Return true if the candidate holds a lease that counts for the single-owner invariant. Leases
 * requested before a VM freeze are exempt, because the host cannot tell that they expired.
 */
static bool has_nonexempt_lease(const struct sim_world *world, uint32_t group, uint32_t candidate)
{
    return fence_close_ns(world, group, candidate) > world->now_ns &&
           world->fences.groups[group].fences[candidate].until_ns >
               candidate_node(world, group, candidate)->leases.exempt_until_ns;
}

static void check_single_owner(struct sim_world *world, uint32_t group, uint32_t candidate)
{
    const struct sl_owner_group *config = &world->scenario->owners.groups[group];
    if (config->quorum != SL_QUORUM_REQUIRED || !has_nonexempt_lease(world, group, candidate))
        return;
    for (uint32_t i = 0; i < config->candidate_count; i++) {
        if (i != candidate)
            sim_check_one_owner(&world->invariants, sim_world_elapsed_ns(world), config->name,
                                candidate_node(world, group, candidate)->number,
                                candidate_node(world, group, i)->number,
                                has_nonexempt_lease(world, group, i));
    }
}

void sim_fences_set_deadline(struct sim_node *node, uint32_t group, uint64_t until_ns)
{
    struct sim_world *world = node->world;
    struct sim_group_ownership *ownership = &world->fences.groups[group];
    uint32_t self = 0;
    while (candidate_node(world, group, self) != node)
        self++;
    update_group_stats(world, group);
    const bool was_open = is_serving_vip(world, group, self);
    ownership->fences[self] = (struct sim_fence){.until_ns = until_ns};
    check_single_owner(world, group, self);
    if (was_open || !is_serving_vip(world, group, self))
        return;
    if (ownership->served_ns != 0) {
        sim_times_add(&world->fences.gaps, world->now_ns - ownership->served_ns);
        sim_metric_add(world, SIM_METRIC_failovers, ownership->owner != self);
    }
    ownership->owner = self;
}

void sim_fences_on_node_stop(struct sim_node *node)
{
    struct sim_world *world = node->world;
    sim_fences_update_stats(world);
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < count_candidates(world, group); i++) {
            struct sim_fence *fence = &world->fences.groups[group].fences[i];
            if (candidate_node(world, group, i) == node)
                *fence = (struct sim_fence){node->frozen_at_ns != 0 ? 0 : fence->until_ns, true};
        }
    }
}

bool sim_fences_is_owner(const struct sim_node *node)
{
    const struct sim_world *world = node->world;
    bool is_owner = false;
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < count_candidates(world, group); i++)
            is_owner |= candidate_node(world, group, i) == node && is_serving_vip(world, group, i);
    }
    return is_owner;
}

void sim_vip_compute_ownership_metrics(struct sim_world *world)
{
    uint64_t *values = world->metrics.values;
    sim_fences_update_stats(world);
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++) {
        uint32_t owners = 0;
        for (uint32_t i = 0; i < count_candidates(world, group); i++)
            owners += is_serving_vip(world, group, i);
        values[SIM_METRIC_groups_unserved] += owners == 0;
        values[SIM_METRIC_groups_doubled] += owners > 1;
        values[SIM_METRIC_groups_at_best] += is_serving_vip(world, group, 0);
    }
    values[SIM_METRIC_owner_gap_p50] = sim_times_percentile(&world->fences.gaps, 50);
    values[SIM_METRIC_owner_gap_p99] = sim_times_percentile(&world->fences.gaps, 99);
    values[SIM_METRIC_owner_gap_max] = sim_times_percentile(&world->fences.gaps, 100);
}

/* ---- a node's configuration, traffic and commands ---- */

/* Offset the lease clock from the engine clock, to expose code that confuses the two. */
#define CLOCK_AHEAD_NS (1ull << 50)
#define HEADERS_BYTES  42 /* Ethernet, IPv4 and UDP */

struct sim_ownership {
    struct sl_ownership_config base;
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

static bool is_voter_or_candidate(const struct sim_owners *owners, uint32_t node)
{
    bool is_found = false;
    for (uint32_t i = 0; i < owners->list_count; i++)
        is_found |= contains_node(owners->voters[i], owners->lists[i].count, node);
    for (uint32_t i = 0; i < owners->group_count; i++)
        is_found |= contains_node(owners->candidates[i], owners->groups[i].candidate_count, node);
    return is_found;
}

/*
 * Turn a failover group's configuration into one of three variants. Any two variants share either
 * the name or one address.
 */
static void vary_group_config(struct sl_owner_group *g, uint32_t index, uint32_t variant)
{
    if (variant == 0)
        snprintf(g->name, sizeof(g->name), "#%u", index);
    if (variant != 1)
        sl_be32_store(g->address4, 1 + index);
    if (variant != 2)
        sl_be32_store(g->address6 + 12, 1 + index);
}

const struct sl_ownership_config *sim_leases_build_config(struct sim_node *node)
{
    const struct sim_scenario *scenario = node->world->scenario;
    struct sim_leases *leases = &node->leases;
    if (!is_voter_or_candidate(&scenario->owners, node->number))
        return NULL;
    const size_t bytes =
        sizeof(*leases->config) + scenario->owners.group_count * sizeof(*scenario->owners.groups);
    if (leases->config == NULL && (leases->config = malloc(bytes)) == NULL)
        errx(1, "out of memory for groups");
    struct sl_ownership_config *c = &leases->config->base;
    *c = sim_scenario_ownership_config(scenario, leases->list);
    c->groups = leases->config->groups;
    c->context = node;
    c->read_clock = read_clock;
    c->set_deadline = set_deadline;
    leases->starts++;
    leases->reload_until_ns = 0;
    for (uint32_t i = 0; i < c->group_count; i++) {
        leases->config->groups[i] = scenario->owners.groups[i];
        if (scenario->owners.is_changing[i])
            vary_group_config(&leases->config->groups[i], i,
                              (node->number + leases->starts + i) % 3);
    }
    return c;
}

bool sim_is_lease_frame(const uint8_t *frame, uint32_t length_bytes)
{
    return length_bytes > SL_HEADER_BYTES && frame[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP &&
           sl_is_lease_record(frame + SL_HEADER_BYTES, length_bytes - SL_HEADER_BYTES);
}

bool sim_leases_count_frame(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes,
                            bool is_received)
{
    if (!sim_is_lease_frame(frame, length_bytes))
        return false;
    node->leases.bytes[is_received] += HEADERS_BYTES + length_bytes;
    return true;
}

void sim_leases_collect_stats(struct sim_node *node)
{
    struct sim_world *world = node->world;
    uint64_t *bytes = node->leases.bytes;
    const uint64_t max = bytes[0] > bytes[1] ? bytes[0] : bytes[1];
    const uint64_t rate = max * 1000 / ((world->now_ns - node->started_ns) / 1000000 + 1);
    uint64_t *owner_bytes = &world->metrics.values[SIM_METRIC_owner_bytes];
    if (node->leases.config == NULL)
        sim_metric_add(world, SIM_METRIC_bystander_bytes, max);
    else if (rate > *owner_bytes && sim_fences_is_owner(node))
        *owner_bytes = rate;
    sim_metric_add(world, SIM_METRIC_leases_expired,
                   sl_engine_stats(node->engine)->vip_leases_expired);
    bytes[0] = bytes[1] = 0;
}

void sim_leases_exempt_after_freeze(struct sim_node *node)
{
    const struct sim_scenario *scenario = node->world->scenario;
    const uint64_t lease_duration_ns =
        scenario->owners.lease_duration_ns != 0
            ? scenario->owners.lease_duration_ns
            : sl_ownership_default_lease_ns(scenario->options.config.max_pause_ns);
    node->leases.exempt_until_ns = sim_node_now_ns(node) + lease_duration_ns / 5 * 4;
}

void sim_leases_set_healthy(struct sim_node *node, bool is_healthy)
{
    const struct sl_owner_blocker blocker = {SL_OWNER_ALL_GROUPS, SL_OWNER_CHECK_FAILED,
                                             !is_healthy};
    (void)sl_ownership_set_blocker(node->engine, sim_node_now_ns(node), &blocker, sizeof(blocker));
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
    struct sim_leases *leases = &node->leases;
    const struct sl_owner_voters *list = &node->world->scenario->owners.lists[leases->reload_list];
    const int result = run(node->engine, sim_node_now_ns(node), list, sizeof(*list));
    if (result != -EHOSTUNREACH)
        leases->reload_until_ns = 0;
    if (result == 0)
        leases->list = leases->reload_list;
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
