// SPDX-License-Identifier: BSD-3-Clause
// Failover groups in the simulator. See the owner_* scenarios for long runs.
#include <fstream>
#include <regex>

#include "bench/sim/truth/availability.h"
#include "lib/gossip/node/core.h"
#include "tests/sim/scenario_run.h"
#include "tests/sim/test_paths.h"

namespace
{
const uint64_t kMs = 1000000;
const std::string kNodes = "nodes 6\nstart formed\nvoters n1-n3\n";

TEST(SimOwner, InvariantDetectsSecondOwner)
{
    ScenarioRun run(kNodes + "group vip n4-n5\nrun 5s\n", 1);
    ASSERT_EQ(run.metric(SIM_METRIC_groups_at_best), 1u);
    ASSERT_EQ(run.metric(SIM_METRIC_violations), 0u);
    sim_node_stop(&run.world.nodes[3]); // the crashed owner's lease has not expired yet
    sim_fences_set_deadline(&run.world.nodes[4], 0, run.world.now_ns + kMs);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_ONE_OWNER], 1u);
}

TEST(SimOwner, InvariantDetectsRepeatedTerm)
{
    ScenarioRun run(kNodes + "group vip n4-n5\nrun 5s\n", 1);
    const sl_failover_config *config = run.world.nodes[3].engine->config.failover;
    config->set_deadline(config->context, 0, 0);
    config->set_deadline(config->context, 0, config->read_clock(config->context) + kMs);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_TERM_GROWS], 1u);
}

TEST(SimOwner, InvariantsDetectOwnerThatStopsWithoutFault)
{
    ScenarioRun run(kNodes + "group vip n4\nrun 10s\n", 1);
    ASSERT_EQ(run.metric(SIM_METRIC_violations), 0u);
    sim_fences_set_deadline(&run.world.nodes[3], 0, 0);
    sim_availability_check(&run.world);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_VIP_STEADY], 1u);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_VIP_SERVED], 0u);
    run.world.now_ns += 2300 * kMs;
    sim_availability_check(&run.world);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_VIP_SERVED], 1u);
}

TEST(SimOwner, CombinedFaultsCauseNoSecondOwner)
{
    std::ifstream file(SL_SCENARIOS "/owner_chaos.scenario");
    std::string text((std::istreambuf_iterator<char>(file)), {});
    ScenarioRun run(std::regex_replace(text, std::regex("\nrun \\w+"), "\nrun 30s"), 1);
    EXPECT_GT(run.metric(SIM_METRIC_failovers), 200u);
    EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u);
}

// The voters' last replies show that no group has an owner, and then the quorum is lost.
TEST(SimOwner, CandidateWithoutQuorumLimitsRetries)
{
    ScenarioRun run("nodes 5\nprofile wan\nstart formed\nvoters n1-n4\ngroup a*20 n1-n2\nrun 18s\n"
                    "at 1s crash n4\nat 6s unhealthy n1-n2\nat 12400ms pause n3 for 3s\nat 12400ms "
                    "healthy n2\n",
                    1);
    EXPECT_LT(run.metric(SIM_METRIC_bytes_to_down_1s), 10000u);
    EXPECT_EQ(run.metric(SIM_METRIC_failovers), 20u);
}

// Requesting all groups at once sends a burst of lease requests (ASK), which must not increase the
// retry backoff.
TEST(SimOwner, CandidateAcquiresFreeGroupsAfterShortPartition)
{
    ScenarioRun run(
        "nodes 5\nprofile wan\nstart formed\nvoters n1-n4\ngroup a*20 n1-n2\nrun 12800ms\n"
        "at 1s crash n4\nat 6s unhealthy n1-n2\nat 12400ms partition n3\nat 12400ms healthy n2\n"
        "at 12500ms heal\n",
        1);
    EXPECT_EQ(run.metric(SIM_METRIC_groups_unserved), 0u);
}

TEST(SimOwner, GroupWithoutQuorumRequirementIsAcquiredWithVotersDown)
{
    ScenarioRun run(kNodes +
                        "group vip n4-n5 any\nrun 14s\nat 5s unhealthy n4-n5\nat 6s crash n1-n3\n"
                        "at 12s healthy n5\n",
                    1);
    EXPECT_EQ(run.metric(SIM_METRIC_failovers), 1u);
}

// A lease request (ASK) is sent every quarter of the lease duration, which is less than this RTT.
TEST(SimOwner, CandidateWithHighRttAcquiresGroups)
{
    ScenarioRun run(kNodes + "rtt 400ms\ngroup a*20 n4-n5\nrun 15s\nat 10s crash n4\n", 1);
    EXPECT_EQ(run.metric(SIM_METRIC_failovers), 20u);
    EXPECT_EQ(run.metric(SIM_METRIC_groups_unserved), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_leases_expired), 0u);
}

TEST(SimOwner, FrozenClockCausesTwoOwnersForAtMostOneLeaseDuration)
{
    ScenarioRun run(kNodes + "group vip n4-n5\nrun 10s\nat 6s freeze owners for 2s\n", 1);
    EXPECT_GT(run.metric(SIM_METRIC_two_owners_max), 0u);
    EXPECT_LE(run.metric(SIM_METRIC_two_owners_max), 800 * kMs);
    EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u);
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
    EXPECT_LE(many.metric(SIM_METRIC_owner_bytes), 3250u);
    EXPECT_LE(many.metric(SIM_METRIC_owner_bytes), one.metric(SIM_METRIC_owner_bytes) * 11 / 10);
    EXPECT_EQ(many.metric(SIM_METRIC_bystander_bytes), 0u);
}

TEST(SimOwner, FailoverWorksIfVoteReplyCannotListAllOwners)
{
    std::string text = "nodes 24\nstart formed\nvoters n1-n3\nrun 9s\nat 6s crash n23\n";
    for (int i = 4; i < 24; i++)
        text += "group g" + std::to_string(i) + " n" + std::to_string(i) + ",n24\n";
    ScenarioRun run(text, 1);
    EXPECT_EQ(run.metric(SIM_METRIC_failovers), 1u);
    EXPECT_LE(run.metric(SIM_METRIC_owner_gap_max), 1050 * kMs);
    EXPECT_EQ(run.metric(SIM_METRIC_groups_unserved), 0u);
}

TEST(SimOwner, DistantThirdVoterCompletesQuorum)
{
    ScenarioRun run("nodes 3\nstart formed\nrtt n3 120ms\nvoters n1-n3\ngroup vip n1-n2\n"
                    "run 12s\nat 6s crash n1\n",
                    1);
    EXPECT_EQ(run.metric(SIM_METRIC_failovers), 1u);
    EXPECT_LE(run.metric(SIM_METRIC_owner_gap_max), 1500 * kMs);
    EXPECT_EQ(run.metric(SIM_METRIC_leases_expired), 0u);
}

// The transfers fill the link, so reports are lost now and then. That must not restart the wait.
TEST(SimOwner, SuccessorServesAfterHalfAMinuteAlthoughItsWaitIsInterrupted)
{
    std::string scenario = "nodes 2\nrtt 1ms\nsealed\nstart formed\nvoters n1-n2\n"
                           "link 60KB queue 300ms n1\nat 12s drain n1 for 200s\nrun 100s\n";
    for (unsigned i = 0; i < 16; i++)
        scenario +=
            "group g" + std::to_string(i) + " n1-n2 any table 20000 keys 31 writes of 900 bytes\n";
    ScenarioRun run(scenario, 1);
    EXPECT_EQ(run.metric(SIM_METRIC_failovers), 16u);
    EXPECT_LE(run.metric(SIM_METRIC_owner_gap_max), 35000 * kMs);
}

TEST(SimOwner, RejectsInvalidScenarioLines)
{
    const auto scenario = std::make_unique<sim_scenario>();
    char errbuf[SIM_ERRBUF_SIZE];
    for (const char *line :
         {"group vip*91 n1", "group vip* n1", "group vip n1,n1", "handover n1",
          "voters n1-n4 lease_duration 5s", "group v*90 n1\nset max_udp_payload 722"}) {
        const std::string text = kNodes + line;
        EXPECT_NE(sim_scenario_parse(scenario.get(), "s", text.c_str(), errbuf, sizeof(errbuf)), 0)
            << line;
    }
}
// With this seed, an owner crashes and restarts with another candidate's voter list before its old
// lease has expired.
TEST(SimOwner, OwnerRestartWithDifferentVoterListCausesNoSecondOwner)
{
    std::ifstream file(SL_SCENARIOS "/owner_files.scenario");
    std::string text((std::istreambuf_iterator<char>(file)), {});
    ScenarioRun run(std::regex_replace(text, std::regex("\nrun \\w+"), "\nrun 65s"), 3);
    EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u);
}

} // namespace
