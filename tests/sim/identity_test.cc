// SPDX-License-Identifier: BSD-3-Clause
// Members that change their address or zone, and two nodes that claim the same name.
#include <gtest/gtest.h>

#include "bench/sim/network/node_host.h"
#include "tests/sim/scenario_run.h"

namespace
{

const char *const kZones = "zone a 10\nzone b 10\nstart formed\nrun 30s\n";

sl_identity identity_in_view(const ScenarioRun &run, uint32_t viewer, uint32_t member)
{
    const sl_view *view = sl_engine_view(run.world.nodes[viewer].engine);
    uint64_t word;
    uint32_t slot = sl_view_find(view, run.world.directory.entries[member].id, &word);
    return sl_cold_identity(sl_view_cold_record(view, slot));
}

TEST(SimIdentity, RestartedMemberIsFoundAtNewAddress)
{
    ScenarioRun run(std::string(kZones) + "at 5s crash n7\nat 6s move n7\nat 12s restart n7\n"
                                          "expect joined n7 within 5s\n"
                                          "expect views equal at 100% within 5s\n"
                                          "expect false_dead == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    sl_endpoint old = sim_make_endpoint(6, 0), now = sim_node_endpoint(&run.world.nodes[6]);
    EXPECT_FALSE(sl_endpoint_equal(&old, &now));
    EXPECT_EQ(sim_find_node_by_address(&run.world, &now), 6u);
    EXPECT_EQ(sim_find_node_by_address(&run.world, &old), SIM_NODE_NONE);
    for (uint32_t viewer = 0; viewer < 20; viewer++) {
        sl_endpoint known = identity_in_view(run, viewer, 6).v4;
        EXPECT_TRUE(sl_endpoint_equal(&known, &now)) << viewer;
    }
}

TEST(SimIdentity, ZoneChangeRequiresRestart)
{
    ScenarioRun run(std::string(kZones) + "at 2s move n7 to zone b\nat 2s move n8 to zone b\n"
                                          "at 5s crash n7\nat 12s restart n7\n"
                                          "expect views equal at 100% within 5s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    for (uint32_t viewer = 0; viewer < 20; viewer++) {
        sl_identity moved = identity_in_view(run, viewer, 6),
                    stayed = identity_in_view(run, viewer, 7);
        EXPECT_EQ(std::string(moved.zone, moved.zone_bytes), "b") << viewer;
        EXPECT_EQ(std::string(stayed.zone, stayed.zone_bytes), "a") << viewer;
    }
}

const char *const kDuplicateName = "nodes 20\nname n20 as n3\n";

// Expect the running nodes among n1 to n19 to list `member` with the address of `node`.
void expect_member_address(const ScenarioRun &run, uint32_t member, uint32_t node)
{
    sl_endpoint there = sim_node_endpoint(&run.world.nodes[node]);
    for (uint32_t viewer = 0; viewer < 19; viewer++) {
        if (run.world.nodes[viewer].state == SIM_NODE_DOWN)
            continue;
        sl_endpoint known = identity_in_view(run, viewer, member).v4;
        EXPECT_TRUE(sl_endpoint_equal(&known, &there)) << viewer;
    }
}

TEST(SimIdentity, NewNodeLosesNameConflict)
{
    ScenarioRun run(std::string(kDuplicateName) + "start formed n1-n19\nrun 3m\nat 5s join n20\n"
                                                  "expect nodes_up == 20 at 6s\n"
                                                  "expect views_wrong == 20 at 6s\n"
                                                  "expect nodes_up == 19 at 15s\n"
                                                  "expect views equal at 100% within 10s\n"
                                                  "expect changes of n3 == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.world.nodes[19].state, SIM_NODE_DOWN);
    expect_member_address(run, 2, 2);
}

TEST(SimIdentity, ReplacedNodeLosesNameConflictOnReturn)
{
    ScenarioRun run(std::string(kDuplicateName) +
                        "start formed n1-n19\nrun 5m\nat 5s crash n3\n"
                        "at 20s join n20\nat 40s restart n3\nat 200s update n20\n"
                        "expect dead n3 at 100% within 3s\n"
                        "expect joined n20 within 3s\n"
                        "expect nodes_up == 20 at 41s\n"
                        "expect nodes_up == 19 at 50s\n"
                        "expect disseminated n20 at 100% within 2s\n"
                        "expect views equal at 100% within 2s\n"
                        "expect dead_seen of n20 by n1 == 1\n"
                        "expect false_dead == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.world.nodes[2].state, SIM_NODE_DOWN);
    expect_member_address(run, 2, 19);
}

// The original node must override the records of its duplicate, which some members have already
// accepted.
TEST(SimIdentity, NameConflictIsResolvedAfterPartitionHeals)
{
    ScenarioRun run(
        "zone a 10\nzone b 10\nname n20 as n3\nseeds n1,n11\nstart formed n1-n19\nrun 5m\n"
        "at 5s partition a b\nat 30s join n20\nat 60s heal\n"
        "expect nodes_up == 20 at 61s\nexpect nodes_up == 19 at 75s\n"
        "expect views equal at 100% within 10s\nexpect changes of n3 <= 2\n"
        "expect false_dead == 0\n",
        1);
    EXPECT_TRUE(run.meets_expectations());
    expect_member_address(run, 2, 2);
}

// Both nodes start with the same generation.
TEST(SimIdentity, SimultaneousNameConflictLeavesOneNode)
{
    ScenarioRun run(std::string(kDuplicateName) +
                        "start formed all but n3,n20\nrun 4m\nat 5s join n3,n20\n"
                        "expect nodes_up == 20 at 6s\n"
                        "expect nodes_up == 19 at 20s\n"
                        "expect views equal at 100% within 15s\n"
                        "expect false_dead == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
}

// Packet loss prolongs the name conflict, during which anti-entropy cannot make the views equal.
TEST(SimIdentity, NameConflictDoesNotViolateRepairInvariant)
{
    ScenarioRun run("zone a 30\nzone b 30\nname n60 as n3\nname n59 as n4\nname n58 as n5\n"
                    "seeds n1,n31\nstart formed n1-n57\nloss 15%\nrun 80s\nat 5s partition a b\n"
                    "at 30s join n58-n60\nat 60s heal\n",
                    4);
    EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u);
}

TEST(SimIdentity, MemberStaysAliveWhenDuplicateCrashes)
{
    ScenarioRun run(std::string(kDuplicateName) +
                        "start formed n1-n19\nrun 30s\nat 5s join n20\n"
                        "at 6s crash n20\nexpect dead crashed at 100% within 0s\n"
                        "expect dead_seen == 0\n"
                        "expect views equal at 100% within 1s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.world.nodes[2].state, SIM_NODE_UP);
}

TEST(SimIdentity, TrafficToCrashedNodesCanBeCheckedMidRun)
{
    ScenarioRun run(std::string(kZones) + "at 5s crash n7\n"
                                          "expect bytes_to_down_1s == 0KB at 4s\n"
                                          "expect bytes_to_down_1s >= 1KB at 20s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
}

} // namespace
