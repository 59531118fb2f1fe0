/* SPDX-License-Identifier: BSD-3-Clause */
/* Writing a group's table, and copying it to the standbys. */
#include "tests/embed/table_fixture.h"

namespace owner_test
{
TEST_F(Table, OnlyOwnerWritesAndOnlyCandidatesStore)
{
    Form();
    Fill(d, 0, 10);
    Sync(d);
    EXPECT_EQ(Get(e, "k9"), "1");
    EXPECT_EQ(sl_node_list_keys(e.node, Status(e).id, 0, nullptr, 0), 10);
    EXPECT_EQ(sl_group_term(e.node, 0), 0u);
    EXPECT_EQ(Write(e, SetWrite("k0", "2"), sl_group_term(d.node, 0)), -ESTALE);
    EXPECT_EQ(Write(e, SetWrite("k0", "2")), -ESTALE) << "term 0 must not write a member's key";
    auto status = Sized<sl_table_status>();
    EXPECT_EQ(sl_table_get_status(a.node, 0, &status), -ENOENT);
    EXPECT_EQ(sl_node_list_keys(a.node, Status(e).id, 0, nullptr, 0), 0);
    for (const char *alarm : {"table-keys-lost", "table-behind"})
        EXPECT_EQ(AlarmText(d.node, alarm) + AlarmText(e.node, alarm), "");
}

TEST_F(Table, WriteOfEarlierTermFailsAfterGroupReturns)
{
    Form();
    const uint64_t first_term = sl_group_term(d.node, 0);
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
    const uint64_t sweeps = Sweeps(d) + Sweeps(e);
    for (Member *owner : {&e, &d}) {
        MoveTo(*owner);
        Fill(*owner, 0, 1, owner->name);
        Sync(*owner);
    }
    EXPECT_EQ(Get(e, "k0"), "d");
    EXPECT_EQ(Sweeps(d) + Sweeps(e), sweeps);
}

TEST_F(Table, LimitThatCannotCarryReportsIsRefused)
{
    char errbuf[SL_ERRBUF_SIZE] = "";
    MakeCandidate("c");
    d.config.lease_duration_ns = 100 * MS;
    for (const char *limit : {"state_bandwidth_limit=40KB", "state_bandwidth_limit=shared"}) {
        const char *const settings[] = {"bandwidth_limit=160KB", limit, nullptr};
        d.options.settings = settings;
        ASSERT_EQ(sl_node_create(&d.options, network.now_ns, &d.node, errbuf), -EINVAL) << limit;
        EXPECT_NE(strstr(errbuf, "state_bandwidth_limit is "), nullptr) << errbuf;
        EXPECT_NE(strstr(errbuf, "set state_bandwidth_limit to at least 42800"), nullptr) << errbuf;
    }
    Limit("42800");
    d.Start();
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

TEST_F(Table, ShortOutageIsRepairedFromBacklog)
{
    Form();
    Fill(d, 0, 500);
    Sync(d);
    Isolate(e);
    Fill(d, 250, 750, "2");
    Run(5000);
    Heal();
    Converge(d, e);
    EXPECT_EQ(Sweeps(e), 0u);
}

TEST_F(Table, ReplayThatHasFallenFarBehindMakesWayForSweep)
{
    Limit("20KB");
    Form();
    Fill(d, 0, 1);
    Sync(d);
    LimitTransfers(0);
    for (int i = 0; i < 4000; i++)
        Fill(d, 0, 1, std::string(1000, 'v'));
    Heal();
    Converge(d, e); /* a replay would take over three minutes */
}

TEST_F(Table, SweepReportsOnlyDifferencesToSubscriber)
{
    Form();
    Mirror mirror(e.node, "k", 0, Status(e).id);
    Fill(d, 0, 100);
    Sync(d);
    mirror.ReadAll();
    mirror.log.clear();
    Isolate(e);
    Fill(d, 50, 51, "");
    OverwriteBacklog(d);
    Heal();
    Converge(d, e);
    mirror.ReadAll();
    EXPECT_EQ(Sweeps(e), 1u);
    EXPECT_EQ(mirror.log, "-k50 ");
}

TEST_F(Table, FullStandbyIsSweptToFullTableOfOtherKeys)
{
    Form();
    Fill(d, 0, 1000);
    Sync(d);
    Isolate(e);
    Fill(d, 1, 1000, "");
    Fill(d, 1000, 1999);
    OverwriteBacklog(d);
    Heal();
    Converge(d, e);
    EXPECT_EQ(Count(e, 1000, 1999), 999u);
}

/* Standby e has k0 to k499, and a sweep that would rewrite all of them has stopped halfway. */
class TableSweep : public Table
{
  protected:
    void SetUp() override
    {
        Form();
        Fill(d, 0, 500, "old");
        Sync(d);
        Isolate(e);
        Fill(d, 0, 500, std::string(100, 'n'));
        OverwriteBacklog(d);
        Heal();
        LimitTransfers(20);
        ASSERT_TRUE(network.Until([&] { return Internals(e).receiver.next == 20; }));
        ASSERT_EQ(Internals(e).receiver.kind, SL_TRANSFER_SWEEP);
    }
};

TEST_F(TableSweep, AcknowledgesNothingUntilItEnds)
{
    Run(1000);
    EXPECT_EQ(Status(d).acknowledged, 0u);
    EXPECT_NE(Status(d).copies[1].state, SL_COPY_VERIFIED);
    EXPECT_FALSE(IsVerified(e));
    Heal();
    Sync(d);
}

TEST_F(TableSweep, TakeoverKeepsKeysThatItHasNotReached)
{
    d.Kill();
    Until([&] { return e.Serves(); });
    EXPECT_EQ(Count(e, 0, 500), 500u);
    EXPECT_EQ(Status(e).unverified_terms, 1u);
}

TEST_F(TableSweep, CarriesChangesToKeysThatItHasPassed)
{
    Fill(d, 0, 250, "");
    Fill(d, 250, 600, "newest");
    Heal();
    Converge(d, e);
    EXPECT_EQ(Sweeps(e), 1u);
}

/* The third candidate could replay from where the sweep began, which would not undo the sweep. */
TEST_F(Table, CopyThatSweepHasChangedIsNeverReplayed)
{
    FormTrio();
    Fill(d, 0, 500, "old");
    Converge(d, c);
    Converge(d, e);
    Isolate(c);
    Isolate(e);
    Fill(d, 0, 500, "");
    Fill(d, 500, 1000, std::string(100, 'n'));
    OverwriteBacklog(d);
    Heal();
    Isolate(c);
    LimitTransfers(20);
    ASSERT_TRUE(network.Until([&] { return Internals(e).receiver.next == 20; }));
    Block(e);
    d.Kill();
    Heal();
    const unsigned new_keys = Count(e, 500, 1000);
    ASSERT_TRUE(network.Until([&] { return c.Serves(); }));
    Converge(c, e);
    EXPECT_EQ(Count(c, 500, 1000), new_keys);
}

TEST_F(Table, AuditHealsDamagedCopy)
{
    Form();
    Fill(d, 0, 100);
    Sync(d);
    sl_contents *contents = Internals(e).contents;
    ASSERT_NE(sl_contents_erase(contents, sl_contents_key_id(contents, "k7", 2)), nullptr);
    Fill(d, 0, 1, "2");
    EXPECT_TRUE(network.Until([&] { return Get(e, "k7") == "1"; }));
    EXPECT_EQ(e.node->engine->stats.table_audit_failures, 1u);
}

TEST_F(Table, TransferRecoversFromReportOfFrameThatNeverArrived)
{
    Form();
    Converge(d, e);
    LimitTransfers(0);
    Fill(d, 0, 1);
    Run(1);
    sl_table_peer &peer = Internals(d).peers[Internals(e).self];
    sl_table_report forged = peer.report;
    forged.buffered_bytes = 1;
    forged.buffered[0] = 0xff;
    ASSERT_TRUE(sl_send_buffer_handle_report(&peer.sender.buffer, &d.node->engine->config, &forged,
                                             peer.confirmed_ns, network.now_ns));
    Run(100);
    Heal();
    Converge(d, e);
}

TEST_F(Table, EmptyCopyOfNewTableIsNotVerified)
{
    Form();
    Fill(d, 0, 1000, std::string(100, 'v'));
    LimitTransfers(1);
    Reboot(e);
    for (int ms = 0; ms < 2000; ms++) {
        Run(1);
        ASSERT_FALSE(IsVerified(e)) << ms;
    }
    EXPECT_GT(Status(e).keys, 0u);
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
            sl_group_set_blocker(member->node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED,
                                 true);
        Run(10000);
        sl_group_set_blocker(first->node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED, false);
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
    DropTableFrames();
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

TEST_F(Table, NewOwnerWaitsForRefreshBeforeItExpiresKeys)
{
    Form();
    sl_write write = SetWrite("busy", "1");
    write.ttl_ns = 100 * MS;
    ASSERT_EQ(Write(d, write), 0);
    Sync(d);
    d.Kill();
    Until([&] { return e.Serves(); });
    Run(1500);
    EXPECT_EQ(Get(e, "busy"), "1");
    Until([&] { return Get(e, "busy") == "-"; });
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
        LimitTransfers(0);
        e.Kill();
        if (restarts_at_once)
            e.Start({&a});
        EXPECT_TRUE(network.Until([&] { return Status(d).acknowledged == 0; }));
        Heal();
        if (!restarts_at_once)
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
        sl_table_report report = Internals(d).peers[1].report;
        report.flags |= SL_REPORT_NO_SPACE;
        report.time_ns++;
        input->header.type = SL_FRAME_LOG;
        input->header.sender_id = sl_node_member_id(d.node, "e");
        input->from = e.endpoint;
        input->used_cluster_key = uses_cluster_key;
        input->records_bytes = (uint16_t)sl_table_report_write(input->records, &report);
        sl_node_poll(d.node, network.now_ns);
        sl_engine_step(d.node->engine, network.now_ns, input);
        EXPECT_EQ(Status(d).copies[1].state,
                  uses_cluster_key ? SL_COPY_VERIFIED : SL_COPY_NO_SPACE);
    }
}

TEST_F(Table, EntriesOfCandidateWithExpiredCertificateAreIgnored)
{
    FormPair();
    Fill(d, 1, 2);
    Sync(d);
    sl_engine *engine = e.node->engine;
    const auto is_expired = std::make_unique<bool[]>(engine->config.max_members);
    is_expired[sl_view_find(engine->view, sl_node_member_id(e.node, "d"), nullptr)] = true;
    engine->is_expired = is_expired.get();
    Fill(d, 0, 1);
    network.Run(10);
    engine->is_expired = nullptr;
    EXPECT_EQ(Get(e, "k0"), "-");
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
    AddOtherTable().candidates[1].priority = 250;
    Start();
    ASSERT_TRUE(
        network.Until([&] { return sl_group_term(d.node, 0) && sl_group_term(e.node, 1); }));
    ASSERT_EQ(Write(d, SetWrite("k", "first")), 0);
    ASSERT_EQ(Write(e, SetWrite("k", "second"), 0, 1), 0);
    network.Run(100);
    e.Kill();
    ASSERT_TRUE(network.Until([&] { return sl_group_term(d.node, 1) != 0; }));
    auto other = Sized<sl_table_status>();
    ASSERT_EQ(sl_table_get_status(d.node, 1, &other), 0);
    EXPECT_EQ(Get(d, "k"), "first");
    EXPECT_EQ(sl_node_get(d.node, other.id, "k", 1, nullptr, 0), 6);
}
} // namespace owner_test
