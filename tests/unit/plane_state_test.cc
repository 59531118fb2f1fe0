/* SPDX-License-Identifier: BSD-3-Clause */
// Which findings about single paths take a whole plane down, and up again.
#include "lib/core/core.h"
#include "tests/unit/planes_fixture.h"

using namespace planes_test;

namespace
{
// The findings are those of node 1 in plane b. No time passes between them.
class PlaneState : public Planes
{
  protected:
    sl_engine *engine()
    {
        return cluster.node(1).engine;
    }
    uint32_t Slot(int number)
    {
        return sl_view_find(engine()->view, Id(number), nullptr);
    }
    void Miss(std::initializer_list<int> numbers)
    {
        for (int number : numbers)
            sl_planes_missed(engine(), Slot(number), 1);
    }
    void Hear(std::initializer_list<int> numbers)
    {
        for (int number : numbers)
            sl_planes_heard(engine(), Slot(number), 1);
    }
    bool IsDown()
    {
        return cluster.node(1).stats().plane_b_down != 0;
    }
};

TEST_F(PlaneState, FourSilentPathsInARowTakeItDownUntilTwoOfTheseAnswer)
{
    Form(11);
    Miss({2, 3, 4});
    EXPECT_FALSE(IsDown());
    Miss({5});
    Hear({6, 7, 8, 2});
    EXPECT_TRUE(IsDown());
    Hear({3});
    EXPECT_FALSE(IsDown());
}

TEST_F(PlaneState, IsDownWhileMoreThanHalfOfItsPathsAreSilent)
{
    Form(7);
    for (int silent : {2, 3, 4}) {
        Miss({silent});
        Hear({7, 7});
        Miss({silent, silent, silent, silent});
    }
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 3u);
    EXPECT_FALSE(IsDown());
    Miss({5, 6});
    Hear({5});
    EXPECT_TRUE(IsDown());
    Hear({6});
    EXPECT_FALSE(IsDown());
}

TEST_F(PlaneState, APathIsReportedOnlyAfterAnotherMemberHasAnsweredInItsPlane)
{
    Form(4);
    Miss({2, 2, 2, 2, 2, 2});
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 0u);
    Hear({3});
    Miss({2});
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 1u);
}

TEST_F(PlaneState, ProbesBeginInAPlaneThatHasMissedAnAnswerUntilOneComes)
{
    Form(3);
    sl_planes *planes = engine()->planes;
    planes->turn = 1;
    planes->all[1].is_doubted = true;
    EXPECT_EQ(sl_planes_turn(planes), 1u);
    Hear({2});
    EXPECT_EQ(sl_planes_turn(planes), 0u);
}

TEST_F(PlaneState, ASilentPathIsForgottenWithItsMemberOrItsAddress)
{
    Form(6);
    cluster.passes = [](int from, int to, int plane) { return plane == 0 || (from < 5 && to < 5); };
    cluster.run(15 * kS);
    EXPECT_EQ(cluster.node(1).stats().paths_b_down, 2u);
    cluster.kill(5);
    cluster.kill(6);
    has_two_planes = [](int) { return false; };
    cluster.wall_s += 100;
    cluster.start(6, {1});
    cluster.run(15 * kS);
    EXPECT_EQ(cluster.node(1).stats().paths_b_down, 0u);
}

TEST_F(PlaneState, OneAnswerBringsTheTestsOfTheOtherSilentPathsAtOnce)
{
    Form(8);
    Miss({2, 3, 4, 5, 6, 7, 8});
    const uint64_t &silent = cluster.node(1).stats().paths_b_down;
    ASSERT_TRUE(cluster.run_until([&] { return silent < 7; }, 2 * kS));
    cluster.run(50 * kMs);
    EXPECT_EQ(silent, 0u);
}

TEST_F(PlaneState, AnAnswerFromAnotherAddressEndsNoTest)
{
    Form(4);
    cluster.passes = [](int from, int to, int plane) { return plane == 0 || from != 2 || to != 1; };
    cluster.run(5 * kS);
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.from.ip[15] == 2 && p.to.plane == 1 && p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_ACK)
            cluster.send(second_of(kVictim), p.to, p.bytes.data(), (uint32_t)p.bytes.size());
    };
    cluster.run(10 * kS);
    EXPECT_EQ(Path(1, 2, 1), SL_PATH_DOWN);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PATH_UP), 0u);
}
} // namespace
