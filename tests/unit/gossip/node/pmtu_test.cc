// SPDX-License-Identifier: BSD-3-Clause
// PMTU black holes are detected, reported and worked around separately for each zone.
#include <algorithm>

#include "tests/unit/gossip/detect/probe_fixture.h"

namespace
{

constexpr uint32_t MIN_BYTES = SL_FRAME_BYTES_MIN, MAX_BYTES = SL_FRAME_BYTES;

class Pmtu : public ProbeFixture
{
  protected:
    void SetUp() override
    {
        Start();
    }

    uint32_t Bytes(uint32_t zone = 0)
    {
        return sl_pmtu_bytes(&engine(), zone);
    }
    void LoseLargeFrames(int times, uint32_t zone = 0)
    {
        for (int i = 0; i < times; i++)
            sl_pmtu_record_large_loss(&engine(), zone);
        // Confirm the black hole, if this has caused a fallback.
        sl_pmtu_verify_path(&engine(), zone);
        for (int i = 0; i < 16; i++)
            sl_pmtu_confirm_black_hole(&engine(), zone, MAX_BYTES);
    }
    // Tests the next length on a path of `mtu` bytes, and returns that length.
    uint32_t Search(uint32_t mtu)
    {
        uint32_t bytes = 0;
        for (int i = 0; i < 3 && bytes == 0; i++) {
            cluster.run(5 * kS);
            bytes = sl_pmtu_test_bytes(&engine(), 0);
        }
        sl_pmtu_record_test_result(&engine(), 0, bytes, bytes <= mtu);
        return bytes;
    }
};

TEST_F(Pmtu, ConfirmedBlackHoleLimitsFramesAndIsReportedOnce)
{
    LoseLargeFrames(3);
    EXPECT_EQ(Bytes(), MAX_BYTES);
    LoseLargeFrames(1);
    EXPECT_EQ(Bytes(), MIN_BYTES);
    EXPECT_EQ(engine().fast.pmtu_bytes[0], MIN_BYTES);
    EXPECT_EQ(engine().fast.pmtu_bytes_min, MIN_BYTES);
    LoseLargeFrames(10);
    EXPECT_EQ(node().count_events(SL_EVENT_PMTU_REDUCED), 1u);
    EXPECT_EQ(node().stats().pmtu_black_holes, 1u);
}

TEST_F(Pmtu, DeliveredLargeFrameResetsLossCount)
{
    LoseLargeFrames(3);
    sl_pmtu_record_delivery(&engine(), 0, MAX_BYTES);
    LoseLargeFrames(3);
    EXPECT_EQ(Bytes(), MAX_BYTES);
}

TEST_F(Pmtu, DeliveredSmallFrameDoesNotResetLossCount)
{
    LoseLargeFrames(3);
    sl_pmtu_record_delivery(&engine(), 0, MAX_BYTES / 2);
    LoseLargeFrames(1);
    EXPECT_EQ(Bytes(), MIN_BYTES);
}

TEST_F(Pmtu, SuspectedBlackHoleIsTestedByNextPing)
{
    sl_pmtu_request_test(&engine(), 0);
    EXPECT_EQ(sl_pmtu_test_bytes(&engine(), 0), MAX_BYTES);
    m.acks = true;
    Probe();
    cluster.run(10 * kMs);
    sl_pmtu_request_test(&engine(), 0);
    EXPECT_EQ(sl_pmtu_test_bytes(&engine(), 0), 0u) << "PMTU tests are rate-limited";
    EXPECT_EQ(Bytes(), MAX_BYTES);
}

TEST_F(Pmtu, IsTrackedPerZone)
{
    LoseLargeFrames(3, 1);
    LoseLargeFrames(4, 2);
    sl_pmtu_record_delivery(&engine(), 2, MAX_BYTES);
    EXPECT_EQ(Bytes(0), MAX_BYTES);
    EXPECT_EQ(Bytes(1), MAX_BYTES);
    EXPECT_EQ(Bytes(2), MIN_BYTES);
    EXPECT_EQ(engine().fast.pmtu_bytes[1], MAX_BYTES);
    EXPECT_EQ(engine().fast.pmtu_bytes[2], MIN_BYTES);
    EXPECT_EQ(sl_pmtu_min_bytes(&engine()), MIN_BYTES);
    EXPECT_EQ(node().stats().pmtu_bytes, MIN_BYTES);
    sl_pmtu_record_test_result(&engine(), 2, MAX_BYTES, true);
    EXPECT_EQ(sl_pmtu_min_bytes(&engine()), MAX_BYTES);
    EXPECT_EQ(node().count_events(SL_EVENT_PMTU_RESTORED), 1u);
}

TEST_F(Pmtu, BinarySearchFindsLimit)
{
    EXPECT_EQ(sl_pmtu_test_bytes(&engine(), 0), 0u) << "nothing to find out";
    LoseLargeFrames(4);
    EXPECT_EQ(sl_pmtu_test_bytes(&engine(), 0), 0u) << "not at once";
    EXPECT_EQ(Search(1000), (MIN_BYTES + MAX_BYTES) / 2);
    uint32_t next = sl_pmtu_test_bytes(&engine(), 0);
    EXPECT_GT(next, 1000u) << "at once, because that one passed";
    sl_pmtu_record_test_result(&engine(), 0, next, false);
    EXPECT_EQ(sl_pmtu_test_bytes(&engine(), 0), 0u) << "not at once after a loss";
    for (int i = 0; i < 3; i++)
        Search(1000);
    EXPECT_LE(Bytes(), 1000u);
    EXPECT_GT(Bytes(), 1000u - 65);
    EXPECT_EQ(node().count_events(SL_EVENT_PMTU_RESTORED), 0u);
}

TEST_F(Pmtu, RepeatedSearchDetectsRecovery)
{
    LoseLargeFrames(4);
    for (int i = 0; i < 4; i++)
        Search(1000);
    for (int i = 0; i < 10 && Bytes() != MAX_BYTES; i++)
        Search(UINT32_MAX);
    EXPECT_EQ(Bytes(), MAX_BYTES);
    EXPECT_EQ(node().count_events(SL_EVENT_PMTU_RESTORED), 1u);
    EXPECT_EQ(sl_pmtu_test_bytes(&engine(), 0), 0u);
}

TEST_F(Pmtu, SearchBacksOffOnStablePath)
{
    LoseLargeFrames(4);
    int tests = 0;
    for (int s = 0; s < 3600; s += 5) {
        cluster.run(5 * kS);
        uint32_t bytes = sl_pmtu_test_bytes(&engine(), 0);
        tests += bytes != 0;
        sl_pmtu_record_test_result(&engine(), 0, bytes, bytes != 0 && bytes <= 850);
    }
    EXPECT_GT(tests, 10);
    EXPECT_LT(tests, 70) << "an hour";
}

TEST_F(Pmtu, AckedPaddedPingRaisesLimit)
{
    LoseLargeFrames(4);
    cluster.run(12 * kS);
    m.acks = true;
    Probe();
    cluster.run(10 * kMs);
    EXPECT_EQ(Bytes(), (MIN_BYTES + MAX_BYTES) / 2);
}

// Makes claims as long as they can be.
void long_zone(sl_config &c, const char *zone)
{
    memset(c.zone, 'x', SL_ZONE_BYTES_MAX);
    memcpy(c.zone, zone, strlen(zone));
}

TEST(PmtuCluster, NodesWithLargeClaimsJoinThroughBlackHole)
{
    Cluster cluster;
    cluster.mtu = [](int, int) { return 1000u; };
    cluster.configure = [](sl_config &c) { long_zone(c, "here"); };
    for (int i = 1; i <= 20; i++)
        cluster.start(i, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    cluster.start(21, {1});
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 5 * kS));
}

// Node 5 still sends, so the others see its view hash and ask it for repairs.
TEST(PmtuCluster, MemberThatReceivesNothingIsNotBlackHole)
{
    Cluster cluster;
    for (int i = 1; i <= 7; i++)
        cluster.start(i, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    cluster.run(5 * kS);
    cluster.reachable = [](int, int to) { return to != 5; };
    cluster.run(60 * kS);
    for (auto &[number, node] : cluster.nodes)
        EXPECT_EQ(node->stats().pmtu_black_holes, 0u) << "node " << number;
}

TEST(PmtuCluster, RandomLossIsNotReportedAsABlackHole)
{
    Cluster cluster;
    for (int i = 1; i <= 5; i++)
        cluster.start(i, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    cluster.loss_percent = 40;
    for (int i = 0; i < 20; i++) {
        for (auto &[number, node] : cluster.nodes)
            sl_pmtu_request_test(node->engine, sl_pmtu_zone_index(node->engine, SL_SLOT_NONE));
        cluster.run(10 * kS);
    }
    uint64_t fallbacks = 0;
    for (auto &[number, node] : cluster.nodes) {
        fallbacks += node->stats().pmtu_black_holes;
        EXPECT_EQ(node->count_events(SL_EVENT_PMTU_REDUCED), 0u) << "node " << number;
        EXPECT_EQ(node->count_events(SL_EVENT_PMTU_RESTORED), 0u) << "node " << number;
    }
    EXPECT_GT(fallbacks, 0u);
}

uint8_t type_of(const ClusterPacket &packet)
{
    sl_header header = {};
    sl_header_read(packet.bytes.data(), (uint32_t)packet.bytes.size(), &header);
    return header.type;
}

// If a firewall blocks the main port, only the replies to the ECMP copies of retries arrive.
TEST(PmtuCluster, LossOfEveryFirstPingIsNotReportedAsBlackHole)
{
    Cluster cluster;
    for (int i = 1; i <= 2; i++)
        cluster.start(i, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    bool is_first_ping = false;
    cluster.tap = [&](const ClusterPacket &packet) {
        sl_header header = {};
        sl_header_read(packet.bytes.data(), (uint32_t)packet.bytes.size(), &header);
        is_first_ping = header.type == SL_FRAME_PING && header.probe % SL_TRIES_MAX == 0;
    };
    cluster.reachable = [&](int, int) { return !is_first_ping; };
    ClusterNode &node = cluster.node(1);
    sl_pmtu_request_test(node.engine, sl_pmtu_zone_index(node.engine, SL_SLOT_NONE));
    cluster.run(60 * kS);
    ASSERT_GT(node.stats().pmtu_black_holes, 0u);
    EXPECT_EQ(node.count_events(SL_EVENT_PMTU_REDUCED), 0u);
}

// Nodes 1 to 10 in the east, 11 to 20 in the west, and between the two a path of 900 bytes.
TEST(PmtuCluster, OnlyZoneBehindBlackHoleGetsSmallFrames)
{
    constexpr uint32_t MTU = 900;
    Cluster cluster;
    cluster.configure = [](sl_config &c) {
        c.max_kv_keys = c.max_events = 0;
        long_zone(c, c.v4.ip[15] <= 10 ? "east" : "west");
    };
    uint32_t near = 0, far = 0, oversized = 0;
    cluster.mtu = [](int a, int b) { return (a <= 10) == (b <= 10) ? UINT32_MAX : MTU; };
    for (int i = 1; i <= 20; i++)
        cluster.start(i, {1, 11});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    auto changes = [&](int seconds) {
        for (int i = 0; i < 10 * seconds; i++) {
            for (int k : {1, 8, 14}) {
                auto &n = cluster.node(1 + (i + k) % 20);
                sl_engine_announce(n.engine, cluster.now());
                n.step(nullptr);
            }
            cluster.run(100 * kMs);
        }
    };
    changes(200);
    cluster.tap = [&](const ClusterPacket &p) {
        bool same = (p.from.ip[15] <= 10) == (p.to.ip[15] <= 10);
        uint32_t bytes = (uint32_t)p.bytes.size();
        (same ? near : far) = std::max(same ? near : far, bytes);
        // A PING may be a test of the path.
        bool limited = cluster.node(p.from.ip[15]).stats().pmtu_bytes < MAX_BYTES;
        oversized += !same && bytes > MTU && limited && type_of(p) != SL_FRAME_PING;
    };
    changes(20);
    EXPECT_GT(near, MTU) << "long frames within a zone";
    EXPECT_GT(far, MIN_BYTES) << "what passes is used";
    EXPECT_EQ(oversized, 0u) << "from nodes that know";
    size_t reported = 0, mistaken = 0;
    for (auto &[number, node] : cluster.nodes) {
        for (const SeenEvent &e : node->events) {
            if (e.type != SL_EVENT_PMTU_REDUCED)
                continue;
            bool is_other = e.zone.substr(0, 4) == (number <= 10 ? "west" : "east");
            (is_other ? reported : mistaken)++;
        }
    }
    EXPECT_GE(reported, 10u) << "of 20 nodes";
    // Four consecutive requests dropped by a busy member look like a black hole.
    EXPECT_LE(mistaken, 1u);
}

} // namespace
