// SPDX-License-Identifier: BSD-3-Clause
// Metric export: each node statistic appears under a unique name.
#include "lib/engine/metrics.h"

#include <gtest/gtest.h>

#include <cstring>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "ports/management/control/reports.h"

namespace
{

// Give each statistic a distinct value so that mix-ups are detected.
std::unique_ptr<struct sl_node_stats> make_distinct_stats()
{
    auto stats = std::make_unique<struct sl_node_stats>();
    uint64_t *words = reinterpret_cast<uint64_t *>(stats.get());
    for (size_t i = 0; i < sizeof(*stats) / sizeof(*words); i++)
        words[i] = 1000 + i;
    stats->worker_count = SL_WORKERS_MAX;
    return stats;
}

template <class Fn> void for_each_metric(const struct sl_node_stats &stats, Fn fn)
{
    sl_metrics_foreach(
        &stats,
        [](void *context, const struct sl_metric *metric) {
            (*static_cast<Fn *>(context))(*metric);
        },
        &fn);
}

std::map<std::string, uint64_t> collect_metrics(const struct sl_node_stats &stats)
{
    std::map<std::string, uint64_t> all;
    for_each_metric(stats, [&](const struct sl_metric &metric) {
        std::string name = std::string(metric.name) + " " + metric.item;
        EXPECT_TRUE(all.emplace(name, metric.value).second) << name << " is there twice";
    });
    return all;
}

TEST(Metrics, EveryStatisticIsExportedOnce)
{
    auto stats = make_distinct_stats();
    std::set<uint64_t> expected, values;
    auto expect = [&](const void *figures, size_t bytes) {
        const uint64_t *words = static_cast<const uint64_t *>(figures);
        expected.insert(words, words + bytes / sizeof(*words));
    };
    expect(&stats->engine, sizeof(stats->engine));
    expect(stats->limits.refusals, sizeof(stats->limits.refusals));
    expect(&stats->keys, sizeof(stats->keys));
    expect(&stats->daemon, sizeof(stats->daemon));
    expect(&stats->counters, sizeof(stats->counters));
    expect(stats->times, sizeof(stats->times));
    expect(stats->workers, sizeof(stats->workers));
    auto all = collect_metrics(*stats);
    for (const auto &[name, value] : all)
        values.insert(value);
    EXPECT_EQ(values, expected);
    EXPECT_EQ(all.size(), expected.size());
    EXPECT_EQ(all.size(), (size_t)SL_METRICS_MAX);
}

TEST(Metrics, NamesAndLabelsMatchValues)
{
    auto stats = make_distinct_stats();
    auto all = collect_metrics(*stats);
    EXPECT_EQ(all["probes.started "], stats->engine.probes);
    EXPECT_EQ(all["view.comparisons "], stats->counters.view_comparisons);
    EXPECT_EQ(all["convergence_lag_ns.p99.9 "], stats->times[SL_HISTOGRAM_CONVERGENCE].p999_ns);
    EXPECT_EQ(all["drops.count CHECKSUM"], stats->counters.drops[SL_DROP_CHECKSUM]);
    EXPECT_EQ(all["classes.tx_bytes state"], stats->counters.tx_bytes[SL_CLASS_STATE]);
    EXPECT_EQ(all["workers.busy_ns 1"], stats->workers[1].busy_ns);
    EXPECT_EQ(all["probe_rtt_buckets.count 1000"], stats->times[SL_HISTOGRAM_PROBE_RTT].up_to[0]);
    EXPECT_EQ(all["state_age_buckets.count 60000000000"],
              stats->times[SL_HISTOGRAM_STATE_AGE].up_to[SL_BUCKETS - 1]);
}

// The client has fixed-size string buffers and rejects names that it cannot display.
TEST(Metrics, EveryMetricRoundTripsThroughJson)
{
    for_each_metric(*make_distinct_stats(), [](const struct sl_metric &metric) {
        struct sl_control_metric out;
        json_auto_t *json = sl_metric_to_json(&metric);
        EXPECT_EQ(sl_metric_from_json(json, &out), 0) << metric.name;
        EXPECT_STREQ(out.name, metric.name);
        EXPECT_STREQ(out.unit, metric.unit);
        EXPECT_STREQ(out.label, metric.label);
        EXPECT_STREQ(out.item, metric.item);
        EXPECT_STREQ(out.help, metric.help);
        EXPECT_EQ(out.value, metric.value);
        EXPECT_EQ(out.is_gauge, metric.kind == SL_METRIC_GAUGE);
    });
}

} // namespace
