/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/base/metrics.h"

static const struct {
    const char *name, *text;
    enum sim_unit unit;
} rows[] = {
#define SIM_METRIC_ROW(name, unit, text) {#name, text, SIM_UNIT_##unit},
    SIM_METRICS(SIM_METRIC_ROW)
#undef SIM_METRIC_ROW
};

const char *sim_metric_name(enum sim_metric metric)
{
    return rows[metric].name;
}

const char *sim_metric_text(enum sim_metric metric)
{
    return rows[metric].text;
}

bool sim_metric_is_summed(enum sim_metric metric)
{
    switch (metric) {
#define SIM_METRIC_ADDED(name) case SIM_METRIC_##name:
        SIM_METRICS_ADDED(SIM_METRIC_ADDED)
#undef SIM_METRIC_ADDED
        return true;
    default:
        return false;
    }
}

bool sim_metric_counts_deaths(enum sim_metric metric)
{
    switch (metric) {
    case SIM_METRIC_dead_seen:
    case SIM_METRIC_false_dead:
    case SIM_METRIC_false_declared:
    case SIM_METRIC_partition_dead:
    case SIM_METRIC_forged_dead:
        return true;
    default:
        return false;
    }
}

bool sim_metric_is_readable_mid_run(enum sim_metric metric)
{
    switch (metric) {
    case SIM_METRIC_events:
    case SIM_METRIC_frames_sent:
    case SIM_METRIC_frames_lost:
    case SIM_METRIC_overflows:
    case SIM_METRIC_replayed:
    case SIM_METRIC_resurrection_chances:
    case SIM_METRIC_forged_held:
    case SIM_METRIC_unreachable_seen:
    case SIM_METRIC_reachable_seen:
    case SIM_METRIC_state_written:
    case SIM_METRIC_events_sent:
    case SIM_METRIC_policies_committed:
    case SIM_METRIC_policies_readers:
    case SIM_METRIC_policies_stale:
    case SIM_METRIC_unrevoked:
    case SIM_METRIC_neighbors_false_down:
    case SIM_METRIC_neighbors_degraded:
    case SIM_METRIC_sessions_false_down:
    case SIM_METRIC_failovers:
    case SIM_METRIC_events_twice:
    case SIM_METRIC_bytes_per_node_1s:
    case SIM_METRIC_bytes_to_down_1s:
    case SIM_METRIC_views_wrong:
    case SIM_METRIC_misdirected:
    case SIM_METRIC_nodes_up:
        return true;
    default:
        return sim_metric_counts_deaths(metric);
    }
}

enum sim_unit sim_metric_unit(enum sim_metric metric)
{
    return rows[metric].unit;
}
