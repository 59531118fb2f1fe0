// SPDX-License-Identifier: BSD-3-Clause
// The cost of making two stores equal: bytes in proportion to what differs.
#include "tests/unit/gossip/sync/state_sync_fixture.h"

namespace
{

class StateSyncCost : public StateSync
{
  protected:
    uint64_t records = 0;

    void begin(uint32_t max_items)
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
    // Items from..to of both nodes; of every second one, node 1 has the newer word, else node 2.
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
        sl_sync_state_start(engine(1), SL_STORE_SOFT);
        cluster.node(1).step(nullptr);
        ASSERT_TRUE(cluster.run_until([&] { return hash(1) == hash(2); }, 60 * kS));
    }
};

TEST_F(StateSyncCost, TenDifferencesInAHundredThousandItemsCostFourKilobytesAndThreeRoundTrips)
{
    begin(110000);
    for (uint64_t i = 0; i < 100000; i++) {
        if (i >= 5)
            add(1, i);
        if (i < 5 || i >= 10)
            add(2, i);
    }
    sync();
    EXPECT_LE(requests, 3u);
    ASSERT_TRUE(cluster.run_until([&] { return !row(1)->active; }, 5 * kS));
    EXPECT_LE(bytes, 4096u) << "with the session that finds nothing more";
}

struct Difference {
    uint32_t count, items;
    uint32_t bytes_each; // beyond the records
};

class StateSyncCosts : public StateSyncCost, public testing::WithParamInterface<Difference>
{
};

// About 1,300 bytes are for the first look at both stores.
constexpr uint64_t kFirstLook = 1300;

TEST_P(StateSyncCosts, OneSessionFindsAllForABoundedNumberOfBytesEach)
{
    const Difference d = GetParam();
    begin(d.items + d.items / 10);
    change(0, d.count, 4 * 1000, 0);
    change(d.count, d.items, 4 * 1000, 4 * 1000);
    sync();
    // Marks have 16 bits, so among thousands of differences one may hide until the next salt.
    EXPECT_LE(row(1)->sessions, d.count < 1000 ? 1u : 2u);
    EXPECT_LE(records, d.count + d.count / 50);
    EXPECT_LE(bytes, kFirstLook + (uint64_t)d.count * (kRecordBytes + d.bytes_each));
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
    begin(4400);
    change(0, 200, 4 * 2000, 4 * 1000);
    change(200, 4000, 4 * 1000, 4 * 1000);
    sync();
    EXPECT_GE(records, 200u);
    EXPECT_LE(records, 200u + 200 / 50) << "others are in the same parts by chance";
}

TEST_F(StateSyncCost, WhatIsGoneHereIsGoneThereAfterwards)
{
    const uint64_t gone = 4 * 2000 + kItems.gone_bits;
    begin(4400);
    change(0, 20, gone, 4 * 1000);
    change(20, 4000, 4 * 1000, 4 * 1000);
    sync();
    EXPECT_EQ(items[0]->store.totals.live_count, 3980u);
    EXPECT_EQ(items[1]->store.totals.live_count, 3980u);
}

} // namespace
