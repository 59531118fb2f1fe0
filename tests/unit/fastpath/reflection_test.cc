// SPDX-License-Identifier: BSD-3-Clause
// Reflection and amplification attacks on the engine by a holder of the cluster key.
#include "bench/prng.h"
#include "lib/engine/engine_state.h"
#include "lib/wire/have_record.h"
#include "tests/unit/puppet.h"

namespace
{

class ReflectionAttack : public ::testing::Test
{
  protected:
    // Counts the frames of one type that go to the attacker's address.
    void CountFramesToAttacker(sl_frame_type type)
    {
        cluster.tap = [this, type](const ClusterPacket &p) {
            if (p.bytes[SL_HEADER_TYPE_AT] != type || !sl_ip_equal(&p.to, &attacker.endpoint))
                return;
            frames++;
            bytes += p.bytes.size();
        };
    }

    Cluster cluster;
    Puppet attacker{cluster, 50, "attacker"};
    size_t frames = 0, bytes = 0;
};

TEST_F(ReflectionAttack, AdvertisingUnknownItemsCausesNoTrafficAmplification)
{
    ClusterNode &node = cluster.start(1, {});
    std::vector<std::vector<uint8_t>> records;
    size_t sent_bytes = SL_HEADER_BYTES;
    for (uint32_t i = 1; i <= 20; i++) {
        const sl_haves haves = {SL_RECORD_HAVE, SL_STORE_KV, 1, {{i * 0x01010101u, 1}}};
        records.emplace_back(SL_HAVES_HEAD + SL_HAVE_BYTES);
        sent_bytes += sl_haves_write(records.back().data(), SL_HAVES_HEAD + SL_HAVE_BYTES, &haves);
    }
    attacker.introduce(node);
    CountFramesToAttacker(SL_FRAME_GOSSIP);
    attacker.gossip(node, records);
    EXPECT_GT(bytes, 0u);
    EXPECT_LE(bytes, sent_bytes);
}

TEST_F(ReflectionAttack, RepliesToAccusationFloodRespectBandwidthLimit)
{
    ClusterNode &node = cluster.start(1, {});
    attacker.introduce(node);
    sl_view_mark_validated(node.engine->view,
                           sl_view_find(node.engine->view, node.id_of("attacker"), nullptr));
    CountFramesToAttacker(SL_FRAME_GOSSIP);
    for (uint32_t i = 1; i <= 50000; i++) {
        const uint64_t accused = sl_word_with_status(node.word(), SL_SUSPECT);
        attacker.probe_frame(node, SL_FRAME_PING, i,
                             {node.id_of("n1"), node.id_of("attacker"), accused});
    }
    EXPECT_GT(frames, 0u);
    EXPECT_LE(bytes, sl_budget_current_limit(node.engine));
}

TEST_F(ReflectionAttack, ReplayedClaimsTriggerOneSyncRequestPerSecond)
{
    ClusterNode &node = cluster.start(1, {});
    attacker.word = sl_word(10, 0, SL_ALIVE);
    CountFramesToAttacker(SL_FRAME_SYNC_REQUEST);
    for (int i = 0; i < 150; i++) {
        attacker.introduce(node);
        cluster.run(10 * kMs);
    }
    EXPECT_EQ(frames, 2u);
}

TEST_F(ReflectionAttack, SyncSessionIgnoresSpoofedSourceAddress)
{
    form(cluster, 2);
    ClusterNode &node = cluster.node(1);
    cluster.run(5 * kS);
    cluster.reachable = [](int from, int) { return from != 2; };
    attacker.introduce(cluster.node(2));
    size_t requests = 0;
    std::vector<ClusterPacket> replies;
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC)
            replies.push_back(p);
        requests += p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC_REQUEST && !replies.empty();
        EXPECT_NE(p.to.ip[15], 99);
    };
    Puppet known_here(cluster, 51, "known here");
    known_here.introduce(node);
    sl_sync_start(node.engine, &cluster.node(2).endpoint, SL_SLOT_NONE, false);
    node.step(nullptr);
    ASSERT_TRUE(cluster.run_until([&] { return !replies.empty(); }, kS));
    ClusterPacket forged = replies[0];
    forged.from = Cluster::address_of(99);
    node.receive(forged);
    EXPECT_GT(requests, 0u);
}

// Returns the state of splitmix64 that gave this output.
uint64_t Invert(uint64_t z)
{
    z = (z ^ z >> 31 ^ z >> 62) * 0x319642b2d24d8ec3ull;
    z = (z ^ z >> 27 ^ z >> 54) * 0x96de1b173f119089ull;
    return z ^ z >> 30 ^ z >> 60;
}

TEST_F(ReflectionAttack, SyncSaltIsNotPredictableFromPreviousSalt)
{
    sl_prng known = {12345};
    const uint64_t output = sl_prng_next(&known);
    ASSERT_EQ(Invert(output), known.state);

    std::vector<uint64_t> salts;
    cluster.tap = [&](const ClusterPacket &p) {
        sl_sync_body body;
        if (p.bytes[SL_HEADER_TYPE_AT] != SL_FRAME_SYNC_REQUEST || p.from.ip[15] != 2)
            return;
        sl_sync_body_read(p.bytes.data(), &body);
        if (body.salt != 0 && (salts.empty() || salts.back() != body.salt))
            salts.push_back(body.salt);
    };
    form(cluster, 2);
    cluster.run(kS);
    sl_sync_start(cluster.node(2).engine, &cluster.node(1).endpoint, SL_SLOT_NONE, false);
    ASSERT_GE(salts.size(), 2u);
    for (uint64_t lowest_bit : {0, 1}) {
        sl_prng guess = {Invert(salts[0] ^ lowest_bit)};
        for (int i = 0; i < 10000; i++)
            ASSERT_NE(sl_prng_next(&guess) | 1, salts[1]);
    }
}

} // namespace
