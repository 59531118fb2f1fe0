// SPDX-License-Identifier: BSD-3-Clause
// BFD sessions in a simulated cluster.
#include "tests/sim/scenario_run.h"

namespace
{

constexpr uint64_t kMs = 1000000;

const std::string kBfd = "nodes 8\nstart formed\nbfd n1 n2-n8 every 50ms x3\n";

TEST(SimSessions, GoesDownWithinDetectionTimeAndUpAfterRestart)
{
    ScenarioRun run(kBfd + "run 60s\nat 2s every 4s until 55s crash n2\nat 4s every 4s until 57s "
                           "restart n2\n",
                    1);
    EXPECT_GE(run.metric(SIM_METRIC_session_down_p50), 100 * kMs);
    EXPECT_LE(run.metric(SIM_METRIC_session_down_max), 151 * kMs);
    EXPECT_LE(run.metric(SIM_METRIC_session_up_max), 1000 * kMs);
    EXPECT_EQ(run.metric(SIM_METRIC_sessions_false_down), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_sessions_up), 14u);
    EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u);
}

TEST(SimSessions, OneWayPartitionBringsBothSidesDown)
{
    for (const char *partition : {"partition n1 -> n2", "partition n2 -> n1", "partition n1 n2"}) {
        ScenarioRun run(kBfd + "run 10s\nat 5s " + partition + "\n", 1);
        EXPECT_EQ(run.metric(SIM_METRIC_sessions_up), 12u) << partition;
        EXPECT_LE(run.metric(SIM_METRIC_session_down_max), 152 * kMs) << partition;
        EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u) << partition;
    }
}

TEST(SimSessions, ToleratesPauseOfUpToTwoIntervals)
{
    ScenarioRun within(kBfd + "run 30s\nat 2s every 170ms until 28s pause n1,n3 for 100ms\n", 1);
    EXPECT_EQ(within.metric(SIM_METRIC_session_down_max), 0u);
    EXPECT_EQ(within.metric(SIM_METRIC_sessions_false_down), 0u);
    EXPECT_EQ(within.metric(SIM_METRIC_violations), 0u);
    ScenarioRun beyond(kBfd + "run 30s\nat 2s every 5s until 25s pause n3 for 160ms\n", 1);
    EXPECT_GE(beyond.metric(SIM_METRIC_session_down_p50), 100 * kMs);
    EXPECT_EQ(beyond.metric(SIM_METRIC_sessions_false_down), 0u);
    EXPECT_EQ(beyond.metric(SIM_METRIC_sessions_up), 14u);
    EXPECT_EQ(beyond.metric(SIM_METRIC_violations), 0u);
}

TEST(SimSessions, BfdFlapCausedByPacketLossViolatesNoInvariant)
{
    ScenarioRun run(kBfd + "run 60s\nat 2s loss 20%\nat 50s loss 0%\n", 1);
    EXPECT_GT(run.metric(SIM_METRIC_sessions_false_down), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_sessions_up), 14u);
    EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u);
}

const std::string kLongPath = "nodes 2\nstart formed\nbfd n1 n2 every 22ms x1\nrtt 112ms\n";

TEST(SimSessions, RttAboveDetectionTimeCausesNoFalseDown)
{
    ScenarioRun run(kLongPath + "run 60s\nat 10s every 5s until 50s partition n1 -> n2\n"
                                "at 11s every 5s until 51s heal\n",
                    1);
    EXPECT_EQ(run.metric(SIM_METRIC_sessions_false_down), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_sessions_up), 2u);
    EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u);
}

TEST(SimSessions, BfdFlapCausedByReorderingViolatesNoInvariant)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        ScenarioRun run(kLongPath + "run 60s\nat 1s reorder 20% by 698ms\n", seed);
        EXPECT_GT(run.metric(SIM_METRIC_sessions_false_down), 0u);
        EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u) << seed;
    }
}

TEST(SimSessions, FirstMatchingScenarioLineConfiguresBfdSession)
{
    ScenarioRun run(
        "nodes 4\nstart formed\nrun 2s\nbfd n1 n2 every 50ms x3\nbfd all all every 50ms x5\n", 1);
    EXPECT_EQ(run.world.sessions.count, 12u);
    EXPECT_EQ(run.world.sessions.sides[0].params->multiplier, 3u);
    EXPECT_EQ(run.metric(SIM_METRIC_sessions_up), 12u);
}

TEST(SimSessions, RejectsInvalidScenarioLines)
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
    EXPECT_EQ(parse_error("bfd n1 n1 every 50ms x3\n"),
              "f:3: 'bfd' selects 0 pairs of nodes, expected 1 to 16384");
    EXPECT_EQ(parse_error("bfd n1 n2 every 10us x3\n"),
              "f:3: the interval of 10 us is out of range, expected 3ms to 60s");
    EXPECT_EQ(parse_error("bfd n1 n2 every 10ms x256\n"),
              "f:3: invalid multiplier 'x256'; expected x and a number of intervals, such as x3");
}

} // namespace
