// SPDX-License-Identifier: BSD-3-Clause
// Tests of fast neighbor probing in a simulated cluster.
#include "tests/sim/scenario_run.h"

namespace
{

const std::string kFastCluster =
    "nodes 12\nprofile fast\nset bandwidth_limit 20MB\nset join_bandwidth_limit 20MB\n"
    "start formed\nfastprobe n1-n8 n9,n10 every 10ms x3\n";

TEST(SimFastprobe, DetectsCrashAfterThreeIntervals)
{
    ScenarioRun run(kFastCluster +
                        "run 20s\nat 2s every 4s until 18s crash n9\nat 4s every 4s until 19s "
                        "restart n9\n",
                    1);
    EXPECT_GE(run.metric(SIM_METRIC_neighbor_down_p50), 20000000u);
    EXPECT_LE(run.metric(SIM_METRIC_neighbor_down_p50), 30000000u);
    EXPECT_LE(run.metric(SIM_METRIC_neighbor_down_p99), 45000000u);
    EXPECT_EQ(run.metric(SIM_METRIC_neighbors_false_down), 0u);
}

TEST(SimFastprobe, PausesAreNotCountedAsFalseDown)
{
    ScenarioRun within(kFastCluster + "run 10s\nat 1s every 70ms until 9s pause n9 for 20ms\n", 1);
    EXPECT_EQ(within.metric(SIM_METRIC_neighbors_false_down), 0u);
    ScenarioRun beyond(kFastCluster + "run 10s\nat 1s every 2s until 9s pause n9 for 45ms\n", 1);
    EXPECT_EQ(beyond.metric(SIM_METRIC_neighbors_false_down), 0u);
    EXPECT_EQ(beyond.metric(SIM_METRIC_false_dead), 0u);
}

TEST(SimFastprobe, PausedNodeReportsNoNeighborDown)
{
    ScenarioRun run(kFastCluster + "run 10s\nat 1s every 3s until 9s pause n1 for 200ms\n", 1);
    EXPECT_EQ(run.metric(SIM_METRIC_neighbors_false_down), 0u);
}

TEST(SimFastprobe, OnePercentLossIsDegradedNotDown)
{
    ScenarioRun run(kFastCluster + "run 30s\nat 5s loss 1% n1-n8 -> n9-n10\n", 1);
    EXPECT_EQ(run.metric(SIM_METRIC_neighbors_degraded), 16u);
    EXPECT_LE(run.metric(SIM_METRIC_neighbor_degraded_p50), 1500000000u);
    EXPECT_EQ(run.metric(SIM_METRIC_neighbors_false_down), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_false_dead), 0u);
}

/*
 * Each pause makes all probers suspect the node at once. Above 10/16 of its bandwidth limit, it
 * would reply to some of them only once per second.
 */
TEST(SimFastprobe, HundredsOfProbersDoNotOverloadPausedNeighbor)
{
    ScenarioRun run(
        "nodes 257\nprofile fast\nset bandwidth_limit 46MB\nset join_bandwidth_limit 46MB\nstart "
        "formed\n"
        "fastprobe n1-n256 n257 every 10ms x3\nrun 4s\nat 1s every 50ms until 3s pause n257 for "
        "20ms\n",
        1);
    EXPECT_LE(run.metric(SIM_METRIC_bytes_per_node_1s), 46000000u * 10 / 16);
    EXPECT_EQ(run.metric(SIM_METRIC_neighbors_false_down), 0u);
}

TEST(SimFastprobe, RejectsInvalidScenarioLines)
{
    auto parse_error = [](const std::string &line) {
        char errbuf[SIM_ERRBUF_SIZE] = "";
        auto s = std::make_unique<sim_scenario>();
        EXPECT_NE(sim_scenario_parse(s.get(), "f", ("nodes 3\nstart formed\n" + line).c_str(),
                                     errbuf, sizeof(errbuf)),
                  0)
            << line;
        return std::string(errbuf);
    };
    EXPECT_EQ(parse_error("fastprobe n1 n2 every 10ms 3\n"),
              "f:3: invalid multiplier '3'; expected x and a number of intervals, such as x3");
    EXPECT_EQ(parse_error("fastprobe n1 n2 every 1s x3\n"),
              "f:3: interval is 1s, must be between 3ms and 50ms");
    EXPECT_EQ(parse_error("fastprobe n1 n2 every 10ms x3\n").substr(0, 34),
              "f:3: bandwidth_limit is 100000, mu");
}

} // namespace
