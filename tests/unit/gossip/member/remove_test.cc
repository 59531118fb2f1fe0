// SPDX-License-Identifier: BSD-3-Clause
// Operator removal of a member: its effect on dead and live members, and on nodes that receive the
// record.
#include <cerrno>

#include "lib/host/service.h"
#include "tests/unit/gossip/detect/probe_fixture.h"

namespace
{

int remove(ClusterNode &node, const std::string &name)
{
    int error = sl_engine_remove_member(node.engine, node.cluster.now(), name.data(),
                                        (uint32_t)name.size());
    node.step(nullptr);
    return error;
}

bool all_have_it_removed(Cluster &cluster, const std::string &name)
{
    bool all = true;
    for (auto &[number, node] : cluster.nodes)
        all &= node->is_removed(name);
    return all;
}

TEST(RemoveMember, ReachesAllNodesAndNamesIssuer)
{
    Cluster cluster;
    form(cluster, 4);
    cluster.kill(4);
    ASSERT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n4", SL_DEAD); }, 20 * kS));
    uint64_t dead = cluster.node(1).word_of("n4");
    ASSERT_EQ(remove(cluster.node(1), "n4"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_have_it_removed(cluster, "n4"); },
                                  cluster.node(1).config.dissemination_ns));
    for (int number : {1, 2, 3}) {
        ClusterNode &node = cluster.node(number);
        EXPECT_EQ(node.word_of("n4"), sl_word_with_status(dead, SL_LEFT));
        ASSERT_EQ(node.count_events(SL_EVENT_MEMBER_REMOVED, "n4"), 1u);
        EXPECT_EQ(node.count_events(SL_EVENT_MEMBER_LEFT), 0u);
        EXPECT_EQ(sl_view_summary(sl_engine_view(node.engine))->removed_count, 1u);
        EXPECT_EQ(node.stats().removals_issued, number == 1 ? 1u : 0u);
        EXPECT_EQ(node.stats().removals_received, number == 1 ? 0u : 1u);
        for (const SeenEvent &event : node.events)
            if (event.type == SL_EVENT_MEMBER_REMOVED) {
                EXPECT_EQ(event.accuser, "n1");
            }
    }
}

/* Such a member is never declared dead, so it could block key rotation for up to a day. */
TEST(RemoveMember, MemberInMaintenanceIsRemovedOnlyIfStopped)
{
    const sl_service_command maintenance = {3600 * kS, SL_SERVICE_MAINTENANCE, 0};
    Cluster cluster;
    form(cluster, 4);
    ASSERT_EQ(0, sl_service_announce(cluster.node(4).engine, cluster.now(), &maintenance,
                                     sizeof(maintenance)));
    cluster.run(2 * kS);
    ASSERT_EQ(remove(cluster.node(1), "n4"), 0);
    cluster.run(5 * kS);
    EXPECT_TRUE(all_peers_see(cluster, "n4", SL_ALIVE));
    cluster.kill(4);
    ASSERT_EQ(remove(cluster.node(1), "n4"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_have_it_removed(cluster, "n4"); }, 2 * kS));
}

TEST(RemoveMember, RejectsSelfUnknownAndLiveMembersWithDistinctErrors)
{
    Cluster cluster;
    form(cluster, 3);
    ClusterNode &node = cluster.node(1);
    EXPECT_EQ(remove(node, "n1"), -EINVAL);
    EXPECT_EQ(remove(node, "n9"), -ENOENT);
    EXPECT_EQ(remove(node, ""), -ENOENT);
    EXPECT_EQ(remove(node, "n2"), -EBUSY);
    cluster.kill(2);
    ASSERT_TRUE(cluster.run_until([&] { return node.status_of("n2") == SL_SUSPECT; }, 20 * kS));
    EXPECT_EQ(remove(node, "n2"), -EBUSY);
    EXPECT_EQ(node.stats().removals_issued, 0u);
    ASSERT_TRUE(cluster.run_until([&] { return node.status_of("n2") == SL_DEAD; }, 20 * kS));
    ASSERT_EQ(sl_engine_leave(node.engine, cluster.now()), 0);
    EXPECT_EQ(remove(node, "n2"), -ESHUTDOWN);
    EXPECT_EQ(node.status_of("n2"), SL_DEAD);
}

TEST(RemoveMember, OverridesLeftStatus)
{
    Cluster cluster;
    form(cluster, 3);
    ASSERT_EQ(sl_engine_leave(cluster.node(3).engine, cluster.now()), 0);
    cluster.node(3).step(nullptr);
    ASSERT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n3", SL_LEFT); }, 5 * kS));
    cluster.run(kS);
    cluster.kill(3);
    EXPECT_FALSE(cluster.node(1).is_removed("n3"));
    uint64_t left = cluster.node(1).word_of("n3");
    ASSERT_EQ(remove(cluster.node(1), "n3"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_have_it_removed(cluster, "n3"); }, 5 * kS));
    EXPECT_EQ(cluster.node(2).word_of("n3"), left);
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_MEMBER_REMOVED, "n3"), 1u);
}

TEST(RemoveMember, IsIdempotent)
{
    Cluster cluster;
    form(cluster, 5);
    cluster.kill(5);
    ASSERT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n5", SL_DEAD); }, 20 * kS));
    EXPECT_EQ(remove(cluster.node(1), "n5"), 0);
    EXPECT_EQ(remove(cluster.node(2), "n5"), 0);
    EXPECT_EQ(remove(cluster.node(2), "n5"), 0);
    cluster.run(5 * kS);
    for (int number : {1, 2, 3, 4}) {
        EXPECT_TRUE(cluster.node(number).is_removed("n5"));
        EXPECT_EQ(cluster.node(number).count_events(SL_EVENT_MEMBER_REMOVED, "n5"), 1u);
    }
}

TEST(RemoveMember, RemovedMemberGetsNoReconnectsAndIsForgottenAfterRetention)
{
    Cluster cluster;
    cluster.configure = [](sl_config &c) {
        c.left_retention_ns = 400 * kS;
        c.reconnect_interval_ns = 500 * kMs;
    };
    form(cluster, 3);
    cluster.kill(3);
    ASSERT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n3", SL_DEAD); }, 20 * kS));
    ASSERT_EQ(remove(cluster.node(1), "n3"), 0);
    ASSERT_TRUE(cluster.run_until([&] { return all_have_it_removed(cluster, "n3"); }, 5 * kS));
    cluster.run(kS); // reconnects in flight
    size_t reconnects = 0;
    cluster.tap = [&](const ClusterPacket &packet) {
        reconnects += packet.to.ip[15] == cluster.address_of(3).ip[15];
    };
    cluster.run(390 * kS);
    EXPECT_EQ(reconnects, 0u);
    EXPECT_TRUE(all_have_it_removed(cluster, "n3"));
    cluster.run(20 * kS);
    EXPECT_EQ(cluster.node(1).word_of("n3"), 0u);
    EXPECT_EQ(sl_view_summary(sl_engine_view(cluster.node(1).engine))->removed_count, 0u);
}

TEST(RemoveMember, RemovedMemberCanRejoin)
{
    Cluster cluster;
    form(cluster, 3);
    cluster.kill(3);
    ASSERT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n3", SL_DEAD); }, 20 * kS));
    ASSERT_EQ(remove(cluster.node(1), "n3"), 0);
    ASSERT_TRUE(cluster.run_until([&] { return all_have_it_removed(cluster, "n3"); }, 5 * kS));
    cluster.wall_s += 60;
    cluster.start(3, {1});
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 10 * kS));
    EXPECT_FALSE(cluster.node(1).is_removed("n3"));
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_MEMBER_ALIVE, "n3"), 2u);
    ASSERT_EQ(sl_engine_leave(cluster.node(3).engine, cluster.now()), 0);
    cluster.node(3).step(nullptr);
    ASSERT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n3", SL_LEFT); }, 5 * kS));
    EXPECT_FALSE(cluster.node(1).is_removed("n3"))
        << "the removal applied to the earlier generation";
}

// During a partition, an operator removes a member that appears dead but is on the other side.
TEST(RemoveMember, RemovalAcrossPartitionDoesNotDropLiveMember)
{
    Cluster cluster;
    form(cluster, 6);
    bool partitioned = true;
    cluster.reachable = [&](int from, int to) { return !partitioned || (from <= 3) == (to <= 3); };
    auto a_has_b_dead = [&] {
        bool dead = true;
        for (int a : {1, 2, 3})
            for (int b : {4, 5, 6})
                dead &= cluster.node(a).status_of("n" + std::to_string(b)) == SL_DEAD;
        return dead;
    };
    ASSERT_TRUE(cluster.run_until(a_has_b_dead, 60 * kS));
    ASSERT_EQ(remove(cluster.node(1), "n5"), 0);
    ASSERT_EQ(remove(cluster.node(2), "n6"), 0);
    cluster.run(5 * kS);
    ASSERT_TRUE(cluster.node(3).is_removed("n5"));
    partitioned = false;
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 60 * kS));
    for (int b : {4, 5, 6})
        for (const char *victim : {"n5", "n6"})
            for (sl_event_type type :
                 {SL_EVENT_MEMBER_DEAD, SL_EVENT_MEMBER_LEFT, SL_EVENT_MEMBER_REMOVED})
                EXPECT_EQ(cluster.node(b).count_events(type, victim), 0u) << b << victim << type;
}

class ReceivedRemoval : public ProbeFixture
{
  protected:
    void SetUp() override
    {
        m.acks = true;
        Start();
    }

    std::vector<uint8_t> Removal(uint32_t refutations = 0)
    {
        return m.accusation("m", sl_word(1000, refutations, SL_LEFT), "h1");
    }

    void Gossip(Puppet &sender, const std::vector<uint8_t> &record)
    {
        sender.gossip(node(), {record});
    }
};

TEST_F(ReceivedRemoval, LiveMemberIsSuspectedAndPingedImmediately)
{
    Gossip(helpers[0], Removal());
    EXPECT_TRUE(Suspected());
    node().step(nullptr);
    cluster.run(kMs);
    ASSERT_NE(FirstPingNumber(), 0u);
    Gossip(m, m.alive("m", sl_word(1000, 1, SL_ALIVE), 50));
    cluster.run(60 * kS);
    EXPECT_EQ(node().status_of("m"), SL_ALIVE);
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_REMOVED), 0u);
}

// No probe fails, so the member must stay live no matter how many operators remove it.
TEST_F(ReceivedRemoval, ResponsiveMemberIsNeverRemoved)
{
    for (Puppet &h : helpers)
        Gossip(h, m.accusation("m", sl_word(1000, 0, SL_LEFT), h.name));
    cluster.run(120 * kS);
    EXPECT_TRUE(Suspected());
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_DEAD), 0u);
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_REMOVED), 0u);
}

TEST_F(ReceivedRemoval, UnresponsiveMemberIsRemoved)
{
    m.acks = false;
    Gossip(helpers[0], Removal());
    EXPECT_TRUE(cluster.run_until([&] { return node().is_removed("m"); }, 60 * kS));
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_REMOVED, "m"), 1u);
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_DEAD, "m"), 0u);
}

TEST_F(ReceivedRemoval, DeathCompletesPendingRemoval)
{
    Gossip(helpers[0], Removal());
    Gossip(helpers[1], m.accusation("m", sl_word(1000, 0, SL_DEAD), "h2"));
    cluster.run(node().config.suspicion_min_ns + kMs);
    EXPECT_TRUE(node().is_removed("m"));
}

TEST_F(ReceivedRemoval, LeaveCompletesPendingRemoval)
{
    Gossip(helpers[0], Removal());
    Gossip(m, m.left("m", sl_word(1000, 0, SL_LEFT)));
    EXPECT_TRUE(node().is_removed("m"));
}

TEST_F(ReceivedRemoval, RefutationCancelsPendingRemoval)
{
    Gossip(helpers[0], Removal());
    Gossip(m, m.alive("m", sl_word(1000, 1, SL_ALIVE), 50));
    Gossip(m, m.left("m", sl_word(1000, 1, SL_LEFT)));
    EXPECT_EQ(node().status_of("m"), SL_LEFT);
    EXPECT_FALSE(node().is_removed("m"));
}

TEST_F(ReceivedRemoval, DeadOrLeftMemberIsRemovedImmediately)
{
    for (sl_status status : {SL_DEAD, SL_LEFT}) {
        uint32_t refutations = status == SL_DEAD ? 2 : 3;
        uint64_t word = sl_word(1000, refutations, status);
        Gossip(helpers[0], m.alive("m", sl_word(1000, refutations, SL_ALIVE), 50));
        if (status == SL_LEFT) {
            Gossip(m, m.left("m", word));
        } else {
            Gossip(helpers[0], m.accusation("m", word, "h1"));
            cluster.run(node().config.suspicion_min_ns + kMs);
        }
        ASSERT_EQ(node().status_of("m"), status);
        Gossip(helpers[0], Removal(refutations));
        EXPECT_TRUE(node().is_removed("m"));
    }
}

// A removal learned by sync only triggers a probe. The member is suspected if that fails.
TEST_F(ReceivedRemoval, RemovalFromSyncDoesNotSuspectResponsiveMember)
{
    auto sync = [&] {
        std::vector<uint8_t> memory(sl_input_bytes(SL_FRAME_BYTES)), record = Removal();
        sl_input *input = (sl_input *)memory.data();
        input->header.type = SL_FRAME_SYNC;
        input->header.sender_id = m.id_of("h1");
        input->from = helpers[0].endpoint;
        memcpy(input->records, record.data(), record.size());
        input->records_bytes = (uint16_t)record.size();
        input->record_count = 1;
        node().step(input);
    };
    sync();
    cluster.run(5 * kS);
    EXPECT_EQ(node().status_of("m"), SL_ALIVE);
    m.acks = false;
    sync();
    EXPECT_TRUE(cluster.run_until([&] { return node().is_removed("m"); }, 60 * kS));
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_DEAD, "m"), 0u);
}

// A LEFT record is accepted from any sender, so a live member must be able to refute a forged one.
TEST(ForgedLeave, IsRefutedAtAnyIncarnation)
{
    for (bool greatest : {false, true}) {
        Cluster cluster;
        form(cluster, 4);
        Puppet adversary(cluster, 60, "liar");
        uint64_t max_word = sl_word_max_acceptable(cluster.wall_s) - sl_word(120, 0, SL_ALIVE);
        uint64_t word = greatest ? max_word : cluster.node(4).word();
        word = sl_word_with_status(word, SL_LEFT);
        for (int number : {1, 2, 3})
            adversary.gossip(cluster.node(number), {adversary.left("n4", word)});
        EXPECT_EQ(cluster.node(1).status_of("n4"), SL_LEFT);
        EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 5 * kS));
        EXPECT_GT(cluster.node(4).word(), word);
    }
}

TEST(ForgedLeave, IrrefutableIncarnationIsRejected)
{
    EXPECT_FALSE(sl_word_is_acceptable(sl_word(SL_GENERATION_MAX, SL_REFUTATION_MAX, SL_LEFT)));
}

} // namespace
