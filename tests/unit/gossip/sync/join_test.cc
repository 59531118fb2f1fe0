// SPDX-License-Identifier: BSD-3-Clause
// Joining and seed selection. Thousands of nodes may start at once with the same few seeds.
#include <set>

#include "lib/engine/preload.h"
#include "lib/host/service.h"
#include "lib/wire/frame.h"
#include "tests/unit/cluster.h"
#include "tests/unit/single_engine.h"

extern "C" {
#include "lib/engine/engine_state.h"
#include "lib/gossip/sync/sync_private.h"
}

namespace
{

TEST(Join, SeedsAreTriedSequentiallyThenInParallel)
{
    Cluster cluster;
    std::vector<std::set<int>> tries; // seeds contacted in each attempt
    uint64_t last_ns = UINT64_MAX;
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.bytes[SL_HEADER_TYPE_AT] != SL_FRAME_SYNC_REQUEST)
            return;
        if (cluster.now() != last_ns)
            tries.emplace_back();
        last_ns = cluster.now();
        tries.back().insert(p.to.ip[15]);
    };
    cluster.start(9, {1, 2, 3}); // none of the seeds is running
    cluster.run(5 * kS);
    ASSERT_GE(tries.size(), 4u);
    std::set<int> first_three;
    for (int i = 0; i < 3; i++) {
        EXPECT_EQ(tries[i].size(), 1u);
        first_three.insert(tries[i].begin(), tries[i].end());
    }
    EXPECT_EQ(first_three.size(), 3u);
    EXPECT_EQ(tries[3].size(), 3u);
}

TEST(Join, DeadSeedsDoNotDelayQueryOfSavedMember)
{
    Cluster cluster;
    form(cluster, 2);
    cluster.former = [](int) { return std::vector<int>{2}; };
    const sl_engine *joiner = cluster.start(9, {5, 6, 7}).engine;
    EXPECT_TRUE(cluster.run_until([&] { return sl_join_owns_name(joiner->join_state); },
                                  joiner->config.join_retry_min_ns / 2));
}

/* For example, a rack without power or a stale seed list. */
TEST(Join, CompletesWithinThreeSecondsWithMostSeedsDead)
{
    std::vector<int> seeds;
    for (int seed = 1; seed <= 32; seed++)
        seeds.push_back(seed);
    for (uint64_t seed = 1; seed <= 10; seed++) {
        Cluster cluster("lan", seed);
        form(cluster, 8); /* seeds 9 to 32 are dead */
        sl_engine *joiner = cluster.start(99, seeds).engine;
        EXPECT_TRUE(cluster.run_until([&] { return joiner->phase == SL_PHASE_MEMBER; }, 3 * kS))
            << seed;
    }
}

/* Adds `count` members with status LEFT to node 1's view. */
void add_left_members(Cluster &cluster, int count)
{
    ClusterNode &node = cluster.node(1);
    for (int i = 0; i < count; i++) {
        const std::string name = "gone-" + std::to_string(i);
        sl_identity identity{};
        identity.v4 = Cluster::address_of(200);
        identity.name = name.data();
        identity.name_bytes = (uint8_t)name.size();
        identity.zone = "";
        const sl_preload_member member = {node.id_of(name), sl_word(1000, 0, SL_ALIVE), &identity};
        ASSERT_EQ(sl_engine_preload(node.engine, &member, 1), 0);
        sl_merge_state_word(node.engine, sl_view_find(node.engine->view, member.id, nullptr),
                            sl_word_with_status(member.word, SL_LEFT), 0, SL_RUMOR);
    }
}

TEST(Join, SucceedsThroughSeedWithThousandsOfLeftMembers)
{
    Cluster cluster;
    cluster.configure = [](sl_config &c) { c.max_members = 16384; };
    cluster.start(1, {});
    add_left_members(cluster, 10000);
    sl_engine *joiner = cluster.start(2, {1}).engine;
    EXPECT_TRUE(cluster.run_until([&] { return joiner->phase == SL_PHASE_MEMBER; }, 3 * kS));
    EXPECT_EQ(cluster.node(2).live_count(), 2u);
}

TEST(Join, SeedWithFullTableEvictsLeftMember)
{
    Cluster cluster;
    cluster.configure = [](sl_config &c) { c.max_members = 32; };
    cluster.start(1, {});
    add_left_members(cluster, 31);
    cluster.start(2, {1});
    EXPECT_TRUE(cluster.run_until([&] { return cluster.node(1).live_count() == 2; }, 3 * kS));
}

TEST(Join, SwitchesSeedIfItFailsMidSession)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        Cluster cluster("lan", seed);
        form(cluster, 3);
        int silent = 0;
        cluster.reachable = [&](int from, int to) { return from != silent && to != silent; };
        sl_engine *joiner = cluster.start(9, {1, 2}).engine;
        ASSERT_TRUE(cluster.run_until(
            [&] { return sl_sync_get_run(joiner, SL_STORE_MEMBERS)->active; }, kS));
        silent = sl_sync_get_run(joiner, SL_STORE_MEMBERS)->peer.ip[15];
        EXPECT_TRUE(cluster.run_until([&] { return joiner->phase == SL_PHASE_MEMBER; }, 3500 * kMs))
            << seed;
    }
}

TEST(Join, RetryBackoffDoesNotGrowDuringSession)
{
    Cluster cluster;
    form(cluster, 3);
    sl_engine *joiner = cluster.start(9, {1, 2}).engine;
    ASSERT_TRUE(
        cluster.run_until([&] { return sl_sync_get_run(joiner, SL_STORE_MEMBERS)->active; }, kS));
    uint64_t wait_ns = joiner->sync->contacts.wait_ns;
    for (int i = 0; i < 10; i++)
        sl_join_handle_timer(joiner);
    EXPECT_EQ(joiner->sync->contacts.wait_ns, wait_ns);
}

/*
 * A restarted node must not report that it has joined until it knows the cluster. Otherwise
 * applications would withdraw traffic from the members that it has not learned yet.
 */
class Rejoin : public ::testing::Test
{
  protected:
    Rejoin()
    {
        form(cluster, 6);
        cluster.former = [](int number) {
            std::vector<int> others;
            for (int other = 1; other <= 6; other++)
                if (other != number)
                    others.push_back(other);
            return others;
        };
    }
    // Returns how many live members the node knows when it joins, or 0 on timeout.
    uint32_t known_at_join(int number, uint64_t limit_ns = 3 * kS)
    {
        ClusterNode &node = cluster.node(number);
        cluster.run_until([&] { return node.engine->phase == SL_PHASE_MEMBER; }, limit_ns);
        return node.engine->phase == SL_PHASE_MEMBER ? node.live_count() : 0;
    }
    Cluster cluster;
};

TEST_F(Rejoin, NodeWithoutSeedsUsesSavedPeers)
{
    cluster.kill(1);
    cluster.run(5 * kS);
    cluster.wall_s += 10;
    cluster.start(1, {});
    EXPECT_EQ(known_at_join(1), 6u);
}

/* A node with a new disk, or one embedded with libstarling, has no saved peer addresses. */
TEST_F(Rejoin, NodeWithDeadSeedsJoinsThroughIncomingReconnect)
{
    cluster.former = [](int) { return std::vector<int>(); };
    cluster.kill(1);
    cluster.kill(6);
    cluster.run(5 * kS);
    cluster.wall_s += 10;
    cluster.start(6, {1});
    EXPECT_EQ(known_at_join(6, 30 * kS), 5u) << cluster.node(6).live_count();
}

/* Otherwise applications would briefly send traffic to a draining member. */
TEST_F(Rejoin, NodeKnowsWhichMembersAreDrainingWhenJoinCompletes)
{
    const sl_service_command draining = {0, SL_SERVICE_DRAINING, 0};
    ASSERT_EQ(
        0, sl_service_announce(cluster.node(3).engine, cluster.now(), &draining, sizeof(draining)));
    cluster.run(2 * kS);
    for (int number : {1, 2, 6, 7}) { // a seed, members, a new node
        if (number < 7)
            cluster.kill(number);
        cluster.wall_s += 10;
        cluster.start(number, number == 1 ? std::vector<int>() : std::vector<int>{1});
        EXPECT_GE(known_at_join(number), 6u);
        const ClusterNode &node = cluster.node(number);
        EXPECT_FALSE(sl_engine_member_is_up(node.engine, node.id_of("n3"))) << number;
        EXPECT_TRUE(sl_engine_member_is_up(node.engine, node.id_of("n4"))) << number;
    }
}

TEST_F(Rejoin, JoinCompletesOnlyAfterSeedItselfHasJoined)
{
    cluster.kill(1);
    cluster.kill(6);
    cluster.run(5 * kS);
    cluster.wall_s += 10;
    bool partitioned = true; // the seed finds its cluster later than the new node finds the seed
    cluster.reachable = [&](int from, int to) {
        return !partitioned || (from % 5 == 1) == (to % 5 == 1);
    };
    cluster.start(1, {});
    cluster.former = [](int) { return std::vector<int>(); };
    cluster.start(6, {1});
    EXPECT_EQ(known_at_join(6, 800 * kMs), 0u);
    partitioned = false;
    EXPECT_EQ(known_at_join(6), 6u);
}

TEST_F(Rejoin, GivesUpOnSavedPeersAfterThirtySeconds)
{
    for (int number = 1; number <= 6; number++)
        cluster.kill(number);
    cluster.run(kS); // drain packets in flight
    cluster.wall_s += 10;
    cluster.start(1, {});
    EXPECT_EQ(known_at_join(1, 29900 * kMs), 0u);
    EXPECT_EQ(known_at_join(1, 200 * kMs), 1u);
}

TEST_F(Rejoin, RetriesBackOffIfClusterIsGone)
{
    for (int number = 1; number <= 6; number++)
        cluster.kill(number);
    cluster.run(kS); // drain packets in flight
    const sl_engine *joiner = cluster.start(1, {2}).engine;
    cluster.run(5 * kS);
    EXPECT_GT(joiner->sync->contacts.wait_ns, 4 * joiner->config.join_retry_min_ns);
}

/* Simulates a power outage. If one node stays down, the others wait a few seconds for it. */
TEST_F(Rejoin, FullRestartIsFastAndToleratesMissingNode)
{
    for (int count : {6, 5}) {
        for (int number = 1; number <= 6; number++)
            cluster.kill(number);
        cluster.run(kS);
        cluster.wall_s += 10;
        for (int number = 1; number <= count; number++)
            cluster.start(number, {1, 2});
        for (int number = 1; number <= count; number++)
            EXPECT_EQ(known_at_join(number, count == 6 ? kS : 6 * kS), (uint32_t)count) << number;
    }
}

TEST(Bootstrap, NodeStartsClusterAtOnceWithoutSeedsOrInOneSecondIfItIsSeed)
{
    Cluster cluster;
    EXPECT_EQ(cluster.start(1, {}).engine->phase, SL_PHASE_MEMBER);
    Cluster other;
    sl_engine *first = other.start(1, {1, 2, 3}).engine;
    EXPECT_TRUE(other.run_until([&] { return first->phase == SL_PHASE_MEMBER; }, 1100 * kMs));
}

TEST(Bootstrap, SimultaneousStartConvergesWithinTwoSeconds)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        Cluster cluster("lan", seed);
        for (int number = 1; number <= 5; number++)
            cluster.start(number, {1, 2, 3});
        EXPECT_TRUE(cluster.run_until(
            [&] {
                bool all_joined = true;
                for (auto &[number, node] : cluster.nodes)
                    all_joined &= node->engine->phase == SL_PHASE_MEMBER;
                return all_joined;
            },
            2 * kS))
            << seed;
        EXPECT_TRUE(cluster.converged()) << seed;
    }
}

/* Most peers that a joiner contacts are then still joining themselves. */
TEST(Bootstrap, ConcurrentJoinersDoNotWaitForEachOther)
{
    Cluster cluster;
    form(cluster, 3);
    for (int number = 4; number <= 60; number++)
        cluster.start(number, {1, 2, 3});
    EXPECT_TRUE(cluster.run_until(
        [&] {
            bool all_joined = true;
            for (auto &[number, node] : cluster.nodes)
                all_joined &= node->engine->phase == SL_PHASE_MEMBER;
            return all_joined;
        },
        3 * kS));
}

class JoinSyncPeerSelection : public single_engine::SingleEngine
{
  protected:
    void start_with_members(uint32_t count, bool joining)
    {
        create();
        preload(count);
        sl_sync_get_run(e, SL_STORE_MEMBERS)->joining = joining;
    }

    // Returns how many of 100 selected sync peers are seeds.
    uint32_t seeds_picked(uint32_t timeouts = 0)
    {
        const sl_endpoint seeds[] = {address(1), address(2)};
        const uint64_t ids[] = {id_of(1), id_of(2)};
        sl_engine_preload_seeds(e, seeds, ids, 2);
        uint32_t picked = 0;
        for (int i = 0; i < 100; i++) {
            uint32_t zone;
            sl_endpoint to;
            EXPECT_TRUE(
                sl_sync_pick_peer(e, sl_sync_get_run(e, SL_STORE_MEMBERS), timeouts, &to, &zone));
            picked += sl_endpoint_equal(&to, &seeds[0]) || sl_endpoint_equal(&to, &seeds[1]);
        }
        return picked;
    }
};

TEST_F(JoinSyncPeerSelection, JoinerThatKnowsFewMembersSyncsFromSeeds)
{
    start_with_members(4, true);
    EXPECT_EQ(seeds_picked(), 100u);
}

TEST_F(JoinSyncPeerSelection, JoinerAvoidsSeedsAfterTwoTimeouts)
{
    start_with_members(4, true);
    EXPECT_EQ(seeds_picked(1), 100u);
    EXPECT_EQ(seeds_picked(2), 0u);
}

TEST_F(JoinSyncPeerSelection, JoinerThatKnowsManyMembersDoesNotSyncFromSeeds)
{
    start_with_members(100, true);
    EXPECT_EQ(seeds_picked(), 0u);
}

TEST_F(JoinSyncPeerSelection, JoinedNodeDoesNotSyncFromSeedsEvenInSmallCluster)
{
    start_with_members(4, false);
    EXPECT_EQ(seeds_picked(), 0u);
}

} // namespace
