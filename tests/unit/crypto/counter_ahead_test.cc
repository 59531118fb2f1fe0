/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An attacker with the cluster key impersonates a member, using counters that the member cannot
 * have reached.
 */
#include "lib/crypto/seal/key_epoch.h"
#include "lib/host/word.h"
#include "tests/unit/crypto/seal_fixture.h"

namespace
{

using namespace seal_test;

constexpr uint64_t NOW = SL_GENERATION_EPOCH_S + 1000000; /* Unix time in seconds */
constexpr uint64_t LATEST = NOW + SL_GENERATION_AHEAD_S;  /* the latest start that is accepted */

struct FutureTxCounter : ::testing::Test {
    Node member{10, NOW}, b{11, NOW};

    void SetUp() override
    {
        b.seal.rx_sas.now_s = NOW;
        ASSERT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    }

    /* Forge a frame with this salt and counter. */
    sl_drop send_forged(uint32_t salt, uint64_t counter)
    {
        Node adversary(10, sl_key_number_from_counter(counter), salt);
        adversary.seal.counter = counter - 1;
        return b.receive(adversary.send());
    }

    /* Send a frame from the member and handle a rejection as the fast path does. */
    sl_drop send_and_handle_nack(uint64_t now_s)
    {
        uint64_t newest = 0;
        const sl_drop refused = b.receive(member.send(), nullptr, &newest);
        const uint64_t next = sl_key_number_from_counter(newest) + 1;
        if (newest == 0)
            return refused;
        if (next + 60 <= now_s + SL_GENERATION_AHEAD_S)
            sl_key_epoch_handle_old_counter(&member.shared, newest, (uint32_t)next, newest);
        else
            sl_key_epoch_handle_excessive_counter(&member.shared, newest, now_s, newest);
        return refused;
    }

    static uint64_t last_counter(uint64_t number)
    {
        return ((number + 1) << SL_KEY_FRAMES_BITS) - 2;
    }
};

TEST_F(FutureTxCounter, ImplausibleCounterInCurrentEpochIsRejected)
{
    EXPECT_EQ(send_forged(member.salt, SL_COUNTER_MAX - 1), SL_DROP_FUTURE_GENERATION);
    EXPECT_EQ(send_forged(member.salt, last_counter(LATEST)), SL_DROP_FUTURE_GENERATION);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
}

TEST_F(FutureTxCounter, EpochBeyondClockToleranceIsRejected)
{
    EXPECT_EQ(send_forged(2, SL_COUNTER_MAX - 1), SL_DROP_FUTURE_GENERATION);
    EXPECT_EQ(send_forged(2, last_counter(LATEST + 1)), SL_DROP_FUTURE_GENERATION);
    EXPECT_EQ(send_forged(2, last_counter(LATEST)), SL_DROP_COUNT)
        << "a clock may be wrong by decades";
}

/* A receiver tracks two key epochs per lane, so forged epochs could evict the real one. */
TEST_F(FutureTxCounter, ForgedKeyEpochsDoNotLockOutRealSender)
{
    for (uint32_t salt = 2; salt < 10; salt++)
        ASSERT_EQ(send_forged(salt, last_counter(LATEST - 10 + salt)), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    Node next(10, NOW + 1, 77);
    EXPECT_EQ(b.receive(next.send()), SL_DROP_COUNT);
}

/* A receiver must accept counters that an honest sender may have reached since its last frame. */
TEST_F(FutureTxCounter, MemberRecoversFromSmallForgedJumpOfItsCounter)
{
    ASSERT_EQ(send_forged(member.salt, last_counter(NOW + 1000)), SL_DROP_COUNT);
    ASSERT_EQ(send_forged(2, last_counter(LATEST)), SL_DROP_COUNT);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(member.send(), nullptr, &newest), SL_DROP_TOO_LATE);
    ASSERT_EQ(sl_key_number_from_counter(newest), NOW + 1000);
    sl_key_epoch_handle_old_counter(&member.shared, newest, sl_key_number_from_counter(newest) + 1,
                                    1);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
}

TEST_F(FutureTxCounter, MemberRecoversFromForgedNearFutureKeyEpoch)
{
    ASSERT_EQ(send_forged(2, last_counter(LATEST)), SL_DROP_COUNT);
    for (uint32_t salt = 3; salt < 6; salt++) {
        const uint64_t number = NOW + SL_KEY_EPOCH_AHEAD_S + (salt - 3) * 2;
        ASSERT_EQ(send_forged(salt, last_counter(number)), SL_DROP_COUNT);
        uint64_t newest = 0;
        ASSERT_EQ(b.receive(member.send(), nullptr, &newest), SL_DROP_OLD_KEY_EPOCH);
        ASSERT_EQ(sl_key_number_from_counter(newest), number);
        sl_key_epoch_handle_old_counter(&member.shared, newest,
                                        sl_key_number_from_counter(newest) + 1, salt);
        EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    }
}

/* The attacker has also sent the member a NACK. */
TEST_F(FutureTxCounter, MemberRecoversAfterForgedReplyPushesItsCounterFarAhead)
{
    sl_key_epoch_handle_old_counter(&member.shared, last_counter(LATEST - 101), LATEST - 100, 1);
    ASSERT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    ASSERT_EQ(sl_key_number_from_counter(member.seal.counter), LATEST - 100);
    ASSERT_EQ(send_forged(2, last_counter(LATEST)), SL_DROP_COUNT);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(member.send(), nullptr, &newest), SL_DROP_OLD_KEY_EPOCH);
    sl_key_epoch_handle_excessive_counter(&member.shared, newest, NOW + 1, 2);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    EXPECT_EQ(sl_key_number_from_counter(member.seal.counter), NOW + 1);
    const uint64_t salt = member.seal.boot_salt;
    sl_key_epoch_handle_excessive_counter(&member.shared, newest, NOW + 2, 3);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    EXPECT_EQ(member.seal.boot_salt, salt) << "the counter was already reset";
}

/* The attacker advances the counters of its forged epochs in small steps. */
TEST_F(FutureTxCounter, RepeatedCounterJumpsBlockMemberOnlyForSeconds)
{
    constexpr uint64_t STEP = 4096, STEPS = 1000;
    ASSERT_EQ(send_forged(2, last_counter(LATEST)), SL_DROP_COUNT);
    ASSERT_EQ(send_forged(3, last_counter(NOW + SL_KEY_EPOCH_AHEAD_S)), SL_DROP_COUNT);
    ASSERT_EQ(send_forged(4, last_counter(NOW + SL_KEY_EPOCH_AHEAD_S + 1)), SL_DROP_COUNT);
    for (uint64_t i = 1; i <= STEPS; i++) {
        (void)send_forged(2, last_counter(LATEST + i * STEP));
        (void)send_forged(4, last_counter(NOW + SL_KEY_EPOCH_AHEAD_S + 1 + i * STEP));
    }
    sl_drop refused = SL_DROP_OLD_KEY_EPOCH;
    for (uint64_t second = 1; second < 5 && refused != SL_DROP_COUNT; second++) {
        b.seal.rx_sas.now_s = NOW + second;
        for (uint32_t i = 0; i < 5 && refused != SL_DROP_COUNT; i++)
            refused = send_and_handle_nack(NOW + second);
    }
    EXPECT_EQ(refused, SL_DROP_COUNT);
    member.seal.counter = last_counter(sl_key_number_from_counter(member.seal.counter));
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT) << "under the next key";
}

/* Otherwise an attacker could replay frames from long-running members. */
TEST_F(FutureTxCounter, ForgedSendersDoNotDisableReplayProtection)
{
    for (uint64_t id = 1000; id < 1600; id++) {
        Node made_up(id << 32 | id, NOW + id);
        ASSERT_EQ(b.receive(made_up.send()), SL_DROP_COUNT);
    }
    Node first(10 + 1024, NOW - 1000), second(10 + 2048, NOW - 2000); /* in the same buckets */
    const std::vector<Bytes> recorded = {first.send(), second.send()};
    for (const Bytes &frame : recorded)
        EXPECT_EQ(b.receive(frame), SL_DROP_COUNT);
    for (const Bytes &frame : recorded)
        EXPECT_EQ(b.receive(frame), SL_DROP_REPLAYED);
}

/* The member's clock is ahead now, but was correct in its previous epoch. */
TEST_F(FutureTxCounter, ReplayRejectionReportsNewestCounterOfRolledBackSender)
{
    Node next(10, NOW + 2 * SL_KEY_EPOCH_AHEAD_S, 2);
    ASSERT_EQ(b.receive(next.send()), SL_DROP_COUNT);
    next.seal.counter--;
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(next.send(), nullptr, &newest), SL_DROP_REPLAYED);
    EXPECT_EQ(sl_key_number_from_counter(newest), NOW + 2 * SL_KEY_EPOCH_AHEAD_S);
}

/* An attacker recorded frames while the member's clock was wrong. */
TEST_F(FutureTxCounter, FutureFramesCannotBeReplayedAfterRestarts)
{
    Node first(10, NOW + 100000000, 2), second(10, NOW + 200000000, 3);
    const std::vector<Bytes> recorded = {first.send(), second.send()};
    for (const Bytes &frame : recorded)
        ASSERT_EQ(b.receive(frame), SL_DROP_COUNT);
    for (uint32_t epoch = 1; epoch < 5; epoch++) {
        Node next(10, NOW + epoch, 10 + epoch);
        ASSERT_EQ(b.receive(next.send()), SL_DROP_COUNT);
        for (const Bytes &frame : recorded)
            EXPECT_NE(b.receive(frame), SL_DROP_COUNT) << "after key epoch " << epoch;
    }
}

} // namespace
