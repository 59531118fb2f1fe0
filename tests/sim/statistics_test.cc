// SPDX-License-Identifier: BSD-3-Clause
#include "bench/sim/base/measurements.h"

#include <gtest/gtest.h>

#include <vector>

namespace
{

TEST(SimStatistics, PercentilesAreNearestRank)
{
    std::vector<uint64_t> values = {5, 1, 4, 2, 3};
    EXPECT_EQ(sim_percentile(values.data(), 5, 50), 3u);
    EXPECT_EQ(sim_percentile(values.data(), 5, 99), 5u);
    EXPECT_EQ(sim_percentile(values.data(), 5, 20), 1u);
    EXPECT_EQ(sim_percentile(values.data(), 0, 50), SIM_NEVER);
}

class SimIncident : public ::testing::Test
{
  protected:
    void SetUp() override
    {
        sim_incident death = {};
        death.at_ns = 100;
        death.node = 9;
        uint32_t number = sim_record_incident(&watch, SIM_INCIDENT_CRASH, &death);
        incident = &watch.incidents[SIM_INCIDENT_CRASH].all[number];
        sim_record_observation(incident, 110, 0);
        sim_record_observation(incident, 120, 1);
        sim_record_observation(incident, 125, 1); // duplicate observation by node 1
        sim_record_observation(incident, 130, 2);
    }
    void TearDown() override
    {
        sim_measurements_destroy(&watch);
    }
    uint64_t incident_latency(std::vector<uint8_t> counts, uint32_t total, uint32_t millionths)
    {
        std::vector<uint8_t> before = counts;
        uint64_t found = sim_incident_latency(incident, counts.data(), total, millionths);
        EXPECT_EQ(counts, before);
        return found;
    }
    sim_measurements watch = {};
    sim_incident *incident = nullptr;
};

TEST_F(SimIncident, LatencyIsTimeUntilRequiredShareOfNodesIsInformed)
{
    EXPECT_EQ(incident_latency({1, 1, 1}, 3, 330000), 10u);
    EXPECT_EQ(incident_latency({1, 1, 1}, 3, 660000), 20u);
    EXPECT_EQ(incident_latency({1, 1, 1}, 3, 1000000), 30u);
}

TEST_F(SimIncident, LatencySkipsExcludedObservers)
{
    EXPECT_EQ(incident_latency({0, 1, 1}, 2, 500000), 20u);
}

TEST_F(SimIncident, LatencyIsInfiniteWithTooFewObservers)
{
    EXPECT_EQ(incident_latency({1, 1, 1, 1}, 4, 1000000), SIM_NEVER);
}

TEST_F(SimIncident, ConvergenceTimeIsMeasuredFromTheLastAction)
{
    sim_samples_add(&watch.views, 100, 10, 10);
    sim_samples_add(&watch.views, 200, 8, 10);
    sim_samples_add(&watch.views, 300, 9, 10);
    watch.last_action_ns = 150;
    EXPECT_EQ(sim_convergence_time_ns(&watch, &watch.views, 900000), 150u);
    EXPECT_EQ(sim_convergence_time_ns(&watch, &watch.views, 1000000), SIM_NEVER);
}

TEST_F(SimIncident, RefutationAfterConvergenceIsTimedSeparately)
{
    const uint32_t right[] = {9, 10, 10, 10, 1, 9, 10};
    for (uint32_t i = 0; i < 7; i++)
        sim_samples_add(&watch.views, 100 * (i + 1), right[i], 10);
    watch.last_action_ns = 100;
    watch.views.all[4].has_refutation = true;
    EXPECT_EQ(sim_convergence_time_ns(&watch, &watch.views, 1000000), 300u);
}

TEST_F(SimIncident, FullConvergenceMustLastUntilEndOfRun)
{
    // The views are converged at first, and then diverge for one sample.
    const uint32_t right[] = {10, 10, 9, 10, 10};
    for (uint32_t i = 0; i < 5; i++)
        sim_samples_add(&watch.views, 100 * (i + 1), right[i], 10);
    watch.last_action_ns = 100;
    EXPECT_EQ(sim_convergence_time_ns(&watch, &watch.views, 1000000), 300u);
    EXPECT_EQ(sim_convergence_time_ns(&watch, &watch.views, 990000), 0u);
    sim_samples_add(&watch.views, 600, 9, 10);
    EXPECT_EQ(sim_convergence_time_ns(&watch, &watch.views, 1000000), SIM_NEVER);
}

} // namespace
