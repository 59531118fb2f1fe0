// SPDX-License-Identifier: BSD-3-Clause
// Two nodes of one name that start so close together that no member knows one when the other asks.
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

constexpr int kFirst = 7, kSecond = 8;
constexpr int kNextPort = 1 << 16; // added to a number: the same address behind another port

// How many of the two have given the name up.
size_t yielded(Cluster &cluster, int a, int b)
{
    return cluster.node(a).count_events(SL_EVENT_NAME_IN_USE) +
           cluster.node(b).count_events(SL_EVENT_NAME_IN_USE);
}

// Each has a seed of its own, and the members are far away.
void start_both(Cluster &cluster, int a, int b, uint64_t apart_ns)
{
    cluster.wall_s += 100;
    cluster.start(a, {1}, "x");
    cluster.run(apart_ns);
    cluster.start(b, {2}, "x");
}

// The host ends a node that yields. Then all hold the other one.
void expect_one_goes_on(Cluster &cluster, int stays, int yields)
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
    const sl_endpoint held = sl_cold_identity(sl_view_cold(view, slot)).v4;
    EXPECT_TRUE(sl_endpoint_equal(&held, &cluster.node(stays).config.v4));
}

TEST(NamesakeRace, OfTwoThatStartAtOnceTheLowerAddressGoesOn)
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
            expect_one_goes_on(cluster, kFirst, kSecond);
        }
    }
}

TEST(NamesakeRace, OneAddressBehindTwoPortsIsTwoNodes)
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
        expect_one_goes_on(cluster, kFirst, kFirst + kNextPort);
    }
}

class SignedNamesakeRace : public SignedCluster
{
};

// Each member keeps to the key that it saw first.
TEST_F(SignedNamesakeRace, MembersWhoseKeysOthersPinComeDownToOne)
{
    cluster.delay_ns = 40 * kMs;
    form(cluster, 4);
    start_both(cluster, kSecond, kFirst, 10 * kMs);
    ASSERT_TRUE(cluster.run_until([&] { return yielded(cluster, kFirst, kSecond) == 1; }, 15 * kS));
    cluster.run(20 * kS);
    EXPECT_EQ(yielded(cluster, kFirst, kSecond), 1u);
}

TEST(NamesakeRace, ARestartInTheSameSecondIsNoConflict)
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

// Neither can ask the other when it started, so both go on. But users are notified, and the two do
// not outbid each other without end.
TEST(NamesakeRace, TwoWithoutAPathBetweenThemAreReported)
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
