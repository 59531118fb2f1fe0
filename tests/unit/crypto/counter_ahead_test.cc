/* SPDX-License-Identifier: BSD-3-Clause */
/* Somebody who has the cluster's key seals frames in a member's name, with counters that the member
 * cannot have reached. */
#include "lib/api/word.h"
#include "lib/crypto/seal/key_epoch.h"
#include "tests/unit/crypto/seal_fixture.h"

namespace
{

using namespace seal_test;

constexpr uint64_t NOW = SL_GENERATION_EPOCH_S + 1000000; /* s since 1970 */
constexpr uint64_t LATEST = NOW + SL_GENERATION_AHEAD_S;  /* the latest start that is accepted */

struct CounterAhead : ::testing::Test {
    Node member{10, NOW}, b{11, NOW};

    void SetUp() override
    {
        b.seal.heard.now_s = NOW;
        ASSERT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    }

    /* Sends a frame of the life with this salt, under this counter. */
    sl_drop claim(uint32_t salt, uint64_t counter)
    {
        Node adversary(10, sl_key_number(counter), salt);
        adversary.seal.counter = counter - 1;
        return b.receive(adversary.send());
    }

    /* The member sends a frame, and obeys the answer as in lib/fastpath/sealed.c. */
    sl_drop send_and_obey(uint64_t now_s)
    {
        uint64_t newest = 0;
        const sl_drop refused = b.receive(member.send(), nullptr, &newest);
        const uint64_t next = sl_key_number(newest) + 1;
        if (newest == 0)
            return refused;
        if (next + 60 <= now_s + SL_GENERATION_AHEAD_S)
            sl_key_epoch_note_heard(&member.shared, newest, (uint32_t)next, newest);
        else
            sl_key_epoch_note_too_late(&member.shared, newest, now_s, newest);
        return refused;
    }

    static uint64_t last_of(uint64_t number)
    {
        return ((number + 1) << SL_KEY_FRAMES_BITS) - 2;
    }
};

TEST_F(CounterAhead, OfTheMembersLifeIsRefused)
{
    EXPECT_EQ(claim(member.salt, SL_COUNTER_MAX - 1), SL_DROP_FUTURE_GENERATION);
    EXPECT_EQ(claim(member.salt, last_of(LATEST)), SL_DROP_FUTURE_GENERATION);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
}

TEST_F(CounterAhead, OfALaterLifeIsRefusedIfNoneCanHaveBegunThen)
{
    EXPECT_EQ(claim(2, SL_COUNTER_MAX - 1), SL_DROP_FUTURE_GENERATION);
    EXPECT_EQ(claim(2, last_of(LATEST + 1)), SL_DROP_FUTURE_GENERATION);
    EXPECT_EQ(claim(2, last_of(LATEST)), SL_DROP_COUNT) << "a clock may be wrong by decades";
}

/* A receiver remembers two lives of each lane, so made-up lives could displace the real one. */
TEST_F(CounterAhead, OfLaterLivesMutesNeitherThisLifeNorTheNext)
{
    for (uint32_t salt = 2; salt < 10; salt++)
        ASSERT_EQ(claim(salt, last_of(LATEST - 10 + salt)), SL_DROP_COUNT);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    Node next(10, NOW + 1, 77);
    EXPECT_EQ(b.receive(next.send()), SL_DROP_COUNT);
}

/* A receiver must accept counters that an honest sender may have reached since its last frame. */
TEST_F(CounterAhead, ByLittleMutesTheMemberUntilItHearsOfIt)
{
    ASSERT_EQ(claim(member.salt, last_of(NOW + 1000)), SL_DROP_COUNT);
    ASSERT_EQ(claim(2, last_of(LATEST)), SL_DROP_COUNT);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(member.send(), nullptr, &newest), SL_DROP_REPLAYED);
    ASSERT_EQ(sl_key_number(newest), NOW + 1000);
    sl_key_epoch_note_heard(&member.shared, newest, sl_key_number(newest) + 1, 1);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
}

TEST_F(CounterAhead, OfTheNearFutureMutesTheMemberUntilItHearsOfIt)
{
    ASSERT_EQ(claim(2, last_of(LATEST)), SL_DROP_COUNT);
    for (uint32_t salt = 3; salt < 6; salt++) {
        const uint64_t number = NOW + SL_KEY_EPOCH_AHEAD_S + (salt - 3) * 2;
        ASSERT_EQ(claim(salt, last_of(number)), SL_DROP_COUNT);
        uint64_t newest = 0;
        ASSERT_EQ(b.receive(member.send(), nullptr, &newest), SL_DROP_OLD_KEY_EPOCH);
        ASSERT_EQ(sl_key_number(newest), number);
        sl_key_epoch_note_heard(&member.shared, newest, sl_key_number(newest) + 1, salt);
        EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    }
}

/* The attacker has also sent the member a NACK. */
TEST_F(CounterAhead, MutesNoMemberThatWasToldToCountFromTheFarFuture)
{
    sl_key_epoch_note_heard(&member.shared, last_of(LATEST - 101), LATEST - 100, 1);
    ASSERT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    ASSERT_EQ(sl_key_number(member.seal.counter), LATEST - 100);
    ASSERT_EQ(claim(2, last_of(LATEST)), SL_DROP_COUNT);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(member.send(), nullptr, &newest), SL_DROP_OLD_KEY_EPOCH);
    sl_key_epoch_note_too_late(&member.shared, newest, NOW + 1, 2);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    EXPECT_EQ(sl_key_number(member.seal.counter), NOW + 1);
    const uint64_t salt = member.seal.boot_salt;
    sl_key_epoch_note_too_late(&member.shared, newest, NOW + 2, 3);
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT);
    EXPECT_EQ(member.seal.boot_salt, salt) << "it has come back already";
}

/* Each made-up life sends one frame, whose counter is a little above that of the life before. */
TEST_F(CounterAhead, InSmallStepsMutesTheMemberForSecondsOnly)
{
    constexpr uint64_t STEP = 4096, STEPS = 1000;
    ASSERT_EQ(claim(2, last_of(LATEST)), SL_DROP_COUNT);
    ASSERT_EQ(claim(3, last_of(NOW + SL_KEY_EPOCH_AHEAD_S)), SL_DROP_COUNT);
    ASSERT_EQ(claim(4, last_of(NOW + SL_KEY_EPOCH_AHEAD_S + 1)), SL_DROP_COUNT);
    for (uint64_t i = 1; i <= STEPS; i++) {
        (void)claim(2, last_of(LATEST + i * STEP));
        (void)claim(4, last_of(NOW + SL_KEY_EPOCH_AHEAD_S + 1 + i * STEP));
    }
    sl_drop refused = SL_DROP_OLD_KEY_EPOCH;
    for (uint64_t second = 1; second < 5 && refused != SL_DROP_COUNT; second++) {
        b.seal.heard.now_s = NOW + second;
        for (uint32_t i = 0; i < 5 && refused != SL_DROP_COUNT; i++)
            refused = send_and_obey(NOW + second);
    }
    EXPECT_EQ(refused, SL_DROP_COUNT);
    member.seal.counter = last_of(sl_key_number(member.seal.counter));
    EXPECT_EQ(b.receive(member.send()), SL_DROP_COUNT) << "under the next key";
}

/* Otherwise others could replay what long-running members have sent. */
TEST_F(CounterAhead, OfManyMadeUpMembersTakesNoRealOnesRoomForGood)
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

/* Its clock is ahead, and was not in its life before. */
TEST_F(CounterAhead, OfTheMemberItselfIsWhatItHearsOfAfterItWasPutBack)
{
    Node next(10, NOW + 2 * SL_KEY_EPOCH_AHEAD_S, 2);
    ASSERT_EQ(b.receive(next.send()), SL_DROP_COUNT);
    next.seal.counter--;
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(next.send(), nullptr, &newest), SL_DROP_REPLAYED);
    EXPECT_EQ(sl_key_number(newest), NOW + 2 * SL_KEY_EPOCH_AHEAD_S);
}

/* It had a wrong clock, and somebody has recorded its frames. */
TEST_F(CounterAhead, OfTheMemberItselfIsAcceptedOnceAlsoAfterLaterLives)
{
    Node first(10, NOW + 100000000, 2), second(10, NOW + 200000000, 3);
    const std::vector<Bytes> recorded = {first.send(), second.send()};
    for (const Bytes &frame : recorded)
        ASSERT_EQ(b.receive(frame), SL_DROP_COUNT);
    for (uint32_t life = 1; life < 5; life++) {
        Node next(10, NOW + life, 10 + life);
        ASSERT_EQ(b.receive(next.send()), SL_DROP_COUNT);
        for (const Bytes &frame : recorded)
            EXPECT_NE(b.receive(frame), SL_DROP_COUNT) << "after life " << life;
    }
}

} // namespace
