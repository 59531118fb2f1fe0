/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A node that receives no gossip probes hosts on its link to determine whether it is isolated or
 * its peers are down.
 */
#include "dataplane/datapath/isolation_check.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <vector>

namespace
{
constexpr uint64_t WAIT_NS = 1000;

struct Link {
    bool peers_silent = true;
    std::vector<int> members = {2, 3}, hosts = {9}, off_link; /* Last octet of each address. */
    std::set<int> responding;
    std::vector<int> probed;
    bool are_members_known = false;
    int reports = 0;
} *current_link;

sl_endpoint at(int number)
{
    const uint8_t ip[4] = {10, 0, 0, (uint8_t)number};
    return sl_endpoint_v4(ip, 0);
}

bool has(const std::vector<int> &all, const sl_endpoint *address)
{
    return std::find(all.begin(), all.end(), address->ip[15]) != all.end();
}
} // namespace

/* A stub of the engine functions that the check calls. */
extern "C" {
bool sl_engine_all_peers_silent(const struct sl_engine *)
{
    return current_link->peers_silent;
}
uint32_t sl_engine_pick_members(struct sl_engine *, uint32_t, struct sl_endpoint *out,
                                uint32_t count)
{
    uint32_t picked = 0;
    for (; picked < count && picked < current_link->members.size(); picked++)
        out[picked] = at(current_link->members[picked]);
    return picked;
}
void sl_engine_report_peers_down(struct sl_engine *, uint64_t)
{
    current_link->reports++;
}
}

namespace
{
const sl_isolation_ops OPS = {[](sl_isolation_check *, bool are_members_known, sl_endpoint *out) {
                                  current_link->are_members_known = are_members_known;
                                  uint32_t count = 0;
                                  for (int host : current_link->hosts)
                                      out[count++] = at(host);
                                  return count;
                              },
                              [](const sl_isolation_check *, const sl_endpoint *address) {
                                  return !has(current_link->off_link, address);
                              },
                              [](sl_isolation_check *, const sl_endpoint *address, uint64_t) {
                                  current_link->probed.push_back(address->ip[15]);
                              },
                              [](sl_isolation_check *, const sl_endpoint *address) {
                                  return current_link->responding.count(address->ip[15]) != 0;
                              }};

class IsolationCheck : public testing::Test
{
  protected:
    IsolationCheck()
    {
        current_link = &link;
        check.engine = reinterpret_cast<sl_engine *>(this); /* never dereferenced */
        check.ops = &OPS;
        check.wait_ns = WAIT_NS;
    }
    /* Send the probes and evaluate the replies after the timeout. */
    bool finds_others_down()
    {
        EXPECT_FALSE(sl_isolation_check_poll(&check, now_ns));
        now_ns += WAIT_NS;
        return sl_isolation_check_poll(&check, now_ns);
    }
    Link link;
    sl_isolation_check check = {};
    uint64_t now_ns = 5 * WAIT_NS;
};

TEST_F(IsolationCheck, PeersAreDownIfOnlyNonMemberReplies)
{
    link.responding = {9};
    EXPECT_TRUE(finds_others_down());
    EXPECT_EQ(link.reports, 1);
    EXPECT_EQ(link.probed, (std::vector<int>{9, 2, 3}));
    EXPECT_TRUE(link.are_members_known);
}

TEST_F(IsolationCheck, EvaluatesOncePerRoundAfterTimeout)
{
    link.responding = {9};
    EXPECT_FALSE(sl_isolation_check_poll(&check, now_ns));
    EXPECT_FALSE(sl_isolation_check_poll(&check, now_ns + WAIT_NS - 1));
    EXPECT_TRUE(sl_isolation_check_poll(&check, now_ns + WAIT_NS));
    EXPECT_FALSE(sl_isolation_check_poll(&check, now_ns + 3 * WAIT_NS - 1));
    EXPECT_EQ(link.probed.size(), 3u);
    EXPECT_FALSE(sl_isolation_check_poll(&check, now_ns + 3 * WAIT_NS)) << "the next round";
    EXPECT_EQ(link.probed.size(), 6u);
    EXPECT_TRUE(sl_isolation_check_poll(&check, now_ns + 4 * WAIT_NS));
}

TEST_F(IsolationCheck, IsInconclusiveIfMemberRepliesOrAllHostsAreSilent)
{
    for (const std::set<int> &responding : {std::set<int>{9, 3}, {9, 2}, {}, {2, 3}}) {
        link.responding = responding;
        EXPECT_FALSE(finds_others_down());
        now_ns += 3 * WAIT_NS;
    }
    EXPECT_EQ(link.reports, 0);
}

TEST_F(IsolationCheck, OnlyNonMemberHostsAreUsedToTestConnectivity)
{
    for (int member : link.members) {
        link.hosts = {member};
        link.responding = {member};
        EXPECT_FALSE(finds_others_down());
        EXPECT_TRUE(link.probed.empty());
        now_ns += 3 * WAIT_NS;
    }
    link.hosts = {3, 9};
    link.responding = {9};
    EXPECT_TRUE(finds_others_down());
}

TEST_F(IsolationCheck, OffLinkMembersAreNotProbed)
{
    link.responding = {9};
    link.off_link = {2, 3};
    EXPECT_FALSE(finds_others_down());
    EXPECT_TRUE(link.probed.empty());
    now_ns += 3 * WAIT_NS;
    link.off_link = {2};
    EXPECT_TRUE(finds_others_down());
    EXPECT_EQ(link.probed, (std::vector<int>{9, 3}));
}

TEST_F(IsolationCheck, TruncatedMemberListIsMarkedIncomplete)
{
    link.members = {10, 11, 12, 13, 14, 15, 16, 17, 18};
    (void)finds_others_down();
    EXPECT_FALSE(link.are_members_known);
}

TEST_F(IsolationCheck, TrafficFromMemberResetsCheck)
{
    link.responding = {9};
    EXPECT_FALSE(sl_isolation_check_poll(&check, now_ns));
    link.peers_silent = false;
    EXPECT_FALSE(sl_isolation_check_poll(&check, now_ns + WAIT_NS));
    link.peers_silent = true;
    EXPECT_FALSE(sl_isolation_check_poll(&check, now_ns + WAIT_NS))
        << "earlier replies must be ignored";
    EXPECT_TRUE(sl_isolation_check_poll(&check, now_ns + 2 * WAIT_NS));
}

TEST_F(IsolationCheck, SendsNoProbesWithoutEngine)
{
    check.engine = nullptr;
    EXPECT_FALSE(finds_others_down());
    EXPECT_TRUE(link.probed.empty());
}
} // namespace
