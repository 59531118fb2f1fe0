/* SPDX-License-Identifier: BSD-3-Clause */
/* What happens while a standby is being refilled: stops, waits for acknowledgments, and takeovers.
 */
#include <algorithm>

#include "lib/host/ownership.h"
#include "tests/embed/table_fixture.h"

namespace owner_test
{
class Stop : public Table
{
  protected:
    static constexpr unsigned KEYS = 1000;

    Stop()
    {
        SetQuota(3 * KEYS);
    }

    /* A refill takes about 15 s. */
    void BeginRefill()
    {
        Limit("20KB");
        Form();
        Fill(d, 0, KEYS, std::string(280, 'v'));
        Converge(d, e);
        Reboot(e);
    }

    static bool HasLeft(const Member &member)
    {
        return member.node->engine->stats.phase == SL_PHASE_LEFT;
    }

    void Leave(Member &member)
    {
        began_ns = network.now_ns;
        ASSERT_EQ(sl_node_leave(member.node, network.now_ns), 0);
    }

    /* Return the milliseconds in which nobody has served. The member then exits. */
    unsigned AwaitExit(Member &member)
    {
        unsigned unserved_ms = 0;
        while (!HasLeft(member) && ElapsedMs() < 60000)
            unserved_ms += Run(1);
        EXPECT_TRUE(HasLeft(member));
        owes_copy = sl_ownership_owes_copy(member.node->engine);
        member.Kill();
        return unserved_ms;
    }

    unsigned ElapsedMs() const
    {
        return (unsigned)((network.now_ns - began_ns) / MS);
    }

    int CheckSync(Member &owner)
    {
        const sl_table_status status = Status(owner);
        return sl_table_check_sync(&status, sl_table_can_acknowledge(&Internals(owner)),
                                   status.term, status.version);
    }

    uint64_t began_ns = 0;
    bool owes_copy = false;
};

TEST_F(Stop, OwnerServesUntilSuccessorHasTable)
{
    BeginRefill();
    Leave(d);
    EXPECT_EQ(sl_node_leave(d.node, network.now_ns), -EALREADY);
    EXPECT_EQ(Run(11000), 0u);
    EXPECT_TRUE(a.Sees(d));
    EXPECT_LT(AwaitExit(d), 30u);
    EXPECT_TRUE(e.Serves());
    EXPECT_EQ(Status(e).keys, KEYS);
    EXPECT_FALSE(owes_copy);
}

TEST_F(Stop, OutlastsPauseAndRestartOfStandby)
{
    BeginRefill();
    Leave(d);
    Run(2000);
    DropTableFrames();
    EXPECT_EQ(Run(5000), 0u);
    Heal();
    Run(2000);
    e.Kill();
    EXPECT_EQ(Run(7000), 0u);
    e.Start({&a});
    EXPECT_LT(AwaitExit(d), 30u);
    EXPECT_EQ(Status(e).keys, KEYS);
}

TEST_F(Stop, OutlastsPauseOfStandbyThatHasBegunBeforeIt)
{
    BeginRefill();
    Run(2000);
    Isolate(e);
    Run(1000);
    Leave(d);
    EXPECT_EQ(Run(4000), 0u);
    Heal();
    EXPECT_LT(AwaitExit(d), 30u);
    EXPECT_EQ(Status(e).keys, KEYS);
}

TEST_F(Stop, WaitsForStandbyThatWasRestartedBeforeItHadJoined)
{
    Form();
    Fill(d, 0, 10);
    Leave(e);
    AwaitExit(e);
    Run(2000);
    e.Start({&a});
    began_ns = network.now_ns;
    ASSERT_EQ(sl_engine_leave_for_restart(e.node->engine, network.now_ns, nullptr, 0), 0);
    AwaitExit(e);
    Leave(d);
    EXPECT_EQ(Run(2000), 0u);
    e.Start({&a});
    EXPECT_LT(AwaitExit(d), 30u);
    EXPECT_EQ(Status(e).keys, 10u);
}

TEST_F(Stop, GivesUpAfterTenSecondsWithoutProgress)
{
    BeginRefill();
    Run(2000);
    DropTableFrames();
    Leave(d);
    EXPECT_EQ(Run(9900), 0u);
    AwaitExit(d);
    EXPECT_LT(ElapsedMs(), 13000u);
    EXPECT_TRUE(owes_copy);
}

TEST_F(Stop, WritesToIneligibleStandbyAreNoProgress)
{
    Form();
    Converge(d, e);
    Block(e);
    Leave(d);
    for (unsigned i = 0; d.Serves() && i < 200; i++, Run(100))
        Fill(d, i, i + 1);
    AwaitExit(d);
    EXPECT_NEAR(ElapsedMs(), 10500, 500);
    EXPECT_EQ(Status(e).keys, 100u);
    EXPECT_FALSE(owes_copy);
}

TEST_F(Stop, NodesThatStopTogetherDoNotWaitForEachOther)
{
    Form();
    Fill(d, 0, 10);
    Converge(d, e);
    for (Member *member : all)
        Leave(*member);
    Until(
        [&] { return std::ranges::all_of(all, [](Member *member) { return HasLeft(*member); }); });
    EXPECT_LT(ElapsedMs(), 2500u);
}

TEST_F(Stop, OwnerWaitsForStandbyThatIsRestarting)
{
    Form();
    Fill(d, 0, 10);
    Converge(d, e);
    began_ns = network.now_ns;
    sl_engine_leave_for_restart(e.node->engine, network.now_ns, nullptr, 0);
    Leave(d);
    AwaitExit(e);
    EXPECT_EQ(Run(3000), 0u);
    e.Start({&a});
    EXPECT_LT(AwaitExit(d), 30u);
    EXPECT_EQ(Status(e).keys, 10u);
}

TEST_F(Stop, OwnerWaitsForDrainedStandbyThatRestartsLater)
{
    BeginRefill();
    Run(2000);
    DropTableFrames();
    Leave(d);
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_APPLICATION, true),
              0);
    ASSERT_EQ(Drain(e), 0);
    Run(2000);
    sl_engine_leave_for_restart(e.node->engine, network.now_ns, nullptr, 0);
    EXPECT_EQ(AwaitExit(e) + Run(2000), 0u);
    Heal();
    e.Start({&a});
    AwaitExit(d);
    EXPECT_EQ(Status(e).keys, KEYS);
}

TEST_F(Stop, PairThatRestartsTogetherKeepsBothTables)
{
    AddOtherTable();
    Start();
    network.Run(6000);
    sl_group_move(d.node, network.now_ns, 0, "d");
    sl_group_move(e.node, network.now_ns, 1, "e");
    Until([&] { return sl_group_term(d.node, 0) != 0 && sl_group_term(e.node, 1) != 0; });
    Fill(d, 0, 10);
    ASSERT_EQ(Write(e, SetWrite("k", "1"), 0, 1), 0);
    Run(1000);
    began_ns = network.now_ns;
    for (Member *member : {&d, &e})
        sl_engine_leave_for_restart(member->node->engine, network.now_ns, nullptr, 0);
    Until([&] { return HasLeft(d) || HasLeft(e); });
    Member &first = HasLeft(d) ? d : e, &second = HasLeft(d) ? e : d;
    Reboot(first);
    Until([&] { return HasLeft(second); });
    EXPECT_EQ(Status(first).keys, 10u);
    EXPECT_EQ(sl_ownership_table(first.node->engine, 1)->contents->key_count, 1u);
}

TEST_F(Stop, WritesOfSuccessorAreNotReportedAsUnconfirmed)
{
    Form();
    Converge(d, e);
    Leave(d);
    for (unsigned i = 0; !HasLeft(d) && i < 900; i++, Run(1)) {
        if (e.Serves())
            Fill(e, i, i + 1);
    }
    EXPECT_TRUE(HasLeft(d));
    EXPECT_EQ(d.node->engine->stats.leave_unconfirmed_changes, 0u);
}

TEST_F(Stop, VoterWaitsUntilRestartedOneVotes)
{
    Form();
    Reboot(b);
    Run(500);
    Leave(c);
    EXPECT_EQ(AwaitExit(c) + Run(5000), 0u);
}

TEST_F(Stop, IsAnnouncedBeforeTimeoutOfHost)
{
    BeginRefill();
    Leave(d);
    const uint64_t timeout_ns = 4000 * MS;
    sl_engine_limit_leave(d.node->engine, network.now_ns, &timeout_ns, sizeof(timeout_ns));
    EXPECT_EQ(Run(1900), 0u);
    AwaitExit(d);
    EXPECT_LE(ElapsedMs(), 4000u);
}

TEST_F(Stop, SyncFailsAtOnceDuringRefill)
{
    BeginRefill();
    Until([&] { return Status(e).keys > 0; });
    Fill(d, 0, 1);
    for (; Status(e).keys < KEYS * 9 / 10; Run(100))
        ASSERT_EQ(CheckSync(d), -EHOSTDOWN);
    Converge(d, e);
    Fill(d, 0, 1, "2");
    EXPECT_EQ(CheckSync(d), -EINPROGRESS);
}

TEST_F(Stop, SyncWaitsForWholeCopyAfterTakeover)
{
    FormTrio();
    Fill(d, 0, KEYS);
    Converge(d, c);
    Converge(d, e);
    d.Kill();
    Until([&] { return c.Serves() || e.Serves(); });
    Member &owner = c.Serves() ? c : e;
    Fill(owner, 0, 1, "2");
    int result = 0;
    Until([&] { return (result = CheckSync(owner)) != -EINPROGRESS; });
    EXPECT_EQ(result, 0);
}

TEST_F(Stop, MergeOmitsWhatSweepHasDelivered)
{
    Limit("100KB");
    Form();
    Fill(d, 0, KEYS, std::string(280, 'v'));
    OverwriteBacklog(d);
    Reboot(e);
    Until([&] { return Status(e).keys >= KEYS * 9 / 10; });
    DropTableFrames();
    Fill(d, 0, 20, "new");
    Block(d);
    Until([&] { return e.Serves(); });
    Heal();
    began_ns = network.now_ns;
    Until([&] { return Status(e).keys == KEYS; });
    EXPECT_LT(ElapsedMs(), 1200u);
    Converge(e, d);
    for (unsigned i = 0; i < 20; i++)
        EXPECT_EQ(Get(e, ("k" + std::to_string(i)).c_str()), "new");
}

/* A frame of a merge covers at most 1,024 entries that it omits. */
TEST_F(Stop, MergeOfFewChangesSkipsRestOfTable)
{
    constexpr unsigned MANY = 30000;
    SetQuota(MANY + 5);
    Form();
    Fill(d, 0, MANY);
    Converge(d, e);
    DropTableFrames();
    Fill(d, MANY - 5, MANY + 5, "new");
    Block(d);
    Until([&] { return e.Serves(); });
    unsigned frames = 0;
    network.filter = [&](const sl_endpoint &to, const std::vector<uint8_t> &frame) {
        frames += frame[SL_HEADER_TYPE_AT] == SL_FRAME_LOG && sl_endpoint_equal(&to, &e.endpoint) &&
                  frame[SL_HEADER_BYTES] == SL_RECORD_TABLE_DATA;
        return true;
    };
    Converge(e, d);
    EXPECT_EQ(Status(e).merged_keys, 10u);
    EXPECT_EQ(frames, 1u);
}
} // namespace owner_test
