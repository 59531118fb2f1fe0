// SPDX-License-Identifier: BSD-3-Clause
// Reconnecting to dead members: often enough to find them again, and never all nodes at once.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "lib/wire/frame.h"
#include "tests/unit/cluster.h"

namespace
{

const int kLost = 5;

// Twenty nodes whose reconnect interval would exceed the cluster-wide rate limit.
class Reconnect : public ::testing::Test
{
  protected:
    Reconnect() : cluster("lan")
    {
        cluster.configure = [](sl_config &c) {
            c.reconnect_interval_ns = 100 * kMs;
            c.max_members = 2000;
        };
        form(cluster, 20);
        cluster.tap = [this](const ClusterPacket &p) {
            if (p.to.ip[15] == kLost && p.bytes[1] == SL_FRAME_PING)
                pings_ns.push_back(cluster.now());
            requests += p.bytes[1] == SL_FRAME_PING_REQ;
        };
    }

    void pause_until_dead()
    {
        cluster.pause(kLost);
        ASSERT_TRUE(
            cluster.run_until([this] { return all_peers_see(cluster, "n5", SL_DEAD); }, 20 * kS));
        dead_ns = cluster.now();
        pings_ns.clear();
        requests = 0;
    }

    size_t peak_pings_per_second() const
    {
        size_t peak = 0;
        for (size_t i = 0; i < pings_ns.size(); i++) {
            auto end = std::upper_bound(pings_ns.begin(), pings_ns.end(), pings_ns[i] + kS);
            peak = std::max(peak, (size_t)(end - pings_ns.begin()) - i);
        }
        return peak;
    }

    Cluster cluster;
    std::vector<uint64_t> pings_ns;
    uint64_t dead_ns = 0;
    size_t requests = 0;
};

TEST_F(Reconnect, ClusterPingsDeadMemberEightTimesPerSecond)
{
    pause_until_dead();
    cluster.run(60 * kS);
    EXPECT_GT(pings_ns.size(), 60u * 6);
    EXPECT_LT(pings_ns.size(), 60u * 10);
}

TEST_F(Reconnect, AttemptsAreStaggeredAcrossNodes)
{
    pause_until_dead();
    cluster.run(60 * kS);
    EXPECT_LE(peak_pings_per_second(), 32u) << "with the last probes that are under way";
}

TEST_F(Reconnect, UsesNoHelpers)
{
    pause_until_dead();
    cluster.run(2 * kS); // until the last probes of others are over
    requests = 0;
    cluster.run(20 * kS);
    EXPECT_EQ(requests, 0u);
}

TEST_F(Reconnect, RecoveredMemberIsFoundQuickly)
{
    pause_until_dead();
    cluster.run(10 * kS);
    cluster.resume(kLost);
    EXPECT_TRUE(cluster.run_until([this] { return cluster.converged(); }, 2 * kS));
}

// The cursor finds the one dead member among many free slots within an interval.
TEST(ReconnectSmallCluster, PingsDeadMemberWithinOneInterval)
{
    Cluster cluster("lan");
    form(cluster, 3);
    cluster.kill(3);
    ASSERT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n3", SL_DEAD); }, 20 * kS));
    bool tried = false;
    cluster.tap = [&](const ClusterPacket &p) { tried |= p.to.ip[15] == 3; };
    EXPECT_TRUE(cluster.run_until([&] { return tried; }, 6 * kS));
}

// One node is partitioned while a member leaves or is removed. The rumor has expired by the time
// the partition heals.
class MissedDeparture : public ::testing::Test
{
  protected:
    MissedDeparture() : cluster("lan")
    {
        form(cluster, 6);
        cluster.reachable = [this](int from, int to) {
            return !partitioned || (from == kAway) == (to == kAway);
        };
        partitioned = true;
    }
    // Runs until all rumors have expired, then heals the partition.
    void settle()
    {
        cluster.run(60 * kS);
        EXPECT_EQ(cluster.node(kAway).status_of("n5"), SL_DEAD);
        partitioned = false;
    }

    static constexpr int kAway = 3;
    Cluster cluster;
    bool partitioned = false;
};

TEST_F(MissedDeparture, RemovalIsLearnedAfterHeal)
{
    cluster.kill(5);
    cluster.run(20 * kS);
    ASSERT_EQ(sl_engine_remove_member(cluster.node(1).engine, cluster.now(), "n5", 2), 0);
    cluster.node(1).step(nullptr);
    settle();
    EXPECT_TRUE(
        cluster.run_until([this] { return cluster.node(kAway).is_removed("n5"); }, 30 * kS));
}

TEST_F(MissedDeparture, LeaveIsLearnedAfterHeal)
{
    ASSERT_EQ(sl_engine_leave(cluster.node(5).engine, cluster.now()), 0);
    cluster.node(5).step(nullptr);
    cluster.run(3 * kS);
    cluster.kill(5);
    settle();
    EXPECT_TRUE(cluster.run_until([this] { return cluster.node(kAway).status_of("n5") == SL_LEFT; },
                                  30 * kS));
    EXPECT_FALSE(cluster.node(kAway).is_removed("n5"));
}

TEST_F(MissedDeparture, ConvergedClusterSendsNoSyncRequestsAboutLiveMembers)
{
    settle();
    ASSERT_TRUE(cluster.run_until([this] { return cluster.converged(); }, 60 * kS));
    cluster.run(5 * kS);
    size_t queries = 0;
    /* Ignore requests for the sender's own ID, which are periodic name conflict checks. */
    cluster.tap = [&](const ClusterPacket &p) {
        queries +=
            p.bytes[1] == SL_FRAME_SYNC_REQUEST &&
            memcmp(&p.bytes[SL_HEADER_SENDER_AT], &p.bytes[SL_HEADER_BYTES], sizeof(uint64_t)) != 0;
    };
    cluster.run(60 * kS);
    EXPECT_EQ(queries, 0u);
}

TEST(NewSeed, IsContactedAtOnceByMemberOfLargeCluster)
{
    Cluster cluster("lan");
    // With this interval, a node tries its seeds in only one of 25 rounds.
    cluster.configure = [](sl_config &c) { c.reconnect_interval_ns = 100 * kMs; };
    form(cluster, 21);
    for (int member = 2; member <= 5; member++) {
        const int seed = 100 + member;
        cluster.start(seed, {seed});
        const sl_endpoint address = Cluster::address_of(seed);
        ASSERT_EQ(sl_engine_join(cluster.node(member).engine, cluster.now(), &address, 1), 0);
        cluster.node(member).step(nullptr);
        EXPECT_TRUE(
            cluster.run_until([&] { return cluster.node(seed).live_count() > 1; }, 300 * kMs));
    }
}

} // namespace
