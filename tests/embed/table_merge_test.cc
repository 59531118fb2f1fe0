/* SPDX-License-Identifier: BSD-3-Clause */
/* Recovery of a table from the copies that return after a takeover. */
#include "tests/embed/table_fixture.h"

namespace owner_test
{
TEST_F(Table, EmptyCandidateFetchesCopyOfIneligibleOneBeforeItServes)
{
    Limit("20KB");
    Form();
    Fill(d, 0, 500, std::string(100, 'v'));
    Sync(d);
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED, true),
              0);
    Reboot(d);
    Until([&] { return sl_group_term(d.node, 0) != 0; });
    EXPECT_EQ(Status(d).keys, 500u);
    EXPECT_EQ(Status(d).unverified_terms, 0u);
}

/* Each has something that the other lacks, so neither can catch up before it serves. */
TEST_F(Table, WholeCopyTakesOverBeforePartOfNewerOne)
{
    Limit("50KB");
    for (Member *member : all) {
        member->group.table_max_bytes = 2000000;
        member->config.lease_duration_ns = SL_FAILOVER_LEASE_NS_MAX;
    }
    FormTrio();
    Fill(d, 0, 999, std::string(1000, 'v'));
    ASSERT_TRUE(network.Until([&] { return Status(c).keys == 999; }, 100000));
    Fill(d, 0, 600, std::string(1000, 'w')); /* a sweep is now shorter than a replay */
    ASSERT_TRUE(network.Until([&] { return Status(c).version == Status(d).version; }, 100000));
    Reboot(e);
    Run(14000); /* past the hold-downs */
    network.blocked_links = {{&d, &c}};
    Fill(d, 999, 1000);
    Run(200);
    ASSERT_EQ(sl_version_to_us(Internals(e).history.origin.version), Status(d).version);
    d.Kill();
    ASSERT_TRUE(network.Until([&] { return c.Serves() || e.Serves(); }));
    EXPECT_TRUE(c.Serves());
}

TEST_F(Table, CandidateServesWithoutSourceThatStallsAndMergesItLater)
{
    Form();
    Fill(d, 0, 500);
    Sync(d);
    Block(e);
    DropTableFrames();
    Reboot(d);
    EXPECT_LT(Until([&] { return sl_group_term(d.node, 0) != 0; }), 5000u);
    EXPECT_TRUE(AwaitAlarm(d, "table-keys-lost", "with 0 keys but without a verified copy"));
    Mirror mirror(d.node, "k", 0, Status(d).id);
    mirror.ReadAll();
    Heal();
    Converge(d, e);
    mirror.ReadAll();
    EXPECT_EQ(mirror.values.size(), 500u) << "the owner's subscribers see merged keys as sets";
    EXPECT_EQ(Status(d).merged_keys, 500u);
}

TEST_F(Table, CandidateServesAfterHalfAMinuteIfItsSourceIsSlow)
{
    Limit("20KB");
    d.group.table_max_bytes = e.group.table_max_bytes = 2000000;
    Form();
    Fill(d, 0, 1000, std::string(1000, 'v'));
    ASSERT_TRUE(network.Until([&] { return Status(e).keys == 1000; }, 200000));
    Block(e);
    Reboot(d);
    ASSERT_TRUE(network.Until([&] { return d.Serves(); }, 40000));
    EXPECT_LT(Status(d).keys, 1000u);
    EXPECT_TRUE(network.Until([&] { return Status(d).keys == 1000; }, 200000));
}

/* Both have k0 to k99. Former owner d, which is cut off, also has k100 to k499. */
class TableMerge : public Table
{
  protected:
    void SetUp() override
    {
        Form();
        Fill(d, 0, 100);
        Sync(d);
        Isolate(d);
        Fill(d, 100, 500, std::string(100, 'd'));
        Until([&] { return e.Serves(); });
    }

    /* Let about half of d's keys through. */
    void MergeHalf()
    {
        Heal();
        LimitTransfers(20);
        ASSERT_TRUE(network.Until([&] { return Internals(e).receiver.next == 20; }));
        ASSERT_LT(Status(e).keys, 500u);
    }
};

TEST_F(TableMerge, OwnerAddsKeysThatItNeverSaw)
{
    Heal();
    Converge(e, d);
    EXPECT_EQ(Count(e, 0, 500), 500u);
}

TEST_F(TableMerge, KeysThatOwnerHasDeletedStayDeleted)
{
    Fill(e, 0, 50, "");
    Heal();
    Converge(e, d);
    EXPECT_EQ(Count(e, 0, 50), 0u);
}

TEST_F(TableMerge, LaterSetOfKeyWins)
{
    Fill(e, 100, 101, "later");
    Heal();
    Converge(e, d);
    EXPECT_EQ(Get(e, "k100"), "later");
}

TEST_F(Table, UnseenSetReplacesEarlierValueOfOwner)
{
    Form();
    Fill(d, 0, 1, "earlier");
    Sync(d);
    Isolate(d);
    Fill(d, 0, 1, "later");
    Until([&] { return e.Serves(); });
    Heal();
    Converge(e, d);
    EXPECT_EQ(Get(e, "k0"), "later");
}

TEST_F(Table, OwnerWithSlowClockOverwritesEarlierSets)
{
    e.options.unix_time_ns -= 20000 * MS;
    Form();
    Fill(d, 0, 1, "earlier");
    Sync(d);
    MoveTo(e);
    Fill(e, 0, 1, "later");
    Converge(e, d);
    EXPECT_EQ(Get(d, "k0"), "later");
}

TEST_F(TableMerge, CopyIsKeptUntilOwnerHasAllOfIt)
{
    Heal();
    LimitTransfers(20, &e);
    Run(5000);
    EXPECT_EQ(Count(d, 0, 500), 500u);
    Heal();
    Converge(e, d);
    EXPECT_EQ(Count(e, 0, 500), 500u);
}

TEST_F(TableMerge, OwnerThatCrashesHalfwayLosesNothing)
{
    MergeHalf();
    Reboot(e);
    Heal();
    Until([&] { return d.Serves(); });
    Converge(d, e);
    EXPECT_EQ(Count(e, 0, 500), 500u);
}

TEST_F(TableMerge, RepeatedMergeDoesNotReviveWhatItHasDelivered)
{
    MergeHalf();
    const unsigned delivered = Count(e, 100, 500);
    Fill(e, 100, 500, "");
    ASSERT_EQ(sl_failover_report_snapshot(d.node, network.now_ns), 0); /* ends the transfer */
    Run(100);
    Heal();
    Converge(e, d);
    EXPECT_EQ(Count(e, 100, 500), 400 - delivered);
}

TEST_F(TableMerge, FullOwnerCountsKeysThatItMustRefuse)
{
    Fill(e, 1000, 1800);
    Heal();
    Converge(e, d);
    EXPECT_EQ(Count(e, 1000, 1800), 800u);
    EXPECT_EQ(Status(e).keys, 1000u);
    EXPECT_TRUE(AwaitAlarm(e, "table-keys-lost", "no space for 300 keys"));
}

TEST_F(Table, KeysThatFullStandbyHasEvictedAreMergedAfterItsTakeover)
{
    e.group.table_max_keys = 400; /* it has space for twice as many */
    Form();
    MoveTo(e);
    Fill(e, 0, 400);
    Converge(e, d);
    MoveTo(d);
    Isolate(e); /* or the owner would reject what it has no space for */
    Run(3000);
    Fill(d, 400, 1000);
    Heal();
    ASSERT_TRUE(network.Until([&] { return Sweeps(e) == 1 && Internals(e).receiver.resume_ns; }));
    Isolate(d);
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }));
    const uint64_t lacking = 1000 - Status(e).keys;
    Fill(e, 0, 1000, "");
    Heal();
    Converge(e, d);
    EXPECT_EQ(Status(e).keys, lacking);
}

TEST_F(Table, CrashAndQuickRestartLoseNothingWithLongLease)
{
    d.config.lease_duration_ns = e.config.lease_duration_ns = SL_FAILOVER_LEASE_NS_MAX;
    Form();
    Fill(d, 0, 500);
    Sync(d);
    for (const unsigned down_ms : {0, 1000, 3000, 3900}) {
        Member &owner = d.Serves() ? d : e;
        owner.Kill();
        network.Run(down_ms);
        Reboot(owner);
        ASSERT_TRUE(network.Until([&] { return d.Serves() || e.Serves(); }));
        Converge(d.Serves() ? d : e, d.Serves() ? e : d);
        ASSERT_EQ(Count(d, 0, 500), 500u) << down_ms;
    }
}

TEST_F(Table, OwnerWithMoreSetsContinuesWhenPairHeals)
{
    FormPair();
    Fill(d, 0, 100);
    unsigned keys = 100;
    for (Member *busy : {&e, &d, &e}) {
        Member &idle = busy == &d ? e : d;
        Converge(d.Serves() ? d : e, d.Serves() ? e : d);
        Isolate(d);
        ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
        Fill(idle, 0, 90, "");
        Fill(idle, keys, keys + 1);
        Fill(*busy, 0, 10, busy->name);
        const uint64_t term = sl_group_term(busy->node, 0);
        Heal();
        Converge(*busy, idle);
        EXPECT_EQ(sl_group_term(busy->node, 0), term);
        EXPECT_EQ(Status(idle).keys, ++keys);
        EXPECT_EQ(Get(idle, "k9"), busy->name);
    }
}

TEST_F(Table, FormerOwnerIsNotReplayedFromTheVersionThatItHasReached)
{
    FormPair();
    Isolate(d);
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    Fill(e, 0, 10);
    network.Run(10);
    Fill(d, 10, 11);
    Heal();
    Converge(e, d);
    EXPECT_EQ(Count(d, 0, 11), 11u);
}

/* Each would otherwise find its own number higher than the one that the other has reported. */
TEST_F(Table, OneOfTwoOwnersStopsWhileBothKeepWriting)
{
    FormPair();
    Isolate(d);
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    Heal();
    EXPECT_TRUE(network.Until([&] {
        for (Member *member : {&d, &e})
            (void)Write(*member, SetWrite("k0", "1"));
        return d.Serves() != e.Serves();
    }));
}

/* Otherwise, the one that continues would get back the keys that it has deleted. */
TEST_F(Table, TwoOwnersDoNotMergeEachOther)
{
    FormPair();
    Isolate(d);
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    Fill(d, 0, 10);
    Fill(e, 10, 30);
    Heal();
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return !sl_is_lease_record(frame.data() + SL_HEADER_BYTES,
                                   (uint32_t)frame.size() - SL_HEADER_BYTES);
    };
    network.Run(5000);
    ASSERT_TRUE(d.Serves() && e.Serves());
    EXPECT_EQ(Status(d).merged_keys + Status(e).merged_keys, 0u);
    Heal();
    Converge(e, d);
    EXPECT_EQ(Status(e).keys, 30u);
}

TEST_F(Table, OwnerMergesCopyOfOwnerThatHasDied)
{
    for (Member *member : all) {
        member->group.quorum = SL_QUORUM_OPTIONAL;
        member->config.voters = List(1, "cde");
    }
    FormTrio();
    Isolate(d);
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    Fill(e, 0, 100);
    Converge(e, c);
    e.Kill();
    Heal();
    EXPECT_TRUE(network.Until([&] { return Status(d).keys == 100 && Status(c).keys == 100; }));
}

TEST_F(Table, CopiesConvergeAfterMoreRestartsThanHistoryHolds)
{
    FormTrio();
    Fill(d, 0, 1);
    Converge(d, c);
    Isolate(c);
    for (unsigned i = 1; i < SL_HISTORY_RUNS_MAX + 8; i++) {
        Member &owner = d.Serves() ? d : e, &standby = d.Serves() ? e : d;
        Fill(owner, i, i + 1);
        Converge(owner, standby);
        Reboot(owner);
        Until([&] { return d.Serves() || e.Serves(); });
    }
    Heal();
    Converge(d.Serves() ? d : e, c);
    EXPECT_EQ(Status(c).keys, SL_HISTORY_RUNS_MAX + 8u);
}

TEST_F(Table, TakeoverRaisesAlarmIfTableWasNeverDelivered)
{
    Form();
    Fill(d, 0, 10);
    DropTableFrames();
    Reboot(e);
    Run(5000);
    d.group.blockers = 1u << SL_GROUP_BLOCKER_CHECK_FAILED;
    Reboot(d);
    EXPECT_TRUE(AwaitAlarm(e, "table-keys-lost", "with 0 keys but without a verified copy"));
}
} // namespace owner_test
