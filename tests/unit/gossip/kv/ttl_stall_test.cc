// SPDX-License-Identifier: BSD-3-Clause
// Lifetimes of keys when node 3 stalls, with and without signing.
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

class TtlStall : public SignedCluster, public ::testing::WithParamInterface<bool>
{
  protected:
    void SetUp() override
    {
        if (!GetParam())
            cluster.keys = [](int) { return nullptr; };
        form(cluster, 4);
        cluster.run(5 * kS);
    }

    // Expects every node to receive node 1's key, and to keep it until end_ns but not much longer.
    void expect_key_until(uint64_t end_ns)
    {
        ASSERT_TRUE(cluster.run_until([&] { return all_read(1, "key", "value"); }, 4 * kS));
        EXPECT_FALSE(cluster.run_until([&] { return !all_read(1, "key", "value"); },
                                       end_ns - 10 * kMs - cluster.now()));
        EXPECT_TRUE(cluster.run_until([&] { return all_read(1, "key", "-"); }, 5 * kS));
    }

    // Writes the key during a stall, which then continues for stall_ns.
    void write_during_stall(uint64_t ttl_ns, uint64_t stall_ns)
    {
        cluster.pause(3);
        ASSERT_EQ(set(1, "key", "value", ttl_ns), 0);
        cluster.run(stall_ns);
    }

    void write_after_stall(uint64_t ttl_ns, uint64_t stall_ns)
    {
        cluster.pause(3);
        cluster.run(stall_ns);
        cluster.resume(3);
        cluster.run(400 * kMs);
        ASSERT_EQ(set(1, "key", "value", ttl_ns), 0);
    }
};

TEST_P(TtlStall, KeyWrittenAfterStallKeepsItsFullTtl)
{
    write_after_stall(26 * kS, 20 * kS);
    expect_key_until(cluster.now() + 26 * kS);
}

TEST_P(TtlStall, KeyWrittenAfterStallArrivesEvenIfItsTtlIsShorterThanTheStall)
{
    write_after_stall(10 * kS, 20 * kS);
    expect_key_until(cluster.now() + 10 * kS);
}

TEST_P(TtlStall, KeyQueuedDuringStallExpiresAtSameTimeAsOnOriginator)
{
    write_during_stall(26 * kS, 20 * kS);
    cluster.resume(3);
    expect_key_until(cluster.now() + 6 * kS);
}

TEST_P(TtlStall, SecondStallDoesNotReviveKeyThatExpiredInRxQueue)
{
    write_during_stall(10 * kS, 20 * kS);
    cluster.node(3).step(nullptr);
    sl_engine_report_stall(cluster.node(3).engine, cluster.now(), SL_STALL_MISSED_POLLS, 50 * kMs);
    cluster.resume(3);
    EXPECT_FALSE(cluster.run_until([&] { return !all_read(1, "key", "-"); }, 5 * kS));
}

// A worker answers a queued request before the engine has run again.
TEST_P(TtlStall, KeyThatExpiredDuringStallIsNotServedToAPeer)
{
    // Record the request with which a joining node fetches the key.
    ASSERT_EQ(set(3, "key", "value", 15 * kS), 0);
    cluster.run(2 * kS);
    const sl_endpoint stalled = Cluster::address_of(3), joiner = Cluster::address_of(5);
    std::vector<ClusterPacket> requests;
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_STATE_REQUEST &&
            sl_endpoint_equal(&p.from, &joiner))
            requests.push_back({joiner, stalled, p.bytes});
    };
    cluster.start(5, {3});
    cluster.run(5 * kS);
    cluster.pause(3);
    cluster.run(20 * kS);

    std::vector<uint32_t> served_ttls_ms;
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.bytes[SL_HEADER_TYPE_AT] != SL_FRAME_STATE)
            return;
        sl_record_cursor cursor = {p.bytes.data() + SL_HEADER_BYTES + SL_SYNC_BODY_BYTES,
                                   p.bytes.data() + p.bytes.size()};
        sl_state_record record;
        while (const uint32_t length = sl_record_next_transitive(&cursor)) {
            if (sl_state_record_read(cursor.at - length, length, &record) && record.has_ttl)
                served_ttls_ms.push_back(record.left_ms);
        }
    };
    cluster.node(3).backlog = requests;
    cluster.resume(3);
    ASSERT_FALSE(served_ttls_ms.empty());
    for (uint32_t ttl_ms : served_ttls_ms)
        EXPECT_EQ(ttl_ms, 0u);
}

INSTANTIATE_TEST_SUITE_P(Signing, TtlStall, ::testing::Bool());

} // namespace
