/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes whose counters went back while they ran. */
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

uint64_t salt_of(const Bytes &frame)
{
    return sl_be64_load(&frame[SL_HEADER_SALT_AT]);
}

uint64_t sign_of(const Bytes &frame)
{
    return sl_be64_load(&frame[AT_TAG]);
}

/* Gives `a` the counter that `member` has received from it, as the answer to a replayed frame
 * does. */
void tell(Node &a, Node &member, uint64_t heard)
{
    sl_key_epoch_note_heard(&a.shared, heard, sl_key_number(heard) + 1, sign_of(member.send()));
}

TEST(Life, IsHeardAgainAfterAMembersAnswer)
{
    Node before(10), restored(10), b(11);
    for (int i = 0; i < 2000; i++)
        ASSERT_EQ(b.receive(before.send()), SL_DROP_COUNT);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(restored.send(), nullptr, &newest), SL_DROP_REPLAYED);
    ASSERT_EQ(newest, before.seal.counter);
    tell(restored, b, newest);
    EXPECT_EQ(b.receive(restored.send()), SL_DROP_COUNT);
}

TEST(Life, BeginsWhenOthersAcceptItWhateverTheClockShows)
{
    for (uint64_t wall_s : {(uint64_t)0, BORN, (uint64_t)3500000000, UINT64_MAX / 1000}) {
        Node a(10), b(11);
        a.shared.life = sl_key_epoch_at(wall_s);
        EXPECT_EQ(b.receive(a.send()), SL_DROP_COUNT) << wall_s;
    }
}

/* Its first new life is over; the member has received frames of that life as well. */
TEST(Life, IsHeardAgainAfterASecondReturnToTheSameSnapshot)
{
    Node first(10), second(10), third(10), b(11);
    uint64_t newest = 0;
    ASSERT_EQ(b.receive(first.send()), SL_DROP_COUNT);
    for (Node *restored : {&second, &third}) {
        ASSERT_EQ(b.receive(restored->send(), nullptr, &newest), SL_DROP_REPLAYED);
        tell(*restored, b, newest);
        ASSERT_EQ(b.receive(restored->send()), SL_DROP_COUNT);
    }
    EXPECT_NE(second.seal.boot_salt, third.seal.boot_salt);
}

TEST(Life, GoesOnIfAMemberHeardNoMoreThanWasSent)
{
    Node a(10), b(11);
    const uint64_t salt = salt_of(a.send());
    tell(a, b, a.seal.counter);
    EXPECT_EQ(salt_of(a.send()), salt);
    tell(a, b, 1ull << 56 | (a.seal.counter + 1)); /* of a lane that it does not have */
    EXPECT_EQ(salt_of(a.send()), salt);
}

/* An attacker who chose the salt could have two lives use one nonce under the key of a pair. */
TEST(Life, HasASaltThatTheSenderOfTheSignCannotKnow)
{
    Node a(10), guessed(10);
    a.shared.secret = {1, 2};
    for (Node *n : {&a, &guessed})
        sl_key_epoch_renew(&n->shared, BORN + 1, 7);
    EXPECT_NE(salt_of(a.send()), salt_of(guessed.send()));
}

/* Two lives that count alike have one key if they have one salt. */
TEST(Life, ChangesAllBitsOfTheSalt)
{
    Node a(10);
    const uint64_t first = salt_of(a.send());
    uint64_t changed = 0;
    for (uint64_t sign = 0; sign < 64; sign++) {
        sl_key_epoch_renew(&a.shared, 0, sign);
        changed |= salt_of(a.send()) ^ first;
    }
    EXPECT_EQ(changed, UINT64_MAX);
}

/* Each return lets lives use counters again, and two of many such lives have one salt. */
TEST(Life, OfAMemberWithPairsReturnsFromTheFarFutureEverMoreRarely)
{
    PairNode a(10);
    uint32_t returns = 0;
    for (uint64_t now_s = BORN; now_s < BORN + 1000; now_s++) {
        sl_key_epoch_renew(&a.shared, BORN + 2 * SL_KEY_EPOCH_AHEAD_S, 1);
        sl_key_epoch_note_too_late(&a.shared, SL_COUNTER_MAX, now_s, 2);
        returns += a.shared.life.count_from == now_s;
    }
    EXPECT_EQ(returns, 10u);
}

TEST(Life, GoesOnWhileTheWallClockIsTurnedSlowly)
{
    Node a(10);
    const uint64_t salt = salt_of(a.send());
    for (uint64_t i = 0; i < 100; i++)
        sl_key_epoch_note_wall(&a.shared, ZERO_US + i * 500);
    EXPECT_EQ(salt_of(a.send()), salt);
}

/* Also if only the clock was wrong: then nobody loses a frame. */
TEST(Life, BeginsAnewWhenTheWallClockJumps)
{
    Node a(10), b(11);
    std::vector<uint64_t> salts = {salt_of(a.send())};
    uint64_t zero_us = ZERO_US;
    sl_key_epoch_note_wall(&a.shared, zero_us);
    for (uint64_t jump_us :
         {SECOND_US / 6, SECOND_US, -SECOND_US, 86400 * SECOND_US, -40 * 365 * 86400 * SECOND_US}) {
        sl_key_epoch_note_wall(&a.shared, zero_us += jump_us);
        const Bytes frame = a.send();
        EXPECT_EQ(b.receive(frame), SL_DROP_COUNT);
        EXPECT_EQ(std::count(salts.begin(), salts.end(), salt_of(frame)), 0);
        salts.push_back(salt_of(frame));
    }
    EXPECT_EQ(sl_key_number(a.seal.counter), BORN) << "the next start would be refused";
}

uint64_t frames()
{
    const char *more = getenv("SL_FRAMES");
    return more != nullptr ? strtoull(more, nullptr, 10) : 100000;
}

/* Seals `count` frames, and adds a number for the key and nonce of each one to `used`: both follow
 * from the header behind the flags and before the tag. */
void seal_many(Node &a, uint64_t count, std::vector<uint64_t> &used)
{
    const sl_hash_key key = {1, 2};
    const sl_header header = a.header();
    uint8_t frame[SL_HEADER_BYTES + 24] = {};
    for (uint64_t i = 0; i < count; i++) {
        sl_header_write(frame, &header);
        sl_seal_close_for(&a.seal, frame, sizeof(frame), 0);
        used.push_back(sl_hash(&key, frame + 4, SL_HEADER_PROBE_AT - 4));
    }
}

/* The node returns to one snapshot again and again. SL_FRAMES=10000000 compares ten million frames.
 */
TEST(Life, UsesNoKeyAndNonceTwiceAfterASign)
{
    constexpr uint64_t LIVES = 10;
    std::vector<uint64_t> used;
    used.reserve(frames());
    Node member(11);
    uint64_t heard = 0;
    for (uint64_t life = 0; life < LIVES; life++) {
        Node a(10);
        sl_key_epoch_note_wall(&a.shared, ZERO_US);
        if (life % 2 == 1)
            sl_key_epoch_note_wall(&a.shared, ZERO_US + life * 600 * SECOND_US);
        else if (life > 0)
            tell(a, member, heard);
        seal_many(a, frames() / LIVES, used);
        heard = a.seal.counter;
    }
    std::sort(used.begin(), used.end());
    EXPECT_EQ(std::adjacent_find(used.begin(), used.end()), used.end());
    printf("%zu frames, none with the key and nonce of another\n", used.size());
}

} // namespace
