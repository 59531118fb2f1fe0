// SPDX-License-Identifier: BSD-3-Clause
// Zone failure detection: partitions, recovery, and real zone outages.
#include "lib/engine/engine_state.h"
#include "tests/unit/gossip/detect/zone_fixture.h"

namespace
{

using namespace zone_test;

TEST_F(ZoneReachability, PartitionMarksZonesUnreachableWithoutDeaths)
{
    form(10, 10, 10);
    partition("a");
    ASSERT_TRUE(cluster.run_until(
        [this] {
            return all_find("bc", 'a', true) && all_find("a", 'b', true) &&
                   all_find("a", 'c', true);
        },
        10 * kS));
    cluster.run(60 * kS);
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u);
    EXPECT_LE(events(SL_EVENT_MEMBER_SUSPECT), 30u);
    EXPECT_EQ(events(SL_EVENT_ZONE_UNREACHABLE), 40u);
    EXPECT_EQ(events(SL_EVENT_ZONE_REACHABLE), 0u);
    EXPECT_TRUE(all_find("bc", 'b', false));
    EXPECT_TRUE(all_find("bc", 'c', false));
}

TEST_F(ZoneReachability, ZoneProbeDoesNotStartForMissingOrAlreadyProbedMember)
{
    form(8, 8, 0);
    sl_engine *e = cluster.node(1).engine;
    uint32_t slot = sl_view_find(e->view, cluster.node(1).id_of("n101"), nullptr);
    ASSERT_NE(slot, SL_SLOT_NONE);
    uint32_t zone = sl_zones_get_index(&e->zones, slot);
    EXPECT_FALSE(sl_zone_probe(e, zone, SL_SLOT_NONE));
    EXPECT_TRUE(sl_zone_probe(e, zone, slot));
    EXPECT_FALSE(sl_zone_probe(e, zone, slot)) << "it is being probed";
}

TEST_F(ZoneReachability, ZoneIsReachableSoonAfterHeal)
{
    form(10, 10, 10);
    partition("a");
    cluster.run(30 * kS);
    ASSERT_TRUE(all_find("bc", 'a', true));
    size_t suspected = events(SL_EVENT_MEMBER_SUSPECT);
    heal();
    ASSERT_TRUE(cluster.run_until(
        [this] {
            return all_find("bc", 'a', false) && all_find("a", 'b', false) &&
                   all_find("a", 'c', false);
        },
        5 * kS));
    EXPECT_EQ(events(SL_EVENT_MEMBER_SUSPECT), suspected) << "by probes from before the heal";
    cluster.run(20 * kS);
    EXPECT_EQ(events(SL_EVENT_ZONE_REACHABLE), 40u);
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u);
    EXPECT_TRUE(cluster.converged());
    EXPECT_EQ(cluster.node(1).stats().zones_unreachable, 0u);
}

TEST_F(ZoneReachability, EventsNameTheZone)
{
    form(10, 10, 10);
    partition("b");
    cluster.run(10 * kS);
    sl_cluster hash = sl_cluster_from_name("test");
    size_t seen = 0;
    for (const SeenEvent &e : cluster.node(1).events) {
        if (e.type != SL_EVENT_ZONE_UNREACHABLE)
            continue;
        seen++;
        EXPECT_EQ(e.zone, "b");
        EXPECT_EQ(e.id, sl_derive_id(&hash, SL_HASH_ZONE_ID, "b", 1));
        EXPECT_EQ(e.word, 0u);
    }
    EXPECT_EQ(seen, 1u);
}

TEST_F(ZoneReachability, EachSideOfPartitionDetectsLocalDeaths)
{
    form(10, 10, 10);
    partition("a");
    cluster.run(10 * kS);
    cluster.kill(5);
    cluster.kill(105);
    ASSERT_TRUE(cluster.run_until(
        [this] {
            return all_see_status("a", "n5", SL_DEAD) && all_see_status("bc", "n105", SL_DEAD);
        },
        10 * kS));
    EXPECT_TRUE(all_see_status("bc", "n5", SL_ALIVE));
    heal();
    ASSERT_TRUE(cluster.run_until(
        [this] {
            return all_see_status("abc", "n5", SL_DEAD) && all_see_status("abc", "n105", SL_DEAD);
        },
        20 * kS));
}

TEST_F(ZoneReachability, CrashInReachableZoneIsDetectedWithoutDelay)
{
    uint64_t took_ns[2];
    for (bool with_names : {true, false}) {
        named = with_names;
        cluster.nodes.clear();
        form(10, 10, 10);
        uint64_t began_ns = cluster.now();
        cluster.kill(5);
        ASSERT_TRUE(
            cluster.run_until([this] { return all_see_status("bc", "n5", SL_DEAD); }, 30 * kS));
        took_ns[with_names] = cluster.now() - began_ns;
        EXPECT_EQ(events(SL_EVENT_ZONE_UNREACHABLE), 0u);
    }
    EXPECT_LE(took_ns[true], took_ns[false] + kS);
}

TEST_F(ZoneReachability, ChecksOfReachableZoneAreRateLimited)
{
    form(10, 10, 10);
    sl_engine *e = cluster.node(1).engine;
    uint32_t slot = sl_view_find(e->view, Puppet(cluster, 99, "x").id_of("n105"), nullptr);
    uint32_t zone = sl_zones_get_index(&e->zones, slot);
    auto check = [&] {
        uint64_t before = cluster.node(1).stats().probes;
        sl_zone_probe_canaries(e, zone, slot);
        return cluster.node(1).stats().probes - before;
    };
    uint64_t pause_ns = sl_zone_probe_interval_ns(e, zone, 3 * sl_probe_canary_ping_count(e, zone));
    EXPECT_EQ(check(), 3u);
    cluster.run(pause_ns / 2);
    EXPECT_EQ(check(), 0u);
    cluster.run(pause_ns); // overshoot: an idle engine's clock advances only when it steps
    EXPECT_EQ(check(), 3u);
}

TEST_F(ZoneReachability, FailedReconnectProbeTriggersNoZoneCheck)
{
    passive = 1;
    form(10, 10, 0);
    sl_engine *e = cluster.node(1).engine;
    const uint32_t slot = sl_view_find(e->view, cluster.node(1).id_of("n105"), nullptr);
    const sl_zone_watch *watch = sl_zone_get_detector_state(e, sl_zones_get_index(&e->zones, slot));
    sl_view_mark_validated(e->view, slot);
    cluster.reachable = [](int from, int to) { return !(from == 105 && to == 1); };
    cluster.node(1).step(nullptr);
    ASSERT_TRUE(sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot)));
    cluster.node(1).step(nullptr);
    cluster.run(kS);
    EXPECT_EQ(watch->checked_ns, 0u);
}

TEST_F(ZoneReachability, ZoneChecksRotateThroughMembers)
{
    passive = 1;
    form(10, 10, 0);
    sl_engine *e = cluster.node(1).engine;
    const uint32_t zone = sl_zones_get_index(
        &e->zones, sl_view_find(e->view, cluster.node(1).id_of("n105"), nullptr));
    std::map<int, int> pings;
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.from.ip[15] == 1 && p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_PING)
            pings[p.to.ip[15]]++;
    };
    for (int i = 0; i < 60; i++) {
        cluster.node(1).step(nullptr);
        sl_zone_probe_canaries(e, zone, SL_SLOT_NONE);
        cluster.run(2 *
                    sl_zone_probe_interval_ns(e, zone, 3 * sl_probe_canary_ping_count(e, zone)));
    }
    for (int number = 101; number <= 110; number++) {
        EXPECT_GT(pings[number], 0) << number;
        EXPECT_LT(pings[number], 45) << number;
    }
}

// They are the most likely to be alive if most of the zone has died.
TEST_F(ZoneReachability, ZoneCheckPrefersMembersThatRepliedMostRecently)
{
    passive = 1;
    form(10, 10, 0);
    sl_engine *e = cluster.node(1).engine;
    const auto slot_of = [&](int number) {
        return sl_view_find(e->view, cluster.node(1).id_of("n" + std::to_string(number)), nullptr);
    };
    const uint32_t zone = sl_zones_get_index(&e->zones, slot_of(101));
    for (int i = 0; i < 10; i++) {
        cluster.node(1).step(nullptr);
        for (int number : {101, 102, 103})
            sl_zones_record_reply(&e->zones, slot_of(number));
        sl_zone_probe_canaries(e, zone, SL_SLOT_NONE);
        int probed = 0;
        for (int number : {101, 102, 103})
            probed += sl_probe_is_active(e, slot_of(number), SL_PROBE_CANARY);
        EXPECT_GE(probed, 2) << i;
        cluster.run(2 *
                    sl_zone_probe_interval_ns(e, zone, 3 * sl_probe_canary_ping_count(e, zone)));
    }
}

TEST_F(ZoneReachability, DoesNotApplyToZoneBelowEightMembers)
{
    form(7, 10, 10);
    for (int number : zone('a', 7))
        cluster.kill(number);
    ASSERT_TRUE(cluster.run_until(
        [this] {
            bool all = true;
            for (int number : zone('a', 7))
                all &= all_see_status("bc", "n" + std::to_string(number), SL_DEAD);
            return all;
        },
        30 * kS));
    EXPECT_EQ(events(SL_EVENT_ZONE_UNREACHABLE), 0u);
}

TEST_F(ZoneReachability, DoesNotApplyToUnnamedZone)
{
    named = false;
    form(10, 10, 10);
    for (int number : zone('a', 10))
        cluster.kill(number);
    ASSERT_TRUE(cluster.run_until(
        [this] {
            return all_see_status("bc", "n1", SL_DEAD) && all_see_status("bc", "n10", SL_DEAD);
        },
        30 * kS));
    EXPECT_EQ(cluster.node(101).stats().zone_suspicions, 0u);
}

TEST_F(ZoneReachability, FailedZoneIsDeclaredDeadOnlyAfterTimeout)
{
    zone_timeout_ns = 20 * kS;
    form(10, 10, 10);
    uint64_t began_ns = cluster.now();
    for (int number : zone('a', 10))
        cluster.kill(number);
    ASSERT_TRUE(cluster.run_until([this] { return all_find("bc", 'a', true); }, 10 * kS));
    cluster.run(began_ns + zone_timeout_ns - cluster.now());
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u);
    uint64_t sent = 0;
    for (auto &[number, node] : cluster.nodes)
        sent += node->stats().rumors_sent;
    ASSERT_TRUE(cluster.run_until([this] { return cluster.converged(); }, 15 * kS));
    cluster.run(5 * kS);
    uint64_t sent_after_deaths = 0;
    for (auto &[number, node] : cluster.nodes)
        sent_after_deaths += node->stats().rumors_sent;
    EXPECT_EQ(sent_after_deaths, sent);
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 200u);
    EXPECT_EQ(events(SL_EVENT_ZONE_REACHABLE), 0u);
    EXPECT_TRUE(all_find("bc", 'a', false));
}

TEST_F(ZoneReachability, StallReportLongerThanZoneSilenceDoesNotEndTimeout)
{
    form(10, 10, 10);
    partition("a");
    ASSERT_TRUE(cluster.run_until([this] { return all_find("bc", 'a', true); }, 10 * kS));
    sl_engine_report_stall(cluster.node(101).engine, cluster.now(), SL_STALL_RX_OVERFLOW, 30 * kS);
    cluster.run(20 * kS);
    EXPECT_EQ(cluster.node(101).count_events(SL_EVENT_MEMBER_DEAD), 0u);
}

TEST_F(ZoneReachability, LateJoinerLearnsFromPeersThatZoneIsDead)
{
    zone_timeout_ns = 30 * kS;
    form(10, 10, 10);
    for (int number : zone('a', 10))
        cluster.kill(number);
    cluster.run(15 * kS);
    cluster.start(111, {101}); // its own zone timeout would expire 15 s after the others'
    cluster.run(10 * kS);
    EXPECT_EQ(cluster.node(111).live_count(), 31u);
    cluster.run(15 * kS);
    EXPECT_TRUE(cluster.converged());
}

TEST_F(ZoneReachability, ZoneDeclaredDeadRejoinsAfterPartitionHeals)
{
    zone_timeout_ns = 15 * kS;
    form(10, 10, 10);
    partition("a");
    cluster.run(40 * kS);
    ASSERT_TRUE(all_see_status("bc", "n1", SL_DEAD));
    ASSERT_TRUE(all_see_status("a", "n101", SL_DEAD));
    heal();
    ASSERT_TRUE(cluster.run_until([this] { return cluster.converged(); }, 120 * kS));
}

TEST_F(ZoneReachability, SuspectIsNotDeclaredDeadWhileItsZoneIsUnreachable)
{
    form(10, 10, 10);
    // A member of zone a is suspected while its zone still answers; then the whole zone is
    // isolated.
    cluster.pause(5);
    ASSERT_TRUE(
        cluster.run_until([this] { return all_see_status("bc", "n5", SL_SUSPECT); }, 10 * kS));
    partition("a");
    cluster.resume(5);
    cluster.run(60 * kS);
    EXPECT_TRUE(all_see_status("bc", "n5", SL_SUSPECT));
    heal();
    ASSERT_TRUE(cluster.run_until([this] { return cluster.converged(); }, 20 * kS));
    EXPECT_EQ(events(SL_EVENT_MEMBER_DEAD), 0u);
}

TEST_F(ZoneReachability, ZoneCheckBudgetsMorePingsOnLossyPath)
{
    form(10, 10, 10);
    sl_engine *e = cluster.node(1).engine;
    uint32_t zone_b = sl_zones_get_index(
        &e->zones, sl_view_find(e->view, Puppet(cluster, 99, "x").id_of("n101"), nullptr));
    EXPECT_EQ(sl_probe_canary_ping_count(e, zone_b), e->config.probe_tries + SL_CANARY_HELPERS);
    sl_round_trip_update_loss(&e->detect->round_trips[zone_b], 40, 0); // loss increases the tries
    EXPECT_GT(sl_probe_canary_ping_count(e, zone_b), e->config.probe_tries + SL_CANARY_HELPERS);
}

TEST_F(ZoneReachability, SuspicionsRestartAfterHeal)
{
    form(10, 10, 10);
    partition("a");
    cluster.run(15 * kS);
    Puppet sender(cluster, 99, "n2");
    uint64_t word = sl_word_with_status(cluster.node(3).word(), SL_SUSPECT);
    sender.gossip(cluster.node(101), {sender.accusation("n3", word, "n2")});
    cluster.run(20 * kS);
    ASSERT_EQ(cluster.node(101).status_of("n3"), SL_SUSPECT);
    uint64_t healed_ns = cluster.now();
    cluster.reachable = [](int from, int to) { return from != 3 && to != 3; }; // it cannot refute
    int first = 0;
    ASSERT_TRUE(cluster.run_until(
        [&] {
            for (int number : zone('b', 10))
                first = finds_unreachable(number, 'a') ? first : number;
            return first != 0;
        },
        5 * kS));
    ASSERT_EQ(cluster.node(first).status_of("n3"), SL_SUSPECT);
    EXPECT_GE(suspected_since(first, "n3"), healed_ns);
}

TEST_F(ZoneReachability, DeathsDuringPartitionAreDetectedAfterHeal)
{
    form(10, 10, 10);
    partition("a");
    cluster.run(10 * kS);
    for (int number : zone('a', 9))
        cluster.kill(number);
    cluster.run(5 * kS);
    heal();
    ASSERT_TRUE(cluster.run_until(
        [this] {
            return all_see_status("bc", "n1", SL_DEAD) && all_see_status("bc", "n9", SL_DEAD);
        },
        30 * kS));
    EXPECT_TRUE(all_see_status("bc", "n10", SL_ALIVE));
}

TEST_F(ZoneReachability, SoleSurvivorDeclaresZoneUnreachableWithoutPeerReports)
{
    zone_timeout_ns = 20 * kS;
    form(10, 1, 0);
    for (int number : zone('a', 10))
        cluster.kill(number);
    ASSERT_TRUE(cluster.run_until([this] { return finds_unreachable(101, 'a'); }, 10 * kS));
    ASSERT_TRUE(cluster.run_until([this] { return cluster.node(101).live_count() == 1; }, 40 * kS));
}

TEST_F(ZoneReachability, LocalStallDoesNotCountTowardZoneTimeout)
{
    zone_timeout_ns = 30 * kS;
    form(10, 10, 10);
    partition("a");
    cluster.run(5 * kS);
    ASSERT_TRUE(finds_unreachable(101, 'a'));
    cluster.pause(101);
    cluster.run(20 * kS);
    heal();
    cluster.run(10 * kS);
    cluster.node(101).backlog.clear();
    cluster.resume(101);
    cluster.run(200 * kMs);
    EXPECT_EQ(cluster.node(101).count_events(SL_EVENT_MEMBER_DEAD, "n1"), 0u);
}

TEST_F(ZoneReachability, WorksWithMoreThanThousandZones)
{
    unused_zones = 1100;
    form(8, 8, 8);
    const sl_engine *e = cluster.node(1).engine;
    ASSERT_EQ(e->zones.count, 1104u);
    partition("c");
    EXPECT_TRUE(
        cluster.run_until([&] { return sl_engine_zone_is_unreachable(e, "c", 1); }, 10 * kS));
    EXPECT_FALSE(sl_engine_zone_is_unreachable(e, "b", 1));
    cluster.run(2 * zone_timeout_ns);
    EXPECT_EQ(cluster.node(1).status_of("n201"), SL_DEAD);
    EXPECT_EQ(cluster.node(1).status_of("n101"), SL_ALIVE);
}

TEST_F(ZoneReachability, DeferredAccusationSparesMemberThatReusesTheSlot)
{
    form(8, 10, 0);
    ClusterNode &n1 = cluster.node(1);
    sl_engine *e = n1.engine;
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, n1.id_of("n101"), &word);
    cluster.reachable = [](int from, int to) { return from == 50 || to == 50; };
    cluster.run(10 * kMs);
    n1.step(nullptr);
    ASSERT_FALSE(sl_zone_admit_accusation(e, slot, word, cluster.now(), false));
    sl_retention_reap_member(e, slot);
    n1.step(nullptr);
    cluster.run(2 * cluster.grace_ns);
    Puppet successor(cluster, 50, "n50");
    successor.gossip(n1, {successor.alive("n50", word, 50)});
    ASSERT_EQ(sl_view_find(e->view, n1.id_of("n50"), nullptr), slot);
    sl_zone_handle_reply(e, sl_view_find(e->view, n1.id_of("n102"), nullptr));
    EXPECT_EQ(n1.status_of("n50"), SL_ALIVE);
}

} // namespace
