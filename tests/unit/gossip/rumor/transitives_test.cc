// SPDX-License-Identifier: BSD-3-Clause
// Transitive records: types that this version does not know but must forward.
#include "tests/unit/cluster.h"
#include "tests/unit/single_engine.h"

namespace
{

using single_engine::Bytes;
using single_engine::kWord;
using single_engine::Sent;

constexpr uint8_t kHighPriority = 200, kLowPriority = 230;

Bytes transitive(uint8_t type, uint64_t id, uint64_t word, uint8_t contents_bytes = 80)
{
    Bytes out(20u + contents_bytes, 0x5a);
    out[0] = type;
    out[1] = SL_RECORD_SIGNED; // a forwarding node ignores the flags
    sl_be16_store(&out[2], (uint16_t)out.size());
    sl_be64_store(&out[4], id);
    sl_be64_store(&out[12], word);
    return out;
}

std::vector<Bytes> transitives_of(const Bytes &frame)
{
    std::vector<Bytes> found;
    sl_record_cursor cursor = {frame.data() + sl_frame_records_offset(frame[SL_HEADER_TYPE_AT]),
                               frame.data() + frame.size()};
    while (uint32_t length = sl_record_next_transitive(&cursor))
        found.emplace_back(cursor.at - length, cursor.at);
    return found;
}

class TransitiveRecords : public single_engine::SingleEngine
{
  protected:
    void receive_transitive(const Bytes &record)
    {
        sl_input *input = make_input(SL_FRAME_GOSSIP);
        memcpy(input->records, record.data(), record.size());
        input->records_bytes = (uint16_t)record.size();
        input->has_transitives = true;
        step(input);
    }
    void receive_flood(uint8_t type, uint32_t count, uint64_t word = 1)
    {
        for (uint32_t i = 1; i <= count; i++)
            receive_transitive(transitive(type, i, word));
    }
    uint64_t refused() const
    {
        return sl_engine_counters(e)->drops[SL_DROP_TRANSITIVE_REJECTED];
    }
};

TEST_F(TransitiveRecords, AreForwardedUnchangedAndPiggybacked)
{
    start();
    Bytes record = transitive(kHighPriority, 7, 1);
    receive_transitive(record);
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(transitives_of(round->bytes), std::vector<Bytes>{record});
    ASSERT_NE(block(), nullptr);
    EXPECT_EQ(Bytes(block()->records, block()->records + block()->bytes), record);
}

TEST_F(TransitiveRecords, OnlyNewerRecordIsForwarded)
{
    start();
    receive_transitive(transitive(kHighPriority, 7, 5));
    run(3 * kS);
    sent.clear();
    receive_transitive(transitive(kHighPriority, 7, 5));
    receive_transitive(transitive(kHighPriority, 7, 4));
    run(3 * kS);
    for (const Sent &s : sent)
        EXPECT_TRUE(transitives_of(s.bytes).empty());
    Bytes later = transitive(kHighPriority, 7, 6), other = transitive(kLowPriority, 7, 1);
    receive_transitive(later);
    receive_transitive(other); // equal id, but another type
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(transitives_of(round->bytes), (std::vector<Bytes>{later, other}));
}

TEST_F(TransitiveRecords, FloodDoesNotDelayMembershipUpdates)
{
    start();
    receive_flood(kHighPriority, SL_TRANSITIVES_MAX);
    run(500 * kMs);
    receive({alive(1900, kWord + 4)});
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_TRUE(has_record(*round, id_of(1900), SL_RECORD_ALIVE));
}

TEST_F(TransitiveRecords, LowPriorityFloodDoesNotDelayHighPriority)
{
    start();
    receive_flood(kLowPriority, SL_TRANSITIVES_MAX - 1);
    run(500 * kMs);
    Bytes urgent = transitive(kHighPriority, 9999, 1);
    receive_transitive(urgent);
    run(kS); // until their budget allows the next one
    const Bytes *first = nullptr;
    std::vector<Bytes> found;
    for (const Sent &s : sent) {
        found = transitives_of(s.bytes);
        if (s.at_ns > now - kS && !found.empty() && first == nullptr)
            first = &s.bytes;
    }
    ASSERT_NE(first, nullptr);
    EXPECT_EQ(transitives_of(*first)[0], urgent);
}

TEST_F(TransitiveRecords, AreNotStarvedByMembershipFlood)
{
    start();
    receive_updates(1, 1500);
    receive_transitive(transitive(kHighPriority, 7, 1));
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(transitives_of(round->bytes).size(), 1u);
}

TEST_F(TransitiveRecords, UseBoundedShareOfBandwidth)
{
    start();
    for (uint64_t word = 1; word <= 20; word++) {
        receive_flood(kHighPriority, 400, word);
        run(250 * kMs);
    }
    uint64_t peak_bytes =
        peak_bytes_per_second([](const Sent &s) { return !transitives_of(s.bytes).empty(); });
    uint64_t share = config.bandwidth_limit / 4 / SL_TRANSITIVE_SHARE;
    EXPECT_GT(peak_bytes, share / 2);
    EXPECT_LT(peak_bytes, 2 * share) << "headers and PINGs around them included";
}

TEST_F(TransitiveRecords, FullTableRejectsNewRecordsUntilOldOnesExpire)
{
    start();
    receive_flood(kHighPriority, SL_TRANSITIVES_MAX);
    EXPECT_EQ(refused(), 0u);
    receive_transitive(transitive(kHighPriority, 9999, 1));
    EXPECT_EQ(refused(), 1u);
    receive_transitive(transitive(kHighPriority, 1, 2)); // a known one may still change
    EXPECT_EQ(refused(), 1u);
    run(60 * kS);
    receive_transitive(transitive(kHighPriority, 9999, 1));
    EXPECT_EQ(refused(), 1u);
}

TEST_F(TransitiveRecords, DoNotEvictMembershipRumors)
{
    config.max_rumors = 256;
    start();
    receive_updates(1, 256);
    run(kS);
    sent.clear();
    receive_flood(kHighPriority, 400);
    run(kS);
    EXPECT_GT(sl_engine_counters(e)->drops[SL_DROP_RUMOR_QUEUE_FULL], 0u);
    for (const Sent &s : sent)
        EXPECT_TRUE(transitives_of(s.bytes).empty());
}

TEST(TransitiveRecordsInCluster, RecordReachesAllNodesAndThenExpires)
{
    Cluster cluster;
    cluster.loss_percent = 10;
    form(cluster, 20);
    Bytes record = transitive(kLowPriority, 7, 1);
    size_t carried = 0;
    cluster.tap = [&](const ClusterPacket &packet) {
        carried += !transitives_of(packet.bytes).empty();
    };
    sl_transitives_merge(cluster.node(1).engine, record.data(), (uint32_t)record.size());
    auto held = [&] {
        uint32_t count = 0;
        for (auto &[number, n] : cluster.nodes)
            count += n->engine->gossip->transitives.count;
        return count;
    };
    EXPECT_TRUE(cluster.run_until([&] { return held() == 20; }, 2 * kS));
    cluster.run(8 * kS);
    carried = 0;
    EXPECT_TRUE(cluster.run_until([&] { return held() == 0; }, 20 * kS));
    cluster.run(60 * kS);
    EXPECT_EQ(held(), 0u);
    EXPECT_EQ(carried, 0u) << "the record is no longer gossiped";
}

} // namespace
