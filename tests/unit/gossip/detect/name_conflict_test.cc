// SPDX-License-Identifier: BSD-3-Clause
// Resolution of conflicts between two nodes with the same name, including forged conflicts.
#include "tests/unit/puppet.h"

namespace
{

// Answers PINGs for another node's name, as if it had started in 1970.
class Impostor
{
  public:
    Impostor(Cluster &cluster, int number, const std::string &victim)
        : puppet_(cluster, number, victim)
    {
        puppet_.word = sl_word(1, 0, SL_ALIVE);
    }

    void claim(ClusterNode &node, uint64_t generation = 2000000)
    {
        puppet_.gossip(
            node, {puppet_.alive(puppet_.name, sl_word(generation, 0, SL_ALIVE), puppet_.number)});
    }

    void set_responsive(bool yes)
    {
        puppet_.acks = yes;
    }

    size_t probes_received() const
    {
        return puppet_.received.size();
    }

  private:
    Puppet puppet_;
};

TEST(NameConflict, NodeKeepsNameIfDuplicateRepliesOnlyOnce)
{
    Cluster cluster;
    form(cluster, 3);
    Impostor impostor(cluster, 9, "n2");
    impostor.set_responsive(true);
    impostor.claim(cluster.node(2));
    cluster.run(1 * kS);
    impostor.set_responsive(false);
    cluster.run(30 * kS);
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_NAME_IN_USE), 0u);
    EXPECT_EQ(cluster.node(2).stats().phase, (uint64_t)SL_PHASE_MEMBER);
}

TEST(NameConflict, NodeGivesUpNameAfterDuplicateRepliesToFiveProbes)
{
    Cluster cluster;
    form(cluster, 3);
    Impostor impostor(cluster, 9, "n2");
    impostor.set_responsive(true);
    impostor.claim(cluster.node(2));
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.node(2).count_events(SL_EVENT_NAME_IN_USE) == 1; }, 10 * kS));
    EXPECT_EQ(impostor.probes_received(), 5u);
}

// Further claims from an unresponsive address are refuted without a probe, but only for that
// address and for a limited time.
TEST(NameConflict, SilentImpostorIsProbedAgainOnlyAfterTimeoutOrAtNewAddress)
{
    for (bool elsewhere : {true, false}) {
        Cluster cluster;
        form(cluster, 3);
        ClusterNode &node = cluster.node(2);
        uint64_t word = node.word();
        Impostor silent(cluster, 9, "n2");
        silent.claim(node);
        ASSERT_TRUE(cluster.run_until([&] { return node.word() > word; }, 10 * kS));
        silent.claim(node, 2000100);
        EXPECT_GT(node.word(), sl_word(2000100, 0, SL_ALIVE)) << "at once";
        if (!elsewhere)
            cluster.run(node.config.join_retry_max_ns);
        Impostor other(cluster, elsewhere ? 8 : 9, "n2");
        other.claim(node);
        cluster.run(100 * kMs);
        EXPECT_EQ(other.probes_received(), 1u) << (elsewhere ? "elsewhere" : "later");
    }
}

// The first reply reveals the conflict, seconds before the joiner yields.
TEST(NameConflict, JoinerReportsConflictImmediately)
{
    Cluster cluster;
    form(cluster, 3);
    cluster.start(9, {1}, "n2");
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.node(9).count_events(SL_EVENT_NAME_CONFLICT) == 1; }, 500 * kMs));
    ASSERT_TRUE(cluster.run_until(
        [&] { return cluster.node(9).count_events(SL_EVENT_NAME_IN_USE) == 1; }, 10 * kS));
    EXPECT_EQ(cluster.node(9).count_events(SL_EVENT_NAME_CONFLICT), 1u);
}

// The original node is isolated until it is declared dead. By the time it returns, a replacement
// runs at another address.
TEST(NameConflict, NodeDeclaredDeadGivesUpNameToReplacement)
{
    for (bool paused : {false, true}) {
        SCOPED_TRACE(paused ? "stood still" : "was cut off");
        Cluster cluster;
        form(cluster, 4);
        bool partitioned = !paused;
        cluster.reachable = [&](int a, int b) { return !partitioned || (a == 2) == (b == 2); };
        if (paused)
            cluster.pause(2);
        ASSERT_TRUE(cluster.run_until(
            [&] {
                for (int viewer : {1, 3, 4})
                    if (cluster.node(viewer).status_of("n2") != SL_DEAD)
                        return false;
                return true;
            },
            30 * kS));
        cluster.wall_s += 20;
        cluster.start(9, {1}, "n2");
        cluster.run(10 * kS);
        partitioned = false;
        if (paused)
            cluster.resume(2);
        EXPECT_TRUE(cluster.run_until(
            [&] { return cluster.node(2).count_events(SL_EVENT_NAME_IN_USE) == 1; }, 60 * kS));
        cluster.kill(2);
        cluster.run(10 * kS);
        EXPECT_EQ(cluster.node(9).count_events(SL_EVENT_NAME_IN_USE), 0u);
        EXPECT_TRUE(cluster.converged());
    }
}

// A cloned appliance has the same name and address, so each node refutes the other's claim with a
// higher incarnation.
TEST(NameConflict, NodeStopsRefutingCloneWithSameNameAndAddress)
{
    Cluster cluster;
    form(cluster, 3);
    ClusterNode &node = cluster.node(2);
    Puppet twin(cluster, 9, "twin");
    auto later = [&](sl_status status) {
        return sl_word(sl_word_generation(node.word()) + 5, 0, status);
    };
    uint64_t first = node.word();
    uint32_t raised = 0;
    for (int i = 0; i < 20; i++) {
        uint64_t before = node.word();
        twin.gossip(node, {twin.alive("n2", later(SL_ALIVE), 2)});
        raised += node.word() != before;
        cluster.run(kS / 10);
    }
    EXPECT_EQ(raised, 2u);
    EXPECT_GT(node.word(), first);
    EXPECT_EQ(node.count_events(SL_EVENT_NAME_CONFLICT), 1u);
    uint64_t accused = later(SL_DEAD);
    twin.gossip(node, {twin.accusation("n2", accused, "n1")});
    EXPECT_GT(node.word(), accused) << "an accusation is answered all the same";
    EXPECT_EQ(node.stats().phase, (uint64_t)SL_PHASE_MEMBER);
}

TEST(NameConflict, OccasionalAliveRecordsWithOwnAddressAreRefutedWithoutConflict)
{
    Cluster cluster;
    form(cluster, 3);
    ClusterNode &node = cluster.node(2);
    Puppet earlier(cluster, 9, "earlier");
    uint32_t raised = 0;
    for (int i = 0; i < 6; i++) {
        uint64_t before = node.word();
        uint64_t later = sl_word(sl_word_generation(before) + 5, 0, SL_ALIVE);
        earlier.gossip(node, {earlier.alive("n2", later, 2)});
        raised += node.word() != before;
        cluster.run(61 * kS);
    }
    EXPECT_EQ(raised, 6u);
    EXPECT_EQ(node.count_events(SL_EVENT_NAME_CONFLICT), 0u);
}

// A replacement starts while the original node with that name is still running.
TEST(NameConflict, JoinerWaitsUntilNameIsFree)
{
    for (bool crashes : {false, true}) {
        SCOPED_TRACE(crashes ? "it crashes" : "it leaves");
        Cluster cluster;
        form(cluster, 4);
        cluster.wall_s += 50;
        ClusterNode &next = cluster.start(9, {1}, "n2");
        cluster.run(60 * kS);
        EXPECT_EQ(next.count_events(SL_EVENT_NAME_IN_USE), 1u);
        EXPECT_EQ(next.count_events(SL_EVENT_SELF_JOINED), 0u);
        EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_UPDATED, "n2"), 0u);
        if (!crashes) {
            ASSERT_EQ(sl_engine_leave(cluster.node(2).engine, cluster.now()), 0);
            cluster.run(2 * kS);
        }
        cluster.kill(2);
        EXPECT_TRUE(cluster.run_until([&] { return next.count_events(SL_EVENT_SELF_JOINED) == 1; },
                                      15 * kS));
        EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 15 * kS));
    }
}

// An impostor claims a member's name, with an earlier start time, and later stops responding.
TEST(NameConflict, MemberReclaimsNameFromUnresponsiveImpostor)
{
    for (int member : {1, 2}) { // the first has no seeds
        SCOPED_TRACE(member);
        Cluster cluster;
        form(cluster, 3);
        ClusterNode &node = cluster.node(member);
        Impostor impostor(cluster, 9, "n" + std::to_string(member));
        impostor.set_responsive(true);
        impostor.claim(node);
        ASSERT_TRUE(cluster.run_until([&] { return node.count_events(SL_EVENT_NAME_IN_USE) == 1; },
                                      10 * kS));
        EXPECT_EQ(node.stats().phase, (uint64_t)SL_PHASE_JOINING);
        cluster.run(20 * kS);
        EXPECT_EQ(node.stats().phase, (uint64_t)SL_PHASE_JOINING) << "it still answers";
        impostor.set_responsive(false);
        EXPECT_TRUE(cluster.run_until(
            [&] { return node.stats().phase == (uint64_t)SL_PHASE_MEMBER; }, 15 * kS));
        EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 15 * kS));
    }
}

TEST(NameConflict, ReloadOfEmptySeedListDoesNotReclaimName)
{
    Cluster cluster;
    form(cluster, 3);
    ClusterNode &node = cluster.node(1);
    Impostor impostor(cluster, 9, "n1");
    impostor.set_responsive(true);
    impostor.claim(node);
    ASSERT_TRUE(
        cluster.run_until([&] { return node.count_events(SL_EVENT_NAME_IN_USE) == 1; }, 10 * kS));
    ASSERT_EQ(sl_engine_join(node.engine, cluster.now(), nullptr, 0), 0);
    EXPECT_EQ(node.stats().phase, (uint64_t)SL_PHASE_JOINING);
}

TEST(NameConflict, ClaimWithOwnIdButDifferentNameIsRejected)
{
    Cluster cluster;
    form(cluster, 2);
    ClusterNode &node = cluster.node(2);
    Puppet stranger(cluster, 9, "stranger");
    std::vector<uint8_t> claim = stranger.alive("n2", sl_word(3000000, 0, SL_ALIVE), 9);
    claim.back() = 'x'; // last character of the name
    uint64_t word = node.word();
    stranger.gossip(node, {claim});
    cluster.run(5 * kS);
    EXPECT_EQ(node.word(), word);
    EXPECT_EQ(sl_engine_counters(node.engine)->drops[SL_DROP_WIRE_FIELD], 1u);
}

// Generations count seconds, so both runs have the same one. All view hashes match, so only the
// restarted node can announce its new identity.
TEST(NameConflict, RestartInSameSecondPropagatesNewIdentity)
{
    for (bool moves : {false, true}) {
        SCOPED_TRACE(moves ? "other address" : "other zone");
        Cluster cluster;
        form(cluster, 3);
        cluster.wall_s += 100;
        cluster.start(4, {1}, "twice");
        ASSERT_TRUE(
            cluster.run_until([&] { return all_peers_see(cluster, "twice", SL_ALIVE); }, 5 * kS));
        cluster.kill(4);
        cluster.configure = [](sl_config &config) { strcpy(config.zone, "new"); };
        ClusterNode &now = cluster.start(moves ? 5 : 4, {1}, "twice");
        ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 10 * kS));
        cluster.run(2 * kS);
        for (int viewer : {1, 2, 3}) {
            const sl_view *view = sl_engine_view(cluster.node(viewer).engine);
            const sl_cold *cold =
                sl_view_cold_record(view, sl_view_find(view, now.id_of("twice"), nullptr));
            EXPECT_EQ(sl_cold_identity(cold).zone_bytes, strlen("new"));
            EXPECT_EQ(sl_cold_identity(cold).v4.ip[15], now.number);
            EXPECT_EQ(cluster.node(viewer).count_events(SL_EVENT_MEMBER_DEAD, "twice"), 0u);
        }
    }
}

} // namespace
