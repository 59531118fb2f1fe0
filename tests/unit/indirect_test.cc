// SPDX-License-Identifier: BSD-3-Clause
// Members that live, but whose answers reach this node only through helpers.
#include "probe_fixture.h"

namespace
{
bool NeedsDetour(Cluster &cluster, int from, const std::string &to)
{
    ClusterNode &node = cluster.node(from);
    return sl_indirect_is_needed(node.engine, node.id_of(to));
}
} // namespace

TEST(Detours, AMemberWhosePathIsCutOneWayIsKnownHereAndAccusedNowhere)
{
    Cluster cluster("edge");
    form(cluster, 5);
    cluster.reachable = [](int from, int to) { return !(from == 2 && to == 1); };
    EXPECT_TRUE(cluster.run_until([&] { return NeedsDetour(cluster, 1, "n2"); }, 2 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return NeedsDetour(cluster, 2, "n1"); }, 2 * kS))
        << "n1 receives its PINGs, but no answer comes back by itself";
    cluster.run(5 * kS);
    EXPECT_TRUE(NeedsDetour(cluster, 1, "n2"));
    EXPECT_FALSE(NeedsDetour(cluster, 1, "n3"));
    EXPECT_FALSE(NeedsDetour(cluster, 3, "n2"));
    EXPECT_EQ(cluster.node(1).stats().detours, 1u);
    const sl_engine *engine = cluster.node(1).engine;
    EXPECT_FALSE(sl_engine_member_is_up(engine, cluster.node(1).id_of("n2"))) << "for traffic";
    EXPECT_TRUE(sl_engine_member_is_up(engine, cluster.node(1).id_of("n3")));
    EXPECT_TRUE(cluster.converged()) << "nobody is suspected";

    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(cluster.run_until(
        [&] { return !NeedsDetour(cluster, 1, "n2") && !NeedsDetour(cluster, 2, "n1"); }, 2 * kS));
    EXPECT_EQ(cluster.node(1).stats().detours, 0u);
}

using DetourProbes = ProbeFixture;

TEST_F(DetourProbes, OneProbeThatAHelperSavedMayBeChance)
{
    Start();
    m.answers = true; // else its address would get little
    Probe();
    cluster.run(kS);
    m.answers = false;
    auto saved = [&] {
        m.received.clear();
        helpers[0].received.clear();
        Probe();
        ASSERT_TRUE(cluster.run_until([&] { return Asked(helpers[0]) == 1; }, 2 * kS));
        helpers[0].probe_frame(node(), SL_FRAME_ACK, NumberOfPing(), Body());
    };
    saved();
    EXPECT_FALSE(NeedsDetour(cluster, 1, "m"));
    saved();
    EXPECT_TRUE(NeedsDetour(cluster, 1, "m"));
    EXPECT_EQ(node().stats().detours, 1u);
    m.answers = true;
    Probe();
    EXPECT_TRUE(cluster.run_until([&] { return !NeedsDetour(cluster, 1, "m"); }, kS));
}

TEST(Detours, AMemberThatDiedLeavesNoDetour)
{
    Cluster edge("edge");
    form(edge, 5);
    edge.reachable = [](int from, int to) { return !(from == 2 && to == 1); };
    ASSERT_TRUE(edge.run_until([&] { return NeedsDetour(edge, 1, "n2"); }, 2 * kS));
    edge.kill(2);
    EXPECT_TRUE(edge.run_until([&] { return edge.node(1).stats().detours == 0; }, 5 * kS));
    EXPECT_FALSE(NeedsDetour(edge, 1, "n2"));
}
