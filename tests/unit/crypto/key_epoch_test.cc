/* SPDX-License-Identifier: BSD-3-Clause */
/* Key epochs of nodes whose counters roll back, as after a VM snapshot is restored. */
#include <algorithm>
#include <cstdlib>

#include "lib/base/hash.h"
#include "lib/crypto/seal/key_epoch.h"
#include "tests/unit/crypto/seal_fixture.h"

namespace
{

using namespace seal_test;

constexpr uint64_t ZERO_US = BORN * 1000000; /* the wall clock when the monotonic one was 0 */
constexpr uint64_t SECOND_US = 1000000;

uint64_t frame_salt(const Bytes &frame)
{
    return sl_be64_load(&frame[SL_HEADER_SALT_AT]);
}

uint64_t frame_tag(const Bytes &frame)
{
    return sl_be64_load(&frame[AT_TAG]);
}

/*
 * Tell `a` the newest counter that `member` has received from it, as the reply to a replayed frame
 * does.
 */
void deliver_nack(Node &a, Node &member, uint64_t received)
{
    sl_key_epoch_handle_old_counter(&a.shared, received, sl_key_number_from_counter(received) + 1,
                                    frame_tag(member.send()));
}

TEST(KeyEpoch, RolledBackSenderRecoversAfterOldCounterReply)
{
    Node before(10), restored(10), b(11);
    for (int i = 0; i < 2000; i++)
        ASSERT_EQ(b.receive(before.send()), SL_DROP_COUNT);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(restored.send(), nullptr, &newest), SL_DROP_TOO_LATE);
    ASSERT_EQ(newest, before.seal.counter);
    deliver_nack(restored, b, newest);
    EXPECT_EQ(b.receive(restored.send()), SL_DROP_COUNT);
}

TEST(KeyEpoch, FirstEpochIsAcceptedForAnyWallClock)
{
    for (uint64_t wall_s : {(uint64_t)0, BORN, (uint64_t)3500000000, UINT64_MAX / 1000}) {
        Node a(10), b(11);
        a.shared.epoch = sl_key_epoch_initial(wall_s);
        EXPECT_EQ(b.receive(a.send()), SL_DROP_COUNT) << wall_s;
    }
}

/* The receiver has also seen the epoch that followed the first restore. */
TEST(KeyEpoch, RecoversFromSecondRestoreOfSameSnapshot)
{
    Node first(10), second(10), third(10), b(11);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(first.send()), SL_DROP_COUNT);
    for (Node *restored : {&second, &third}) {
        ASSERT_EQ(b.receive(restored->send(), nullptr, &newest), SL_DROP_REPLAYED);
        deliver_nack(*restored, b, newest);
        ASSERT_EQ(b.receive(restored->send()), SL_DROP_COUNT);
    }
    EXPECT_NE(second.seal.boot_salt, third.seal.boot_salt);
}

TEST(KeyEpoch, IsNotRenewedIfCounterReportedByPeerShowsNoRollback)
{
    Node a(10), b(11);
    const uint64_t salt = frame_salt(a.send());
    deliver_nack(a, b, a.seal.counter);
    EXPECT_EQ(frame_salt(a.send()), salt);
    deliver_nack(a, b, 1ull << 56 | (a.seal.counter + 1)); /* A nonexistent lane. */
    EXPECT_EQ(frame_salt(a.send()), salt);
}

/* An attacker who could choose the salt could cause nonce reuse under a pair key. */
TEST(KeyEpoch, NewSaltDependsOnNodeSecret)
{
    Node a(10), guessed(10);
    a.shared.secret = {1, 2};
    for (Node *n : {&a, &guessed})
        sl_key_epoch_renew(&n->shared, BORN + 1, 7);
    EXPECT_NE(frame_salt(a.send()), frame_salt(guessed.send()));
}

/* Two epochs with equal counters and salts would use the same key. */
TEST(KeyEpoch, RenewalCanChangeEverySaltBit)
{
    Node a(10);
    const uint64_t first = frame_salt(a.send());
    uint64_t changed = 0;
    for (uint64_t entropy = 0; entropy < 64; entropy++) {
        sl_key_epoch_renew(&a.shared, 0, entropy);
        changed |= frame_salt(a.send()) ^ first;
    }
    EXPECT_EQ(changed, UINT64_MAX);
}

/* Each reset reuses counter values, so frequent resets would risk a salt collision. */
TEST(KeyEpoch, RepeatedResetsOfFarFutureEpochBackOffExponentially)
{
    PairNode a(10);
    uint32_t returns = 0;
    for (uint64_t now_s = BORN; now_s < BORN + 1000; now_s++) {
        sl_key_epoch_renew(&a.shared, BORN + 2 * SL_KEY_EPOCH_AHEAD_S, 1);
        sl_key_epoch_handle_excessive_counter(&a.shared, SL_COUNTER_MAX, now_s, 2);
        returns += a.shared.epoch.count_from == now_s;
    }
    EXPECT_EQ(returns, 10u);
}

TEST(KeyEpoch, IsKeptWhileWallClockSlews)
{
    Node a(10);
    const uint64_t salt = frame_salt(a.send());
    for (uint64_t i = 0; i < 100; i++)
        sl_key_epoch_check_clock_jump(&a.shared, ZERO_US + i * 500);
    EXPECT_EQ(frame_salt(a.send()), salt);
}

/* A jump may be a mere clock correction, so the renewal must not lose frames. */
TEST(KeyEpoch, IsRenewedWhenWallClockJumps)
{
    Node a(10), b(11);
    std::vector<uint64_t> salts = {frame_salt(a.send())};
    uint64_t zero_us = ZERO_US;
    sl_key_epoch_check_clock_jump(&a.shared, zero_us);
    for (uint64_t jump_us :
         {SECOND_US / 6, SECOND_US, -SECOND_US, 86400 * SECOND_US, -40 * 365 * 86400 * SECOND_US}) {
        sl_key_epoch_check_clock_jump(&a.shared, zero_us += jump_us);
        const Bytes frame = a.send();
        EXPECT_EQ(b.receive(frame), SL_DROP_COUNT);
        EXPECT_EQ(std::count(salts.begin(), salts.end(), frame_salt(frame)), 0);
        salts.push_back(frame_salt(frame));
    }
    EXPECT_EQ(sl_key_number_from_counter(a.seal.counter), BORN)
        << "the next start would be refused";
}

uint64_t frames()
{
    const char *more = getenv("SL_FRAMES");
    return more != nullptr ? strtoull(more, nullptr, 10) : 100000;
}

/*
 * Seal `count` frames. For each, append to `used` a hash of the header fields that determine its
 * key and nonce.
 */
void seal_many(Node &a, uint64_t count, std::vector<uint64_t> &used)
{
    const sl_hash_key key = {1, 2};
    const sl_header header = a.header();
    uint8_t frame[SL_HEADER_BYTES + 24] = {};
    for (uint64_t i = 0; i < count; i++) {
        sl_header_write(frame, &header);
        sl_seal_encrypt(&a.seal, frame, sizeof(frame), 0, 0);
        used.push_back(sl_hash(&key, frame + 4, SL_HEADER_PROBE_AT - 4));
    }
}

/* Restores the same snapshot repeatedly. Set SL_FRAMES=10000000 to compare ten million frames. */
TEST(KeyEpoch, NoNonceReuseAfterDetectedRollback)
{
    constexpr uint64_t EPOCHS = 10;
    std::vector<uint64_t> used;
    used.reserve(frames());
    Node member(11);
    uint64_t received = 0;
    for (uint64_t epoch = 0; epoch < EPOCHS; epoch++) {
        Node a(10);
        sl_key_epoch_check_clock_jump(&a.shared, ZERO_US);
        if (epoch % 2 == 1)
            sl_key_epoch_check_clock_jump(&a.shared, ZERO_US + epoch * 600 * SECOND_US);
        else if (epoch > 0)
            deliver_nack(a, member, received);
        seal_many(a, frames() / EPOCHS, used);
        received = a.seal.counter;
    }
    std::sort(used.begin(), used.end());
    EXPECT_EQ(std::adjacent_find(used.begin(), used.end()), used.end());
    printf("%zu frames, none with the key and nonce of another\n", used.size());
}

} // namespace
