/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/world/main_loop.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/faults/timeline.h"
#include "bench/sim/language/settings.h"
#include "bench/sim/world/sampler.h"
#include "lib/fastpath/lane.h"
#include "lib/wire/frame.h"
#include "lib/wire/input.h"

/*
 * Thousands of nodes do not fit in the CPU cache, so the loop prefetches data for upcoming ticks.
 */
struct sim_world;

/* ---- prefetching ---- */

/*
 * Prefetch distances in ticks. The second stage follows pointers that the first has loaded. A tick
 * of a busy cluster takes a few microseconds, and a load from memory about 0.1 us.
 */
#define NODES_AHEAD 8 /* ticks ahead to prefetch the packet, node, engine and lane */
#define DEEP_AHEAD  4 /* ticks ahead to prefetch the data that the engine points to */

static void prefetch_range(const void *from, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += SL_CACHE_LINE)
        __builtin_prefetch((const char *)from + at);
}

/* Prefetch a node's state. All addresses follow from the node's index, so nothing is read first. */
static void prefetch_node(const struct sim_world *world, const struct sim_due *due)
{
    const struct sim_node *node = &world->nodes[due->owner];
    prefetch_range(node, offsetof(struct sim_node, item_hash));
    sl_engine_prefetch(sim_node_engine_address(world, due->owner));
    if (due->kind != SIM_TIMER_PACKET)
        return;
    const uint8_t *own = sim_memory_private_region(&world->memory, due->owner);
    prefetch_range(due->timer, sizeof(struct sim_packet) + SL_HEADER_BYTES);
    prefetch_range(own, SL_CACHE_LINE);
    prefetch_range(own + sizeof(struct sl_lane), sizeof(struct sl_counters));
}

static void prefetch_upcoming(const struct sim_world *world)
{
    const struct sim_chunk *chunk = sim_wheel_peek(&world->wheel, NODES_AHEAD);
    for (; chunk != NULL; chunk = chunk->next) {
        for (uint32_t i = 0; i < chunk->count; i++)
            prefetch_node(world, &chunk->due[i]);
    }
    for (chunk = sim_wheel_peek(&world->wheel, DEEP_AHEAD); chunk != NULL; chunk = chunk->next) {
        for (uint32_t i = 0; i < chunk->count; i++) {
            const struct sim_node *node = &world->nodes[chunk->due[i].owner];
            if (node->state == SIM_NODE_UP)
                sl_engine_prefetch_referenced_data(node->engine);
        }
    }
}

/* ---- setup and main loop ---- */

static int form_initial_cluster(struct sim_world *world)
{
    const struct sim_selector *formed = &world->scenario->formed;
    const struct sim_node *model = NULL;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (!sim_selector_has_node(formed, i))
            continue;
        int error = sim_node_start_preloaded(&world->nodes[i], model);
        if (error)
            return error;
        model = model == NULL ? &world->nodes[i] : model;
    }
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (sim_selector_has_node(formed, i))
            sim_node_run_engine(&world->nodes[i], NULL);
    }
    return 0;
}

static int create_nodes(struct sim_world *world)
{
    const struct sim_scenario *scenario = world->scenario;
    world->nodes = aligned_alloc(SL_CACHE_LINE, scenario->node_count * sizeof(*world->nodes));
    if (world->nodes == NULL)
        return -ENOMEM;
    memset(world->nodes, 0, scenario->node_count * sizeof(*world->nodes));
    for (uint32_t i = 0; i < scenario->node_count; i++) {
        struct sim_node *node = &world->nodes[i];
        struct sl_config config;
        sim_build_node_config(scenario, i, &config);
        node->limits = (struct sim_limits){config.bandwidth_limit, config.join_bandwidth_limit,
                                           config.state_bandwidth_limit};
        node->world = world;
        node->number = i;
        node->items = sim_items_callbacks(scenario, node);
        node->crash = node->update = node->removal = node->revocation = SIM_INCIDENT_NONE;
        node->wake = (struct sim_timer){.kind = SIM_TIMER_WAKE, .owner = i};
        node->ring = SIM_RING_MAX;
        node->task_timer = (struct sim_timer){.kind = SIM_TIMER_TASK, .owner = i};
    }
    for (uint32_t i = 0; i < scenario->node_count; i++)
        world->nodes[i].is_seed = sim_selector_has_node(&scenario->seeds, i);
    return scenario->is_formed ? form_initial_cluster(world) : 0;
}

int sim_world_create(struct sim_world *world, const struct sim_scenario *scenario, uint64_t seed)
{
    memset(world, 0, sizeof(*world));
    world->scenario = scenario;
    world->seed = seed;
    world->prng.state = seed;
    world->start_ns = world->now_ns = sim_tick_to_ns(SIM_START_TICK);
    struct sl_config largest = scenario->options.config;
    largest.fastprobe = scenario->fastprobe_count > 0 ? &scenario->fastprobe[0].config : NULL;
    struct sl_group_config groups[SL_GROUPS_MAX];
    const struct sl_failover_config failover =
        sim_leases_largest_config(scenario, groups, largest.name);
    largest.failover = scenario->owners.list_count > 0 ? &failover : NULL;
    if (scenario->planes.count > 0)
        largest.second = sim_make_plane_b_endpoint(0, 0);
    const struct sl_config *config = &largest;
    sim_packet_pool_create(&world->pool, config->frame_bytes);
    world->tx_buffer = malloc(config->frame_bytes);
    world->input = malloc(sl_input_bytes(config->frame_bytes));
    world->action_due_ns = calloc(SIM_ACTIONS_MAX, sizeof(*world->action_due_ns));
    if (sim_network_create(&world->network, scenario, sl_prng_next(&world->prng)) != 0 ||
        world->tx_buffer == NULL || world->input == NULL || world->action_due_ns == NULL ||
        !sim_wheel_create(&world->wheel, SIM_START_TICK) ||
        !sim_directory_create(&world->directory, scenario) ||
        !sim_history_create(&world->history, scenario->node_count) || !sim_signer_create(world))
        return -ENOMEM;
    struct sl_arena arrays = sl_arena_for_sizing();
    const struct sl_items_shared items = sim_items_callbacks(scenario, NULL);
    struct sl_engine_layout layout = sim_node_engine_layout(world, &items, &arrays);
    const size_t own_bytes = sim_node_engine_offset() + sl_engine_arena_bytes(config, &layout);
    if (!sim_memory_create(&world->memory, scenario->node_count, own_bytes, arrays.used_bytes))
        return -ENOMEM;
    sim_items_create(world);
    sim_tables_create(world);
    sim_authority_create(world);
    if (!sim_bfd_create(world))
        return -ENOMEM;
    int error = create_nodes(world);
    if (error)
        return error;
    sim_forgeries_create(world);
    world->adversaries.next_ns = SIM_NEVER;
    sim_timeline_start(world);
    sim_sampler_create(world);
    sim_tallies_create(world);
    return 0;
}

void sim_world_destroy(struct sim_world *world)
{
    if (world->nodes != NULL) {
        for (uint32_t i = 0; i < world->scenario->node_count; i++) {
            sim_node_stop(&world->nodes[i]);
            free(world->nodes[i].leases.config);
            free(world->nodes[i].kernel.error_limiters);
        }
    }
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++)
        free(world->watched_words[i]);
    sim_fastprobe_destroy(&world->fastprobe, world->scenario->node_count);
    sim_planes_destroy(&world->planes);
    sim_bfd_destroy(world);
    sim_times_destroy(&world->fences.gaps);
    sim_tables_destroy(&world->tables);
    sim_items_destroy(&world->items);
    sim_authority_destroy(&world->authority);
    sim_measurements_destroy(&world->watch);
    sim_history_destroy(&world->history);
    sim_signer_destroy(world);
    sim_directory_destroy(&world->directory);
    sim_wheel_destroy(&world->wheel);
    sim_packet_pool_destroy(&world->pool);
    sim_replay_destroy(&world->replay);
    sim_network_destroy(&world->network);
    sim_memory_destroy(&world->memory);
    free(world->nodes);
    free(world->tx_buffer);
    free(world->input);
    free(world->action_due_ns);
    free(world->staggered);
    for (uint32_t i = 0; i < SIM_NAMES_MAX; i++)
        free(world->named[i]);
    sim_tallies_destroy(world);
}

static void run_start_or_resume_task(struct sim_node *node)
{
    enum sim_task task = node->task;
    node->task = SIM_TASK_NONE;
    sim_record_action_time(&node->world->watch, sim_world_elapsed_ns(node->world));
    if (task == SIM_TASK_RESUME && node->state == SIM_NODE_PAUSED)
        sim_node_resume(node);
    /* If allocation fails, the node stays down. The nodes_up metric reveals that. */
    if (task == SIM_TASK_START && node->state == SIM_NODE_DOWN && sim_node_start(node) == 0)
        sim_node_run_engine(node, NULL);
}

static void handle_event(struct sim_world *world, struct sim_timer *timer)
{
    struct sim_node *node = &world->nodes[timer->owner];
    if (timer->kind == SIM_TIMER_PACKET)
        sim_node_receive(node, (struct sim_packet *)(void *)timer);
    else if (timer->kind == SIM_TIMER_WAKE)
        sim_node_wake(node);
    else if (timer->kind == SIM_TIMER_ICMP)
        sim_icmp_receive(node, (struct sim_packet *)(void *)timer);
    else if (timer->kind == SIM_TIMER_BFD)
        sim_bfd_run_timers(node);
    else
        run_start_or_resume_task(node);
}

void sim_world_run(struct sim_world *world, uint64_t until_ns)
{
    until_ns = SL_MIN(until_ns, world->scenario->run_ns);
    while (sim_world_elapsed_ns(world) <= until_ns) {
        struct sim_timer *timer;
        if (sim_world_elapsed_ns(world) >= world->next_action_ns)
            sim_timeline_run(world);
        if (world->now_ns >= world->forgeries.next_ns)
            sim_forgeries_run(world);
        if (world->now_ns >= world->adversaries.next_ns || world->adversaries.tap.count > 0)
            sim_adversaries_run(world);
        if (world->now_ns >= world->authority.next_ns)
            sim_authority_run(world, sim_node_run_engine);
        if (world->now_ns >= world->tables.next_ns)
            sim_tables_run(world, sim_node_run_engine);
        sim_world_replay_due_packets(world);
        prefetch_upcoming(world);
        while ((timer = sim_wheel_pop_expired(&world->wheel)) != NULL)
            handle_event(world, timer);
        if (sim_world_elapsed_ns(world) >= world->next_sample_ns)
            sim_sampler_run(world);
        sim_wheel_advance(&world->wheel);
        world->now_ns = sim_tick_to_ns(world->wheel.tick);
    }
}
