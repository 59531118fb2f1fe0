/* SPDX-License-Identifier: BSD-3-Clause */
// Tests of dual-plane networks in a small cluster. The plane_* scenarios cover larger ones.
#include "lib/host/planes.h"
#include "tests/sim/scenario_run.h"

namespace
{
const std::string kFastCluster = "nodes 20\nprofile fast\nplanes all\nstart formed\n";
constexpr uint64_t MS = 1000000;

TEST(SimPlanes, PlaneFailureRaisesOneEventPerNodeAndNoSuspicion)
{
    for (const char *plane : {"a", "b"}) {
        ScenarioRun run(kFastCluster + "loss 1%\nrun 8s\nat 1s block " + plane +
                            "\nat 3s unblock " + plane + "\n",
                        1);
        EXPECT_EQ(run.metric(SIM_METRIC_suspicions), 0u);
        EXPECT_EQ(run.metric(SIM_METRIC_planes_down), 20u);
        EXPECT_EQ(run.metric(SIM_METRIC_planes_up), 20u);
        EXPECT_EQ(run.metric(SIM_METRIC_paths_down), 0u);
        EXPECT_LE(run.metric(SIM_METRIC_plane_down_max), 150 * MS);
    }
}

TEST(SimPlanes, NodeWithTxFailureReportsPlaneDownAndPeersReportPathDown)
{
    ScenarioRun run(kFastCluster + "loss 1%\nrun 12s\nat 1s block a n7 -> all\n", 1);
    EXPECT_EQ(run.metric(SIM_METRIC_suspicions), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_planes_down), 1u);
    EXPECT_EQ(run.metric(SIM_METRIC_paths_down), 19u);
}

TEST(SimPlanes, RandomLossBringsNoPlaneOrPathDown)
{
    ScenarioRun run(kFastCluster + "loss 5%\nrun 10s\n", 1);
    EXPECT_EQ(run.metric(SIM_METRIC_planes_false_down), 0u);
}

TEST(SimPlanes, FastProbeSwitchesPlaneWithin60ms)
{
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        ScenarioRun run("nodes 20\nplanes all\nstart formed\nset bandwidth_limit 20MB\nset "
                        "join_bandwidth_limit 20MB\n"
                        "fastprobe n1 n2 every 10ms x3\nrun 1060ms\nat 1s block " +
                            std::string(sl_plane_name(plane)) + " n1 n2\n",
                        1);
        const sl_engine *n1 = run.world.nodes[0].engine;
        const uint64_t n2 = run.world.directory.entries[1].id;
        EXPECT_EQ(sl_engine_member_endpoint_by_id(n1, n2).plane, plane ^ 1);
        EXPECT_LE(run.metric(SIM_METRIC_pair_moved), 60 * MS);
        EXPECT_EQ(sl_engine_stats(n1)->fastprobe_failures, 0u);
    }
}

// A probe cycle over 19 members takes 380 ms, and a member may be first in one cycle and last in
// the next.
TEST(SimPlanes, NodePairSwitchesPlaneWithinTwoProbeCycles)
{
    uint64_t longest_ns = 0;
    for (const char *plane : {"a", "b"}) {
        ScenarioRun run(kFastCluster + "run 3s\nat 1s block " + plane + " n1 n2\n", 1);
        longest_ns = std::max(longest_ns, run.metric(SIM_METRIC_pair_moved));
    }
    EXPECT_GT(longest_ns, 0u);
    EXPECT_LE(longest_ns, 800 * MS);
}

TEST(SimPlanes, JoinRestartAndMoveWorkOnSecondPlaneOnly)
{
    ScenarioRun run(
        "nodes 20\nplanes all\nstart formed n1-n15\nrun 20s\nblock a\nat 1s join n16-n20\n"
        "at 4s move n8\nat 4s crash n7-n8\nat 8s restart n7-n8\n",
        1);
    EXPECT_LE(run.metric(SIM_METRIC_join_max), 500 * MS);
    EXPECT_EQ(run.metric(SIM_METRIC_views_wrong) + run.metric(SIM_METRIC_false_dead), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_nodes_up), 20u);
}

TEST(SimPlanes, OwnerKeepsLeaseWhenEitherPlaneFails)
{
    ScenarioRun run(
        "nodes 20\nplanes all\nstart formed\nvoters n1-n3 lease_duration 100ms\ngroup vip "
        "n4,n5\nrun 12s\n"
        "at 5s block a\nat 8s unblock a\nat 8s block b\n",
        1);
    EXPECT_EQ(run.metric(SIM_METRIC_leases_expired) + run.metric(SIM_METRIC_failovers), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_groups_at_best), 1u);
}

TEST(SimPlanes, VipMovesOnlyIfOwnerAloneLosesItsPlane)
{
    const std::pair<std::string, uint64_t> cases[] = {{"block b n4", 1},
                                                      {"unplug b n4", 1},
                                                      {"block a n4", 0},
                                                      {"block b n5", 0},
                                                      {"block b", 0}};
    for (const auto &[fault, failovers] : cases) {
        ScenarioRun run("nodes 6\nplanes all\nstart formed\nvoters n1-n3\ngroup vip n4,n5 plane_b\n"
                        "run 25s\nat 8s " +
                            fault + "\nat 15s unblock b\n",
                        1);
        EXPECT_EQ(run.metric(SIM_METRIC_failovers), failovers) << fault;
        EXPECT_EQ(run.metric(SIM_METRIC_groups_unserved), 0u) << fault;
    }
}

// If all retries used the same source port, 1/8 of the probes would need an indirect probe, instead
// of 1/64.
TEST(SimPlanes, RetriesAvoidBrokenEcmpLink)
{
    ScenarioRun run("nodes 50\necmp ports\nstart formed\nrun 10s\nflows 6.25%\n", 1);
    EXPECT_LT(run.metric(SIM_METRIC_probes_indirect), run.metric(SIM_METRIC_probes) / 32);
    EXPECT_GT(run.metric(SIM_METRIC_frames_lost), run.metric(SIM_METRIC_frames_sent) / 32);
}
} // namespace
