/* SPDX-License-Identifier: BSD-3-Clause */
/* Overload of a table, and stopping, moving, and reconfiguring its candidates. */
#include <random>

#include "lib/wire/log_record.h"
#include "tests/embed/table_fixture.h"

namespace owner_test
{
/* An owner whose application tries to write twice as fast as the limit of 1 MB/s allows. */
class TableOverload : public Table
{
  protected:
    void SetUp() override
    {
        Limit("1MB");
        SetQuota(30000);
    }

    /* Return the number of writes that were refused. */
    unsigned Load(unsigned ms, unsigned writes_per_ms = 20)
    {
        unsigned refused = 0;
        for (unsigned i = 0; i < ms * writes_per_ms; i++) {
            const std::string name = "k" + std::to_string(next_key++ % 20000);
            const int result = Write(d, SetWrite(name, std::string(100, 'v')));
            EXPECT_TRUE(result == 0 || result == -EAGAIN) << result;
            refused += result != 0;
            network.Run(i % writes_per_ms == 0);
        }
        return refused;
    }

    /* Kill the standby, and fill the window to it with frames of the second table. */
    void FillWindowWithOtherTable()
    {
        AddOtherTable();
        Start();
        ASSERT_TRUE(
            network.Until([&] { return sl_group_term(d.node, 0) && sl_group_term(d.node, 1); }));
        Converge(d, e);
        network.Run(100);
        e.Kill();
        ASSERT_TRUE(network.Until([&] {
            EXPECT_EQ(Write(d, SetWrite("k", "v"), 0, 1), 0);
            return sl_table_path_is_full(Internals(d).peers[1].sender.buffer.path);
        }));
    }

    unsigned next_key = 0;
};

TEST_F(TableOverload, FormerOwnerSendsNothingWhileOtherTableFillsWindow)
{
    FillWindowWithOtherTable();
    Fill(d, 0, 10);
    Block(d);
    network.Run(50);
    ASSERT_EQ(Internals(d).term_state, SL_TERM_CLOSED);
    EXPECT_EQ(Internals(d).peers[1].sender.buffer.in_flight_count, 0u);
}

TEST_F(TableOverload, WritesAreRefusedWithAlarmWhileStandbyStaysInStep)
{
    Form();
    EXPECT_GT(Load(10000), 0u);
    EXPECT_TRUE(IsVerified(e));
    EXPECT_EQ(Sweeps(e), 0u);
    EXPECT_TRUE(AwaitAlarm(d, "table-overloaded", "no standby can keep up"));
    Converge(d, e);
    network.Run(15000);
    EXPECT_TRUE(AwaitNoAlarm(d, "table-overloaded"));
}

TEST_F(TableOverload, SweepEndsUnderAnyLoad)
{
    Form();
    Fill(d, 0, 20000, std::string(100, 'v'));
    OverwriteBacklog(d);
    Reboot(e);
    for (int seconds = 0; seconds < 60 && !IsVerified(e); seconds++)
        Load(1000, 40);
    EXPECT_TRUE(IsVerified(e));
    EXPECT_EQ(Sweeps(e), 1u);
}

TEST_F(TableOverload, SweepEndsUnderLoadOnLossyPath)
{
    Form();
    Fill(d, 0, 5000, std::string(100, 'v'));
    OverwriteBacklog(d);
    Reboot(e);
    ASSERT_TRUE(network.Until([&] { return Sweeps(e) == 1; }));
    std::minstd_rand random;
    network.filter = [&](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG || random() % 100 >= 20;
    };
    for (int seconds = 0; seconds < 60 && Status(d).acknowledged == 0; seconds++)
        Load(1000, 40);
    EXPECT_GT(Status(d).acknowledged, 0u);
}

TEST_F(TableOverload, SlowStandbyBesideGoodOneSlowsNobody)
{
    static const char *const slow[] = {"state_bandwidth_limit=50KB", nullptr};
    c.options.settings = slow;
    FormTrio();
    EXPECT_EQ(Load(20000, 5), 0u);
    EXPECT_TRUE(IsVerified(e));
    EXPECT_FALSE(IsVerified(c));
}

TEST_F(TableOverload, StalledStandbyHoldsNoWritesBack)
{
    Form();
    LimitTransfers(0);
    Load(500);
    EXPECT_EQ(Load(1000), 0u);
}

TEST_F(TableOverload, StalledStandbyHoldsNoWritesBackWhileOtherTableFillsWindow)
{
    ASSERT_NO_FATAL_FAILURE(FillWindowWithOtherTable());
    Load(500);
    EXPECT_EQ(Load(1000), 0u);
}

TEST_F(TableOverload, TableThatStandbyHasDroppedBlocksNoOther)
{
    ASSERT_NO_FATAL_FAILURE(FillWindowWithOtherTable());
    e.config.group_count = 1;
    e.Start({&a});
    Fill(d, 0, 10);
    Converge(d, e);
}

TEST_F(Table, GetsHalfOfLimitBesideFloodOfMembersKeys)
{
    Limit("100KB");
    Form();
    const std::string value(900, 'v');
    for (Member *writer : all) {
        for (unsigned i = 0; i < 2000; i++) {
            const std::string name = "flood" + std::to_string(i);
            sl_write write = SetWrite(name, value);
            ASSERT_EQ(sl_node_write_burst(writer->node, network.now_ns, &write, 1), 1);
        }
    }
    Run(1000);
    const uint64_t started_ns = network.now_ns;
    Fill(d, 0, 100, value);
    Sync(d);
    EXPECT_NEAR((double)(network.now_ns - started_ns) / SL_SECOND_NS, 2, 0.3);
}

TEST_F(Table, KeepsItsRateUnderSharedLimitBesideFloodOfPolls)
{
    static const char *const settings[] = {"state_bandwidth_limit=shared", "bandwidth_limit=100KB",
                                           "join_bandwidth_limit=100KB", nullptr};
    for (Member *member : all)
        member->options.settings = settings;
    Form();
    const auto time_transfer_ms = [&](uint8_t flags) {
        sl_engine *greedy = c.node->engine;
        const auto poll = [&] {
            sl_buffer buffer;
            uint32_t length;
            ASSERT_TRUE(sl_engine_alloc_frame(greedy, SL_FRAME_LOG, 1, &buffer, &length));
            length += sl_stream_write(buffer.bytes + length, flags, SL_STREAM_ACK_BYTES);
            sl_engine_send_unmetered(greedy, &buffer, length, SL_CLASS_BULK, &e.endpoint, 0);
        };
        const auto poll_until = [&](const std::function<bool()> &condition) {
            return network.Until([&] {
                if (network.now_ns / MS % 4 != 0) /* just within the sender's quota */
                    poll();
                return condition();
            });
        };
        const uint64_t started_ns = network.now_ns + 2000 * MS;
        poll_until([&] { return network.now_ns >= started_ns; });
        Fill(d, 0, 100, std::string(900, (char)('a' + flags)));
        EXPECT_TRUE(poll_until([&] { return Status(d).acknowledged == Status(d).version; }));
        return (network.now_ns - started_ns) / MS;
    };
    const uint64_t unanswered_ms = time_transfer_ms(SL_STREAM_IS_POLL);
    EXPECT_LT(time_transfer_ms(SL_STREAM_IS_POLL | SL_STREAM_WANTS_ACK), unanswered_ms * 3 / 2);
}

TEST_F(Table, LeaveDeliversBacklog)
{
    Limit("50KB");
    FormPair();
    Fill(d, 0, 1000, std::string(50, 'v'));
    EXPECT_EQ(CountLostAtLeave(d), 0u);
    Until([&] { return e.Serves(); });
    EXPECT_EQ(Status(e).keys, 1000u);
}

TEST_F(Table, LeaveContinuesWhileItsTransferMakesProgress)
{
    Limit("20KB");
    SetQuota(14000);
    FormPair();
    Fill(d, 0, 14000, std::string(90, 'v'));
    const uint64_t start_ns = network.now_ns;
    EXPECT_EQ(CountLostAtLeave(d), 0u);
    EXPECT_GT(network.now_ns - start_ns, SL_LEAVE_NS_MAX);
    EXPECT_EQ(Status(e).keys, 14000u);
}

/* On a long path, it can take more than a second until the first frame is acknowledged. */
TEST_F(Table, LeaveWaitsForItsTransferToBegin)
{
    FormPair();
    Run(3000);
    LimitTransfers(0);
    Fill(d, 0, 100);
    const uint64_t heal_ns = network.now_ns + 1500 * MS;
    network.filter = [&, passes = network.filter](const sl_endpoint &to,
                                                  const std::vector<uint8_t> &frame) {
        return network.now_ns >= heal_ns || passes(to, frame);
    };
    EXPECT_EQ(CountLostAtLeave(d), 0u);
    EXPECT_EQ(Status(e).keys, 100u);
}

/* The standby's own attempt is under way, so the owner has answered it before its last writes. */
TEST_F(Table, SuccessorWaitsForLastWritesOfOwnerThatHasJustWon)
{
    Limit("100KB");
    Start();
    ASSERT_TRUE(network.Until([&] { return sl_group_term(d.node, 0) != 0; }));
    network.Run(5);
    Fill(d, 0, 1000);
    ASSERT_EQ(sl_node_leave(d.node, network.now_ns), 0);
    ASSERT_TRUE(network.Until([&] { return sl_group_term(e.node, 0) != 0; }));
    EXPECT_EQ(Status(e).keys, 1000u);
    EXPECT_EQ(Status(e).unverified_terms, 0u);
}

TEST_F(Table, SuccessorThatHasCaughtUpSinceOwnersLastReportRaisesNoAlarm)
{
    Form();
    LimitTransfers(0);
    Fill(d, 0, 100);
    Until([&] { return Status(e).copies[1].state == SL_COPY_BEHIND; });
    network.filter = [&](const sl_endpoint &to, const std::vector<uint8_t> &frame) {
        return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG || !sl_endpoint_equal(&to, &e.endpoint) ||
               frame[SL_HEADER_BYTES] != SL_RECORD_TABLE_REPORT;
    };
    Block(d);
    ASSERT_TRUE(network.Until([&] { return sl_group_term(e.node, 0) != 0; }));
    EXPECT_EQ(Status(e).keys, 100u);
    EXPECT_EQ(Status(e).unverified_terms, 0u);
}

TEST_F(Table, OwnerInterruptsMergeForCopyThatIsLeaving)
{
    Limit("20KB");
    SetQuota(2000);
    FormTrio();
    DropTableFrames();
    Run(3000);
    Fill(d, 0, 1500, std::string(100, 'v'));
    Block(d);
    Until([&] { return e.Serves(); });
    Fill(e, 1500, 1600);
    Block(e);
    ASSERT_TRUE(network.Until([&] { return c.Serves(); }));
    Heal();
    network.blocked_links = {{&e, &c}};
    Until([&] { return Status(c).merged_keys > 0; });
    Heal();
    CountLostAtLeave(e);
    EXPECT_EQ(Count(c, 1500, 1600), 100u);
    ASSERT_TRUE(network.Until([&] { return Status(c).keys == 1600; }));
    Converge(c, d);
}

TEST_F(Table, StandbyThatLeavesAcknowledgesNothing)
{
    Form();
    Fill(d, 0, 1);
    ASSERT_EQ(sl_node_leave(e.node, network.now_ns), 0);
    for (int ms = 0; ms < 100; ms++) {
        Run(1);
        ASSERT_LT(Status(d).acknowledged, Status(d).version);
    }
}

/* Neither node can serve, so only the table stands in the way of a stop. */
class TableGuard : public Table
{
  protected:
    void SetUp() override
    {
        Form();
        Fill(d, 0, 100);
        Sync(d);
        Block(e);
        Block(d);
    }

    int Announce(Member &member, sl_service_guard guard)
    {
        const sl_service_command command = {60000 * MS, SL_SERVICE_MAINTENANCE, guard};
        int result = 0;
        Until([&] {
            result =
                sl_service_announce(member.node->engine, network.now_ns, &command, sizeof(command));
            sl_node_poll(member.node, network.now_ns);
            return result != -EINPROGRESS;
        });
        return result;
    }
};

TEST_F(TableGuard, StopIsRefusedWhileNodeHasOnlyCurrentCopy)
{
    EXPECT_EQ(Announce(d, SL_GUARD_ONLY), 0);
    LimitTransfers(0);
    e.group.blockers = 1u << SL_GROUP_BLOCKER_CHECK_FAILED;
    Reboot(e);
    Run(1000);
    EXPECT_EQ(Announce(d, SL_GUARD_ONLY), -ENODATA);
    EXPECT_EQ(Announce(e, SL_GUARD_ONLY), 0);
    Heal();
    Until([&] { return Status(e).keys == 100; });
    EXPECT_EQ(Announce(d, SL_GUARD_ONLY), 0);
}

TEST_F(TableGuard, CopyOnNodeInMaintenanceDoesNotCount)
{
    EXPECT_EQ(Announce(e, SL_GUARD_ON), 0);
    Run(1000);
    EXPECT_EQ(Announce(d, SL_GUARD_ON), -ENODATA);
}

/* A pair whose standby needs about a second for each 50 KB of changes. */
class TableBacklog : public Table
{
  protected:
    void SetUp() override
    {
        Limit("50KB");
        FormPair();
    }

    /* Rewrite all keys, and return with none of the changes delivered. */
    void BuildBacklog(Member &owner, size_t value_bytes)
    {
        Run(3000);
        Fill(owner, 0, 1000, std::string(value_bytes, owner.name[0]));
    }

    /* Return the result of the drain, and set gap_ms to the time without an owner. */
    int Drain(Member &member)
    {
        int result;
        gap_ms = Until([&] {
            result = sl_node_drain(member.node, network.now_ns, true);
            return result != -EINPROGRESS;
        });
        return result;
    }

    unsigned gap_ms = 0;
};

TEST_F(TableBacklog, OwnerServesUntilTargetOfMoveHasCaughtUp)
{
    for (const size_t value_bytes : {10, 100}) {
        for (const auto &[from, to] : {std::pair{&d, &e}, std::pair{&e, &d}}) {
            BuildBacklog(*from, value_bytes);
            ASSERT_EQ(sl_group_move(from->node, network.now_ns, 0, to->name.c_str()), 0);
            EXPECT_LE(Run(4000), 10u);
            ASSERT_TRUE(to->Serves());
            EXPECT_EQ(Get(*to, "k999"), std::string(value_bytes, from->name[0]));
        }
    }
}

TEST_F(TableBacklog, MoveIsAbandonedIfTargetDoesNotCatchUp)
{
    BuildBacklog(d, 100);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    for (const char *value : {"a", "b", "c", "d", "e", "f", "g", "h"}) {
        Fill(d, 0, 1000, std::string(100, *value));
        EXPECT_EQ(Run(1000), 0u);
    }
    EXPECT_EQ(Run(10000), 0u);
    EXPECT_TRUE(d.Serves() && IsVerified(e));
}

TEST_F(TableBacklog, DrainWaitsForStandbyOrIsRefusedWithoutInterruption)
{
    BuildBacklog(d, 120);
    EXPECT_EQ(Drain(d), -EBUSY);
    EXPECT_EQ(gap_ms + Run(1000), 0u);
    BuildBacklog(d, 10);
    EXPECT_EQ(Drain(d), 0);
    EXPECT_LE(gap_ms, 10u);
    EXPECT_EQ(Get(e, "k999"), std::string(10, 'd'));
}

/* A standby that is behind and already has the votes takes over in the step that verifies it. */
TEST_F(Table, SuccessorAcknowledgesBacklogBeforeItTakesOver)
{
    Limit("50KB");
    d.config.lease_duration_ns = e.config.lease_duration_ns = SL_FAILOVER_LEASE_NS_MAX;
    Form();
    Until([&] { return IsVerified(e); });
    Run(750); /* the standby then learns of the backlog only after it has requested the votes */
    Fill(d, 0, 1000, std::string(45, 'v'));
    Run(750);
    network.filter = [&](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        network.now_ns += frame.size() > 200 ? 6 * MS : 0; /* make the lease's timer overdue */
        return true;
    };
    EXPECT_EQ(CountLostAtLeave(d), 0u);
}

TEST_F(Table, LeaveReportsChangesThatNoStandbyHas)
{
    FormPair();
    Fill(d, 0, 1);
    Sync(d);
    e.Kill();
    Fill(d, 1, 4);
    EXPECT_EQ(CountLostAtLeave(d), 3u);
}

TEST_F(Table, FullStandbyRaisesAlarmOnBothNodesUntilQuotaIsRaised)
{
    Form();
    Fill(d, 0, 1000);
    e.group.table_max_keys = 100;
    Reboot(e);
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitAlarm(*member, "table-behind", "on 'e' has no space"));
    EXPECT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), -ENODATA);
    e.Kill();
    e.group.table_max_keys = 1000;
    e.Start({&a});
    EXPECT_TRUE(AwaitNoAlarm(d, "table-behind"));
    EXPECT_EQ(Status(e).keys, 1000u);
}

TEST_F(Table, OverloadRaisesAlarmOnBothNodesUntilWritesSlowDown)
{
    Limit("20KB");
    Form();
    Fill(d, 0, 1000, std::string(100, 'v'));
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitAlarm(*member, "table-behind", "on 'e' is more than a second behind"));
    EXPECT_GT(Status(d).copies[1].lag_ns, 1000 * MS);
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitNoAlarm(*member, "table-behind"));
}

TEST_F(Table, UnequalQuotasRaiseAlarmButRollingIncreaseLosesNothing)
{
    Form();
    Fill(d, 0, 1000);
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitAlarm(*member, "table-full", "has reached its quota of 1000 keys"));
    SetQuota(2000);
    Reboot(e);
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitAlarm(*member, "table-mismatch", "2000"));
    Converge(d, e);
    MoveTo(e);
    EXPECT_TRUE(AwaitNoAlarm(e, "table-full"));
    EXPECT_TRUE(AwaitAlarm(d, "table-full", "has reached its quota of 1000 keys"));
    Fill(e, 1000, 2000);
    Converge(e, d);
    Reboot(d);
    Converge(e, d);
    EXPECT_EQ(Status(d).keys, 2000u);
    EXPECT_TRUE(AwaitNoAlarm(e, "table-mismatch"));
}

TEST_F(Table, SmallestAndLargestQuotasWork)
{
    for (const uint32_t keys : {1u, SL_TABLE_KEYS_MAX}) {
        SetQuota(keys);
        for (Member *member : {&d, &e}) {
            member->Kill();
            member->fence_ns = 0;
            member->group.table_max_bytes = keys == 1 ? 3 : SL_TABLE_BYTES_MAX;
        }
        FormPair();
        Fill(d, 0, 1);
        Converge(d, e);
        EXPECT_EQ(Write(d, SetWrite("k1", "1")), keys == 1 ? -EDQUOT : 0);
    }
}

TEST_F(Table, PathWithSmallMtuRaisesAlarmOnBothNodes)
{
    FormPair();
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame.size() <= 900;
    };
    Fill(d, 0, 1, std::string(1000, 'v'));
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitAlarm(*member, "table-behind", "drops large packets"));
    Heal();
    Converge(d, e);
}

TEST_F(Table, RestartedCandidateIsNotReadyWhileItCannotReachOwner)
{
    for (Member *member : all)
        member->config.voters = List(1, "ade");
    Form();
    Fill(d, 0, 10);
    network.blocked_links = {{&d, &e}, {&e, &d}};
    Reboot(e);
    Run(15000);
    EXPECT_FALSE(sl_ownership_has_copy(e.node->engine, 0));
    network.blocked_links.clear();
    Until([&] { return sl_ownership_has_copy(e.node->engine, 0); });
    EXPECT_EQ(Status(e).keys, 10u);
}

TEST_F(Table, CopyOfStandbyThatIsCutOffFromOwnerIsNotVerified)
{
    FormTrio();
    network.blocked_links = {{&c, &d}, {&d, &c}};
    Fill(d, 0, 10);
    Until([&] { return Status(c).keys == 10 && IsVerified(c); });
    network.blocked_links.insert({{&d, &e}, {&e, &d}});
    Fill(d, 10, 20);
    EXPECT_TRUE(AwaitAlarm(c, "table-behind", "on 'c' gets nothing"));
    EXPECT_TRUE(d.Serves());
    EXPECT_EQ(Status(c).keys, 10u);
}

TEST_F(Table, RollingRestartThatWaitsForVerifiedCopiesLosesNothing)
{
    FormPair();
    for (unsigned round = 0; round < 4; round++) {
        Member &owner = d.Serves() ? d : e, &standby = d.Serves() ? e : d;
        Fill(owner, 100 * round, 100 * round + 100);
        ASSERT_EQ(sl_node_leave(owner.node, network.now_ns), 0);
        Until([&] { return standby.Serves(); });
        owner.Kill();
        owner.Start({&standby});
        Until([&] { return IsVerified(owner); });
        EXPECT_EQ(Status(owner).keys, 100 * round + 100);
        EXPECT_EQ(AlarmText(standby.node, "table-keys-lost"), "");
        Run(4000);
    }
}
} // namespace owner_test
