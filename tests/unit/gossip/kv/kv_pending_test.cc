// SPDX-License-Identifier: BSD-3-Clause
// A member is not up until its tags have arrived, and a joining node waits for the tags of all
// members.
#include "lib/gossip/member/member_state.h"
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

class PendingTags : public KvCluster
{
  protected:
    void SetUp() override
    {
        form(cluster, 3);
    }
    sl_engine *engine(int number)
    {
        return cluster.node(number).engine;
    }
    // Starts a node and sets its tags before it receives any reply, as the daemon does.
    void start(int number, const std::string &tags)
    {
        cluster.start(number, {1});
        ASSERT_EQ(
            sl_tags_replace(engine(number), cluster.now(), tags.data(), (uint32_t)tags.size()), 0);
        cluster.node(number).step(nullptr);
    }
    bool is_up(int viewer, int member)
    {
        return sl_engine_member_is_up(engine(viewer), id_of(member));
    }
    bool is_overdue(int viewer, int member)
    {
        const uint32_t slot = sl_view_find(sl_engine_view(engine(viewer)), id_of(member), nullptr);
        return sl_engine_tags_overdue(engine(viewer), slot);
    }
    bool is_ready(int number)
    {
        return cluster.node(number).stats().phase == SL_PHASE_MEMBER;
    }
    // Makes the member's claim list a tag that it never sends.
    void claim_missing_tag(int number)
    {
        const sl_tag_info info = {1, 0, 1, {0x12345678}};
        ASSERT_TRUE(sl_self_advertise_tags(engine(number), &info));
        cluster.node(number).step(nullptr);
    }
    void fill_with_keys(int originator, int count)
    {
        for (int i = 0; i < count; i++)
            ASSERT_EQ(set(originator, "key" + std::to_string(i), std::string(200, 'v')), 0);
        ASSERT_TRUE(cluster.run_until([&] { return stores_are_equal(); }, 120 * kS));
    }
};

TEST_F(PendingTags, NewMemberIsUpOnlyAfterAllTagsArrive)
{
    start(4, "role=web\nrack=7");
    ASSERT_TRUE(cluster.run_until([&] { return is_up(2, 4); }, 2 * kS));
    EXPECT_EQ(get(2, 4, "tag/role"), "web");
    EXPECT_EQ(get(2, 4, "tag/rack"), "7");
}

TEST_F(PendingTags, MemberStopsBeingPendingAsSoonAsItsTagArrives)
{
    start(4, "role=web");
    cluster.run(3 * kS);
    start(5, "");
    ASSERT_TRUE(cluster.run_until([&] { return get(5, 4, "tag/role") == "web"; }, 3 * kS));
    const uint32_t slot = sl_view_find(sl_engine_view(engine(5)), id_of(4), nullptr);
    EXPECT_FALSE(sl_engine_tags_pending(engine(5), slot));
}

TEST_F(PendingTags, JoinerDoesNotWaitForDeletedTag)
{
    start(4, "role=web");
    cluster.run(3 * kS);
    sl_tag_info info = engine(4)->member->tags;
    info.digest = 0;
    ASSERT_EQ(sl_tags_replace(engine(4), cluster.now(), "", 0), 0);
    cluster.run(3 * kS);
    ASSERT_TRUE(sl_self_advertise_tags(engine(4), &info));
    start(5, "");
    ASSERT_TRUE(cluster.run_until([&] { return is_ready(5); }, SL_TAGS_TIMEOUT_NS - kS));
    EXPECT_TRUE(is_up(5, 4));
}

TEST_F(PendingTags, RestartedMemberIsUpOnlyAfterItsNewTagsArrive)
{
    start(4, "role=web");
    cluster.run(3 * kS);
    const uint64_t earlier = cluster.node(2).word_of("n4");
    cluster.kill(4);
    cluster.wall_s += 10;
    start(4, "role=cache");
    ASSERT_TRUE(cluster.run_until(
        [&] {
            return sl_word_generation(cluster.node(2).word_of("n4")) >
                       sl_word_generation(earlier) &&
                   is_up(2, 4);
        },
        3 * kS));
    EXPECT_EQ(get(2, 4, "tag/role"), "cache");
}

TEST_F(PendingTags, JoinerFetchesTagsBeforeOtherKeys)
{
    for (int i = 4; i <= 8; i++)
        start(i, "role=web");
    fill_with_keys(1, 3000);
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 0; };
    start(9, "");
    ASSERT_TRUE(cluster.run_until([&] { return is_ready(9); }, 3 * kS));
    for (int i = 4; i <= 8; i++)
        EXPECT_TRUE(get(9, i, "tag/role") == "web" && is_up(9, i)) << i;
    EXPECT_LT(kv_items(9)->store.totals.item_count, 3000u);
}

TEST_F(PendingTags, MissingTagDelaysJoinerUntilTimeout)
{
    claim_missing_tag(3);
    cluster.run(2 * kS);
    EXPECT_TRUE(is_up(2, 3)) << "it was up before it named the tag";
    start(4, "");
    cluster.run(SL_TAGS_TIMEOUT_NS - 500 * kMs);
    EXPECT_FALSE(is_ready(4));
    EXPECT_FALSE(is_overdue(4, 3));
    ASSERT_TRUE(cluster.run_until([&] { return is_ready(4); }, 2 * kS));
    EXPECT_TRUE(is_overdue(4, 3));
    EXPECT_FALSE(is_up(4, 3));
    EXPECT_TRUE(is_up(4, 2));
}

TEST_F(PendingTags, MemberWhoseTagsAlreadyTimedOutDoesNotDelayJoin)
{
    claim_missing_tag(3);
    cluster.run(2 * kS);
    start(4, "");
    ASSERT_TRUE(cluster.run_until([&] { return is_ready(4); }, 10 * kS));
    ASSERT_TRUE(is_overdue(4, 3));
    sl_join_transition(engine(4), SL_JOIN_ON_SEARCH); // as if its seeds had not resolved yet
    const sl_endpoint seed = Cluster::address_of(1);
    ASSERT_EQ(sl_engine_join(engine(4), cluster.now(), &seed, 1), 0);
    cluster.node(4).step(nullptr);
    EXPECT_TRUE(cluster.run_until([&] { return is_ready(4); }, 5 * kS));
}

TEST_F(PendingTags, TagLargerThanPmtuDoesNotBlockMember)
{
    ASSERT_EQ(set(1, "tag/long", std::string(900, 'x')), 0);
    cluster.run(3 * kS);
    cluster.mtu = [](int, int to) { return to == 4 ? 700 : UINT32_MAX; };
    start(4, "");
    EXPECT_TRUE(cluster.run_until([&] { return is_up(4, 1); }, 4 * kS));
}

TEST_F(PendingTags, AliveRecordListsAllTagsAfterEveryTagIsReplaced)
{
    std::string before, after;
    for (int i = 0; i < SL_TAGS_NAMED_MAX; i++) {
        before += "a" + std::to_string(i) + "=1\n";
        after += "b" + std::to_string(i) + "=1\n";
    }
    start(4, before);
    cluster.run(2 * kS);
    ASSERT_EQ(sl_tags_replace(engine(4), cluster.now(), after.data(), (uint32_t)after.size()), 0);
    cluster.node(4).step(nullptr);
    cluster.run(3 * kS);
    const sl_view *view = sl_engine_view(engine(2));
    const sl_identity claimed =
        sl_cold_identity(sl_view_cold_record(view, sl_view_find(view, id_of(4), nullptr)));
    EXPECT_EQ(sl_identity_tag_info(&claimed).count, (uint32_t)SL_TAGS_NAMED_MAX);
}

TEST_F(PendingTags, JoinerDoesNotWaitForTagWhoseTombstoneWasPurged)
{
    start(4, "role=web\nrack=7");
    cluster.run(2 * kS);
    ASSERT_EQ(del(4, "tag/role"), 0);
    ASSERT_EQ(set(4, "key", "v"), 0);
    cluster.run(5 * kS);
    for (int number = 1; number <= 4; number++)
        collect_tombstones(number);
    ASSERT_EQ(kv_items(1)->store.totals.item_count, 2u) << "one tag and the key";
    start(5, "");
    EXPECT_TRUE(cluster.run_until([&] { return is_up(5, 4); }, 2 * kS));
}

TEST_F(PendingTags, FullStoreAcceptsTagsOfNewMember)
{
    cluster.configure = [](sl_config &c) { c.max_kv_keys = c.max_kv_member_keys = 100; };
    for (int i = 1; i <= 3; i++)
        cluster.kill(i);
    cluster.run(2 * kS);
    form(cluster, 3);
    fill_with_keys(1, 100);
    start(4, "a=1\nb=2\nc=3\nd=4\ne=5\nf=6");
    EXPECT_TRUE(cluster.run_until([&] { return is_up(2, 4); }, 3 * kS));
}

TEST_F(PendingTags, OnlyChangedTagValueCountsAsChange)
{
    start(4, "role=web");
    cluster.run(2 * kS);
    const uint64_t before = sl_engine_tag_changes(engine(2)), word = cluster.node(4).word();
    ASSERT_EQ(set(4, "tag/role", "web"), 0);
    ASSERT_EQ(set(4, "load", "7"), 0);
    cluster.run(2 * kS);
    EXPECT_EQ(sl_engine_tag_changes(engine(2)), before);
    ASSERT_EQ(set(4, "tag/role", "cache"), 0);
    cluster.run(2 * kS);
    EXPECT_EQ(sl_engine_tag_changes(engine(2)), before + 1);
    EXPECT_EQ(cluster.node(4).word(), sl_word_refute(word)) << "one new claim";
}

TEST_F(PendingTags, MemberAwaitingTagsDoesNotMarkWholeViewAsChanged)
{
    static sl_slices slices;
    cluster.run(3 * kS);
    sl_engine_track_slices(engine(2), &slices);
    start(4, "");
    claim_missing_tag(4);
    ASSERT_TRUE(cluster.run_until([&] { return engine(2)->pending.awaited == 1; }, 3 * kS));
    EXPECT_EQ(slices.all, 0u);
}
