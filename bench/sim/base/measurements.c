/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/base/measurements.h"

#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/language/scenario.h"

uint32_t sim_record_incident(struct sim_measurements *watch, enum sim_incident_kind kind,
                             const struct sim_incident *incident)
{
    struct sim_incident_list *list = &watch->incidents[kind];
    list->all = sim_array_grow(list->all, list->count, &list->capacity, sizeof(*list->all));
    list->all[list->count] = *incident;
    return list->count++;
}

uint32_t sim_record_node_start(struct sim_measurements *watch, uint64_t at_ns, uint32_t node)
{
    watch->starts = sim_array_grow(watch->starts, watch->start_count, &watch->start_capacity,
                                   sizeof(*watch->starts));
    watch->starts[watch->start_count] = (struct sim_start){at_ns, SIM_NEVER, node};
    return watch->start_count++;
}

void sim_record_observation(struct sim_incident *incident, uint64_t at_ns, uint32_t viewer)
{
    incident->observations = sim_array_grow(incident->observations, incident->count,
                                            &incident->capacity, sizeof(*incident->observations));
    incident->observations[incident->count++] = (struct sim_observation){at_ns, viewer};
}

void sim_incident_exclude_observer(struct sim_incident *incident, uint32_t viewer)
{
    incident->excluded = sim_array_grow(incident->excluded, incident->excluded_count,
                                        &incident->excluded_capacity, sizeof(*incident->excluded));
    incident->excluded[incident->excluded_count++] = viewer;
}

void sim_samples_add(struct sim_samples *s, uint64_t at_ns, uint32_t right, uint32_t total)
{
    s->all = sim_array_grow(s->all, s->count, &s->capacity, sizeof(*s->all));
    s->all[s->count++] = (struct sim_sample){at_ns, right, total, false};
}

void sim_measurements_destroy(struct sim_measurements *watch)
{
    for (int kind = 0; kind < SIM_INCIDENT_KINDS; kind++) {
        for (uint32_t i = 0; i < watch->incidents[kind].count; i++) {
            free(watch->incidents[kind].all[i].observations);
            free(watch->incidents[kind].all[i].excluded);
        }
        free(watch->incidents[kind].all);
    }
    free(watch->starts);
    free(watch->views.all);
    free(watch->states.all);
    free(watch->policies.all);
    memset(watch, 0, sizeof(*watch));
}

uint64_t sim_incident_latency(const struct sim_incident *incident, uint8_t *counts, uint32_t total,
                              uint32_t millionths)
{
    uint64_t wanted = ((uint64_t)total * millionths + SIM_MILLION - 1) / SIM_MILLION;
    uint64_t seen = 0, latency_ns = SIM_NEVER;
    uint32_t i = 0;
    if (wanted == 0)
        wanted = 1;
    for (; i < incident->count && latency_ns == SIM_NEVER; i++) {
        uint8_t *state = &counts[incident->observations[i].viewer];
        if (*state != 1)
            continue;
        *state = 2; /* mark the observing node so that it is counted only once */
        if (++seen == wanted)
            latency_ns = incident->observations[i].at_ns - incident->at_ns;
    }
    while (i-- > 0) {
        uint8_t *state = &counts[incident->observations[i].viewer];
        if (*state == 2)
            *state = 1;
    }
    return latency_ns;
}

void sim_record_action_time(struct sim_measurements *watch, uint64_t at_ns)
{
    if (at_ns > watch->last_action_ns)
        watch->last_action_ns = at_ns;
}

uint64_t sim_convergence_time_ns(const struct sim_measurements *watch,
                                 const struct sim_samples *samples, uint32_t millionths)
{
    uint64_t took_ns = SIM_NEVER, longest_ns = 0, start_ns = watch->last_action_ns;
    for (uint32_t i = 0; i < samples->count; i++) {
        const struct sim_sample *s = &samples->all[i];
        bool enough = (uint64_t)s->converged * SIM_MILLION >= (uint64_t)s->total * millionths;
        if (s->at_ns < watch->last_action_ns)
            continue;
        if (s->has_refutation && took_ns != SIM_NEVER && millionths == SIM_MILLION) {
            longest_ns = SL_MAX(took_ns, longest_ns);
            start_ns = s[-1].at_ns;
        }
        if (enough && took_ns == SIM_NEVER)
            took_ns = s->at_ns - start_ns;
        else if (!enough && millionths == SIM_MILLION)
            took_ns = SIM_NEVER;
    }
    return SL_MAX(took_ns, longest_ns);
}

static int compare_u64(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

uint64_t sim_percentile(uint64_t *values, uint32_t count, uint32_t percentile)
{
    if (count == 0)
        return SIM_NEVER;
    qsort(values, count, sizeof(*values), compare_u64);
    uint64_t rank = ((uint64_t)count * percentile + 99) / 100;
    return values[rank == 0 ? 0 : rank - 1];
}

/* ---- lists of measured times ---- */

void sim_times_add(struct sim_times *times, uint64_t took_ns)
{
    times->all = sim_array_grow(times->all, times->count, &times->capacity, sizeof(*times->all));
    times->all[times->count++] = took_ns;
}

uint64_t sim_times_percentile(struct sim_times *times, uint32_t percentile)
{
    return times->count == 0 ? 0 : sim_percentile(times->all, times->count, percentile);
}

void sim_times_destroy(struct sim_times *times)
{
    free(times->all);
}
