/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/aggregate/readings.h"

#include <math.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/picking.h"
#include "bench/sim/world/world.h"
#include "lib/api/macros.h"
#include "lib/api/soft_state.h"
#include "lib/modules/aggregate/aggregate.h"

struct truth {
    int64_t *values; /* in ascending order */
    uint32_t count;
    double sum;
};

static int compare_i64(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Collect each running node's own value of the key. */
static struct truth collect_true_values(const struct sim_world *w, const struct sim_action *a)
{
    struct truth t = {malloc(w->scenario->node_count * sizeof(*t.values)), 0, 0};
    struct sl_soft_item item;
    if (t.values == NULL)
        errx(1, "out of memory for %u nodes", w->scenario->node_count);
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const struct sim_node *node = &w->nodes[i];
        bool zone_matches = a->number == SIM_ALL_ZONES || w->directory.entries[i].zone == a->number;
        if (node->state == SIM_NODE_DOWN || !zone_matches ||
            !sl_soft_get(sl_engine_soft_store(node->engine), w->directory.entries[i].id, a->text,
                         strlen(a->text), sim_node_now_ns(node), &item) ||
            item.type != SL_VALUE_NUMBER)
            continue;
        t.values[t.count++] = item.number;
        t.sum += (double)item.number;
    }
    qsort(t.values, t.count, sizeof(*t.values), compare_i64);
    return t;
}

static uint64_t relative_error(double read, double true_value)
{
    if (read == true_value)
        return 0;
    double share = fabs(read - true_value) / fabs(true_value);
    return share < 1 ? (uint64_t)(share * SIM_MILLION) : SIM_MILLION;
}

/* Count the values that are less than `value`. If `or_equal`, include those equal to it. */
static uint32_t count_below(const struct truth *t, int64_t value, bool or_equal)
{
    uint32_t first = 0, last = t->count;
    while (first < last) {
        uint32_t middle = first + (last - first) / 2;
        if (t->values[middle] < value || (or_equal && t->values[middle] == value))
            first = middle + 1;
        else
            last = middle;
    }
    return first;
}

/*
 * Return how far the true rank of an estimated percentile is from the requested rank, in
 * millionths. A value that occurs several times is correct at any of its ranks.
 */
static uint64_t rank_error(const struct truth *t, const struct sl_aggregate *read,
                           uint32_t percentile)
{
    if (t->count == 0)
        return SIM_MILLION;
    int64_t value = read->percentiles[percentile];
    uint64_t wanted = (uint64_t)percentile * (SIM_MILLION / 100);
    uint64_t min = (uint64_t)count_below(t, value, false) * SIM_MILLION / t->count;
    uint64_t max = (uint64_t)count_below(t, value, true) * SIM_MILLION / t->count;
    if (wanted < min)
        return min - wanted;
    return wanted > max ? wanted - max : 0;
}

static void add_error(struct sim_readings *r, enum sim_reading which, uint64_t error)
{
    r->errors[which] = sim_array_grow(r->errors[which], r->count, &r->capacities[which],
                                      sizeof(*r->errors[which]));
    r->errors[which][r->count] = error;
}

static void record_errors(struct sim_readings *r, const struct truth *t,
                          const struct sl_aggregate *read)
{
    static const uint32_t percentiles[] = {50, 90, 99};
    uint64_t worst = 0;
    for (size_t i = 0; i < SL_COUNT_OF(percentiles); i++) {
        uint64_t error = rank_error(t, read, percentiles[i]);
        worst = error > worst ? error : worst;
    }
    add_error(r, SIM_COUNT_ERROR, relative_error(read->count, t->count));
    add_error(r, SIM_SUM_ERROR, relative_error(read->sum, t->sum));
    add_error(r, SIM_MEAN_ERROR, relative_error(read->mean, t->count == 0 ? 0 : t->sum / t->count));
    add_error(r, SIM_RANK_ERROR, worst);
    r->count++;
}

static void record_missing_estimate(struct sim_readings *r)
{
    for (int i = 0; i < SIM_READINGS; i++)
        add_error(r, (enum sim_reading)i, SIM_MILLION);
    r->count++;
}

static void add_summary(struct sim_readings *r, const struct sim_world *w,
                        const struct sim_action *a, uint32_t first)
{
    struct sim_reading_summary m = {
        .at_ns = sim_world_elapsed_ns(w), .line = a->line, .count = r->count - first};
    for (int i = 0; i < SIM_READINGS; i++) {
        m.p50[i] = sim_percentile(r->errors[i] + first, m.count, 50);
        m.p99[i] = sim_percentile(r->errors[i] + first, m.count, 99);
    }
    r->moments =
        sim_array_grow(r->moments, r->moment_count, &r->moment_capacity, sizeof(*r->moments));
    r->moments[r->moment_count++] = m;
}

void sim_measure_aggregate_errors(struct sim_world *w, const struct sim_action *a)
{
    struct truth truth = collect_true_values(w, a);
    const char *zone = a->number == SIM_ALL_ZONES ? NULL : w->scenario->zones[a->number].name;
    uint8_t *readers = sim_world_pick_node_set(w, &a->selector, a->verb);
    uint32_t count_before = w->readings.count;
    struct sl_aggregate read;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (readers[i] == 0)
            continue;
        if (sl_aggregate_read(w->nodes[i].engine, a->text, strlen(a->text), zone, &read))
            record_errors(&w->readings, &truth, &read);
        else
            record_missing_estimate(&w->readings);
    }
    if (w->readings.count > count_before)
        add_summary(&w->readings, w, a, count_before);
    sim_metric_add(w, SIM_METRIC_aggregates_read, w->readings.count - count_before);
    free(readers);
    free(truth.values);
}

uint64_t sim_readings_percentile(struct sim_readings *r, enum sim_reading which,
                                 uint32_t percentile)
{
    return r->count == 0 ? 0 : sim_percentile(r->errors[which], r->count, percentile);
}

void sim_readings_destroy(struct sim_readings *r)
{
    for (int i = 0; i < SIM_READINGS; i++)
        free(r->errors[i]);
    free(r->moments);
}
