// SPDX-License-Identifier: BSD-3-Clause
// Key-value updates at and above the bandwidth limit.
#include "tests/sim/scenario_run.h"

namespace
{

const std::string kCluster =
    "nodes 100\nrtt 60ms jitter 10ms\nprofile wan\nstart formed\nloss 1%\n";

TEST(Rate, HundredUpdatesPerSecondPropagateWithFewCopies)
{
    ScenarioRun run(kCluster + "run 10s\nat 0s every 10ms until 6s set 1 nodes record*10\n"
                               "expect state written at 95% p90 within 2s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_LT(run.metric(SIM_METRIC_state_copies), 2500000u);
    EXPECT_NEAR((double)run.metric(SIM_METRIC_state_estimate_p50),
                (double)run.metric(SIM_METRIC_state_age_p50),
                0.3 * (double)run.metric(SIM_METRIC_state_age_p50));
}

TEST(Rate, OverloadDelaysUpdatesButNotEvents)
{
    ScenarioRun run(kCluster + "run 28s\nat 0s every 1s until 12s set all load*4 4 times\n"
                               "at 8s event 5 nodes deploy\nat 8s set n7 many*100 100 times\n"
                               "expect state written at 99% p99 within 14s\n"
                               "expect event_age_p99 <= 1500ms\nexpect state_lost == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
}

TEST(Rate, SurvivorsConvergeAfterOneThirdCrashes)
{
    ScenarioRun run(kCluster + "run 30s\nat 0s every 10ms until 4s set 1 nodes record*10\n"
                               "at 3s crash 33%\nexpect state_lost == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
}

TEST(Rate, ThroughputScalesWithBandwidthLimit)
{
    for (const std::string limit : {"2MB", "20MB", "none"}) {
        ScenarioRun run("nodes 8\nrtt 500us jitter 100us\nprofile lan\nset bandwidth_limit " +
                            limit +
                            "\nstart formed\nrun 5s\n"
                            "at 1s every 250us until 3s set 1 nodes k*16000 of 32 bytes\n"
                            "expect state_age_p99 <= 400ms\nexpect state_lost == 0\n",
                        1);
        EXPECT_TRUE(run.meets_expectations()) << limit;
    }
}

const std::string kSteadyLoad = "zone a 2\nzone b 2\nrtt a b 20ms\nstart formed\nrun 14s\n"
                                "at 0s every 10ms set n1 k*1000\n";

TEST(Rate, RecoveryIsMeasuredFromTheEndOfTheLastFault)
{
    const auto recovery_ns = [](const std::string &faults) {
        return ScenarioRun(kSteadyLoad + faults, 1).metric(SIM_METRIC_state_recovery);
    };
    EXPECT_EQ(recovery_ns(""), 0u);
    EXPECT_EQ(recovery_ns("at 4s rtt a b 30ms\n"), 0u);
    EXPECT_EQ(recovery_ns("at 4s rtt a b 60ms\n"), SIM_NEVER);
    // The burst takes 2 s on this link.
    const uint64_t drained_ns =
        recovery_ns("link 200KB a b\nat 4s set n2 burst*400 of 1000 bytes 400 times\n");
    EXPECT_GE(drained_ns, 2 * SL_SECOND_NS);
    EXPECT_LE(drained_ns, 8 * SL_SECOND_NS);
}

TEST(Rate, ZoneCopiesCountOnlyBytesBetweenZones)
{
    ScenarioRun run("zone a 4\nzone b 4\nstart formed\nrun 2s\n"
                    "at 1s set n1 k*100 of 600 bytes 100 times\n",
                    1);
    EXPECT_GT(run.metric(SIM_METRIC_state_zone_copies), 1000000u);
    EXPECT_LT(run.metric(SIM_METRIC_state_zone_copies), 1300000u);
}

TEST(Rate, EachNodeHasItsOwnLimit)
{
    const std::string text = "nodes 2\nset state_bandwidth_limit 50KB\nstart formed\nrun 5s\n"
                             "at 1s set n1 k*100 of 1000 bytes 100 times\n";
    ScenarioRun slow(text, 1), fast(text + "set state_bandwidth_limit 1MB for n1-n2\n", 1);
    EXPECT_GT(slow.metric(SIM_METRIC_state_age_max), SL_SECOND_NS);
    EXPECT_LT(fast.metric(SIM_METRIC_state_age_max), SL_SECOND_NS / 4);
    EXPECT_EQ(fast.metric(SIM_METRIC_violations), 0u);
}

} // namespace
