// SPDX-License-Identifier: BSD-3-Clause
// A node that is stalled or isolated must not blame other members for missing replies.
#include <algorithm>

#include "tests/unit/gossip/detect/probe_fixture.h"

class Stall : public ProbeFixture
{
  protected:
    // The ACK carries the node's rumors.
    void Ping(Puppet &from)
    {
        from.probe_frame(node(), SL_FRAME_PING, 7,
                         {m.id_of("n1"), m.id_of(from.name), node().word()});
    }

    // Delivers an accusation of the node itself.
    void AccuseLocalNode(sl_status status)
    {
        uint64_t word = sl_word_with_status(node().word(), status);
        helpers[0].gossip(node(), {m.accusation("n1", word, "h1")});
        ASSERT_GT(node().word(), word);
    }
};

TEST_F(Stall, RxOverflowRestartsProbesAndDegradesHealth)
{
    Start();
    helpers[0].nacks = true;
    Probe();
    cluster.run(150 * kMs);
    uint32_t number = FirstPingNumber();
    m.received.clear();
    sl_engine_report_stall(&engine(), cluster.now(), SL_STALL_RX_OVERFLOW, 100 * kMs);
    EXPECT_EQ(node().stats().stalls, 1u);
    EXPECT_EQ(engine().health.score, 1u);
    node().step(nullptr);
    cluster.run(250 * kMs);
    EXPECT_NE(FirstPingNumber(), 0u);
    EXPECT_NE(FirstPingNumber(), number);
}

TEST_F(Stall, ContinuousOverflowDefersSuspicionForBoundedTime)
{
    Start();
    for (Puppet &h : helpers)
        h.nacks = true;
    Probe();
    uint64_t from = cluster.now();
    while (!Suspected() && cluster.now() < from + 60 * kS) {
        cluster.run(50 * kMs);
        helpers[0].introduce(node()); // sends now and then
        sl_engine_report_stall(&engine(), cluster.now(), SL_STALL_RX_OVERFLOW, 50 * kMs);
        node().step(nullptr);
    }
    uint64_t max_delay_ns = 8 * node().config.suspicion_max_ns;
    EXPECT_GE(cluster.now() - from, max_delay_ns);
    EXPECT_LE(cluster.now() - from, max_delay_ns + 5 * kS);
}

TEST_F(Stall, MissedPollsExtendProbeWindow)
{
    Start();
    helpers[0].nacks = true;
    uint64_t from = cluster.now(), window = Window();
    Probe();
    cluster.run(150 * kMs);
    sl_engine_report_stall(&engine(), cluster.now(), SL_STALL_MISSED_POLLS, 100 * kMs);
    node().step(nullptr);
    ASSERT_TRUE(cluster.run_until([&] { return Suspected(); }, 5 * kS));
    EXPECT_EQ(cluster.now() - from, window + 100 * kMs);
}

TEST_F(Stall, LocalStallRestartsFinalProbeOfSuspect)
{
    Start();
    for (Puppet &h : helpers)
        h.nacks = h.acks = true;
    Probe();
    ASSERT_TRUE(cluster.run_until([&] { return Suspected(); }, 5 * kS));
    auto final_is_on = [&] { return sl_probe_is_active(&engine(), SlotOf("m"), SL_PROBE_FINAL); };
    ASSERT_TRUE(cluster.run_until(final_is_on, 5 * kS));
    cluster.run(200 * kMs);
    uint64_t from = cluster.now();
    sl_engine_report_stall(&engine(), cluster.now(), SL_STALL_MISSED_POLLS, 100 * kMs);
    node().step(nullptr);
    ASSERT_TRUE(cluster.run_until([&] { return node().status_of("m") == SL_DEAD; }, 10 * kS));
    const sl_config &c = node().config;
    EXPECT_GE(cluster.now() - from,
              (c.probe_tries * c.probe_try_interval_ns + c.probe_helper_wait_ns) / 2);
}

// Other nodes' evidence does not depend on whether this node could receive.
TEST_F(Stall, LocalStallDoesNotExtendSuspicionsRaisedByOtherNodes)
{
    Start();
    m.gossip(node(), {m.accusation("m", sl_word_with_status(m.word, SL_SUSPECT), "h1")});
    ASSERT_TRUE(Suspected());
    uint32_t entry = sl_slot_map_find(&engine().detect->suspicion_map, SlotOf("m"));
    ASSERT_NE(entry, SL_ENTRY_NONE);
    const sl_suspicion &s = engine().detect->suspicions[entry];
    uint64_t due_ns = s.timer.deadline_ns, started_ns = s.started_ns;
    cluster.run(50 * kMs);
    sl_engine_report_stall(&engine(), cluster.now(), SL_STALL_MISSED_POLLS, 50 * kMs);
    EXPECT_EQ(s.timer.deadline_ns, due_ns);
    EXPECT_EQ(s.started_ns, started_ns);
}

TEST_F(Stall, NodeDeclaredDeadRestartsItsActiveProbes)
{
    Start();
    helpers[0].nacks = true;
    Probe();
    cluster.run(150 * kMs);
    uint32_t probe = FirstPingNumber() / SL_TRIES_MAX;
    m.received.clear();
    AccuseLocalNode(SL_SUSPECT);
    EXPECT_EQ(node().stats().stalls, 0u) << "this must not count as a stall";
    AccuseLocalNode(SL_DEAD);
    EXPECT_EQ(node().stats().stalls, 1u);
    cluster.run(250 * kMs);
    EXPECT_NE(FirstPingNumber(), 0u);
    EXPECT_NE(FirstPingNumber() / SL_TRIES_MAX, probe);
}

TEST_F(Stall, NodeDeclaredDeadRestartsTimersOfUnconfirmedDeaths)
{
    Start();
    m.acks = true;
    helpers[1].gossip(node(), {m.accusation("m", sl_word_with_status(m.word, SL_DEAD), "h1")});
    cluster.run(node().config.dissemination_ns - kMs);
    ASSERT_TRUE(Suspected());
    AccuseLocalNode(SL_DEAD);
    cluster.run(node().config.suspicion_min_ns - kMs);
    EXPECT_TRUE(Suspected());
    cluster.run(2 * kMs);
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
}

TEST_F(Stall, NodeDeclaredDeadStopsGossipingDeathsItDeclared)
{
    Start();
    for (Puppet &h : helpers)
        h.nacks = h.acks = true;
    Probe();
    ASSERT_TRUE(cluster.run_until([&] { return node().status_of("m") == SL_DEAD; }, 10 * kS));
    std::vector<uint8_t> death = m.accusation("m", sl_word_with_status(m.word, SL_DEAD), "n1");
    size_t death_rumors = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        death_rumors += std::search(p.bytes.begin(), p.bytes.end(), death.begin(), death.end()) !=
                        p.bytes.end();
    };
    uint64_t rounds = node().stats().gossip_rounds + 1;
    ASSERT_TRUE(cluster.run_until([&] { return node().stats().gossip_rounds > rounds; }, kS));
    death_rumors = 0;
    Ping(helpers[1]);
    ASSERT_EQ(death_rumors, 1u);
    AccuseLocalNode(SL_DEAD);
    Ping(helpers[2]);
    cluster.run(kS);
    EXPECT_EQ(death_rumors, 1u);
}

TEST_F(Stall, NodeThatReceivesNothingDuringFinalProbeDeclaresNoDeath)
{
    Start();
    for (Puppet &h : helpers)
        h.nacks = h.acks = true;
    Probe();
    ASSERT_TRUE(cluster.run_until([&] { return Suspected(); }, 5 * kS));
    cluster.run(100 * kMs);
    // A frame has arrived since the suspicion began.
    helpers[0].gossip(node(), {m.accusation("m", sl_word_with_status(m.word, SL_SUSPECT), "h1")});
    for (Puppet &h : helpers)
        h.nacks = h.acks = false;
    cluster.run(4 * node().config.suspicion_max_ns);
    EXPECT_TRUE(Suspected());
    EXPECT_EQ(node().stats().deaths_declared, 0u);
}

TEST_F(Stall, LocalPauseIsExcludedFromRtt)
{
    Start();
    m.acks = true;
    Probe();
    cluster.pause(1);
    cluster.run(300 * kMs);
    cluster.resume(1);
    EXPECT_EQ(engine().detect->probes_used, 0u) << "answered";
    EXPECT_EQ(node().stats().path_rtt_ns, 0u);
    Probe();
    cluster.run(100 * kMs);
    EXPECT_NE(node().stats().path_rtt_ns, 0u);
}

TEST(Isolated, NodeWithLinkDownNeverAccuses)
{
    Cluster cluster("lan");
    form(cluster, 6);
    cluster.reachable = [](int from, int to) { return from != 1 && to != 1; };
    ClusterNode &isolated = cluster.node(1);
    for (int i = 0; i < 1200; i++) {
        cluster.run(100 * kMs);
        sl_engine_report_stall(isolated.engine, cluster.now(), SL_STALL_LINK_DOWN, 100 * kMs);
        isolated.step(nullptr);
    }
    EXPECT_EQ(isolated.count_events(SL_EVENT_MEMBER_SUSPECT), 0u);
    EXPECT_EQ(isolated.count_events(SL_EVENT_MEMBER_DEAD), 0u);
    EXPECT_EQ(isolated.stats().health, 0u + SL_HEALTH_MAX);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
}

TEST(Isolated, IsolationIsReportedWithinFailureDetectionTime)
{
    for (int size : {2, 5, 40}) {
        Cluster cluster("lan");
        form(cluster, size);
        cluster.run(10 * kS);
        ClusterNode &isolated = cluster.node(1);
        EXPECT_EQ(isolated.count_events(SL_EVENT_ISOLATED), 0u) << "before, " << size;
        cluster.reachable = [](int from, int to) { return from != 1 && to != 1; };
        EXPECT_TRUE(cluster.run_until([&] { return isolated.stats().isolated == 1; }, 3 * kS))
            << size;
        EXPECT_EQ(isolated.live_count(), (size_t)size) << "no member's word has changed";
        cluster.run(5 * kS);
        EXPECT_EQ(isolated.count_events(SL_EVENT_ISOLATED), 1u);
        EXPECT_EQ(isolated.count_events(SL_EVENT_RECONNECTED), 0u);
        cluster.reachable = [](int, int) { return true; };
        EXPECT_TRUE(cluster.run_until([&] { return isolated.stats().isolated == 0; }, 30 * kS));
        EXPECT_EQ(isolated.count_events(SL_EVENT_RECONNECTED), 1u);
    }
}

// With fewer survivors, one of them may by chance receive nothing for a whole suspicion timeout.
TEST(Isolated, MassFailureIsNotIsolation)
{
    Cluster cluster("lan");
    form(cluster, 20);
    for (int i = 7; i <= 20; i++)
        cluster.kill(i);
    cluster.run(60 * kS);
    for (int i = 1; i <= 6; i++)
        EXPECT_EQ(cluster.node(i).count_events(SL_EVENT_ISOLATED), 0u) << i;
}

// Runs the cluster and, like the host, tells the engine that its link works and its peers are down.
static void run_with_host(Cluster &cluster, ClusterNode &isolated, uint64_t duration_ns)
{
    for (uint64_t end_ns = cluster.now() + duration_ns; cluster.now() < end_ns;) {
        cluster.run(100 * kMs);
        if (sl_engine_all_peers_silent(isolated.engine))
            sl_engine_report_peers_down(isolated.engine, cluster.now());
    }
}

TEST(Isolated, NodeWithWorkingLinkDeclaresAllPeersDeadPromptly)
{
    for (int size : {3, 5}) {
        Cluster cluster("lan");
        form(cluster, size);
        cluster.run(10 * kS);
        ClusterNode &isolated = cluster.node(1);
        EXPECT_FALSE(sl_engine_all_peers_silent(isolated.engine));
        for (int i = 2; i <= size; i++)
            cluster.kill(i);
        run_with_host(cluster, isolated, 3 * kS);
        EXPECT_EQ(isolated.live_count(), 1u) << size;
        EXPECT_EQ(isolated.count_events(SL_EVENT_ISOLATED), 0u) << size;
    }
}

TEST(Isolated, PeersDownHintFromApplicationIsClearedByReplyOrTimeout)
{
    Cluster cluster("lan");
    form(cluster, 6);
    ClusterNode &isolated = cluster.node(1);
    sl_engine_report_peers_down(isolated.engine, cluster.now());
    EXPECT_TRUE(sl_isolation_were_peers_reported_down(isolated.engine));
    cluster.run(500 * kMs);
    EXPECT_FALSE(sl_isolation_were_peers_reported_down(isolated.engine)) << "one answered";
    cluster.reachable = [](int from, int to) { return from != 1 && to != 1; };
    cluster.run(500 * kMs);
    sl_engine_report_peers_down(isolated.engine, cluster.now());
    cluster.run(isolated.config.suspicion_max_ns / 2);
    EXPECT_TRUE(sl_isolation_were_peers_reported_down(isolated.engine));
    cluster.run(isolated.config.suspicion_max_ns);
    EXPECT_FALSE(sl_isolation_were_peers_reported_down(isolated.engine))
        << "the host said nothing more";
}

TEST(Isolated, IsolatedNodeDelaysDeclaringPeersDead)
{
    Cluster cluster("lan");
    form(cluster, 6);
    cluster.reachable = [](int from, int to) { return from != 1 && to != 1; };
    ClusterNode &isolated = cluster.node(1);
    cluster.run(7 * isolated.config.suspicion_max_ns);
    EXPECT_EQ(isolated.stats().deaths_declared, 0u);
    EXPECT_EQ(cluster.node(2).status_of("n1"), SL_DEAD) << "the others have each other";
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    EXPECT_EQ(isolated.count_events(SL_EVENT_MEMBER_DEAD), 0u);
}

TEST(Isolated, OutageOfNineSuspicionTimeoutsDeclaresNoDeaths)
{
    Cluster cluster("lan");
    form(cluster, 30);
    cluster.reachable = [](int from, int to) { return from != 1 && to != 1; };
    ClusterNode &isolated = cluster.node(1);
    cluster.run(9 * isolated.config.suspicion_max_ns + isolated.config.suspicion_min_ns / 2);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    EXPECT_EQ(isolated.count_events(SL_EVENT_MEMBER_DEAD), 0u);
}

TEST(Isolated, LastSurvivorDeclaresDeathsInBoundedTime)
{
    Cluster cluster("lan");
    form(cluster, 6);
    for (int i = 2; i <= 6; i++)
        cluster.kill(i);
    ClusterNode &last = cluster.node(1);
    const sl_config &c = last.config;
    uint64_t max_delay_ns = 8 * c.suspicion_max_ns;
    uint64_t window = 4 * (c.probe_try_interval_ns + c.probe_helper_wait_ns) +
                      c.probe_tries * c.probe_try_interval_ns;
    uint64_t bound = max_delay_ns + 2 * 5 * 8 * c.probe_period_ns + window + c.suspicion_max_ns;
    EXPECT_TRUE(cluster.run_until([&] { return last.live_count() == 1; }, bound));
    EXPECT_EQ(last.stats().deaths_declared, 5u);
}

TEST(Isolated, SurvivorOfTwoNodeClusterDeclaresPeerDeadPromptly)
{
    Cluster cluster("lan");
    form(cluster, 2);
    cluster.kill(2);
    uint64_t from = cluster.now();
    ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).live_count() == 1; }, 60 * kS));
    EXPECT_LE(cluster.now() - from, 3 * kS);
}

TEST(Isolated, MemberReturningFromLongOutageIsNotCountedAsFalsePositive)
{
    for (auto [away_ns, is_false] : {std::pair{5 * kS, true}, {60 * kS, false}}) {
        Cluster cluster("lan");
        form(cluster, 6);
        cluster.reachable = [](int from, int to) { return from != 1 && to != 1; };
        cluster.run(away_ns);
        ASSERT_EQ(cluster.node(2).status_of("n1"), SL_DEAD);
        cluster.reachable = [](int, int) { return true; };
        ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 60 * kS));
        EXPECT_EQ(cluster.node(2).stats().false_positives, is_false ? 1u : 0u) << away_ns;
    }
}
