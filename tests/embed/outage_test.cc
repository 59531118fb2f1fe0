/* SPDX-License-Identifier: BSD-3-Clause */
/* A load balancer's pool during backend failures and gossip outages. */
#include <starling/state.h>

#include <gtest/gtest.h>

#include "lib/host/service.h"
#include "lib/libstarling/embedded.h"
#include "tests/embed/network.h"
#include "tests/embed/pools.h"

namespace
{
class Outage : public testing::TestWithParam<bool> /* true enables fast probes */
{
  protected:
    ~Outage() override
    {
        sl_pool_destroy(pool);
    }

    void StartCluster(unsigned count, bool include_self = false)
    {
        balancer.options.neighbor_tag = GetParam() ? "role=backend" : nullptr;
        balancer.Start();
        for (unsigned i = 0; i < count; i++) {
            backends.push_back(
                std::make_unique<Host>(network, "b" + std::to_string(i), (uint8_t)(i + 1)));
            backends[i]->Start({&balancer});
            ASSERT_EQ(0, sl_node_set(backends[i]->node, 0, "tag/role", 8, "backend", 7, 0));
        }
        ASSERT_EQ(0, CreatePool(balancer.node, &pool, "role=backend", include_self));
        ASSERT_TRUE(Until([&] { return CountOf(pool) == count; }));
        Run(1000);
    }

    bool Until(const std::function<bool()> &condition, uint64_t timeout_ms = 20000)
    {
        return network.Until([&] { return Refresh(pool), condition(); }, timeout_ms);
    }

    /* Advance time and return the smallest pool size seen. */
    unsigned Run(uint64_t ms)
    {
        unsigned min_size = UINT32_MAX;
        Until([&] { return min_size = std::min(min_size, CountOf(pool)), false; }, ms);
        return min_size;
    }

    void BlockGossip()
    {
        for (const auto &backend : backends)
            network.blocked_links.insert({{&balancer, backend.get()}, {backend.get(), &balancer}});
    }

    Network network;
    Host balancer{network, "balancer", 100};
    std::vector<std::unique_ptr<Host>> backends;
    struct sl_pool *pool = nullptr;
};

INSTANTIATE_TEST_SUITE_P(, Outage, testing::Bool());

TEST_P(Outage, IsolatedNodeFreezesMemberPoolUntilRecovery)
{
    StartCluster(6);
    EXPECT_FALSE(sl_pool_is_held(pool));
    BlockGossip();
    EXPECT_GT(Run(500), 0u) << "fast probes fail before isolation is detected";
    EXPECT_EQ(6u, Run(60000));
    EXPECT_FALSE(balancer.Sees(*backends[0]));
    EXPECT_TRUE(sl_pool_is_held(pool));
    network.blocked_links.clear();
    EXPECT_EQ(6u, Run(6000));
    EXPECT_FALSE(sl_pool_is_held(pool));
}

/* Caused by a one-way firewall rule, or by encrypting with a key that peers lack. */
TEST_P(Outage, OutboundLossFreezesMemberPool)
{
    StartCluster(12);
    for (const auto &backend : backends)
        network.blocked_links.insert({&balancer, backend.get()});
    EXPECT_GE(Run(500), GetParam() ? 1u : 11u);
    EXPECT_EQ(12u, Run(15000));
    EXPECT_TRUE(sl_pool_is_held(pool));
    network.blocked_links.clear();
    EXPECT_EQ(12u, Run(8000));
    EXPECT_FALSE(sl_pool_is_held(pool));
}

TEST_P(Outage, InboundLossFreezesMemberPool)
{
    StartCluster(4);
    for (const auto &backend : backends)
        network.blocked_links.insert({backend.get(), &balancer});
    EXPECT_GT(Run(1000), 0u);
    EXPECT_EQ(4u, Run(15000));
    network.blocked_links.clear();
    EXPECT_EQ(4u, Run(8000));
    EXPECT_FALSE(sl_pool_is_held(pool));
}

TEST_P(Outage, MemberAddedAfterOneOutageStaysInPoolDuringNext)
{
    StartCluster(2);
    backends.clear();
    Run(10000);
    backends.push_back(std::make_unique<Host>(network, "new", 9));
    backends[0]->Start({&balancer});
    ASSERT_EQ(0, sl_node_set(backends[0]->node, 0, "tag/role", 8, "backend", 7, 0));
    ASSERT_TRUE(Until([&] { return FindIn(pool, &backends[0]->endpoint).id != 0; }));
    BlockGossip();
    Run(10000);
    EXPECT_NE(0u, FindIn(pool, &backends[0]->endpoint).id);
}

TEST_P(Outage, IsolatedNodeKeepsItsOnlyBackendInPool)
{
    StartCluster(1);
    BlockGossip();
    EXPECT_EQ(1u, Run(10000));
    EXPECT_TRUE(sl_pool_is_held(pool));
}

TEST_P(Outage, IsolationDoesNotRestoreDeadMember)
{
    StartCluster(3);
    backends[0]->Kill();
    ASSERT_TRUE(Until([&] { return CountOf(pool) == 2; }));
    Run(1000);
    BlockGossip();
    Run(10000);
    EXPECT_EQ(2u, CountOf(pool));
    EXPECT_EQ(0u, FindIn(pool, &backends[0]->endpoint).id);
}

TEST_P(Outage, DeathDuringIsolationIsAppliedAfterRecovery)
{
    StartCluster(3);
    BlockGossip();
    Run(20000);
    backends[0]->Kill();
    network.blocked_links.clear();
    EXPECT_TRUE(Until([&] { return !sl_pool_is_held(pool); }, 7000));
    EXPECT_EQ(2u, CountOf(pool));
}

TEST_P(Outage, SingleFailureRemovesMemberImmediately)
{
    StartCluster(3);
    backends[0]->Kill();
    ASSERT_TRUE(Until([&] { return !balancer.Sees(*backends[0]); }, GetParam() ? 40 : 500));
    EXPECT_EQ(2u, CountOf(pool));
    EXPECT_EQ(GetParam(), balancer.Count(SL_EVENT_NEIGHBOR_DOWN, "b0") == 1);
}

TEST_P(Outage, PoolEmptiesIfAllBackendsDieAndNodeIsNotIsolated)
{
    StartCluster(2);
    Host other(network, "other", 101);
    other.Start({&balancer});
    Run(1000);
    backends.clear();
    EXPECT_TRUE(Until([&] { return CountOf(pool) == 0; }, 2000));
    EXPECT_FALSE(sl_pool_is_held(pool));
}

TEST_P(Outage, PoolEmptiesIfPeersAreConfirmedDown)
{
    StartCluster(2);
    backends.clear();
    EXPECT_GT(Run(10000), 0u);
    sl_engine_report_peers_down(balancer.node->engine, network.now_ns);
    EXPECT_EQ(1, Refresh(pool));
    EXPECT_EQ(0u, CountOf(pool));
}

TEST_P(Outage, IsolatedNodeThatIsAlsoBackendKeepsOnlyItselfInPool)
{
    StartCluster(2, true);
    ASSERT_EQ(0, sl_node_set(balancer.node, network.now_ns, "tag/role", 8, "backend", 7, 0));
    ASSERT_TRUE(Until([&] { return CountOf(pool) == 3; }));
    backends.clear();
    Run(10000);
    EXPECT_EQ(1u, CountOf(pool));
}

TEST_P(Outage, PoolDoesNotKeepTheLastMemberIfItLeaves)
{
    StartCluster(1);
    ASSERT_EQ(0, sl_node_leave(backends[0]->node, network.now_ns));
    ASSERT_TRUE(Until([&] { return !balancer.Sees(*backends[0]); }));
    EXPECT_EQ(0u, CountOf(pool));
}

TEST_P(Outage, PoolDoesNotKeepTheLastMemberIfItDrains)
{
    const struct sl_service_command drain = {0, SL_SERVICE_DRAINING, 0};
    StartCluster(1);
    sl_node_poll(backends[0]->node, network.now_ns);
    ASSERT_EQ(
        0, sl_service_announce(backends[0]->node->engine, network.now_ns, &drain, sizeof(drain)));
    ASSERT_TRUE(Until([&] { return !balancer.Sees(*backends[0]); }));
    EXPECT_EQ(0u, CountOf(pool));
}

TEST_P(Outage, ShortIsolationFreezesMemberPoolOnlyBriefly)
{
    StartCluster(3);
    const uint64_t begun_ns = network.now_ns;
    BlockGossip();
    backends[0]->Kill();
    ASSERT_TRUE(Until([&] { return sl_pool_is_held(pool); }));
    const uint64_t outage_ms = (network.now_ns - begun_ns) / 1000000;
    network.blocked_links.clear();
    EXPECT_TRUE(Until([&] { return CountOf(pool) < 3; }, 2 * outage_ms + 2000));
}

TEST_P(Outage, RestartedNodeUsesSavedPoolForLookupsAndRejoining)
{
    StartCluster(3);
    std::vector<struct sl_pool_member> saved = MembersOf(pool);
    const auto count = (unsigned)saved.size();
    const uint64_t chosen = PickFrom(pool, 7).id;
    sl_pool_destroy(pool);
    balancer.Kill();
    backends[0]->Kill();
    BlockGossip();
    balancer.options.unix_time_ns += 100000000000;
    ASSERT_EQ(0, sl_node_create(&balancer.options, network.now_ns, &balancer.node, nullptr));
    ASSERT_EQ(0, CreatePool(balancer.node, &pool, "role=backend"));
    std::swap(saved[0], saved[1]);
    EXPECT_EQ(-EINVAL, sl_pool_restore(pool, saved.data(), count));
    std::swap(saved[0], saved[1]);
    ASSERT_EQ(0, sl_pool_restore(pool, saved.data(), count));
    ASSERT_EQ(0, sl_node_join(balancer.node, network.now_ns, nullptr, 0));
    EXPECT_EQ(3u, Run(2000));
    EXPECT_EQ(chosen, PickFrom(pool, 7).id);
    EXPECT_TRUE(sl_pool_is_held(pool));
    EXPECT_EQ(-EALREADY, sl_pool_restore(pool, saved.data(), count));
    EXPECT_EQ(1u, balancer.Count(SL_EVENT_SELF_JOINED, balancer.name))
        << "it begins no second cluster";
    network.blocked_links.clear();
    EXPECT_EQ(2u, Run(15000));
    EXPECT_FALSE(sl_pool_is_held(pool));
}

TEST_P(Outage, RestoredPoolIsKeptWhileJoining)
{
    StartCluster(3);
    const std::vector<struct sl_pool_member> saved = MembersOf(pool);
    const auto count = (unsigned)saved.size();
    sl_pool_destroy(pool);
    balancer.Kill();
    balancer.options.unix_time_ns += 100000000000;
    balancer.Start({backends[0].get()});
    ASSERT_EQ(0, CreatePool(balancer.node, &pool, "role=backend"));
    ASSERT_EQ(0, sl_pool_restore(pool, saved.data(), count));
    EXPECT_EQ(3u, Run(2000));
    EXPECT_FALSE(sl_pool_is_held(pool));
}

TEST_P(Outage, FatalErrorStopsNodeAndFreezesMemberPool)
{
    static std::vector<std::string> reasons;
    reasons.clear();
    balancer.options.failed = [](void *, const char *reason) { reasons.push_back(reason); };
    StartCluster(2);
    /* Trigger the engine's assertion that time never goes backward. */
    sl_engine_report_stall(balancer.node->engine, UINT64_MAX / 2, SL_STALL_LATE_STEP, 0);
    EXPECT_EQ(UINT64_MAX, sl_node_poll(balancer.node, network.now_ns));
    EXPECT_EQ(-ENOTRECOVERABLE, sl_node_leave(balancer.node, network.now_ns));
    EXPECT_TRUE(Until([&] { return !backends[0]->Sees(balancer); }));
    EXPECT_EQ(2u, CountOf(pool));
    EXPECT_TRUE(sl_pool_is_held(pool));
    ASSERT_EQ(1u, reasons.size());
    EXPECT_NE(std::string::npos, reasons[0].find("assertion failed")) << reasons[0];
    EXPECT_EQ(-ENOTRECOVERABLE, sl_pool_refresh(pool));
    EXPECT_EQ(-ENOTRECOVERABLE, sl_node_set_cluster_keys(balancer.node, "", nullptr));
    balancer.Kill();
    EXPECT_EQ(2u, CountOf(pool));
    EXPECT_TRUE(sl_pool_is_held(pool)) << "a node that has ended knows nothing of them";
}

TEST(EmbeddedNeighbors, FastProbesApplyOnlyToNamedMembers)
{
    static const char *const names[] = {"b", nullptr};
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), c(network, "c", 3);
    a.options.neighbors = names;
    a.options.neighbor_interval_ns = 5000000;
    a.options.neighbor_multiplier = 2;
    a.Start();
    b.Start({&a});
    c.Start({&a});
    network.Run(1000);
    b.Kill();
    c.Kill();
    network.Run(15);
    EXPECT_FALSE(a.Sees(b));
    EXPECT_TRUE(a.Sees(c));
}
} // namespace
