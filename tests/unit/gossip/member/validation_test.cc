// SPDX-License-Identifier: BSD-3-Clause
// A member is validated once it has answered this node from its address.
#include "tests/unit/puppet.h"

namespace
{

class Validation : public ::testing::Test
{
  protected:
    Validation() : node(cluster.start(1, {})), puppet(cluster, 9, "puppet")
    {
    }

    bool is_validated(const std::string &name = "puppet")
    {
        const sl_view *view = sl_engine_view(node.engine);
        uint32_t slot = sl_view_find(view, node.id_of(name), nullptr);
        return slot != SL_SLOT_NONE && sl_view_is_validated(view, slot);
    }

    uint64_t unsolicited_drops() const
    {
        return sl_engine_counters(node.engine)->drops[SL_DROP_UNSOLICITED];
    }

    Cluster cluster;
    ClusterNode &node;
    Puppet puppet;
};

TEST_F(Validation, GossipDoesNotValidateAddress)
{
    puppet.introduce(node);
    cluster.run(2 * kS);
    EXPECT_NE(node.word_of("puppet"), 0u);
    EXPECT_FALSE(is_validated());
}

TEST_F(Validation, AckValidatesAddressUntilItChanges)
{
    puppet.acks = true;
    puppet.introduce(node);
    ASSERT_TRUE(cluster.run_until([&] { return is_validated(); }, 2 * kS));
    puppet.gossip(node, {puppet.alive("puppet", puppet.word + 4, 9, "north")});
    EXPECT_TRUE(is_validated()) << "another zone at the same address";
    puppet.gossip(node, {puppet.alive("puppet", puppet.word + 8, 8)});
    EXPECT_FALSE(is_validated());
}

TEST_F(Validation, UnsolicitedReplyDoesNotValidateAddress)
{
    puppet.introduce(node);
    for (uint32_t i = 0; i < 100; i++)
        puppet.probe_frame(node, SL_FRAME_ACK, i,
                           {puppet.id_of("puppet"), node.id_of("n1"), puppet.word});
    EXPECT_FALSE(is_validated());
    EXPECT_EQ(unsolicited_drops(), 100u);
    puppet.probe_frame(node, SL_FRAME_NACK, 1, {puppet.id_of("puppet"), node.id_of("n1"), 0});
    EXPECT_EQ(unsolicited_drops(), 101u);
}

// A PING that accuses the node, or comes from a dead member, normally triggers more than an ACK.
TEST_F(Validation, NoAmplificationToUnvalidatedAddress)
{
    puppet.introduce(node);
    puppet.gossip(node,
                  {puppet.accusation("puppet", sl_word_with_status(puppet.word, SL_DEAD), "x")});
    cluster.run(100 * kS); // let the death take effect
    puppet.received.clear();
    uint64_t before = node.sent_bytes;
    puppet.probe_frame(
        node, SL_FRAME_PING, 7,
        {node.id_of("n1"), puppet.id_of("puppet"), sl_word_with_status(node.word(), SL_SUSPECT)});
    cluster.run(10 * kMs);
    EXPECT_LE(node.sent_bytes - before, (uint64_t)SL_HEADER_BYTES + SL_PROBE_BODY_BYTES)
        << "a PING of its own at most";
}

TEST(AddressChange, IsAnnouncedOnceMemberRecordsAreAvailable)
{
    Cluster cluster;
    form(cluster, 2);
    ClusterNode &n2 = cluster.node(2);
    sl_engine_addresses addresses = {};
    addresses.v4 = n2.config.v4;
    // No grace period ends in this loop, so the replaced records exhaust the pool.
    int error = 0;
    while (error == 0 && ++addresses.v4.port != 0)
        error = sl_engine_set_addresses(n2.engine, cluster.now(), &addresses, sizeof(addresses));
    ASSERT_EQ(error, -ENOBUFS);
    cluster.run(2 * kS);
    const sl_view *view = sl_engine_view(cluster.node(1).engine);
    EXPECT_EQ(sl_view_cold_record(view, sl_view_find(view, n2.id_of("n2"), nullptr))->v4_port,
              addresses.v4.port);
}

} // namespace
