// SPDX-License-Identifier: BSD-3-Clause
// The claims of suspected and dead members, which can be outdated or conflict with each other.
#include <gtest/gtest.h>

#include <set>

#include "lib/gossip/member/member_state.h"
#include "tests/unit/puppet.h"

namespace
{

const uint64_t kFirst = sl_word(1000, 0, SL_ALIVE);
constexpr int kOldAddress = 50, kNewAddress = 51;

// Returns the last byte of the address that the node has for the member "m".
int stored_address(ClusterNode &node)
{
    const sl_view *view = sl_engine_view(node.engine);
    return sl_view_cold_record(view, sl_view_find(view, node.id_of("m"), nullptr))->v4_ip[3];
}

bool is_up(ClusterNode &node)
{
    return sl_engine_member_is_up(node.engine, node.id_of("m"));
}

// The parameter is the state word of a claim that the holder has missed.
class OutdatedClaim : public testing::TestWithParam<uint64_t>
{
  protected:
    OutdatedClaim()
    {
        peer.gossip(holder, {peer.alive("m", kFirst, kOldAddress)});
    }

    void suspect()
    {
        peer.gossip(holder, {peer.accusation("m", suspect_word, "peer")});
    }

    void relay_to(ClusterNode &node)
    {
        std::vector<uint8_t> record(SL_RECORD_ALIVE_BYTES_MAX);
        uint64_t id = holder.id_of("m");
        record.resize(sl_view_write_range(sl_engine_view(holder.engine), id, &id, 1, record.data(),
                                          SL_RECORD_ALIVE_BYTES_MAX));
        peer.sync(node, 0, {record});
    }

    Cluster cluster;
    ClusterNode &holder = cluster.start(1, {}), &other = cluster.start(2, {});
    Puppet peer{cluster, 9, "peer"};
    const uint64_t suspect_word = sl_word_with_status(GetParam(), SL_SUSPECT);
};

TEST_P(OutdatedClaim, MemberThatIsUpStaysUp)
{
    suspect();
    EXPECT_TRUE(is_up(holder));
    EXPECT_EQ(holder.count_events(SL_EVENT_MEMBER_DOWN, "m"), 0u);
}

TEST_P(OutdatedClaim, MemberComesUpOnlyWithMatchingClaim)
{
    peer.gossip(holder, {peer.left("m", sl_word_with_status(kFirst, SL_LEFT))});
    suspect();
    EXPECT_FALSE(is_up(holder));
    peer.sync(holder, 0, {peer.alive("m", GetParam(), kOldAddress)});
    EXPECT_TRUE(is_up(holder));
    EXPECT_EQ(holder.count_events(SL_EVENT_MEMBER_UP, "m"), 2u);
}

TEST_P(OutdatedClaim, MatchingClaimReplacesContentsAndKeepsPendingDeath)
{
    peer.gossip(holder, {peer.accusation("m", sl_word_with_status(GetParam(), SL_DEAD), "peer")});
    peer.sync(holder, 0, {peer.alive("m", GetParam(), kNewAddress)});
    EXPECT_EQ(stored_address(holder), kNewAddress);
    EXPECT_EQ(holder.word_of("m"), suspect_word);
    cluster.run(holder.config.suspicion_min_ns + kMs);
    EXPECT_EQ(holder.status_of("m"), SL_DEAD);
}

TEST_P(OutdatedClaim, RelayAddsSuspectThatIsDownUntilItRefutes)
{
    suspect();
    relay_to(other);
    EXPECT_EQ(other.word_of("m"), suspect_word);
    EXPECT_FALSE(is_up(other));
    peer.gossip(other, {peer.alive("m", sl_word_refute(suspect_word), kOldAddress)});
    EXPECT_TRUE(is_up(other));
}

TEST_P(OutdatedClaim, RelayDoesNotReplaceNewerContents)
{
    peer.gossip(other, {peer.alive("m", sl_word_refute(kFirst), kNewAddress)});
    suspect();
    relay_to(other);
    EXPECT_EQ(other.word_of("m"), suspect_word);
    EXPECT_EQ(stored_address(other), kNewAddress);
    EXPECT_TRUE(is_up(other));
}

INSTANTIATE_TEST_SUITE_P(Missed, OutdatedClaim,
                         testing::Values(sl_word(1001, 0, SL_ALIVE), sl_word(1000, 2, SL_ALIVE)),
                         [](const auto &test) { return test.index == 0 ? "Restart" : "Update"; });

constexpr int kNodes = 4;

// Gives node N a claim with address kOldAddress + N and then a DEAD, with the given refutation
// counts. Every rumor is lost. Returns the addresses that remain after anti-entropy.
std::set<int> reconcile(const std::vector<uint32_t> &claimed, const std::vector<uint32_t> &dead)
{
    Cluster cluster;
    form(cluster, kNodes);
    Puppet peer(cluster, 9, "peer");
    cluster.reachable = [](int, int) { return false; };
    for (auto &[number, node] : cluster.nodes) {
        const size_t i = (size_t)number - 1;
        sl_engine *e = node->engine;
        peer.gossip(*node,
                    {peer.alive("m", sl_word(1000, claimed[i], SL_ALIVE), kOldAddress + number)});
        sl_merge_state_word(e, sl_view_find(e->view, node->id_of("m"), nullptr),
                            sl_word(1000, dead[i], SL_DEAD), e->self_id, SL_RUMOR_NONE);
    }
    cluster.reachable = [](int, int) { return true; };
    cluster.run(90 * kS);
    EXPECT_TRUE(all_peers_see(cluster, "m", SL_DEAD));
    std::set<int> addresses;
    for (auto &[number, node] : cluster.nodes)
        addresses.insert(stored_address(*node));
    return addresses;
}

TEST(DeadMemberClaim, ConflictingContentsConverge)
{
    EXPECT_EQ(reconcile({0, 0, 0, 0}, {0, 0, 0, 0}).size(), 1u);
}

TEST(DeadMemberClaim, ContentsConvergeIfAllAreOutdated)
{
    EXPECT_EQ(reconcile({0, 0, 0, 0}, {1, 1, 1, 1}).size(), 1u);
}

TEST(DeadMemberClaim, CurrentClaimBeatsOutdatedOnes)
{
    EXPECT_EQ(reconcile({1, 0, 0, 0}, {1, 1, 1, 1}), std::set<int>{kOldAddress + 1});
    EXPECT_EQ(reconcile({0, 1, 0, 0}, {1, 1, 1, 1}), std::set<int>{kOldAddress + 2});
}

TEST(DeadMemberClaim, LatestIncarnationWins)
{
    EXPECT_EQ(reconcile({0, 1, 2, 0}, {0, 1, 2, 0}), std::set<int>{kOldAddress + 3});
}

} // namespace
