/* SPDX-License-Identifier: BSD-3-Clause */
/* Group tables through the public API. bench/sim/scenarios/table_* cover sequences of faults. */
#include <starling/state.h>
#include <starling/table.h>

#include "lib/gossip/node/core.h"
#include "lib/libstarling/embedded.h"
#include "lib/libstarling/node_state.h"
#include "lib/wire/table_record.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/mirror.h"
#include "tests/embed/owner_fixture.h"

namespace owner_test
{
/* Candidates d and e store the table "sessions". */
class Table : public VipLease
{
  protected:
    Table()
    {
        for (Member *member : all) {
            strcpy(member->group.table, "sessions");
            member->group.table_max_keys = 1000;
        }
    }

    void FormPair()
    {
        ConfigurePair();
        d.neighbors = e.neighbors = {};
        all = {&d, &e};
        d.Start();
        e.Start({&d});
        Until([&] { return d.Serves() && IsVerified(e); });
    }

    static sl_table_status Status(const Member &member)
    {
        auto status = Sized<sl_table_status>();
        EXPECT_EQ(sl_table_get_status(member.node, 0, &status), 0);
        return status;
    }

    bool IsVerified(const Member &member) const
    {
        return Status(member).copies[&member == &e].state == SL_COPY_VERIFIED;
    }

    int Write(Member &member, sl_write write, uint32_t term = 0)
    {
        write.is_in_table = true;
        write.term = term != 0 ? term : sl_table_term(member.node, 0);
        return SL_MIN(sl_node_write_burst(member.node, network.now_ns, &write, 1), 0);
    }

    /* Set the keys from `first` up to `end`, or delete them if the value is empty. */
    void Fill(Member &member, unsigned first, unsigned end, const std::string &value = "1")
    {
        for (unsigned i = first; i < end; i++) {
            const std::string name = "k" + std::to_string(i);
            ASSERT_EQ(Write(member, value.empty() ? DeleteWrite(name) : SetWrite(name, value)), 0)
                << i;
        }
    }

    static std::string Get(const Member &member, const char *name)
    {
        char value[SL_VALUE_BYTES_MAX];
        const int bytes = sl_node_get(member.node, Status(member).id, name, value, sizeof(value));
        return bytes < 0 ? "-" : std::string(value, (size_t)bytes);
    }

    void Sync(Member &owner)
    {
        const uint64_t version = Status(owner).version;
        ASSERT_TRUE(network.Until([&] { return Status(owner).acknowledged >= version; }));
    }

    void MoveTo(Member &to)
    {
        ASSERT_EQ(sl_owner_hand_over((&to == &d ? e : d).node, network.now_ns, 0, to.name.c_str()),
                  0);
        Until([&] { return to.Serves(); });
    }

    void Reboot(Member &member)
    {
        member.Kill();
        member.fence_ns = 0;
        member.Start({&a});
    }

    uint64_t CountLostAtLeave(Member &member)
    {
        const auto &stats = member.node->engine->stats;
        EXPECT_EQ(sl_node_leave(member.node, network.now_ns), 0);
        Until([&] { return stats.phase == SL_PHASE_LEFT; });
        return stats.leave_unconfirmed_changes;
    }

    bool AwaitAlarm(Member &member, const std::string &name, const std::string &text)
    {
        return network.Until(
            [&] { return AlarmText(member.node, name).find(text) != std::string::npos; });
    }

    bool AwaitNoAlarm(Member &member, const std::string &name)
    {
        return network.Until([&] { return AlarmText(member.node, name).empty(); });
    }
};

TEST_F(Table, OnlyOwnerWritesAndOnlyCandidatesStore)
{
    Form();
    Fill(d, 0, 10);
    Sync(d);
    EXPECT_EQ(Get(e, "k9"), "1");
    EXPECT_EQ(sl_node_list_keys(e.node, Status(e).id, nullptr, 0), 10u);
    EXPECT_EQ(sl_table_term(e.node, 0), 0u);
    EXPECT_EQ(Write(e, SetWrite("k0", "2"), sl_table_term(d.node, 0)), -ESTALE);
    EXPECT_EQ(Write(e, SetWrite("k0", "2")), -ESTALE) << "term 0 must not write a member's key";
    auto status = Sized<sl_table_status>();
    EXPECT_EQ(sl_table_get_status(a.node, 0, &status), -ENOENT);
    EXPECT_EQ(sl_node_list_keys(a.node, Status(e).id, nullptr, 0), 0u);
    for (const char *alarm : {"table-keys-lost", "table-behind"})
        EXPECT_EQ(AlarmText(d.node, alarm) + AlarmText(e.node, alarm), "");
}

TEST_F(Table, WriteOfEarlierTermFailsAfterGroupReturns)
{
    Form();
    const uint32_t first_term = sl_table_term(d.node, 0);
    Fill(d, 0, 1);
    MoveTo(e);
    Fill(e, 0, 1, "");
    Sync(e);
    MoveTo(d);
    EXPECT_EQ(Write(d, SetWrite("k0", "1"), first_term), -ESTALE);
    EXPECT_EQ(Get(d, "k0"), "-");
}

TEST_F(Table, TakeoverAndFailbackTransferOnlyChanges)
{
    Form();
    Fill(d, 0, 900);
    Sync(d);
    size_t log_bytes = 0;
    network.filter = [&](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        log_bytes += frame[SL_HEADER_TYPE_AT] == SL_FRAME_LOG ? frame.size() : 0;
        return true;
    };
    for (Member *owner : {&e, &d}) {
        MoveTo(*owner);
        Fill(*owner, 0, 1, owner->name);
        Sync(*owner);
    }
    EXPECT_EQ(Get(e, "k0"), "d");
    EXPECT_LT(log_bytes, 900u * SL_ENTRY_HEAD_BYTES / 2);
}

TEST_F(Table, QuotaRejectsNewKeysAndChurnEvictsNothing)
{
    Form();
    Fill(d, 0, 1000);
    EXPECT_EQ(Write(d, SetWrite("k1000", "1")), -EDQUOT);
    EXPECT_EQ(Write(d, SetWrite("k0", "2")), 0);
    for (unsigned i = 999; i < 6000; i++) {
        Fill(d, i, i + 1, "");
        Fill(d, i + 1, i + 2);
        network.Run(i % 100 == 0);
    }
    Sync(d);
    d.Kill();
    Until([&] { return e.Serves(); });
    EXPECT_EQ(Status(e).keys, 1000u);
    EXPECT_EQ(Get(e, "k0") + Get(e, "k998") + Get(e, "k5999") + Get(e, "k6000"), "21-1");
    EXPECT_EQ(Status(e).unverified_terms, 0u);
}

TEST_F(Table, DeletionWhoseTombstoneIsGoneReachesSubscriberAsDeletion)
{
    Form();
    Mirror mirror(e.node, "k");
    Fill(d, 0, 100);
    Sync(d);
    mirror.ReadAll();
    Isolate(e);
    Fill(d, 0, 50, "");
    for (unsigned i = 100; i < 1100; i++) {
        Fill(d, i, i + 1);
        Fill(d, i, i + 1, "");
    }
    Run(3000);
    network.blocked_links.clear();
    Sync(d);
    mirror.ReadAll();
    EXPECT_EQ(mirror.values.size(), 50u);
    EXPECT_NE(mirror.log.find("-k0 "), std::string::npos);
    EXPECT_EQ(mirror.log.find('~'), std::string::npos);
    EXPECT_EQ(Status(e).diverged_keys, 0u);
}

TEST_F(Table, FullStandbyThatMissedDeletionsMakesSpaceForNewKeys)
{
    Form();
    Fill(d, 0, 1000);
    for (unsigned first = 0; first < 6000; first += 3000) {
        Sync(d);
        Isolate(e);
        for (unsigned i = first; i < first + 3000; i += 1000) {
            Fill(d, i, i + 1000, "");
            Fill(d, i + 1000, i + 2000);
            Run(1000);
        }
        network.blocked_links.clear();
    }
    Sync(d);
    EXPECT_EQ(Status(e).keys, 1000u);
}

TEST_F(Table, TakeoverRightAfterRescanReportsNoLoss)
{
    FormPair();
    Fill(d, 0, 1000);
    Sync(d);
    for (unsigned i = 0; i < 3000; i += 1000) {
        Fill(d, i, i + 1000, "");
        network.filter = [&](const sl_endpoint &, const std::vector<uint8_t> &frame) {
            return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG;
        };
        Fill(d, i + 1000, i + (i < 2000 ? 2000 : 1001));
        Run(100);
    }
    network.filter = nullptr;
    EXPECT_EQ(CountLostAtLeave(d), 0u);
    Until([&] { return e.Serves(); });
    EXPECT_EQ(Status(e).keys, 1u);
    EXPECT_EQ(Status(e).unverified_terms, 0u);
}

TEST_F(Table, CopyThatWasOutOfTouchIsNotVerified)
{
    Form();
    for (Member *standby : {&e, &d}) {
        Member &owner = standby == &e ? d : e;
        Until([&] { return IsVerified(*standby); });
        Isolate(*standby);
        Fill(owner, 0, 10, owner.name);
        Run(10000);
        EXPECT_FALSE(IsVerified(*standby));
        owner.Kill();
        network.blocked_links.clear();
        EXPECT_TRUE(AwaitAlarm(*standby, "table-keys-lost", "without a verified copy"));
        Reboot(owner);
    }
}

TEST_F(Table, CopiesStayVerifiedWhileNoCandidateIsEligible)
{
    Form();
    Fill(d, 0, 10);
    Sync(d);
    for (Member *first : {&e, &d}) {
        for (Member *member : {first, first == &e ? &d : &e})
            sl_owner_set_blocker(member->node, network.now_ns, 0, SL_OWNER_CHECK_FAILED, true);
        Run(10000);
        sl_owner_set_blocker(first->node, network.now_ns, 0, SL_OWNER_CHECK_FAILED, false);
        Until([&] { return first->Serves(); });
        EXPECT_EQ(Status(*first).unverified_terms, 0u);
    }
}

TEST_F(Table, OnlyOwnerExpiresKeys)
{
    Form();
    sl_write write = SetWrite("busy", "1");
    write.ttl_ns = 1000 * MS;
    ASSERT_EQ(Write(d, write), 0);
    Sync(d);
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG;
    };
    for (int i = 0; i < 10; i++) {
        ASSERT_EQ(Write(d, write), 0);
        Run(500);
    }
    EXPECT_EQ(Get(e, "busy"), "1");
    network.filter = nullptr;
    Until([&] { return Get(d, "busy") == "-" && Get(e, "busy") == "-"; });
}

TEST_F(Table, IdleOwnerExpiresManyKeysPromptly)
{
    d.group.table_max_keys = e.group.table_max_keys = 10000;
    Form();
    for (unsigned i = 0; i < 10000; i++) {
        const std::string name = "k" + std::to_string(i);
        sl_write write = SetWrite(name, "1");
        write.ttl_ns = 3000 * MS;
        ASSERT_EQ(Write(d, write), 0);
    }
    const auto is_empty = [&] {
        sl_node_poll(d.node, network.now_ns); /* a real loop polls again at once */
        return Status(d).keys == 0;
    };
    const uint64_t start_ns = network.now_ns;
    Until(is_empty);
    EXPECT_LT(network.now_ns - start_ns, 4000 * MS);
}

TEST_F(Table, ValueAbovePathMtuDoesNotHoldBackOtherKeys)
{
    FormPair();
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame.size() <= 900;
    };
    Fill(d, 0, 1, std::string(1000, 'v'));
    Fill(d, 1, 500);
    for (int restarts = 0; restarts < 2; restarts++) {
        ASSERT_TRUE(network.Until([&] { return Status(e).keys == 499; }));
        EXPECT_TRUE(AwaitAlarm(d, "table-behind", "on 'e'"));
        e.Kill();
        e.Start({&d});
    }
    Fill(d, 0, 1);
    Sync(d);
}

TEST_F(Table, EmptyCandidateFetchesCopyOfIneligibleOneBeforeItServes)
{
    Form();
    Fill(d, 0, 500);
    Sync(d);
    ASSERT_EQ(sl_owner_set_blocker(e.node, network.now_ns, 0, SL_OWNER_CHECK_FAILED, true), 0);
    Reboot(d);
    Until([&] { return sl_table_term(d.node, 0) != 0; });
    EXPECT_EQ(Status(d).keys, 500u);
    EXPECT_EQ(Status(d).unverified_terms, 0u);
}

TEST_F(Table, SourceThatStallsIsGivenUpOnWithAlarm)
{
    Form();
    Fill(d, 0, 500);
    Sync(d);
    ASSERT_EQ(sl_owner_set_blocker(e.node, network.now_ns, 0, SL_OWNER_CHECK_FAILED, true), 0);
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG;
    };
    Reboot(d);
    EXPECT_LT(Until([&] { return sl_table_term(d.node, 0) != 0; }), 5000u);
    EXPECT_TRUE(AwaitAlarm(d, "table-keys-lost", "with 0 keys but without a verified copy"));
    network.filter = nullptr;
    EXPECT_TRUE(AwaitAlarm(e, "table-keys-lost", "dropped or rolled back 500 keys"));
}

TEST_F(Table, BranchWithMoreSetsWinsWhenPairHeals)
{
    FormPair();
    Fill(d, 0, 100);
    Sync(d);
    for (Member *busy : {&e, &d, &e}) {
        Member &idle = busy == &d ? e : d;
        Isolate(d);
        ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
        Fill(idle, 0, 90, "");
        Fill(*busy, 0, 10, busy->name);
        network.blocked_links.clear();
        ASSERT_TRUE(network.Until([&] { return !idle.Serves(); }));
        Sync(*busy);
        EXPECT_EQ(Status(idle).keys, 100u);
        EXPECT_EQ(Get(idle, "k9"), busy->name);
    }
}

TEST_F(Table, IdleOwnerWithoutMajorityYieldsToCopyOfOwnerThatHasDied)
{
    for (Member *member : all) {
        member->group.candidates[member->group.candidate_count++] = {"c", 1};
        member->group.quorum = SL_QUORUM_OPTIONAL;
        member->config.voters = List(1, "cde");
    }
    Form();
    Fill(d, 0, 100);
    Sync(d);
    unsigned keys = 100;
    /* The first has lost its majority, and the second never had one. */
    for (bool is_owner_cut_off : {true, false}) {
        Member &idle = d.Serves() == is_owner_cut_off ? d : e, &busy = &idle == &d ? e : d;
        Isolate(idle);
        ASSERT_TRUE(network.Until([&] { return idle.Serves() && busy.Serves(); }));
        Fill(busy, keys, keys + 100);
        keys += 100;
        ASSERT_TRUE(network.Until([&] { return Status(c).keys == keys; }));
        network.Run(100);
        Reboot(busy);
        network.blocked_links.clear();
        network.Run(15000);
        for (const Member *member : {&c, &d, &e})
            ASSERT_EQ(Status(*member).keys, keys) << member->name;
        if (c.Serves()) {
            ASSERT_EQ(sl_owner_hand_over(c.node, network.now_ns, 0, "d"), 0);
            Until([&] { return d.Serves(); });
            Run(1000);
        }
    }
}

TEST_F(Table, OwnerStopsOnlyOnceForCopyThatItCannotFetch)
{
    for (Member *member : all) {
        member->group.candidates[member->group.candidate_count++] = {"c", 1};
        member->group.quorum = SL_QUORUM_OPTIONAL;
    }
    /* With a slow clock, even the second takeover of d seems older than the copy. */
    d.options.unix_time_ns -= 60000 * MS;
    Form();
    Isolate(d);
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    Fill(e, 0, 100);
    Sync(e);
    network.Run(100);
    for (Member *member : {&a, &b, &e})
        member->Kill();
    ASSERT_EQ(sl_owner_set_blocker(c.node, network.now_ns, 0, SL_OWNER_CHECK_FAILED, true), 0);
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG;
    };
    network.blocked_links.clear();
    ASSERT_TRUE(network.Until([&] { return !d.Serves(); }));
    ASSERT_TRUE(network.Until([&] { return d.Serves(); }));
    const uint32_t term = sl_table_term(d.node, 0);
    network.Run(10000);
    EXPECT_EQ(sl_table_term(d.node, 0), term);
}

TEST_F(Table, OwnerDoesNotStopForFormerOwnerThatIsCatchingUp)
{
    FormPair();
    Fill(d, 0, 1);
    Sync(d);
    Isolate(d);
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    network.Run(10);
    Fill(d, 0, 50);
    Fill(e, 0, 10, "e");
    const uint32_t term = sl_table_term(e.node, 0);
    ASSERT_EQ(sl_owner_set_blocker(d.node, network.now_ns, 0, SL_OWNER_CHECK_FAILED, true), 0);
    /* Without its vote, e has no majority. */
    ASSERT_EQ(sl_owner_report_snapshot(d.node, network.now_ns), 0);
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG;
    };
    network.blocked_links.clear();
    EXPECT_EQ(Run(2000), 0u);
    network.filter = nullptr;
    Sync(e);
    EXPECT_EQ(sl_table_term(e.node, 0), term);
    EXPECT_EQ(Get(d, "k9"), "e");
}

TEST_F(Table, LeaveDeliversBacklog)
{
    const char *const settings[] = {"state_bandwidth_limit=50KB", nullptr};
    d.options.settings = e.options.settings = settings;
    FormPair();
    Fill(d, 0, 1000, std::string(50, 'v'));
    EXPECT_EQ(CountLostAtLeave(d), 0u);
    Until([&] { return e.Serves(); });
    EXPECT_EQ(Status(e).keys, 1000u);
}

/* A pair whose standby needs about a second for each 50 KB of changes. */
class TableBacklog : public Table
{
  protected:
    void SetUp() override
    {
        d.options.settings = e.options.settings = settings;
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

    const char *const settings[2] = {"state_bandwidth_limit=50KB", nullptr};
    unsigned gap_ms = 0;
};

TEST_F(TableBacklog, OwnerServesUntilTargetOfMoveHasCaughtUp)
{
    for (const size_t value_bytes : {10, 100}) {
        for (const auto &[from, to] : {std::pair{&d, &e}, std::pair{&e, &d}}) {
            BuildBacklog(*from, value_bytes);
            ASSERT_EQ(sl_owner_hand_over(from->node, network.now_ns, 0, to->name.c_str()), 0);
            EXPECT_LE(Run(4000), 10u);
            ASSERT_TRUE(to->Serves());
            EXPECT_EQ(Get(*to, "k999"), std::string(value_bytes, from->name[0]));
        }
    }
}

TEST_F(TableBacklog, MoveIsAbandonedIfTargetDoesNotCatchUp)
{
    BuildBacklog(d, 100);
    ASSERT_EQ(sl_owner_hand_over(d.node, network.now_ns, 0, "e"), 0);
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
    const char *const settings[] = {"state_bandwidth_limit=50KB", nullptr};
    d.options.settings = e.options.settings = settings;
    d.config.lease_duration_ns = e.config.lease_duration_ns = SL_OWNER_LEASE_NS_MAX;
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
    e.group.table_max_keys = 100;
    Form();
    Fill(d, 0, 1000);
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitAlarm(*member, "table-behind", "on 'e' has no space"));
    EXPECT_EQ(sl_owner_hand_over(d.node, network.now_ns, 0, "e"), -ENODATA);
    e.Kill();
    e.group.table_max_keys = 1000;
    e.Start({&a});
    EXPECT_TRUE(AwaitNoAlarm(d, "table-behind"));
    EXPECT_EQ(Status(e).keys, 1000u);
}

TEST_F(Table, OverloadRaisesAlarmOnBothNodesUntilWritesSlowDown)
{
    const char *const settings[] = {"state_bandwidth_limit=20KB", nullptr};
    d.options.settings = e.options.settings = settings;
    Form();
    Fill(d, 0, 1000, std::string(100, 'v'));
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitAlarm(*member, "table-behind", "on 'e' is more than a second behind"));
    EXPECT_GT(Status(d).copies[1].lag_ns, 1000 * MS);
    for (Member *member : {&d, &e})
        EXPECT_TRUE(AwaitNoAlarm(*member, "table-behind"));
}

TEST_F(Table, UpdatesCountInRateAndAgeButTransferHasNoAge)
{
    const auto stats = [](const Member &m) { return *sl_engine_stats(m.node->engine); };
    const auto ages = [&] { return sl_engine_kv_age_histogram(e.node->engine); };
    Form();
    network.Run(1000);
    const uint64_t samples = sl_histogram_total(ages());
    Fill(d, 0, 500);
    Sync(d);
    EXPECT_EQ(stats(d).table_updates, 500u);
    EXPECT_EQ(stats(e).table_updates, 500u);
    EXPECT_EQ(sl_histogram_total(ages()), samples + 500);
    Reboot(e);
    Until([&] { return IsVerified(e); });
    EXPECT_EQ(stats(e).table_updates, 500u);
    EXPECT_LT(sl_histogram_total(ages()), 500u);
}

TEST_F(Table, NothingIsAcknowledgedWithoutStandby)
{
    Form();
    e.Kill();
    Fill(d, 0, 1);
    EXPECT_TRUE(AwaitAlarm(d, "table-behind", "on 'e' gets nothing"));
    EXPECT_LT(Status(d).acknowledged, Status(d).version);
    e.Start({&a});
    Sync(d);
}

TEST_F(Table, AcknowledgmentIsWithdrawnWhileNoStandbyHasTheWrite)
{
    Form();
    Fill(d, 0, 1000);
    for (const bool restarts_at_once : {false, true}) {
        Sync(d);
        e.Kill();
        e.group.table_max_keys = 100;
        if (restarts_at_once)
            e.Start({&a});
        EXPECT_TRUE(network.Until([&] { return Status(d).acknowledged == 0; }));
        if (restarts_at_once)
            e.Kill();
        e.group.table_max_keys = 1000;
        e.Start({&a});
    }
    Sync(d);
}

TEST_F(Table, UnreachableThirdCandidateDoesNotStopAcknowledgments)
{
    for (Member *member : all)
        member->group.candidates[member->group.candidate_count++] = {"c", 1};
    Form();
    network.blocked_links = {{&c, &d}, {&d, &c}};
    for (unsigned round = 0; round < 2; round++) {
        Fill(d, 10 * round, 10 * round + 10);
        Sync(d);
        EXPECT_EQ(Status(e).keys, 10 * round + 10);
    }
    d.Kill();
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }));
    EXPECT_TRUE(network.Until([&] { return Status(c).keys == 20; }));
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

TEST_F(Table, TakeoverRaisesAlarmIfTableWasNeverDelivered)
{
    Form();
    Fill(d, 0, 10);
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG;
    };
    Reboot(e);
    Run(5000);
    d.group.blockers = 1u << SL_OWNER_CHECK_FAILED;
    Reboot(d);
    EXPECT_TRUE(AwaitAlarm(e, "table-keys-lost", "with 0 keys but without a verified copy"));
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

TEST_F(Table, MemberThatIsNotListedAsCandidateGetsNoCopy)
{
    c.group.candidates[c.group.candidate_count++] = {"c", 1};
    Form();
    Fill(d, 0, 10);
    Sync(d);
    Run(3000);
    EXPECT_EQ(Status(c).keys, 0u);
    EXPECT_TRUE(AwaitAlarm(c, "table-behind", "on 'c' gets nothing"));
}

TEST_F(Table, SignedClusterTakesEntriesWithoutSignaturesButOnlyUnderPairKey)
{
    for (Member *member : all) {
        member->options.keys = KEYS;
        member->options.is_insecure = false;
        member->credentials.ApplyTo(member->options);
    }
    Form();
    Fill(d, 0, 1000);
    Run(100);
    EXPECT_EQ(Status(e).keys, 1000u) << "signatures would take over a second";

    for (const bool uses_cluster_key : {true, false}) {
        std::vector<uint64_t> storage(sl_input_bytes(SL_FRAME_BYTES) / 8 + 1);
        sl_input *input = reinterpret_cast<sl_input *>(storage.data());
        const sl_follow follow = {Status(d).id, 1, 0, 0, 0, 0, SL_FOLLOW_NO_SPACE};
        input->header.type = SL_FRAME_LOG;
        input->header.sender_id = sl_node_member_id(d.node, "e");
        input->from = e.endpoint;
        input->used_cluster_key = uses_cluster_key;
        input->records_bytes = (uint16_t)sl_follow_write(input->records, &follow);
        sl_node_poll(d.node, network.now_ns);
        sl_engine_step(d.node->engine, network.now_ns, input);
        EXPECT_EQ(Status(d).copies[1].state,
                  uses_cluster_key ? SL_COPY_VERIFIED : SL_COPY_NO_SPACE);
    }
}

TEST_F(Table, EntriesAreNeverSentUnderClusterKey)
{
    for (Member *member : all) {
        member->options.keys = KEYS;
        member->options.is_insecure = false;
        member->credentials.ApplyTo(member->options);
    }
    Form();
    /* Simulate the eviction of the pair secret, which forces a fallback to the cluster key. */
    sl_pairs_wipe(d.node->sealing->node.pairs);
    sl_pair_keys_invalidate(&d.node->sealing->seal.pair_keys);
    unsigned fallbacks = 0;
    network.filter = [&](const sl_endpoint &, std::vector<uint8_t> frame) {
        if (frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG || frame[SL_HEADER_LANE_AT] & SL_LANE_PAIR)
            return true;
        /* Another member decrypts it in place. */
        sl_node_receive(a.node, network.now_ns, frame.data(), frame.size(), frame.size(),
                        &d.endpoint);
        EXPECT_EQ(memmem(frame.data(), frame.size(), "secret", 6), nullptr);
        fallbacks++;
        return true;
    };
    Fill(d, 0, 1, "secret");
    EXPECT_TRUE(network.Until([&] { return Get(e, "k0") == "secret"; }));
    EXPECT_GT(fallbacks, 0u);
}

TEST_F(Table, TwoGroupsHaveIndependentTables)
{
    sl_owner_group groups[] = {d.group, Group("other")};
    strcpy(groups[1].table, "other");
    groups[1].candidates[1].priority = 250;
    for (Member *member : all) {
        member->config.groups = groups;
        member->config.group_count = 2;
        member->config.set_deadline = nullptr;
    }
    Start();
    ASSERT_TRUE(
        network.Until([&] { return sl_table_term(d.node, 0) && sl_table_term(e.node, 1); }));
    ASSERT_EQ(Write(d, SetWrite("k", "first")), 0);
    ASSERT_EQ(Write(e, SetWrite("k", "second"), sl_table_term(e.node, 1)), 0);
    network.Run(100);
    e.Kill();
    ASSERT_TRUE(network.Until([&] { return sl_table_term(d.node, 1) != 0; }));
    auto other = Sized<sl_table_status>();
    ASSERT_EQ(sl_table_get_status(d.node, 1, &other), 0);
    EXPECT_EQ(Get(d, "k"), "first");
    EXPECT_EQ(sl_node_get(d.node, other.id, "k", nullptr, 0), 6);
}
} // namespace owner_test
