/* SPDX-License-Identifier: BSD-3-Clause */
/* Voting rules, and the effect of forged lease records. */
#include <algorithm>

#include "tests/embed/owner_fixture.h"

#include "lib/gossip/member/retention.h"

namespace owner_test
{
TEST_F(VipLease, VoterGrantsLeaseToOneProcessAndIgnoresStaleRequests)
{
    Form();
    EXPECT_TRUE(InjectVoteRequest(d, 1, 7, true));
    EXPECT_FALSE(InjectVoteRequest(d, 2, 9, true)) << "another instance ID may be another host";
    InjectVoteRequest(d, 1, 6, false);
    EXPECT_FALSE(InjectVoteRequest(e, 1, 1, true));
    Run(299);
    EXPECT_FALSE(InjectVoteRequest(e, 1, 2, true));
    EXPECT_EQ(a.grant.holders[0].left_ms, 1);
    Run(1);
    EXPECT_TRUE(InjectVoteRequest(e, 1, UINT32_MAX / 2, true));
    InjectVoteRequest(e, 1, UINT32_MAX - 2, true);
    InjectVoteRequest(e, 1, 1, false);
    EXPECT_TRUE(InjectVoteRequest(d, 1, 8, true)) << "numbers wrap around";
}

TEST_F(VipLease, VoterRejectsNonCandidatesAndLimitsInstanceIdsPerMember)
{
    d.options.failover = e.options.failover = nullptr;
    Start();
    Run(4100);
    EXPECT_FALSE(InjectVoteRequest(b, 1, 1, true, a.group));
    EXPECT_TRUE(InjectVoteRequest(d, 1, 1, true, a.group));
    for (uint64_t instance = 1; instance <= 5; instance++)
        EXPECT_EQ(InjectVoteRequest(c, instance, 1, true, Group(std::to_string(instance))),
                  instance <= 4);
    Run(300);
    EXPECT_TRUE(InjectVoteRequest(c, 5, 1, true));
}

TEST_F(VipLease, FullVoterIgnoresNewRequestersUntilVotesExpire)
{
    d.options.failover = e.options.failover = nullptr;
    a.config.group_count = 0;
    Start();
    /* Returns how many fake members, each with distinct groups, get a reply. */
    auto fill = [&](uint32_t groups) {
        sl_ask ask = {
            0,    1, 1, 2, 300, 0, {}, {groups, {}}, false, 0, SL_INTENT_STAY, 0, (uint8_t)groups,
            false};
        sl_grant grant;
        uint64_t id = 0;
        do {
            id++;
            for (uint32_t i = 0; i < groups; i++)
                ask.groups.all[i] = {(uint32_t)id * 100 + i, 0, 0};
        } while (id < 2000 &&
                 sl_voter_handle_vote_request(a.node->engine, id + groups * 10000, &ask, &grant));
        return id - 1;
    };
    Run(4100);
    InjectVoteRequest(b, 1, 1, true); /* Updates the voter's clock and uses one slot. */
    EXPECT_EQ(fill(1), SL_OWNER_REQUESTERS_MAX - 1u);
    Run(400);
    InjectVoteRequest(b, 1, 2, true);
    EXPECT_EQ(fill(90), (SL_OWNER_VOTES_MAX - 1u) / 90);
}

TEST_F(VipLease, SigningRequiresPairKeyForVoteRequests)
{
    for (Member *member : all) {
        member->credentials.ApplyTo(member->options);
        member->options.keys = KEYS;
    }
    Form();
    const auto *stats = sl_engine_stats(a.node->engine);
    const uint64_t before = stats->group_vote_replies;
    InjectVoteRequest(d, 1, 1, true, Group("other"), true);
    EXPECT_EQ(stats->group_vote_replies, before);
    InjectVoteRequest(d, 1, 1, true, Group("other"), false);
    EXPECT_EQ(stats->group_vote_replies, before + 1);
}

TEST_F(VipLease, VoterNeverGrantsSameGroupNameOrVipToTwoRequesters)
{
    Form();
    ASSERT_TRUE(InjectVoteRequest(b, 1, 1, true, Group("x", 5, 5)));
    uint64_t instance = 1;
    for (const sl_group_config &group : {Group("x"), Group("y", 5), Group("y", 0, 5)})
        EXPECT_FALSE(InjectVoteRequest(c, instance++, 1, true, group));
    EXPECT_EQ(a.grant.holders[0].id, sl_node_member_id(a.node, "b"));
    EXPECT_TRUE(InjectVoteRequest(c, instance, 1, true, Group("y", 6, 6)));
}

TEST_F(VipLease, ExpiredVoteCannotBeRenewedOnceGrantedToAnotherNode)
{
    Form();
    ASSERT_TRUE(InjectVoteRequest(b, 1, 1, true, Group("x", 5)));
    Run(300);
    ASSERT_TRUE(InjectVoteRequest(c, 1, 1, true, Group("y", 5)));
    EXPECT_FALSE(InjectVoteRequest(b, 1, 2, true, Group("x", 5)));
    EXPECT_TRUE(InjectVoteRequest(c, 1, 2, true, Group("y", 5)));
}

TEST_F(VipLease, NonCandidateCannotGetVipUnderOtherGroupName)
{
    d.options.failover = e.options.failover = nullptr;
    Start();
    Run(4100);
    EXPECT_FALSE(InjectVoteRequest(b, 1, 1, true, Group("x", 1)));
    EXPECT_FALSE(InjectVoteRequest(b, 2, 1, true, Group("x", 0, 1)));
    EXPECT_TRUE(InjectVoteRequest(d, 1, 1, true, Group("x", 1, 1)));
    auto report = Sized<sl_group_report>();
    sl_group_list(a.node, &report, 1);
    EXPECT_EQ(report.owner_id, sl_node_member_id(a.node, "d"));
}

TEST_F(VipLease, NonCandidateCannotGetFurtherAddressesOfGroup)
{
    d.options.failover = e.options.failover = nullptr;
    Start();
    const sl_group_config second = Group("x", 2, 2);
    a.AddAlias(second);
    Run(4100);
    EXPECT_FALSE(InjectVoteRequest(b, 1, 1, true, Group("x", 2)));
    EXPECT_FALSE(InjectVoteRequest(b, 2, 1, true, Group("y", 0, 2)));
    EXPECT_TRUE(InjectVoteRequest(b, 3, 1, true, Group("z", 3, 3)));
    EXPECT_TRUE(InjectVoteRequest(d, 1, 1, true, second));
}

TEST_F(VipLease, DelayedVoteFromBeforeReleaseIsIgnored)
{
    Form();
    const sl_lease *lease = d.node->engine->lease;
    const uint32_t number = lease->number + 1;
    network.blocked_links = {{&a, &d}, {&b, &d}, {&c, &d}};
    Until([&] { return lease->number == number; });
    for (bool is_present : {true, false})
        ASSERT_EQ(
            sl_group_set_blocker(d.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, is_present),
            0);
    ASSERT_EQ(lease->groups[0].state, SL_GROUP_ACQUIRING);
    sl_grant late = {lease->instance_id, number, 1, 0, 0, {}, {}, 0, {}, 0, {}, 0};
    uint8_t record[SL_FRAME_BYTES];
    sl_group_bits_add(&late.granted, 0);
    for (const Member *voter : {&a, &b})
        InjectRecord(d, *voter, record, sl_grant_record_write(record, &late));
    EXPECT_FALSE(d.Serves());
}

TEST_F(VipLease, DuplicateVoteRequestDoesNotExtendVote)
{
    Form();
    ASSERT_TRUE(InjectVoteRequest(b, 1, 7, true));
    Run(200);
    EXPECT_TRUE(InjectVoteRequest(b, 1, 7, true));
    Run(100);
    EXPECT_TRUE(InjectVoteRequest(c, 1, 1, true));
}

TEST_F(VipLease, KeepsLeaseWithRxFailureInOnePlane)
{
    for (Member *member : all) {
        member->options.second = member->endpoint;
        member->options.second.ip[14]++;
        member->options.second.plane = 1;
    }
    Form();
    for (unsigned plane : {0, 1}) {
        network.rx_blocked = {{&d, plane}};
        EXPECT_EQ(Run(5000), 0u) << plane;
        EXPECT_EQ(d.Count(SL_EVENT_GROUP_RELEASED, "d"), 0u) << plane;
    }
}

/* Each voter has its own replay window, which misses frames captured en route to another. */
TEST_F(VipLease, FramesReplayedToOtherMemberAreIgnored)
{
    MakeCandidate("a");
    Form();
    ASSERT_EQ(sl_group_move(a.node, network.now_ns, 0, "e"), 0);
    Until([&] { return e.Serves(); });
    Run(400);
    const Member::Sent invitation =
        *std::find_if(a.lease_frames.begin(), a.lease_frames.end(), [](const Member::Sent &sent) {
            return sent.bytes[SL_HEADER_BYTES] == SL_RECORD_HANDOVER;
        });
    Deliver(d, a, invitation.bytes);
    Run(400);
    EXPECT_TRUE(e.Serves()) << "the handover was addressed to e";

    const Member::Sent ask = *std::find_if(
        e.lease_frames.rbegin(), e.lease_frames.rend(),
        [&](const Member::Sent &sent) { return sl_endpoint_equal(&sent.to, &c.endpoint); });
    const unsigned grants = a.grants + c.grants;
    Deliver(a, e, ask.bytes);
    EXPECT_EQ(a.grants + c.grants, grants);
    Deliver(c, e, ask.bytes);
    EXPECT_EQ(a.grants + c.grants, grants + 1);
}

TEST_F(VipLease, HandoverWorksDespiteClockSkewButCannotBeReplayed)
{
    a.options.unix_time_ns += 6000 * MS; /* so that the replay looks current by e's own clock */
    d.options.unix_time_ns -= 3600000 * MS;
    MakeCandidate("a");
    Form();
    for (Member *owner : {&e, &d}) {
        ASSERT_EQ(sl_group_move(a.node, network.now_ns, 0, owner->name.c_str()), 0);
        Until([&] { return owner->Serves(); });
        Run(3000);
    }
    const Member::Sent invitation =
        *std::find_if(a.lease_frames.begin(), a.lease_frames.end(), [](const Member::Sent &sent) {
            return sent.bytes[SL_HEADER_BYTES] == SL_RECORD_HANDOVER;
        });
    Deliver(e, a, invitation.bytes);
    Run(400);
    EXPECT_TRUE(d.Serves());
}

TEST_F(VipLease, VoterIgnoresUnknownFlagsAndTrailingRecords)
{
    Form();
    std::vector<uint8_t> ask = d.lease_frames.end()[-2].bytes; /* the last one went to e */
    const unsigned grants = c.grants;
    ask[SL_HEADER_BYTES + 1] = 0x80;
    ask.insert(ask.end(), {150, 0, 0, 6, 1, 2});
    Deliver(c, d, ask);
    EXPECT_EQ(c.grants, grants + 1);
    EXPECT_TRUE(sl_group_bits_test(&c.grant.granted, 0));
}

/* Voter a has not validated e's address, and b and c each hold one of the groups that e wants. */
class UnvalidatedRequester : public VipLease
{
  protected:
    void SetUp() override
    {
        d.options.failover = e.options.failover = nullptr;
        network.blocked_links = {{&e, &a}};
        a.Start();
        b.Start({&a});
        c.Start({&a});
        e.Start({&b});
        Run(4100);
        ASSERT_TRUE(InjectVoteRequest(b, 1, 1, true, Group("x")) &&
                    InjectVoteRequest(c, 1, 1, true, Group("y")));
    }

    /* Returns the size of the reply in bytes, or 0 if there is none. */
    size_t RequestBothGroups(bool with_groups)
    {
        sl_ask ask = {sl_node_member_id(a.node, "a"),
                      1,
                      ++number,
                      2,
                      300,
                      0,
                      {},
                      {},
                      false,
                      0,
                      SL_INTENT_STAY,
                      0,
                      2,
                      false};
        uint8_t record[SL_FRAME_BYTES];
        if (with_groups)
            ask.groups = {2, {Id(Group("x")), Id(Group("y"))}};
        a.lease_frames.clear();
        InjectRecord(a, e, record, sl_ask_record_write(record, &ask));
        return a.lease_frames.empty() ? 0 : a.lease_frames[0].bytes.size();
    }

    uint32_t number = 0;
};

TEST_F(UnvalidatedRequester, VoterListsAlreadyGrantedVipGroupsWithoutAmplification)
{
    RequestBothGroups(true);
    EXPECT_EQ(RequestBothGroups(false), SL_HEADER_BYTES + SL_ASK_BYTES);
    ASSERT_EQ(a.grant.holder_count, 1);
    EXPECT_EQ(a.grant.holders[0].id, 0u);
    EXPECT_EQ(a.grant.holders[0].groups.bytes[0], 0xc0);
}

TEST_F(UnvalidatedRequester, RepliesAreLimitedToEighthOfBandwidth)
{
    size_t bytes = 0;
    for (int i = 0; i < 20000; i++)
        bytes += RequestBothGroups(true);
    EXPECT_GT(bytes, 0u);
    EXPECT_LE(bytes, sl_budget_current_limit(a.node->engine) / 8);
    EXPECT_TRUE(InjectVoteRequest(b, 1, 2, true, Group("x")));
}

TEST_F(VipLease, VoterProbesUnvalidatedRequesterImmediately)
{
    a.Start();
    Run(1000);
    d.options.failover = nullptr;
    d.Start({&a});
    const sl_engine *voter = a.node->engine;
    const uint64_t id = sl_node_member_id(a.node, "d");
    Until([&] { return sl_view_find(voter->view, id, nullptr) != SL_SLOT_NONE; });
    const uint64_t probes = voter->stats.probes;
    InjectVoteRequest(d, 1, 1, true);
    EXPECT_EQ(voter->stats.probes, probes + 1);
}

/* An adversary with the cluster key (see SECURITY.md). The parameter enables signing. */
class VipLeaseAdversary : public VipLease, public testing::WithParamInterface<bool>
{
  protected:
    void SetUp() override
    {
        for (Member *member : all) {
            if (Signs())
                member->credentials.ApplyTo(member->options);
            member->options.keys = KEYS;
        }
        Form();
    }

    bool Signs() const
    {
        return GetParam();
    }

    /* Send e a vote from `from`, as an adversary that has read e's ASKs could. */
    void Vote(const Member &from, bool is_forged)
    {
        const sl_lease *lease = e.node->engine->lease;
        sl_grant grant = {lease->instance_id, lease->number, 1, 0, 0, {}, {}, 0, {}, 0, {}, 0};
        uint8_t record[SL_FRAME_BYTES];
        sl_group_bits_add(&grant.granted, 0);
        InjectRecord(e, from, record, sl_grant_record_write(record, &grant), is_forged);
    }

    void InjectHandover(Member &to, const Member &from, sl_handover_step step, bool is_forged)
    {
        const sl_handover handover = {
            sl_node_member_id(to.node, to.name.c_str()), (uint8_t)step, {1, {Id(to.group)}}};
        uint8_t record[SL_FRAME_BYTES];
        InjectRecord(to, from, record, sl_handover_write(record, &handover), is_forged);
    }

    /*
     * Run `forgery` every millisecond for up to 2 s. Returns whether both candidates served at
     * once.
     */
    bool MakesTwoOwners(const std::function<void()> &forgery)
    {
        return network.Until([&] { return forgery(), d.Serves() && e.Serves(); }, 2000);
    }
};
INSTANTIATE_TEST_SUITE_P(Signs, VipLeaseAdversary, testing::Bool());

TEST_P(VipLeaseAdversary, ForgedVotesAreAcceptedOnlyWithoutSigning)
{
    network.blocked_links = {{&a, &e}, {&b, &e}, {&c, &e}};
    EXPECT_EQ(MakesTwoOwners([&] { Vote(a, true), Vote(b, true); }), !Signs());
}

TEST_P(VipLeaseAdversary, ForgedHandoverRequestIsAcceptedOnlyWithoutSigning)
{
    InjectHandover(d, e, SL_HANDOVER_REQUEST, true);
    EXPECT_EQ(d.Serves(), Signs());
}

TEST_P(VipLeaseAdversary, IgnoresVoteFromNonVoterAndHandoverRequestFromNonCandidate)
{
    network.blocked_links = {{&a, &e}, {&b, &e}};
    EXPECT_FALSE(MakesTwoOwners([&] { Vote(d, false); }));
    InjectHandover(d, a, SL_HANDOVER_REQUEST, false);
    EXPECT_TRUE(d.Serves());
}

TEST_P(VipLeaseAdversary, MemberThatIsNeitherVoterNorCandidateCannotMoveGroup)
{
    Member f(network, 'f');
    if (GetParam())
        f.credentials.ApplyTo(f.options);
    f.options.keys = KEYS;
    f.Start({&a});
    Run(2000);
    InjectHandover(e, f, SL_HANDOVER_INVITE, false);
    EXPECT_FALSE(network.Until([&] { return e.Serves(); }, 500));
    EXPECT_EQ(sl_group_move(f.node, network.now_ns, 0, "e"), -EPERM);
    EXPECT_EQ(sl_group_move(a.node, network.now_ns, 0, "e"), 0);
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 500));
}

TEST_P(VipLeaseAdversary, VoterThatClaimsToServeNeitherStopsOwnerNorBlocksFailover)
{
    const auto claim_to_serve = [&](Member &to) {
        const sl_lease *lease = to.node->engine->lease;
        const sl_grant grant = {
            lease->instance_id, lease->number, 1, 0, 0, {}, {}, 1, {{7, 0, 0, 0}}, 0, {}, 0};
        uint8_t record[SL_FRAME_BYTES];
        InjectRecord(to, c, record, sl_grant_record_write(record, &grant));
    };
    network.blocked_links = {{&c, &d}, {&c, &e}};
    ASSERT_FALSE(network.Until([&] { return claim_to_serve(d), !d.Serves(); }, 500));
    d.Kill();
    EXPECT_TRUE(network.Until([&] { return claim_to_serve(e), e.Serves(); }, 500));
}

TEST_P(VipLeaseAdversary, MaliciousVoterCausesTwoOwnersOnlyIfHonestVotersDisagree)
{
    const auto forgery = [&] { InjectHandover(e, d, SL_HANDOVER_YOURS, false), Vote(c, false); };
    network.blocked_links = {{&c, &e}, {&e, &c}};
    EXPECT_FALSE(MakesTwoOwners(forgery));
    network.blocked_links.insert({&d, &b});
    EXPECT_TRUE(MakesTwoOwners(forgery));
}

/* Signing without an authority. After e has left, a host with another key joins under its name. */
class ConfiguredName : public VipLease
{
  protected:
    void SetUp() override
    {
        for (Member *member : all) {
            member->options.keys = KEYS;
            member->options.node_key = member->credentials.texts[0].c_str();
        }
        Form();
        ASSERT_EQ(sl_node_leave(e.node, network.now_ns), 0);
        Run(1000);
        e.Kill();
        all.pop_back();
        /* This is how both a full member table and the end of the retention remove a member. */
        for (Member *member : all) {
            sl_engine *engine = member->node->engine;
            sl_retention_reap_member(
                engine, sl_view_find(engine->view, sl_node_member_id(member->node, "e"), nullptr));
        }
    }

    bool JoinsWithKeyOf(const Credentials &credentials)
    {
        e.Kill();
        e.options.node_key = credentials.texts[0].c_str();
        e.options.unix_time_ns = a.options.unix_time_ns + network.now_ns - 1000 * MS;
        e.Start({&a, &d});
        return network.Until([&] { return a.Sees(e) || d.Sees(e); }, 5000);
    }

    const Credentials other{"e", 1, 1800000000};
};

TEST_F(ConfiguredName, KeepsItsKeyAfterMemberIsReaped)
{
    EXPECT_FALSE(JoinsWithKeyOf(other));
    EXPECT_TRUE(JoinsWithKeyOf(e.credentials));
}

TEST_F(ConfiguredName, AcceptsNewKeyAfterOperatorRemovesIt)
{
    for (Member *member : all) {
        EXPECT_EQ(sl_engine_remove_member(member->node->engine, network.now_ns, "e", 1), 0);
        EXPECT_EQ(sl_engine_remove_member(member->node->engine, network.now_ns, "e", 1), -ENOENT);
    }
    EXPECT_TRUE(JoinsWithKeyOf(other));
}

TEST(VipLeaseRecords, VoteRequestMatchesWireFormat)
{
    const std::vector<uint8_t> expected = {
        139, 0, 0, 72, 0, 0, 0, 0, 0, 0,  0, 9, 0, 0,    0, 0, 0, 0, 0, 1, 0, 0, 0, 2,
        0,   3, 1, 44, 0, 0, 0, 0, 0, 0,  0, 4, 0, 0x40, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
        0,   0, 0, 0,  0, 0, 0, 8, 0, 10, 1, 0, 0, 0,    0, 5, 0, 0, 0, 6, 0, 0, 0, 7};
    sl_ask ask = {9, 1, 2, 3, 300, 4, {}, {1, {{5, 6, 7}}}, false, 8, SL_INTENT_STAY, 10, 1, false};
    std::vector<uint8_t> bytes(expected.size());
    sl_group_bits_add(&ask.wanted, 9);
    EXPECT_EQ(sl_ask_record_write(bytes.data(), &ask), expected.size());
    EXPECT_EQ(bytes, expected);
    EXPECT_TRUE(sl_ask_record_read(bytes.data(), 72, &ask));
    EXPECT_FALSE(sl_ask_record_read(bytes.data(), 68, &ask));
    sl_be16_store(&bytes[26], 4001);
    EXPECT_FALSE(sl_ask_record_read(bytes.data(), 72, &ask))
        << "the lease would outlast a voter's startup delay";
}
} // namespace owner_test
