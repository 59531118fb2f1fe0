/* SPDX-License-Identifier: BSD-3-Clause */
/* How a node that receives from no member judges its state by which hosts answer on its link. */
#include "dataplane/datapath/isolation_check.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <vector>

namespace
{
constexpr uint64_t WAIT_NS = 1000;

struct Link {
    bool hears_nobody = true;
    std::vector<int> members = {2, 3}, hosts = {9}, far; /* last numbers of addresses */
    std::set<int> answering;
    std::vector<int> asked;
    bool are_members_known = false;
    int reports = 0;
} * link_now;

sl_endpoint at(int number)
{
    const uint8_t ip[4] = {10, 0, 0, (uint8_t)number};
    return sl_endpoint_v4(ip, 0);
}

bool has(const std::vector<int> &all, const sl_endpoint *who)
{
    return std::find(all.begin(), all.end(), who->ip[15]) != all.end();
}
} // namespace

/* A stub of the engine functions that the check calls. */
extern "C" {
bool sl_engine_hears_nobody(const struct sl_engine *)
{
    return link_now->hears_nobody;
}
uint32_t sl_engine_pick_members(struct sl_engine *, uint32_t, struct sl_endpoint *out,
                                uint32_t count)
{
    uint32_t picked = 0;
    for (; picked < count && picked < link_now->members.size(); picked++)
        out[picked] = at(link_now->members[picked]);
    return picked;
}
void sl_engine_note_others_down(struct sl_engine *, uint64_t)
{
    link_now->reports++;
}
}

namespace
{
const sl_alone_way WAY = {
    [](sl_isolation_check *, bool are_members_known, sl_endpoint *out) {
        link_now->are_members_known = are_members_known;
        uint32_t count = 0;
        for (int host : link_now->hosts)
            out[count++] = at(host);
        return count;
    },
    [](const sl_isolation_check *, const sl_endpoint *who) { return !has(link_now->far, who); },
    [](sl_isolation_check *, const sl_endpoint *who, uint64_t) {
        link_now->asked.push_back(who->ip[15]);
    },
    [](sl_isolation_check *, const sl_endpoint *who) {
        return link_now->answering.count(who->ip[15]) != 0;
    }};

class IsolationCheck : public testing::Test
{
  protected:
    IsolationCheck()
    {
        link_now = &link;
        check.engine = reinterpret_cast<sl_engine *>(this); /* never dereferenced */
        check.way = &WAY;
        check.wait_ns = WAIT_NS;
    }
    /* Sends the probes, and judges when the answers are due. */
    bool finds_others_down()
    {
        EXPECT_FALSE(sl_isolation_check_look(&check, now_ns));
        now_ns += WAIT_NS;
        return sl_isolation_check_look(&check, now_ns);
    }
    Link link;
    sl_isolation_check check = {};
    uint64_t now_ns = 5 * WAIT_NS;
};

TEST_F(IsolationCheck, OthersAreDownIfAHostAnswersAndNoMemberDoes)
{
    link.answering = {9};
    EXPECT_TRUE(finds_others_down());
    EXPECT_EQ(link.reports, 1);
    EXPECT_EQ(link.asked, (std::vector<int>{9, 2, 3}));
    EXPECT_TRUE(link.are_members_known);
}

TEST_F(IsolationCheck, NobodyIsJudgedBeforeTheAnswersAreDueOrTwice)
{
    link.answering = {9};
    EXPECT_FALSE(sl_isolation_check_look(&check, now_ns));
    EXPECT_FALSE(sl_isolation_check_look(&check, now_ns + WAIT_NS - 1));
    EXPECT_TRUE(sl_isolation_check_look(&check, now_ns + WAIT_NS));
    EXPECT_FALSE(sl_isolation_check_look(&check, now_ns + 3 * WAIT_NS - 1));
    EXPECT_EQ(link.asked.size(), 3u);
    EXPECT_FALSE(sl_isolation_check_look(&check, now_ns + 3 * WAIT_NS)) << "the next round";
    EXPECT_EQ(link.asked.size(), 6u);
    EXPECT_TRUE(sl_isolation_check_look(&check, now_ns + 4 * WAIT_NS));
}

TEST_F(IsolationCheck, ThisNodeMayBeIsolatedIfAMemberAnswersOrNoHostDoes)
{
    for (const std::set<int> &answering : {std::set<int>{9, 3}, {9, 2}, {}, {2, 3}}) {
        link.answering = answering;
        EXPECT_FALSE(finds_others_down());
        now_ns += 3 * WAIT_NS;
    }
    EXPECT_EQ(link.reports, 0);
}

TEST_F(IsolationCheck, AHostThatIsAMemberSaysNothingOfThisNode)
{
    for (int member : link.members) {
        link.hosts = {member};
        link.answering = {member};
        EXPECT_FALSE(finds_others_down());
        EXPECT_TRUE(link.asked.empty());
        now_ns += 3 * WAIT_NS;
    }
    link.hosts = {3, 9};
    link.answering = {9};
    EXPECT_TRUE(finds_others_down());
}

TEST_F(IsolationCheck, MembersBehindAGatewayAreNotAsked)
{
    link.answering = {9};
    link.far = {2, 3};
    EXPECT_FALSE(finds_others_down());
    EXPECT_TRUE(link.asked.empty());
    now_ns += 3 * WAIT_NS;
    link.far = {2};
    EXPECT_TRUE(finds_others_down());
    EXPECT_EQ(link.asked, (std::vector<int>{9, 3}));
}

TEST_F(IsolationCheck, AHostMayBeAMemberIfThereAreMoreThanAreAsked)
{
    link.members = {10, 11, 12, 13, 14, 15, 16, 17, 18};
    (void)finds_others_down();
    EXPECT_FALSE(link.are_members_known);
}

TEST_F(IsolationCheck, WhoHearsAMemberAgainBeginsAnewTheNextTime)
{
    link.answering = {9};
    EXPECT_FALSE(sl_isolation_check_look(&check, now_ns));
    link.hears_nobody = false;
    EXPECT_FALSE(sl_isolation_check_look(&check, now_ns + WAIT_NS));
    link.hears_nobody = true;
    EXPECT_FALSE(sl_isolation_check_look(&check, now_ns + WAIT_NS))
        << "the old answers do not count";
    EXPECT_TRUE(sl_isolation_check_look(&check, now_ns + 2 * WAIT_NS));
}

TEST_F(IsolationCheck, WithoutAnEngineNobodyIsAsked)
{
    check.engine = nullptr;
    EXPECT_FALSE(finds_others_down());
    EXPECT_TRUE(link.asked.empty());
}
} // namespace
