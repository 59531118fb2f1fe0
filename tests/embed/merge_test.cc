/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes that can reach each other form one cluster, as long as one of them knows the other. */
#include <numeric>

#include "lib/gossip/node/core.h"
#include "lib/gossip/sync/sync_state.h"
#include "lib/host/service.h"
#include "lib/modules/authority/policy.h"
#include "lib/modules/authority/policy_api.h"
#include "lib/wire/frame.h"
#include "tests/embed/lan_fixture.h"

namespace
{

class ClusterMerge : public LanCluster
{
  protected:
    void EnterMaintenance(int number)
    {
        const sl_service_command command = {600 * kSecondNs, SL_SERVICE_MAINTENANCE, 0};
        ASSERT_EQ(0, sl_service_announce(At(number).node->engine, network.now_ns, &command,
                                         sizeof(command)));
        network.Run(2000);
    }

    void StartWithoutDns(int number, const std::vector<int> &saved = {},
                         bool have_all_peers_left = false)
    {
        Create(number, saved);
        sl_engine *engine = At(number).node->engine;
        if (have_all_peers_left) {
            ASSERT_EQ(0, sl_engine_add_former_peers(engine, network.now_ns, nullptr, 0));
        }
        ASSERT_EQ(0, sl_engine_join_before_seeds(engine, network.now_ns, nullptr, 0));
    }

    /* Waits for the node's `joined` event, and returns its detail. */
    std::string JoinOutcome(int number)
    {
        network.Until([&] { return At(number).Count(SL_EVENT_SELF_JOINED, At(number).name) > 0; },
                      40000);
        for (const RecordedEvent &event : At(number).events) {
            if (event.type == SL_EVENT_SELF_JOINED)
                return event.detail;
        }
        return "still joining";
    }

    static std::vector<int> FirstNodes(int count)
    {
        std::vector<int> numbers(count);
        std::iota(numbers.begin(), numbers.end(), 1);
        return numbers;
    }

    const std::string other_key = "AES-128-GCM " + std::string(64, '2') + "\n";
};

INSTANTIATE_TEST_SUITE_P(Signing, ClusterMerge, testing::Bool());

TEST_P(ClusterMerge, RestartedSeedsRejoinThroughMemberSavedBeforeRestart)
{
    Form(3, {1, 2});
    Start(1, {1, 2}, {2, 3});
    Start(2, {1, 2}, {1, 3});
    EXPECT_TRUE(MergesWithin(2000));
    EXPECT_EQ(At(3).Count(SL_EVENT_MEMBER_DEAD, "n1"), 0u);
}

TEST_P(ClusterMerge, ClusterRediscoversSeedsThatRestartDuringMaintenance)
{
    Form(5, {1, 2});
    EnterMaintenance(1);
    EnterMaintenance(2);
    Start(1, {1, 2});
    Start(2, {1, 2});
    EXPECT_TRUE(MergesWithin(5000));
}

TEST_P(ClusterMerge, ClusterRediscoversSeedlessMemberThatRestartsDuringMaintenance)
{
    Form(4, {1});
    EnterMaintenance(4);
    Start(4, {});
    EXPECT_TRUE(MergesWithin(5000));
}

TEST_P(ClusterMerge, ClusterDiscoversNewNodeAtAddressOfSeedInMaintenance)
{
    Form(3, {1});
    EnterMaintenance(1);
    At(1).Kill();
    network.Run(5000);
    At(4).endpoint = At(4).options.v4 = At(1).endpoint;
    Start(4, {1});
    EXPECT_TRUE(MergesWithin(8000));
}

TEST_P(ClusterMerge, MemberThatLeftAndRestartsWithoutSeedsStaysOut)
{
    Form(3, {1});
    Start(2, {1}, {1, 3});
    ASSERT_TRUE(MergesWithin(5000));
    ASSERT_EQ(0, sl_node_leave(At(3).node, network.now_ns));
    network.Run(2000);
    Start(3, {});
    network.Run(30000);
    EXPECT_EQ(PoolSize(2), 2u);
    EXPECT_EQ(PoolSize(3), 1u);
}

TEST_P(ClusterMerge, StaleSavedMemberListDoesNotBringBackMemberThatLeft)
{
    Form(3, {1});
    At(2).Kill();
    ASSERT_EQ(0, sl_node_leave(At(3).node, network.now_ns));
    network.Run(2000);
    Start(3, {});
    Start(2, {1}, {3, 1});
    network.Run(30000);
    EXPECT_EQ(PoolSize(2), 2u);
    EXPECT_EQ(PoolSize(3), 1u);

    Start(2, {1, 3}, {3, 1});
    EXPECT_TRUE(MergesWithin(8000)) << "a seed is always pulled in";
}

TEST_P(ClusterMerge, MemberThatLeftStaysOutEvenIfPeersMissedItsLeave)
{
    for (int downtime_ms : {0, 20000}) {
        SCOPED_TRACE(downtime_ms);
        nodes.clear();
        Form(3, {1});
        At(3).Kill(); /* as if every packet of its leave were lost */
        At(3).has_left = true;
        network.Run(downtime_ms);
        Start(3, {});
        network.Run(30000);
        EXPECT_EQ(PoolSize(2), 2u);
        EXPECT_EQ(PoolSize(3), 1u);

        ASSERT_EQ(0, sl_node_join(At(3).node, network.now_ns, &At(1).endpoint, 1));
        EXPECT_TRUE(MergesWithin(5000));
    }
}

TEST_P(ClusterMerge, NodeThatLeftCanBeTheSeedOfAnotherNode)
{
    At(1).has_left = true;
    Start(1, {});
    Start(2, {1});
    EXPECT_TRUE(MergesWithin(2000));

    ASSERT_EQ(0, sl_node_leave(At(1).node, network.now_ns));
    network.Run(2000);
    Start(1, {});
    EXPECT_TRUE(MergesWithin(8000));
}

TEST_P(ClusterMerge, LateStartingSeedIsFoundQuicklyEvenIfOnlyOneMemberListsIt)
{
    Form(8, {1});
    Start(9, {1, 10, 11, 12, 13});
    /* If retries were shared among members, this node would get 1 in 50, as with 2,000 members. */
    At(9).node->engine->config.reconnect_interval_ns = kSecondNs / 50;
    for (int seed = 10; seed <= 13; seed++) {
        unsigned packets = 0;
        network.Run(2000);
        network.filter = [&](const sl_endpoint &to, const auto &) {
            packets += sl_endpoint_equal(&to, &At(seed).endpoint);
            return true;
        };
        network.Run(2000);
        network.filter = nullptr;
        EXPECT_LE(packets, 110u) << "one per interval, with jitter";
        Start(seed, {});
        EXPECT_TRUE(network.Until(
            [&] { return At(9).Count(SL_EVENT_MEMBER_ALIVE, At(seed).name) > 0; }, 100));
    }
}

TEST_P(ClusterMerge, JoinerEndsBackoffWhenMemberContactsIt)
{
    for (int wait_ms = 30000; wait_ms < 40000; wait_ms += 3000) {
        SCOPED_TRACE(wait_ms);
        nodes.clear();
        Start(2, {1});
        network.Run(wait_ms);
        Start(3, {});
        ASSERT_EQ(0, sl_node_join(At(3).node, network.now_ns, &At(2).endpoint, 1));
        ASSERT_TRUE(network.Until([&] { return At(2).Count(SL_EVENT_MEMBER_ALIVE, "n3") > 0; }));
        EXPECT_TRUE(
            network.Until([&] { return At(2).Count(SL_EVENT_SELF_JOINED, "n2") > 0; }, 2000));
    }
}

TEST_P(ClusterMerge, MembersOfAllRestoredPoolsAreUsedAsJoinContacts)
{
    Start(1, {});
    Node &host = At(2);
    host.options.unix_time_ns = At(1).options.unix_time_ns;
    ASSERT_EQ(0, sl_node_create(&host.options, network.now_ns, &host.node, nullptr));
    for (int number : {1, 3}) {
        sl_pool *pool;
        auto member = Sized<sl_pool_member>();
        member.id = sl_node_member_id(host.node, At(number).name.c_str());
        member.v4 = At(number).endpoint;
        ASSERT_EQ(0, CreatePool(host.node, &pool, nullptr));
        EXPECT_EQ(0, sl_pool_restore(pool, &member, 1));
        sl_pool_destroy(pool);
    }
    Start(4, {1});
    ASSERT_EQ(0, sl_node_join(host.node, network.now_ns, nullptr, 0));
    EXPECT_TRUE(MergesWithin(5000));
}

TEST_P(ClusterMerge, NodeWithDeadSeedsJoinsThroughTheOnlySurvivor)
{
    for (int survivor = 3; survivor <= 6; survivor++) {
        SCOPED_TRACE(survivor);
        nodes.clear();
        network.Run(1000);
        Form(12, {1});
        /* The restarted node learns of the members from gossip, but its queries are lost. */
        network.filter = [&](const sl_endpoint &to, const auto &frame) {
            return !sl_endpoint_equal(&to, &At(12).endpoint) ||
                   sl_be32_load(&frame[SL_HEADER_PROBE_AT]) !=
                       At(12).node->engine->sync->join.query_number;
        };
        Start(12, {1});
        for (int round = 0; round < 4; round++) { /* a single rumor can miss a node */
            for (int number = 2; number <= 11; number++)
                ASSERT_EQ(0, sl_engine_announce(At(number).node->engine, network.now_ns));
            network.Run(500);
        }
        ASSERT_GT(At(12).Count(SL_EVENT_MEMBER_ALIVE, At(survivor).name), 0u);
        for (int number = 1; number <= 11; number++) {
            if (number != survivor)
                At(number).Kill();
        }
        network.filter = nullptr;
        EXPECT_TRUE(network.Until([&] { return At(12).Sees(At(survivor)); }, 10000));
    }
}

TEST_P(ClusterMerge, NodeRejoinsThroughSavedPeerWhenNeitherHasSeeds)
{
    Start(1, {});
    Start(2, {1});
    ASSERT_TRUE(MergesWithin(5000));
    ASSERT_EQ(0, sl_node_leave(At(2).node, network.now_ns));
    network.Run(2000);
    Start(2, {}, {1});
    EXPECT_TRUE(MergesWithin(2000));
}

TEST_P(ClusterMerge, SeedTriesAllOtherSeedsBeforeStartingNewCluster)
{
    for (int attempt = 0; attempt < 8; attempt++) {
        At(2).Kill();
        network.Run(1000);
        Start(1, {});
        Start(2, FirstNodes(SL_SEEDS_MAX));
        EXPECT_EQ(JoinOutcome(2), "");
        EXPECT_EQ(PoolSize(2), 2u);
    }
}

TEST_P(ClusterMerge, BootstrappedNodeRetriesEverySeedInEachInterval)
{
    Start(1, FirstNodes(SL_SEEDS_MAX));
    EXPECT_EQ(JoinOutcome(1), "bootstrapped");
    network.Run(20000);
    Start(17, {});
    Start(51, {});
    EXPECT_TRUE(MergesWithin(9000));
}

TEST_P(ClusterMerge, BootstrappedNodeRetriesSavedMembersAtMostOncePerSecond)
{
    Start(1, {}, {2});
    EXPECT_EQ(JoinOutcome(1), "bootstrapped");
    unsigned packets = 0;
    network.filter = [&](const auto &, const auto &) { return ++packets > 0; };
    network.Run(20000);
    EXPECT_LE(packets, 20u);
    Start(2, {2});
    EXPECT_TRUE(MergesWithin(7000));
}

TEST_P(ClusterMerge, SeedWithWrongClusterKeyHasEmptyPoolUntilKeyIsFixed)
{
    Form(2, {1, 2, 3});
    At(3).options.keys = other_key.c_str();
    Start(3, {1, 2, 3});
    network.Run(7000);
    for (int i = 0; i < 60; i++) {
        ASSERT_EQ(PoolSize(3), 0u);
        ASSERT_EQ(PoolSize(1), 2u);
        network.Run(1000);
    }
    ASSERT_EQ(0, sl_node_set_cluster_keys(At(3).node, key.c_str(), nullptr));
    EXPECT_TRUE(MergesWithin(2000));
}

TEST_P(ClusterMerge, NodeServesAgainAfterSeedWithDifferentClusterKeyStops)
{
    At(2).options.keys = other_key.c_str();
    Start(1, {1, 2});
    Start(2, {1});
    network.Run(5000);
    EXPECT_EQ(PoolSize(1), 0u);
    At(2).Kill();
    network.Run(32000);
    EXPECT_EQ(PoolSize(1), 1u);
}

TEST_P(ClusterMerge, EstablishedSingleNodeKeepsServingWhenSeedStartsWithWrongKey)
{
    At(2).options.keys = other_key.c_str();
    Start(1, {1, 2});
    network.Run(95000);
    Start(2, {1, 2});
    network.Run(7000);
    for (int i = 0; i < 40; i++) {
        ASSERT_EQ(PoolSize(1), 1u);
        ASSERT_EQ(PoolSize(2), 0u);
        network.Run(5000);
    }
}

TEST_P(ClusterMerge, NewSeedDetectsWrongKeyIfFirstContactedAfterOneMinute)
{
    At(2).options.keys = other_key.c_str();
    Start(2, {1, 2});
    network.Run(70000);
    Start(1, {1, 2}, {3});
    network.Run(7000);
    EXPECT_EQ(PoolSize(2), 0u);
}

TEST_P(ClusterMerge, KeyMismatchIsIgnoredIfSenderIsNotSeedOrNodeHasSavedPeers)
{
    At(3).options.keys = other_key.c_str();
    Start(1, {1, 3}, {4});
    Start(2, {2, 4});
    Start(3, {1, 2});
    network.Run(35000);
    EXPECT_EQ(PoolSize(1), 1u);
    EXPECT_EQ(PoolSize(2), 1u);
}

TEST_P(ClusterMerge, RestartedClusterFormsThroughSavedMembersWithoutDns)
{
    for (int number : FirstNodes(3))
        StartWithoutDns(number, FirstNodes(3));
    EXPECT_TRUE(MergesWithin(3000));
}

TEST_P(ClusterMerge, NodeWithoutDnsOrSavedMembersJoinsPeersThatRememberIt)
{
    Form(3, {1});
    StartWithoutDns(3);
    EXPECT_EQ(JoinOutcome(3), "");
    EXPECT_TRUE(MergesWithin(3000));
}

TEST_P(ClusterMerge, NewNodeBootstrapsOnlyAfterItsSeedsResolveAndTimeOut)
{
    StartWithoutDns(1);
    EXPECT_EQ(JoinOutcome(1), "still joining");
    Join(1, {1, 2});
    network.Run(900);
    EXPECT_EQ(At(1).Count(SL_EVENT_SELF_JOINED, "n1"), 0u);
    EXPECT_EQ(JoinOutcome(1), "bootstrapped");
}

TEST_P(ClusterMerge, NodeThatHadPeersBootstrapsAfterWaitingForDns)
{
    StartWithoutDns(1, {}, true);
    network.Run(25000);
    EXPECT_EQ(At(1).Count(SL_EVENT_SELF_JOINED, "n1"), 0u);
    EXPECT_EQ(JoinOutcome(1), "bootstrapped");
    Start(2, {});
    Join(1, {2});
    EXPECT_TRUE(MergesWithin(3000)) << "seeds that resolve late still merge the clusters";
}

class BootstrapForbidden : public ClusterMerge
{
  protected:
    BootstrapForbidden()
    {
        for (int number : FirstNodes(5))
            At(number).options.settings = settings;
    }

    const char *settings[2] = {"join.bootstrap=no", nullptr};
};

INSTANTIATE_TEST_SUITE_P(Signing, BootstrapForbidden, testing::Bool());

TEST_P(BootstrapForbidden, FirstStartWaitsForOneSeedThatMayBootstrap)
{
    for (int number : {1, 2, 3})
        Start(number, {1, 2});
    EXPECT_EQ(JoinOutcome(1), "still joining");
    At(1).options.settings = nullptr;
    Start(1, {1, 2});
    ASSERT_TRUE(MergesWithin(15000));
    At(1).options.settings = settings;
    Start(1, {1, 2});
    EXPECT_TRUE(MergesWithin(5000));
}

TEST_P(BootstrapForbidden, NodeWithoutSeedsWaits)
{
    Start(1, {});
    EXPECT_EQ(JoinOutcome(1), "still joining");
}

TEST_P(BootstrapForbidden, SeedThatLeavesBeforeJoiningIsNotTakenForMember)
{
    Start(1, {1, 2});
    network.Run(1000);
    ASSERT_EQ(0, sl_node_leave(At(1).node, network.now_ns));
    Start(2, {1, 2});
    EXPECT_EQ(JoinOutcome(2), "still joining");
}

TEST_P(BootstrapForbidden, TwoNodesThatHadPeersFormClusterAgain)
{
    Start(1, {1, 2}, FirstNodes(5));
    EXPECT_EQ(JoinOutcome(1), "still joining");
    Start(2, {1, 2}, FirstNodes(5));
    EXPECT_TRUE(MergesWithin(20000));
}

TEST_P(BootstrapForbidden, NodesWithStaleSavedMembersFormClusterThroughSeeds)
{
    for (int number : {1, 2})
        Start(number, {1, 2}, {11, 12});
    EXPECT_TRUE(MergesWithin(20000));
}

TEST_P(BootstrapForbidden, NodesThatStoppedInTurnFormClusterWithoutDns)
{
    StartWithoutDns(3, {}, true);
    EXPECT_EQ(JoinOutcome(3), "still joining");
    StartWithoutDns(2, {3});
    EXPECT_TRUE(MergesWithin(20000));
    EXPECT_EQ(JoinOutcome(3), "");
}

class Readmission : public LanCluster
{
  protected:
    /* Delivers a signed policy record about n3 to n1. */
    void Decide(uint8_t operation, uint64_t revision, uint32_t cutoff_s = 0)
    {
        const sl_cluster cluster = sl_cluster_from_name("test");
        uint8_t record[SL_STATE_BYTES_MAX];
        sl_policy policy = {};
        policy.revision = revision;
        policy.from_s = cutoff_s;
        policy.operation = operation;
        ASSERT_TRUE(sl_policy_set_member_key(&policy, &cluster, "n3", 2));
        ASSERT_TRUE(sl_policy_sign(&policy, &cluster, &At(1).credentials.authority_key));
        const uint32_t bytes = sl_policy_write(record, sizeof(record), &cluster, &policy);
        ASSERT_EQ(0, sl_policies_put(At(1).node->engine, network.now_ns, record, bytes));
    }
};

INSTANTIATE_TEST_SUITE_P(Signing, Readmission, testing::Values(true));

TEST_P(Readmission, OldCertificateStaysRevokedUntilRenewed)
{
    const auto is_up = [&] { return At(1).Sees(At(3)) || At(2).Sees(At(3)) || At(3).Sees(At(3)); };
    Form(3, {1, 2});
    Decide(SL_POLICY_REVOKE, 1);
    network.Run(5000);
    Decide(SL_POLICY_ALLOW, 2, kEpochS);
    EXPECT_FALSE(network.Until(is_up, 20000));
    const Credentials renewed("n3", 3, kEpochS + 10);
    ASSERT_EQ(0, sl_node_set_certificate(At(3).node, renewed.texts[2].c_str(), nullptr));
    EXPECT_TRUE(MergesWithin(20000));
}

TEST_P(Readmission, StolenCertificateDoesNotDisplaceRebuiltHost)
{
    Form(3, {1, 2});
    Decide(SL_POLICY_ALLOW, 2, kEpochS - 5);
    network.Run(2000);
    EXPECT_EQ(At(2).Count(SL_EVENT_MEMBER_DOWN, "n3"), 1u) << "even if it missed the revocation";
    const Credentials rebuilt("n3", 33, kEpochS + 5);
    rebuilt.ApplyTo(At(3).options);
    Start(3, {1, 2});
    ASSERT_TRUE(MergesWithin(5000));
    At(4).options.name = "n3";
    At(3).credentials.ApplyTo(At(4).options);
    Start(4, {1, 2});
    EXPECT_FALSE(network.Until([&] { return !At(1).Sees(At(3)) || !At(3).Sees(At(3)); }, 20000));
    At(3).Kill();
    network.Run(40000);
    EXPECT_FALSE(At(1).Sees(At(3)));
}

TEST_P(Readmission, RevokedMemberStaysOutAcrossPeerRestartsUntilAllowedAgain)
{
    Form(3, {1, 2});
    Decide(SL_POLICY_REVOKE, 1);
    network.Run(5000);
    Start(1, {1, 2});
    Decide(SL_POLICY_REVOKE, 1);
    Start(2, {1, 2});
    EXPECT_FALSE(network.Until([&] { return At(1).Sees(At(3)) || At(2).Sees(At(3)); }, 20000));
    Decide(SL_POLICY_ALLOW, 2);
    EXPECT_TRUE(MergesWithin(12000));
}

/* Node 1 does not sign, and all others do. */
class UnsignedSeed : public LanCluster
{
  protected:
    UnsignedSeed()
    {
        sl_node_options &options = At(1).options;
        options.node_key = options.authority_key = options.certificate = nullptr;
    }

    void ExpectSeedStaysUp()
    {
        EXPECT_FALSE(network.Until([&] { return !At(1).Sees(At(1)); }, 60000));
    }

    void ExpectNewcomersStayOut(const std::vector<int> &seeds)
    {
        Form(1, seeds);
        for (int number : {2, 3})
            Start(number, seeds);
        ExpectSeedStaysUp();
        for (int number : {2, 3})
            EXPECT_EQ(At(number).node->engine->phase, SL_PHASE_JOINING);
    }
};

INSTANTIATE_TEST_SUITE_P(Signing, UnsignedSeed, testing::Values(true));

TEST_P(UnsignedSeed, NewcomersJoinOnlyOnceItSigns)
{
    ExpectNewcomersStayOut({1});
    EXPECT_FALSE(At(1).Sees(At(2)));
    At(1).credentials.ApplyTo(At(1).options);
    Start(1, {1});
    EXPECT_TRUE(MergesWithin(30000));
}

TEST_P(UnsignedSeed, NewcomersThatAreSeedsStartNoSecondCluster)
{
    ExpectNewcomersStayOut({1, 2, 3});
}

TEST_P(UnsignedSeed, SigningClusterThatListsItDoesNotSyncWithIt)
{
    Form(1, {1});
    Start(2, {2});
    for (int number : {3, 4})
        Start(number, {1, 2});
    ExpectSeedStaysUp();
    EXPECT_TRUE(At(3).Sees(At(4)));
    EXPECT_FALSE(At(1).Sees(At(3)));
}

TEST_P(UnsignedSeed, FormerMemberStillFormsItsClusterAgain)
{
    Form(1, {1});
    Start(2, {1, 2}, {3});
    EXPECT_TRUE(network.Until([&] { return At(2).node->engine->phase == SL_PHASE_MEMBER; }, 60000));
}

} // namespace
