// SPDX-License-Identifier: BSD-3-Clause
// The view version, by which programs notice that the set of members that are up has changed.
#include <set>

#include "lib/gossip/detect/zone.h"
#include "lib/host/service.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "tests/unit/modules/authority/policies_fixture.h"

namespace
{

class ViewVersion : public PoliciesCluster
{
  protected:
    // Runs the cluster and returns how often n1's set of up members changed. Checks that the
    // view version increased with every change.
    unsigned RunAndCountChanges(uint64_t duration_ns)
    {
        unsigned changes = 0;
        std::set<std::string> before = UpMembers();
        uint64_t count = sl_engine_view_version(cluster.node(1).engine);
        cluster.run_until(
            [&] {
                const std::set<std::string> now = UpMembers();
                const uint64_t counted = sl_engine_view_version(cluster.node(1).engine);
                EXPECT_GE(counted, count);
                EXPECT_TRUE(now == before || counted > count) << "at " << cluster.now();
                changes += now != before;
                before = now;
                count = counted;
                return false;
            },
            duration_ns);
        return changes;
    }

    std::set<std::string> UpMembers()
    {
        std::set<std::string> up;
        for (const char *name : {"n2", "n3", "n4", "n5"}) {
            if (sl_engine_member_is_up(cluster.node(1).engine, cluster.node(1).id_of(name)))
                up.insert(name);
        }
        return up;
    }
};

TEST_F(ViewVersion, IsStableWithoutChanges)
{
    form(cluster, 5);
    cluster.run(5 * kS);
    const uint64_t before = sl_engine_view_version(cluster.node(1).engine);
    cluster.run(20 * kS);
    EXPECT_EQ(before, sl_engine_view_version(cluster.node(1).engine));
}

TEST_F(ViewVersion, RisesWhenAMemberDiesAndComesBack)
{
    form(cluster, 5);
    cluster.kill(5);
    EXPECT_EQ(1u, RunAndCountChanges(20 * kS));
    cluster.wall_s += 100;
    cluster.start(5, {1});
    EXPECT_EQ(1u, RunAndCountChanges(5 * kS));
}

// One member replaces the other, so the number of unreachable members stays the same.
TEST_F(ViewVersion, RisesWhenAnotherMemberIsReachedOnlyThroughHelpers)
{
    int blocked = 2;
    form(cluster, 5);
    cluster.reachable = [&](int from, int to) { return from != blocked || to != 1; };
    EXPECT_EQ(1u, RunAndCountChanges(20 * kS));
    blocked = 3;
    EXPECT_GE(RunAndCountChanges(20 * kS), 1u);
    EXPECT_EQ((std::set<std::string>{"n2", "n4", "n5"}), UpMembers());
}

TEST_F(ViewVersion, RisesWhenFastProbeNeighborFails)
{
    struct sl_fastprobe_config fastprobe = {};
    fastprobe.interval_ns = 10 * kMs;
    fastprobe.multiplier = 3;
    strcpy(fastprobe.names[fastprobe.name_count++], "n2");
    cluster.configure = [&](sl_config &c) {
        c.fastprobe = strcmp(c.name, "n1") == 0 ? &fastprobe : nullptr;
        c.bandwidth_limit = c.join_bandwidth_limit = 50000000;
    };
    form(cluster, 5);
    cluster.run(1 * kS);
    cluster.reachable = [](int from, int to) { return from != 2 || to != 1; };
    EXPECT_EQ(1u, RunAndCountChanges(500 * kMs));
    cluster.reachable = [](int, int) { return true; };
    EXPECT_EQ(1u, RunAndCountChanges(5 * kS));
}

TEST_F(ViewVersion, RisesWhenAMemberIsRevokedAndAllowed)
{
    form(cluster, 5);
    ASSERT_EQ(0, put(2, policy(SL_POLICY_REVOKE, "member/n4", 1)));
    EXPECT_EQ(1u, RunAndCountChanges(5 * kS));
    ASSERT_EQ(0, put(2, policy(SL_POLICY_ALLOW, "member/n4", 2)));
    EXPECT_GE(RunAndCountChanges(5 * kS), 1u) << "n4 drains until it knows that it is allowed";
    EXPECT_EQ(4u, UpMembers().size());
}

TEST_F(ViewVersion, RisesWhenMaintenanceStartsAndExpires)
{
    form(cluster, 5);
    const sl_service_command command = {20 * kS, SL_SERVICE_MAINTENANCE, 0};
    ASSERT_EQ(
        0, sl_service_announce(cluster.node(3).engine, cluster.now(), &command, sizeof(command)));
    EXPECT_EQ(1u, RunAndCountChanges(10 * kS));
    EXPECT_EQ(1u, RunAndCountChanges(20 * kS));
}

TEST_F(ViewVersion, RisesWithEveryDeathAndEveryReturn)
{
    cluster.configure = [](sl_config &) {}; // no authority, whose policy records would go stale
    form(cluster, 5);
    for (int restart = 0; restart < 3; restart++) {
        cluster.kill(5);
        EXPECT_EQ(1u, RunAndCountChanges(20 * kS));
        cluster.wall_s += 100;
        cluster.start(5, {1});
        EXPECT_EQ(1u, RunAndCountChanges(5 * kS));
    }
}

TEST_F(ViewVersion, RisesWhenZoneBecomesUnreachable)
{
    cluster.configure = [](sl_config &c) {
        strcpy(c.zone, c.v4.ip[15] <= 3 ? "near" : "far");
        c.zone_timeout_ns = 300 * kS;
    };
    form(cluster, 3 + 2 * SL_ZONE_RULE_MEMBERS_MIN);
    cluster.reachable = [](int from, int to) { return (from <= 3) == (to <= 3); };
    EXPECT_EQ(1u, RunAndCountChanges(30 * kS)) << "n4 and n5 go at once";
    cluster.reachable = [](int, int) { return true; };
    EXPECT_EQ(1u, RunAndCountChanges(30 * kS));
}

} // namespace
