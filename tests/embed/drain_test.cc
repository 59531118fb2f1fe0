/* SPDX-License-Identifier: BSD-3-Clause */
/* A drain never leaves a group without an owner. */
#include <starling/state.h>

#include "tests/embed/active_alarms.h"
#include "tests/embed/owner_fixture.h"

using namespace owner_test;

namespace
{

class Drain : public VipLease
{
  protected:
    virtual int Request(Member &member)
    {
        return sl_node_drain(member.node, network.now_ns, true);
    }

    /* Repeat the request until it has a result, and add the time without an owner to gap_ms. */
    int Complete(Member &member)
    {
        int result = -EINPROGRESS;
        gap_ms += Until([&] { return Poll(member, result); });
        return result;
    }

    bool Poll(Member &member, int &result)
    {
        if (result == -EINPROGRESS)
            result = Request(member);
        return result != -EINPROGRESS;
    }

    int Announce(Member &member, const sl_service_command &command)
    {
        const int result =
            sl_service_announce(member.node->engine, network.now_ns, &command, sizeof(command));
        sl_node_poll(member.node, network.now_ns);
        return result;
    }

    static bool IsDraining(const Member &member)
    {
        const sl_engine *engine = member.node->engine;
        return sl_service_get_state(engine, engine->self_id) == SL_SERVICE_DRAINING;
    }

    unsigned gap_ms = 0;
};

TEST_F(Drain, OwnerDrainsOnlyOnceTheStandbyServes)
{
    Form();
    EXPECT_EQ(Complete(d), 0);
    EXPECT_TRUE(e.Serves());
    EXPECT_TRUE(IsDraining(d));
    EXPECT_LE(gap_ms, 4u);
    EXPECT_EQ(d.Last(SL_EVENT_GROUP_RELEASED), "d vip not-serving");
}

TEST_F(Drain, CompletesOnlyOnceSuccessorHasAddedVip)
{
    Form();
    sl_ownership_require_confirmation(e.node->engine, [](void *, uint32_t) { return false; });
    ASSERT_EQ(Request(d), -EINPROGRESS);
    Run(3700);
    EXPECT_EQ(Request(d), -EINPROGRESS);
    sl_ownership_require_confirmation(e.node->engine, [](void *, uint32_t) { return true; });
    EXPECT_EQ(Complete(d), 0);
}

TEST_F(Drain, OwnerRegainsVipIfSuccessorCannotAddIt)
{
    Form();
    sl_ownership_require_confirmation(e.node->engine, [](void *, uint32_t) { return false; });
    EXPECT_EQ(Complete(d), -EBUSY);
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, true), 0);
    EXPECT_LE(Until([&] { return d.Serves(); }), 50u);
}

TEST_F(Drain, DrainOfHealthyOwnerIsRefusedIfTheStandbyIsImpaired)
{
    Form();
    for (uint32_t reason : {SL_GROUP_BLOCKER_NO_GATEWAY, SL_GROUP_BLOCKER_NO_PLANE}) {
        ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, reason, true), 0);
        EXPECT_EQ(Complete(d), -EBUSY);
        EXPECT_EQ(gap_ms + Run(500), 0u);
        ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, reason, false), 0);
    }
    EXPECT_EQ(Complete(d), 0);
}

TEST_F(Drain, ImpairedStandbyTakesOverFromImpairedOwner)
{
    Form();
    for (Member *host : {&e, &d})
        ASSERT_EQ(
            sl_group_set_blocker(host->node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_PLANE, true),
            0);
    EXPECT_EQ(Complete(d), 0);
    EXPECT_TRUE(e.Serves());
}

TEST_F(Drain, ImpairedOwnerReturnsVipToResumedSuccessor)
{
    const auto impair = [&](Member &member, bool is_present) {
        ASSERT_EQ(sl_group_set_blocker(member.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_PLANE,
                                       is_present),
                  0);
    };
    Form();
    impair(d, true);
    Until([&] { return e.Serves(); });
    impair(e, true); /* or the drain would be refused */
    ASSERT_EQ(Complete(e), 0);
    Run(1000);
    impair(e, false);
    ASSERT_EQ(sl_node_drain(e.node, network.now_ns, false), 0);
    Run(2000);
    EXPECT_TRUE(e.Serves());
}

TEST_F(Drain, OwnerRegainsVipIfSuccessorBecomesUnhealthyDuringHandover)
{
    static uint32_t blocker;
    e.options.event = [](void *context, const sl_node_event *event) {
        if (event->type == SL_EVENT_GROUP_ACQUIRED)
            sl_group_set_blocker(static_cast<Host *>(context)->node, 0, 0, blocker, true);
    };
    Form();
    for (uint32_t reason : {SL_GROUP_BLOCKER_NO_FENCE, SL_GROUP_BLOCKER_NO_GATEWAY}) {
        blocker = reason;
        ASSERT_EQ(Complete(d), -EBUSY) << sl_group_reason_name(reason);
        Run(400);
        EXPECT_TRUE(d.Serves());
        ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, reason, false), 0);
    }
}

TEST_F(Drain, RollingRestartKeepsVipServedWhileOnePlaneIsDown)
{
    const char *drained[] = {"start_drained=yes", nullptr};
    for (Member *member : all) {
        member->options.keys = KEYS;
        member->credentials.ApplyTo(member->options);
        member->options.second = member->endpoint;
        member->options.second.ip[12] = 198;
        member->options.second.plane = 1;
    }
    const uint64_t epoch_ns = a.options.unix_time_ns - network.now_ns;
    const sl_endpoint seeds[] = {a.endpoint, a.options.second};
    Form();
    network.is_plane_down[0] = true;
    for (Member *member : {&d, &e, &d, &e}) {
        ASSERT_EQ(Complete(*member), 0);
        member->Kill();
        member->options.settings = drained;
        member->options.unix_time_ns = epoch_ns + network.now_ns;
        member->Start({&a});
        ASSERT_EQ(sl_node_join(member->node, network.now_ns, seeds, 2), 0);
        EXPECT_EQ(Complete(member == &d ? e : d), -EBUSY);
        ASSERT_EQ(sl_node_drain(member->node, network.now_ns, false), 0);
        gap_ms += Run(5000);
        EXPECT_TRUE(a.Sees(*member));
    }
    EXPECT_LE(gap_ms, 50u);
}

TEST_F(Drain, DrainOfOwnerIsRefusedRightAfterTheStandbyDrained)
{
    Form();
    EXPECT_EQ(Complete(e), 0);
    EXPECT_EQ(Complete(d), -EBUSY);
    EXPECT_FALSE(IsDraining(d));
    EXPECT_EQ(gap_ms + Run(500), 0u);
}

TEST_F(Drain, ConcurrentDrainsNeverBothSucceed)
{
    Form();
    for (int offset_ms = -8; offset_ms <= 8; offset_ms++) {
        SCOPED_TRACE(offset_ms);
        Member &first = d.Serves() == (offset_ms < 0) ? d : e, &second = &first == &d ? e : d;
        const uint64_t second_ns = network.now_ns + (uint64_t)abs(offset_ms) * MS;
        int results[] = {-EINPROGRESS, -EINPROGRESS};
        gap_ms = Until([&] {
            const bool is_first_done = Poll(first, results[0]);
            return network.now_ns >= second_ns && Poll(second, results[1]) && is_first_done;
        });
        EXPECT_TRUE(results[0] == -EBUSY || results[1] == -EBUSY);
        EXPECT_LE(gap_ms + Run(400), 50u);
        for (Member *member : {&d, &e})
            ASSERT_EQ(sl_node_drain(member->node, network.now_ns, false), 0);
        Run(400);
    }
}

TEST_F(Drain, ThirdCandidateTakesOverFromTwoConcurrentDrains)
{
    MakeCandidate("c");
    Form();
    for (uint64_t offset_ms = 0; offset_ms <= 12; offset_ms++) {
        SCOPED_TRACE(offset_ms);
        const uint64_t second_ns = network.now_ns + offset_ms * MS;
        int results[] = {-EINPROGRESS, -EINPROGRESS};
        gap_ms = 0;
        Until([&] {
            gap_ms += !c.Serves() && !d.Serves() && !e.Serves();
            const bool is_first_done = Poll(d, results[0]);
            return network.now_ns >= second_ns && Poll(e, results[1]) && is_first_done;
        });
        EXPECT_TRUE(results[0] == 0 && results[1] == 0 && c.Serves());
        EXPECT_LE(gap_ms, 50u);
        for (Member *member : {&d, &e})
            ASSERT_EQ(sl_node_drain(member->node, network.now_ns, false), 0);
        Run(400);
        ASSERT_EQ(sl_group_move(c.node, network.now_ns, 0, "d"), 0);
        Run(400);
    }
}

TEST_F(Drain, OwnerKeepsVipIfStandbyJustCrashed)
{
    Form();
    e.Kill();
    EXPECT_EQ(Complete(d), -EBUSY);
    EXPECT_EQ(gap_ms, 0u);
}

TEST_F(Drain, RefusalDoesNotWaitForTheExtraTimeOfAHungStandby)
{
    static const sl_icmp_ops host_replies = {
        [](void *, const sl_endpoint *) {},
        [](void *, const sl_endpoint *, uint64_t) { return SL_ICMP_HOST_REPLIES; },
        [](void *, const sl_endpoint *) {}};
    Form();
    for (Member *member : all) {
        member->node->engine->host.icmp = &host_replies;
        member->node->engine->config.stalled_process_timeout_ns = 60000 * MS;
    }
    const uint64_t standby_id = e.node->engine->self_id;
    e.Kill();
    Run(1000);
    ASSERT_EQ(sl_word_status(sl_view_word(d.node->engine->view, standby_id)), SL_SUSPECT);
    EXPECT_EQ(Request(d), -EBUSY);
}

TEST_F(Drain, DrainOfStandbyIsRefusedIfTheOwnerJustCrashed)
{
    Form();
    d.Kill();
    EXPECT_EQ(Complete(e), -EBUSY);
    Until([&] { return e.Serves(); });
}

TEST_F(Drain, OwnerRegainsVipIfStandbyCrashesDuringHandover)
{
    Form();
    ASSERT_EQ(Request(d), -EINPROGRESS);
    Until([&] { return !d.Serves(); });
    e.Kill();
    EXPECT_LE(Until([&] { return d.Serves(); }), 700u);
    EXPECT_EQ(Request(d), -EBUSY);
}

TEST_F(Drain, NodeRemainsStandbyIfCallerAbandonsDrain)
{
    Form();
    ASSERT_EQ(Request(d), -EINPROGRESS);
    Run(4500);
    EXPECT_EQ(d.Reason(), "standby");
}

TEST_F(Drain, FailedHealthCheckReleasesVipAndCompletesPendingDrain)
{
    Form();
    e.Kill();
    ASSERT_EQ(Request(d), -EINPROGRESS);
    ASSERT_EQ(sl_group_set_blocker(d.node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED, true),
              0);
    EXPECT_FALSE(d.Serves());
    EXPECT_EQ(Request(d), 0);
}

TEST_F(Drain, NonCandidateDrainsImmediately)
{
    Form();
    EXPECT_EQ(Request(a), 0);
}

TEST_F(Drain, OwnerKeepsVipIfStandbyLacksOneOfItsAddresses)
{
    e.group.preempt_delay_ns = 100 * MS;
    Form();
    for (const sl_group_config &other : {Group("vip", 9, 1), Group("vip", 1), Group("new", 0, 1)}) {
        e.Kill();
        e.group = other;
        e.Start({&a});
        Run(5000);
        EXPECT_EQ(Complete(d), -EBUSY);
        EXPECT_EQ(gap_ms + Run(500), 0u);
        ASSERT_TRUE(d.Serves());
        EXPECT_EQ(Complete(e), 0) << "the standby serves nothing, so it may stop to be corrected";
    }
}

TEST_F(Drain, OwnerKeepsVipIfStandbyLacksItsSecondAddress)
{
    Start();
    d.AddAlias(Group("x", 2));
    Run(6000);
    ASSERT_TRUE(d.Serves());
    EXPECT_EQ(Complete(d), -EBUSY);
    EXPECT_EQ(gap_ms, 0u);
}

TEST_F(Drain, StandbyWithAdditionalAddressTakesOver)
{
    d.group = Group("vip", 1);
    Form();
    EXPECT_EQ(Complete(d), 0);
}

TEST_F(Drain, OwnerKeepsVipIfStandbyWithOtherAddressCouldWinTheElection)
{
    MakeCandidate("c");
    Form();
    e.Kill();
    e.group.address4[3] = 9;
    e.Start({&a});
    Run(5000);
    EXPECT_EQ(Complete(d), -EBUSY);
    EXPECT_TRUE(d.Serves());
}

TEST_F(VipLease, StandbyWithOtherAddressNeitherPreemptsNorRelievesImpairedOwner)
{
    e.group.address4[3] = 9;
    e.group.preempt_delay_ns = 2000 * MS;
    d.group.candidates[1].priority = e.group.candidates[1].priority = 300;
    e.group.blockers = 1u << SL_GROUP_BLOCKER_CHECK_FAILED;
    Form();
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED, false),
              0);
    ASSERT_EQ(sl_group_set_blocker(d.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_GATEWAY, true),
              0);
    EXPECT_FALSE(network.Until([&] { return e.Serves(); }, 4000));
}

/* Commands that would give d's VIP to e while e could not take it. */
class RefusedCommand : public Drain
{
  protected:
    void ExpectNoInterruptionAfterRestartOf(Member &member, uint64_t first_ms = 20)
    {
        for (uint64_t delay_ms : std::vector<uint64_t>{first_ms, 200, 400, 1300, 3900, 4100}) {
            for (bool is_move : {false, true}) {
                member.Kill();
                member.Start({&d});
                gap_ms = Run(delay_ms);
                if (is_move)
                    sl_group_move(d.node, network.now_ns, 0, "e");
                else
                    Complete(d);
                EXPECT_LE(gap_ms + Run(400), 20u) << delay_ms << " ms, move: " << is_move;
                ReturnVip();
            }
        }
    }

    void ReturnVip()
    {
        ASSERT_EQ(sl_node_drain(d.node, network.now_ns, false), 0);
        Run(4500);
        sl_group_move(d.node, network.now_ns, 0, "d");
        Run(400);
        ASSERT_TRUE(d.Serves());
    }
};

TEST_F(RefusedCommand, InterruptsNothingAfterStandbyOfPairRestarts)
{
    ConfigurePair();
    Form();
    ExpectNoInterruptionAfterRestartOf(e);
}

TEST_F(RefusedCommand, InterruptsNothingWhileRestartedStandbyAwaitsDeadCandidate)
{
    MakeCandidate("c");
    Form();
    c.Kill();
    ExpectNoInterruptionAfterRestartOf(e);
}

TEST_F(RefusedCommand, InterruptsNothingWhileRestartedThirdCandidateWithholdsConsent)
{
    for (Member *member : all) {
        member->group.quorum = SL_QUORUM_OPTIONAL;
        member->group.candidates[member->group.candidate_count++] = {"c", 50};
    }
    c.group.blockers = 1u << SL_GROUP_BLOCKER_CHECK_FAILED;
    Form();
    ExpectNoInterruptionAfterRestartOf(c, 100); /* once e has queried c again */
}

TEST_F(RefusedCommand, InterruptsNothingIfVotersDoNotListStandby)
{
    a.group.candidate_count = b.group.candidate_count = 1;
    e.group.preempt_delay_ns = 100 * MS;
    d.group.candidates[1].priority = e.group.candidates[1].priority = 300;
    Start();
    Until([&] { return d.Serves(); });
    gap_ms = Run(1000);
    EXPECT_EQ(e.Reason(), "voter-mismatch");
    EXPECT_EQ(Complete(d), -EBUSY);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_EQ(gap_ms + Run(1000), 0u);
}

class VoterMaintenance : public Drain
{
  protected:
    int Request(Member &member) override
    {
        const sl_service_command command = {60000 * MS, SL_SERVICE_MAINTENANCE, true};
        return Announce(member, command);
    }
};

TEST_F(VoterMaintenance, IsRefusedUntilFailedVoterVotesAgain)
{
    a.config.group_count = 0;
    Form();
    c.Kill();
    EXPECT_EQ(Complete(a), -ENOLINK);
    c.Start({&a});
    EXPECT_EQ(Complete(a), -ENOLINK);
    Run(2000);
    EXPECT_EQ(Complete(a), 0);
    EXPECT_EQ(Complete(b), -ENOLINK) << "a is in maintenance";
    EXPECT_EQ(gap_ms, 0u);
}

TEST_F(VoterMaintenance, RefusalDoesNotInterruptOwner)
{
    for (Member *member : all)
        member->config.voters = List(1, "cde");
    Form();
    c.Kill();
    EXPECT_EQ(Complete(d), -ENOLINK);
    EXPECT_EQ(gap_ms + Run(500), 0u);
}

TEST_F(VoterMaintenance, ConcurrentRequestsNeverBothSucceed)
{
    Form();
    int results[] = {-EINPROGRESS, -EINPROGRESS};
    Until([&] {
        const bool is_first_done = Poll(a, results[0]);
        return Poll(b, results[1]) && is_first_done;
    });
    EXPECT_TRUE(results[0] == -ENOLINK || results[1] == -ENOLINK);
}

TEST_F(VoterMaintenance, IsAllowedIfNoGroupRequiresQuorum)
{
    for (Member *member : all) {
        member->config.voters = List(1, "de");
        member->group.quorum = SL_QUORUM_OPTIONAL;
    }
    Form();
    EXPECT_EQ(Complete(d), 0);
}

TEST_F(VoterMaintenance, IsRefusedIfCandidateNeedsThisVoteBecauseAnotherVoterDoesNotListIt)
{
    for (Member *member : all)
        member->config.voters = List(1, "abd");
    b.group.candidate_count = 1;
    Form();
    Run(1000);
    EXPECT_EQ(Complete(d), -ENOLINK) << "the standby needs the owner's vote";
    EXPECT_EQ(gap_ms, 0u);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    Run(500);
    ASSERT_TRUE(e.Serves());
    EXPECT_EQ(Complete(a), -ENOLINK) << "the owner needs the vote of a node that only votes";
    EXPECT_EQ(Complete(b), 0);
}

/* `starling maintenance --check` */
class StopCheck : public Drain
{
  protected:
    int Request(Member &member) override
    {
        const sl_service_command command = {MS, SL_SERVICE_MAINTENANCE, SL_GUARD_ONLY};
        return Announce(member, command);
    }
};

TEST_F(StopCheck, PassesWithoutChangingAnything)
{
    Form();
    for (Member *member : all) {
        EXPECT_EQ(Complete(*member), 0);
        EXPECT_TRUE(member->Sees(*member));
    }
    EXPECT_EQ(gap_ms + Run(500), 0u);
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_RELEASED, "d"), 0u);
}

TEST_F(StopCheck, FailsOnOwnerAfterStandbyRestartsUnderAnotherName)
{
    Form();
    ASSERT_EQ(Complete(e), 0);
    e.Kill();
    e.options.name = "site1-e";
    e.Start({&a});
    Run(5000);
    EXPECT_EQ(Complete(d), -EBUSY);
}

TEST_F(StopCheck, DoesNotDisturbDrainInProgress)
{
    Form();
    int result = -EINPROGRESS;
    gap_ms = Until([&] {
        result = Drain::Request(d);
        return result != -EINPROGRESS || Request(d) != -EINPROGRESS;
    });
    EXPECT_EQ(result, 0);
    EXPECT_LE(gap_ms, 4u);
}

class UnservedVip : public VipLease
{
  protected:
    bool RaisesAlarm(Member &member)
    {
        return network.Until([&] { return AlarmText(member.node, "no-owner") != ""; }, 10000);
    }
};

TEST_F(UnservedVip, RaisesAlarmIfOwnerHasOtherAddress)
{
    Form();
    e.Kill();
    e.group.address4[3] = 9;
    e.Start({&a});
    EXPECT_FALSE(RaisesAlarm(d));
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_TRUE(RaisesAlarm(d));
}

TEST_F(UnservedVip, AlarmNamesNonCandidateWithMajorityUntilVotersHaveGroup)
{
    a.config.group_count = b.config.group_count = 0;
    c.group = Group("other", 1);
    c.group.candidate_count = 1;
    c.group.candidates[0] = {"c", 100};
    Start();
    Isolate(d);
    Isolate(e);
    Until([&] { return c.Serves(); });
    network.blocked_links.clear();
    ASSERT_TRUE(RaisesAlarm(d));
    EXPECT_NE(AlarmText(d.node, "no-owner").find("'c'"), std::string::npos);
    for (Member *voter : {&a, &b}) {
        voter->Kill();
        voter->config.group_count = 1;
        voter->Start({&c});
    }
    Until([&] { return AlarmText(d.node, "no-owner").empty() && d.Serves() != e.Serves(); });
}

TEST_F(UnservedVip, AlarmNamesNonCandidateWithDecidingVote)
{
    a.config.group_count = 0;
    Start();
    c.Kill();
    d.Kill();
    e.Kill();
    Run(4100);
    e.Start({&a});
    uint32_t number = 0;
    ASSERT_TRUE(network.Until([&] {
        InjectVoteRequest(b, 1, ++number, true, Group("other", 1));
        return AlarmText(e.node, "no-owner") != "";
    }));
    EXPECT_NE(AlarmText(e.node, "no-owner").find("'b'"), std::string::npos);
}

TEST_F(UnservedVip, RaisesAlarmIfOwnerHasNotAddedAddress)
{
    Form();
    sl_ownership_require_confirmation(d.node->engine, [](void *, uint32_t) { return false; });
    EXPECT_TRUE(RaisesAlarm(d));
    EXPECT_TRUE(RaisesAlarm(e));
}

TEST_F(UnservedVip, RaisesAlarmIfNoCandidateHasAddressOfItsOwn)
{
    d.group.blockers = e.group.blockers = 1u << SL_GROUP_BLOCKER_NO_OWN_ADDRESS;
    Start();
    EXPECT_TRUE(RaisesAlarm(d));
}

TEST_F(UnservedVip, RaisesAlarmOnFormerCandidateOnceAllHaveOtherNames)
{
    e.options.name = "site1-e";
    Form();
    EXPECT_FALSE(RaisesAlarm(e));
    d.Kill();
    d.options.name = "site1-d";
    d.Start({&a});
    EXPECT_TRUE(RaisesAlarm(e));
}

} // namespace
