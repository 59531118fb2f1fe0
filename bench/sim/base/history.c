/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/base/history.h"

#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"

bool sim_history_create(struct sim_history *history, uint32_t nodes)
{
    memset(history, 0, sizeof(*history));
    history->node_count = nodes;
    history->latest = malloc(nodes * sizeof(*history->latest));
    for (uint32_t i = 0; history->latest != NULL && i < nodes; i++)
        history->latest[i] = SIM_GENERATION_NONE;
    return history->latest != NULL;
}

void sim_history_destroy(struct sim_history *history)
{
    free(history->all);
    free(history->latest);
    free(history->blackouts);
    memset(history, 0, sizeof(*history));
}

void sim_generation_start(struct sim_history *history, uint32_t node, uint64_t generation,
                          uint64_t at_ns)
{
    uint32_t latest = history->latest[node];
    if (latest != SIM_GENERATION_NONE && history->all[latest].ended_ns == SIM_ENDLESS &&
        history->all[latest].generation == generation)
        return;
    sim_generation_end(history, node, at_ns);
    history->all =
        sim_array_grow(history->all, history->count, &history->capacity, sizeof(*history->all));
    history->all[history->count] =
        (struct sim_generation){generation, SIM_ENDLESS, history->latest[node]};
    history->latest[node] = history->count++;
}

void sim_generation_end(struct sim_history *history, uint32_t node, uint64_t at_ns)
{
    if (history->latest[node] == SIM_GENERATION_NONE)
        return;
    struct sim_generation *generation = &history->all[history->latest[node]];
    if (generation->ended_ns != SIM_ENDLESS)
        return;
    generation->ended_ns = at_ns;
    history->ended++;
}

uint64_t sim_generation_ended_ns(const struct sim_history *history, uint32_t node,
                                 uint64_t generation)
{
    for (uint32_t i = history->latest[node]; i != SIM_GENERATION_NONE;
         i = history->all[i].earlier) {
        if (history->all[i].generation == generation)
            return history->all[i].ended_ns;
    }
    return 0;
}

bool sim_generation_is_reused(const struct sim_history *history, uint32_t node, uint64_t generation)
{
    uint32_t count = 0;
    for (uint32_t i = history->latest[node]; i != SIM_GENERATION_NONE; i = history->all[i].earlier)
        count += history->all[i].generation == generation;
    return count > 1;
}

void sim_blackout_start(struct sim_history *history, const struct sim_blackout *blackout)
{
    history->blackouts = sim_array_grow(history->blackouts, history->blackout_count,
                                        &history->blackout_capacity, sizeof(*history->blackouts));
    uint32_t at = history->blackout_count++;
    for (; at > 0 && history->blackouts[at - 1].from_ns > blackout->from_ns; at--)
        history->blackouts[at] = history->blackouts[at - 1];
    history->blackouts[at] = *blackout;
}

void sim_blackout_end(struct sim_history *history, enum sim_blackout_kind kind, uint32_t a,
                      uint32_t b, uint64_t at_ns)
{
    for (uint32_t i = 0; i < history->blackout_count; i++) {
        struct sim_blackout *blackout = &history->blackouts[i];
        if (blackout->kind == kind && blackout->a == a && blackout->b == b &&
            blackout->until_ns > at_ns)
            blackout->until_ns = at_ns;
    }
}

static bool affects_zone(const struct sim_blackout *blackout, uint32_t zone)
{
    return blackout->kind == SIM_BLACKOUT_NODE || blackout->a == zone || blackout->b == zone;
}

/* Blackouts may overlap, so at_ns tracks how far the interval has been accounted for. */
uint64_t sim_history_connected_ns(const struct sim_history *history, uint32_t zone,
                                  uint64_t from_ns, uint64_t until_ns)
{
    uint64_t at_ns = from_ns, connected_ns = 0;
    for (uint32_t i = 0; i < history->blackout_count; i++) {
        const struct sim_blackout *blackout = &history->blackouts[i];
        if (!affects_zone(blackout, zone) || blackout->from_ns >= until_ns ||
            blackout->until_ns <= at_ns)
            continue;
        connected_ns += blackout->from_ns > at_ns ? blackout->from_ns - at_ns : 0;
        at_ns = blackout->until_ns;
    }
    return connected_ns + (at_ns < until_ns ? until_ns - at_ns : 0);
}
