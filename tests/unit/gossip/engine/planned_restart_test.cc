// SPDX-License-Identifier: BSD-3-Clause
// A planned restart of n3, as n1 sees it, with and without signing.
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "tests/unit/crypto/signed_fixture.h"

namespace
{
class PlannedRestart : public SignedCluster, public testing::WithParamInterface<bool>
{
  protected:
    void SetUp() override
    {
        if (!GetParam())
            cluster.keys = [](int) { return nullptr; };
        form(cluster, 3);
        set_tags("a=1\nweb=80");
        cluster.run(3 * kS);
    }
    void set_tags(const std::string &text)
    {
        ASSERT_EQ(0, sl_tags_replace(cluster.node(3).engine, cluster.now(), text.data(),
                                     (uint32_t)text.size()));
    }
    bool is_up()
    {
        return sl_engine_member_is_up(cluster.node(1).engine, id_of("n3"));
    }
    bool serves_web()
    {
        const sl_engine *viewer = cluster.node(1).engine;
        char text[SL_TAGS_BYTES_MAX + 1];
        sl_kv_item tag;
        sl_member_read_tags(viewer, id_of("n3"), cluster.now(), text);
        const bool has_tag = sl_member_get_tag(viewer, id_of("n3"), "tag/web", cluster.now(), &tag);
        EXPECT_EQ(has_tag, strstr(text, "web=80") != nullptr) << text;
        return has_tag && is_up();
    }
    bool stops_serving_within(uint64_t ns)
    {
        return cluster.run_until([&] { return !serves_web(); }, ns);
    }
    void exit_for_restart()
    {
        ASSERT_EQ(0,
                  sl_engine_leave_for_restart(cluster.node(3).engine, cluster.now(), nullptr, 0));
        cluster.node(3).step(nullptr);
        EXPECT_FALSE(stops_serving_within(kS));
        ASSERT_EQ(cluster.node(1).status_of("n3"), SL_LEFT);
        cluster.kill(3);
    }
};

TEST_P(PlannedRestart, MemberStaysUpWithItsTags)
{
    for (int round = 0; round < 20; round++) {
        exit_for_restart();
        cluster.start(3, {1 + round % 2});
        set_tags("a=1\nweb=80");
        ASSERT_FALSE(stops_serving_within(round % 3 == 0 ? 8 * kS : 2 * kS)) << round;
    }
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_DOWN, "n3"), 0u);
}

TEST_P(PlannedRestart, MemberThatDoesNotReturnGoesDownAfterGracePeriod)
{
    exit_for_restart();
    EXPECT_FALSE(sl_engine_member_is_up_and_live(cluster.node(1).engine, id_of("n3")));
    EXPECT_FALSE(stops_serving_within(3 * kS));
    EXPECT_TRUE(stops_serving_within(3 * kS / 2));
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_DOWN, "n3"), 1u);
}

TEST_P(PlannedRestart, FailedCheckOfNewRunAppliesAtOnce)
{
    exit_for_restart();
    ASSERT_EQ(0, sl_service_set_failed_checks(cluster.start(3, {1}).engine, cluster.now(), "a", 1));
    EXPECT_TRUE(cluster.run_until([&] { return !is_up(); }, 2 * kS));
}

TEST_P(PlannedRestart, TagThatNewRunLacksIsNotKept)
{
    exit_for_restart();
    cluster.start(3, {1});
    set_tags("a=1");
    EXPECT_TRUE(stops_serving_within(2 * kS));
    EXPECT_TRUE(is_up());
}

TEST_P(PlannedRestart, RemovalEndsGracePeriod)
{
    exit_for_restart();
    ASSERT_EQ(0, sl_engine_remove_member(cluster.node(2).engine, cluster.now(), "n3", 2));
    EXPECT_TRUE(stops_serving_within(kS));
}

INSTANTIATE_TEST_SUITE_P(Signing, PlannedRestart, testing::Bool());
} // namespace
