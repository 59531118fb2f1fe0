/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/base/history.h"

#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"

bool sim_history_create(struct sim_history *l, uint32_t nodes)
{
    memset(l, 0, sizeof(*l));
    l->node_count = nodes;
    l->latest = malloc(nodes * sizeof(*l->latest));
    for (uint32_t i = 0; l->latest != NULL && i < nodes; i++)
        l->latest[i] = SIM_GENERATION_NONE;
    return l->latest != NULL;
}

void sim_history_destroy(struct sim_history *l)
{
    free(l->all);
    free(l->latest);
    free(l->blackouts);
    memset(l, 0, sizeof(*l));
}

void sim_generation_start(struct sim_history *l, uint32_t node, uint64_t generation, uint64_t at_ns)
{
    uint32_t latest = l->latest[node];
    if (latest != SIM_GENERATION_NONE && l->all[latest].ended_ns == SIM_ENDLESS &&
        l->all[latest].generation == generation)
        return;
    sim_generation_end(l, node, at_ns);
    l->all = sim_array_grow(l->all, l->count, &l->capacity, sizeof(*l->all));
    l->all[l->count] = (struct sim_generation){generation, SIM_ENDLESS, l->latest[node]};
    l->latest[node] = l->count++;
}

void sim_generation_end(struct sim_history *l, uint32_t node, uint64_t at_ns)
{
    if (l->latest[node] == SIM_GENERATION_NONE)
        return;
    struct sim_generation *generation = &l->all[l->latest[node]];
    if (generation->ended_ns != SIM_ENDLESS)
        return;
    generation->ended_ns = at_ns;
    l->ended++;
}

uint64_t sim_generation_ended_ns(const struct sim_history *l, uint32_t node, uint64_t generation)
{
    for (uint32_t i = l->latest[node]; i != SIM_GENERATION_NONE; i = l->all[i].earlier) {
        if (l->all[i].generation == generation)
            return l->all[i].ended_ns;
    }
    return 0;
}

bool sim_generation_is_reused(const struct sim_history *l, uint32_t node, uint64_t generation)
{
    uint32_t count = 0;
    for (uint32_t i = l->latest[node]; i != SIM_GENERATION_NONE; i = l->all[i].earlier)
        count += l->all[i].generation == generation;
    return count > 1;
}

void sim_blackout_start(struct sim_history *l, const struct sim_blackout *blackout)
{
    l->blackouts = sim_array_grow(l->blackouts, l->blackout_count, &l->blackout_capacity,
                                  sizeof(*l->blackouts));
    uint32_t at = l->blackout_count++;
    for (; at > 0 && l->blackouts[at - 1].from_ns > blackout->from_ns; at--)
        l->blackouts[at] = l->blackouts[at - 1];
    l->blackouts[at] = *blackout;
}

void sim_blackout_end(struct sim_history *l, enum sim_blackout_kind kind, uint32_t a, uint32_t b,
                      uint64_t at_ns)
{
    for (uint32_t i = 0; i < l->blackout_count; i++) {
        struct sim_blackout *s = &l->blackouts[i];
        if (s->kind == kind && s->a == a && s->b == b && s->until_ns > at_ns)
            s->until_ns = at_ns;
    }
}

static bool affects_zone(const struct sim_blackout *s, uint32_t zone)
{
    return s->kind == SIM_BLACKOUT_NODE || s->a == zone || s->b == zone;
}

/* Blackouts may overlap, so at_ns tracks how far the interval has been accounted for. */
uint64_t sim_history_connected_ns(const struct sim_history *l, uint32_t zone, uint64_t from_ns,
                                  uint64_t until_ns)
{
    uint64_t at_ns = from_ns, connected_ns = 0;
    for (uint32_t i = 0; i < l->blackout_count; i++) {
        const struct sim_blackout *s = &l->blackouts[i];
        if (!affects_zone(s, zone) || s->from_ns >= until_ns || s->until_ns <= at_ns)
            continue;
        connected_ns += s->from_ns > at_ns ? s->from_ns - at_ns : 0;
        at_ns = s->until_ns;
    }
    return connected_ns + (at_ns < until_ns ? until_ns - at_ns : 0);
}
