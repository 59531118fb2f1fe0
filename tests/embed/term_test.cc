/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/host/owner_tag.h"
#include "lib/host/tags.h"
#include "tests/embed/mirror.h"
#include "tests/embed/owner_fixture.h"
#include "tests/embed/pools.h"

namespace owner_test
{
const uint64_t HOUR_US = 3600000000, JSON_EXACT_MAX = 1ull << 53;

class VipTerm : public VipLease
{
  protected:
    static uint64_t Term(const Member &member)
    {
        return sl_group_term(member.node, 0);
    }

    static uint64_t &Clock(Member &member)
    {
        return member.node->engine->wall_us;
    }

    /* Wait for the member's term, and check that it is the highest so far. Returns the gap. */
    unsigned AwaitNextTerm(const Member &member)
    {
        const unsigned gap_ms = Until([&] { return member.Serves(); });
        EXPECT_GT(Term(member), last_term);
        EXPECT_LT(Term(member), JSON_EXACT_MAX);
        last_term = Term(member);
        return gap_ms;
    }

    unsigned MoveTo(Member &member)
    {
        Run(700);
        EXPECT_EQ(sl_group_move(member.node, network.now_ns, 0, member.name.c_str()), 0);
        return AwaitNextTerm(member);
    }

    /* Give d a term that is an hour ahead of all other clocks, while e is not running. */
    void ElectFastClock()
    {
        Start();
        e.Kill();
        Clock(d) += HOUR_US;
        AwaitNextTerm(d);
    }

    /* Only the voters can tell e the last term. */
    void ReplaceOwner()
    {
        d.Kill();
        Run(1000);
        e.Start({&a});
        AwaitNextTerm(e);
    }

    /* Make the voter report a number, as if other candidates had proposed it. */
    static void Forge(Member &voter, uint64_t term)
    {
        sl_vote &vote = voter.node->engine->lease->vote_table.all[0];
        vote.term = vote.prior_term = term;
    }

    uint64_t last_term = 0;
};

TEST_F(VipTerm, IsReportedOnlyWhileNodeOwnsGroup)
{
    Form();
    const uint64_t term = Term(d);
    EXPECT_EQ(d.Report().term, term);
    EXPECT_EQ(Term(e), 0u);
    EXPECT_EQ(sl_group_term(d.node, 1), 0u);
    MoveTo(e);
    EXPECT_EQ(Term(d), 0u);
    std::vector<uint64_t> terms;
    for (const RecordedEvent &event : d.events) {
        if (event.type == SL_EVENT_GROUP_ACQUIRED || event.type == SL_EVENT_GROUP_RELEASED)
            terms.push_back(event.term);
    }
    EXPECT_EQ(terms, std::vector<uint64_t>(2, term));
}

TEST_F(VipTerm, GrowsAcrossOwnersWhateverTheClocks)
{
    ElectFastClock();
    ReplaceOwner();
    d.Start({&a});
    Run(5000);
    last_term += HOUR_US; /* of an owner that neither candidate has heard of */
    for (Member *voter : {&a, &b, &c})
        Forge(*voter, last_term);
    MoveTo(d);
}

TEST_F(VipTerm, GrowsWhenOwnerRegainsExpiredLease)
{
    ElectFastClock();
    Clock(d) -= HOUR_US;
    Isolate(d);
    Until([&] { return Term(d) == 0; });
    network.blocked_links.clear();
    AwaitNextTerm(d);
}

TEST_F(VipTerm, GrowsAcrossRenameOnVotersWithoutGroups)
{
    a.config.group_count = b.config.group_count = c.config.group_count = 0;
    e.group = Group("renamed", 1);
    ElectFastClock();
    ReplaceOwner();
    Clock(e) += 2 * HOUR_US;
    for (bool is_blocked : {true, false})
        sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, is_blocked);
    AwaitNextTerm(e);
    e.Kill(); /* a new instance frees the entries of the last one */
    e.group = Group("renamed", 2);
    ReplaceOwner();
}

TEST_F(VipTerm, VotersThatRestartInTurnLearnItFromRenewals)
{
    ElectFastClock();
    for (Member *voter : {&a, &b, &c}) {
        voter->Kill();
        voter->Start({&d});
        Run(5000);
    }
    ReplaceOwner();
}

TEST_F(VipTerm, GrowsThoughDeadVoterLastAnsweredPollWithOldNumber)
{
    Form();
    last_term = Term(d);
    /* Make the standby poll the voters with the owner's number. */
    sl_lease *lease = e.node->engine->lease;
    lease->highest_term = last_term;
    lease->must_send_ask = true;
    for (bool is_blocked : {true, false})
        sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, is_blocked);
    Until([&] { return lease->voters[0].proposed_term == last_term; });
    for (Member *member : {&a, &b, &c, &d})
        member->Kill();
    b.Start({&e});
    c.Start({&e});
    AwaitNextTerm(e);
}

TEST_F(VipTerm, GrowsByClockIfAllNodesRestart)
{
    Form();
    last_term = Term(d);
    const uint64_t clock_us = Clock(d);
    for (Member *member : all)
        member->Kill();
    Start();
    Clock(d) = clock_us - 3000000;
    Run(400);
    AwaitNextTerm(d);
}

TEST_F(VipTerm, MoveToCandidateWithSlowClockTakesNoLonger)
{
    Form();
    const unsigned usual_ms = MoveTo(e);
    Clock(d) -= HOUR_US;
    EXPECT_EQ(MoveTo(d), usual_ms);
}

TEST_F(VipTerm, LyingVoterThatIsNotNeededHasNoEffect)
{
    ElectFastClock();
    const uint64_t term = last_term;
    Forge(a, term + HOUR_US);
    ReplaceOwner();
    EXPECT_LT(last_term, term + 10);
}

TEST_F(VipTerm, IsNotRaisedByMemberThatIsNoCandidate)
{
    const auto start = [&](Member &member) {
        member.Start(&member == &a ? std::vector<Host *>{} : std::vector<Host *>{&a});
        member.AddAlias(Group("x", 2));
    };
    for (Member *voter : {&a, &b, &c})
        start(*voter);
    Run(4100);
    const uint64_t forged = sl_engine_wall_us(a.node->engine) + HOUR_US;
    sl_ask ask = {0, 0, 1,    1, 300, 0, {{0xff}}, {1, {}}, false, forged, SL_INTENT_STAY,
                  0, 1, false};
    /* Each new instance frees the entry of the previous one, once its vote has expired. */
    for (const sl_group_config &group : {Group("x"), Group("x", 2), Group("y"), Group("z", 1)}) {
        ask.instance_id++;
        ask.groups.all[0] = Id(group);
        for (Member *voter : {&a, &b, &c}) {
            sl_engine *engine = voter->node->engine;
            sl_grant grant;
            ask.voters_hash = engine->lease->voters_hash;
            ASSERT_TRUE(sl_lease_begin_command(engine, network.now_ns));
            ASSERT_TRUE(sl_voter_handle_vote_request(engine, 1, &ask, &grant));
        }
        Run(400);
    }
    e.group = Group("vip", 1); /* the voters have one more address */
    for (Member *candidate : {&d, &e}) {
        start(*candidate);
        AwaitNextTerm(*candidate);
        EXPECT_LT(last_term, forged) << candidate->name;
        candidate->Kill();
    }
}

TEST_F(VipTerm, ForgedNumbersAndWrongClocksLeaveItBelowLimit)
{
    Form();
    c.Kill();
    Forge(a, UINT64_MAX);
    MoveTo(e);
    Forge(a, (1ull << 52) + sl_engine_wall_us(d.node->engine) / 2);
    MoveTo(d);
    Forge(a, JSON_EXACT_MAX - 2);
    Clock(e) += 1ull << 60;
    for (Member *member : {&e, &d, &e, &d})
        MoveTo(*member);
}

TEST_F(VipTerm, SurvivorOfPairBeginsHigherTerm)
{
    ConfigurePair();
    Start();
    Clock(d) += HOUR_US;
    AwaitNextTerm(d);
    Run(400);
    d.Kill();
    AwaitNextTerm(e);
}

/* Member f has the group, but is neither a voter nor a candidate. */
class OwnerTag : public VipTerm
{
  protected:
    OwnerTag()
    {
        all.push_back(&f);
    }

    ~OwnerTag() override
    {
        sl_pool_destroy(pool);
    }

    /* Return the members that have the tag, according to f. */
    std::string Tagged(const std::string &group = "vip")
    {
        std::string names;
        for (const Member *member : all) {
            const uint64_t id = sl_node_member_id(f.node, member->name.c_str());
            if (sl_owner_tag_matches(f.node->engine, id, group.c_str(), network.now_ns))
                names += member->name;
        }
        return names;
    }

    void ExpectOwner(const Member &owner)
    {
        Until([&] { return owner.Serves() && Tagged() == owner.name; });
        Run(2);
        const uint64_t id = sl_node_member_id(f.node, owner.name.c_str());
        EXPECT_EQ(f.Report().owner_id, id);
        EXPECT_EQ(f.Report().term, Term(owner));
        if (pool == nullptr)
            CreatePool(f.node, &pool, "starling/owner=vip");
        Refresh(pool);
        EXPECT_EQ(CountOf(pool), 1u);
        EXPECT_EQ(PickFrom(pool, 1).id, id);
    }

    Member f{network, 'f'};
    sl_pool *pool = nullptr;
};

TEST_F(OwnerTag, FollowsMovesAndEndsWithTermOrOwner)
{
    Form();
    ExpectOwner(d);
    EXPECT_EQ(Tagged("other"), "");
    MoveTo(e);
    ExpectOwner(e);
    Until([&] { return d.Report().term == Term(e); });
    sl_group_set_blocker(d.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, true);
    sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, true);
    Until([&] { return Tagged().empty() && f.Report().owner_id == 0; });
    sl_group_set_blocker(e.node, network.now_ns, 0, SL_GROUP_BLOCKER_NO_FENCE, false);
    ExpectOwner(e);
    e.Kill();
    Until([&] { return Tagged().empty() && f.Report().owner_id == 0; });
}

TEST_F(OwnerTag, HigherTermWinsWhileFormerOwnerStillListsGroup)
{
    Form();
    for (auto [from, to] : {std::pair{&d, &e}, {&e, &d}}) {
        ExpectOwner(*from);
        const uint32_t name = Id(from->group).name;
        const uint64_t term = Term(*from);
        MoveTo(*to);
        Run(10);
        ASSERT_EQ(sl_owner_tag_publish(from->node->engine, 0, &name, &term, 1), 0);
        Run(1000);
        ASSERT_EQ(sl_owner_tag_read_term(f.node->engine, from->node->engine->self_id, "vip",
                                         network.now_ns),
                  term);
        ExpectOwner(*to);
    }
}

TEST_F(OwnerTag, IsWithdrawnFromRevokedMemberUntilItIsReinstated)
{
    Form();
    ExpectOwner(d);
    const uint32_t name = Id(d.group).name;
    const uint64_t term = Term(d) + HOUR_US;
    uint64_t filter = 0, ids[8] = {};
    sl_denied denied = {&filter, ids, 63, 7, 0};
    sl_engine *observer = f.node->engine;
    observer->fast.denied = &denied;
    const auto expect_tagged = [&](bool is_revoked, const Member &owner) {
        const uint64_t id = e.node->engine->self_id;
        ASSERT_TRUE(sl_denied_set(&denied, id, is_revoked));
        sl_engine_mark_member_dirty(observer, sl_view_find(observer->view, id, nullptr));
        Run(500);
        EXPECT_EQ(Tagged(), owner.name);
        EXPECT_EQ(f.Report().owner_id, owner.node->engine->self_id);
        Refresh(pool);
        ASSERT_EQ(CountOf(pool), 1u);
        EXPECT_EQ(PickFrom(pool, 1).id, owner.node->engine->self_id);
    };
    ASSERT_EQ(sl_owner_tag_publish(e.node->engine, 0, &name, &term, 1), 0);
    Until([&] { return Tagged() == "e"; });
    expect_tagged(true, d);
    expect_tagged(false, e);
    observer->fast.denied = nullptr;
}

TEST_F(OwnerTag, CoversMostGroupsWithoutUsingOrdinaryTags)
{
    std::vector<sl_group_config> groups;
    for (unsigned i = 0; i < SL_GROUPS_MAX; i++)
        groups.push_back(Group(std::string(SL_NAME_BYTES_MAX - 2, 'g') + std::to_string(i)));
    for (Member *member : all) {
        member->config.groups = groups.data();
        member->config.group_count = SL_GROUPS_MAX;
    }
    Form();
    ASSERT_EQ(sl_tags_replace(d.node->engine, network.now_ns, "a=b", 3), 0);
    Run(1000);
    for (const sl_group_config &group : groups)
        EXPECT_EQ(Tagged(group.name), "d");
    char tags[SL_TAGS_BYTES_MAX + 1];
    EXPECT_TRUE(sl_member_read_tags(f.node->engine, d.node->engine->self_id, network.now_ns, tags));
    EXPECT_STREQ(tags, "a=b");
}

TEST_F(OwnerTag, CannotBeSetByUsers)
{
    Start();
    const std::string tag = "starling/owner=vip";
    EXPECT_EQ(sl_tags_replace(f.node->engine, network.now_ns, tag.data(), (uint32_t)tag.size()),
              -EINVAL);
    for (const char *key : {"tag/starling/owner", "starling/terms/0"}) {
        const sl_write write = SetWrite(key, "vip");
        EXPECT_EQ(sl_node_write_burst(f.node, network.now_ns, &write, 1), -EPERM);
    }
}
} // namespace owner_test
