// SPDX-License-Identifier: BSD-3-Clause
// Prometheus names of the node's metrics.
#include "ports/programs/web/metric_name.h"

#include <gtest/gtest.h>

#include <cstring>
#include <map>
#include <memory>
#include <regex>
#include <string>

#include "lib/engine/metrics.h"
#include "ports/management/control/reports.h"

namespace
{

struct sl_control_metric make_metric(const char *name, const char *unit, const char *label = "")
{
    struct sl_control_metric m = {};
    snprintf(m.name, sizeof(m.name), "%s", name);
    snprintf(m.unit, sizeof(m.unit), "%s", unit);
    snprintf(m.label, sizeof(m.label), "%s", label);
    return m;
}

std::string family(const char *name, const char *unit, const char *label = "")
{
    struct sl_control_metric m = make_metric(name, unit, label);
    return sl_metric_name(&m).family;
}

TEST(MetricName, EndsWithTheBaseUnit)
{
    EXPECT_EQ(family("probes.started", ""), "starling_probes_started");
    EXPECT_EQ(family("path.rtt_ns", "ns"), "starling_path_rtt_seconds");
    EXPECT_EQ(family("path.loss_permille", "permille"), "starling_path_loss_ratio");
    EXPECT_EQ(family("bandwidth.charged_bytes", "bytes"), "starling_bandwidth_charged_bytes");
    EXPECT_EQ(family("pmtu_bytes", "bytes"), "starling_pmtu_bytes");
    struct sl_control_metric m = make_metric("path.rtt_ns", "ns");
    EXPECT_DOUBLE_EQ(sl_metric_name(&m).factor, 1e-9);
}

TEST(MetricName, LabeledMetricsAreNamedAfterTheirGroup)
{
    EXPECT_EQ(family("drops.count", "", "reason"), "starling_drops");
    EXPECT_EQ(family("classes.tx_bytes", "bytes", "class"), "starling_class_tx_bytes");
    EXPECT_EQ(family("workers.busy_ns", "ns", "worker"), "starling_worker_busy_seconds");
}

// New metrics are exported to Prometheus automatically, so every name must be valid there.
TEST(MetricName, AllNamesAreValidAndUnique)
{
    auto stats = std::make_unique<struct sl_node_stats>();
    stats->worker_count = 1;
    std::map<std::string, std::string> of; // Maps each family to its metric name.
    sl_metrics_foreach(
        stats.get(),
        [](void *context, const struct sl_metric *metric) {
            struct sl_control_metric m;
            json_auto_t *json = sl_metric_to_json(metric);
            sl_metric_from_json(json, &m);
            std::string name = sl_metric_name(&m).family;
            auto [at, is_new] =
                static_cast<std::map<std::string, std::string> *>(context)->emplace(name, m.name);
            EXPECT_TRUE(is_new || at->second == m.name) << name << " is " << at->second << " too";
            EXPECT_TRUE(std::regex_match(name, std::regex("starling(_[a-z0-9]+)+"))) << name;
        },
        &of);
    EXPECT_GT(of.size(), 50u);
}

} // namespace
