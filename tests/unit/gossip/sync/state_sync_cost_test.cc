// SPDX-License-Identifier: BSD-3-Clause
// The cost of synchronizing two stores is proportional to their difference.
#include "tests/unit/gossip/sync/state_sync_fixture.h"

namespace
{

class StateSyncCost : public StateSync
{
  protected:
    uint64_t records = 0;

    void start_pair(uint32_t max_items)
    {
        cluster.configure = [](sl_config &c) {
            c.bandwidth_limit = c.join_bandwidth_limit = c.seed_bandwidth_limit = 1u << 30;
        };
        start(2, max_items);
        auto count_frame = cluster.tap;
        cluster.tap = [this, count_frame](const ClusterPacket &p) {
            count_frame(p);
            if (!sl_frame_is_state(p.bytes[SL_HEADER_TYPE_AT]))
                return;
            size_t at = SL_HEADER_BYTES + SL_SYNC_BODY_BYTES;
            for (; at + 4 <= p.bytes.size(); at += sl_be16_load(&p.bytes[at + 2]))
                records += p.bytes[at] == kType;
        };
    }
    // Writes items [from, to) on both nodes, alternating which node gets the newer word.
    void change(uint64_t from, uint64_t to, uint64_t newer, uint64_t older)
    {
        for (uint64_t i = from; i < to; i++) {
            put(1, i, i % 2 ? newer : older);
            put(2, i, i % 2 ? older : newer);
        }
    }
    void put(int number, uint64_t item, uint64_t word)
    {
        sl_prng prng = {item};
        if (word != 0)
            items[number - 1]->merge(sl_prng_next(&prng), word);
    }
    void sync()
    {
        sl_sync_state_start(engine(1), SL_STORE_KV);
        cluster.node(1).step(nullptr);
        ASSERT_TRUE(cluster.run_until([&] { return hash(1) == hash(2); }, 60 * kS));
    }
};

TEST_F(StateSyncCost, TenDifferencesInAHundredThousandItemsCostFourKilobytesAndThreeRoundTrips)
{
    start_pair(110000);
    for (uint64_t i = 0; i < 100000; i++) {
        if (i >= 5)
            add(1, i);
        if (i < 5 || i >= 10)
            add(2, i);
    }
    sync();
    EXPECT_LE(requests, 3u);
    ASSERT_TRUE(cluster.run_until([&] { return !sync_run(1)->active; }, 5 * kS));
    EXPECT_LE(bytes, 4096u) << "with the session that finds nothing more";
}

struct Difference {
    uint32_t count, items;
    uint32_t bytes_each; // allowed overhead per difference
};

class StateSyncCosts : public StateSyncCost, public testing::WithParamInterface<Difference>
{
};

// Approximate cost of the initial digest exchange, in bytes.
constexpr uint64_t kInitialExchangeBytes = 1300;

TEST_P(StateSyncCosts, OverheadPerDifferenceIsBounded)
{
    const Difference d = GetParam();
    start_pair(d.items + d.items / 10);
    change(0, d.count, 4 * 1000, 0);
    change(d.count, d.items, 4 * 1000, 4 * 1000);
    sync();
    // Digests are 16 bits, so with thousands of differences, a collision may hide one until the
    // next session changes the salt.
    EXPECT_LE(sync_run(1)->sessions, d.count < 1000 ? 1u : 2u);
    EXPECT_LE(records, d.count + d.count / 50);
    EXPECT_LE(bytes, kInitialExchangeBytes + (uint64_t)d.count * (kRecordBytes + d.bytes_each));
}

INSTANTIATE_TEST_SUITE_P(Of, StateSyncCosts,
                         testing::Values(Difference{1, 10000, 150}, Difference{30, 10000, 150},
                                         Difference{1000, 10000, 100}, Difference{9000, 10000, 50},
                                         Difference{100, 100000, 150},
                                         Difference{2000, 100000, 130}),
                         [](const auto &info) {
                             return std::to_string(info.param.count) + "In" +
                                    std::to_string(info.param.items);
                         });

TEST_F(StateSyncCost, OnlyTheNewerRecordOfAChangedItemIsSent)
{
    start_pair(4400);
    change(0, 200, 4 * 2000, 4 * 1000);
    change(200, 4000, 4 * 1000, 4 * 1000);
    sync();
    EXPECT_GE(records, 200u);
    EXPECT_LE(records, 200u + 200 / 50) << "others are in the same parts by chance";
}

TEST_F(StateSyncCost, DeletionsPropagate)
{
    const uint64_t gone = 4 * 2000 + kItems.tombstone_bits;
    start_pair(4400);
    change(0, 20, gone, 4 * 1000);
    change(20, 4000, 4 * 1000, 4 * 1000);
    sync();
    EXPECT_EQ(items[0]->store.totals.live_count, 3980u);
    EXPECT_EQ(items[1]->store.totals.live_count, 3980u);
}

} // namespace
