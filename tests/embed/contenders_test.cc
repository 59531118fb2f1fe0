/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Competing candidates, some with mismatched configurations. Run() and Until() fail if both serve.
 */
#include "tests/embed/owner_fixture.h"

using namespace owner_test;

namespace
{

class VipContention : public VipLease
{
  protected:
    void SetBlocker(Member &member, sl_group_blocker reason, bool is_present)
    {
        ASSERT_EQ(sl_group_set_blocker(member.node, network.now_ns, 0, reason, is_present), 0);
    }
    void MakeQuorumOptional()
    {
        for (Member *member : all)
            member->group.quorum = SL_QUORUM_OPTIONAL;
    }
    /* Start d and e with disjoint voter lists. */
    void StartWithDisjointVoters()
    {
        all.insert(all.end(), {&f, &g});
        for (Member *member : {&e, &f, &g})
            member->config.voters = List(1, "efg");
        Start();
        Until([&] { return d.Serves() || e.Serves(); });
    }
    void ExpectOwnerSurvivesOutages()
    {
        Form();
        for (unsigned i = 0; i < 10; i++) {
            Member &owner = i % 2 == 0 ? e : d, &other = i % 2 == 0 ? d : e;
            sl_group_move(owner.node, network.now_ns, 0, owner.name.c_str());
            Run(5000 + 17 * i);
            ASSERT_TRUE(owner.Serves());
            for (Member *member : all)
                Isolate(*member);
            network.Run(700 + 13 * i);
            network.blocked_links.clear();
            network.Run(1000);
            EXPECT_TRUE(owner.Serves() && !other.Serves()) << i;
        }
    }

    Member f{network, 'f'}, g{network, 'g'};
};

TEST_F(VipContention, CandidatesWithDisjointVoterListsStillElectOneOwner)
{
    StartWithDisjointVoters();
    EXPECT_EQ(Run(3000), 0u);
    Member &owner = d.Serves() ? d : e, &other = d.Serves() ? e : d;
    EXPECT_EQ(other.Reason(), "standby");
    owner.Kill();
    Until([&] { return other.Serves(); });
}

TEST_F(VipContention, NewCandidateTakesOverAtOnceIfOwnerThatDoesNotListItLeaves)
{
    d.group.candidates[1].name[0] = 'z';
    Form();
    for (unsigned i = 0; i < 3; i++) {
        Run(6000 + 37 * i);
        ASSERT_TRUE(d.Serves());
        ASSERT_EQ(sl_node_leave(d.node, network.now_ns), 0);
        EXPECT_LE(Until([&] { return e.Serves(); }), 20u) << i;
        d.Kill();
        d.Start({&a});
        e.Kill();
        Until([&] { return d.Serves(); });
        e.Start({&a});
    }
}

TEST_F(VipContention, OneOfTwoOwnersYieldsAfterPartition)
{
    StartWithDisjointVoters();
    network.blocked_links = {{&d, &e}, {&e, &d}};
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    network.Run(500);
    network.blocked_links.clear();
    network.Run(100);
    EXPECT_EQ(Run(2000), 0u);
}

TEST_F(VipContention, FailoverWorksWithAllVotersDownIfQuorumIsOptional)
{
    MakeQuorumOptional();
    Form();
    for (Member *voter : {&a, &b, &c})
        voter->Kill();
    EXPECT_EQ(Run(3000), 0u);
    d.Kill();
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 400));
}

/* Candidates that need no quorum, and know of each other only through the voters. */
class SeparatedCandidates : public VipContention
{
  protected:
    void SetUp() override
    {
        MakeQuorumOptional();
        Form();
        Run(1000);
    }

    void LimitVoters(const std::set<Member *> &of_d, const std::set<Member *> &of_e)
    {
        network.blocked_links = {{&d, &e}, {&e, &d}};
        for (Member *voter : {&a, &b, &c}) {
            if (of_d.count(voter) == 0)
                network.blocked_links.insert({{&d, voter}, {voter, &d}});
            if (of_e.count(voter) == 0)
                network.blocked_links.insert({{&e, voter}, {voter, &e}});
        }
    }
};

TEST_F(SeparatedCandidates, OneVoteForOwnerHoldsBackStandby)
{
    LimitVoters({&a}, {&a, &b});
    EXPECT_EQ(Run(3000), 0u);
}

TEST_F(SeparatedCandidates, PreferredOwnerYieldsToMajority)
{
    LimitVoters({}, {&a, &b, &c});
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    LimitVoters({&a, &b, &c}, {&a, &b, &c});
    EXPECT_TRUE(network.Until([&] { return !d.Serves(); }, 1000));
    EXPECT_EQ(Run(3000), 0u);
}

TEST_F(SeparatedCandidates, OwnerWithoutMajorityYieldsToHigherPriority)
{
    LimitVoters({&a}, {&b});
    ASSERT_TRUE(network.Until([&] { return d.Serves() && e.Serves(); }));
    LimitVoters({&a}, {&a, &b});
    EXPECT_TRUE(network.Until([&] { return !e.Serves(); }, 1000));
    EXPECT_EQ(Run(3000), 0u);
}

TEST_F(VipContention, GrantFromUnconfiguredMemberIsIgnored)
{
    Form();
    const sl_lease *lease = d.node->engine->lease;
    const sl_grant grant = {
        lease->instance_id, lease->number, 1, 0, 0, {}, {}, 1, {{7, 0, 0, 0}}, 0, {}, 0};
    uint8_t record[SL_GRANT_BYTES_MAX];
    InjectRecord(d, f, record, sl_grant_record_write(record, &grant));
    EXPECT_EQ(Run(500), 0u);
}

TEST_F(VipContention, OwnerKeepsServingIfVotersReloadVoterListFirst)
{
    Form();
    for (Member *member : {&a, &b, &c, &e, &d}) {
        EXPECT_EQ(Reload(*member, List(2, "abce")), 0);
        EXPECT_EQ(Run(2000), 0u);
    }
}

TEST_F(VipContention, VoterListChangeIsRefusedIfNewListHasNoLiveQuorum)
{
    Form();
    c.Kill();
    for (Member *member : {&d, &e, &a}) {
        EXPECT_EQ(Reload(*member, List(2, "abcf")), -EHOSTUNREACH) << member->name;
    }
    EXPECT_EQ(Run(1000), 0u);
}

TEST_F(VipContention, VoterListChangeDoesNotCountRepliesToEarlierAttempt)
{
    Form();
    const sl_failover_voters next = List(2, "abcf");
    for (Member *member : {&d, &e})
        ASSERT_EQ(sl_failover_set_voters(member->node, network.now_ns, &next), -EHOSTUNREACH);
    Run(10);
    c.Kill();
    EXPECT_EQ(sl_ownership_propose_voters(d.node->engine, network.now_ns, &next, sizeof(next)),
              -EHOSTUNREACH);
    Run(2000);
    EXPECT_EQ(Reload(e, next), -EHOSTUNREACH);
}

TEST_F(VipContention, DeadVoterCanBeReplacedOnlyOnceReplacementIsRunning)
{
    Form();
    c.Kill();
    Run(1000);
    f.config.voters = List(2, "abcf");
    EXPECT_EQ(Reload(d, f.config.voters), -EHOSTUNREACH);
    f.Start({&a});
    for (Member *member : {&d, &e, &a, &b}) {
        for (int tries = 0; Reload(*member, f.config.voters) != 0; tries++)
            ASSERT_TRUE(Run(100) == 0 && tries < 50);
    }
    EXPECT_EQ(Run(6000), 0u);
    EXPECT_EQ(Reload(d, List(3, "abf")), 0);
    EXPECT_EQ(Run(1000), 0u);
}

TEST_F(VipContention, LastOwnerResumesAfterNetworkOutage)
{
    ExpectOwnerSurvivesOutages();
}

TEST_F(VipContention, OwnerKeepsVipAfterNetworkOutageIfQuorumIsOptional)
{
    MakeQuorumOptional();
    for (Member *member : all)
        member->config.voters = List(1, "de");
    ExpectOwnerSurvivesOutages();
}

TEST_F(VipContention, CandidatesWithConflictingPrioritiesDoNotPreempt)
{
    d.group.preempt_delay_ns = e.group.preempt_delay_ns = 20 * MS;
    e.group.candidates[1].priority = 300;
    Start();
    Until([&] { return d.Serves() || e.Serves(); });
    EXPECT_EQ(Run(3000), 0u);
}

TEST_F(VipContention, SuccessfulPreemptionDoesNotDelayNextOne)
{
    d.group.preempt_delay_ns = 500 * MS;
    Form();
    for (int round = 0; round < 6; round++) {
        if (round % 2 == 0)
            ASSERT_EQ(sl_group_move(d.node, network.now_ns, 0, "e"), 0);
        else
            SetBlocker(d, SL_GROUP_BLOCKER_CHECK_FAILED, true);
        Until([&] { return e.Serves(); });
        SetBlocker(d, SL_GROUP_BLOCKER_CHECK_FAILED, false);
        ASSERT_TRUE(network.Until([&] { return d.Serves(); }, 900)) << round;
        Run(50);
    }
}

TEST_F(VipContention, CandidateThatCannotAddAddressDoesNotKeepPreempting)
{
    d.group.preempt_delay_ns = 100 * MS;
    Form();
    SetBlocker(d, SL_GROUP_BLOCKER_NO_FENCE, true);
    Until([&] { return e.Serves(); });
    SetBlocker(d, SL_GROUP_BLOCKER_NO_FENCE, false);
    EXPECT_EQ(Run(5000), 0u);
    e.Kill();
    EXPECT_LT(Until([&] { return d.Serves(); }), 100u);
}

TEST_F(VipContention, GatewayFailureMovesVipOnlyToHealthyCandidate)
{
    Form();
    SetBlocker(e, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    EXPECT_EQ(Run(2000), 0u);
    EXPECT_TRUE(d.Serves());
    SetBlocker(e, SL_GROUP_BLOCKER_NO_GATEWAY, false);
    EXPECT_LT(Until([&] { return e.Serves(); }), 10u);
    e.Kill();
    Until([&] { return d.Serves(); });
}

TEST_F(VipContention, ImpairedOwnerReturnsVipToRestartedSuccessor)
{
    Form();
    SetBlocker(d, SL_GROUP_BLOCKER_NO_PLANE, true);
    Until([&] { return e.Serves(); });
    e.Kill();
    Until([&] { return d.Serves(); });
    e.Start({&a});
    Run(6000);
    EXPECT_TRUE(e.Serves());
}

TEST_F(VipContention, ImpairedOwnerReturnsVipAsSoonAsSuccessorRecovers)
{
    Form();
    SetBlocker(d, SL_GROUP_BLOCKER_NO_PLANE, true);
    for (sl_group_blocker reason : {SL_GROUP_BLOCKER_NOT_ASSIGNED, SL_GROUP_BLOCKER_CHECK_FAILED}) {
        Until([&] { return e.Serves(); });
        SetBlocker(e, reason, true);
        Until([&] { return d.Serves(); });
        SetBlocker(e, reason, false);
        EXPECT_LT(Run(300), 10u);
        EXPECT_TRUE(e.Serves());
    }
}

TEST_F(VipContention, SharedCheckFailureNeitherMovesVipNorHidesGatewayFailure)
{
    Form();
    SetBlocker(e, SL_GROUP_BLOCKER_DEGRADED, true);
    SetBlocker(d, SL_GROUP_BLOCKER_DEGRADED, true);
    EXPECT_EQ(Run(1000), 0u);
    EXPECT_EQ(e.Reason(), "degraded");
    SetBlocker(d, SL_GROUP_BLOCKER_NO_GATEWAY, true);
    EXPECT_LT(Until([&] { return e.Serves(); }), 10u);
}

TEST_F(VipContention, LastCandidateKeepsLeaseWhileItsAddressIsUnassigned)
{
    Form();
    e.Kill();
    SetBlocker(d, SL_GROUP_BLOCKER_NOT_ASSIGNED, true);
    EXPECT_EQ(Run(1000), 0u);
}

TEST_F(VipContention, StableCandidateIsPreferredToOneThatJustRecovered)
{
    MakeCandidate("c");
    Form();
    Run(11000);
    for (bool is_present : {true, false})
        SetBlocker(e, SL_GROUP_BLOCKER_CHECK_FAILED, is_present);
    d.Kill();
    Until([&] { return c.Serves() || e.Serves(); });
    EXPECT_TRUE(c.Serves());
}

TEST_F(VipContention, NodeStillAnnouncedAsUnhealthyServesButDoesNotPreempt)
{
    d.group.preempt_delay_ns = 100 * MS;
    Form();
    ASSERT_EQ(sl_service_set_failed_checks(d.node->engine, network.now_ns, "web", 3), 0);
    SetBlocker(d, SL_GROUP_BLOCKER_CHECK_FAILED, true);
    Until([&] { return e.Serves(); });
    SetBlocker(d, SL_GROUP_BLOCKER_CHECK_FAILED, false);
    EXPECT_EQ(Run(2000), 0u);
    SetBlocker(e, SL_GROUP_BLOCKER_CHECK_FAILED, true);
    EXPECT_LT(Until([&] { return d.Serves(); }), 10u);
}

class VipPair : public VipContention
{
  protected:
    void SetUp() override
    {
        MakeQuorumOptional();
        for (Member *member : all)
            member->config.voters = List(1, "de");
        Form();
    }
};

TEST_F(VipPair, WinnerOfConflictRepeatsAcquiredEventOnce)
{
    Isolate(e);
    ASSERT_TRUE(network.Until([&] { return e.Serves(); }));
    network.blocked_links.clear();
    network.Run(1000);
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_ACQUIRED, "d"), 2u);
    EXPECT_EQ(d.Count(SL_EVENT_GROUP_RELEASED, "d"), 0u);
}

TEST_F(VipPair, RestartedSurvivorCanReplaceDeadVoter)
{
    e.Kill();
    d.Kill();
    Run(300);
    d.Start({&a});
    f.config.voters = List(2, "def");
    f.group.quorum = SL_QUORUM_OPTIONAL;
    f.Start({&a});
    Run(5000);
    EXPECT_EQ(Reload(d, List(2, "def")), 0);
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(Reload(d, List(3, "df")), 0);
}

TEST_F(VipContention, OperatorCanMoveVipBetweenImpairedCandidates)
{
    Form();
    SetBlocker(e, SL_GROUP_BLOCKER_NO_PLANE, true);
    SetBlocker(d, SL_GROUP_BLOCKER_NO_PLANE, true);
    for (Member *requester : {&d, &d, &e}) {
        Member &to = d.Serves() ? e : d;
        ASSERT_EQ(sl_group_move(requester->node, network.now_ns, 0, to.name.c_str()), 0);
        EXPECT_LT(Run(1000), 10u);
        EXPECT_TRUE(to.Serves());
    }
}

TEST_F(VipContention, OwnerReportsEligibleStandbys)
{
    Form();
    for (sl_group_blocker reason : {SL_GROUP_BLOCKER_CHECK_FAILED, SL_GROUP_BLOCKER_NO_PLANE}) {
        for (bool has_failed : {true, false}) {
            auto report = Sized<sl_group_report>();
            SetBlocker(e, reason, has_failed);
            Run(100);
            sl_group_list(d.node, &report, 1);
            EXPECT_EQ(report.standbys, !has_failed || reason == SL_GROUP_BLOCKER_NO_PLANE);
        }
    }
}

TEST(GrantRecord, ExcessiveRoleCountIsMalformed)
{
    sl_grant grant = {};
    uint8_t record[SL_GRANT_BYTES_MAX] = {};
    grant.role_count = 1;
    sl_grant_record_write(record, &grant);
    for (uint32_t count : {SL_GROUPS_MAX, SL_GROUPS_MAX + 1, UINT8_MAX}) {
        record[SL_GRANT_BYTES] = (uint8_t)count;
        EXPECT_EQ(sl_grant_record_read(record, SL_GRANT_BYTES + 1 + count, &grant),
                  count == SL_GROUPS_MAX);
        EXPECT_FALSE(sl_grant_record_read(record, SL_GRANT_BYTES + count, &grant));
    }
}

} // namespace
