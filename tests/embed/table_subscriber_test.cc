/* SPDX-License-Identifier: BSD-3-Clause */
/* Subscriptions to a table: their markers, and their part in handovers. */
#include "tests/embed/table_fixture.h"

namespace owner_test
{
class TableSubscriber : public Table
{
  protected:
    void FormSettledPair()
    {
        FormPair();
        Run(1000);
    }

    static Mirror Follow(const Member &member, size_t queue_bytes = 0)
    {
        return Mirror(member.node, "", queue_bytes, Status(member).id);
    }
};

TEST_F(TableSubscriber, SeesTermsInOrderWithChanges)
{
    FormSettledPair();
    Mirror mirror = Follow(e);
    mirror.ReadAll();
    Fill(d, 0, 1);
    MoveTo(e);
    const uint64_t term = sl_group_term(e.node, 0);
    Fill(e, 1, 2);
    Run(1000);
    MoveTo(d);
    Fill(d, 2, 3);
    Sync(d);
    mirror.ReadAll();
    EXPECT_EQ(mirror.log, "begin end k0=1 term k1=1 ended k2=1 ");
    EXPECT_EQ(mirror.term, term);
}

TEST_F(TableSubscriber, OtherKeysDoNotEnterItsQueue)
{
    FormSettledPair();
    Mirror of_table = Follow(e, 4096), of_members(e.node, "k", 4096);
    of_table.ReadAll();
    of_members.ReadAll();
    Fill(d, 0, 500);
    Sync(d);
    of_members.ReadAll();
    EXPECT_EQ(of_members.log, "begin end ");
    of_table.ReadAll();
    of_table.log.clear();
    for (unsigned i = 0; i < 500; i++) {
        const std::string value = std::to_string(i);
        const sl_write write = SetWrite("k", value);
        ASSERT_EQ(sl_node_write_burst(e.node, network.now_ns, &write, 1), 1);
    }
    of_table.ReadAll();
    EXPECT_EQ(of_table.log, "");
}

TEST_F(TableSubscriber, OverflowLosesNeitherEndNorBeginningOfTerm)
{
    FormSettledPair();
    Mirror mirror = Follow(d, 4096);
    mirror.ReadAll();
    MoveTo(e);
    Run(1000);
    MoveTo(d);
    Fill(d, 0, 200);
    Fill(d, 1, 200, "");
    mirror.ReadAll();
    EXPECT_EQ(mirror.log, "begin term begin ended k0=1 end term ");
    EXPECT_EQ(Refusals(d.node, "subscription-queue"), 1u);
    EXPECT_EQ(mirror.term, sl_group_term(d.node, 0));
}

TEST_F(TableSubscriber, PauseAtBeginningOfSnapshotDoesNotRestartIt)
{
    FormSettledPair();
    Mirror mirror = Follow(e, 4096);
    ASSERT_EQ(mirror.Read(), 1);
    Fill(d, 0, 500);
    Sync(d);
    mirror.ReadAll();
    EXPECT_EQ(mirror.log.rfind("begin"), 0u);
    EXPECT_EQ(mirror.values.size(), 500u);
}

TEST_F(TableSubscriber, DefaultQueueGrowsWithQuota)
{
    SetQuota(300000);
    FormSettledPair();
    Mirror mirror = Follow(d);
    mirror.ReadAll();
    Fill(d, 0, 3000, std::string(1000, '0'));
    mirror.ReadAll();
    EXPECT_EQ(mirror.log.rfind("begin"), 0u);
}

TEST_F(TableSubscriber, SnapshotEndsOnlyOnceCopyIsComplete)
{
    Form();
    Fill(d, 0, 1);
    DropTableFrames();
    Reboot(e);
    Mirror mirror = Follow(e);
    network.Run(3000);
    mirror.ReadAll();
    EXPECT_EQ(mirror.log, "begin ");
    Heal();
    Converge(d, e);
    mirror.ReadAll();
    EXPECT_EQ(mirror.log, "begin k0=1 end ");
}

TEST_F(TableSubscriber, FirstSnapshotOfOwnerThatLostTableDeletesNothing)
{
    Form();
    Fill(d, 0, 1);
    e.Kill();
    Reboot(d);
    Mirror mirror = Follow(d);
    mirror.values["k0"] = "1";
    Until([&] {
        mirror.ReadAll();
        return mirror.term != 0;
    });
    EXPECT_EQ(mirror.log, "begin term ");
    EXPECT_EQ(mirror.values.size(), 1u);
}

TEST_F(TableSubscriber, FirstSnapshotOfOwnerDeletesNothingAfterOverflow)
{
    FormSettledPair();
    Mirror mirror = Follow(e, 4096);
    mirror.values["only here"] = "1";
    Fill(d, 0, 100);
    Sync(d);
    mirror.Read();
    mirror.Read();
    Fill(d, 100, 600);
    MoveTo(e);
    mirror.ReadAll();
    EXPECT_GT(mirror.log.rfind("begin"), 0u);
    EXPECT_NE(mirror.term, 0u);
    EXPECT_EQ(mirror.values.size(), 601u);
}

TEST_F(TableSubscriber, TermThatEndsFirstSnapshotRevealsKeysDeletedDuringOverflow)
{
    FormSettledPair();
    Fill(d, 0, 600);
    Sync(d);
    Mirror mirror = Follow(e, 4096);
    mirror.values["only here"] = "1";
    mirror.Read();
    mirror.Read();
    ASSERT_GT(mirror.values.size(), 1u);
    Fill(d, 600, 1000);
    Fill(d, 0, 1000, "");
    MoveTo(e);
    mirror.ReadAll();
    EXPECT_EQ(mirror.snapshots, 0u);
    EXPECT_EQ(mirror.values, (std::map<std::string, std::string>{{"only here", "1"}}));
}

/* Owner d and its standby e each have a subscription without options. */
class Readers : public TableSubscriber
{
  protected:
    void SetUp() override
    {
        FormSettledPair();
        giver = std::make_unique<Mirror>(d.node, "", 0, Status(d).id);
        taker = std::make_unique<Mirror>(e.node, "", 0, Status(e).id);
        term = sl_group_term(d.node, 0);
    }

    void ReadBoth()
    {
        giver->ReadAll();
        taker->ReadAll();
    }

    std::unique_ptr<Mirror> giver, taker;
    uint64_t term = 0;
};

TEST_F(Readers, SessionsOfLastRoundSurviveMove)
{
    ReadBoth();
    unsigned count = 0;
    for (bool has_session = false; !e.Serves(); network.Run(20)) {
        ASSERT_LT(count, 100u);
        ReadBoth();
        if (has_session) {
            ASSERT_EQ(Write(d, SetWrite("k" + std::to_string(count++), "1"), term), 0);
        }
        has_session = d.Serves();
        if (count == 10) {
            sl_group_move(d.node, network.now_ns, 0, "e");
        }
    }
    EXPECT_EQ(taker->values.size(), count);
    EXPECT_FALSE(giver->log.contains("ending") || taker->log.contains("checkpoint"));
}

TEST_F(Readers, UnreadSubscriptionFailsMoveAndDrain)
{
    Run(1000);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_EQ(Run(500), 0u);
    EXPECT_EQ(d.Report().ineligible, 1u << Internals(e).self);
    EXPECT_EQ(Drain(d), -EBUSY);
    EXPECT_EQ(sl_group_term(d.node, 0), term);
    taker->ReadAll();
    Run(1100);
    EXPECT_EQ(Drain(d), 0);
}

TEST_F(Readers, StalledReadersDelayMoveOnlyForBoundedTime)
{
    ReadBoth();
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    const uint64_t began_ns = network.now_ns;
    Until([&] { return giver->ReadAll(), !d.Serves() || network.now_ns > began_ns + 1900 * MS; });
    EXPECT_TRUE(d.Serves());
    Until([&] { return e.Serves(); });
    EXPECT_NEAR((double)(network.now_ns - began_ns) / MS, 2750, 50);
}

TEST_F(Readers, IdleReadersDelayNothing)
{
    ReadBoth();
    Run(1100);
    const uint64_t began_ns = network.now_ns;
    MoveTo(e);
    EXPECT_LT(network.now_ns - began_ns, 30 * MS);
}

TEST_F(Readers, TakeoverAfterCrashAsksForNoCheckpoint)
{
    d.Kill();
    Until([&] { return taker->ReadAll(), e.Serves(); });
    EXPECT_EQ(Internals(e).subscribers.checkpoint_count, 0u);
}

/* The pattern of docs/embedding.md. */
TEST_F(TableSubscriber, ProgramsThatKeepBlockerUntilTheyHaveSubscribedServeAfterColdStart)
{
    d.group.blockers = e.group.blockers = 1u << SL_GROUP_BLOCKER_APPLICATION;
    Start();
    network.Run(10000);
    Mirror of_d = Follow(d), of_e = Follow(e);
    for (Member *member : {&d, &e})
        sl_group_set_blocker(member->node, network.now_ns, 0, SL_GROUP_BLOCKER_APPLICATION, false);
    Until([&] { return of_d.ReadAll(), of_e.ReadAll(), of_d.term != 0 || of_e.term != 0; });
    EXPECT_TRUE(d.Serves() || e.Serves());
}

/* Owner d has a participant, and so has its standby e. */
class Handover : public Table
{
  protected:
    void SetUp() override
    {
        FormTrio();
        giver = Join(d);
        taker = Join(e);
        term = giver->term;
        network.Run(1000);
    }

    static std::unique_ptr<Mirror> Join(const Member &member)
    {
        auto mirror =
            std::make_unique<Mirror>(member.node, "", 0, Status(member).id, SL_SUBSCRIBE_HANDOVERS);
        mirror->ReadAll();
        mirror->log.clear();
        return mirror;
    }

    unsigned MeasureMs(const std::function<bool()> &condition)
    {
        const uint64_t began_ns = network.now_ns;
        Until(condition);
        return (unsigned)((network.now_ns - began_ns) / 1000000);
    }

    /* Return the milliseconds until the condition holds, while `reader` keeps up. */
    unsigned ReadUntil(Mirror *reader, const std::function<bool()> &condition)
    {
        return MeasureMs([&] {
            reader->ReadAll();
            return condition();
        });
    }

    void StartMove()
    {
        ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    }

    void ExpectLastWriteToReach(Member &successor)
    {
        ReadUntil(taker.get(), [&] { return !d.Serves(); });
        ASSERT_EQ(giver->Read(), 1);
        ASSERT_EQ(giver->log, "ending ");
        network.Run(600);
        EXPECT_FALSE(c.Serves() || d.Serves() || e.Serves());
        ASSERT_EQ(Write(d, SetWrite("last", "1"), term), 0);
        giver->ReadAll();
        EXPECT_LT(ReadUntil(taker.get(), [&] { return successor.Serves(); }), 50u);
        EXPECT_EQ(Get(successor, "last"), "1");
        EXPECT_EQ(Write(d, SetWrite("late", "1"), term), -ESTALE);
    }

    std::unique_ptr<Mirror> giver, taker;
    uint64_t term = 0;
};

TEST_F(Handover, LastWritesOfMoveReachSubscriberOfSuccessorBeforeItServes)
{
    StartMove();
    ExpectLastWriteToReach(e);
    EXPECT_EQ(taker->log, "checkpoint last=1 checkpoint term ");
}

TEST_F(Handover, LastWritesOfLeaveReachSuccessorBeforeItServes)
{
    Block(c);
    ASSERT_EQ(sl_node_leave(d.node, network.now_ns), 0);
    ExpectLastWriteToReach(e);
}

TEST_F(Handover, OwnerServesWhileSubscriberOfSuccessorCatchesUp)
{
    StartMove();
    network.Run(1500);
    EXPECT_TRUE(d.Serves());
    EXPECT_LT(ReadUntil(taker.get(),
                        [&] {
                            giver->ReadAll();
                            return e.Serves();
                        }),
              50u);
}

/* Without a quorum, an attempt of the former owner would withhold its consent. */
TEST_F(TableSubscriber, MoveInPairReachesTargetHoweverLongItsSubscriberTakes)
{
    FormSettledPair();
    Member *from = &d, *to = &e;
    for (unsigned delay_ms = 20; delay_ms < 100; delay_ms += 3, std::swap(from, to)) {
        Mirror giver(from->node, "", 0, Status(*from).id, SL_SUBSCRIBE_HANDOVERS);
        Mirror taker(to->node, "", 0, Status(*to).id, SL_SUBSCRIBE_HANDOVERS);
        const uint64_t term = sl_group_term(from->node, 0);
        taker.ReadAll();
        Run(1000);
        ASSERT_EQ(sl_group_move(from->node, network.now_ns, 0, to->name.c_str()), 0);
        Until([&] { return taker.ReadAll(), !from->Serves(); });
        ASSERT_EQ(Write(*from, SetWrite("last", std::to_string(delay_ms)), term), 0);
        giver.ReadAll();
        Run(delay_ms);
        Until([&] { return taker.ReadAll(), giver.ReadAll(), d.Serves() || e.Serves(); });
        ASSERT_TRUE(to->Serves()) << delay_ms;
    }
}

TEST_F(TableSubscriber, RepeatedRequestsDoNotProlongMove)
{
    for (Member *member : all)
        member->config.lease_duration_ns = 1000 * MS;
    Form();
    Converge(d, e);
    DropTableFrames();
    Fill(d, 0, 1);
    ASSERT_EQ(sl_group_move(e.node, network.now_ns, 0, "e"), 0);
    Run(4100);
    Heal();
    Run(5000);
    EXPECT_TRUE(d.Serves());
}

TEST_F(Handover, DrainWaitsForSlowSubscribers)
{
    Block(c);
    const uint64_t began_ns = network.now_ns;
    int result = 0;
    Until([&] {
        const uint64_t elapsed_ms = (network.now_ns - began_ns) / 1000000;
        EXPECT_TRUE(elapsed_ms > 1500 || d.Serves());
        EXPECT_TRUE(elapsed_ms > 3900 || !e.Serves());
        if ((elapsed_ms > 1500 && d.Serves()) || elapsed_ms > 3900)
            taker->ReadAll();
        if (elapsed_ms > 2000 && Get(d, "last") == "-") {
            EXPECT_EQ(Write(d, SetWrite("last", "1"), term), 0);
        }
        return (result = sl_node_drain(d.node, network.now_ns, true)) != -EINPROGRESS;
    });
    EXPECT_EQ(result, 0);
    EXPECT_TRUE(e.Serves());
}

TEST_F(Handover, UnconfirmedCheckpointFailsMoveAndDrain)
{
    Block(c);
    StartMove();
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(Drain(d), -EBUSY);
    EXPECT_EQ(sl_group_term(d.node, 0), term);
}

TEST_F(Handover, ConfirmationOfCanceledDrainDoesNotCountForMove)
{
    Block(c);
    ASSERT_EQ(sl_node_drain(d.node, network.now_ns, true), -EINPROGRESS);
    ASSERT_EQ(sl_node_drain(d.node, network.now_ns, false), 0);
    ReadUntil(taker.get(),
              [end_ns = network.now_ns + 200 * MS, this] { return network.now_ns >= end_ns; });
    StartMove();
    network.Run(1500);
    EXPECT_TRUE(d.Serves());
}

TEST_F(Handover, DrainPassesOverPreferredStandbyThatDoesNotConfirm)
{
    giver.reset();
    EXPECT_EQ(Drain(d), 0);
    EXPECT_TRUE(c.Serves());
}

TEST_F(Handover, StalledParticipantsDelayTakeoverOnlyForBoundedTime)
{
    StartMove();
    ReadUntil(taker.get(), [&] { return !d.Serves(); });
    ASSERT_EQ(Write(d, SetWrite("last", "1"), term), 0);
    EXPECT_NEAR(MeasureMs([&] { return e.Serves(); }), 2750, 50);
}

TEST_F(Handover, RequesterOfMoveReportsTargetOnlyOnceItServes)
{
    Block(c);
    StartMove();
    ReadUntil(taker.get(), [&] { return !d.Serves(); });
    ASSERT_EQ(Write(d, SetWrite("last", "1"), term), 0);
    Until([&] { return e.Serves() || d.Report().owner_id == e.node->engine->self_id; });
    EXPECT_TRUE(e.Serves());
    EXPECT_LT(MeasureMs([&] { return d.Report().owner_id == e.node->engine->self_id; }), 100u);
}

TEST_F(Handover, OwnerKeepsTermIfTargetBecomesIneligibleDuringWait)
{
    StartMove();
    network.Run(500);
    Block(e);
    Until([&] { return d.Report().ineligible != 0; });
    Block(e, false);
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(sl_group_term(d.node, 0), term);
}

TEST_F(Handover, OwnerKeepsTermIfTargetDiesDuringWait)
{
    StartMove();
    network.Run(500);
    e.Kill();
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(sl_group_term(d.node, 0), term);
}

TEST_F(TableSubscriber, OwnerOfPairKeepsTermIfTargetRestartsDuringWait)
{
    FormSettledPair();
    const uint64_t term = sl_group_term(d.node, 0);
    Mirror taker(e.node, "", 0, Status(e).id, SL_SUBSCRIBE_HANDOVERS);
    taker.ReadAll();
    Run(1000);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    Run(500);
    e.Kill();
    e.Start({&d});
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(sl_group_term(d.node, 0), term);
}

TEST_F(Handover, DrainOutlastsStalledSubscribers)
{
    Block(c);
    int result = 0;
    Until([&] {
        if (d.Serves())
            taker->ReadAll();
        if (!d.Serves() && Get(d, "last") == "-") {
            EXPECT_EQ(Write(d, SetWrite("last", "1"), term), 0);
        }
        return (result = sl_node_drain(d.node, network.now_ns, true)) != -EINPROGRESS;
    });
    EXPECT_EQ(result, 0);
    EXPECT_TRUE(e.Serves());
}

TEST_F(Handover, OwnerThatRegainsGroupFirstAcceptsLastWrites)
{
    Block(c);
    StartMove();
    ReadUntil(taker.get(), [&] { return !d.Serves(); });
    ASSERT_EQ(giver->Read(), 1);
    Block(e);
    network.Run(600);
    EXPECT_EQ(Write(d, SetWrite("last", "1"), term), 0);
    EXPECT_LT(ReadUntil(giver.get(), [&] { return d.Serves(); }), 1000u);
}

TEST_F(Handover, SubscriberThatEndsDelaysNothing)
{
    StartMove();
    network.Run(100);
    taker.reset();
    EXPECT_LT(MeasureMs([&] { return !d.Serves(); }), 20u);
    giver.reset();
    EXPECT_LT(MeasureMs([&] { return e.Serves(); }), 30u);
}

TEST_F(Handover, FailedOwnerDoesNotWaitForItsSubscriber)
{
    Block(c);
    Block(d);
    EXPECT_LT(ReadUntil(taker.get(), [&] { return e.Serves(); }), 50u);
    giver->ReadAll();
    EXPECT_EQ(giver->log, "ended ");
}

} // namespace owner_test
