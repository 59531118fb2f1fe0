// SPDX-License-Identifier: BSD-3-Clause
// Two nodes with the same name that join before any member knows about either.
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

constexpr int kFirst = 7, kSecond = 8;
constexpr int kNextPort = 1 << 16; // add to a node number for the same IP and the next UDP port

// Returns how many of the two nodes have yielded the name.
size_t yielded(Cluster &cluster, int a, int b)
{
    return cluster.node(a).count_events(SL_EVENT_NAME_IN_USE) +
           cluster.node(b).count_events(SL_EVENT_NAME_IN_USE);
}

// Starts two nodes named "x", each with a different seed.
void start_both(Cluster &cluster, int a, int b, uint64_t apart_ns)
{
    cluster.wall_s += 100;
    cluster.start(a, {1}, "x");
    cluster.run(apart_ns);
    cluster.start(b, {2}, "x");
}

// Stops the node that yields, and checks that the cluster converges on the other one.
void expect_single_winner(Cluster &cluster, int stays, int yields)
{
    ASSERT_TRUE(cluster.run_until([&] { return yielded(cluster, stays, yields) == 1; }, 15 * kS));
    EXPECT_EQ(cluster.node(yields).count_events(SL_EVENT_NAME_IN_USE), 1u);
    EXPECT_GE(cluster.node(stays).count_events(SL_EVENT_NAME_CONFLICT), 1u);
    cluster.kill(yields);
    cluster.run(20 * kS);
    EXPECT_EQ(cluster.node(stays).count_events(SL_EVENT_NAME_IN_USE), 0u);
    EXPECT_TRUE(cluster.converged());
    const sl_view *view = sl_engine_view(cluster.node(1).engine);
    const uint32_t slot = sl_view_find(view, cluster.node(1).id_of("x"), nullptr);
    const sl_endpoint held = sl_cold_identity(sl_view_cold_record(view, slot)).v4;
    EXPECT_TRUE(sl_endpoint_equal(&held, &cluster.node(stays).config.v4));
}

TEST(NameConflictRace, LowerAddressWinsSimultaneousStart)
{
    for (int members : {2, 3, 12}) {
        for (uint64_t seed = 1; seed <= 10; seed++) {
            SCOPED_TRACE(std::to_string(members) + " members, seed " + std::to_string(seed));
            Cluster cluster("lan", seed);
            cluster.delay_ns = 40 * kMs;
            for (int i = 1; i <= members; i++)
                cluster.start(i + 10 * (i > 2), {1});
            cluster.run(5 * kS);
            start_both(cluster, seed % 2 ? kFirst : kSecond, seed % 2 ? kSecond : kFirst,
                       seed * 3 * kMs);
            expect_single_winner(cluster, kFirst, kSecond);
        }
    }
}

TEST(NameConflictRace, SameIpWithDifferentPortConflicts)
{
    for (int later_s : {0, 2}) {
        SCOPED_TRACE(std::to_string(later_s) + " s later");
        Cluster cluster;
        cluster.delay_ns = 40 * kMs;
        form(cluster, 3);
        cluster.wall_s += 100;
        cluster.start(kFirst, {1}, "x");
        cluster.run(later_s * kS);
        cluster.wall_s += later_s;
        cluster.start(kFirst + kNextPort, {2}, "x");
        expect_single_winner(cluster, kFirst, kFirst + kNextPort);
    }
}

class SignedNameConflictRace : public SignedCluster
{
};

// Each member pins the key that it saw first.
TEST_F(SignedNameConflictRace, ExactlyOneOfTwoNodesGivesUpDuplicateName)
{
    cluster.delay_ns = 40 * kMs;
    form(cluster, 4);
    start_both(cluster, kSecond, kFirst, 10 * kMs);
    ASSERT_TRUE(cluster.run_until([&] { return yielded(cluster, kFirst, kSecond) == 1; }, 15 * kS));
    cluster.run(20 * kS);
    EXPECT_EQ(yielded(cluster, kFirst, kSecond), 1u);
}

TEST(NameConflictRace, RestartInSameSecondIsNotConflict)
{
    Cluster cluster;
    cluster.delay_ns = 40 * kMs;
    form(cluster, 4);
    for (int i = 0; i < 20; i++) {
        cluster.kill(4);
        cluster.run(i * 50 * kMs);
        cluster.start(4, {1});
        cluster.run(3 * kS);
        for (auto &[number, n] : cluster.nodes)
            EXPECT_EQ(n->count_events(SL_EVENT_NAME_CONFLICT), 0u) << number << ", restart " << i;
    }
}

// Neither node can query the other's start time, so both keep running. They must report the
// conflict and must not refute each other forever.
TEST(NameConflictRace, MutuallyUnreachableNodesReportConflict)
{
    Cluster cluster;
    cluster.delay_ns = 40 * kMs;
    cluster.reachable = [](int a, int b) { return a + b != kFirst + kSecond; };
    form(cluster, 3);
    start_both(cluster, kFirst, kSecond, 0);
    cluster.run(60 * kS);
    EXPECT_EQ(yielded(cluster, kFirst, kSecond), 0u);
    EXPECT_GE(cluster.node(kFirst).count_events(SL_EVENT_NAME_CONFLICT) +
                  cluster.node(kSecond).count_events(SL_EVENT_NAME_CONFLICT),
              1u);
    EXPECT_LE(cluster.node(1).count_events(SL_EVENT_MEMBER_UPDATED, "x"), 8u);
}

} // namespace
