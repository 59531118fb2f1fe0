// SPDX-License-Identifier: BSD-3-Clause
// WANTs for items that a member has named: when they are asked, repeated and answered.
#include "lib/store/diff/lacking.h"
#include "tests/unit/gossip/kv/soft_rate_fixture.h"

namespace
{
TEST_F(SoftRate, AWantIsRepeatedUntilTheItemComes)
{
    form_validated(2);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    cluster.reachable = [&](int from, int) { return from == 2 || wants >= 3; };
    set_silently(1, "load", "17");
    name(1, 2, note_of(1, "load"));
    cluster.run(2 * kS);
    EXPECT_EQ(get(2, 1, "load"), "17");
    EXPECT_EQ(wants, 3);
}

TEST_F(SoftRate, ANodeWithoutACapAsksToo)
{
    cluster.configure = [](sl_config &c) { c.bandwidth_limit = SL_BANDWIDTH_UNLIMITED; };
    form_validated(2);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    set_silently(1, "load", "17");
    name(1, 2, note_of(1, "load"));
    cluster.run(200 * kMs);
    EXPECT_EQ(wants, 1);
}

TEST_F(SoftRate, WantsThatWaitedDuringAPauseGetNoAnswerAndTheNextOneDoes)
{
    form_validated(2);
    int wants = 0, answers = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        wants += begins_with(p, SL_RECORD_WANT_ITEMS);
        answers += begins_with(p, SL_RECORD_STATE);
    };
    set_silently(1, "load", "17");
    cluster.pause(1);
    name(1, 2, note_of(1, "load"));
    ASSERT_TRUE(cluster.run_until([&] { return wants == 6; }, 2 * kS));
    cluster.run(kMs);
    cluster.resume(1);
    cluster.run(10 * kMs);
    EXPECT_EQ(answers, 0);
    cluster.run(120 * kMs);
    EXPECT_EQ(get(2, 1, "load"), "17");
    EXPECT_EQ(answers, 1);
}

TEST_F(SoftRate, AShortStallLeavesNoWantUnanswered)
{
    form_validated(2);
    set_silently(1, "load", "17");
    sl_engine *e = cluster.node(1).engine;
    sl_engine_note_stall(e, cluster.now(), SL_STALL_LATE_STEP, e->config.gossip_interval_ns / 2);
    name(1, 2, note_of(1, "load"));
    cluster.run(10 * kMs);
    EXPECT_EQ(get(2, 1, "load"), "17");
}

TEST_F(SoftRate, AWantInAValidatedMembersNameFromAnotherAddressGetsNoItem)
{
    form_validated(2);
    int answers = 0;
    cluster.tap = [&](const ClusterPacket &p) { answers += begins_with(p, SL_RECORD_STATE); };
    set_silently(1, "load", "17");
    sl_haves haves = note_of(1, "load");
    haves.type = SL_RECORD_WANT_ITEMS;
    std::vector<uint8_t> room(sizeof(sl_input) + SL_FRAME_BYTES);
    sl_input *input = (sl_input *)room.data();
    input->header.sender_id = id_of(2);
    input->records_bytes = (uint16_t)sl_haves_write(input->records, SL_HAVES_BYTES_MAX, &haves);
    for (int number : {3, 2}) {
        input->from = Cluster::address_of(number);
        sl_haves_heard(cluster.node(1).engine, input);
        cluster.run(2 * kMs);
        EXPECT_EQ(answers, number == 2 ? 1 : 0);
    }
}

// The address may be somebody else's, and an item is longer than a WANT.
TEST_F(SoftRate, AnUnvalidatedMemberGetsNoItemThatItAsksFor)
{
    form_validated(2);
    int answers = 0;
    cluster.tap = [&](const ClusterPacket &p) { answers += begins_with(p, SL_RECORD_STATE); };
    set_silently(1, "load", "17");
    sl_view *view = cluster.node(1).engine->view;
    const uint32_t slot = sl_view_find(view, id_of(2), nullptr);
    view->validated[slot / 64] &= ~(1ull << slot % 64);
    name(1, 2, note_of(1, "load"));
    cluster.run(2 * kMs);
    EXPECT_EQ(answers, 0);
}

TEST_F(SoftRate, AnswersThatAreOnTheirWayLeaveLessRoomForWants)
{
    constexpr uint32_t kValueBytes = 900;
    form_validated(2);
    set(1, "load", std::string(kValueBytes, 'v'));
    cluster.run(kS);
    uint32_t asked = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        sl_record_cursor cursor = {&p.bytes[0] + SL_HEADER_BYTES, &p.bytes[0] + p.bytes.size()};
        sl_haves haves;
        if (begins_with(p, SL_RECORD_WANT_ITEMS) && sl_haves_next(&cursor, &haves))
            asked += haves.count;
    };
    sl_engine *e = cluster.node(2).engine;
    e->config.join_bandwidth_limit = e->config.bandwidth_limit;
    for (uint32_t first = 1; first < 512; first += SL_HAVES_MAX)
        name_invented(1, 2, first);
    EXPECT_GE(asked, SL_HAVES_MAX);
    EXPECT_LT(asked * kValueBytes, e->config.bandwidth_limit);
}

TEST_F(SoftRate, AnAnswerIsAwaitedAcrossRoundsUntilItComesOrIsOverdue)
{
    form_validated(2);
    set_silently(1, "load", "17");
    set_silently(1, "late", "17");
    sl_wants *wants = &owned(2)->wants;
    name(1, 2, note_of(1, "load"));
    sl_wants_repeat(cluster.node(2).engine, owned(2));
    EXPECT_EQ(wants->awaited, 1u);
    ASSERT_TRUE(cluster.run_until([&] { return get(2, 1, "load") == "17"; }, kS));
    EXPECT_EQ(wants->awaited, 0u);
    name(1, 2, note_of(1, "late"));
    wants->awaited = 0; // as in a round that finds it overdue, and has no room to repeat it
    ASSERT_TRUE(cluster.run_until([&] { return get(2, 1, "late") == "17"; }, kS));
    EXPECT_EQ(wants->awaited, 0u);
}

// The WANTs to the liar take all room, but only until they are overdue.
TEST_F(SoftRate, AMemberThatKeepsNamingInventedItemsDelaysOthersByTwoRoundsAtMost)
{
    form_validated(3);
    fill(1);
    sl_engine *e = cluster.node(2).engine;
    e->config.join_bandwidth_limit = e->config.bandwidth_limit;
    uint32_t first = 1;
    const auto forgery_for = [&](int ms) {
        for (int i = 0; i < ms; i += 20, first += SL_HAVES_MAX) {
            name_invented(3, 2, first);
            cluster.run(20 * kMs);
        }
    };
    forgery_for(2000);
    for (int i = 0; i < 5; i++) {
        const std::string key = "load" + std::to_string(i);
        set_silently(1, key, "17");
        name(1, 2, note_of(1, key));
        forgery_for(220);
        EXPECT_EQ(get(2, 1, key), "17");
    }
}

TEST_F(SoftRate, AnItemThatIsNamedTwiceIsAskedForOnceUnlessItHasChanged)
{
    form_validated(3);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    sl_haves haves = {SL_RECORD_HAVE, SL_STORE_SOFT, 1, {{17, 1}}};
    name(1, 2, haves);
    name(3, 2, haves);
    EXPECT_EQ(wants, 1);
    haves.all[0].time++;
    name(3, 2, haves);
    EXPECT_EQ(wants, 2);
}

TEST_F(SoftRate, AMemberThatNamesManyItemsAndSendsNoneGetsFewRepetitions)
{
    form_validated(2);
    for (uint32_t first = 1; first < 512; first += SL_HAVES_MAX)
        name_invented(1, 2, first);
    cluster.run(10 * kMs);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    cluster.run(10 * kS);
    EXPECT_GT(wants, 0);
    EXPECT_LT(wants, 8);
}

TEST_F(SoftRate, ASilentMemberTakesNoWantFromAnother)
{
    form_validated(3);
    name_invented(3, 2, 1);
    cluster.run(2 * kS);
    int of_owner = 0, of_silent = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        of_owner += is_between(p, 2, 1) && begins_with(p, SL_RECORD_WANT_ITEMS);
        of_silent += is_between(p, 2, 3) && begins_with(p, SL_RECORD_WANT_ITEMS);
    };
    name_invented(1, 2, 1);
    name_invented(3, 2, 1);
    cluster.run(500 * kMs);
    EXPECT_GT(of_owner, 2);
    EXPECT_EQ(of_silent, 0);
}

TEST_F(SoftRate, ASilentMemberCountsAsNoLossAndIsAskedAgainOnceItAnswers)
{
    form_validated(2);
    name_invented(1, 2, 1);
    cluster.run(2 * kS);
    const uint32_t unanswered = owned(2)->wants.unanswered;
    set_silently(1, "load", "17");
    name(1, 2, note_of(1, "load"));
    cluster.run(20 * kMs);
    EXPECT_EQ(get(2, 1, "load"), "17");
    EXPECT_EQ(owned(2)->wants.unanswered, unanswered);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    name_invented(1, 2, 1);
    cluster.run(2 * kS);
    EXPECT_EQ(wants, 8);
}

// A HAVE has only 71 minutes of its version.
TEST_F(SoftRate, ANamedChangeOfAKeyThatRestedForAnHourIsLacking)
{
    form(cluster, 2);
    set(1, "load", "1");
    cluster.run(kS);
    auto is_lacking_after = [&](int64_t seconds) {
        sl_haves haves = note_of(1, "load");
        haves.all[0].time = (uint16_t)(haves.all[0].time + seconds * 1000000 / 65536);
        sl_lacking_filter(&owned(2)->store, &haves);
        return haves.count == 1;
    };
    EXPECT_TRUE(is_lacking_after(3600));
    EXPECT_FALSE(is_lacking_after(0));
    EXPECT_FALSE(is_lacking_after(-10));
}
} // namespace
