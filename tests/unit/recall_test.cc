/* SPDX-License-Identifier: BSD-3-Clause */
/* A member that was away while a rotation changed the key. */
#include "lib/seal/recall.h"

#include <functional>

#include "tests/unit/fast_fixture.h"
#include "tests/unit/seal_fixture.h"

namespace
{

using namespace fast_test;
using seal_test::group_key;

constexpr uint64_t BORN = seal_test::BORN;

/* This node has changed from the first key to the second; A has the first alone. */
struct Recall : FastTest {
    seal_test::Node self{SELF, BORN, 77, 3};
    seal_test::Node away{A, BORN, 1, 0};
    sl_recall recall{};

    void SetUp() override
    {
        FastTest::SetUp();
        lane.seal = &self.seal;
        away.shared.recall = &recall;
        add_key(2, SL_KEY_ROTATED);
        ASSERT_EQ(sl_key_ring_replace(&self.ring, group_key(2).id), 0);
        ASSERT_EQ(sl_key_ring_end(&self.ring, group_key(1).id), 0);
    }

    void add_key(uint8_t secret, sl_key_standing standing)
    {
        sl_group_key key = group_key(secret);
        key.standing = standing;
        ASSERT_EQ(sl_key_ring_install(&self.ring, &key), 0);
    }

    Bytes question()
    {
        Bytes frame = sync(SL_FRAME_SYNC_REQUEST, A, 1, 2, 0);
        frame.resize(500);
        sl_seal_close_one(&away.seal, frame.data(), (uint32_t)frame.size());
        return frame;
    }

    /* A's fast path gets a frame. */
    sl_verdict give(sl_frame_io &frame)
    {
        sl_fast theirs = fast;
        sl_counters counted{};
        sl_lane their_lane{};
        sl_lane_init(&their_lane, 0, 1, &counted);
        their_lane.seal = &away.seal;
        theirs.self_id = A;
        return sl_fast_frame(&theirs, &their_lane, now, &frame, input);
    }

    /* A gets what this node answered. Returns whether it has a key then. */
    bool take_answer(sl_group_key *key)
    {
        sl_frame_io frame{};
        frame.bytes = io.bytes;
        frame.length_bytes = frame.room_bytes = io.length_bytes;
        EXPECT_EQ(give(frame), SL_VERDICT_DROP);
        return sl_recall_take(&recall, key);
    }
};

TEST_F(Recall, SendsTheNewKeyToAMemberThatHasTheFormerOneAlone)
{
    sl_group_key key;
    ASSERT_EQ(run(question()), SL_VERDICT_ANSWER);
    EXPECT_EQ(counters.drops[SL_DROP_KEY_FORMER], 1u);
    EXPECT_LE(io.length_bytes, 500u);
    const Bytes sent(io.bytes, io.bytes + io.length_bytes);
    EXPECT_EQ(std::search(sent.begin(), sent.end(), self.ring.keys[0].secret,
                          self.ring.keys[0].secret + SL_SECRET_BYTES),
              sent.end())
        << "in the clear";
    ASSERT_TRUE(take_answer(&key));
    EXPECT_EQ(memcmp(key.secret, group_key(2).secret, SL_SECRET_BYTES), 0);
    EXPECT_FALSE(sl_recall_take(&recall, &key)) << "twice";
}

TEST_F(Recall, AnswersNothingButAGenuineQuestionForTheView)
{
    Bytes forged = question();
    forged.back() ^= 1;
    EXPECT_EQ(run(forged), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_FORGED], 1u);
    Bytes other = ping();
    sl_seal_close_one(&away.seal, other.data(), (uint32_t)other.size());
    EXPECT_EQ(run(other), SL_VERDICT_DROP);
}

/* Whoever recorded a question can repeat it from any address. */
TEST_F(Recall, AnswersFewQuestions)
{
    const Bytes frame = question();
    uint32_t answers = 0;
    for (uint32_t i = 0; i < 10000; i++, now += SECOND / 10000)
        answers += run(frame) == SL_VERDICT_ANSWER;
    EXPECT_GE(answers, 1u);
    EXPECT_LE(answers, 100u);
}

/* After a theft, the key is changed by hand. */
TEST_F(Recall, SendsNoKeyAfterAChangeByHandOrInTheClear)
{
    const std::function<void()> changes[] = {
        [this] { /* a key of a person's is in use */
                 add_key(3, SL_KEY_BY_HAND);
                 ASSERT_EQ(sl_key_ring_use(&self.ring, group_key(3).id), 0);
                 ASSERT_EQ(sl_key_ring_retire(&self.ring, group_key(2).id), 0);
        },
        [this] { ASSERT_EQ(sl_key_ring_retire(&self.ring, group_key(1).id), 0); },
        [this] { sl_key_ring_forget(&self.ring); },
        [this] { self.shared.clear = SL_CLEAR_TAKEN | SL_CLEAR_SENT; }, /* it would be readable */
    };
    const sl_key_ring ring = self.ring;
    for (const auto &change : changes) {
        self.ring = ring;
        now += SECOND;
        ASSERT_EQ(run(question()), SL_VERDICT_ANSWER);
        now += SECOND;
        change();
        sl_group_key key;
        EXPECT_FALSE(run(question()) == SL_VERDICT_ANSWER && take_answer(&key));
    }
}

/* Its seeds may name nobody else, but other members try to reconnect to it. */
TEST_F(Recall, ANodeAsksWhoeverSpeaksUnderAKeyThatItLacks)
{
    sl_group_key key;
    auto look = [&](uint32_t bytes) {
        Bytes frame = sync(SL_FRAME_SYNC_REQUEST, SELF, 1, 2, 0);
        frame.resize(bytes);
        sl_seal_close_one(&self.seal, frame.data(), bytes);
        sl_frame_io to_away{};
        to_away.bytes = frame.data();
        to_away.length_bytes = to_away.room_bytes = bytes;
        bool has_answered = give(to_away) == SL_VERDICT_ANSWER;
        frame.resize(has_answered ? to_away.length_bytes : 0);
        return frame;
    };
    const Bytes question = look(500);
    ASSERT_EQ(question.size(), SL_RECALL_BYTES);
    EXPECT_TRUE(look(SL_RECALL_BYTES).empty()) << "two such nodes would go on for ever";
    ASSERT_EQ(run(question), SL_VERDICT_ANSWER);
    ASSERT_TRUE(take_answer(&key));
    EXPECT_EQ(memcmp(key.secret, group_key(2).secret, SL_SECRET_BYTES), 0);
}

// ---- the ring ----

TEST(KeyRing, FormerKeysMakeRoomTheOldestFirst)
{
    sl_key_ring ring{};
    for (uint8_t secret = 1; secret <= 6; secret++) {
        const sl_group_key key = group_key(secret);
        ASSERT_EQ(sl_key_ring_install(&ring, &key), 0);
        if (secret == 1)
            continue;
        ASSERT_EQ(sl_key_ring_replace(&ring, key.id), 0);
        ASSERT_EQ(sl_key_ring_end(&ring, group_key(secret - 1).id), 0);
        EXPECT_EQ(ring.count, 1u);
        EXPECT_EQ(ring.keys[ring.used].id, key.id);
        EXPECT_NE(sl_key_ring_find_former(&ring, group_key(secret - 1).id), nullptr);
        EXPECT_EQ(sl_key_ring_find(&ring, group_key(secret - 1).id), nullptr);
    }
    EXPECT_EQ(ring.former_count, 3u);
    EXPECT_EQ(sl_key_ring_find_former(&ring, group_key(2).id), nullptr);
    const sl_group_key again = group_key(4);
    ASSERT_EQ(sl_key_ring_install(&ring, &again), 0);
    EXPECT_EQ(sl_key_ring_find_former(&ring, again.id), nullptr) << "it is accepted again";
    EXPECT_EQ(ring.former_count, 2u);
}

} // namespace
