/* SPDX-License-Identifier: BSD-3-Clause */
/* A pair that asks the clients' network. Run() and Until() fail if both nodes serve. */
#include "tests/embed/active_alarms.h"
#include "tests/embed/owner_fixture.h"

using namespace owner_test;

namespace
{

/* The parameter is true if d has the lower MAC address. */
class ProbingPair : public VipLease, public testing::WithParamInterface<bool>
{
  protected:
    void SetUp() override
    {
        ConfigurePair();
        if (!GetParam())
            std::swap(d.mac, e.mac);
        for (Member *member : all)
            member->config.lease_duration_ns = 1000 * MS;
    }

    void FormPair()
    {
        d.Start({&d, &e});
        e.Start({&d, &e});
        Until([&] { return d.Serves(); });
        Run(3000);
    }

    void CutGossip()
    {
        FormPair();
        Isolate(e);
        ASSERT_EQ(Run(3000), 0u);
    }

    /* Let both nodes serve for a while, and then reconnect only the clients' network. */
    void HealPartitionExceptGossip()
    {
        FormPair();
        Isolate(e);
        e.is_unplugged = true;
        network.Run(5000);
        ASSERT_TRUE(d.Serves() && e.Serves());
        e.is_unplugged = false;
    }

    void SetBlocker(Member &member, sl_group_blocker reason, bool is_present)
    {
        ASSERT_EQ(sl_group_set_blocker(member.node, network.now_ns, 0, reason, is_present), 0);
    }

    /* The alarm is evaluated only while it is polled. */
    bool StandbyReportsOutage()
    {
        return network.Until([&] { return AlarmText(e.node, "no-owner") != ""; }, 13000);
    }

    /* Make a, which runs no node, answer for the address. */
    void AddForeignHost()
    {
        a.fence_ns = UINT64_MAX;
        d.neighbors.push_back(&a);
        e.neighbors.push_back(&a);
    }

    Member &lower = GetParam() ? d : e, &higher = GetParam() ? e : d;
};

INSTANTIATE_TEST_SUITE_P(MacOrders, ProbingPair, testing::Bool());

TEST_P(ProbingPair, StandbyWithoutGossipLeavesAddressToOwnerEveryTime)
{
    FormPair();
    for (int i = 0; i < 2; i++) {
        Isolate(e);
        EXPECT_EQ(Run(5000), 0u);
        EXPECT_EQ(e.Reason(), "address-in-use");
        EXPECT_EQ(e.Report().other_mac, d.mac);
        network.blocked_links.clear();
        EXPECT_EQ(Run(5000), 0u);
        EXPECT_EQ(e.Reason(), "standby");
        EXPECT_EQ(e.Report().other_mac, 0u);
    }
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_ACQUIRED, "d"), 1u);
}

TEST_P(ProbingPair, BlockedStandbyNamesOwnersMacInsteadOfReportingOutage)
{
    CutGossip();
    Run(10000);
    const std::string mac = GetParam() ? "00:00:00:00:00:64" : "00:00:00:00:00:65";
    EXPECT_NE(AlarmText(e.node, "not-eligible").find(mac), std::string::npos);
    EXPECT_FALSE(StandbyReportsOutage());
    network.blocked_links.clear();
    Run(5000);
    EXPECT_EQ(AlarmText(e.node, "not-eligible"), "");
}

TEST_P(ProbingPair, BlockedStandbyTakesOverOnceOwnerStopsAnswering)
{
    CutGossip();
    d.Kill();
    EXPECT_LT(Until([&] { return e.Serves(); }), 1300u);
}

TEST_P(ProbingPair, BlockedStandbyToleratesSeveralLostProbes)
{
    CutGossip();
    for (int i = 0; i < 2; i++) {
        e.probes = 0;
        e.is_unplugged = true;
        Until([&] { return e.probes == 5; });
        e.is_unplugged = false;
        EXPECT_EQ(Run(1000), 0u);
    }
}

TEST_P(ProbingPair, FirewallThatAllowsOnePingPerSecondDoesNotMoveAddress)
{
    d.ping_interval_ns = e.ping_interval_ns = 1000 * MS;
    FormPair();
    Isolate(e);
    EXPECT_FALSE(network.Until([&] { return e.Serves() || !d.Serves(); }, 30000));
}

TEST_P(ProbingPair, ProbesDoNotDelayTakeoverFromHungOwner)
{
    FormPair();
    d.Kill(); /* its fence stays open until the lease ends */
    EXPECT_LT(Until([&] { return e.Serves(); }), 250u);
}

TEST_P(ProbingPair, ProbesDoNotDelayHandoverWithoutMajority)
{
    d.config.voters = e.config.voters = List(1, "abd");
    d.Start({&d, &e});
    Until([&] { return d.Serves(); });
    e.Start({&d, &e});
    Run(7000);
    ASSERT_EQ(d.Reason(), "unopposed");
    ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_LT(Until([&] { return e.Serves(); }), 30u);
}

TEST_P(ProbingPair, StandbyWaitsUntilItsHostHasSentProbes)
{
    FormPair();
    e.is_prober_hung = true;
    Isolate(e);
    EXPECT_EQ(Run(3000), 0u);
}

TEST_P(ProbingPair, HealthyPairProbesOnlyRarely)
{
    FormPair();
    d.probes = e.probes = 0;
    Run(8000);
    EXPECT_EQ(d.probes, 2u);
    EXPECT_EQ(e.probes, 2u);
}

TEST_P(ProbingPair, StalledStandbyLeavesAddressToOwner)
{
    FormPair();
    Isolate(e);
    sl_node *stalled = std::exchange(e.node, nullptr);
    Run(3000);
    e.node = stalled;
    EXPECT_EQ(Run(3000), 0u);
}

TEST_P(ProbingPair, StalledOwnerLeavesAddressToItsSuccessor)
{
    CutGossip();
    sl_node *stalled = std::exchange(d.node, nullptr);
    Until([&] { return e.Serves(); });
    d.node = stalled;
    EXPECT_EQ(Run(3000), 0u);
    EXPECT_TRUE(e.Serves());
}

TEST_P(ProbingPair, NodeWithWrongKeyServesOnlyAfterOwnerDies)
{
    const std::string other_key = "AES-128-GCM " + std::string(64, '2') + "\n";
    const char *settings[] = {"join.bootstrap=no", nullptr};
    d.options.keys = KEYS;
    e.options.keys = other_key.c_str();
    e.options.settings = settings;
    d.Start({&d, &e});
    Until([&] { return d.Serves(); });
    e.Start({&d, &e});
    EXPECT_EQ(Run(15000), 0u);
    d.Kill();
    Until([&] { return e.Serves(); });
}

TEST_P(ProbingPair, LoneNodeWithExpiredCertificateServesWithoutJoining)
{
    const char *settings[] = {"join.bootstrap=no", nullptr};
    for (Member *member : {&d, &e}) {
        member->credentials = Credentials(member->name, (uint8_t)member->name[0], 1799990000, 20);
        member->credentials.ApplyTo(member->options);
        member->options.keys = KEYS;
    }
    d.options.settings = settings;
    d.Start({&d, &e});
    EXPECT_LT(Until([&] { return d.Serves(); }), 4500u);
    e.Start({&e});
    EXPECT_EQ(Until([&] { return d.Sees(e) && e.Sees(d) && d.Reason() == "majority"; }), 0u);
}

TEST_P(ProbingPair, NodeThatHasNotJoinedReportsSilentVoterInsteadOfItself)
{
    const char *settings[] = {"join.bootstrap=no", nullptr};
    d.options.settings = settings;
    d.Start({&d, &e});
    Until([&] { return AlarmText(d.node, "voter-unreachable") != ""; });
    EXPECT_EQ(AlarmText(d.node, "voter-unreachable"), "voter 'e' is not responding");
}

TEST_P(ProbingPair, OwnerThatNeverJoinedKeepsVipAndReportsSeedWithWrongKey)
{
    const std::string other_key = "AES-128-GCM " + std::string(64, '2') + "\n";
    d.options.keys = KEYS;
    e.options.keys = other_key.c_str();
    d.Start({&e});
    Until([&] { return d.Serves(); });
    network.Run(160000); /* longer than a member counts as new */
    e.Start({&d, &e});
    EXPECT_EQ(Run(6000), 0u);
    EXPECT_TRUE(d.node->engine->has_key_mismatch);
}

TEST_P(ProbingPair, SimultaneousStartWithoutGossipSoonHasOneOwner)
{
    Isolate(e);
    d.Start({&d, &e});
    e.Start({&d, &e});
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    EXPECT_TRUE(network.Until([&] { return !higher.Serves(); }, 550));
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(lower.Count(SL_EVENT_GROUP_ACQUIRED, lower.name), 2u);
}

TEST_P(ProbingPair, ElectedOwnerThatDropsAllIpStopsForItsSuccessor)
{
    FormPair();
    Isolate(d);
    d.drops_pings = true;
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }, 1100));
    EXPECT_TRUE(network.Until([&] { return !d.Serves(); }, 3000));
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(e.Count(SL_EVENT_GROUP_ACQUIRED, "e"), 2u);
}

TEST_P(ProbingPair, TwoOwnersThatDropPingsKeepQuietUntilOneStops)
{
    FormPair();
    Isolate(e);
    d.drops_pings = e.drops_pings = true;
    network.Run(10000);
    for (Member *owner : {&d, &e}) {
        EXPECT_TRUE(owner->Serves());
        EXPECT_TRUE(owner->keeps_quiet);
        EXPECT_EQ(owner->announcements, 0u);
        EXPECT_NE(AlarmText(owner->node, "duplicate-vip"), "");
    }
    e.is_unplugged = true;
    EXPECT_TRUE(network.Until([&] { return d.announcements == 1; }, 500));
    network.Run(5000);
    EXPECT_FALSE(d.keeps_quiet);
}

TEST_P(ProbingPair, AnnouncementsBecomeRarerWhileContenderIsLost)
{
    FormPair();
    e.Kill();
    std::vector<uint64_t> starts_s;
    const uint64_t lost_ns = network.now_ns;
    while (network.Until([&] { return d.keeps_quiet; }) && starts_s.size() < 4) {
        ASSERT_TRUE(network.Until([&] { return !d.keeps_quiet; }, 40000));
        starts_s.push_back((network.now_ns - lost_ns) / (4000 * MS) * 4);
    }
    EXPECT_EQ(starts_s, (std::vector<uint64_t>{4, 12, 28, 60}));
    e.Start({&d, &e});
    EXPECT_TRUE(network.Until([&] { return !d.keeps_quiet; }, 2000));
}

TEST_P(ProbingPair, AnnouncementsOfSilentRivalRepeatEventOnlyOnce)
{
    FormPair();
    e.Kill();
    for (unsigned i = 1; i <= 3; i++) {
        Run(3000);
        d.probes = 0;
        Until([&] { return d.probes > 0; });
        d.answer.mac = e.mac;
        Until([&] { return d.announcements == i; });
    }
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_ACQUIRED, "d"), 2u);
}

TEST_P(ProbingPair, OwnerIsAlreadyQuietWhenLostStandbyTakesOver)
{
    FormPair();
    Isolate(e);
    d.drops_pings = true;
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }));
    EXPECT_TRUE(d.keeps_quiet);
}

TEST_P(ProbingPair, OwnerKeepsAnnouncingAgainstDeafRivalWithoutRepeatingEvent)
{
    FormPair();
    network.blocked_links.insert({&d, &e});
    d.drops_pings = e.drops_pings = true;
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }));
    EXPECT_TRUE(network.Until([&] { return d.announcements == 1; }, 500));
    network.Run(5100);
    EXPECT_EQ(d.announcements, 6u);
    EXPECT_EQ(e.announcements, 0u);
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_ACQUIRED, "d"), 1u);
}

TEST_P(ProbingPair, MuteOwnerDoesNotAnnounceAgainstRivalThatAnswersPings)
{
    FormPair();
    network.blocked_links.insert({&d, &e});
    d.drops_pings = true;
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }));
    ASSERT_TRUE(network.Until([&] { return !d.Serves(); }, 3000));
    EXPECT_EQ(d.announcements, 0u);
}

TEST_P(ProbingPair, StandbyWarnsWhileHealthyOwnerDropsPings)
{
    FormPair();
    Run(10000);
    EXPECT_EQ(AlarmText(e.node, "vip-unanswered"), "");
    d.drops_pings = true;
    EXPECT_EQ(Run(10000), 0u);
    EXPECT_NE(AlarmText(e.node, "vip-unanswered").find("group 'vip'"), std::string::npos);
    EXPECT_FALSE(StandbyReportsOutage());
    d.drops_pings = false;
    Run(5000);
    EXPECT_EQ(AlarmText(e.node, "vip-unanswered"), "");
}

TEST_P(ProbingPair, StandbyReportsOutageIfOwnerAnswersNeitherGossipNorPings)
{
    FormPair();
    network.blocked_links.insert({&e, &d});
    EXPECT_FALSE(StandbyReportsOutage());
    d.drops_pings = true;
    EXPECT_TRUE(StandbyReportsOutage());
    ASSERT_TRUE(d.Serves());
    d.drops_pings = false;
    Run(6000);
    EXPECT_EQ(AlarmText(e.node, "no-owner"), "");
}

TEST_P(ProbingPair, ProbesSlowDownWhilePeerStaysDown)
{
    FormPair();
    e.Kill();
    network.Run(20000);
    d.probes = 0;
    Run(10000);
    EXPECT_EQ(d.probes, 10u);
}

TEST_P(ProbingPair, SlowProbesEndConflictWithSameWinnerInEveryPhase)
{
    FormPair();
    Isolate(e);
    for (unsigned phase_ms = 0; phase_ms < 1000; phase_ms += 50) {
        e.is_unplugged = true;
        network.Run(25000);
        ASSERT_TRUE(d.Serves() && e.Serves());
        /* The higher MAC address has just probed, and the lower one will after phase_ms. */
        higher.probes = 0;
        ASSERT_TRUE(network.Until([&] { return higher.probes > 0; }));
        lower.node->engine->lease->groups[0].probe.sent_ns =
            network.now_ns - (1000 - phase_ms) * MS;
        e.is_unplugged = false;
        lower.announcements = 0;
        ASSERT_TRUE(network.Until([&] { return !higher.Serves(); }, 2500));
        ASSERT_EQ(Run(2000), 0u);
        EXPECT_EQ(lower.announcements, 1u);
    }
}

TEST_P(ProbingPair, OwnerWithHigherMacStopsAndOtherAnnouncesAgain)
{
    d.config.voters = e.config.voters = List(1, "abd");
    d.Start({&d, &e});
    Until([&] { return d.Serves(); });
    Isolate(e);
    e.is_unplugged = true;
    e.Start({&d, &e});
    network.Run(7000);
    ASSERT_TRUE(d.Serves() && e.Serves());
    e.is_unplugged = false;
    EXPECT_TRUE(network.Until([&] { return !higher.Serves(); }, 2000));
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(lower.Count(SL_EVENT_GROUP_ACQUIRED, lower.name), 2u);
    EXPECT_EQ(lower.Count(SL_EVENT_GROUP_RELEASED, lower.name), 0u);
}

TEST_P(ProbingPair, RolesSettleConflictIfGossipReturnsOneSecondAfterArp)
{
    HealPartitionExceptGossip();
    network.Run(1000);
    network.blocked_links.clear();
    EXPECT_TRUE(network.Until([&] { return !e.Serves(); }, 500));
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_RELEASED, "d"), 0u);
}

TEST_P(ProbingPair, OwnerWithoutMajorityYieldsToElectedOneThatItOnlyHears)
{
    for (Member *member : {&a, &d, &e})
        member->config.voters = List(1, "ade");
    a.Start({&d, &e});
    FormPair();
    Isolate(d);
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }));
    EXPECT_TRUE(network.Until([&] { return !d.Serves(); }, 3000));
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(e.Count(SL_EVENT_GROUP_ACQUIRED, "e"), 2u);
}

TEST_P(ProbingPair, ForeignHostCannotStopOrBlockCandidateWithMajority)
{
    AddForeignHost();
    FormPair();
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(d.Report().other_mac, a.mac);
    EXPECT_FALSE(d.keeps_quiet);
    SetBlocker(d, SL_GROUP_BLOCKER_CHECK_FAILED, true);
    EXPECT_LT(Until([&] { return e.Serves(); }), 30u);
}

TEST_P(ProbingPair, ArpAloneDoesNotStopOwnerWhoseStandbyLeavesOrCrashes)
{
    AddForeignHost();
    a.drops_pings = true;
    FormPair();
    ASSERT_EQ(sl_node_leave(e.node, network.now_ns), 0);
    EXPECT_EQ(Run(6000), 0u);
    e.Kill();
    e.Start({&d, &e});
    EXPECT_EQ(Run(6000), 0u);
    e.Kill();
    EXPECT_EQ(Run(6000), 0u);
    EXPECT_EQ(d.Report().other_mac, a.mac);
}

TEST_P(ProbingPair, ArpAloneDoesNotBlockTakeover)
{
    AddForeignHost();
    a.drops_pings = true;
    FormPair();
    d.Kill();
    EXPECT_LT(Until([&] { return e.Serves(); }), 250u);
    EXPECT_EQ(Run(6000), 0u);
}

TEST_P(ProbingPair, DeafOwnerStopsOnceItLosesTrackedAddress)
{
    FormPair();
    network.blocked_links.insert({&e, &d});
    d.is_unplugged = true;
    ASSERT_EQ(Run(3000), 0u);
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    EXPECT_LT(Until([&] { return e.Serves(); }), 100u);
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(d.Last(SL_EVENT_GROUP_RELEASED), "d vip no-gateway");
}

TEST_P(ProbingPair, DeafStandbyWithoutTrackedAddressWaitsUntilItReturns)
{
    FormPair();
    network.blocked_links.insert({&d, &e});
    e.is_unplugged = true;
    SetBlocker(e, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    EXPECT_EQ(Run(5000), 0u);
    d.Kill();
    SetBlocker(e, SL_GROUP_BLOCKER_NO_GATEWAY, false);
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 2000));
}

TEST_P(ProbingPair, SurvivorServesIfTrackedAddressFellSilentBeforePeer)
{
    FormPair();
    SetBlocker(e, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    EXPECT_EQ(Run(2000), 0u);
    d.Kill();
    EXPECT_LT(Until([&] { return e.Serves(); }), 250u);
    EXPECT_EQ(Run(5000), 0u);
}

TEST_P(ProbingPair, SurvivorOfCrashServesQuietlyWhileTrackedAddressIsSilent)
{
    FormPair();
    e.Kill();
    Run(6000);
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    Run(500);
    EXPECT_FALSE(network.Until([&] { return !d.Serves() || !d.keeps_quiet; }, 40000));
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, false);
    EXPECT_TRUE(network.Until([&] { return !d.keeps_quiet; }, 5000));
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_RELEASED, "d"), 0u);
}

TEST_P(ProbingPair, SurvivorOfStopKeepsServingWhenPeerReturnsBeforeTrackedAddress)
{
    FormPair();
    ASSERT_EQ(sl_node_leave(e.node, network.now_ns), 0);
    Run(500);
    e.Kill();
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    EXPECT_EQ(Run(10000), 0u);
    e.group.blockers = 1u << SL_GROUP_BLOCKER_NO_GATEWAY;
    e.Start({&d, &e});
    EXPECT_EQ(Run(10000), 0u);
    EXPECT_EQ(d.Reason(), "majority");
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_RELEASED, "d"), 0u);
}

TEST_P(ProbingPair, DeafSurvivorDoesNotKeepReturningPeerFromServing)
{
    FormPair();
    e.Kill();
    Run(6000);
    network.blocked_links.insert({&e, &d});
    d.is_unplugged = true;
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    e.Start({&d, &e});
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 5000));
}

TEST_P(ProbingPair, StandbyTakesOverFromOwnerThatGoesDeafAfterTrackedAddressFellSilent)
{
    FormPair();
    SetBlocker(e, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    Run(2000);
    network.blocked_links.insert({&e, &d});
    d.is_unplugged = true;
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 3000));
}

TEST_P(ProbingPair, OwnerThatHearsOnlyArpStopsForRivalOnceItLosesTrackedAddress)
{
    CutGossip();
    Run(6000);
    d.drops_pings = e.drops_pings = true;
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }));
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    EXPECT_TRUE(network.Until([&] { return !d.Serves(); }, 2000));
    EXPECT_EQ(Run(10000), 0u);
}

TEST_P(ProbingPair, OnlyCandidateServesWithoutMajorityOrTrackedAddress)
{
    d.group.candidate_count = 1;
    d.Start({&d, &e});
    Until([&] { return d.Serves(); });
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    EXPECT_EQ(Run(3000), 0u);
}

TEST_P(ProbingPair, OwnerWithoutOwnAddressLeavesGroupToStandby)
{
    CutGossip();
    SetBlocker(d, SL_GROUP_BLOCKER_NO_OWN_ADDRESS, true);
    Until([&] { return e.Serves(); });
    EXPECT_EQ(d.Reason(), "no-own-address");
}

TEST_P(ProbingPair, NodeWhoseNameIsInUseIsIneligible)
{
    FormPair();
    b.options.name = "e";
    b.config.voters = e.config.voters;
    b.group.quorum = SL_QUORUM_OPTIONAL;
    b.neighbors = {&d, &e};
    b.Start({&d});
    EXPECT_FALSE(network.Until([&] { return b.Serves(); }, 10000));
    EXPECT_EQ(b.Reason(), "name-conflict");
    EXPECT_EQ(AlarmText(b.node, "no-owner"), "");
    SetBlocker(e, SL_GROUP_BLOCKER_CHECK_FAILED, true);
    d.Kill();
    EXPECT_FALSE(network.Until([&] { return b.Serves(); }, 10000));
}

} // namespace
