/* SPDX-License-Identifier: BSD-3-Clause */
/* Sealing and opening frames, replay protection, and key rotation. */
#include <random>
#include <set>

#include "tests/unit/crypto/seal_fixture.h"

namespace
{

using namespace seal_test;

TEST(FrameEncryption, RoundTripsPayload)
{
    Node a(10), b(11);
    const Bytes text = {1, 2, 3, 4, 5};
    const Bytes frame = a.send(text);
    EXPECT_NE(Bytes(frame.begin() + SL_HEADER_BYTES, frame.end()), text);
    Bytes opened;
    ASSERT_EQ(b.receive(frame, &opened), SL_DROP_COUNT);
    EXPECT_EQ(Bytes(opened.begin() + SL_HEADER_BYTES, opened.end()), text);
}

TEST(FrameEncryption, SupportsEverySuite)
{
    for (int suite = 1; suite < SL_SUITE_COUNT; suite++) {
        Node a(10), b(11);
        const struct sl_cluster_key key = make_cluster_key(9, (sl_suite)suite);
        for (Node *n : {&a, &b}) {
            ASSERT_EQ(sl_key_ring_install(&n->ring, &key), 0);
            ASSERT_EQ(sl_key_ring_set_primary(&n->ring, key.id), 0);
        }
        EXPECT_EQ(b.receive(a.send()), SL_DROP_COUNT) << suite;
        EXPECT_EQ(b.receive(a.send()), SL_DROP_COUNT) << suite;
    }
}

/* Otherwise the shorter key would be the first half of the longer one. */
TEST(FrameEncryption, DerivesUnrelatedKeysForTwoSuitesFromOneSecret)
{
    static const sl_aead_backend raw = {
        "raw",
        16,
        false,
        nullptr,
        [](const sl_aead *, sl_aead_key *key, const uint8_t *bytes) { memcpy(key, bytes, 16); },
        nullptr,
        nullptr};
    sl_aead aeads[SL_SUITE_COUNT] = {};
    const Bytes frame = Node(10).send();
    Bytes keys[2] = {Bytes(16), Bytes(16)};
    for (sl_suite suite : {SL_SUITE_AES_128_GCM, SL_SUITE_AES_256_GCM}) {
        const struct sl_cluster_key key = make_cluster_key(9, suite);
        aeads[suite].library = &raw;
        sl_envelope_prepare_key(aeads, &key, nullptr, frame.data(), 1,
                                (sl_aead_key *)keys[suite - 1].data());
    }
    EXPECT_NE(keys[0], keys[1]);
}

/* The id has 16 bits, so a later key may have the id of one that was retired. */
TEST(FrameEncryption, DropsCachedKeyWhenKeyIdIsReused)
{
    Node thief(10), b(11);
    ASSERT_EQ(b.receive(thief.send()), SL_DROP_COUNT);
    b.ring.keys[0].secret[0]++;
    b.ring.number++;
    EXPECT_EQ(b.receive(thief.send()), SL_DROP_AUTH_FAILED);
}

TEST(FrameEncryption, RejectsAnyFlippedBit)
{
    Node a(10), b(11);
    ASSERT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    const Bytes frame = a.send();
    for (size_t bit = 0; bit < 8 * frame.size(); bit++) {
        Bytes changed = frame;
        changed[bit / 8] ^= (uint8_t)(1 << bit % 8);
        ASSERT_NE(b.receive(changed), SL_DROP_COUNT) << "bit " << bit;
    }
    EXPECT_EQ(b.receive(frame), SL_DROP_COUNT);
}

TEST(FrameEncryption, RejectsTruncatedOrExtendedFrame)
{
    Node a(10), b(11);
    const Bytes frame = a.send();
    Bytes truncated(frame.begin(), frame.end() - 1), longer = frame;
    longer.push_back(0);
    EXPECT_EQ(b.receive(truncated), SL_DROP_AUTH_FAILED);
    EXPECT_EQ(b.receive(longer), SL_DROP_AUTH_FAILED);
}

TEST(FrameEncryption, RejectsPlaintextFrames)
{
    Node a(10), b(11);
    Bytes plain(SL_HEADER_BYTES);
    sl_header h = a.header();
    h.counter = 1;
    sl_header_write(plain.data(), &h);
    EXPECT_EQ(b.receive(plain), SL_DROP_UNENCRYPTED);
}

TEST(FrameEncryption, RejectsFramesWithUnknownClusterKey)
{
    Node a(10), b(11);
    a.ring = {};
    const struct sl_cluster_key other = make_cluster_key(2);
    ASSERT_EQ(sl_key_ring_install(&a.ring, &other), 0);
    EXPECT_EQ(b.receive(a.send()), SL_DROP_KEY_UNKNOWN);
}

/* Only one forged frame in 65,536 passes the header check and costs a decryption. */
TEST(FrameEncryption, RejectsForgedFramesBeforeDecryption)
{
    Node a(10), b(11);
    uint32_t decrypted = 0;
    Bytes forged = a.send();
    for (uint32_t i = 0; i < 100000; i++) {
        sl_be64_store(forged.data() + SL_HEADER_SENDER_AT, i * 0x9e3779b97f4a7c15ull | 1);
        sl_be32_store(forged.data() + SL_HEADER_LANE_AT + 4, i);
        Bytes after;
        ASSERT_EQ(b.receive(forged, &after), SL_DROP_AUTH_FAILED);
        decrypted += after != forged;
    }
    EXPECT_LT(decrypted, 20u);
    for (uint32_t i = 0; i < b.seal.rx_sas.bucket_count * SL_ASSOCIATION_BUCKET_SIZE; i++)
        ASSERT_EQ(b.seal.rx_sas.entries[i].sender_id, 0u) << "a forged frame created sender state";
}

TEST(FrameEncryption, AcceptsEachFrameOnce)
{
    Node a(10), b(11);
    const Bytes first = a.send(), second = a.send();
    EXPECT_EQ(b.receive(first), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(first), SL_DROP_REPLAYED);
    EXPECT_EQ(b.receive(second), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(first), SL_DROP_REPLAYED);
    EXPECT_EQ(b.receive(second), SL_DROP_REPLAYED);
}

TEST(FrameEncryption, AcceptsOneOfTwoCopiesThatArriveTogether)
{
    for (bool is_known : {false, true}) {
        Node a(10), b(11);
        if (is_known) {
            ASSERT_EQ(b.receive(a.send()), SL_DROP_COUNT);
        }
        const Bytes frame = a.send();
        std::vector<Bytes> burst = {frame, frame, frame};
        const std::vector<sl_drop> expected = {SL_DROP_COUNT, SL_DROP_REPLAYED, SL_DROP_REPLAYED};
        EXPECT_EQ(b.receive(burst), expected);
    }
}

TEST(FrameEncryption, AcceptsLateFramesWithinTheWindow)
{
    Node a(10), b(11);
    std::vector<Bytes> sent;
    for (uint32_t i = 0; i <= SL_REPLAY_FRAMES; i++)
        sent.push_back(a.send());
    ASSERT_EQ(b.receive(sent.back()), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(sent[0]), SL_DROP_TOO_LATE);
    for (uint32_t i = SL_REPLAY_FRAMES - 1; i > 0; i--)
        ASSERT_EQ(b.receive(sent[i]), SL_DROP_COUNT) << i;
    for (uint32_t i = 0; i <= SL_REPLAY_FRAMES; i++)
        ASSERT_EQ(b.receive(sent[i]), i == 0 ? SL_DROP_TOO_LATE : SL_DROP_REPLAYED) << i;
}

/* The reference implementation remembers every counter that it has seen. */
TEST(ReplayWindow, MatchesReferenceWindow)
{
    std::mt19937_64 random(5);
    sl_replay replay;
    memset(&replay, 0xff, sizeof(replay)); /* stale state from another sender */
    sl_replay_head head{};
    std::set<uint64_t> accepted;
    uint64_t newest = 0, top = 1;
    for (int i = 0; i < 200000; i++) {
        const uint64_t draw = random();
        if (draw % 8 == 0)
            top += draw >> 8 & (draw % 64 == 0 ? 0xffff : 0x7f);
        const uint64_t back = (draw >> 32) % (SL_REPLAY_FRAMES + 100);
        const uint64_t counter = back < top ? top - back : top;
        const bool expected = counter > newest ||
                              (newest - counter < SL_REPLAY_FRAMES && accepted.count(counter) == 0);
        ASSERT_EQ(sl_replay_is_new(&replay, head, counter), expected) << i;
        ASSERT_EQ(sl_replay_update(&replay, &head, counter), expected) << i;
        if (expected)
            accepted.insert(counter);
        newest = std::max(newest, counter);
    }
}

TEST(ReplayWindow, LargeCounterJumpStillDetectsReplaysWithoutClearingBitmap)
{
    const uint64_t first = 5000, jumped = first + SL_REPLAY_FRAMES;
    sl_replay replay{};
    sl_replay_head head{};
    ASSERT_TRUE(sl_replay_update(&replay, &head, first - 1) &&
                sl_replay_update(&replay, &head, first));
    const sl_replay before = replay;
    ASSERT_TRUE(sl_replay_update(&replay, &head, jumped));
    EXPECT_EQ(memcmp(&before, &replay, sizeof(replay)), 0);
    EXPECT_FALSE(sl_replay_update(&replay, &head, jumped));
    EXPECT_FALSE(sl_replay_update(&replay, &head, first));
    for (uint64_t late = first + 1; late < jumped; late++)
        ASSERT_TRUE(sl_replay_update(&replay, &head, late)) << late;
    for (uint64_t again = first; again <= jumped; again++)
        ASSERT_FALSE(sl_replay_is_new(&replay, head, again)) << again;
}

TEST(ReplayWindow, CounterAtTrailingEdgeOfWindowIsStillDetectedAsReplay)
{
    sl_replay replay{};
    sl_replay_head head{};
    ASSERT_TRUE(sl_replay_update(&replay, &head, 5000));
    ASSERT_TRUE(sl_replay_update(&replay, &head, 5000 + SL_REPLAY_FRAMES - 1));
    EXPECT_FALSE(sl_replay_is_new(&replay, head, 5000));
}

TEST(FrameEncryption, DerivesSenderKeyOnlyForFirstFrame)
{
    Node a(10), b(11);
    ASSERT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    memset((void *)b.seal.trial_key, 0, 64);
    ASSERT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    const uint8_t zeros[64] = {};
    EXPECT_EQ(memcmp((void *)b.seal.trial_key, zeros, sizeof(zeros)), 0)
        << "the key was derived again";
}

TEST(FrameEncryption, OpensFramesOfTwoSuitesThatArriveTogether)
{
    Node a(10), c(12), b(11);
    const struct sl_cluster_key key = make_cluster_key(9, SL_SUITE_AES_256_GCM);
    for (Node *n : {&a, &b, &c})
        ASSERT_EQ(sl_key_ring_install(&n->ring, &key), 0);
    ASSERT_EQ(sl_key_ring_set_primary(&c.ring, key.id), 0);
    std::vector<Bytes> frames;
    for (int i = 0; i < 4; i++) {
        frames.push_back(a.send());
        frames.push_back(c.send());
    }
    std::vector<Bytes> first(frames.begin(), frames.begin() + 2),
        then(frames.begin() + 2, frames.end());
    EXPECT_EQ(b.receive(first), std::vector<sl_drop>(2, SL_DROP_COUNT));
    EXPECT_EQ(b.receive(then), std::vector<sl_drop>(6, SL_DROP_COUNT));
}

TEST(FrameEncryption, TracksReplayPerLane)
{
    Node a0(10, BORN, 1, 0), a1(10, BORN, 1, 1), b(11);
    const Bytes one = a0.send(), other = a1.send();
    EXPECT_EQ(b.receive(one), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(other), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(one), SL_DROP_REPLAYED);
    EXPECT_EQ(b.receive(other), SL_DROP_REPLAYED);
}

TEST(FrameEncryption, RejectsFramesOfOldEpochs)
{
    Node before(10), after(10, BORN + 60, 2), next(10, BORN + 70, 3), b(11);
    const Bytes delivered = before.send(), undelivered = before.send();
    ASSERT_EQ(b.receive(delivered), SL_DROP_COUNT);
    ASSERT_EQ(b.receive(after.send()), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(delivered), SL_DROP_REPLAYED);
    ASSERT_EQ(b.receive(next.send()), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(delivered), SL_DROP_OLD_KEY_EPOCH);
    EXPECT_EQ(b.receive(undelivered), SL_DROP_OLD_KEY_EPOCH);
}

/* Two nodes may share a name by mistake. Their engines resolve that, so each must receive the
 * other's frames. */
TEST(FrameEncryption, AcceptsTwoNodesWithSameName)
{
    Node first(10), second(10, BORN + 60, 2), b(11);
    for (int i = 0; i < 3; i++) {
        EXPECT_EQ(b.receive(first.send()), SL_DROP_COUNT);
        EXPECT_EQ(b.receive(second.send()), SL_DROP_COUNT);
    }
}

TEST(FrameEncryption, ReportsNewestCounterAfterSenderClockRollback)
{
    Node before(10), after(10, BORN - 1000000, 2), b(11);
    ASSERT_EQ(b.receive(before.send()), SL_DROP_COUNT);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(after.send(), nullptr, &newest), SL_DROP_OLD_KEY_EPOCH);
    EXPECT_EQ(newest, before.seal.counter);
    after.shared.epoch.count_from = sl_key_number_from_counter(newest) + 1;
    EXPECT_EQ(b.receive(after.send()), SL_DROP_COUNT);
}

TEST(FrameEncryption, ChangesKeysWithoutLosingAFrame)
{
    Node a(10), b(11);
    const struct sl_cluster_key key = make_cluster_key(2, SL_SUITE_AES_256_GCM);
    const uint16_t old_id = a.ring.keys[0].id;
    const Bytes before = a.send(), late = a.send();
    ASSERT_EQ(b.receive(before), SL_DROP_COUNT);
    for (Node *n : {&a, &b})
        ASSERT_EQ(sl_key_ring_install(&n->ring, &key), 0);
    ASSERT_EQ(sl_key_ring_set_primary(&a.ring, key.id), 0);
    /* a uses the new key, b the old one */
    EXPECT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(late), SL_DROP_COUNT);
    EXPECT_EQ(a.receive(b.send()), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(before), SL_DROP_REPLAYED);

    const Bytes older = b.send();
    ASSERT_EQ(sl_key_ring_retire(&a.ring, old_id), 0);
    EXPECT_EQ(a.receive(older), SL_DROP_KEY_UNKNOWN);
}

void replace_key(Node &node, const sl_cluster_key &key)
{
    sl_key_ring next{};
    ASSERT_EQ(sl_key_ring_install(&next, &key), 0);
    sl_key_ring_prepare_successor(&next, &node.ring, 1);
    node.ring = next;
}

TEST(FrameEncryption, NewKeyWithSameIdReplacesOldKey)
{
    Node a(10), b(11), thief(12);
    sl_cluster_key key = make_cluster_key(2);
    key.id = a.ring.keys[0].id;
    memcpy(key.check, a.ring.keys[0].check, sizeof(key.check)); /* The check is guessable. */
    ASSERT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    ASSERT_EQ(b.receive(thief.send()), SL_DROP_COUNT);
    replace_key(a, key);
    replace_key(b, key);
    EXPECT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(thief.send()), SL_DROP_AUTH_FAILED);
}

TEST(FrameEncryption, ReinstalledKeyAllowsNoReplay)
{
    Node a(10), b(11);
    const Bytes first = a.send();
    ASSERT_EQ(b.receive(first), SL_DROP_COUNT);
    for (uint8_t secret : {2, 1}) {
        replace_key(a, make_cluster_key(secret));
        replace_key(b, make_cluster_key(secret));
        EXPECT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    }
    EXPECT_EQ(b.receive(first), SL_DROP_REPLAYED);
}

TEST(FrameEncryption, RekeysAtFrameLimit)
{
    Node a(10), b(11);
    ASSERT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    const uint32_t number = a.seal.key_number;
    a.seal.counter = ((uint64_t)number + 1) << SL_KEY_FRAMES_BITS;
    a.seal.counter -= 2;
    ASSERT_EQ(b.receive(a.send()), SL_DROP_COUNT);
    EXPECT_EQ(a.seal.key_number, number);
    const Bytes frame = a.send();
    EXPECT_EQ(a.seal.key_number, number + 1);
    EXPECT_EQ(b.receive(frame), SL_DROP_COUNT);
}

TEST(FrameEncryption, AttackerCannotEvictReplayWindowWithPrecomputedIdCollisions)
{
    Node member(1), attacker(2), target(3);
    target.shared.secret = {7, 8};
    target.shared.lanes = nullptr;
    Memory memory(4u << 20);
    ASSERT_TRUE(sl_seal_create(&target.seal, &memory.arena, &target.shared, Node::MEMBERS, 0));
    const Bytes recorded = member.send();
    ASSERT_EQ(target.receive(recorded), SL_DROP_COUNT);
    auto collides = [&](uint64_t id, uint32_t which) {
        return sl_association_bucket(&attacker.seal.rx_sas, id, 0, which) ==
               sl_association_bucket(&attacker.seal.rx_sas, member.id, 0, which);
    };
    for (uint64_t id = 100, sent = 0; sent < 32; id += 0x9e3779b97f4a7c15) {
        if (!collides(id, 0) || !collides(id, 1))
            continue;
        ASSERT_EQ(target.receive(Node(id, BORN + 9).send()), SL_DROP_COUNT);
        sent++;
    }
    EXPECT_EQ(target.receive(recorded), SL_DROP_REPLAYED);
}

TEST(FrameEncryption, EvictsOldestEpochsForNewSenders)
{
    Node b(11);
    for (uint64_t i = 0; i < 20 * Node::MEMBERS; i++) {
        Node sender(i * 0x9e3779b97f4a7c15ull | 1, BORN + i);
        const Bytes frame = sender.send();
        ASSERT_EQ(b.receive(frame), SL_DROP_COUNT);
        ASSERT_EQ(b.receive(frame), SL_DROP_REPLAYED);
    }
}

/*
 * Frames that an on-path attacker can construct. Each run uses a new seed, so --gtest_repeat=100
 * tries 100 million.
 */
TEST(FrameEncryption, AcceptsNoneOfAMillionHostileFrames)
{
    static uint64_t seed = 1;
    std::mt19937_64 random(seed++);
    Node a(10), other_group(10), earlier(10, BORN - 60, 2), b(11);
    const struct sl_cluster_key other = make_cluster_key(2);
    other_group.ring = {};
    ASSERT_EQ(sl_key_ring_install(&other_group.ring, &other), 0);
    std::vector<Bytes> delivered, fresh, foreign, old;
    for (int i = 0; i < 64; i++) {
        delivered.push_back(a.send());
        fresh.push_back(a.send());
        foreign.push_back(other_group.send());
        old.push_back(earlier.send());
        ASSERT_EQ(b.receive(delivered.back()), SL_DROP_COUNT);
    }
    const uint32_t slots_used = b.seal.rx_sas.slots_used;
    for (int burst = 0; burst < 1000000 / SL_SEAL_BURST_MAX; burst++) {
        std::vector<Bytes> frames;
        for (int i = 0; i < SL_SEAL_BURST_MAX; i++) {
            const uint64_t draw = random(), which = draw >> 2 & 63;
            switch (draw & 3) {
            case 0:
                frames.push_back(delivered[which]);
                break;
            case 1: /* with one changed bit that is not in the fields which admission refuses */
                frames.push_back(fresh[which]);
                frames.back()[4 + (draw >> 8) % (fresh[which].size() - 4)] ^=
                    (uint8_t)(1 << (draw >> 32 & 7));
                break;
            case 2:
                frames.push_back(foreign[which]);
                break;
            default:
                frames.push_back(old[which]);
            }
        }
        for (sl_drop refused : b.receive(frames))
            ASSERT_NE(refused, SL_DROP_COUNT) << "burst " << burst << " of seed " << seed - 1;
    }
    EXPECT_EQ(b.seal.rx_sas.slots_used, slots_used) << "hostile frames consumed slots";
    for (const Bytes &frame : fresh)
        EXPECT_EQ(b.receive(frame), SL_DROP_COUNT) << "hostile frames locked the member out";
}

TEST(KeyRing, InstallsUsesAndRetiresKeys)
{
    sl_key_ring ring{};
    const struct sl_cluster_key keys[] = {make_cluster_key(1), make_cluster_key(2),
                                          make_cluster_key(3)};
    for (const auto &key : keys)
        ASSERT_EQ(sl_key_ring_install(&ring, &key), 0);
    EXPECT_EQ(sl_key_ring_install(&ring, &keys[1]), -EALREADY);
    EXPECT_EQ(sl_key_ring_set_primary(&ring, keys[0].id), -EALREADY) << "the first is used at once";
    ASSERT_EQ(sl_key_ring_set_primary(&ring, keys[2].id), 0);
    EXPECT_EQ(sl_key_ring_retire(&ring, keys[2].id), -EBUSY);
    ASSERT_EQ(sl_key_ring_retire(&ring, keys[0].id), 0);
    EXPECT_EQ(ring.keys[0].id, keys[2].id);
    EXPECT_EQ(sl_key_ring_find(&ring, keys[0].id), nullptr);
    EXPECT_EQ(sl_key_ring_retire(&ring, keys[0].id), -ENOENT);
    EXPECT_EQ(sl_key_ring_set_primary(&ring, keys[0].id), -ENOENT);
    const uint8_t zeros[sizeof(struct sl_cluster_key)] = {};
    EXPECT_EQ(memcmp(&ring.keys[2], zeros, sizeof(zeros)), 0) << "a secret is left behind";
}

TEST(KeyRing, RejectsTooManyKeysAndDuplicateIds)
{
    sl_key_ring ring{};
    struct sl_cluster_key key = make_cluster_key(1);
    ASSERT_EQ(sl_key_ring_install(&ring, &key), 0);
    key.secret[0] ^= 1;
    EXPECT_EQ(sl_key_ring_install(&ring, &key), -EEXIST);
    for (uint8_t i = 2; i <= SL_RING_KEYS_MAX; i++) {
        key = make_cluster_key(i);
        ASSERT_EQ(sl_key_ring_install(&ring, &key), 0);
    }
    key = make_cluster_key(99);
    EXPECT_EQ(sl_key_ring_install(&ring, &key), -ENOSPC);
}

Bytes make_frame(uint32_t sender, uint64_t count)
{
    static Node any(1);
    any.id = sl_hash(&any.shared.secret, &sender, sizeof(sender));
    Bytes frame = any.send();
    sl_aead_op text;
    sl_envelope_write_header(frame.data(), &any.ring.keys[0], 1, 0,
                             (BORN << SL_KEY_FRAMES_BITS) + count);
    sl_envelope_prepare_key(suites(), &any.ring.keys[0], nullptr, frame.data(), BORN,
                            any.seal.trial_key);
    sl_envelope_init_op(&text, any.seal.trial_key, frame.data(), (uint32_t)frame.size());
    sl_aead_seal_burst(&suites()[any.ring.keys[0].suite], &text, 1);
    return frame;
}

TEST(FrameEncryption, RejectsReplaysWhenSendersOutnumberKeyCacheSlots)
{
    constexpr uint32_t SENDERS = SL_PREPARED_KEYS_MAX + 1000;
    Node b(11, BORN, 1, 0, nullptr, SENDERS);
    const std::pair<std::vector<uint64_t>, std::vector<uint64_t>> new_and_replayed[] = {
        {{1, 2}, {}}, {{}, {1, 2}}, {{5, 4}, {1, 2, 4, 5}}};
    for (const auto &[fresh, replayed] : new_and_replayed) {
        for (uint32_t i = 0; i < SENDERS; i++) {
            for (uint64_t count : fresh)
                ASSERT_EQ(b.receive(make_frame(i, count)), SL_DROP_COUNT) << i;
            for (uint64_t count : replayed)
                ASSERT_EQ(b.receive(make_frame(i, count)), SL_DROP_REPLAYED) << i;
        }
    }
    EXPECT_EQ(b.seal.rx_sas.slots_used, (uint32_t)SL_PREPARED_KEYS_MAX);
}

TEST(FrameEncryption, DerivedKeysSurviveCacheEvictionButNotKeyRingChange)
{
    constexpr uint32_t SENDERS = SL_PREPARED_KEYS_MAX + 1000;
    Node b(11, BORN, 1, 0, nullptr, SENDERS);
    for (uint32_t i = 0; i < SENDERS; i++)
        ASSERT_EQ(b.receive(make_frame(i, 1)), SL_DROP_COUNT);
    b.ring.keys[0].secret[0] ^= 1; /* any further derivation yields a wrong key */
    const uint32_t next_slot = b.seal.rx_sas.next_slot;
    for (uint32_t i = 0; i < SENDERS; i++) {
        const Bytes frame = make_frame(i, 5000);
        Bytes forged = frame;
        forged.back() ^= 1;
        ASSERT_EQ(b.receive(forged), SL_DROP_AUTH_FAILED) << i;
        ASSERT_EQ(b.receive(frame), SL_DROP_COUNT) << i;
        ASSERT_EQ(b.receive(frame), SL_DROP_REPLAYED) << i;
    }
    EXPECT_EQ(b.seal.rx_sas.next_slot, next_slot) << "rare senders evict nobody";
    EXPECT_EQ(b.receive(make_frame(0, 4999)), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(make_frame(0, 4999)), SL_DROP_REPLAYED);
    EXPECT_EQ(b.receive(make_frame(1, 1 << SL_KEY_FRAMES_BITS)), SL_DROP_AUTH_FAILED);
    b.ring.number++;
    EXPECT_EQ(b.receive(make_frame(2, 10000)), SL_DROP_AUTH_FAILED);
}

} // namespace
