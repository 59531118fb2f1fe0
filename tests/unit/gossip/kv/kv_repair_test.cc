// SPDX-License-Identifier: BSD-3-Clause
// Anti-entropy for key-value state: missed updates arrive, and deleted keys stay deleted.
#include "tests/unit/gossip/kv/kv_fixture.h"

namespace
{

using KvRepair = KvCluster;

TEST_F(KvRepair, MissedValuesAreRepaired)
{
    form(cluster, 8);
    partition(8, 8);
    for (int i = 0; i < 100; i++)
        set(3, "key" + std::to_string(i), "x");
    cluster.run(500 * kMs);
    heal();
    EXPECT_TRUE(cluster.run_until([&] { return all_read(3, "key99", "x") && stores_are_equal(); },
                                  20 * kS));
}

TEST_F(KvRepair, JoinerReceivesAllKeys)
{
    form(cluster, 5);
    for (int i = 0; i < 300; i++)
        set(1 + i % 5, "key" + std::to_string(i), "value");
    cluster.run(10 * kS);
    cluster.start(6, {1});
    EXPECT_TRUE(cluster.run_until(
        [&] { return get(6, 1 + 299 % 5, "key299") == "value" && stores_are_equal(); }, 20 * kS));
}

/* Unsolicited frames get no reply, so only PINGs can reveal the PMTU black hole. */
TEST_F(KvRepair, AllValuesArriveDespitePmtuBlackHole)
{
    cluster.mtu = [](int, int) { return 1472u; };
    cluster.configure = [](sl_config &c) { c.frame_bytes = 8952; };
    form(cluster, 2);
    for (int i = 0; i < 10; i++)
        ASSERT_EQ(set(2, "key" + std::to_string(i), std::string(1000, 'v')), 0);
    EXPECT_TRUE(cluster.run_until([&] { return stores_are_equal(); }, 60 * kS));
}

TEST_F(KvRepair, RepairAfterPartitionHasBoundedOverhead)
{
    const int kKeys = 60; // per member
    cluster.configure = [](sl_config &c) { c.seed_bandwidth_limit = c.bandwidth_limit; };
    form(cluster, 12);
    partition(7, 12);
    for (int i = 0; i < kKeys; i++) {
        for (int n = 1; n <= 12; n++)
            set(n, "key" + std::to_string(i), std::string(32, 'x'));
        cluster.run(100 * kMs);
    }
    cluster.run(20 * kS);
    uint64_t repaired = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        if (sl_frame_is_state(p.bytes[SL_HEADER_TYPE_AT]))
            repaired += p.bytes.size();
    };
    heal();
    EXPECT_TRUE(
        cluster.run_until([&] { return cluster.converged() && stores_are_equal(); }, 60 * kS));
    const uint64_t missed = 12 * 6 * kKeys * 70; // record bytes missed by all members
    EXPECT_LT(repaired, 5 * missed / 2);
}

TEST_F(KvRepair, KeyDeletedDuringPartitionStaysDeleted)
{
    form(cluster, 8);
    set(3, "kept", "1");
    set(3, "gone", "1");
    cluster.run(2 * kS);
    EXPECT_TRUE(all_read(3, "gone", "1"));
    partition(7, 8);
    cluster.run(5 * kS);
    del(3, "gone");

    for (int i = 0; i < 200; i++) {
        set(3, "session" + std::to_string(i), "x");
        cluster.run(10 * kMs);
        del(3, "session" + std::to_string(i));
    }
    cluster.run(20 * kS);
    for (int n = 1; n <= 6; n++)
        collect_tombstones(n);
    EXPECT_LT(kv_items(3)->store.totals.item_count, 100u) << "tombstones were not purged";
    EXPECT_EQ(get(7, 3, "gone"), "1 (orphan)");
    heal();
    bool returned = false;
    EXPECT_TRUE(cluster.run_until(
        [&] {
            for (int n = 1; n <= 6; n++)
                returned |= get(n, 3, "gone") != "-";
            return all_read(3, "gone", "-") && all_read(3, "kept", "1") && stores_are_equal();
        },
        60 * kS));
    EXPECT_FALSE(returned);
}

} // namespace
