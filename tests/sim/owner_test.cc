// SPDX-License-Identifier: BSD-3-Clause
// Failover groups in the simulator. See the owner_* scenarios for long runs.
#include <fstream>
#include <regex>

#include "tests/sim/scenario_run.h"
#include "tests/sim/test_paths.h"

namespace
{
const uint64_t kMs = 1000000;
const std::string kNodes = "nodes 6\nstart formed\nvoters n1-n3\n";

TEST(SimOwner, InvariantDetectsSecondOwner)
{
    ScenarioRun p(kNodes + "group vip n4-n5\nrun 5s\n", 1);
    ASSERT_EQ(p.metric(SIM_METRIC_groups_at_best), 1u);
    ASSERT_EQ(p.metric(SIM_METRIC_violations), 0u);
    sim_node_stop(&p.world.nodes[3]); // its fence stays open
    sim_fences_set_deadline(&p.world.nodes[4], 0, p.world.now_ns + kMs);
    EXPECT_EQ(p.world.invariants.broken[SIM_RULE_ONE_OWNER], 1u);
}

TEST(SimOwner, CombinedFaultsCauseNoSecondOwner)
{
    std::ifstream file(SL_SCENARIOS "/owner_chaos.scenario");
    std::string text((std::istreambuf_iterator<char>(file)), {});
    ScenarioRun p(std::regex_replace(text, std::regex("\nrun \\w+"), "\nrun 30s"), 1);
    EXPECT_GT(p.metric(SIM_METRIC_failovers), 200u);
    EXPECT_EQ(p.metric(SIM_METRIC_violations), 0u);
}

// The last answers show all groups free, and then the majority is gone.
TEST(SimOwner, CandidateWithoutQuorumLimitsRetries)
{
    ScenarioRun p(
        "nodes 5\nprofile wan\nstart formed\nvoters n1-n4\ngroup a*20 n1-n2\nrun 18s\n"
        "at 1s crash n4\nat 6s unfit n1-n2\nat 12400ms pause n3 for 3s\nat 12400ms fit n2\n",
        1);
    EXPECT_LT(p.metric(SIM_METRIC_bytes_to_down_1s), 10000u);
    EXPECT_EQ(p.metric(SIM_METRIC_failovers), 20u);
}

// Trying all groups sends a burst of ASKs, which must not increase the backoff.
TEST(SimOwner, CandidateAcquiresFreeGroupsAfterShortPartition)
{
    ScenarioRun p(
        "nodes 5\nprofile wan\nstart formed\nvoters n1-n4\ngroup a*20 n1-n2\nrun 12800ms\n"
        "at 1s crash n4\nat 6s unfit n1-n2\nat 12400ms cut n3\nat 12400ms fit n2\n"
        "at 12500ms heal\n",
        1);
    EXPECT_EQ(p.metric(SIM_METRIC_groups_unserved), 0u);
}

TEST(SimOwner, GroupWithoutQuorumRequirementIsAcquiredWithVotersDown)
{
    ScenarioRun p(kNodes + "group vip n4-n5 any\nrun 14s\nat 5s unfit n4-n5\nat 6s crash n1-n3\n"
                           "at 12s fit n5\n",
                  1);
    EXPECT_EQ(p.metric(SIM_METRIC_failovers), 1u);
}

// An ASK is sent every quarter of the lease duration, which is shorter than this RTT.
TEST(SimOwner, CandidateWithHighRttAcquiresGroups)
{
    ScenarioRun p(kNodes + "rtt 400ms\ngroup a*20 n4-n5\nrun 15s\nat 10s crash n4\n", 1);
    EXPECT_EQ(p.metric(SIM_METRIC_failovers), 20u);
    EXPECT_EQ(p.metric(SIM_METRIC_groups_unserved), 0u);
    EXPECT_EQ(p.metric(SIM_METRIC_leases_expired), 0u);
}

TEST(SimOwner, FrozenClockCausesTwoOwnersForAtMostOneLeaseDuration)
{
    ScenarioRun p(kNodes + "group vip n4-n5\nrun 10s\nat 6s freeze owners for 2s\n", 1);
    EXPECT_GT(p.metric(SIM_METRIC_two_owners_max), 0u);
    EXPECT_LE(p.metric(SIM_METRIC_two_owners_max), 800 * kMs);
    EXPECT_EQ(p.metric(SIM_METRIC_violations), 0u);
    ScenarioRun paused(kNodes + "group vip n4-n5\nrun 10s\nat 6s pause owners for 2s\n", 1);
    EXPECT_EQ(paused.metric(SIM_METRIC_two_owners_max), 0u);
    EXPECT_EQ(paused.metric(SIM_METRIC_failovers), 1u);
}

TEST(SimOwner, NinetyGroupsUseLittleMoreBandwidthThanOne)
{
    ScenarioRun one(kNodes + "group vip n4-n5\nrun 60s\n", 1);
    ScenarioRun many(kNodes + "group vip*90 n4-n5\nrun 60s\n", 1);
    EXPECT_EQ(many.metric(SIM_METRIC_groups_at_best), 90u);
    EXPECT_GT(one.metric(SIM_METRIC_owner_bytes), 1500u);
    EXPECT_LE(many.metric(SIM_METRIC_owner_bytes), 3100u);
    EXPECT_LE(many.metric(SIM_METRIC_owner_bytes), one.metric(SIM_METRIC_owner_bytes) * 11 / 10);
    EXPECT_EQ(many.metric(SIM_METRIC_bystander_bytes), 0u);
}

TEST(SimOwner, FailoverWorksIfVoteReplyCannotListAllOwners)
{
    std::string text = "nodes 24\nstart formed\nvoters n1-n3\nrun 9s\nat 6s crash n23\n";
    for (int i = 4; i < 24; i++)
        text += "group g" + std::to_string(i) + " n" + std::to_string(i) + ",n24\n";
    ScenarioRun p(text, 1);
    EXPECT_EQ(p.metric(SIM_METRIC_failovers), 1u);
    EXPECT_LE(p.metric(SIM_METRIC_owner_gap_max), 1050 * kMs);
    EXPECT_EQ(p.metric(SIM_METRIC_groups_unserved), 0u);
}

TEST(SimOwner, DistantThirdVoterCompletesQuorum)
{
    ScenarioRun p("nodes 3\nstart formed\nrtt n3 120ms\nvoters n1-n3\ngroup vip n1-n2\n"
                  "run 12s\nat 6s crash n1\n",
                  1);
    EXPECT_EQ(p.metric(SIM_METRIC_failovers), 1u);
    EXPECT_LE(p.metric(SIM_METRIC_owner_gap_max), 1500 * kMs);
    EXPECT_EQ(p.metric(SIM_METRIC_leases_expired), 0u);
}

TEST(SimOwner, RejectsInvalidScenarioLines)
{
    const auto scenario = std::make_unique<sim_scenario>();
    char errbuf[SIM_ERRBUF_SIZE];
    for (const char *line :
         {"group vip*91 n1", "group vip* n1", "group vip n1,n1", "hand n1",
          "voters n1-n4 lease_duration 5s", "group v*90 n1\nset max_udp_payload 722"}) {
        const std::string text = kNodes + line;
        EXPECT_NE(sim_scenario_parse(scenario.get(), "s", text.c_str(), errbuf, sizeof(errbuf)), 0)
            << line;
    }
}
// With this seed an owner crashes, and starts with its contender's list while its fence is still
// open.
TEST(SimOwner, OwnerRestartWithDifferentVoterListCausesNoSecondOwner)
{
    std::ifstream file(SL_SCENARIOS "/owner_files.scenario");
    std::string text((std::istreambuf_iterator<char>(file)), {});
    ScenarioRun p(std::regex_replace(text, std::regex("\nrun \\w+"), "\nrun 65s"), 3);
    EXPECT_EQ(p.metric(SIM_METRIC_violations), 0u);
}

} // namespace
