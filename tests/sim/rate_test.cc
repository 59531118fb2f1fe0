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

} // namespace
