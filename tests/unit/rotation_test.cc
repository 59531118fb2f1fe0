// SPDX-License-Identifier: BSD-3-Clause
#include "lib/rotation/rotation.h"

#include "tests/unit/rotation_fixture.h"

namespace
{

using namespace rotation_test;

constexpr uint64_t T = 1700000000; // s since 1970
const uint16_t OLD = group_key(1).id;

TEST(Rotation, GivesAllMembersTheNewKeyAlone)
{
    Cluster c(5);
    uint16_t id = c.rotate(3, 2, T);
    c.seconds(12);
    EXPECT_TRUE(c.is_done(id));
}

TEST(Rotation, ALoneNodeNeedsNobody)
{
    Cluster c(1);
    uint16_t id = c.rotate(1, 2, T);
    EXPECT_EQ(c.turn(1), SL_ROTATION_WAIT);
    c.seconds(8);
    EXPECT_TRUE(c.is_done(id));
    EXPECT_EQ(c.members[1].rotation.target, 0u);
}

TEST(Rotation, UsesTheNewKeyOnceAllHaveHadItForAWhile)
{
    Cluster c(2);
    uint16_t id = c.rotate(1, 2, T);
    c.turn(2); // learns of it
    EXPECT_EQ(c.turn(1), SL_ROTATION_WAIT);
    EXPECT_EQ(c.turn(2), SL_ROTATION_INSTALL);
    EXPECT_EQ(c.turn(1), SL_ROTATION_WAIT);
    c.now_ns += SL_ROTATION_SETTLE_NS - 1;
    EXPECT_EQ(c.turn(1), SL_ROTATION_WAIT);
    c.now_ns++;
    EXPECT_EQ(c.turn(1), SL_ROTATION_USE);
    EXPECT_EQ(c.members[1].used(), id);
    EXPECT_TRUE(c.members[1].has(OLD));
}

TEST(Rotation, WaitsAnewIfAMemberJoinsMeanwhile)
{
    Cluster c(2);
    c.rotate(1, 2, T);
    c.turn(2);
    c.turn(2);
    c.turn(1);
    c.now_ns += SL_ROTATION_SETTLE_NS;
    c.add(3); // with the old file
    EXPECT_EQ(c.turn(1), SL_ROTATION_WAIT);
    c.turn(3);
    EXPECT_EQ(c.turn(3), SL_ROTATION_INSTALL);
    EXPECT_EQ(c.turn(1), SL_ROTATION_WAIT);
    c.now_ns += SL_ROTATION_SETTLE_NS;
    EXPECT_EQ(c.turn(1), SL_ROTATION_USE);
}

TEST(Rotation, WaitsForADeadMemberButNotForOneThatWasRemoved)
{
    Cluster c(4);
    c.members[4].is_live = false;
    uint16_t id = c.rotate(1, 2, T);
    c.seconds(20);
    std::vector<uint64_t> behind;
    c.look(2, &behind);
    EXPECT_EQ(behind, std::vector<uint64_t>{4});
    EXPECT_EQ(c.members[2].used(), OLD);
    c.members[4].is_gone = true;
    c.seconds(10);
    EXPECT_TRUE(c.is_done(id));
}

/* Members that were away together got the others' key, and take these for dead. */
TEST(Rotation, ToTheKeyOfMembersThatSeemDeadDoesNotWaitForThem)
{
    Cluster c(4);
    c.members[3].is_live = c.members[4].is_live = false;
    uint16_t id = c.rotate(1, 2, T);
    c.members[1].rotation.is_recalled = true;
    c.say(1);
    c.seconds(12);
    EXPECT_TRUE(c.is_done(id));
    id = c.rotate(2, 3, T + 100);
    c.seconds(20);
    EXPECT_FALSE(c.is_done(id)) << "the next change is an ordinary one";
}

TEST(Rotation, GoesOnWhenADeadMemberReturns)
{
    Cluster c(4);
    c.members[4].is_live = false;
    uint16_t id = c.rotate(1, 2, T);
    c.seconds(20);
    c.members[4].is_live = true;
    c.seconds(12);
    EXPECT_TRUE(c.is_done(id));
}

TEST(Rotation, WaitsWithTheOldKeyForAMemberThatDiedBeforeItUsedTheNewOne)
{
    Cluster c(3);
    uint16_t id = c.rotate(1, 2, T);
    while (c.members[3].ring.count == 1)
        c.seconds(1);
    c.members[3].is_live = false;
    c.seconds(20);
    EXPECT_EQ(c.members[1].used(), id); // the dead one has the new key in its file
    EXPECT_TRUE(c.members[1].has(OLD)); // but will send under the old one
    c.members[3].is_live = true;
    c.restart(3);
    c.seconds(12);
    EXPECT_TRUE(c.is_done(id));
}

TEST(Rotation, SurvivesTheMemberThatBeganIt)
{
    Cluster c(4);
    uint16_t id = c.rotate(1, 2, T);
    c.turn(2);
    c.turn(2);
    ASSERT_TRUE(c.members[2].has(id));
    c.members[1].is_gone = true; // removed, and its offer with it
    c.seconds(15);
    EXPECT_TRUE(c.is_done(id));
}

TEST(Rotation, OneMemberOffersAfterTheFirstHasGone)
{
    Cluster c(5);
    c.rotate(1, 2, T);
    for (uint64_t id : {2, 3}) {
        c.turn(id);
        c.turn(id);
    }
    c.members[1].is_live = false;
    c.is_cut[{1, 4}] = c.is_cut[{1, 5}] = true;
    c.seconds(15);
    EXPECT_NE(c.members[2].offered_target, 0u);
    EXPECT_EQ(c.members[3].offered_target, 0u);
}

TEST(Rotation, OnlyTheHolderOfTheLeastIdOffersAndOnlyIfNobodyLivesWhoDoes)
{
    Cluster c(4);
    c.rotate(4, 2, T);
    for (uint64_t id : {1, 2}) {
        c.turn(id);
        c.turn(id);
    }
    const auto offers = [&](uint64_t id) {
        c.turn(id);
        c.now_ns += SL_ROTATION_SETTLE_NS;
        return c.turn(id) == SL_ROTATION_OFFER;
    };
    EXPECT_FALSE(offers(1));
    c.members[4].is_live = false;
    EXPECT_FALSE(offers(2));
    EXPECT_TRUE(offers(1));
}

TEST(Rotation, DoesNotTryAnOfferUnderAKeyThatItDoesNotHave)
{
    Cluster c(2);
    c.rotate(1, 2, T);
    c.members[1].said->offer.under ^= 1;
    c.turn(2);
    EXPECT_EQ(c.turn(2), SL_ROTATION_WAIT);
}

TEST(Rotation, NamesThoseThatDoNotUseTheNewKeyOnceItIsInUse)
{
    Cluster c(3);
    c.rotate(1, 2, T);
    while (c.members[1].used() == OLD)
        c.seconds(1);
    (void)sl_key_ring_use(&c.members[2].ring, OLD); // by hand, if it was quicker
    c.say(2);
    c.restart(3); // and says nothing yet
    std::vector<uint64_t> behind;
    c.look(1, &behind);
    EXPECT_EQ(behind, (std::vector<uint64_t>{2, 3}));
}

/* Any member can say that it has finished, and one that is away would be locked out. */
TEST(Rotation, WaitsForEachMemberWhateverAnotherSays)
{
    for (bool uses : {false, true}) {
        Cluster c(3);
        c.members[3].is_live = false;
        uint16_t id = c.rotate(1, 2, T);
        c.turn(2);
        c.turn(2);
        ASSERT_TRUE(c.members[2].has(id));
        ASSERT_EQ(uses ? sl_key_ring_use(&c.members[2].ring, id) : 0, 0);
        ASSERT_EQ(sl_key_ring_use(&c.members[1].ring, id), 0);
        ASSERT_EQ(sl_key_ring_retire(&c.members[1].ring, OLD), 0);
        c.say(1);
        for (int i = 0; i < 10; i++, c.now_ns += SL_ROTATION_SETTLE_NS)
            EXPECT_EQ(c.turn(2), SL_ROTATION_WAIT);
        EXPECT_TRUE(c.members[2].has(OLD));
    }
}

/* Two keys with one number are found in a second. */
TEST(Rotation, ALiarThatGivesTwoKeysWithOneNumberSplitsNobody)
{
    std::map<uint16_t, uint32_t> seen;
    sl_group_key first{}, second{};
    for (uint32_t i = 1; second.id == 0; i++) {
        uint8_t secret[SL_SECRET_BYTES] = {};
        memcpy(secret, &i, sizeof(i));
        const sl_group_key key = sl_group_key_make(SL_SUITE_AES_128_GCM, secret);
        auto [at, is_new] = seen.emplace(key.id, i);
        if (is_new)
            continue;
        memcpy(secret, &at->second, sizeof(i));
        first = sl_group_key_make(SL_SUITE_AES_128_GCM, secret);
        second = key;
    }
    ASSERT_EQ(first.id, second.id);
    first.standing = second.standing = SL_KEY_ROTATED;
    Cluster c(4);
    for (uint64_t id = 1; id <= 4; id++) {
        Member &m = c.members[id];
        ASSERT_EQ(sl_key_ring_install(&m.ring, id % 2 == 0 ? &first : &second), 0);
        m.rotation.target = sl_key_target(T, first.id);
        c.say(id);
    }
    c.seconds(20); // expects that all can open each other's frames
    EXPECT_EQ(c.members[1].used(), OLD);
    uint16_t next = c.rotate(2, 3, T + 1);
    c.seconds(20);
    EXPECT_TRUE(c.is_done(next)) << "an honest change is still possible";
}

TEST(Rotation, NeitherOffersNorUsesAKeyThatCameByHand)
{
    Cluster c(3);
    const sl_group_key key = group_key(2);
    for (uint64_t id : {1, 2})
        c.by_hand(id, [&key](sl_key_ring *ring) { return sl_key_ring_install(ring, &key); });
    /* The third has the old key alone, and says that a rotation leads to the new one. */
    c.members[3].said = sl_key_note_of(&c.members[3].ring, sl_key_target(T + 100, key.id));
    for (int i = 0; i < 10; i++, c.now_ns += SL_ROTATION_SETTLE_NS) {
        for (uint64_t id : {1, 2}) {
            EXPECT_EQ(c.turn(id), SL_ROTATION_WAIT);
            EXPECT_FALSE(c.members[id].said->has_offer);
        }
    }
}

TEST(Rotation, ForgetsAChangeOfWhichNobodySpeaksAnyMore)
{
    Cluster c(3);
    c.members[3].said = sl_key_note_of(&c.members[3].ring, sl_key_target(T, 7));
    c.turn(1);
    EXPECT_TRUE(sl_rotation_is_under_way(&c.members[1].rotation, &c.members[1].ring));
    c.members[3].is_gone = true;
    c.turn(1);
    EXPECT_FALSE(sl_rotation_is_under_way(&c.members[1].rotation, &c.members[1].ring));
}

/* A member that claims the greatest time that others accept is outdone a second later. */
TEST(Rotation, LeavesRoomAboveTheGreatestTimeThatIsBelieved)
{
    for (uint64_t now_s : {uint64_t(0), T, uint64_t(SL_GENERATION_START_MAX) * 2}) {
        uint64_t most_s = now_s;
        while (sl_key_target_is_believed(sl_key_target(most_s + (1 << 20), 1), now_s))
            most_s += 1 << 20;
        while (sl_key_target_is_believed(sl_key_target(most_s + 1, 1), now_s))
            most_s++;
        EXPECT_TRUE(sl_key_target_is_good(sl_key_target(most_s + 1, 1)));
        EXPECT_GE(most_s, SL_GENERATION_START_MAX) << "what a node with a wrong clock says";
        if (now_s > SL_GENERATION_EPOCH_S) {
            EXPECT_TRUE(sl_key_target_is_believed(sl_key_target(most_s + 1, 1), now_s + 1));
        }
    }
}

/* The operator forced it on that member, while others lack it. */
TEST(Rotation, AMemberThatWasGivenTheNewKeyByHandProvesNothing)
{
    Cluster c(3); // the third says nothing
    uint16_t id = c.rotate(1, 2, T);
    c.turn(2);
    c.by_hand(1, [id](sl_key_ring *ring) { return sl_key_ring_use(ring, id); });
    c.by_hand(1, [](sl_key_ring *ring) { return sl_key_ring_retire(ring, OLD); });
    c.say(1);
    c.turn(2);
    c.now_ns += SL_ROTATION_SETTLE_NS;
    EXPECT_EQ(c.turn(2), SL_ROTATION_WAIT);
}

TEST(Rotation, CountsMembersThatSayNothingForTheOldKey)
{
    Cluster c(3);
    std::vector<uint64_t> behind;
    sl_rotation_survey survey = c.look(1, &behind);
    EXPECT_EQ(survey.have[0], 3u);
    EXPECT_EQ(survey.use[0], 3u);
    EXPECT_TRUE(behind.empty());
    uint16_t id = c.rotate(1, 2, T);
    survey = c.look(1);
    EXPECT_EQ(survey.have[0], 3u);
    EXPECT_EQ(survey.have[1], 1u);
    ASSERT_EQ(sl_key_ring_use(&c.members[1].ring, id), 0);
    survey = c.look(1);
    EXPECT_EQ(survey.have[1], 1u);
    EXPECT_EQ(survey.use[1], 1u);
}

TEST(Rotation, SurvivesRestartsInEveryState)
{
    for (int when = 0; when < 12; when++) {
        for (uint64_t who : {1, 2}) {
            Cluster c(3);
            uint16_t id = c.rotate(1, 2, T);
            c.seconds(when);
            if (c.members[2].ring.count == 1 && when < 3)
                continue; // nobody else knows of it
            c.restart(who);
            c.seconds(15);
            EXPECT_TRUE(c.is_done(id)) << when << " " << who;
        }
    }
}

TEST(Rotation, WaitsInBothHalvesOfAPartition)
{
    Cluster c(4);
    for (uint64_t a : {1, 2}) {
        for (uint64_t b : {3, 4})
            c.is_cut[{a, b}] = c.is_cut[{b, a}] = true;
    }
    uint16_t id = c.rotate(1, 2, T);
    c.seconds(20);
    EXPECT_TRUE(c.members[2].has(id));
    EXPECT_EQ(c.members[2].used(), OLD);
    EXPECT_FALSE(c.members[3].has(id));
    c.is_cut.clear();
    c.seconds(15);
    EXPECT_TRUE(c.is_done(id));
}

TEST(Rotation, OfTwoAtOnceTheLaterWinsEverywhere)
{
    for (int between = 0; between < 12; between++) {
        Cluster c(4);
        c.rotate(1, 2, T);
        c.seconds(between);
        uint16_t id = c.rotate(4, 3, T + 1);
        c.seconds(20);
        EXPECT_TRUE(c.is_done(id)) << between;
    }
}

TEST(Rotation, OfTwoOfOneSecondTheSameWinsEverywhere)
{
    Cluster c(4);
    uint16_t a = c.rotate(1, 2, T), b = c.rotate(4, 3, T);
    c.seconds(20);
    EXPECT_TRUE(c.is_done(std::max(a, b)));
}

/* One member can begin as many as it likes. */
TEST(Rotation, ManyThatNeverEndedDoNotPreventTheNext)
{
    Cluster c(4);
    for (uint8_t secret = 2; secret < 9; secret++) {
        c.rotate(1, secret, T + secret);
        c.seconds(1);
    }
    for (const auto &[id, m] : c.members)
        EXPECT_EQ(m.used(), OLD) << id;
    uint16_t last = c.rotate(4, 9, T + 9);
    c.seconds(20);
    EXPECT_TRUE(c.is_done(last));
}

TEST(Rotation, KeepsAKeyThatSomeMemberUsesAlsoIfTheRingIsFull)
{
    Cluster c(2);
    for (uint8_t secret = 2; secret <= SL_RING_KEYS_MAX; secret++) {
        sl_group_key key = group_key(secret);
        key.standing = SL_KEY_ROTATED;
        for (auto &[id, m] : c.members)
            ASSERT_EQ(sl_key_ring_install(&m.ring, &key), 0);
    }
    ASSERT_EQ(sl_key_ring_use(&c.members[2].ring, group_key(2).id), 0);
    c.say(2);
    const sl_rotation_survey survey = c.look(1);
    EXPECT_EQ(sl_rotation_spare(&survey), group_key(3).id);
}

TEST(Rotation, LeavesKeysAloneThatAreChangedByHand)
{
    Cluster c(3);
    const sl_group_key key = group_key(2);
    for (auto &[id, m] : c.members)
        ASSERT_EQ(sl_key_ring_install(&m.ring, &key), 0);
    c.seconds(10);
    for (const auto &[id, m] : c.members) {
        EXPECT_EQ(m.used(), OLD);
        EXPECT_EQ(m.ring.count, 2u);
    }
    EXPECT_EQ(c.look(1).have[1], 3u);
}

/* An operator does this after a theft of the key that the rotation made. */
TEST(Rotation, LeavesALaterChangeByHandAlone)
{
    for (int rested : {0, 30}) {
        Cluster c(3);
        uint16_t stolen = c.rotate(1, 2, T);
        c.seconds(15);
        ASSERT_TRUE(c.is_done(stolen));
        c.seconds(rested);
        const sl_group_key key = group_key(3);
        for (auto &[id, m] : c.members)
            c.by_hand(id, [&key](sl_key_ring *ring) { return sl_key_ring_install(ring, &key); });
        c.seconds(5);
        for (auto &[id, m] : c.members)
            c.by_hand(id, [&key](sl_key_ring *ring) { return sl_key_ring_use(ring, key.id); });
        c.seconds(15);
        for (auto &[id, m] : c.members) {
            EXPECT_EQ(m.used(), key.id) << rested;
            EXPECT_FALSE(sl_rotation_is_under_way(&m.rotation, &m.ring));
            c.by_hand(id, [stolen](sl_key_ring *ring) { return sl_key_ring_retire(ring, stolen); });
        }
        c.seconds(15);
        EXPECT_TRUE(c.is_done(key.id)) << rested;
        uint16_t next = c.rotate(2, 4, T + 100);
        c.seconds(20);
        EXPECT_TRUE(c.is_done(next)) << "no rotation works after that";
    }
}

/* It has the older one, which this node used until the operator changed that. */
TEST(Rotation, DoesNotCountASilentMemberForAKeyThatWasTakenIntoUseByHand)
{
    Cluster c(3);
    const sl_group_key key = group_key(2);
    c.members[1].rotation.usual = OLD;
    for (uint64_t id : {1, 2})
        c.by_hand(id, [&key](sl_key_ring *ring) { return sl_key_ring_install(ring, &key); });
    c.seconds(2);
    EXPECT_EQ(c.look(1).have[1], 2u);
    c.by_hand(1, [&key](sl_key_ring *ring) { return sl_key_ring_use(ring, key.id); });
    EXPECT_EQ(c.look(1).have[1], 2u);
    EXPECT_EQ(c.look(1).use[0], 2u);
}

TEST(Rotation, IsOverWithTheNewKeyAlone)
{
    Cluster c(1);
    uint16_t id = c.rotate(1, 2, T);
    uint64_t target = c.members[1].rotation.target;
    ASSERT_EQ(sl_key_ring_use(&c.members[1].ring, id), 0);
    c.restart(1);
    EXPECT_FALSE(sl_rotation_is_over(&c.members[1].ring, target));
    ASSERT_EQ(sl_key_ring_retire(&c.members[1].ring, OLD), 0);
    EXPECT_TRUE(sl_rotation_is_over(&c.members[1].ring, target));
    EXPECT_FALSE(sl_rotation_is_over(&c.members[1].ring, 0));
}

TEST(Rotation, TellsUntilAllHaveFinished)
{
    Cluster c(2);
    c.rotate(1, 2, T);
    sl_rotation_survey survey = c.look(1);
    EXPECT_TRUE(sl_rotation_must_tell(&survey));
    c.seconds(12);
    EXPECT_EQ(c.turn(1), SL_ROTATION_WAIT);
    survey = c.look(1);
    EXPECT_FALSE(sl_rotation_must_tell(&survey));
    c.members[2].said->target = sl_key_target(T, c.members[1].used());
    c.members[2].said->count = 2; // it still has another key
    survey = c.look(1);
    EXPECT_TRUE(sl_rotation_must_tell(&survey));
}

} // namespace
