/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/world/world.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/faults/timeline.h"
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
static void prefetch_node(const struct sim_world *w, const struct sim_due *due)
{
    const struct sim_node *node = &w->nodes[due->owner];
    prefetch_range(node, offsetof(struct sim_node, item_hash));
    sl_engine_prefetch(sim_node_engine_at(w, due->owner));
    if (due->kind != SIM_TIMER_PACKET)
        return;
    const uint8_t *own = sim_memory_private_region(&w->memory, due->owner);
    prefetch_range(due->link, sizeof(struct sim_packet) + SL_HEADER_BYTES);
    prefetch_range(own, SL_CACHE_LINE);
    prefetch_range(own + sizeof(struct sl_lane), sizeof(struct sl_counters));
}

static void prefetch_upcoming(const struct sim_world *w)
{
    const struct sim_chunk *chunk = sim_wheel_peek(&w->wheel, NODES_AHEAD);
    for (; chunk != NULL; chunk = chunk->next) {
        for (uint32_t i = 0; i < chunk->count; i++)
            prefetch_node(w, &chunk->due[i]);
    }
    for (chunk = sim_wheel_peek(&w->wheel, DEEP_AHEAD); chunk != NULL; chunk = chunk->next) {
        for (uint32_t i = 0; i < chunk->count; i++) {
            const struct sim_node *node = &w->nodes[chunk->due[i].owner];
            if (node->state == SIM_NODE_UP)
                sl_engine_prefetch_deep(node->engine);
        }
    }
}

/* ---- the loop ---- */

static int form_initial_cluster(struct sim_world *w)
{
    const struct sim_pick *formed = &w->scenario->formed;
    const struct sim_node *like = NULL;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (!sim_pick_has_node(formed, i))
            continue;
        int error = sim_node_start_preloaded(&w->nodes[i], like);
        if (error)
            return error;
        like = like == NULL ? &w->nodes[i] : like;
    }
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (sim_pick_has_node(formed, i))
            sim_node_step(&w->nodes[i], NULL);
    }
    return 0;
}

static int create_nodes(struct sim_world *w)
{
    const struct sim_scenario *s = w->scenario;
    w->nodes = aligned_alloc(SL_CACHE_LINE, s->node_count * sizeof(*w->nodes));
    if (w->nodes == NULL)
        return -ENOMEM;
    memset(w->nodes, 0, s->node_count * sizeof(*w->nodes));
    for (uint32_t i = 0; i < s->node_count; i++) {
        struct sim_node *node = &w->nodes[i];
        node->world = w;
        node->number = i;
        node->items = sim_items_callbacks(s, node);
        node->crash = node->update = node->removal = node->revocation = SIM_INCIDENT_NONE;
        node->wake = (struct sim_timer){.kind = SIM_TIMER_WAKE, .owner = i};
        node->ring = SIM_RING_MAX;
        node->task_timer = (struct sim_timer){.kind = SIM_TIMER_TASK, .owner = i};
    }
    for (uint32_t i = 0; i < s->node_count; i++)
        w->nodes[i].is_seed = sim_pick_has_node(&s->seeds, i);
    return s->is_formed ? form_initial_cluster(w) : 0;
}

int sim_world_create(struct sim_world *w, const struct sim_scenario *s, uint64_t seed)
{
    memset(w, 0, sizeof(*w));
    w->scenario = s;
    w->seed = seed;
    w->prng.state = seed;
    w->start_ns = w->now_ns = sim_tick_ns(SIM_START_TICK);
    struct sl_config largest = s->options.config;
    largest.fastprobe = s->fastprobe_count > 0 ? &s->fastprobe[0].config : NULL;
    const struct sl_ownership_config ownership = sim_scenario_ownership_config(s, 0);
    largest.ownership = s->owners.list_count > 0 ? &ownership : NULL;
    if (s->planes.count > 0)
        largest.second = sim_make_second_endpoint(0, 0);
    const struct sl_config *config = &largest;
    sim_packet_pool_create(&w->pool, config->frame_bytes);
    w->tx_buffer = malloc(config->frame_bytes);
    w->input = malloc(sl_input_bytes(config->frame_bytes));
    w->action_due_ns = calloc(SIM_ACTIONS_MAX, sizeof(*w->action_due_ns));
    if (sim_network_create(&w->network, s, sl_prng_next(&w->prng)) != 0 || w->tx_buffer == NULL ||
        w->input == NULL || w->action_due_ns == NULL ||
        !sim_wheel_create(&w->wheel, SIM_START_TICK) || !sim_directory_create(&w->directory, s) ||
        !sim_history_create(&w->history, s->node_count) || !sim_signer_create(w))
        return -ENOMEM;
    struct sl_arena arrays = sl_arena_for_sizing();
    const struct sl_items_shared items = sim_items_callbacks(s, NULL);
    struct sl_engine_layout layout = sim_node_engine_layout(w, &items, &arrays);
    const size_t own_bytes = sim_node_engine_offset() + sl_engine_arena_bytes(config, &layout);
    if (!sim_memory_create(&w->memory, s->node_count, own_bytes, arrays.used_bytes))
        return -ENOMEM;
    sim_items_create(w);
    sim_authority_create(w);
    if (!sim_bfd_create(w))
        return -ENOMEM;
    int error = create_nodes(w);
    if (error)
        return error;
    sim_forgeries_create(w);
    w->adversaries.next_ns = SIM_NEVER;
    sim_timeline_start(w);
    sim_sampler_create(w);
    sim_tallies_create(w);
    return 0;
}

void sim_world_destroy(struct sim_world *w)
{
    if (w->nodes != NULL) {
        for (uint32_t i = 0; i < w->scenario->node_count; i++) {
            sim_node_stop(&w->nodes[i]);
            free(w->nodes[i].leases.config);
        }
    }
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++)
        free(w->watched_words[i]);
    sim_readings_destroy(&w->readings);
    sim_fastprobe_destroy(&w->fastprobe, w->scenario->node_count);
    sim_planes_destroy(&w->planes);
    sim_bfd_destroy(w);
    sim_times_destroy(&w->fences.gaps);
    sim_items_destroy(&w->items);
    sim_authority_destroy(&w->authority);
    sim_watch_destroy(&w->watch);
    sim_history_destroy(&w->history);
    sim_signer_destroy(w);
    sim_directory_destroy(&w->directory);
    sim_wheel_destroy(&w->wheel);
    sim_packet_pool_destroy(&w->pool);
    sim_replay_destroy(&w->replay);
    sim_network_destroy(&w->network);
    sim_memory_destroy(&w->memory);
    free(w->nodes);
    free(w->tx_buffer);
    free(w->input);
    free(w->action_due_ns);
    free(w->staggered);
    for (uint32_t i = 0; i < SIM_NAMES_MAX; i++)
        free(w->named[i]);
    sim_tallies_destroy(w);
}

static void run_task(struct sim_node *node)
{
    enum sim_task task = node->task;
    node->task = SIM_TASK_NONE;
    sim_record_action_time(&node->world->watch, sim_world_elapsed_ns(node->world));
    if (task == SIM_TASK_RESUME && node->state == SIM_NODE_PAUSED)
        sim_node_resume(node);
    /* If allocation fails, the node stays down. The nodes_up metric reveals that. */
    if (task == SIM_TASK_START && node->state == SIM_NODE_DOWN && sim_node_start(node) == 0)
        sim_node_step(node, NULL);
}

static void handle_event(struct sim_world *w, struct sim_timer *link)
{
    struct sim_node *node = &w->nodes[link->owner];
    if (link->kind == SIM_TIMER_PACKET)
        sim_node_receive(node, (struct sim_packet *)(void *)link);
    else if (link->kind == SIM_TIMER_WAKE)
        sim_node_wake(node);
    else if (link->kind == SIM_TIMER_BFD)
        sim_bfd_run_timers(node);
    else
        run_task(node);
}

void sim_world_run(struct sim_world *w, uint64_t until_ns)
{
    if (until_ns > w->scenario->run_ns)
        until_ns = w->scenario->run_ns;
    while (sim_world_elapsed_ns(w) <= until_ns) {
        struct sim_timer *link;
        if (sim_world_elapsed_ns(w) >= w->next_action_ns)
            sim_timeline_run(w);
        if (w->now_ns >= w->forgeries.next_ns)
            sim_forgeries_run(w);
        if (w->now_ns >= w->adversaries.next_ns || w->adversaries.tap.count > 0)
            sim_adversaries_run(w);
        if (w->now_ns >= w->authority.next_ns)
            sim_authority_run(w, sim_node_step);
        sim_world_replay(w);
        prefetch_upcoming(w);
        while ((link = sim_wheel_pop_expired(&w->wheel)) != NULL)
            handle_event(w, link);
        if (sim_world_elapsed_ns(w) >= w->next_sample_ns)
            sim_sampler_run(w);
        sim_wheel_advance(&w->wheel);
        w->now_ns = sim_tick_ns(w->wheel.tick);
    }
}
