// SPDX-License-Identifier: BSD-3-Clause
// Records of types that this version does not know, and that it must pass on.
#include "tests/unit/cluster.h"
#include "tests/unit/speaker.h"

namespace
{

using speaker::Bytes;
using speaker::kWord;
using speaker::Sent;

constexpr uint8_t kHard = 200, kSoft = 230;

Bytes transitive(uint8_t type, uint64_t id, uint64_t word, uint8_t contents_bytes = 80)
{
    Bytes out(20u + contents_bytes, 0x5a);
    out[0] = type;
    out[1] = SL_RECORD_SIGNED; // flags do not matter to a node that passes it on
    sl_be16_store(&out[2], (uint16_t)out.size());
    sl_be64_store(&out[4], id);
    sl_be64_store(&out[12], word);
    return out;
}

std::vector<Bytes> transitives_of(const Bytes &frame)
{
    std::vector<Bytes> found;
    sl_record_cursor cursor = {frame.data() + sl_frame_records_at(frame[SL_HEADER_TYPE_AT]),
                               frame.data() + frame.size()};
    while (uint32_t length = sl_record_next_transitive(&cursor))
        found.emplace_back(cursor.at - length, cursor.at);
    return found;
}

class Transitives : public speaker::Speaker
{
  protected:
    void hear_transitive(const Bytes &record)
    {
        sl_input *input = blank(SL_FRAME_GOSSIP);
        memcpy(input->records, record.data(), record.size());
        input->records_bytes = (uint16_t)record.size();
        input->has_transitives = true;
        step(input);
    }
    void hear_flood(uint8_t type, uint32_t count, uint64_t word = 1)
    {
        for (uint32_t i = 1; i <= count; i++)
            hear_transitive(transitive(type, i, word));
    }
    uint64_t refused() const
    {
        return sl_engine_counters(e)->drops[SL_DROP_TRANSITIVE_REJECTED];
    }
};

TEST_F(Transitives, OneIsPassedOnByteForByteAndInAnswers)
{
    start();
    Bytes record = transitive(kHard, 7, 1);
    hear_transitive(record);
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(transitives_of(round->bytes), std::vector<Bytes>{record});
    ASSERT_NE(block(), nullptr);
    EXPECT_EQ(Bytes(block()->records, block()->records + block()->bytes), record);
}

TEST_F(Transitives, OnlyAGreaterWordIsNews)
{
    start();
    hear_transitive(transitive(kHard, 7, 5));
    run(3 * speaker::kS);
    sent.clear();
    hear_transitive(transitive(kHard, 7, 5));
    hear_transitive(transitive(kHard, 7, 4));
    run(3 * speaker::kS);
    for (const Sent &s : sent)
        EXPECT_TRUE(transitives_of(s.bytes).empty());
    Bytes later = transitive(kHard, 7, 6), other = transitive(kSoft, 7, 1);
    hear_transitive(later);
    hear_transitive(other); // equal id, but another type
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(transitives_of(round->bytes), (std::vector<Bytes>{later, other}));
}

TEST_F(Transitives, AFloodOfThemDelaysNoNewsOfMembers)
{
    start();
    hear_flood(kHard, SL_TRANSITIVES_MAX);
    run(500 * speaker::kMs);
    hear({alive(1900, kWord + 4)});
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_TRUE(names(*round, id_of(1900), SL_RECORD_ALIVE));
}

TEST_F(Transitives, AFloodOfSoftOnesDelaysNoHardOne)
{
    start();
    hear_flood(kSoft, SL_TRANSITIVES_MAX - 1);
    run(500 * speaker::kMs);
    Bytes urgent = transitive(kHard, 9999, 1);
    hear_transitive(urgent);
    run(speaker::kS); // until their budget allows the next one
    const Bytes *first = nullptr;
    std::vector<Bytes> found;
    for (const Sent &s : sent) {
        found = transitives_of(s.bytes);
        if (s.at_ns > now - speaker::kS && !found.empty() && first == nullptr)
            first = &s.bytes;
    }
    ASSERT_NE(first, nullptr);
    EXPECT_EQ(transitives_of(*first)[0], urgent);
}

TEST_F(Transitives, AFloodOfMembersNewsLeavesThemTheirShare)
{
    start();
    hear_updates(1, 1500);
    hear_transitive(transitive(kHard, 7, 1));
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(transitives_of(round->bytes).size(), 1u);
}

TEST_F(Transitives, TheyTakeABoundedPartOfTheByteCap)
{
    start();
    for (uint64_t word = 1; word <= 20; word++) {
        hear_flood(kHard, 400, word);
        run(250 * speaker::kMs);
    }
    uint64_t most =
        most_in_a_second([](const Sent &s) { return !transitives_of(s.bytes).empty(); });
    uint64_t share = config.bandwidth_limit / 4 / SL_TRANSITIVE_SHARE;
    EXPECT_GT(most, share / 2);
    EXPECT_LT(most, 2 * share) << "headers and PINGs around them included";
}

TEST_F(Transitives, PastTheBoundNewOnesAreRefusedUntilOldOnesAreForgotten)
{
    start();
    hear_flood(kHard, SL_TRANSITIVES_MAX);
    EXPECT_EQ(refused(), 0u);
    hear_transitive(transitive(kHard, 9999, 1));
    EXPECT_EQ(refused(), 1u);
    hear_transitive(transitive(kHard, 1, 2)); // a known one may still change
    EXPECT_EQ(refused(), 1u);
    run(60 * speaker::kS);
    hear_transitive(transitive(kHard, 9999, 1));
    EXPECT_EQ(refused(), 1u);
}

TEST_F(Transitives, AFullQueueOfRumorsKeepsThoseOfMembers)
{
    config.max_rumors = 256;
    start();
    hear_updates(1, 256);
    run(speaker::kS);
    sent.clear();
    hear_flood(kHard, 400);
    run(speaker::kS);
    EXPECT_GT(sl_engine_counters(e)->drops[SL_DROP_RUMOR_QUEUE_FULL], 0u);
    for (const Sent &s : sent)
        EXPECT_TRUE(transitives_of(s.bytes).empty());
}

TEST(TransitivesOfACluster, OneReachesAllAndIsThenForgottenByAll)
{
    Cluster cluster;
    cluster.loss_percent = 10;
    form(cluster, 20);
    Bytes record = transitive(kSoft, 7, 1);
    size_t carried = 0;
    cluster.tap = [&](const ClusterPacket &packet) {
        carried += !transitives_of(packet.bytes).empty();
    };
    sl_transitives_put(cluster.node(1).engine, record.data(), (uint32_t)record.size());
    auto held = [&] {
        uint32_t count = 0;
        for (auto &[number, n] : cluster.nodes)
            count += n->engine->spread->transitives.count;
        return count;
    };
    EXPECT_TRUE(cluster.run_until([&] { return held() == 20; }, 2 * kS));
    cluster.run(8 * kS);
    carried = 0;
    EXPECT_TRUE(cluster.run_until([&] { return held() == 0; }, 20 * kS));
    cluster.run(60 * kS);
    EXPECT_EQ(held(), 0u);
    EXPECT_EQ(carried, 0u) << "the wave has ended for good";
}

} // namespace
