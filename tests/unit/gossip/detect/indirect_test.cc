// SPDX-License-Identifier: BSD-3-Clause
// Live members that this node can reach only through helpers.
#include "tests/unit/gossip/detect/probe_fixture.h"

namespace
{
bool IsIndirect(Cluster &cluster, int from, const std::string &to)
{
    ClusterNode &node = cluster.node(from);
    return sl_indirect_is_only_path(node.engine, node.id_of(to));
}
} // namespace

TEST(IndirectPaths, OneWayFailureIsDetectedWithoutSuspicion)
{
    Cluster cluster("fast");
    form(cluster, 5);
    cluster.reachable = [](int from, int to) { return !(from == 2 && to == 1); };
    EXPECT_TRUE(cluster.run_until([&] { return IsIndirect(cluster, 1, "n2"); }, 2 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return IsIndirect(cluster, 2, "n1"); }, 2 * kS))
        << "n1 receives its PINGs, but no answer comes back by itself";
    cluster.run(5 * kS);
    EXPECT_TRUE(IsIndirect(cluster, 1, "n2"));
    EXPECT_FALSE(IsIndirect(cluster, 1, "n3"));
    EXPECT_FALSE(IsIndirect(cluster, 3, "n2"));
    EXPECT_EQ(cluster.node(1).stats().indirect_members, 1u);
    const sl_engine *engine = cluster.node(1).engine;
    EXPECT_FALSE(sl_engine_member_is_up(engine, cluster.node(1).id_of("n2"))) << "for traffic";
    EXPECT_TRUE(sl_engine_member_is_up(engine, cluster.node(1).id_of("n3")));
    EXPECT_TRUE(cluster.converged()) << "nobody is suspected";

    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(cluster.run_until(
        [&] { return !IsIndirect(cluster, 1, "n2") && !IsIndirect(cluster, 2, "n1"); }, 2 * kS));
    EXPECT_EQ(cluster.node(1).stats().indirect_members, 0u);
}

// Routine probes reach each member only once in 5 s here.
TEST(IndirectPaths, MembersAreUpSoonAfterTheirPathsAreRepaired)
{
    Cluster cluster;
    form(cluster, 26);
    cluster.run(10 * kS); // until all addresses are validated
    ClusterNode &node = cluster.node(1);
    const auto count_up = [&] {
        int count = 0;
        for (const char *name : {"n2", "n3", "n4", "n5"})
            count += sl_engine_member_is_up(node.engine, node.id_of(name));
        return count;
    };
    cluster.reachable = [](int from, int to) { return from != 1 || to > 5; };
    ASSERT_TRUE(cluster.run_until([&] { return count_up() == 0; }, 40 * kS));
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(cluster.run_until([&] { return count_up() == 4; }, 2 * kS));
}

class IndirectProbes : public ProbeFixture
{
  protected:
    // Runs a probe of m that succeeds only through a helper.
    void ProbeByHelper()
    {
        m.received.clear();
        helpers[0].received.clear();
        Probe();
        ASSERT_TRUE(cluster.run_until([&] { return PingReqCount(helpers[0]) == 1; }, 2 * kS));
        helpers[0].probe_frame(node(), SL_FRAME_ACK, FirstPingNumber(), Body());
    }

    void ProbeDirectly()
    {
        cluster.run(kS);
        m.acks = true;
        Probe();
        cluster.run(100 * kMs);
        m.acks = false;
    }
};

TEST_F(IndirectProbes, MemberIsMarkedIndirectAfterTwoProbesSucceedOnlyViaHelpers)
{
    Start();
    m.acks = true; // an address that never replies is rate-limited
    Probe();
    cluster.run(kS);
    m.acks = false;
    ProbeByHelper();
    EXPECT_FALSE(IsIndirect(cluster, 1, "m"));
    ProbeByHelper();
    EXPECT_TRUE(IsIndirect(cluster, 1, "m"));
    EXPECT_EQ(node().stats().indirect_members, 1u);
    m.acks = true;
    Probe();
    EXPECT_TRUE(cluster.run_until([&] { return !IsIndirect(cluster, 1, "m"); }, kS));
}

TEST_F(IndirectProbes, UnvalidatedMemberIsProbedAgainOnceRateLimitAllows)
{
    StartUnvalidated();
    ProbeByHelper();
    m.received.clear();
    for (int second = 0; second <= 4; second++) { // retries back off: 0, 1, 2 and 4 s
        EXPECT_EQ(FirstPingNumber(), 0u);
        node().step(nullptr);
        sl_indirect_reprobe(&engine());
        node().step(nullptr);
        cluster.run(kS);
    }
    EXPECT_NE(FirstPingNumber(), 0u);
}

TEST_F(IndirectProbes, SingleProbeViaHelperDoesNotMarkMemberIndirect)
{
    Start();
    ProbeDirectly();
    sl_round_trip_update_loss(sl_probe_zone_rtt_estimator(&engine(), SlotOf("m")), 5, 0);
    ProbeByHelper();
    EXPECT_GT(m.received.size(), 3u);
    EXPECT_FALSE(IsIndirect(cluster, 1, "m"));
}

TEST_F(IndirectProbes, DirectPathRetestsAreRateLimited)
{
    Start();
    ProbeDirectly();
    ProbeByHelper();
    m.received.clear();
    helpers[0].received.clear();
    sl_indirect_reprobe(&engine());
    node().step(nullptr); // schedules the probe's timer
    ASSERT_TRUE(cluster.run_until([&] { return PingReqCount(helpers[0]) == 1; }, kS));
    helpers[0].probe_frame(node(), SL_FRAME_ACK, FirstPingNumber(), Body());
    ASSERT_TRUE(IsIndirect(cluster, 1, "m"));
    const uint64_t probes = node().stats().probes;
    sl_indirect_reprobe(&engine());
    EXPECT_EQ(node().stats().probes, probes);
}

TEST_F(IndirectProbes, DirectPathRetestUsesOnePingAndNoHelpers)
{
    Start();
    ProbeDirectly();
    ProbeByHelper();
    ProbeByHelper();
    m.received.clear();
    helpers[0].received.clear();
    sl_indirect_reprobe(&engine());
    node().step(nullptr);
    cluster.run(2 * kS);
    EXPECT_EQ(m.received.size(), 1u);
    EXPECT_EQ(PingReqCount(helpers[0]), 0u);
    EXPECT_FALSE(Suspected());
    EXPECT_TRUE(IsIndirect(cluster, 1, "m"));
}

TEST_F(IndirectProbes, UnansweredPingsCountAsLossOnlyOnceDirectPathIsKnownToWork)
{
    Start();
    ProbeDirectly();
    ProbeByHelper();
    EXPECT_EQ(sl_probe_zone_rtt_estimator(&engine(), SlotOf("m"))->lost, 0u)
        << "the path may be down";
    ProbeDirectly();
    EXPECT_EQ(node().stats().path_loss_permille, 90u) << "each of three tries weighs 1/32";
}

TEST_F(IndirectProbes, PingsOnBrokenPathDoNotCountAsPacketLoss)
{
    Start();
    ProbeDirectly();
    ProbeByHelper();
    ProbeByHelper();
    ProbeDirectly();
    EXPECT_EQ(sl_probe_zone_rtt_estimator(&engine(), SlotOf("m"))->lost, 0u);
}

TEST(IndirectPaths, DeadMemberIsNoLongerListedAsIndirectlyReachable)
{
    Cluster cluster("fast");
    form(cluster, 5);
    cluster.reachable = [](int from, int to) { return !(from == 2 && to == 1); };
    ASSERT_TRUE(cluster.run_until([&] { return IsIndirect(cluster, 1, "n2"); }, 2 * kS));
    cluster.kill(2);
    EXPECT_TRUE(
        cluster.run_until([&] { return cluster.node(1).stats().indirect_members == 0; }, 5 * kS));
    EXPECT_FALSE(IsIndirect(cluster, 1, "n2"));
}

// A full probe cycle takes 80 s in this cluster, so the retest interval grows to 5 s.
TEST(IndirectPaths, RetestIntervalBacksOff)
{
    Cluster cluster;
    cluster.configure = [](sl_config &c) { c.probe_period_ns = 2 * kS; };
    form(cluster, 41);
    cluster.reachable = [](int from, int to) { return !(from == 2 && to == 1); };
    const sl_indirect &entry = cluster.node(1).engine->detect->indirect[0];
    const auto next_wait_ns = [&] {
        const uint64_t before_ns = entry.due_ns;
        EXPECT_TRUE(cluster.run_until([&] { return entry.due_ns != before_ns; }, 20 * kS));
        return entry.due_ns - cluster.now();
    };
    ASSERT_TRUE(cluster.run_until([&] { return entry.id != 0; }, 200 * kS));
    EXPECT_LT(next_wait_ns(), 4 * kS);
    cluster.run(30 * kS);
    EXPECT_NEAR((double)next_wait_ns(), 5e9, 1e8);
}
