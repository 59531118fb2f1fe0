/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/report/curve.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/report/results.h"
#include "lib/base/macros.h"

/* The times that observing nodes needed to learn of the incidents of one kind. */
struct pool {
    struct sim_times times;
    uint64_t total, events; /* see struct sim_curve */
};

static void collect_incident_latencies(struct pool *pool, const struct sim_world *world,
                                       const struct sim_incident *incident, uint8_t *counts)
{
    pool->total += sim_incident_mark_observers(world, incident, counts);
    pool->events++;
    for (uint32_t i = 0; i < incident->count; i++) {
        uint8_t *is_counted = &counts[incident->observations[i].viewer];
        if (*is_counted)
            sim_times_add(&pool->times, incident->observations[i].at_ns - incident->at_ns);
        *is_counted = 0; /* count each observing node only once */
    }
}

static void collect_latencies(struct pool *pool, const struct sim_world *world,
                              enum sim_incident_kind kind)
{
    uint8_t *counts = sim_check_alloc(malloc(world->scenario->node_count));
    for (uint32_t i = 0; i < world->watch.incidents[kind].count; i++)
        collect_incident_latencies(pool, world, &world->watch.incidents[kind].all[i], counts);
    free(counts);
}

static void collect_join_latencies(struct pool *pool, const struct sim_world *world)
{
    for (uint32_t i = 0; i < world->watch.start_count; i++) {
        if (world->watch.starts[i].took_ns != SIM_NEVER)
            sim_times_add(&pool->times, world->watch.starts[i].took_ns);
        pool->total++;
        pool->events++;
    }
}

static int compare_u64(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

/* Downsample the latencies to a cumulative distribution with steps of about equal height. */
static bool build_cdf(const struct pool *pool, struct sim_curve *curve)
{
    const struct sim_times *times = &pool->times;
    uint64_t step = times->count / (SIM_CURVE_POINTS - 1) + 1;
    memset(curve, 0, sizeof(*curve));
    if (times->count != 0)
        qsort(times->all, times->count, sizeof(*times->all), compare_u64);
    curve->events = pool->events;
    curve->total = pool->total;
    for (uint64_t i = 0; i < times->count; i += step) {
        uint64_t last = i + step < times->count ? i : times->count - 1;
        if (i == 0)
            last = 0;
        curve->points[curve->count++] = (struct sim_point){
            times->all[last], (uint32_t)((last + 1) * SIM_MILLION / pool->total)};
    }
    if (times->count > 1 && step >= times->count)
        curve->points[curve->count++] =
            (struct sim_point){times->all[times->count - 1],
                               (uint32_t)((uint64_t)times->count * SIM_MILLION / pool->total)};
    return curve->count != 0;
}

static void build_view_curve(const struct sim_world *world, struct sim_curve *curve)
{
    const struct sim_measurements *watch = &world->watch;
    uint32_t first = 0;
    while (first < watch->views.count && watch->views.all[first].at_ns < watch->last_action_ns)
        first++;
    uint32_t step = (watch->views.count - first) / SIM_CURVE_POINTS + 1;
    for (uint32_t i = first; i < watch->views.count; i += step) {
        const struct sim_sample *s = &watch->views.all[i];
        if (s->total == 0)
            continue;
        curve->points[curve->count++] =
            (struct sim_point){s->at_ns - watch->last_action_ns,
                               (uint32_t)((uint64_t)s->converged * SIM_MILLION / s->total)};
        curve->total = s->total;
    }
    curve->events = 1;
}

const char *sim_curve_name(enum sim_curve_kind kind)
{
    static const char *const names[] = {"nodes that know of a death", "nodes that hold an update",
                                        "started nodes that have a view",
                                        "correct views after the last action"};
    return names[kind];
}

bool sim_curve_make(const struct sim_world *world, enum sim_curve_kind kind,
                    struct sim_curve *curve)
{
    struct pool pool = {.total = 0};
    if (kind == SIM_CURVE_VIEWS) {
        memset(curve, 0, sizeof(*curve));
        build_view_curve(world, curve);
        return curve->count != 0;
    }
    if (kind == SIM_CURVE_JOINS)
        collect_join_latencies(&pool, world);
    else
        collect_latencies(&pool, world,
                          kind == SIM_CURVE_DEATHS ? SIM_INCIDENT_CRASH : SIM_INCIDENT_UPDATE);
    bool any = build_cdf(&pool, curve);
    free(pool.times.all);
    return any;
}

uint32_t sim_curve_value_at_time(const struct sim_curve *curve, uint64_t after_ns)
{
    uint32_t millionths = 0;
    for (uint32_t i = 0; i < curve->count && curve->points[i].after_ns <= after_ns; i++)
        millionths = curve->points[i].millionths;
    return millionths;
}

uint64_t *sim_detection_latencies(const struct sim_world *world, uint32_t millionths,
                                  uint32_t *count)
{
    const struct sim_incident_list *crashes = &world->watch.incidents[SIM_INCIDENT_CRASH];
    uint64_t *values = sim_check_alloc(malloc((crashes->count + 1) * sizeof(*values)));
    uint8_t *counts = sim_check_alloc(malloc(world->scenario->node_count));
    *count = 0;
    for (uint32_t i = 0; i < crashes->count; i++) {
        uint32_t total = sim_incident_mark_observers(world, &crashes->all[i], counts);
        values[*count] = sim_incident_latency(&crashes->all[i], counts, total, millionths);
        *count += values[*count] != SIM_NEVER;
    }
    free(counts);
    qsort(values, *count, sizeof(*values), compare_u64);
    return values;
}

/* ---- printing a curve as a bar chart ---- */

#define ROWS      9
#define BAR_WIDTH 50

/* Writes a number with commas, such as 12,345. */
static void format_with_commas(uint64_t value, char *out, size_t out_bytes)
{
    if (value < 1000)
        snprintf(out, out_bytes, "%" PRIu64, value);
    else if (value < 1000000)
        snprintf(out, out_bytes, "%" PRIu64 ",%03" PRIu64, value / 1000, value % 1000);
    else
        snprintf(out, out_bytes, "%" PRIu64 ",%03" PRIu64 ",%03" PRIu64, value / 1000000,
                 value / 1000 % 1000, value % 1000);
}

static void write_row(const struct sim_curve *curve, uint64_t after_ns, FILE *out)
{
    static const char bar[] = "##################################################";
    uint32_t millionths = sim_curve_value_at_time(curve, after_ns);
    int length = (int)((uint64_t)millionths * BAR_WIDTH / SIM_MILLION);
    fprintf(out, "  %4" PRIu64 ".%02" PRIu64 " s %3u.%u %% |%.*s\n", after_ns / SL_SECOND_NS,
            after_ns / 10000000 % 100, millionths / 10000, millionths / 1000 % 10, length, bar);
}

/* Print evenly spaced rows up to 99.5% of the final value, and then the last point. */
static void write_rows(const struct sim_curve *curve, FILE *out)
{
    const struct sim_point *last = &curve->points[curve->count - 1];
    uint32_t nearly = 0;
    while ((uint64_t)curve->points[nearly].millionths * 1000 < (uint64_t)last->millionths * 995)
        nearly++;
    uint64_t from_ns = curve->points[0].after_ns, to_ns = curve->points[nearly].after_ns;
    for (uint32_t row = 0; row < ROWS && to_ns > from_ns; row++)
        write_row(curve, from_ns + (to_ns - from_ns) * row / (ROWS - 1), out);
    if (to_ns == from_ns || last->after_ns > to_ns)
        write_row(curve, last->after_ns, out);
}

void sim_curve_print(const struct sim_world *world, FILE *out)
{
    static struct sim_curve curve;
    char total[32];
    /* Skip the curve of correct views, because it is not monotonic. */
    for (int kind = 0; kind < SIM_CURVE_VIEWS; kind++) {
        if (!sim_curve_make(world, (enum sim_curve_kind)kind, &curve))
            continue;
        format_with_commas(curve.total, total, sizeof(total));
        fprintf(out, "%s, of %s, by elapsed time:\n", sim_curve_name((enum sim_curve_kind)kind),
                total);
        write_rows(&curve, out);
        return;
    }
}
