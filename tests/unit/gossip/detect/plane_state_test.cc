/* SPDX-License-Identifier: BSD-3-Clause */
// How the results of individual path tests mark a whole plane as down or up.
#include "lib/gossip/detect/detect_state.h"
#include "tests/unit/gossip/detect/planes_fixture.h"

using namespace planes_test;

namespace
{
// Injects path test results for plane b at node 1, without advancing time.
class PlaneState : public Planes
{
  protected:
    void RecordTimeouts(std::initializer_list<int> numbers)
    {
        for (int number : numbers)
            sl_planes_record_failure(engine(), Slot(number), 1);
    }
    void RecordReplies(std::initializer_list<int> numbers)
    {
        for (int number : numbers)
            sl_planes_record_reply(engine(), Slot(number), 1);
    }
    // Drops plane b traffic from these members to node 1.
    void DropRepliesFrom(int first, int last)
    {
        cluster.plane_reachable = [=](int from, int to, int plane) {
            return plane == 0 || to != 1 || from < first || from > last;
        };
    }
    // Starts simultaneous path tests, which members can provoke by getting themselves probed.
    void StartPathTests(std::initializer_list<int> numbers)
    {
        for (int number : numbers)
            sl_path_tests_start(engine(), Slot(number), 1, SL_TEST_VERIFY);
        cluster.node(1).step(nullptr);
    }
    // Both return once node 1 has noticed the change.
    void Kill(int number)
    {
        cluster.kill(number);
        ASSERT_TRUE(cluster.run_until([&] { return !IsLive(number); }, 60 * kS));
    }
    void Restart(int number)
    {
        cluster.wall_s += 100;
        cluster.start(number, {1});
        ASSERT_TRUE(cluster.run_until([&] { return IsLive(number); }, 10 * kS));
    }
    bool IsLive(int number)
    {
        return sl_word_is_live(sl_view_slot_word(sl_engine_view(engine()), Slot(number)));
    }
    uint64_t FailedPaths()
    {
        return cluster.node(1).stats().paths_b_down;
    }
    bool IsDown()
    {
        return cluster.node(1).stats().plane_b_down != 0;
    }
};

TEST_F(PlaneState, GoesDownAfterFourFailedPathsAndUpAfterTwoRecover)
{
    Form(11);
    RecordTimeouts({2, 3, 4});
    EXPECT_FALSE(IsDown());
    RecordTimeouts({5});
    RecordReplies({6, 7, 8, 2});
    EXPECT_TRUE(IsDown());
    RecordReplies({3});
    EXPECT_FALSE(IsDown());
}

TEST_F(PlaneState, IsDownWhileMajorityOfPathsFail)
{
    Form(7);
    for (int silent : {2, 3, 4}) {
        RecordTimeouts({silent});
        RecordReplies({7, 7});
        RecordTimeouts({silent, silent, silent, silent});
    }
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 3u);
    EXPECT_FALSE(IsDown());
    RecordTimeouts({5, 6});
    RecordReplies({5});
    EXPECT_TRUE(IsDown());
    RecordReplies({6});
    EXPECT_FALSE(IsDown());
}

TEST_F(PlaneState, PathDownIsReportedOnlyIfPlaneReachesOtherMembers)
{
    Form(4);
    RecordTimeouts({2, 2, 2, 2, 2, 2});
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 0u);
    RecordReplies({3});
    RecordTimeouts({2});
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 1u);
}

TEST_F(PlaneState, ProbesPreferPossiblyFailedPlaneUntilReplyArrivesOnIt)
{
    Form(3);
    sl_planes *planes = engine()->planes;
    planes->probe_plane = 1;
    planes->all[1].is_failure_suspected = true;
    EXPECT_EQ(sl_planes_next_probe_plane(planes), 1u);
    RecordReplies({2});
    EXPECT_EQ(sl_planes_next_probe_plane(planes), 0u);
}

TEST_F(PlaneState, HelpersAreAskedInBothPlanesBeforePlaneFailureIsDetected)
{
    Form(8);
    cluster.run(10 * kS);
    for (int number = 2; number <= 8; number++)
        sl_planes_set_member_preference(engine()->planes, Slot(number), 0);
    // Without any reply, node 1 cannot tell which plane has failed.
    cluster.plane_reachable = [](int, int to, int) { return to != 1; };
    int requests[2] = {0, 0};
    cluster.tap = [&](const ClusterPacket &p) {
        requests[p.to.plane] += p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_PING_REQ &&
                                sl_be64_load(&p.bytes[SL_HEADER_SENDER_AT]) == engine()->self_id;
    };
    ASSERT_TRUE(cluster.run_until([&] { return requests[0] + requests[1] >= 3; }, 5 * kS));
    EXPECT_GT(requests[0], 0);
    EXPECT_GT(requests[1], 0);
}

TEST_F(PlaneState, FailedPathIsForgottenWhenMemberDiesOrDropsAddress)
{
    Form(6);
    cluster.plane_reachable = [](int from, int to, int plane) {
        return plane == 0 || (from < 5 && to < 5);
    };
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

TEST_F(PlaneState, StaysUpIfOnlyMemberWithKnownFailedPathRemains)
{
    Form(3);
    DropRepliesFrom(3, 3);
    cluster.run(3 * kS);
    cluster.kill(2);
    EXPECT_FALSE(cluster.run_until([&] { return IsDown(); }, 30 * kS));
    EXPECT_EQ(Path(1, 3, 1), SL_PATH_DOWN);
}

TEST_F(PlaneState, GoesDownIfOnlySeveralMembersWithFailedPathsRemain)
{
    Form(5);
    DropRepliesFrom(4, 5);
    cluster.run(10 * kS);
    ASSERT_FALSE(IsDown());
    cluster.kill(2);
    cluster.kill(3);
    EXPECT_TRUE(cluster.run_until([&] { return IsDown(); }, 60 * kS));
}

TEST_F(PlaneState, RecoversAsSoonAsReturningMemberDisprovesFailure)
{
    Form(3);
    Kill(2);
    DropRepliesFrom(3, 3);
    ASSERT_TRUE(cluster.run_until([&] { return IsDown(); }, 5 * kS));
    Restart(2);
    EXPECT_TRUE(cluster.run_until([&] { return !IsDown(); }, kS));
}

TEST_F(PlaneState, PathThatFailedWhileMemberWasGoneIsNeverUp)
{
    Form(6);
    Kill(2);
    DropRepliesFrom(2, 2);
    Restart(2);
    EXPECT_FALSE(cluster.run_until([&] { return Path(1, 2, 1) == SL_PATH_UP; }, 5 * kS));
    EXPECT_EQ(Path(1, 2, 0), SL_PATH_UP);
    EXPECT_EQ(Path(1, 2, 1), SL_PATH_DOWN);
}

TEST_F(PlaneState, LateReplyOfDepartedMemberDoesNotVouchForItsNextRun)
{
    Form(6);
    Kill(2);
    RecordReplies({2});
    DropRepliesFrom(2, 2);
    Restart(2);
    EXPECT_NE(Path(1, 2, 1), SL_PATH_UP);
}

TEST_F(PlaneState, RestartWithoutDepartureAlsoInvalidatesPaths)
{
    Form(6);
    const auto word = [&] { return sl_view_slot_word(sl_engine_view(engine()), Slot(2)); };
    const uint64_t generation = sl_word_generation(word());
    cluster.kill(2);
    DropRepliesFrom(2, 2);
    Restart(2);
    ASSERT_TRUE(
        cluster.run_until([&] { return sl_word_generation(word()) != generation; }, 9 * kS));
    EXPECT_NE(Path(1, 2, 1), SL_PATH_UP);
}

TEST_F(PlaneState, WorkingPathStaysUpIfDepartureMakesFailedPathsTheMajority)
{
    Form(5);
    DropRepliesFrom(4, 5);
    cluster.run(10 * kS);
    sl_engine_remove_peer(engine(), Slot(3));
    RecordTimeouts({4});
    EXPECT_TRUE(IsDown());
    EXPECT_EQ(Path(1, 2, 1), SL_PATH_UP);
}

TEST_F(PlaneState, FailedPathStaysUnusableAcrossRestartUntilItIsRepaired)
{
    const auto is_usable = [&] { return sl_engine_has_usable_path(engine(), Id(2), 1); };
    Form(6);
    DropRepliesFrom(2, 2);
    cluster.run(10 * kS);
    Kill(2);
    Restart(2);
    EXPECT_FALSE(cluster.run_until(is_usable, 5 * kS));
    Kill(2);
    DropRepliesFrom(0, 0);
    Restart(2);
    EXPECT_TRUE(cluster.run_until(is_usable, 3 * kS));
}

TEST_F(PlaneState, OneRecoveredPathTriggersRetestOfOthers)
{
    Form(8);
    RecordTimeouts({2, 3, 4, 5, 6, 7, 8});
    const uint64_t &silent = cluster.node(1).stats().paths_b_down;
    ASSERT_TRUE(cluster.run_until([&] { return silent < 7; }, 2 * kS));
    cluster.run(50 * kMs);
    EXPECT_EQ(silent, 0u);
}

TEST_F(PlaneState, AckFromWrongAddressDoesNotCompletePathTest)
{
    Form(4);
    cluster.plane_reachable = [](int from, int to, int plane) {
        return plane == 0 || from != 2 || to != 1;
    };
    cluster.run(5 * kS);
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.from.ip[15] == 2 && p.to.plane == 1 && p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_ACK)
            cluster.send(second_of(kVictim), p.to, p.bytes.data(), (uint32_t)p.bytes.size());
    };
    cluster.run(10 * kS);
    EXPECT_EQ(Path(1, 2, 1), SL_PATH_DOWN);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PATH_UP), 0u);
}

TEST_F(PlaneState, RepeatedFailureOfOnePathCountsOnce)
{
    Form(11);
    RecordTimeouts({2});
    RecordReplies({2});
    RecordTimeouts({2, 3, 4});
    EXPECT_FALSE(IsDown());
}

TEST_F(PlaneState, WorkingPathsRecoverQuicklyIfPlaneIsWronglyMarkedDown)
{
    Form(16);
    DropRepliesFrom(2, 5);
    StartPathTests({2, 3, 4, 5});
    ASSERT_TRUE(cluster.run_until([&] { return IsDown(); }, kS));
    EXPECT_EQ(Path(1, 6, 1), SL_PATH_DOWN);
    cluster.run(20 * kMs);
    EXPECT_EQ(Path(1, 6, 1), SL_PATH_UP);
    EXPECT_EQ(Path(1, 5, 1), SL_PATH_DOWN);
    cluster.run(30 * kS);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PATH_DOWN), 4u);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PLANE_DOWN), 1u);
    EXPECT_FALSE(IsDown());
}

TEST_F(PlaneState, PathToResponsiveMemberStaysUpWhilePlaneIsDown)
{
    Form(4);
    DropRepliesFrom(2, 3);
    cluster.run(20 * kS);
    EXPECT_TRUE(IsDown());
    EXPECT_EQ(Path(1, 4, 1), SL_PATH_UP);
    DropRepliesFrom(2, 4);
    cluster.run(3 * kS);
    EXPECT_EQ(Path(1, 4, 1), SL_PATH_DOWN);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PLANE_DOWN), 1u);
}

TEST_F(PlaneState, RecoveredPathGoesDownAgainAfterEightMoreTimeoutsInItsPlane)
{
    Form(15);
    DropRepliesFrom(2, 5);
    RecordTimeouts({2, 3, 4, 5});
    ASSERT_TRUE(cluster.run_until([&] { return Path(1, 15, 1) == SL_PATH_UP; }, 5 * kS));
    RecordReplies({15});
    RecordTimeouts({6, 7, 8, 9, 10, 11, 12});
    EXPECT_EQ(Path(1, 15, 1), SL_PATH_UP);
    RecordTimeouts({13});
    EXPECT_EQ(Path(1, 15, 1), SL_PATH_DOWN);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PLANE_DOWN), 1u);
}

TEST_F(PlaneState, FewRepliesOnFailedPlaneDoNotMarkOtherPathsUp)
{
    Form(12);
    DropRepliesFrom(2, 10);
    RecordTimeouts({2, 3, 4, 5});
    EXPECT_FALSE(cluster.run_until([&] { return Path(1, 6, 1) != SL_PATH_DOWN; }, 150 * kS));
    EXPECT_EQ(FailedPaths(), 4u);
}

TEST_F(PlaneState, PathTestDuringLocalStallIsNotPathFailure)
{
    Form(8);
    DropRepliesFrom(2, 2);
    StartPathTests({2});
    cluster.run(10 * kMs);
    sl_engine_report_stall(engine(), cluster.now(), SL_STALL_RX_OVERFLOW, 0);
    cluster.run(200 * kMs);
    EXPECT_EQ(FailedPaths(), 0u);
    StartPathTests({2});
    cluster.run(210 * kMs);
    EXPECT_EQ(FailedPaths(), 1u);
}

TEST_F(PlaneState, FirstFailedPathTriggersProbesOfFourOtherMembers)
{
    Form(6);
    DropRepliesFrom(2, 6);
    ASSERT_TRUE(cluster.run_until([&] { return FailedPaths() > 0; }, 2 * kS));
    for (int other = 2; other <= 6; other++)
        EXPECT_TRUE(sl_paths_fail_count(&engine()->planes->paths, Slot(other), 1) != 0 ||
                    sl_probe_is_active(engine(), Slot(other), SL_PROBE_ROUND));
}
} // namespace
