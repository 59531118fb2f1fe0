// SPDX-License-Identifier: BSD-3-Clause
// Tests of the scenario syntax for aggregates, and of how their estimation error is measured.
#include <string>

#include "tests/sim/scenario_run.h"

namespace
{

const char *const kQuiet = "nodes 9\nprofile wan\nrtt 20ms\nstart formed\nrun 20s\n"
                           "at 1s set all load to uniform 1000\n";

std::string parse_error(const std::string &line)
{
    auto s = std::make_unique<sim_scenario>();
    char errbuf[SIM_ERRBUF_SIZE] = "";
    EXPECT_NE(sim_scenario_parse(s.get(), "f", (kQuiet + line).c_str(), errbuf, sizeof(errbuf)), 0);
    return errbuf;
}

TEST(SimAggregates, RejectsInvalidScenarioLines)
{
    EXPECT_EQ(parse_error("at 1s set n1 load to 5"),
              "f:7: unknown distribution '5'; expected 'uniform' or 'skewed'");
    EXPECT_EQ(parse_error("at 1s request_aggregate n1"),
              "f:7: unexpected end of line, expected a key");
    EXPECT_EQ(parse_error("at 1s read n1 load of zone west"),
              "f:7: 'west' is not a zone, expected one of the zones declared above");
    EXPECT_EQ(parse_error("expect sum_error_p99 <= 5"),
              "f:7: invalid percentage '5'; expected a percentage such as 1% or 0.5%");
}

TEST(SimAggregates, OverwritingKeysNeedsNoExtraCapacity)
{
    ScenarioRun run(std::string(kQuiet) +
                        "at 2s set 20% load to skewed 1000\nat 3s request_aggregate n1 load\n",
                    1);
    EXPECT_EQ(run.scenario->options.config.kv_max_keys, 9u + 1 + 9)
        << "one aggregate request, and the run markers";
}

TEST(SimAggregates, AggregateIsExactInSmallCluster)
{
    ScenarioRun run(std::string(kQuiet) +
                        "at 2s request_aggregate n3 load\nat 10s every 1s until 12s read all load\n"
                        "expect sum_error_p99 == 0%\nexpect rank_error_p99 == 0%\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_aggregates_read), 27u);
    EXPECT_GT(run.metric(SIM_METRIC_sample_bytes_mean), 0u);
}

TEST(SimAggregates, AggregateErrorIs100PercentIfNoNodeRequestedSamples)
{
    ScenarioRun run(std::string(kQuiet) + "at 10s read all load\nexpect sum_error_p50 <= 99%\n", 1);
    EXPECT_FALSE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_count_error_p50), SIM_MILLION);
    EXPECT_EQ(run.metric(SIM_METRIC_sample_bytes_mean), 0u);
}

// Nodes include a crashed member's value in the aggregate until they declare it dead.
TEST(SimAggregates, GroundTruthExcludesCrashedNodes)
{
    const std::string crash =
        std::string(kQuiet) + "at 2s request_aggregate n3 load\nat 8s crash n9\n";
    ScenarioRun soon(crash + "at 8100ms read all load\n", 1),
        late(crash + "at 19s read all load\n", 1);
    EXPECT_EQ(soon.metric(SIM_METRIC_count_error_p50), SIM_MILLION / 8);
    EXPECT_GT(soon.metric(SIM_METRIC_sum_error_p50), 0u);
    EXPECT_EQ(late.metric(SIM_METRIC_count_error_p99), 0u);
    EXPECT_EQ(late.metric(SIM_METRIC_sum_error_p99), 0u);
}

TEST(SimAggregates, ZoneAggregateCoversOnlyItsNodes)
{
    ScenarioRun run("zone a 5\nzone b 4\nprofile wan\nstart formed\nrun 10s\n"
                    "at 1s set zone a load to uniform 1000\nat 1s request_aggregate n1 load\n"
                    "at 9s read all load of zone a\n",
                    1);
    EXPECT_EQ(run.metric(SIM_METRIC_aggregates_read), 9u);
    EXPECT_EQ(run.metric(SIM_METRIC_sum_error_p99), 0u);
}

} // namespace
