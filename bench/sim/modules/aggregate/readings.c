/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/aggregate/readings.h"

#include <math.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/picking.h"
#include "bench/sim/world/world.h"
#include "lib/api/kv_state.h"
#include "lib/api/macros.h"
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
static struct truth collect_true_values(const struct sim_world *world,
                                        const struct sim_action *action)
{
    struct truth truth = {malloc(world->scenario->node_count * sizeof(*truth.values)), 0, 0};
    struct sl_kv_item item;
    if (truth.values == NULL)
        errx(1, "out of memory for %u nodes", world->scenario->node_count);
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        bool zone_matches =
            action->number == SIM_ALL_ZONES || world->directory.entries[i].zone == action->number;
        if (node->state == SIM_NODE_DOWN || !zone_matches ||
            !sl_kv_get(sl_engine_kv_store(node->engine), world->directory.entries[i].id,
                       action->text, strlen(action->text), sim_node_now_ns(node), &item) ||
            item.type != SL_VALUE_NUMBER)
            continue;
        truth.values[truth.count++] = item.number;
        truth.sum += (double)item.number;
    }
    qsort(truth.values, truth.count, sizeof(*truth.values), compare_i64);
    return truth;
}

static uint64_t relative_error(double read, double true_value)
{
    if (read == true_value)
        return 0;
    double share = fabs(read - true_value) / fabs(true_value);
    return share < 1 ? (uint64_t)(share * SIM_MILLION) : SIM_MILLION;
}

/* Count the values that are less than `value`. If `or_equal`, include those equal to it. */
static uint32_t count_smaller_values(const struct truth *truth, int64_t value, bool or_equal)
{
    uint32_t first = 0, last = truth->count;
    while (first < last) {
        uint32_t middle = first + (last - first) / 2;
        if (truth->values[middle] < value || (or_equal && truth->values[middle] == value))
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
static uint64_t rank_error(const struct truth *truth, const struct sl_aggregate *read,
                           uint32_t percentile)
{
    if (truth->count == 0)
        return SIM_MILLION;
    int64_t value = read->percentiles[percentile];
    uint64_t wanted = (uint64_t)percentile * (SIM_MILLION / 100);
    uint64_t min = (uint64_t)count_smaller_values(truth, value, false) * SIM_MILLION / truth->count;
    uint64_t max = (uint64_t)count_smaller_values(truth, value, true) * SIM_MILLION / truth->count;
    if (wanted < min)
        return min - wanted;
    return wanted > max ? wanted - max : 0;
}

static void add_error(struct sim_aggregate_errors *stats, enum sim_error_kind which, uint64_t error)
{
    stats->errors[which] = sim_array_grow(stats->errors[which], stats->count,
                                          &stats->capacities[which], sizeof(*stats->errors[which]));
    stats->errors[which][stats->count] = error;
}

static void record_errors(struct sim_aggregate_errors *stats, const struct truth *truth,
                          const struct sl_aggregate *read)
{
    static const uint32_t percentiles[] = {50, 90, 99};
    uint64_t worst = 0;
    for (size_t i = 0; i < SL_COUNT_OF(percentiles); i++) {
        uint64_t error = rank_error(truth, read, percentiles[i]);
        worst = SL_MAX(error, worst);
    }
    add_error(stats, SIM_COUNT_ERROR, relative_error(read->count, truth->count));
    add_error(stats, SIM_SUM_ERROR, relative_error(read->sum, truth->sum));
    add_error(stats, SIM_MEAN_ERROR,
              relative_error(read->mean, truth->count == 0 ? 0 : truth->sum / truth->count));
    add_error(stats, SIM_RANK_ERROR, worst);
    stats->count++;
}

static void record_missing_estimate(struct sim_aggregate_errors *stats)
{
    for (int i = 0; i < SIM_ERROR_KINDS; i++)
        add_error(stats, (enum sim_error_kind)i, SIM_MILLION);
    stats->count++;
}

static void add_summary(struct sim_aggregate_errors *stats, const struct sim_world *world,
                        const struct sim_action *action, uint32_t first)
{
    struct sim_error_summary summary = {
        .at_ns = sim_world_elapsed_ns(world), .line = action->line, .count = stats->count - first};
    for (int i = 0; i < SIM_ERROR_KINDS; i++) {
        summary.p50[i] = sim_percentile(stats->errors[i] + first, summary.count, 50);
        summary.p99[i] = sim_percentile(stats->errors[i] + first, summary.count, 99);
    }
    stats->moments = sim_array_grow(stats->moments, stats->moment_count, &stats->moment_capacity,
                                    sizeof(*stats->moments));
    stats->moments[stats->moment_count++] = summary;
}

void sim_measure_aggregate_errors(struct sim_world *world, const struct sim_action *action)
{
    struct truth truth = collect_true_values(world, action);
    const char *zone =
        action->number == SIM_ALL_ZONES ? NULL : world->scenario->zones[action->number].name;
    uint8_t *readers = sim_world_pick_node_set(world, &action->selector, action->verb);
    uint32_t count_before = world->readings.count;
    struct sl_aggregate read;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (readers[i] == 0)
            continue;
        if (sl_aggregate_read(world->nodes[i].engine, action->text, strlen(action->text), zone,
                              &read))
            record_errors(&world->readings, &truth, &read);
        else
            record_missing_estimate(&world->readings);
    }
    if (world->readings.count > count_before)
        add_summary(&world->readings, world, action, count_before);
    sim_metric_add(world, SIM_METRIC_aggregates_read, world->readings.count - count_before);
    free(readers);
    free(truth.values);
}

uint64_t sim_aggregate_errors_percentile(struct sim_aggregate_errors *stats,
                                         enum sim_error_kind which, uint32_t percentile)
{
    return stats->count == 0 ? 0 : sim_percentile(stats->errors[which], stats->count, percentile);
}

void sim_aggregate_errors_destroy(struct sim_aggregate_errors *stats)
{
    for (int i = 0; i < SIM_ERROR_KINDS; i++)
        free(stats->errors[i]);
    free(stats->moments);
}
