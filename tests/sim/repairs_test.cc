// SPDX-License-Identifier: BSD-3-Clause
// Tests of the checks that anti-entropy sessions terminate and reduce differences between views.
#include "tests/sim/scenario_run.h"

namespace
{

// Updates are gossiped during 97% packet loss, so anti-entropy must deliver them later.
const char *const kMissed = "nodes 80\nprofile lan\nstart formed\nrun 30s\nat 1s loss 97%\n"
                            "at 2s update n1-n20\nat 3s loss 0%\n";

TEST(SimRepairs, SyncSessionsAreCheckedAndMakeViewsConverge)
{
    ScenarioRun run(kMissed, 1);
    EXPECT_GT(run.metric(SIM_METRIC_repairs_checked), 0u);
    EXPECT_GT(run.metric(SIM_METRIC_syncs_updates_received), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_views_wrong), 0u);
    EXPECT_EQ(sim_count_violations(&run.world.invariants), 0u);
}

// Fake a finished sync session between two partitioned nodes whose views still differ.
TEST(SimRepairs, DetectsIneffectiveRepair)
{
    ScenarioRun run("zone a 40\nzone b 40\nprofile lan\nstart formed\nrun 20s\nat 1s partition a\n"
                    "at 2s update n1-n20\n",
                    1);
    sim_repairs &repairs = run.world.repairs;
    ASSERT_EQ(repairs.count, 0u);
    sim_repair &repair = repairs.followed[repairs.count++];
    repair = {};
    repair.node = 0;
    repair.peer = 79;
    repair.start_count = repair.peer_start_count = 1;
    repair.began_ns = repair.ended_ns = run.world.start_ns + 5000000000;
    repair.members[repair.count++] = 2;
    sim_repairs_check_sessions(&run.world);
    EXPECT_EQ(repairs.count, 0u);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_REPAIR_SHRINKS], 1u);
}

// Only n1 can reach n50, so it forwards the conflicting gossip of both sides.
TEST(SimRepairs, PartialPartitionViolatesNoInvariant)
{
    for (uint64_t seed : {2, 3}) {
        ScenarioRun run(
            "nodes 50\nprofile lan\nstart formed\nrun 120s\nat 5s partition n50 n2-n49\n", seed);
        EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u) << seed;
        EXPECT_GT(run.metric(SIM_METRIC_repairs_checked), 0u);
    }
}

// n2 is considered dead when it is revoked, so the others reject its refutation.
TEST(SimRepairs, RejectingRevokedNodeViolatesNoInvariant)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        ScenarioRun run("nodes 4\nprofile fast\nauthority\nstart formed\nrun 22s\n"
                        "at 1s clog 4 nodes for 9s\nat 5s revoke n2\n",
                        seed);
        EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u) << seed;
    }
}

TEST(SimRepairs, FullTableOrSmallMtuViolatesNoInvariant)
{
    for (const char *narrow : {"", "at 3s mtu 600 n80 -> n1\n"}) {
        ScenarioRun run(std::string("zone a 40\nzone b 40\nprofile lan\nstart formed\nrun 20s\n"
                                    "at 1s partition a\nat 2s update n1-n20\n") +
                            narrow,
                        1);
        run.world.nodes[79].was_full = *narrow == '\0';
        sim_repair &repair = run.world.repairs.followed[run.world.repairs.count++];
        repair = {};
        repair.node = 0;
        repair.peer = 79;
        repair.start_count = repair.peer_start_count = 1;
        repair.began_ns = repair.ended_ns = run.world.start_ns + 5000000000;
        repair.members[repair.count++] = 2;
        sim_repairs_check_sessions(&run.world);
        EXPECT_EQ(run.world.repairs.count, 0u);
        EXPECT_EQ(run.world.invariants.broken[SIM_RULE_REPAIR_SHRINKS], 0u) << narrow;
    }
}

TEST(SimRepairs, EndlessSessionIsReportedOnce)
{
    ScenarioRun run("nodes 20\nprofile lan\nstart formed\nrun 5s\n", 1);
    sim_node &node = run.world.nodes[4];
    node.sync_number = 1;
    node.sync_began_ns = run.world.now_ns;
    sim_repairs_check_termination(&run.world);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_REPAIR_ENDS], 0u);
    run.world.now_ns += sim_max_sync_duration_ns(&run.world) + 1;
    sim_repairs_check_termination(&run.world);
    sim_repairs_check_termination(&run.world);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_REPAIR_ENDS], 1u);
}

} // namespace
