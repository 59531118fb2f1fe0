/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/report/results.h"

#include <stdlib.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/truth/picking.h"

uint32_t sim_incident_mark_viewers(const struct sim_world *w, const struct sim_incident *n,
                                   uint8_t *counts)
{
    uint32_t total = 0;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const struct sim_node *node = &w->nodes[i];
        bool concerned = n->of_zone ? w->directory.entries[i].zone == n->node : i == n->node;
        counts[i] = node->state != SIM_NODE_DOWN && node->started_ns <= w->start_ns + n->at_ns &&
                    !concerned;
        total += counts[i];
    }
    for (uint32_t i = 0; i < n->excluded_count; i++) {
        total -= counts[n->excluded[i]];
        counts[n->excluded[i]] = 0;
    }
    return total;
}

/* Return true if the selector matches `node`, which is a zone index for zone incidents. */
static bool is_selected(const struct sim_world *w, enum sim_incident_kind kind,
                        const struct sim_pick *selector, uint32_t node)
{
    bool of_nodes = kind <= SIM_INCIDENT_REVOCATION;
    return of_nodes ? sim_selector_matches(w, selector, node) : sim_pick_has_node(selector, node);
}

/* Return one latency for each incident of the selected nodes. The caller frees the array. */
static uint64_t *incident_latencies(const struct sim_world *w, enum sim_incident_kind kind,
                                    const struct sim_pick *selector, uint32_t millionths,
                                    uint32_t *count)
{
    const struct sim_incident_list *list = &w->watch.incidents[kind];
    uint64_t *values = sim_check_alloc(malloc((list->count + 1) * sizeof(*values)));
    uint8_t *counts = sim_check_alloc(malloc(w->scenario->node_count));
    *count = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct sim_incident *n = &list->all[i];
        if (!is_selected(w, kind, selector, n->node))
            continue;
        uint32_t total = sim_incident_mark_viewers(w, n, counts);
        if (total == 0 && n->excluded_count > 0)
            values[(*count)++] = 0; /* no node had to learn of the incident, so the latency is 0 */
        else if (total > 0)
            values[(*count)++] = sim_incident_latency(n, counts, total, millionths);
    }
    free(counts);
    return values;
}

static uint64_t incident_percentile(const struct sim_world *w, enum sim_incident_kind kind,
                                    const struct sim_pick *selector, uint32_t millionths,
                                    uint32_t percentile)
{
    uint32_t count;
    uint64_t *values = incident_latencies(w, kind, selector, millionths, &count);
    uint64_t latency_ns = count == 0 ? 0 : sim_percentile(values, count, percentile);
    free(values);
    return latency_ns;
}

static uint64_t *join_latencies(const struct sim_world *w, const struct sim_pick *selector,
                                uint32_t *count)
{
    uint64_t *values = sim_check_alloc(malloc((w->watch.start_count + 1) * sizeof(*values)));
    *count = 0;
    for (uint32_t i = 0; i < w->watch.start_count; i++) {
        if (sim_selector_matches(w, selector, w->watch.starts[i].node))
            values[(*count)++] = w->watch.starts[i].took_ns;
    }
    return values;
}

static uint64_t join_percentile(const struct sim_world *w, const struct sim_pick *selector,
                                uint32_t percentile)
{
    uint32_t count;
    uint64_t *values = join_latencies(w, selector, &count);
    uint64_t took_ns = count == 0 ? 0 : sim_percentile(values, count, percentile);
    free(values);
    return took_ns;
}

static uint64_t state_percentile(const struct sim_world *w, const struct sim_pick *selector,
                                 uint32_t percentile)
{
    uint32_t count;
    uint64_t *values = sim_state_latencies(w, selector, SIM_DEFAULT_COVERAGE_PPM, &count);
    uint64_t age_ns = count == 0 ? 0 : sim_percentile(values, count, percentile);
    free(values);
    return age_ns;
}

static void set_metric(struct sim_world *w, enum sim_metric metric, uint64_t value)
{
    w->metrics.values[metric] = value;
}

static void set_aggregate_metrics(struct sim_world *w)
{
    struct sim_readings *r = &w->readings;
    set_metric(w, SIM_METRIC_count_error_p50, sim_readings_percentile(r, SIM_COUNT_ERROR, 50));
    set_metric(w, SIM_METRIC_count_error_p99, sim_readings_percentile(r, SIM_COUNT_ERROR, 99));
    set_metric(w, SIM_METRIC_sum_error_p50, sim_readings_percentile(r, SIM_SUM_ERROR, 50));
    set_metric(w, SIM_METRIC_sum_error_p99, sim_readings_percentile(r, SIM_SUM_ERROR, 99));
    set_metric(w, SIM_METRIC_mean_error_p50, sim_readings_percentile(r, SIM_MEAN_ERROR, 50));
    set_metric(w, SIM_METRIC_mean_error_p99, sim_readings_percentile(r, SIM_MEAN_ERROR, 99));
    set_metric(w, SIM_METRIC_rank_error_p50, sim_readings_percentile(r, SIM_RANK_ERROR, 50));
    set_metric(w, SIM_METRIC_rank_error_p99, sim_readings_percentile(r, SIM_RANK_ERROR, 99));
}

void sim_world_finish(struct sim_world *w)
{
    const struct sim_pick all = {.kind = SIM_PICK_ALL};
    for (uint32_t i = 0; i < w->scenario->node_count; i++)
        sim_node_collect_stats(&w->nodes[i]);
    uint64_t node_ms = w->node_ns / 1000000 + 1;
    set_metric(w, SIM_METRIC_bytes_per_node_mean, w->bytes * 1000 / node_ms);
    set_metric(w, SIM_METRIC_packets_per_node_mean, w->packets * 1000 / node_ms);
    set_metric(w, SIM_METRIC_state_bytes_mean, w->state_bytes * 1000 / node_ms);
    set_metric(w, SIM_METRIC_sample_bytes_mean, 2 * w->sample_bytes * 1000 / node_ms);
    set_aggregate_metrics(w);
    sim_fastprobe_finish(w);
    sim_planes_finish(w);
    sim_bfd_set_metrics(w);
    sim_fences_finish(w);
    set_metric(w, SIM_METRIC_state_age_p50, state_percentile(w, &all, 50));
    set_metric(w, SIM_METRIC_state_age_p99, state_percentile(w, &all, 99));
    set_metric(w, SIM_METRIC_state_age_max, state_percentile(w, &all, 100));
    set_metric(w, SIM_METRIC_state_lost, sim_count_lost_keys(w));
    set_metric(w, SIM_METRIC_state_split, sim_count_diverged_keys(w));
    sim_estimates_finish(w);
    sim_overhead_set_metrics(w);
    set_metric(w, SIM_METRIC_event_age_p50, sim_event_percentile(w, 50));
    set_metric(w, SIM_METRIC_event_age_p99, sim_event_percentile(w, 99));
    set_metric(w, SIM_METRIC_events_missed, sim_count_missed_events(w));
    set_metric(w, SIM_METRIC_repairs_checked, w->repairs.checked);
    set_metric(w, SIM_METRIC_views_wrong, w->up_count - sim_count_correct_views(w));
    set_metric(w, SIM_METRIC_misdirected, sim_count_stale_up_views(w));
    set_metric(w, SIM_METRIC_nodes_up, w->up_count);
    set_metric(w, SIM_METRIC_violations, sim_count_violations(&w->invariants));
    set_metric(w, SIM_METRIC_detect_p50,
               incident_percentile(w, SIM_INCIDENT_CRASH, &all, 990000, 50));
    set_metric(w, SIM_METRIC_detect_p99,
               incident_percentile(w, SIM_INCIDENT_CRASH, &all, 990000, 99));
    set_metric(w, SIM_METRIC_detect_max,
               incident_percentile(w, SIM_INCIDENT_CRASH, &all, 990000, 100));
    set_metric(w, SIM_METRIC_detect_first_p50,
               incident_percentile(w, SIM_INCIDENT_CRASH, &all, 1, 50));
    set_metric(w, SIM_METRIC_update_p50,
               incident_percentile(w, SIM_INCIDENT_UPDATE, &all, 990000, 50));
    set_metric(w, SIM_METRIC_update_p99,
               incident_percentile(w, SIM_INCIDENT_UPDATE, &all, 990000, 99));
    set_metric(w, SIM_METRIC_update_max,
               incident_percentile(w, SIM_INCIDENT_UPDATE, &all, 990000, 100));
    set_metric(w, SIM_METRIC_update_all_p50,
               incident_percentile(w, SIM_INCIDENT_UPDATE, &all, SIM_MILLION, 50));
    set_metric(w, SIM_METRIC_update_all_p99,
               incident_percentile(w, SIM_INCIDENT_UPDATE, &all, SIM_MILLION, 99));
    set_metric(w, SIM_METRIC_update_all_max,
               incident_percentile(w, SIM_INCIDENT_UPDATE, &all, SIM_MILLION, 100));
    set_metric(w, SIM_METRIC_join_p50, join_percentile(w, &all, 50));
    set_metric(w, SIM_METRIC_join_max, join_percentile(w, &all, 100));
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

static bool compare_holds(enum sim_compare compare, uint64_t measured, uint64_t value)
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

bool sim_expect_is_comparison(const struct sim_expect *x)
{
    return x->kind == SIM_EXPECT_METRIC || x->kind == SIM_EXPECT_COUNT ||
           x->kind == SIM_EXPECT_FLAPS || x->kind == SIM_EXPECT_CHANGES;
}

bool sim_expect_is_summed(const struct sim_expect *x)
{
    return (x->kind == SIM_EXPECT_METRIC || x->kind == SIM_EXPECT_COUNT) &&
           sim_metric_is_summed((enum sim_metric)x->metric);
}

bool sim_expect_is_lower_bound(const struct sim_expect *x)
{
    return (sim_expect_is_comparison(x) && x->compare == SIM_GREATER_EQUAL) ||
           (x->kind == SIM_EXPECT_EQUAL && x->has_moment);
}

/*
 * Make each latency relative to the first detection of its crash, instead of to the crash itself.
 */
static void subtract_first_detection(const struct sim_world *w, const struct sim_expect *x,
                                     uint64_t *values, uint32_t count)
{
    uint32_t same;
    uint64_t *firsts = incident_latencies(w, SIM_INCIDENT_CRASH, &x->selector, 1, &same);
    for (uint32_t i = 0; i < count; i++) {
        if (values[i] != SIM_NEVER)
            values[i] -= firsts[i];
    }
    free(firsts);
}

uint64_t *sim_world_latencies(const struct sim_world *w, const struct sim_expect *x,
                              uint32_t *count)
{
    uint64_t *values;
    switch (x->kind) {
    case SIM_EXPECT_DEAD:
        values = incident_latencies(w, SIM_INCIDENT_CRASH, &x->selector, x->millionths, count);
        if (x->after_first)
            subtract_first_detection(w, x, values, *count);
        return values;
    case SIM_EXPECT_REVIVED:
        return sim_tally_latencies(w, (uint32_t)(x - w->scenario->expects), count);
    case SIM_EXPECT_REMOVED:
        return incident_latencies(w, SIM_INCIDENT_REMOVAL, &x->selector, x->millionths, count);
    case SIM_EXPECT_REVOKED:
        return incident_latencies(w, SIM_INCIDENT_REVOCATION, &x->selector, x->millionths, count);
    case SIM_EXPECT_DISSEMINATED:
        return incident_latencies(w, SIM_INCIDENT_UPDATE, &x->selector, x->millionths, count);
    case SIM_EXPECT_STATE:
        return sim_state_latencies(w, &x->selector, x->millionths, count);
    case SIM_EXPECT_UNREACHABLE:
        return incident_latencies(w, SIM_INCIDENT_UNREACHABLE, &x->selector, x->millionths, count);
    case SIM_EXPECT_REACHABLE:
        return incident_latencies(w, SIM_INCIDENT_REACHABLE, &x->selector, x->millionths, count);
    case SIM_EXPECT_JOINED:
        return join_latencies(w, &x->selector, count);
    default:
        return NULL;
    }
}

bool sim_expect_evaluate(struct sim_world *w, const struct sim_expect *x, uint64_t *measured)
{
    uint32_t count;
    uint64_t *values;
    const struct sim_tally *tally = &w->tallies[x - w->scenario->expects];
    switch (x->kind) {
    case SIM_EXPECT_COUNT:
    case SIM_EXPECT_FLAPS:
    case SIM_EXPECT_CHANGES:
        *measured = tally->value;
        return compare_holds(x->compare, *measured, x->value);
    case SIM_EXPECT_EQUAL:
        if (x->has_moment) {
            *measured = tally->value;
            return *measured >= x->millionths;
        }
        *measured = sim_convergence_time_ns(&w->watch, &w->watch.views, x->millionths);
        return *measured <= x->within_ns;
    case SIM_EXPECT_STATES:
        *measured = sim_convergence_time_ns(&w->watch, &w->watch.states, x->millionths);
        return *measured <= x->within_ns;
    case SIM_EXPECT_POLICIES:
        *measured = sim_convergence_time_ns(&w->watch, &w->watch.policies, x->millionths);
        return *measured <= x->within_ns;
    case SIM_EXPECT_METRIC:
        *measured = x->has_moment ? tally->value : w->metrics.values[x->metric];
        return compare_holds(x->compare, *measured, x->value);
    default:
        values = sim_world_latencies(w, x, &count);
        /* With no samples, `revived` passes and the other expectations fail. */
        *measured = x->kind == SIM_EXPECT_REVIVED && count == 0
                        ? 0
                        : sim_percentile(values, count, x->percentile);
        free(values);
        return *measured <= x->within_ns;
    }
}
