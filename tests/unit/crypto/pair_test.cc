/* SPDX-License-Identifier: BSD-3-Clause */
/* Frames sealed with a pair key: confidentiality, forgery, and replay. */
#include "lib/crypto/seal/envelope.h"
#include <atomic>
#include <thread>

#include "tests/unit/crypto/seal_fixture.h"

namespace
{

using namespace seal_test;

constexpr uint64_t A = 10, B = 11, C = 12;

struct PairKeys : ::testing::Test {
    PairNode a{A}, b{B}, c{C};

    void SetUp() override
    {
        a.share(B, 1);
        b.share(A, 1);
        a.share(C, 2);
        c.share(A, 2);
        b.share(C, 3);
        c.share(B, 3);
    }

    static Bytes seal_for(PairNode &from, uint64_t id)
    {
        return from.send(Bytes(24, 0xab), id);
    }

    /* A frame forged in A's name by somebody who has the cluster key and knows A's header. */
    static Bytes forged(uint8_t lane, uint64_t counter)
    {
        Node adversary(A);
        Bytes frame = adversary.send();
        sl_aead_op text;
        Memory memory(SL_AEAD_PREPARED_BYTES_MAX);
        auto *key = (sl_aead_key *)memory.bytes.get();
        memset(&frame[SL_HEADER_BYTES], 0, frame.size() - SL_HEADER_BYTES);
        sl_envelope_write_header(frame.data(), &adversary.ring.keys[0], 1, lane, counter);
        sl_envelope_prepare_key(suites(), &adversary.ring.keys[0], nullptr, frame.data(),
                                sl_key_number_from_counter(counter), key);
        sl_envelope_init_op(&text, key, frame.data(), (uint32_t)frame.size());
        sl_aead_seal_burst(&suites()[adversary.ring.keys[0].suite], &text, 1);
        return frame;
    }
};

TEST_F(PairKeys, OnlyIntendedPeerCanDecryptPairKeyFrame)
{
    const Bytes frame = seal_for(a, B);
    Bytes opened;
    EXPECT_EQ(c.receive(frame), SL_DROP_AUTH_FAILED);
    EXPECT_EQ(Node(13).receive(frame), SL_DROP_PAIR_KEY_UNKNOWN) << "members that do not sign";
    ASSERT_EQ(b.receive(frame, &opened), SL_DROP_COUNT);
    EXPECT_EQ(Bytes(opened.begin() + SL_HEADER_BYTES, opened.end()), Bytes(24, 0xab));
    EXPECT_EQ(b.receive(frame), SL_DROP_REPLAYED);
}

TEST_F(PairKeys, AllMembersCanDecryptClusterKeyFrames)
{
    const Bytes frame = a.send();
    EXPECT_EQ(b.receive(frame), SL_DROP_COUNT);
    EXPECT_EQ(c.receive(frame), SL_DROP_COUNT);
}

/*
 * The same key and nonce would give identical ciphertexts. The nonce contains only the lower half
 * of the boot salt.
 */
TEST_F(PairKeys, KeyDiffersPerSenderAndEpoch)
{
    PairNode restarted(A, BORN, a.salt | 1ull << 63);
    restarted.share(B, 1);
    const Bytes first = seal_for(a, B);
    auto part = [](const Bytes &frame, size_t at, size_t bytes) {
        return Bytes(&frame[at], &frame[at] + bytes);
    };
    for (const Bytes &other : {seal_for(b, A), seal_for(restarted, B)}) {
        ASSERT_EQ(part(other, SL_NONCE_AT, 12), part(first, SL_NONCE_AT, 12));
        EXPECT_NE(part(other, SL_HEADER_BYTES, 24), part(first, SL_HEADER_BYTES, 24));
    }
    EXPECT_EQ(a.receive(first), SL_DROP_PAIR_KEY_UNKNOWN) << "its own frame";
}

TEST_F(PairKeys, LateFramesDecryptAfterRekey)
{
    ASSERT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
    a.seal.counter = ((BORN + 1) << SL_KEY_FRAMES_BITS) - 2;
    const Bytes late = seal_for(a, B), next = seal_for(a, B);
    ASSERT_EQ(a.seal.key_number, BORN + 1);
    EXPECT_EQ(b.receive(next), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(late), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
}

/* One thread publishes new key rings while another encrypts frames. */
TEST_F(PairKeys, FramesStayDecryptableWhileKeyRingIsSwappedConcurrently)
{
    const struct sl_cluster_key other = make_cluster_key(2, SL_SUITE_CHACHA20_POLY1305);
    for (PairNode *n : {&a, &b})
        ASSERT_EQ(sl_key_ring_install(&n->ring, &other), 0);
    sl_key_ring next = a.ring;
    ASSERT_EQ(sl_key_ring_set_primary(&next, other.id), 0);
    std::atomic<bool> is_over{false};
    std::thread host([&] {
        for (uint32_t i = 0; !is_over; i++)
            __atomic_store_n(&a.shared.ring, i % 2 == 0 ? &next : &a.ring, __ATOMIC_RELEASE);
    });
    uint32_t refused = 0;
    for (uint32_t i = 0; i < 5000; i++)
        refused += b.receive(seal_for(a, B)) != SL_DROP_COUNT;
    is_over = true;
    host.join();
    EXPECT_EQ(refused, 0u);
}

/* With more receivers than cached keys, a key is evicted in the middle of the burst. */
TEST_F(PairKeys, EachFrameOfABurstDecryptsAtItsReceiver)
{
    constexpr uint32_t COUNT = SL_SEAL_BURST_MAX;
    std::vector<Bytes> frames(COUNT, Bytes(SL_HEADER_BYTES));
    sl_sealed sealed[COUNT] = {};
    const sl_header header = a.header();
    for (uint32_t i = 0; i < COUNT; i++) {
        sl_header_write(frames[i].data(), &header);
        sealed[i].frame = frames[i].data();
        sealed[i].length_bytes = SL_HEADER_BYTES;
        sealed[i].to_id = 0x9e3779b97f4a7c15u * (i + 1);
        a.share(sealed[i].to_id, (uint8_t)i);
    }
    a.seal.pair_keys.bucket_mask = 0; /* one bucket */
    sl_seal_encrypt_burst(&a.seal, sealed, COUNT);
    for (uint32_t i = 0; i < COUNT; i++) {
        PairNode peer(sealed[i].to_id);
        peer.share(A, (uint8_t)i);
        EXPECT_EQ(frames[i][SL_HEADER_LANE_AT], SL_LANE_PAIR);
        EXPECT_EQ(peer.receive(frames[i]), SL_DROP_COUNT) << i;
    }
}

TEST_F(PairKeys, ClusterKeyCannotForgeOrBlockPairKeyFrames)
{
    const uint64_t later = (BORN + 100) << SL_KEY_FRAMES_BITS;
    ASSERT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(forged(SL_LANE_PAIR, later)), SL_DROP_AUTH_FAILED);
    ASSERT_EQ(b.receive(forged(0, later)), SL_DROP_COUNT) << "a cluster key frame";
    EXPECT_EQ(b.receive(a.send()), SL_DROP_TOO_LATE);
    EXPECT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
}

TEST_F(PairKeys, WorkerRequestsMissingPairSecret)
{
    PairNode d(13);
    d.share(A, 4);
    const Bytes frame = seal_for(d, A);
    EXPECT_EQ(a.receive(frame), SL_DROP_PAIR_KEY_UNKNOWN);
    EXPECT_EQ(sl_pairs_dequeue_request(&a.all), 13u);
    EXPECT_EQ(sl_pairs_dequeue_request(&a.all), 0u);
    a.share(13, 4);
    EXPECT_EQ(a.receive(frame), SL_DROP_COUNT);
}

TEST_F(PairKeys, FallsBackToClusterKeyWithoutSecret)
{
    PairNode d(13);
    const Bytes frame = seal_for(d, A);
    EXPECT_EQ(frame[SL_HEADER_LANE_AT], 0);
    EXPECT_EQ(b.receive(frame), SL_DROP_COUNT);
    EXPECT_EQ(sl_pairs_dequeue_request(&d.all), A);
}

TEST_F(PairKeys, NewEpochReusesSecretAndInvalidatesOldEpoch)
{
    const Bytes early = seal_for(a, B), undelivered = seal_for(a, B);
    PairNode restarted(A, BORN + 10, 2);
    restarted.share(B, 1);
    ASSERT_EQ(b.receive(early), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(seal_for(restarted, B)), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(seal_for(restarted, B)), SL_DROP_COUNT);
    PairNode other(B);
    other.share(A, 1);
    ASSERT_EQ(other.receive(seal_for(restarted, B)), SL_DROP_COUNT);
    EXPECT_EQ(other.receive(undelivered), SL_DROP_OLD_KEY_EPOCH);
}

TEST_F(PairKeys, NewClusterKeyChangesAllPairKeys)
{
    const struct sl_cluster_key key = make_cluster_key(2);
    ASSERT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
    for (PairNode *n : {&a, &b}) {
        ASSERT_EQ(sl_key_ring_install(&n->ring, &key), 0);
        ASSERT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
    }
    ASSERT_EQ(sl_key_ring_set_primary(&a.ring, key.id), 0);
    EXPECT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
    EXPECT_EQ(a.receive(seal_for(b, A)), SL_DROP_COUNT) << "still under the old one";
    EXPECT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
    a.ring = {};
    const struct sl_cluster_key stolen = make_cluster_key(3);
    ASSERT_EQ(sl_key_ring_install(&a.ring, &stolen), 0);
    a.ring.number = 99;
    EXPECT_EQ(b.receive(seal_for(a, B)), SL_DROP_KEY_UNKNOWN)
        << "pair keys also require the cluster key";
}

TEST_F(PairKeys, NewNodeKeyReplacesOldSecret)
{
    ASSERT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
    EXPECT_TRUE(sl_pairs_should_derive(&b.all, A, 2, false));
    b.share(A, 9, 2);
    EXPECT_FALSE(sl_pairs_should_derive(&b.all, A, 2, false));
    EXPECT_EQ(b.receive(seal_for(a, B)), SL_DROP_AUTH_FAILED);
    a.share(B, 9, 2);
    EXPECT_EQ(b.receive(seal_for(a, B)), SL_DROP_COUNT);
}

TEST_F(PairKeys, FullTableEvictsSecretsForNewPeers)
{
    PairNode full(1);
    for (uint64_t i = 0; i < 10 * Node::MEMBERS; i++) {
        const uint64_t id = 0x9e3779b97f4a7c15u * (i + 1);
        PairNode peer(id);
        full.share(id, (uint8_t)i);
        peer.share(1, (uint8_t)i);
        ASSERT_EQ(full.receive(seal_for(peer, 1)), SL_DROP_COUNT) << i;
        ASSERT_EQ(peer.receive(seal_for(full, id)), SL_DROP_COUNT) << i;
    }
}

} // namespace
