/* SPDX-License-Identifier: BSD-3-Clause */
/* Failover groups: election, handover, and voter list changes. */
#include "tests/embed/owner_fixture.h"

namespace owner_test
{
TEST_F(VipLease, BestCandidateAcquiresAfterVoterStartupDelay)
{
    Start();
    Run(3900);
    EXPECT_EQ(d.Reason(), "voters-not-ready");
    EXPECT_LT(Until([&] { return d.Serves(); }), 120u);
    EXPECT_EQ(Run(2000), 0u);
    EXPECT_TRUE(sl_group_may_serve(sl_group_deadline(d.node, 0), network.now_ns));
    EXPECT_FALSE(sl_group_may_serve(sl_group_deadline(d.node, 0), network.now_ns + 240 * MS));
    EXPECT_FALSE(sl_group_may_serve(sl_group_deadline(e.node, 0), network.now_ns));
    EXPECT_FALSE(sl_group_may_serve(sl_group_deadline(d.node, 1), network.now_ns));
    EXPECT_EQ(d.Last(SL_EVENT_GROUP_ACQUIRED), "d vip majority");
    EXPECT_EQ(e.Last(SL_EVENT_GROUP_MOVED), "d vip standby");
    EXPECT_EQ(a.Last(SL_EVENT_GROUP_MOVED), "d vip standby");
    EXPECT_EQ(e.Count(SL_EVENT_GROUP_MOVED, "d"), 1u);
    EXPECT_EQ(a.Reason() + " " + d.Reason() + " " + e.Reason(), "not-candidate majority standby");
}

/* With the shortest lease, an owner sends 2^31 ASKs in less than two years. */
TEST_F(VipLease, KeepsLeaseAcrossWraparoundOfRequestNumber)
{
    Form();
    for (int i = 0; i < 9; i++) {
        d.node->engine->lease->number += 1u << 29;
        EXPECT_EQ(Run(1000), 0u) << i;
        ASSERT_TRUE(d.Serves()) << i;
    }
}

TEST_F(VipLease, IsolatedOwnerLosesVipAndReturnsAsStandby)
{
    Form();
    Isolate(d);
    Until([&] { return e.Serves(); });
    Run(500);
    EXPECT_EQ(d.Last(SL_EVENT_GROUP_RELEASED), "d vip expired");
    EXPECT_EQ(d.Reason(), "no-quorum");
    network.blocked_links.clear();
    EXPECT_EQ(Run(3000), 0u);
    EXPECT_TRUE(e.Serves());
    EXPECT_EQ(d.Reason(), "standby");
}

TEST_F(VipLease, ToleratesOneVoterFailureButNotTwo)
{
    Form();
    b.Kill();
    EXPECT_EQ(Run(1000), 0u);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_LE(Until([&] { return e.Serves(); }), 3u);
    c.Kill();
    Run(240);
    EXPECT_EQ(Run(1000), 1001u);
}

TEST_F(VipLease, HigherPriorityPreemptsAfterDelay)
{
    d.group.preempt_delay_ns = 1000 * MS;
    d.group.blockers = 1u << SL_GROUP_BLOCKER_CHECK_FAILED;
    Start();
    Until([&] { return e.Serves(); });
    Run(2000);
    EXPECT_EQ(d.Reason(), "check-failed");
    ASSERT_EQ(sl_group_set_blocker(d.node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED, false),
              0);
    Run(600);
    EXPECT_TRUE(e.Serves());
    EXPECT_LE(Until([&] { return d.Serves(); }), 3u);
}

TEST_F(VipLease, RestartedCandidateRequestsNoHandoverWhileItNeedsItsOwnVote)
{
    for (Member *member : {&d, &e}) {
        member->config.voters = List(1, "de");
        member->group.quorum = SL_QUORUM_OPTIONAL;
        member->group.preempt_delay_ns = 1000 * MS;
        member->Start({&d});
    }
    Until([&] { return d.Serves(); });
    d.Kill();
    Until([&] { return e.Serves(); });
    Run(1000);
    d.Start({&e});
    EXPECT_EQ(Run(3000), 0u);
    ASSERT_EQ(sl_group_move(e.node, network.now_ns, 0, "d"), 0);
    EXPECT_EQ(Run(900), 0u);
    EXPECT_LT(Run(1000), 10u);
    EXPECT_TRUE(d.Serves());
}

TEST_F(VipLease, LeaseExpiresDuringHostSuspend)
{
    Form();
    sl_node *asleep = std::exchange(d.node, nullptr);
    Run(1000);
    d.node = asleep;
    d.behind_ns = 1000 * MS;
    EXPECT_FALSE(sl_group_may_serve(sl_group_deadline(d.node, 0), network.now_ns));
    Run(500);
    EXPECT_TRUE(e.Serves());
    EXPECT_EQ(d.Last(SL_EVENT_GROUP_RELEASED), "d vip expired");
}

TEST_F(VipLease, VipHandoverTakesOneAndAHalfRoundTrips)
{
    Form();
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_LE(Until([&] { return e.Serves(); }), 3u);
    EXPECT_EQ(d.Last(SL_EVENT_GROUP_RELEASED), "d vip moved");
    EXPECT_EQ(Run(1000), 0u);
    EXPECT_EQ(sl_group_move(e.node, network.now_ns, 0, "e"), -EALREADY);
    EXPECT_EQ(sl_group_move(e.node, network.now_ns, 0, "a"), -ENOENT);
    EXPECT_EQ(sl_group_move(e.node, network.now_ns, 1, "d"), -EINVAL);
}

TEST_F(VipLease, MoveOutlastsLostInvitations)
{
    Form();
    network.blocked_links = {{&d, &e}};
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    Run(100);
    network.blocked_links.clear();
    Run(300);
    ASSERT_TRUE(e.Serves());
    ASSERT_EQ(sl_group_move(e.node, network.now_ns, 0, "d"), 0);
    Run(1000);
    EXPECT_TRUE(d.Serves()) << "the first move has ended";
}

TEST_F(VipLease, MoveByThirdCandidateDoesNotUndoLaterMove)
{
    MakeCandidate("c");
    Form();
    ASSERT_EQ(sl_group_move(c.node, network.now_ns, 0, "e"), 0);
    Until([&] { return e.Serves(); });
    Run(60);
    ASSERT_EQ(sl_group_move(e.node, network.now_ns, 0, "d"), 0);
    Run(1000);
    EXPECT_TRUE(d.Serves());
}

TEST_F(VipLease, MoveToOwnerThatOnlyVotersReachKeepsReportingIt)
{
    Form();
    network.blocked_links = {{&d, &e}, {&e, &d}};
    Run(1000);
    ASSERT_EQ(sl_group_move(e.node, network.now_ns, 0, "d"), -EALREADY);
    EXPECT_EQ(e.Report().owner_id, d.node->engine->self_id);
}

TEST_F(VipLease, MoveToIneligibleCandidateChangesNothing)
{
    Form();
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_CARRIER, true),
              0);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    Run(3);
    EXPECT_EQ(d.Report().ineligible, 2u);
    EXPECT_EQ(e.Report().ineligible, 2u);
    EXPECT_EQ(Run(500), 0u);
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_CARRIER, false),
              0);
    network.blocked_links = {{&e, &a}, {&e, &b}};
    Run(500);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_EQ(Run(500), 0u) << "it has no majority";
    EXPECT_EQ(d.Report().ineligible, 2u);
}

TEST_F(VipLease, MoveIgnoresEarlierReportThatTargetIsIneligible)
{
    Form();
    const uint32_t blocker = SL_GROUP_BLOCKER_APPLICATION;
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, blocker, true), 0);
    Until([&] { return d.Report().ineligible != 0; });
    EXPECT_EQ(e.Reason(), "application");
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, blocker, false), 0);
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_EQ(d.Report().ineligible, 0u);
    EXPECT_LE(Until([&] { return e.Serves(); }), 3u);
}

TEST_F(VipLease, FailedListDoesNotLookLikeServing)
{
    auto report = Sized<sl_group_report>();
    EXPECT_EQ(sl_group_list(nullptr, &report, 1), -EBADF);
    EXPECT_STREQ(sl_group_reason_name(report.reason), "not-candidate");
}

TEST_F(VipLease, HandsOverVipOnFenceFailureMaintenanceOrLeave)
{
    Form();
    const uint32_t groups = SL_GROUP_ALL;
    ASSERT_EQ(sl_group_set_blocker(d.node, network.now_ns, groups, SL_GROUP_BLOCKER_NO_FENCE, true),
              0);
    EXPECT_LE(Until([&] { return e.Serves(); }), 3u);
    ASSERT_EQ(
        sl_group_set_blocker(d.node, network.now_ns, groups, SL_GROUP_BLOCKER_NO_FENCE, false), 0);
    Run(100);

    const sl_service_command away = {100 * MS, SL_SERVICE_MAINTENANCE, 0};
    ASSERT_EQ(sl_service_announce(e.node->engine, network.now_ns, &away, sizeof(away)), 0);
    sl_node_poll(e.node, network.now_ns);
    EXPECT_EQ(e.Last(SL_EVENT_GROUP_RELEASED), "e vip not-serving");
    EXPECT_LE(Until([&] { return d.Serves(); }), 3u);
    Until([&] { return e.Reason() == "standby"; });

    ASSERT_EQ(sl_node_leave(d.node, network.now_ns), 0);
    EXPECT_LE(Until([&] { return !d.Last(SL_EVENT_SELF_LEFT).empty(); }), 3u);
    EXPECT_TRUE(e.Serves());
}

TEST_F(VipLease, UnreachableOwnerHandsOverToReachableCandidate)
{
    Form();
    network.filter = [&](const sl_endpoint &to, const std::vector<uint8_t> &frame) {
        return !sl_endpoint_equal(&to, &d.endpoint) || frame[SL_HEADER_TYPE_AT] != SL_FRAME_PING;
    };
    Until([&] { return e.Serves(); });
    Until([&] { return d.Reason() == "unreachable"; });
}

/* A pair without an authority, in which d signs and owns a group that needs no quorum. */
class SignedPair : public VipLease,
                   public testing::WithParamInterface<std::tuple<const char *, int>>
{
  protected:
    void SetUp() override
    {
        ConfigurePair();
        for (Member *member : {&d, &e}) {
            member->options.keys = KEYS;
            member->options.node_key = member->credentials.texts[0].c_str();
            member->options.profile = std::get<0>(GetParam());
        }
        d.Start({&d, &e});
        Until([&] { return d.Serves(); });
    }

    void ExpectTakeoverOnlyAfterOwnerDies()
    {
        network.Run(std::get<1>(GetParam()));
        e.Start({&d, &e});
        EXPECT_FALSE(network.Until([&] { return e.Serves() || !d.Serves(); }, 120000));
        d.Kill();
        EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 15000));
    }
};

const auto kProfilesAndDowntimesMs =
    testing::Combine(testing::Values("fast", "lan", "wan"), testing::Values(0, 60000));
INSTANTIATE_TEST_SUITE_P(Profiles, SignedPair, kProfilesAndDowntimesMs);

TEST_P(SignedPair, CandidateWithRejectedSigningKeyDoesNotDuplicateVip)
{
    e.Start({&d, &e});
    Run(5000);
    e.Kill();
    e.options.node_key = a.credentials.texts[0].c_str();
    ExpectTakeoverOnlyAfterOwnerDies();
}

TEST_P(SignedPair, CandidateThatOnlyTheOwnerRejectsDoesNotDuplicateVip)
{
    e.Start({&d, &e});
    Run(5000);
    e.Kill();
    e.options.node_key = a.credentials.texts[0].c_str();
    e.Start({&d, &e});
    Run(3000);
    b.options.keys = KEYS;
    b.options.node_key = b.credentials.texts[0].c_str();
    b.options.profile = e.options.profile;
    b.Start({&e});
    EXPECT_FALSE(network.Until([&] { return e.Serves() || !d.Serves(); }, 30000));
}

TEST_P(SignedPair, UnsignedCandidateDoesNotDuplicateVip)
{
    e.options.node_key = nullptr;
    ExpectTakeoverOnlyAfterOwnerDies();
}

TEST_P(SignedPair, CandidateThatStoppedSigningDoesNotDuplicateVip)
{
    e.Start({&d, &e});
    Run(5000);
    e.Kill();
    e.options.node_key = nullptr;
    ExpectTakeoverOnlyAfterOwnerDies();
}

/* Both nodes have signed in permissive mode, and e is down. */
class PermissivePair : public SignedPair
{
  protected:
    void SetUp() override
    {
        d.options.unsigned_for_ns = e.options.unsigned_for_ns = 3600000 * MS;
        SignedPair::SetUp();
        e.Start({&d, &e});
        Run(5000);
        e.Kill();
    }
};

INSTANTIATE_TEST_SUITE_P(Profiles, PermissivePair, kProfilesAndDowntimesMs);

TEST_P(PermissivePair, CandidateWithRejectedSigningKeyDoesNotDuplicateVip)
{
    e.options.node_key = a.credentials.texts[0].c_str();
    ExpectTakeoverOnlyAfterOwnerDies();
}

TEST_P(PermissivePair, CandidateCanStopSigning)
{
    e.options.node_key = nullptr;
    e.options.unsigned_for_ns = 0;
    network.Run(std::get<1>(GetParam()));
    e.Start({&d, &e});
    EXPECT_FALSE(network.Until([&] { return e.Serves() || !d.Serves(); }, 30000));
    EXPECT_EQ(d.Reason(), "majority");
    EXPECT_EQ(e.Reason(), "standby");
}

enum class Lacks { kSignature, kCertificate };

/* Node e requires a credential that d lacks. */
class MixedPair : public VipLease,
                  public testing::WithParamInterface<std::tuple<const char *, Lacks>>
{
  protected:
    void SetUp() override
    {
        ConfigurePair();
        for (Member *member : {&d, &e}) {
            member->options.keys = KEYS;
            member->options.profile = std::get<0>(GetParam());
            if (std::get<1>(GetParam()) == Lacks::kCertificate)
                member->options.node_key = member->credentials.texts[0].c_str();
        }
    }

    void StartOwnerThenEnforceOnStandby()
    {
        d.Start({&d, &e});
        e.Start({&d, &e});
        Until([&] { return d.Serves(); });
        Run(5000);
        e.Kill();
        e.credentials.ApplyTo(e.options);
        e.options.unix_time_ns += 60000 * MS; /* a new generation, and a skewed clock */
        e.Start({&d, &e});
    }

    void StartEnforcingOwner()
    {
        e.credentials.ApplyTo(e.options);
        e.Start({&d, &e});
        Until([&] { return e.Serves(); });
        d.Start({&d, &e});
        EXPECT_EQ(Run(9000), 0u);
    }

    void ExpectOneOwnerEventually()
    {
        network.Run(30000);
        EXPECT_FALSE(network.Until([&] { return d.Serves() == e.Serves(); }, 60000))
            << d.Reason() << " and " << e.Reason() << " at " << network.now_ns / MS << " ms";
    }
};

INSTANTIATE_TEST_SUITE_P(Profiles, MixedPair,
                         testing::Combine(testing::Values("fast", "lan", "wan"),
                                          testing::Values(Lacks::kSignature, Lacks::kCertificate)));

TEST_P(MixedPair, EnforcingNodeTakesOverOnlyAfterRejectedOwnerDies)
{
    StartOwnerThenEnforceOnStandby();
    EXPECT_FALSE(network.Until([&] { return e.Serves() || !d.Serves(); }, 120000));
    d.Kill();
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 5000));
}

TEST_P(MixedPair, EnforcingNodeTakesOverIfRejectedOwnerFailsItsCheck)
{
    StartOwnerThenEnforceOnStandby();
    network.Run(10000);
    ASSERT_FALSE(e.Serves());
    ASSERT_EQ(sl_group_set_blocker(d.node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED, true),
              0);
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 5000));
}

TEST_P(MixedPair, ColdStartEndsWithOneOwner)
{
    e.credentials.ApplyTo(e.options);
    e.Start({&d});
    d.Start({&d});
    ExpectOneOwnerEventually();
}

TEST_P(MixedPair, EndOfPermissiveModeLeavesOneOwner)
{
    e.credentials.ApplyTo(e.options);
    e.options.unsigned_for_ns = 10000 * MS;
    d.Start({&d, &e});
    e.Start({&d, &e});
    ExpectOneOwnerEventually();
}

TEST_P(MixedPair, EndOfPermissiveModeLeavesOneOwnerWithThirdVoter)
{
    for (Member *member : {&a, &e}) {
        member->credentials.ApplyTo(member->options);
        member->options.unsigned_for_ns = 20000 * MS;
    }
    for (Member *member : {&a, &d, &e}) {
        member->config.voters = List(1, "ade");
        member->group.quorum = SL_QUORUM_OPTIONAL;
        member->options.keys = KEYS;
        member->options.profile = std::get<0>(GetParam());
        member->Start({&a});
    }
    network.Run(60000);
    ExpectOneOwnerEventually();
}

TEST_P(MixedPair, RejectedCandidateDoesNotDisplaceOwner)
{
    StartEnforcingOwner();
    EXPECT_FALSE(network.Until([&] { return d.Serves() || !e.Serves(); }, 120000));
    EXPECT_EQ(d.Report().other_mac, e.mac);
}

TEST_P(MixedPair, RejectedCandidateTakesOverIfOwnerFailsItsCheck)
{
    StartEnforcingOwner();
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED, true),
              0);
    EXPECT_LT(Until([&] { return d.Serves(); }), 2000u);
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_CHECK_FAILED, false),
              0);
    EXPECT_FALSE(network.Until([&] { return e.Serves() || !d.Serves(); }, 30000));
}

TEST_F(VipLease, NodeThatMayNotBootstrapTakesOverFromItsOnlyPeer)
{
    const char *settings[] = {"join.bootstrap=no", nullptr};
    e.options.settings = settings;
    for (Member *member : {&d, &e}) {
        member->config.voters = List(1, "de");
        member->group.quorum = SL_QUORUM_OPTIONAL;
        member->Start({&d});
    }
    Until([&] { return d.Serves(); });
    Run(5000);
    d.Kill();
    Until([&] { return e.Serves(); });
}

TEST_F(VipLease, LeavingOwnerRetransmitsLostHandover)
{
    Form();
    d.node->engine->config.gossip_interval_ns =
        MS / 10; // Finish gossiping LEFT before the retransmissions end.
    Isolate(d);
    ASSERT_EQ(sl_node_leave(d.node, network.now_ns), 0);
    unsigned gap_ms = Until(
        [&] { return d.node->engine->lease->repeats == 1 || !d.Last(SL_EVENT_SELF_LEFT).empty(); });
    network.blocked_links.clear();
    gap_ms += Until([&] { return e.Serves(); });
    EXPECT_LT(gap_ms, 100u) << "the votes would expire after 300 ms";
    Until([&] { return !d.Last(SL_EVENT_SELF_LEFT).empty(); });
}

TEST_F(VipLease, VotersChangeOneAtATimeWithoutOutage)
{
    Form();
    EXPECT_EQ(Reload(d, List(1, "cba")), 0);
    EXPECT_EQ(Reload(d, List(2, "abe")), -EINVAL);
    EXPECT_EQ(Reload(d, List(3, "abce")), -EINVAL);
    EXPECT_EQ(Reload(d, List(2, "eabc")), 0);
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(Reload(d, List(3, "abe")), -EAGAIN) << "the voters still accept the first list";
    for (Member *member : {&a, &b, &c})
        EXPECT_EQ(Reload(*member, List(2, "abce")), 0);
    EXPECT_EQ(Run(3000), 0u);
    EXPECT_EQ(e.Reason(), "standby") << "the voters wait for it";
    EXPECT_EQ(Reload(e, List(2, "abce")), 0);
    EXPECT_EQ(Reload(d, List(3, "abe")), -EAGAIN);
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(Reload(d, List(3, "abe")), 0);
    b.Kill();
    c.Kill();
    EXPECT_EQ(Run(1000), 0u);
}

TEST_F(VipLease, VotersRejectDifferentListWithSameVersion)
{
    d.config.voters = List(1, "abe");
    Start();
    Until([&] { return e.Serves(); });
    EXPECT_EQ(d.Reason(), "voter-mismatch");
    Run(1000);
    const sl_failover_voters next = List(2, "abce");
    EXPECT_EQ(sl_failover_set_voters(d.node, network.now_ns, &next), -EAGAIN);
}

TEST_F(VipLease, ReportsMismatchIfDifferingVoterListPreventsQuorum)
{
    Form();
    b.Kill();
    a.Kill();
    a.config.voters = List(1, "ace");
    a.Start({&c});
    Run(1000);
    EXPECT_EQ(d.Reason(), "voter-mismatch");
}

TEST_F(VipLease, AddingMisconfiguredVoterDoesNotPreventAcquiringVip)
{
    d.config.voters.version = 5;
    Start();
    ASSERT_EQ(sl_group_set_blocker(d.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, true), 0);
    Until([&] { return e.Serves(); });
    Run(500);
    const sl_failover_voters next = List(2, "abcd");
    ASSERT_EQ(Reload(e, next), 0);
    for (bool is_present : {true, false}) {
        ASSERT_EQ(
            sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, is_present),
            0);
        Run(400);
    }
    EXPECT_TRUE(e.Serves());
}

TEST_F(VipLease, LeaseReleaseIsSentThreeTimes)
{
    Form();
    const uint64_t *requests = &sl_engine_stats(d.node->engine)->group_vote_requests,
                   before = *requests;
    ASSERT_EQ(sl_group_set_blocker(d.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, true), 0);
    Run(11);
    EXPECT_EQ(*requests - before, 3u);
}

TEST_F(VipLease, CandidateCancelsHandoverRequestWhenItBecomesIneligible)
{
    Form();
    network.blocked_links = {{&e, &d}};
    ASSERT_EQ(sl_group_move(e.node, network.now_ns, 0, "e"), 0);
    Run(2);
    ASSERT_EQ(sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, true), 0);
    network.blocked_links.clear();
    EXPECT_EQ(Run(100), 0u);
}

/* The lists "abc" and "ace" have disjoint majorities: {a, b} and {c, e}. */
TEST_F(VipLease, MismatchedVoterListDoesNotCreateSecondOwner)
{
    Form();
    for (uint32_t version : {1u, 2u}) {
        for (Member *member : {&c, &e}) {
            member->Kill();
            member->config.voters = List(version, "ace");
            member->Start({&a});
        }
        EXPECT_FALSE(network.Until([&] { return e.Serves() || !d.Serves(); }, 6000)) << version;
    }
    d.Kill();
    Until([&] { return e.Serves(); });
}

TEST_F(VipLease, OneMisconfiguredVoterDoesNotDelayFailover)
{
    Form();
    c.Kill();
    c.config.voters = List(1, "ace");
    c.Start({&a});
    EXPECT_EQ(Run(1000), 0u);
    d.Kill();
    EXPECT_LT(Until([&] { return e.Serves(); }), 100u);
    d.Start({&a});
    EXPECT_EQ(Run(1000), 0u);
    e.Kill();
    EXPECT_LT(Until([&] { return d.Serves(); }), 100u) << "c has never accepted d's list";
}

TEST_F(VipLease, StandbyIsNotElectableWhileMisconfiguredVoterLeavesNoSpareVote)
{
    const auto is_electable = [](Member &m) {
        return sl_ownership_is_electable(m.node->engine, 0);
    };
    for (Member *member : all)
        member->config.voters = List(1, "cde");
    c.config.voters = List(1, "ace");
    Form();
    EXPECT_TRUE(is_electable(d));
    EXPECT_FALSE(is_electable(e));
    EXPECT_EQ(e.Reason(), "voter-mismatch");
    c.Kill();
    EXPECT_EQ(Until([&] { return is_electable(e); }), 0u);
    c.Start({&a});
    Run(1000);
    EXPECT_FALSE(is_electable(e));
    EXPECT_TRUE(is_electable(d)) << "one voter must not take the owner out of service";
}

TEST_F(VipLease, NewCandidateIsElectableIfOnlyOwnerDoesNotListIt)
{
    for (Member *member : all)
        member->config.voters = List(1, "ade");
    d.group.candidate_count = 1;
    Form();
    Run(1000);
    EXPECT_TRUE(sl_ownership_is_electable(e.node->engine, 0));
}

TEST_F(VipLease, VoterWithOutdatedListKeepsVoting)
{
    for (Member *member : all)
        member->config.voters = member == &c ? List(1, "ace") : List(3, "abc");
    Form();
    a.Kill();
    EXPECT_EQ(Run(3000), 0u);
    EXPECT_TRUE(d.Serves());
}

TEST_F(VipLease, VoterThatStartedDuringPartitionVotesSoonAfterItHeals)
{
    Form();
    c.Kill();
    for (uint64_t partition_ms : {8000, 11000, 14000}) {
        b.Kill();
        Isolate(b);
        b.Start({&a});
        network.Run(partition_ms);
        network.blocked_links.clear();
        EXPECT_LT(Until([&] { return d.Serves() || e.Serves(); }), 2000u) << partition_ms;
    }
}

TEST_F(VipLease, SnapshotRestoreSuspendsVotingAndEndsLease)
{
    Form();
    ASSERT_EQ(sl_failover_report_snapshot(a.node, network.now_ns), 0);
    Run(3999);
    EXPECT_FALSE(InjectVoteRequest(d, 1, 1, true));
    Run(1);
    EXPECT_TRUE(InjectVoteRequest(d, 1, 2, true));
    ASSERT_EQ(sl_failover_report_snapshot(d.node, network.now_ns), 0);
    EXPECT_GT(Until([&] { return d.Serves() || e.Serves(); }), 200u);
}

TEST_F(VipLease, OptionalQuorumAllowsTwoOwnersOnlyDuringPartition)
{
    for (Member *member : {&d, &e}) {
        member->config.voters = List(1, "de");
        member->group.quorum = SL_QUORUM_OPTIONAL;
        member->Start({&d});
    }
    Until([&] { return d.Serves(); });
    EXPECT_EQ(Run(1000), 0u);
    Isolate(d);
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 350));
    EXPECT_FALSE(network.Until([&] { return !d.Serves() || !e.Serves(); }, 2000));
    EXPECT_EQ(e.Reason(), "unopposed");
    network.blocked_links.clear();
    EXPECT_TRUE(network.Until([&] { return !e.Serves(); }, 100));
    EXPECT_EQ(Run(1000), 0u);
    d.Kill();
    EXPECT_LT(Until([&] { return e.Serves(); }), 100u);
    d.Start({&e});
    EXPECT_EQ(Run(6000), 0u);
    EXPECT_EQ(e.Reason(), "majority");
}

TEST_F(VipLease, InvalidConfigErrorNamesCause)
{
    const sl_group_config same_v4[] = {Group("x", 1), Group("y", 1)};
    const sl_group_config same_v6[] = {Group("x", 1, 1), Group("y", 2, 1)};
    const std::pair<std::function<void()>, std::string> cases[] = {
        {[&] { a.config.read_clock = nullptr; }, "CLOCK_BOOTTIME"},
        {[&] { a.config.lease_duration_ns = 99 * MS; }, "100 ms to 4 s"},
        {[&] { a.config.group_count = 91; }, "at most 90"},
        {[&] { a.config.voters = List(1, "ab"); }, "needs at least 3 voters"},
        {[&] { a.config.voters = List(1, "aba"); }, "'a' is listed twice"},
        {[&] { strcpy(a.config.voters.names[1], "b;"); }, "voter 2 has a stray ';'"},
        {[&] { strcpy(a.group.candidates[1].name, "e\u00a0"); }, "candidate 2 has an invisible"},
        {[&] { strcpy(a.group.name, "[vip]"); }, "group 1 has a stray '['"},
        {[&] { strcpy(a.group.table, "'flows'"); }, "table of group 1 has a stray"},
        {[&] { a.config.voters.version = 0; }, "version"},
        {[&] { a.config.size_bytes = 0; }, "failover->size_bytes"},
        {[&] { a.group.size_bytes += 8; }, "groups[0].size_bytes"},
        {[&] { a.group.blockers = 2u << SL_GROUP_BLOCKER_APPLICATION; }, "blocker"},
        {[&] { a.group.candidate_count = 0; }, "0 candidates"},
        {[&] { a.group.candidates[1].name[0] = 'd'; }, "'d' twice"},
        {[&] { a.config.groups = same_v4, a.config.group_count = 2; },
         "'y' has the same address as group 'x'"},
        {[&] { a.config.groups = same_v6, a.config.group_count = 2; },
         "'y' has the same address as group 'x'"},
    };
    for (const auto &[spoil, sentence] : cases) {
        char errbuf[SL_ERRBUF_SIZE] = "";
        const auto good = std::make_pair(a.config, a.group);
        spoil();
        EXPECT_EQ(sl_node_create(&a.options, network.now_ns, &a.node, errbuf), -EINVAL);
        EXPECT_NE(std::string(errbuf).find(sentence), std::string::npos) << errbuf;
        std::tie(a.config, a.group) = good;
    }
}

TEST_F(VipLease, RollingRenameAndReaddressKeepsOneOwner)
{
    Form();
    Member *owner = &d, *standby = &e;
    /* Each group shares only its name or one address with the previous one. */
    for (const sl_group_config &next : {Group("new", 1), Group("new", 2, 2), Group("last", 0, 2)}) {
        standby->Kill();
        standby->group = next;
        standby->Start({&a});
        EXPECT_EQ(Run(1500), 0u);
        EXPECT_EQ(standby->Reason(), "standby");
        ASSERT_EQ(sl_group_move(owner->node, network.now_ns, 0, standby->name.c_str()), 0);
        EXPECT_LE(Until([&] { return standby->Serves(); }), 3u);
        std::swap(owner, standby);
    }
}

TEST_F(VipLease, LeaseRenewalIsRetriedEarlyIfTooFewVotesAreGranted)
{
    Form();
    /* Voter c now replies without granting votes. */
    ASSERT_EQ(sl_failover_report_snapshot(c.node, network.now_ns), 0);
    const uint64_t before_ns = d.fence_ns;
    Until([&] { return d.fence_ns != before_ns; });
    /* Only three more periodic ASKs fit before the lease expires. */
    const uint64_t *requests = &sl_engine_stats(d.node->engine)->group_vote_requests,
                   last = *requests + 3;
    network.blocked_links = {{&b, &d}};
    EXPECT_EQ(Until([&] { return *requests >= last; }) + Run(3), 0u);
    network.blocked_links.clear();
    EXPECT_EQ(Run(500), 0u);
}
} // namespace owner_test
