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

Bytes parcel(uint8_t type, uint64_t id, uint64_t word, uint8_t contents_bytes = 80)
{
    Bytes out(20u + contents_bytes, 0x5a);
    out[0] = type;
    out[1] = SL_RECORD_SIGNED; // flags do not matter to a node that passes it on
    sl_be16_store(&out[2], (uint16_t)out.size());
    sl_be64_store(&out[4], id);
    sl_be64_store(&out[12], word);
    return out;
}

std::vector<Bytes> parcels_of(const Bytes &frame)
{
    std::vector<Bytes> found;
    sl_record_cursor cursor = {frame.data() + sl_frame_records_at(frame[SL_HEADER_TYPE_AT]),
                               frame.data() + frame.size()};
    while (uint32_t length = sl_record_next_parcel(&cursor))
        found.emplace_back(cursor.at - length, cursor.at);
    return found;
}

class Parcels : public speaker::Speaker
{
  protected:
    void hear_parcel(const Bytes &record)
    {
        sl_input *input = blank(SL_FRAME_GOSSIP);
        memcpy(input->records, record.data(), record.size());
        input->records_bytes = (uint16_t)record.size();
        input->has_parcels = true;
        step(input);
    }
    void hear_flood(uint8_t type, uint32_t count, uint64_t word = 1)
    {
        for (uint32_t i = 1; i <= count; i++)
            hear_parcel(parcel(type, i, word));
    }
    uint64_t refused() const
    {
        return sl_engine_counters(e)->drops[SL_DROP_TRANSITIVE_REJECTED];
    }
};

TEST_F(Parcels, OneIsPassedOnByteForByteAndInAnswers)
{
    start();
    Bytes record = parcel(kHard, 7, 1);
    hear_parcel(record);
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(parcels_of(round->bytes), std::vector<Bytes>{record});
    ASSERT_NE(block(), nullptr);
    EXPECT_EQ(Bytes(block()->records, block()->records + block()->bytes), record);
}

TEST_F(Parcels, OnlyAGreaterWordIsNews)
{
    start();
    hear_parcel(parcel(kHard, 7, 5));
    run(3 * speaker::kS);
    sent.clear();
    hear_parcel(parcel(kHard, 7, 5));
    hear_parcel(parcel(kHard, 7, 4));
    run(3 * speaker::kS);
    for (const Sent &s : sent)
        EXPECT_TRUE(parcels_of(s.bytes).empty());
    Bytes later = parcel(kHard, 7, 6), other = parcel(kSoft, 7, 1);
    hear_parcel(later);
    hear_parcel(other); // equal id, but another type
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(parcels_of(round->bytes), (std::vector<Bytes>{later, other}));
}

TEST_F(Parcels, AFloodOfThemDelaysNoNewsOfMembers)
{
    start();
    hear_flood(kHard, SL_PARCELS_MAX);
    run(500 * speaker::kMs);
    hear({alive(1900, kWord + 4)});
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_TRUE(names(*round, id_of(1900), SL_RECORD_ALIVE));
}

TEST_F(Parcels, AFloodOfSoftOnesDelaysNoHardOne)
{
    start();
    hear_flood(kSoft, SL_PARCELS_MAX - 1);
    run(500 * speaker::kMs);
    Bytes urgent = parcel(kHard, 9999, 1);
    hear_parcel(urgent);
    run(speaker::kS); // until their budget allows the next one
    const Bytes *first = nullptr;
    std::vector<Bytes> found;
    for (const Sent &s : sent) {
        found = parcels_of(s.bytes);
        if (s.at_ns > now - speaker::kS && !found.empty() && first == nullptr)
            first = &s.bytes;
    }
    ASSERT_NE(first, nullptr);
    EXPECT_EQ(parcels_of(*first)[0], urgent);
}

TEST_F(Parcels, AFloodOfMembersNewsLeavesThemTheirShare)
{
    start();
    hear_updates(1, 1500);
    hear_parcel(parcel(kHard, 7, 1));
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(parcels_of(round->bytes).size(), 1u);
}

TEST_F(Parcels, TheyTakeABoundedPartOfTheByteCap)
{
    start();
    for (uint64_t word = 1; word <= 20; word++) {
        hear_flood(kHard, 400, word);
        run(250 * speaker::kMs);
    }
    uint64_t most = most_in_a_second([](const Sent &s) { return !parcels_of(s.bytes).empty(); });
    uint64_t share = config.bandwidth_limit / 4 / SL_PARCEL_SHARE;
    EXPECT_GT(most, share / 2);
    EXPECT_LT(most, 2 * share) << "headers and PINGs around them included";
}

TEST_F(Parcels, PastTheBoundNewOnesAreRefusedUntilOldOnesAreForgotten)
{
    start();
    hear_flood(kHard, SL_PARCELS_MAX);
    EXPECT_EQ(refused(), 0u);
    hear_parcel(parcel(kHard, 9999, 1));
    EXPECT_EQ(refused(), 1u);
    hear_parcel(parcel(kHard, 1, 2)); // a known one may still change
    EXPECT_EQ(refused(), 1u);
    run(60 * speaker::kS);
    hear_parcel(parcel(kHard, 9999, 1));
    EXPECT_EQ(refused(), 1u);
}

TEST_F(Parcels, AFullQueueOfRumorsKeepsThoseOfMembers)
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
        EXPECT_TRUE(parcels_of(s.bytes).empty());
}

TEST(ParcelsOfACluster, OneReachesAllAndIsThenForgottenByAll)
{
    Cluster cluster;
    cluster.loss_percent = 10;
    form(cluster, 20);
    Bytes record = parcel(kSoft, 7, 1);
    size_t carried = 0;
    cluster.tap = [&](const ClusterPacket &packet) {
        carried += !parcels_of(packet.bytes).empty();
    };
    sl_parcels_put(cluster.node(1).engine, record.data(), (uint32_t)record.size());
    auto held = [&] {
        uint32_t count = 0;
        for (auto &[number, n] : cluster.nodes)
            count += n->engine->spread->parcels.count;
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
