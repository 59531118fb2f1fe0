// SPDX-License-Identifier: BSD-3-Clause
// Repair sessions must end, and leave fewer differences.
#include "tests/sim/scenario_run.h"

namespace
{

// Updates that were pushed while frames were lost must be repaired.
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

// Two views differ in a member that is in no record sent; the session is marked as ended at once.
TEST(SimRepairs, DetectsIneffectiveRepair)
{
    ScenarioRun run("zone a 40\nzone b 40\nprofile lan\nstart formed\nrun 20s\nat 1s cut a\n"
                    "at 2s update n1-n20\n",
                    1);
    sim_repairs &repairs = run.world.repairs;
    ASSERT_EQ(repairs.count, 0u);
    sim_repair &r = repairs.followed[repairs.count++];
    r = {};
    r.node = 0;
    r.peer = 79;
    r.start_count = r.peer_start_count = 1;
    r.began_ns = r.ended_ns = run.world.start_ns + 5000000000;
    r.members[r.count++] = 2;
    sim_repairs_run(&run.world);
    EXPECT_EQ(repairs.count, 0u);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_REPAIR_SHRINKS], 1u);
}

// Only n1 reaches n50, and it relays to each side what the other side claims.
TEST(SimRepairs, PartialPartitionViolatesNoInvariant)
{
    for (uint64_t seed : {2, 3}) {
        ScenarioRun run("nodes 50\nprofile lan\nstart formed\nrun 120s\nat 5s cut n50 n2-n49\n",
                        seed);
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
                                    "at 1s cut a\nat 2s update n1-n20\n") +
                            narrow,
                        1);
        run.world.nodes[79].was_full = *narrow == '\0';
        sim_repair &r = run.world.repairs.followed[run.world.repairs.count++];
        r = {};
        r.node = 0;
        r.peer = 79;
        r.start_count = r.peer_start_count = 1;
        r.began_ns = r.ended_ns = run.world.start_ns + 5000000000;
        r.members[r.count++] = 2;
        sim_repairs_run(&run.world);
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
    run.world.now_ns += sim_repair_bound_ns(&run.world) + 1;
    sim_repairs_check_termination(&run.world);
    sim_repairs_check_termination(&run.world);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_REPAIR_ENDS], 1u);
}

} // namespace
