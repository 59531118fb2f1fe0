// SPDX-License-Identifier: BSD-3-Clause
// When a member is "up", that is, eligible to receive application traffic.
#include "lib/host/service.h"
#include "tests/unit/crypto/signed_fixture.h"
#include "tests/unit/puppet.h"

namespace
{

// Builds a claim with an IPv4 address, an IPv6 address, or both.
std::vector<uint8_t> claim(const Puppet &of, bool has_v4, bool has_v6)
{
    const uint8_t ip[16] = {0x20, 0x01, 0x0d, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 9};
    sl_identity identity = {};
    identity.v4 = has_v4 ? of.endpoint : sl_endpoint{};
    identity.v6 = has_v6 ? sl_endpoint_v6(ip, SL_UDP_PORT) : sl_endpoint{};
    identity.name = of.name.data();
    identity.name_bytes = (uint8_t)of.name.size();
    std::vector<uint8_t> out(SL_RECORD_ALIVE_BYTES_MAX);
    out.resize(sl_record_write_alive(out.data(), (uint32_t)out.size(), of.id_of(of.name), of.word,
                                     &identity));
    return out;
}

TEST(MemberUp, MemberWithoutCommonAddressFamilyIsDown)
{
    Cluster cluster;
    form(cluster, 2);
    ClusterNode &node = cluster.node(1);
    Puppet both(cluster, 7, "both"), old(cluster, 8, "old"), modern(cluster, 9, "modern");
    both.gossip(node, {claim(both, true, true)});
    old.gossip(node, {claim(old, true, false)});
    modern.gossip(node, {claim(modern, false, true)});
    for (const char *name : {"both", "old", "modern"})
        EXPECT_EQ(node.status_of(name), SL_ALIVE) << name;
    EXPECT_TRUE(sl_engine_member_is_up(node.engine, node.id_of("both")));
    EXPECT_TRUE(sl_engine_member_is_up(node.engine, node.id_of("old")));
    EXPECT_FALSE(sl_engine_member_is_up(node.engine, node.id_of("modern")));
    EXPECT_TRUE(sl_engine_member_is_up(node.engine, node.id_of("n1"))) << "itself";
}

TEST(MemberUp, LateStartOfJoinTakesMemberDownOnlyIfJoinStalls)
{
    for (bool stalls : {false, true}) {
        Cluster cluster;
        sl_config config;
        cluster.configure = [&](sl_config &used) { config = used; };
        cluster.start(1, {});
        // Replace n1 with a node that is still resolving its seeds.
        cluster.nodes[1] =
            std::make_unique<ClusterNode>(cluster, 1, config, 1, cluster.wall_s, nullptr);
        ClusterNode &node = cluster.node(1);
        node.step(nullptr);
        cluster.start(2, {1});
        const auto is_up = [&] { return sl_engine_member_is_up(node.engine, node.id_of("n2")); };
        ASSERT_TRUE(cluster.run_until(is_up, 10 * kS));
        cluster.run(10 * kS);
        if (stalls)
            cluster.kill(2);
        ASSERT_EQ(0, sl_engine_join(node.engine, cluster.now(), &config.v4, 1));
        node.step(nullptr);
        EXPECT_EQ(cluster.run_until([&] { return !is_up(); }, SL_RESTART_GRACE_NS + kS), stalls);
    }
}

void announce(Cluster &cluster, int number, sl_service service, uint64_t for_ns)
{
    const sl_service_command command = {for_ns, (uint32_t)service, 0};
    ASSERT_EQ(0, sl_service_announce(cluster.node(number).engine, cluster.now(), &command,
                                     sizeof(command)));
}

// Checks n3 as seen by its peers and by itself, which must agree.
class MemberUpWithServiceState : public testing::Test
{
  protected:
    void SetUp() override
    {
        form(cluster, 3);
    }
    bool n3_is_up(int at)
    {
        return sl_engine_member_is_up(cluster.node(at).engine, cluster.node(at).id_of("n3"));
    }

    Cluster cluster;
};

class MemberUpWithHealthChecks : public MemberUpWithServiceState
{
  protected:
    void set_failed_checks(const std::string &names)
    {
        ASSERT_EQ(0, sl_service_set_failed_checks(cluster.node(3).engine, cluster.now(),
                                                  names.data(), (uint32_t)names.size()));
    }
    std::string seen_by(int at)
    {
        const ClusterNode &node = cluster.node(at);
        char names[SL_FAILED_CHECKS_SIZE];
        sl_service_get_failed_checks(node.engine, node.id_of("n3"), cluster.now(), names);
        return sl_service_name(sl_service_get_state(node.engine, node.id_of("n3"))) +
               std::string(":") + names;
    }
    bool comes_up_within(uint64_t ns)
    {
        return cluster.run_until([&] { return n3_is_up(1) || n3_is_up(3); }, ns);
    }
};

TEST_F(MemberUpWithHealthChecks, MembersAndJoinersSeeWhichChecksFail)
{
    set_failed_checks("web,db");
    cluster.run(2 * kS);
    cluster.start(4, {1});
    EXPECT_FALSE(cluster.run_until([&] { return n3_is_up(1) || n3_is_up(4); }, 5 * kS));
    EXPECT_EQ(seen_by(1), "unhealthy:web,db");
    EXPECT_EQ(seen_by(4), "unhealthy:web,db");
    set_failed_checks("");
    EXPECT_TRUE(cluster.run_until([&] { return n3_is_up(1) && n3_is_up(4); }, 2 * kS));
}

TEST_F(MemberUpWithHealthChecks, JoinerKnowsFailedTagAsSoonAsMemberIsUp)
{
    sl_check_results results = {"redis", false, {}};
    sl_failed_tags_add(&results.failed_tags, "cache");
    ASSERT_EQ(0, sl_service_set_check_results(cluster.node(3).engine, cluster.now(), &results,
                                              sizeof(results)));
    EXPECT_FALSE(cluster.run_until([&] { return !n3_is_up(1); }, 2 * kS));
    EXPECT_EQ(seen_by(1), "serving:redis");
    const ClusterNode &joiner = cluster.start(4, {1});
    ASSERT_TRUE(cluster.run_until([&] { return n3_is_up(4); }, 5 * kS));
    const sl_failed_tags failed = sl_service_get_failed_tags(joiner.engine, joiner.id_of("n3"));
    EXPECT_TRUE(sl_failed_tags_contain(&failed, "cache=6379"));
    EXPECT_FALSE(sl_failed_tags_contain(&failed, "web"));
}

TEST_F(MemberUpWithHealthChecks, NodeWithoutKvStoreDistinguishesUnhealthyFromDrainingPeer)
{
    cluster.configure = [](sl_config &config) { config.max_kv_keys = 0; };
    cluster.start(4, {1});
    set_failed_checks("web");
    cluster.run(5 * kS);
    EXPECT_EQ(seen_by(4), "unhealthy:");
    announce(cluster, 3, SL_SERVICE_DRAINING, 0);
    cluster.run(5 * kS);
    EXPECT_EQ(seen_by(4), "draining:");
}

TEST_F(MemberUpWithHealthChecks, ChecksAndDrainDoNotCancelEachOther)
{
    announce(cluster, 3, SL_SERVICE_DRAINING, 0);
    set_failed_checks("web");
    cluster.run(2 * kS);
    EXPECT_EQ(seen_by(1), "draining:web");
    set_failed_checks("");
    EXPECT_FALSE(comes_up_within(2 * kS));
    set_failed_checks("web");
    announce(cluster, 3, SL_SERVICE_SERVING, 0);
    EXPECT_FALSE(comes_up_within(2 * kS));
    EXPECT_EQ(seen_by(1), "unhealthy:web");
}

TEST_F(MemberUpWithHealthChecks, MemberWithFailedCheckBecomesUnhealthyWhenMaintenanceExpires)
{
    announce(cluster, 3, SL_SERVICE_MAINTENANCE, 20 * kS);
    cluster.run(15 * kS);
    set_failed_checks("web");
    EXPECT_FALSE(comes_up_within(2 * kS));
    EXPECT_EQ(seen_by(1), "maintenance:web");
    EXPECT_FALSE(comes_up_within(10 * kS));
    EXPECT_EQ(seen_by(1), "unhealthy:web");
}

TEST_F(MemberUpWithHealthChecks, MaintenanceWithoutLimitEndsInDrainWhateverChecksDo)
{
    announce(cluster, 3, SL_SERVICE_MAINTENANCE, 0);
    cluster.run(kS);
    EXPECT_FALSE(comes_up_within(SL_MAINTENANCE_NS_DEFAULT - 3 * kS));
    set_failed_checks("web");
    EXPECT_EQ(seen_by(3), "maintenance:web");
    EXPECT_FALSE(comes_up_within(10 * kS));
    EXPECT_EQ(seen_by(1), "draining:web");
    set_failed_checks("");
    EXPECT_FALSE(comes_up_within(10 * kS));
    EXPECT_EQ(seen_by(1), "draining:");
    cluster.kill(3);
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n3", SL_DEAD); }, 30 * kS));
}

TEST_F(MemberUpWithHealthChecks, DrainOutlastsWindowWithoutMomentOfService)
{
    announce(cluster, 3, SL_SERVICE_DRAINING, 0);
    cluster.run(2 * kS);
    const uint64_t word = cluster.node(1).word_of("n3");
    for (const bool checks_report : {false, true}) {
        announce(cluster, 3, SL_SERVICE_MAINTENANCE, 5 * kS);
        EXPECT_FALSE(comes_up_within(4 * kS));
        EXPECT_EQ(seen_by(1), "maintenance:");
        for (int i = 0; i < 300; i++) {
            if (checks_report)
                set_failed_checks("");
            ASSERT_FALSE(comes_up_within(kS / 100));
        }
        EXPECT_EQ(seen_by(1), "draining:");
    }
    EXPECT_EQ(cluster.node(1).word_of("n3"), word) << "its ALIVE record has never changed";
    announce(cluster, 3, SL_SERVICE_SERVING, 0);
    announce(cluster, 3, SL_SERVICE_MAINTENANCE, 2 * kS);
    cluster.run(kS);
    EXPECT_TRUE(comes_up_within(5 * kS)) << "resuming has ended the drain";
}

TEST_F(MemberUpWithHealthChecks, TimedDrainAndWindowLastUntilTheLaterOneEnds)
{
    for (const auto &[drain_s, window_s] : {std::pair{20u, 5u}, {5u, 20u}}) {
        announce(cluster, 3, SL_SERVICE_DRAINING, drain_s * kS);
        announce(cluster, 3, SL_SERVICE_MAINTENANCE, window_s * kS);
        cluster.run(kS);
        EXPECT_FALSE(comes_up_within(18 * kS));
        EXPECT_EQ(seen_by(1), drain_s > window_s ? "draining:" : "maintenance:");
        EXPECT_TRUE(cluster.run_until([&] { return n3_is_up(1) && n3_is_up(3); }, 5 * kS));
    }
}

TEST_F(MemberUpWithHealthChecks, UnhealthyMemberThatCrashesIsDeclaredDead)
{
    set_failed_checks("web");
    cluster.run(2 * kS);
    EXPECT_TRUE(sl_engine_member_is_unhealthy(cluster.node(1).engine, cluster.node(1).id_of("n3")));
    cluster.kill(3);
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n3", SL_DEAD); }, 30 * kS));
    EXPECT_FALSE(
        sl_engine_member_is_unhealthy(cluster.node(1).engine, cluster.node(1).id_of("n3")));
}

TEST_F(MemberUpWithServiceState, DrainingMemberIsDownUntilItResumes)
{
    ASSERT_TRUE(n3_is_up(1));
    announce(cluster, 3, SL_SERVICE_DRAINING, 0);
    EXPECT_TRUE(cluster.run_until([&] { return !n3_is_up(1) && !n3_is_up(3); }, 2 * kS));
    EXPECT_EQ(cluster.node(1).status_of("n3"), SL_ALIVE);
    announce(cluster, 3, SL_SERVICE_SERVING, 0);
    EXPECT_TRUE(cluster.run_until([&] { return n3_is_up(1) && n3_is_up(3); }, 2 * kS));
}

TEST_F(MemberUpWithServiceState, MemberIsDownUntilMaintenanceExpires)
{
    announce(cluster, 3, SL_SERVICE_MAINTENANCE, 20 * kS);
    EXPECT_TRUE(cluster.run_until([&] { return !n3_is_up(1) && !n3_is_up(3); }, 2 * kS));
    cluster.run(15 * kS);
    EXPECT_FALSE(n3_is_up(1));
    EXPECT_TRUE(cluster.run_until([&] { return n3_is_up(1) && n3_is_up(3); }, 10 * kS));
}

/* A node that drained announces that again at its next start, as starlingd does. */
TEST_F(MemberUpWithServiceState, DrainingMemberStaysDownAcrossRestart)
{
    for (bool is_crash : {true, false}) {
        announce(cluster, 3, SL_SERVICE_DRAINING, 0);
        ASSERT_TRUE(cluster.run_until([&] { return !n3_is_up(1) && !n3_is_up(2); }, 2 * kS));
        if (!is_crash) {
            ASSERT_EQ(0, sl_engine_leave(cluster.node(3).engine, cluster.now()));
            cluster.run(2 * kS);
        }
        cluster.kill(3);
        cluster.wall_s += 10;
        cluster.start(3, {1});
        announce(cluster, 3, SL_SERVICE_DRAINING, 0);
        EXPECT_FALSE(cluster.run_until([&] { return n3_is_up(1) || n3_is_up(2); }, 10 * kS))
            << is_crash;
        EXPECT_EQ(cluster.node(1).status_of("n3"), SL_ALIVE);
    }
}

/* Peers have no keys from its previous run, as if they had reaped it or restarted. */
TEST_F(MemberUpWithServiceState, MemberThatStartsDrainedIsDownUntilItResumes)
{
    auto is_up = [&](int at) {
        return sl_engine_member_is_up(cluster.node(at).engine, cluster.node(at).id_of("n4"));
    };
    cluster.start(4, {1});
    announce(cluster, 4, SL_SERVICE_DRAINING, 0);
    EXPECT_FALSE(cluster.run_until([&] { return is_up(1) || is_up(2) || is_up(3); }, 5 * kS));
    EXPECT_EQ(cluster.node(2).status_of("n4"), SL_ALIVE);
    announce(cluster, 4, SL_SERVICE_SERVING, 0);
    EXPECT_TRUE(cluster.run_until([&] { return is_up(1) && is_up(2) && is_up(3); }, 2 * kS));
}

TEST_F(MemberUpWithServiceState, JoinerSeesMemberUpIfItsMaintenanceAlreadyExpired)
{
    cluster.start(4, {1});
    announce(cluster, 4, SL_SERVICE_MAINTENANCE, 2 * kS);
    cluster.run(5 * kS);
    ClusterNode &late = cluster.start(5, {1});
    ASSERT_TRUE(cluster.run_until([&] { return late.stats().phase == SL_PHASE_MEMBER; }, 5 * kS));
    EXPECT_TRUE(sl_engine_member_is_up(late.engine, late.id_of("n4")));
}

TEST_F(MemberUpWithServiceState, JoinerNeverSeesDrainingMemberUp)
{
    announce(cluster, 3, SL_SERVICE_DRAINING, 0);
    cluster.run(2 * kS);
    ClusterNode &node = cluster.start(4, {1});
    uint64_t generation = 0;
    EXPECT_TRUE(cluster.run_until(
        [&] {
            EXPECT_FALSE(n3_is_up(4));
            const bool has_joined = node.stats().phase == SL_PHASE_MEMBER;
            generation = has_joined ? generation : sl_engine_view_version(node.engine);
            return has_joined;
        },
        5 * kS));
    EXPECT_TRUE(sl_engine_member_is_up(node.engine, node.id_of("n2")));
    EXPECT_GT(sl_engine_view_version(node.engine), generation);
}

TEST_F(MemberUpWithServiceState, CrashedMemberStaysDownAfterMaintenanceExpires)
{
    announce(cluster, 3, SL_SERVICE_MAINTENANCE, 20 * kS);
    ASSERT_TRUE(cluster.run_until([&] { return !n3_is_up(1) && !n3_is_up(2); }, 2 * kS));
    cluster.kill(3);
    EXPECT_FALSE(cluster.run_until([&] { return n3_is_up(1) || n3_is_up(2); }, 40 * kS));
}

using MemberUpSigned = SignedCluster;

TEST_F(MemberUpSigned, MemberThatStartsDrainedIsDownUntilItResumes)
{
    form(cluster, 2);
    auto is_up = [&] { return sl_engine_member_is_up(cluster.node(2).engine, id_of("n3")); };
    cluster.start(3, {1});
    announce(cluster, 3, SL_SERVICE_DRAINING, 0);
    EXPECT_FALSE(cluster.run_until(is_up, 2 * kS));
    EXPECT_EQ(cluster.node(2).status_of("n3"), SL_ALIVE);
    announce(cluster, 3, SL_SERVICE_SERVING, 0);
    EXPECT_TRUE(cluster.run_until(is_up, 2 * kS));
}

TEST(MemberUp, FlappingMemberIsUpAfterEachRestart)
{
    Cluster cluster;
    form(cluster, 3);
    const sl_engine *n1 = cluster.node(1).engine;
    const uint64_t id = cluster.node(1).id_of("n3");
    for (int restart = 0; restart < 3; restart++) {
        cluster.kill(3);
        ASSERT_TRUE(
            cluster.run_until([&] { return cluster.node(1).status_of("n3") == SL_DEAD; }, 20 * kS));
        cluster.wall_s += 100;
        cluster.start(3, {1});
        ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).status_of("n3") == SL_ALIVE; },
                                      20 * kS));
        EXPECT_TRUE(cluster.run_until([&] { return sl_engine_member_is_up(n1, id); }, kS));
    }
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_DEAD), 3u);
}

TEST(MemberUp, AllMembersAreUpAfterEachPartitionHeals)
{
    Cluster cluster;
    form(cluster, 6);
    const auto pairs_up = [&] {
        int count = 0;
        for (int at = 1; at <= 6; at++) {
            for (int of = 1; of <= 6; of++)
                count += sl_engine_member_is_up(cluster.node(at).engine,
                                                sl_engine_self_id(cluster.node(of).engine));
        }
        return count;
    };
    for (size_t round = 1; round <= 3; round++) {
        cluster.reachable = [](int from, int to) { return (from <= 3) == (to <= 3); };
        ASSERT_TRUE(cluster.run_until([&] { return pairs_up() == 2 * 3 * 3; }, 30 * kS));
        ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).live_count() == 3; }, 30 * kS));
        cluster.reachable = [](int, int) { return true; };
        EXPECT_TRUE(cluster.run_until([&] { return pairs_up() == 6 * 6; }, 5 * kS)) << round;
        EXPECT_GE(cluster.node(1).count_events(SL_EVENT_MEMBER_DEAD), 3 * round);
    }
}

/* Simulates a switch that keeps rebooting. */
TEST(MemberUp, MembersAreUpAfterRepeatedIsolation)
{
    Cluster cluster;
    form(cluster, 4);
    bool partitioned = false;
    cluster.reachable = [&](int from, int to) { return !partitioned || (from == 1) == (to == 1); };
    for (int round = 0; round < 4; round++) {
        partitioned = true;
        ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).live_count() == 1; }, 60 * kS));
        partitioned = false;
        ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 60 * kS));
    }
    for (const char *name : {"n2", "n3", "n4"})
        EXPECT_TRUE(sl_engine_member_is_up(cluster.node(1).engine, cluster.node(1).id_of(name)));
}

} // namespace
