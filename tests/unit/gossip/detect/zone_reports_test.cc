// SPDX-License-Identifier: BSD-3-Clause
// Zone failure detection when nodes disagree about which zone is unreachable.
#include "lib/engine/engine_state.h"
#include "tests/unit/gossip/detect/zone_fixture.h"

namespace
{

using namespace zone_test;

TEST_F(ZoneReachability, PartitionBridgedByThirdZoneIsNotReported)
{
    form(10, 10, 10);
    cluster.reachable = [](int from, int to) {
        return !(inside("a", from) && inside("b", to)) && !(inside("b", from) && inside("a", to));
    };
    cluster.run(60 * kS);
    EXPECT_EQ(events(SL_EVENT_ZONE_UNREACHABLE), 0u);
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u);
    EXPECT_EQ(events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

TEST_F(ZoneReachability, ZoneBecomesReachableThroughThirdZone)
{
    form(10, 10, 10);
    partition("a");
    cluster.run(20 * kS);
    ASSERT_TRUE(all_find("b", 'a', true));
    cluster.reachable = [](int from, int to) {
        return !(inside("a", from) && inside("b", to)) && !(inside("b", from) && inside("a", to));
    };
    ASSERT_TRUE(cluster.run_until(
        [this] { return all_find("b", 'a', false) && all_find("a", 'b', false); }, 20 * kS));
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u);
}

TEST_F(ZoneReachability, OneWayPartitionCausesNoDeaths)
{
    form(10, 10, 10);
    cluster.reachable = [](int from, int to) { return inside("a", to) || !inside("a", from); };
    cluster.run(60 * kS);
    EXPECT_TRUE(all_find("bc", 'a', true));
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u);
    heal();
    ASSERT_TRUE(cluster.run_until([this] { return cluster.converged(); }, 20 * kS));
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u);
}

TEST_F(ZoneReachability, OneWayPartitionOfTwoZonesCausesNoDeaths)
{
    form(10, 10, 0);
    for (const char *silent : {"a", "b"}) {
        cluster.reachable = [silent](int from, int to) {
            return inside(silent, to) || !inside(silent, from);
        };
        cluster.run(40 * kS);
        EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u) << silent;
        heal();
        ASSERT_TRUE(cluster.run_until([this] { return cluster.converged(); }, 20 * kS));
    }
}

TEST_F(ZoneReachability, SingleIsolatedNodeDeclaresNoZoneUnreachable)
{
    without_helpers = 101;
    zone_timeout_ns = 20 * kS;
    form(10, 10, 10);
    cluster.reachable = [](int from, int to) {
        return (from != 101 || inside("b", to)) && (to != 101 || inside("b", from));
    };
    cluster.run(60 * kS);
    for (auto &[number, node] : cluster.nodes)
        EXPECT_EQ(node->count_events(SL_EVENT_ZONE_UNREACHABLE), 0u) << number;
    EXPECT_EQ(cluster.node(101).stats().zone_suspicions, 2u);
    EXPECT_EQ(cluster.node(101).count_events(SL_EVENT_MEMBER_DEAD), 0u);
}

TEST_F(ZoneReachability, DeathReportedFromInsideZoneIsAppliedImmediately)
{
    form(10, 10, 10);
    partition("a");
    cluster.run(15 * kS);
    ASSERT_TRUE(finds_unreachable(101, 'a'));
    // One frame from zone a crosses the partition.
    Puppet sender(cluster, 99, "n2");
    uint64_t word = sl_word_with_status(cluster.node(3).word(), SL_DEAD);
    sender.gossip(cluster.node(101), {sender.accusation("n3", word, "n2")});
    EXPECT_EQ(cluster.node(101).status_of("n3"), SL_DEAD);
}

TEST_F(ZoneReachability, UnreachableZoneReportMakesReceiverProbeTheZone)
{
    passive = 101; // probes only on request
    form(10, 10, 10);
    partition("a");
    Puppet sender(cluster, 99, "n102");
    uint64_t before = cluster.node(101).stats().probes;
    // The check is jittered, by up to a third of a second in this cluster.
    for (int i = 0; i < 40 && cluster.node(101).stats().probes == before; i++) {
        sender.gossip(cluster.node(101), {zone_report_of("a")});
        cluster.run(10 * kMs);
    }
    EXPECT_EQ(cluster.node(101).stats().probes, before + 3);
    sender.gossip(cluster.node(101), {zone_report_of("a")});
    EXPECT_EQ(cluster.node(101).stats().probes, before + 3) << "the zone is checked only once";
    cluster.run(kS);
    EXPECT_EQ(cluster.node(101).stats().zone_suspicions, 1u);
}

// A report is attributed to the frame's sender, which any holder of the cluster key can forge.
TEST_F(ZoneReachability, ZoneReportWithoutPairKeyIsIgnoredIfPairKeysAreInUse)
{
    passive = 101;
    form(10, 10, 10);
    partition("a");
    Puppet sender(cluster, 99, "n102");
    for (int i = 0; i < 40; i++) {
        cluster.node(101).rx_cluster_key = true;
        sender.gossip(cluster.node(101), {zone_report_of("a")});
        cluster.node(101).rx_cluster_key = false;
        cluster.run(10 * kMs);
    }
    sl_engine *e = cluster.node(101).engine;
    const uint32_t zone =
        sl_zones_get_index(&e->zones, sl_view_find(e->view, sender.id_of("n1"), nullptr));
    EXPECT_EQ(sl_zone_count_reports(e, sl_zone_get_detector_state(e, zone)), 0u);
}

// All nodes get the same report at the same time.
TEST_F(ZoneReachability, ZoneChecksTriggeredByReportAreJittered)
{
    form(20, 20, 10);
    partition("c");
    Puppet sender(cluster, 99, "n102");
    for (int number : zone('a', 20)) {
        uint64_t before = cluster.node(number).stats().probes;
        sender.gossip(cluster.node(number), {zone_report_of("c")});
        EXPECT_LT(cluster.node(number).stats().probes, before + 3) << number;
    }
}

TEST_F(ZoneReachability, ReportsWithInvalidZoneOrSenderAreIgnored)
{
    passive = 101;
    form(10, 10, 10);
    uint64_t before = cluster.node(101).stats().probes;
    Puppet(cluster, 99, "n201").gossip(cluster.node(101), {zone_report_of("b")});
    Puppet(cluster, 99, "nobody").gossip(cluster.node(101), {zone_report_of("a")});
    Puppet(cluster, 99, "n1").gossip(cluster.node(101), {zone_report_of("a")});
    Puppet(cluster, 99, "n102").gossip(cluster.node(101), {zone_report_of("x")});
    EXPECT_EQ(cluster.node(101).stats().probes, before);
}

TEST_F(ZoneReachability, UnreachableZoneReportsExpire)
{
    passive = 101;
    form(10, 10, 10);
    auto finds_unreachable_with_reports_of_age = [this](uint64_t age_ns) {
        sl_engine *e = cluster.node(101).engine;
        for (const char *name : {"n102", "n201"})
            Puppet(cluster, 99, name).gossip(cluster.node(101), {zone_report_of("a")});
        cluster.run(age_ns);
        cluster.node(101).step(nullptr); // update the engine's clock
        uint32_t slot = sl_view_find(e->view, cluster.node(101).id_of("n1"), nullptr);
        uint32_t zone = sl_zones_get_index(&e->zones, slot);
        EXPECT_EQ(e->detect->zone_watches[zone].state, SL_ZONE_OPEN);
        sl_zone_mark_silent(e, zone);
        bool unreachable = finds_unreachable(101, 'a');
        sl_zone_mark_reachable(e, zone);
        return unreachable;
    };
    EXPECT_FALSE(finds_unreachable_with_reports_of_age(60 * kS));
    EXPECT_TRUE(finds_unreachable_with_reports_of_age(2 * kS));
}

TEST_F(ZoneReachability, ReportsDoNotOverrideSuccessfulProbes)
{
    form(10, 10, 10);
    for (int i = 0; i < 50; i++) {
        for (const char *name : {"n102", "n103", "n201"})
            Puppet(cluster, 99, name).gossip(cluster.node(101), {zone_report_of("a")});
        cluster.run(200 * kMs);
    }
    EXPECT_EQ(cluster.node(101).stats().zone_suspicions, 0u);
    EXPECT_FALSE(finds_unreachable(101, 'a'));
}

} // namespace
