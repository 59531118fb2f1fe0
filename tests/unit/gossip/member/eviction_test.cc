// SPDX-License-Identifier: BSD-3-Clause
// A full table: members that are gone are evicted for live ones.
#include "tests/unit/puppet.h"

namespace
{

class Eviction : public ::testing::Test
{
  protected:
    Eviction()
    {
        cluster.configure = [](sl_config &c) { c.max_members = 8; };
        node = &cluster.start(1, {});
    }

    static std::string name_of(int i)
    {
        return "m" + std::to_string(i);
    }

    // Sends the member's own claim once.
    void claim(int i)
    {
        if (i == 1)
            listener.introduce(*node);
        else
            Puppet(cluster, 100 + i, name_of(i)).introduce(*node);
    }

    void gossip_departure(int i, sl_status status)
    {
        uint64_t word = sl_word_with_status(puppet.word, status);
        puppet.gossip(*node, {status == SL_LEFT ? puppet.left(name_of(i), word)
                                                : puppet.accusation(name_of(i), word, "m1")});
    }

    // Adds seven members, without giving probes time to find the unresponsive ones.
    void fill()
    {
        for (int i = 1; i <= 7; i++)
            claim(i);
    }

    bool is_known(int i)
    {
        return node->word_of(name_of(i)) != 0;
    }

    // Repeats the claim until the member is admitted. Returns false on timeout.
    bool join_until_admitted(int i)
    {
        return cluster.run_until(
            [&] {
                claim(i);
                return is_known(i);
            },
            60 * kS);
    }

    Cluster cluster;
    ClusterNode *node;
    Puppet puppet{cluster, 9, "puppet"};
    Puppet listener{cluster, 101, name_of(1)}; // if it answers, it receives the node's rumors
};

TEST_F(Eviction, MemberThatLeftEarliestIsEvictedFirst)
{
    listener.acks = listener.nacks = true;
    fill();
    gossip_departure(3, SL_LEFT);
    cluster.run(2 * kS);
    gossip_departure(5, SL_LEFT);
    cluster.run(kS / 2);
    ASSERT_TRUE(join_until_admitted(8));
    EXPECT_FALSE(is_known(3));
    EXPECT_TRUE(is_known(5));
}

TEST_F(Eviction, EvictsOneMemberPerJoiner)
{
    listener.acks = listener.nacks = true;
    for (int i = 1; i <= 6; i++)
        claim(i);
    puppet.gossip(*node, {puppet.alive(name_of(7), puppet.word, 107)});
    ASSERT_TRUE(is_known(7));
    ASSERT_TRUE(join_until_admitted(8));
    EXPECT_FALSE(is_known(7)) << "the member was only provisional";
    gossip_departure(3, SL_LEFT);
    cluster.run(kS); // let the rumor finish
    ASSERT_TRUE(join_until_admitted(9));
    EXPECT_FALSE(is_known(3));
    EXPECT_EQ(node->count_events(SL_EVENT_MEMBER_DEAD), 0u) << "there was no other";
}

TEST_F(Eviction, DeadMemberIsEvictedIfNoMemberHasLeft)
{
    puppet.acks = puppet.nacks = true; // one member answers and receives the others' deaths
    puppet.introduce(*node);
    for (int i = 1; i <= 6; i++)
        claim(i);
    ASSERT_TRUE(cluster.run_until([&] { return node->live_count() == 2; }, 300 * kS));
    ASSERT_TRUE(join_until_admitted(8));
    EXPECT_EQ(node->count_events(SL_EVENT_MEMBER_REAPED), 1u);
    EXPECT_NE(node->word_of("puppet"), 0u);
}

TEST_F(Eviction, LiveMembersAreKeptAndLimitIsReported)
{
    fill();
    claim(8);
    EXPECT_FALSE(is_known(8));
    EXPECT_EQ(node->count_events(SL_EVENT_MEMBER_LIMIT), 1u);
    for (int i = 1; i <= 7; i++)
        EXPECT_TRUE(is_known(i));
}

} // namespace
