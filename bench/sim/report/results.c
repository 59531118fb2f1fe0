/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/report/results.h"

#include <stdlib.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/truth/picking.h"

uint32_t sim_incident_mark_observers(const struct sim_world *world,
                                     const struct sim_incident *incident, uint8_t *counts)
{
    uint32_t total = 0;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        bool concerned = incident->of_zone ? world->directory.entries[i].zone == incident->node
                                           : i == incident->node;
        counts[i] = node->state != SIM_NODE_DOWN &&
                    node->started_ns <= world->start_ns + incident->at_ns && !concerned;
        total += counts[i];
    }
    for (uint32_t i = 0; i < incident->excluded_count; i++) {
        total -= counts[incident->excluded[i]];
        counts[incident->excluded[i]] = 0;
    }
    return total;
}

/* Return true if the selector matches `node`, which is a zone index for zone incidents. */
static bool is_selected(const struct sim_world *world, enum sim_incident_kind kind,
                        const struct sim_selector *selector, uint32_t node)
{
    bool of_nodes = kind <= SIM_INCIDENT_REVOCATION;
    return of_nodes ? sim_selector_matches(world, selector, node)
                    : sim_selector_has_node(selector, node);
}

/* Return one latency for each incident of the selected nodes. The caller frees the array. */
static uint64_t *incident_latencies(const struct sim_world *world, enum sim_incident_kind kind,
                                    const struct sim_selector *selector, uint32_t millionths,
                                    uint32_t *count)
{
    const struct sim_incident_list *list = &world->watch.incidents[kind];
    uint64_t *values = sim_check_alloc(malloc((list->count + 1) * sizeof(*values)));
    uint8_t *counts = sim_check_alloc(malloc(world->scenario->node_count));
    *count = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct sim_incident *incident = &list->all[i];
        if (!is_selected(world, kind, selector, incident->node))
            continue;
        uint32_t total = sim_incident_mark_observers(world, incident, counts);
        if (total == 0 && incident->excluded_count > 0)
            values[(*count)++] = 0; /* no node had to learn of the incident, so the latency is 0 */
        else if (total > 0)
            values[(*count)++] = sim_incident_latency(incident, counts, total, millionths);
    }
    free(counts);
    return values;
}

static uint64_t incident_percentile(const struct sim_world *world, enum sim_incident_kind kind,
                                    const struct sim_selector *selector, uint32_t millionths,
                                    uint32_t percentile)
{
    uint32_t count;
    uint64_t *values = incident_latencies(world, kind, selector, millionths, &count);
    uint64_t latency_ns = count == 0 ? 0 : sim_percentile(values, count, percentile);
    free(values);
    return latency_ns;
}

static uint64_t *join_latencies(const struct sim_world *world, const struct sim_selector *selector,
                                uint32_t *count)
{
    uint64_t *values = sim_check_alloc(malloc((world->watch.start_count + 1) * sizeof(*values)));
    *count = 0;
    for (uint32_t i = 0; i < world->watch.start_count; i++) {
        if (sim_selector_matches(world, selector, world->watch.starts[i].node))
            values[(*count)++] = world->watch.starts[i].took_ns;
    }
    return values;
}

static uint64_t join_percentile(const struct sim_world *world, const struct sim_selector *selector,
                                uint32_t percentile)
{
    uint32_t count;
    uint64_t *values = join_latencies(world, selector, &count);
    uint64_t took_ns = count == 0 ? 0 : sim_percentile(values, count, percentile);
    free(values);
    return took_ns;
}

static uint64_t kv_latency_percentile(const struct sim_world *world,
                                      const struct sim_selector *selector, uint32_t percentile)
{
    uint32_t count;
    uint64_t *values = sim_state_latencies(world, selector, SIM_DEFAULT_COVERAGE_PPM, &count);
    uint64_t age_ns = count == 0 ? 0 : sim_percentile(values, count, percentile);
    free(values);
    return age_ns;
}

static void set_metric(struct sim_world *world, enum sim_metric metric, uint64_t value)
{
    world->metrics.values[metric] = value;
}

void sim_world_finish(struct sim_world *world)
{
    const struct sim_selector all = {.kind = SIM_PICK_ALL};
    for (uint32_t i = 0; i < world->scenario->node_count; i++)
        sim_node_collect_stats(&world->nodes[i]);
    uint64_t node_ms = world->node_ns / SL_MILLISECOND_NS + 1;
    set_metric(world, SIM_METRIC_bytes_per_node_mean, world->bytes * 1000 / node_ms);
    set_metric(world, SIM_METRIC_packets_per_node_mean, world->packets * 1000 / node_ms);
    set_metric(world, SIM_METRIC_state_bytes_mean, world->state_bytes * 1000 / node_ms);
    sim_fastprobe_set_metrics(world);
    sim_planes_set_metrics(world);
    sim_bfd_set_metrics(world);
    sim_vip_compute_ownership_metrics(world);
    sim_tables_compute_metrics(world);
    set_metric(world, SIM_METRIC_state_age_p50, kv_latency_percentile(world, &all, 50));
    set_metric(world, SIM_METRIC_state_age_p99, kv_latency_percentile(world, &all, 99));
    set_metric(world, SIM_METRIC_state_age_max, kv_latency_percentile(world, &all, 100));
    set_metric(world, SIM_METRIC_state_recovery, sim_state_recovery_ns(world));
    set_metric(world, SIM_METRIC_state_lost, sim_count_lost_keys(world));
    sim_estimates_set_metrics(world);
    sim_overhead_set_metrics(world);
    set_metric(world, SIM_METRIC_event_age_p50, sim_event_latency_percentile(world, 50));
    set_metric(world, SIM_METRIC_event_age_p99, sim_event_latency_percentile(world, 99));
    set_metric(world, SIM_METRIC_events_missed, sim_count_missed_events(world));
    set_metric(world, SIM_METRIC_repairs_checked, world->repairs.checked);
    set_metric(world, SIM_METRIC_views_wrong, world->up_count - sim_count_correct_views(world));
    set_metric(world, SIM_METRIC_misdirected, sim_count_stale_up_views(world));
    set_metric(world, SIM_METRIC_nodes_up, world->up_count);
    set_metric(world, SIM_METRIC_violations, sim_count_violations(&world->invariants));
    set_metric(world, SIM_METRIC_detect_p50,
               incident_percentile(world, SIM_INCIDENT_CRASH, &all, 990000, 50));
    set_metric(world, SIM_METRIC_detect_p99,
               incident_percentile(world, SIM_INCIDENT_CRASH, &all, 990000, 99));
    set_metric(world, SIM_METRIC_detect_max,
               incident_percentile(world, SIM_INCIDENT_CRASH, &all, 990000, 100));
    set_metric(world, SIM_METRIC_detect_first_p50,
               incident_percentile(world, SIM_INCIDENT_CRASH, &all, 1, 50));
    set_metric(world, SIM_METRIC_update_p50,
               incident_percentile(world, SIM_INCIDENT_UPDATE, &all, 990000, 50));
    set_metric(world, SIM_METRIC_update_p99,
               incident_percentile(world, SIM_INCIDENT_UPDATE, &all, 990000, 99));
    set_metric(world, SIM_METRIC_update_max,
               incident_percentile(world, SIM_INCIDENT_UPDATE, &all, 990000, 100));
    set_metric(world, SIM_METRIC_update_all_p50,
               incident_percentile(world, SIM_INCIDENT_UPDATE, &all, SIM_MILLION, 50));
    set_metric(world, SIM_METRIC_update_all_p99,
               incident_percentile(world, SIM_INCIDENT_UPDATE, &all, SIM_MILLION, 99));
    set_metric(world, SIM_METRIC_update_all_max,
               incident_percentile(world, SIM_INCIDENT_UPDATE, &all, SIM_MILLION, 100));
    set_metric(world, SIM_METRIC_join_p50, join_percentile(world, &all, 50));
    set_metric(world, SIM_METRIC_join_max, join_percentile(world, &all, 100));
}

/* ---- expectations ---- */

const char *sim_comparison_symbol(enum sim_compare compare)
{
    static const char *const texts[] = {
        [SIM_LESS_EQUAL] = "<=",
        [SIM_LESS] = "<",
        [SIM_EQUAL] = "==",
        [SIM_GREATER_EQUAL] = ">=",
    };
    return texts[compare];
}

static bool evaluate_comparison(enum sim_compare compare, uint64_t measured, uint64_t value)
{
    switch (compare) {
    case SIM_LESS_EQUAL:
        return measured <= value;
    case SIM_LESS:
        return measured < value;
    case SIM_EQUAL:
        return measured == value;
    case SIM_GREATER_EQUAL:
        return measured >= value;
    }
    return false;
}

bool sim_expect_is_comparison(const struct sim_expect *expect)
{
    return expect->kind == SIM_EXPECT_METRIC || expect->kind == SIM_EXPECT_COUNT ||
           expect->kind == SIM_EXPECT_FLAPS || expect->kind == SIM_EXPECT_CHANGES;
}

bool sim_expect_is_summed(const struct sim_expect *expect)
{
    return (expect->kind == SIM_EXPECT_METRIC || expect->kind == SIM_EXPECT_COUNT) &&
           sim_metric_is_summed((enum sim_metric)expect->metric);
}

bool sim_expect_is_lower_bound(const struct sim_expect *expect)
{
    return (sim_expect_is_comparison(expect) && expect->compare == SIM_GREATER_EQUAL) ||
           (expect->kind == SIM_EXPECT_EQUAL && expect->has_sample_time);
}

/*
 * Make each latency relative to the first detection of its crash, instead of to the crash itself.
 */
static void subtract_first_detection(const struct sim_world *world, const struct sim_expect *expect,
                                     uint64_t *values, uint32_t count)
{
    uint32_t same;
    uint64_t *firsts = incident_latencies(world, SIM_INCIDENT_CRASH, &expect->selector, 1, &same);
    for (uint32_t i = 0; i < count; i++) {
        if (values[i] != SIM_NEVER)
            values[i] -= firsts[i];
    }
    free(firsts);
}

uint64_t *sim_expect_collect_latencies(const struct sim_world *world,
                                       const struct sim_expect *expect, uint32_t *count)
{
    uint64_t *values;
    switch (expect->kind) {
    case SIM_EXPECT_DEAD:
        values = incident_latencies(world, SIM_INCIDENT_CRASH, &expect->selector,
                                    expect->millionths, count);
        if (expect->after_first)
            subtract_first_detection(world, expect, values, *count);
        return values;
    case SIM_EXPECT_REVIVED:
        return sim_tally_recovery_times(world, (uint32_t)(expect - world->scenario->expects),
                                        count);
    case SIM_EXPECT_REMOVED:
        return incident_latencies(world, SIM_INCIDENT_REMOVAL, &expect->selector,
                                  expect->millionths, count);
    case SIM_EXPECT_REVOKED:
        return incident_latencies(world, SIM_INCIDENT_REVOCATION, &expect->selector,
                                  expect->millionths, count);
    case SIM_EXPECT_DISSEMINATED:
        return incident_latencies(world, SIM_INCIDENT_UPDATE, &expect->selector, expect->millionths,
                                  count);
    case SIM_EXPECT_STATE:
        return sim_state_latencies(world, &expect->selector, expect->millionths, count);
    case SIM_EXPECT_UNREACHABLE:
        return incident_latencies(world, SIM_INCIDENT_UNREACHABLE, &expect->selector,
                                  expect->millionths, count);
    case SIM_EXPECT_REACHABLE:
        return incident_latencies(world, SIM_INCIDENT_REACHABLE, &expect->selector,
                                  expect->millionths, count);
    case SIM_EXPECT_JOINED:
        return join_latencies(world, &expect->selector, count);
    default:
        return NULL;
    }
}

bool sim_expect_evaluate(struct sim_world *world, const struct sim_expect *expect,
                         uint64_t *measured)
{
    uint32_t count;
    uint64_t *values;
    const struct sim_tally *tally = &world->tallies[expect - world->scenario->expects];
    switch (expect->kind) {
    case SIM_EXPECT_COUNT:
    case SIM_EXPECT_FLAPS:
    case SIM_EXPECT_CHANGES:
        *measured = tally->value;
        return evaluate_comparison(expect->compare, *measured, expect->value);
    case SIM_EXPECT_EQUAL:
        if (expect->has_sample_time) {
            *measured = tally->value;
            return *measured >= expect->millionths;
        }
        *measured = sim_convergence_time_ns(&world->watch, &world->watch.views, expect->millionths);
        return *measured <= expect->within_ns;
    case SIM_EXPECT_STATES:
        *measured =
            sim_convergence_time_ns(&world->watch, &world->watch.states, expect->millionths);
        return *measured <= expect->within_ns;
    case SIM_EXPECT_POLICIES:
        *measured =
            sim_convergence_time_ns(&world->watch, &world->watch.policies, expect->millionths);
        return *measured <= expect->within_ns;
    case SIM_EXPECT_METRIC:
        *measured = expect->has_sample_time ? tally->value : world->metrics.values[expect->metric];
        return evaluate_comparison(expect->compare, *measured, expect->value);
    default:
        values = sim_expect_collect_latencies(world, expect, &count);
        /* If no latency was measured, `expect revived` passes and the other expectations fail. */
        *measured = expect->kind == SIM_EXPECT_REVIVED && count == 0
                        ? 0
                        : sim_percentile(values, count, expect->percentile);
        free(values);
        return *measured <= expect->within_ns;
    }
}
