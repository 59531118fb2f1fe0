// SPDX-License-Identifier: BSD-3-Clause
// Which replies complete a probe. Modeled on the endpoint tests of al8n/memberlist.
#include "tests/unit/gossip/detect/probe_fixture.h"

using ProbeEdgeCases = ProbeFixture;

TEST_F(ProbeEdgeCases, ForgedAckFromAWrongSourceIsRejected)
{
    Start();
    helpers[0].nacks = true;
    Puppet forger(cluster, 60, "m"); // m's name, another address
    Probe();
    cluster.run(50 * kMs);
    uint64_t drops = engine().counters.drops[SL_DROP_SENDER_UNVALIDATED];
    forger.probe_frame(node(), SL_FRAME_ACK, FirstPingNumber(), Body());
    EXPECT_EQ(engine().counters.drops[SL_DROP_SENDER_UNVALIDATED], drops + 1);
    EXPECT_TRUE(cluster.run_until([&] { return Suspected(); }, 2 * kS));
}

TEST_F(ProbeEdgeCases, RelayedAckIsAcceptedOnlyFromChosenHelper)
{
    helper_count = 1;
    Start();
    for (Puppet &h : helpers)
        h.nacks = true;
    Probe();
    auto any = [&] {
        return PingReqCount(helpers[0]) + PingReqCount(helpers[1]) + PingReqCount(helpers[2]) == 1;
    };
    ASSERT_TRUE(cluster.run_until(any, 2 * kS));
    for (Puppet &h : helpers) {
        if (PingReqCount(h) == 0)
            h.probe_frame(node(), SL_FRAME_ACK, FirstPingNumber(), Body());
    }
    EXPECT_NE(engine().detect->probes_used, 0u) << "the probe is still active";
    for (Puppet &h : helpers) {
        if (PingReqCount(h) == 1)
            h.probe_frame(node(), SL_FRAME_ACK, FirstPingNumber(), Body());
    }
    EXPECT_EQ(engine().detect->probes_used, 0u);
    EXPECT_EQ(node().stats().probes_indirect, 1u);
}

TEST_F(ProbeEdgeCases, RepeatedNacksFromOneHelperCountOnceForLocalHealth)
{
    Start();
    helpers[0].nacks = true;
    Probe();
    ASSERT_TRUE(cluster.run_until([&] { return PingReqCount(helpers[0]) == 1; }, 2 * kS));
    for (int i = 0; i < 10; i++)
        helpers[0].probe_frame(node(), SL_FRAME_NACK, FirstPingNumber(), Body());
    ASSERT_TRUE(cluster.run_until([&] { return Suspected(); }, 2 * kS));
    EXPECT_EQ(engine().health.score, 2u);
}

TEST_F(ProbeEdgeCases, UnsolicitedOrLateNackIsIgnored)
{
    helper_count = 1;
    Start();
    Probe();
    auto any = [&] {
        return PingReqCount(helpers[0]) + PingReqCount(helpers[1]) + PingReqCount(helpers[2]) == 1;
    };
    ASSERT_TRUE(cluster.run_until(any, 2 * kS));
    for (Puppet &h : helpers) {
        if (PingReqCount(h) == 0)
            h.probe_frame(node(), SL_FRAME_NACK, FirstPingNumber(), Body());
    }
    cluster.run_until([&] { return engine().detect->probes_used == 0; }, 2 * kS);
    EXPECT_EQ(engine().health.score, 1u) << "the helper sent nothing";
    for (Puppet &h : helpers)
        h.probe_frame(node(), SL_FRAME_NACK, FirstPingNumber(), Body());
    EXPECT_EQ(engine().health.score, 1u);
}

TEST_F(ProbeEdgeCases, AllowsOneProbePerMemberAndPurpose)
{
    Start();
    Probe();
    uint32_t slot = SlotOf("m");
    uint64_t word = sl_view_slot_word(engine().view, slot);
    EXPECT_FALSE(sl_probe_start(&engine(), slot, SL_PROBE_ROUND, word));
    EXPECT_TRUE(sl_probe_start(&engine(), slot, SL_PROBE_FINAL, word));
    EXPECT_FALSE(sl_probe_start(&engine(), slot, SL_PROBE_FINAL, word));
}

TEST_F(ProbeEdgeCases, AckWithDifferentViewHashDoesNotCountAsConvergence)
{
    Start();
    ASSERT_TRUE(engine().member->settle.awaiting_agreement) << "members were met";
    uint64_t agreed = sl_histogram_total(sl_engine_convergence_histogram(&engine()));
    m.acks = true;
    Probe();
    ASSERT_TRUE(cluster.run_until([&] { return engine().detect->probes_used == 0; }, 2 * kS));
    EXPECT_TRUE(engine().member->settle.awaiting_agreement);
    EXPECT_EQ(sl_histogram_total(sl_engine_convergence_histogram(&engine())), agreed);
}

TEST_F(ProbeEdgeCases, HelpersNeverShareAddressWithEachOtherTargetOrSelf)
{
    helper_count = 16;
    Start();
    m.gossip(node(), {m.alive("alias of m", m.word, 50), m.alive("alias of h1", m.word, 51),
                      m.alive("alias of n1", m.word, 1)});
    ASSERT_EQ(node().live_count(), 8u);
    for (const char *alias : {"alias of m", "alias of h1", "alias of n1"})
        sl_view_mark_validated(engine().view, SlotOf(alias));
    size_t to_itself = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        to_itself += p.bytes[1] == SL_FRAME_PING_REQ && sl_ip_equal(&p.from, &p.to);
    };
    Probe();
    cluster.run(Window());
    EXPECT_EQ(to_itself, 0u);
    EXPECT_EQ(PingReqCount(m), 0u);
    for (Puppet &h : helpers)
        EXPECT_EQ(PingReqCount(h), 1u) << h.name;
    EXPECT_EQ(engine().counters.drops[SL_DROP_FROM_SELF], 0u);
}

TEST_F(ProbeEdgeCases, LateTickDoesNotExtendTheProbeWindow)
{
    Start();
    helpers[0].nacks = true;
    uint64_t from = cluster.now(), window = Window();
    Probe();
    const uint64_t tick = 40 * kMs; // below the stall threshold
    while (!Suspected() && cluster.now() < from + 10 * kS) {
        cluster.pause(1);
        cluster.run(tick);
        cluster.resume(1);
    }
    EXPECT_EQ(node().stats().stalls, 0u);
    EXPECT_LE(cluster.now() - from, window + tick);
}

TEST_F(ProbeEdgeCases, LateDirectAckBeforeProbeDeadlineCompletesProbe)
{
    Start();
    Probe();
    cluster.run(Window() - 20 * kMs);
    EXPECT_EQ(PingReqCount(helpers[0]), 1u);
    m.probe_frame(node(), SL_FRAME_ACK, FirstPingNumber(), Body());
    cluster.run(5 * kS);
    EXPECT_FALSE(Suspected());
    EXPECT_EQ(node().stats().probes_failed, 0u);
    EXPECT_GT(node().stats().path_rtt_ns, 400 * kMs) << "of the try that was answered";
}

TEST_F(ProbeEdgeCases, ExpiredProbeDoesNotSuspectATargetThatRefuted)
{
    Start();
    helpers[0].nacks = true;
    Probe();
    cluster.run(300 * kMs);
    m.word = sl_word_refute(sl_word_with_status(m.word, SL_SUSPECT));
    m.introduce(node());
    cluster.run(5 * kS);
    EXPECT_EQ(node().stats().probes_failed, 1u);
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

TEST_F(ProbeEdgeCases, ExpiredProbeDoesNotSuspectATargetThatWasReaddressed)
{
    Start();
    helpers[0].nacks = true;
    Probe();
    cluster.run(300 * kMs);
    m.gossip(node(), {m.alive("m", m.word + 4, 61)}); // the next incarnation
    cluster.run(5 * kS);
    EXPECT_EQ(node().stats().probes_failed, 1u);
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

// A peer knows a later incarnation of m. This node learns of it, and of the new address, during the
// probe.
TEST_F(ProbeEdgeCases, FailedVerificationProbeDoesNotSuspectTargetThatChangedAddress)
{
    Start();
    helpers[0].nacks = true;
    node().step(nullptr);
    uint64_t later = m.word + 4; // the next incarnation
    ASSERT_TRUE(sl_probe_start(&engine(), SlotOf("m"), SL_PROBE_CHECK, later));
    node().step(nullptr);
    cluster.run(300 * kMs);
    m.gossip(node(), {m.alive("m", later, 61)});
    cluster.run(5 * kS);
    EXPECT_EQ(node().stats().probes_failed, 1u);
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

TEST_F(ProbeEdgeCases, ExpiredProbeDoesNotSuspectATargetThatCameBack)
{
    Start();
    helpers[0].nacks = true;
    Probe();
    cluster.run(300 * kMs);
    m.gossip(node(), {m.left("m", sl_word_with_status(m.word, SL_LEFT))});
    m.word = sl_word(sl_word_generation(m.word) + 5, 0, SL_ALIVE);
    m.introduce(node());
    cluster.run(5 * kS);
    EXPECT_EQ(node().status_of("m"), SL_ALIVE);
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

TEST(SuspicionEdgeCases, SubMillisecondProbeIntervalDoesNotGiveZeroSuspicionTime)
{
    sl_config c;
    ASSERT_EQ(sl_profile_load(&c, "fast"), 0);
    strcpy(c.cluster_name, "test");
    strcpy(c.name, "n1");
    c.v4 = Cluster::address_of(1);
    c.probe_try_interval_ns = c.probe_helper_wait_ns = kMs / 10;
    c.max_pause_ns = 0;
    c.dissemination_ns = kMs;
    sl_config_derive(&c);
    char errbuf[256] = "";
    EXPECT_EQ(sl_config_check(&c, errbuf, sizeof(errbuf)), 0) << errbuf;
    EXPECT_GE(sl_suspicion_timeout(c.suspicion_min_ns, c.suspicion_max_ns, 8, 2), kMs);
    c.suspicion_min_ns = 0;
    EXPECT_NE(sl_config_check(&c, errbuf, sizeof(errbuf)), 0);
}

using Probes = ProbeFixture;

TEST_F(Probes, FailedProbeIgnoresReapedMember)
{
    Start();
    helpers[0].nacks = true;
    Probe();
    uint32_t slot = SlotOf("m");
    engine().config.left_retention_ns = 1;
    engine().member->ages.cursor = slot;
    m.gossip(node(), {m.left("m", sl_word_with_status(m.word, SL_LEFT))});
    auto forgotten = [&] { return SlotOf("m") == SL_SLOT_NONE; };
    ASSERT_TRUE(cluster.run_until(forgotten, Window()));
    ASSERT_NE(engine().detect->probes_used, 0u) << "the probe is still active";
    cluster.run(5 * kS);
    EXPECT_EQ(node().stats().probes_failed, 1u);
    EXPECT_EQ(node().count_events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

TEST_F(Probes, PacketLossIncreasesTriesAndHelpers)
{
    helper_count = 1;
    Start();
    sl_round_trip_update_loss(sl_probe_zone_rtt_estimator(&engine(), SlotOf("m")), 40, 0);
    Probe();
    cluster.run(Window() - kMs);
    size_t pings = 0;
    for (const sl_header &h : m.received)
        pings += h.type == SL_FRAME_PING;
    EXPECT_GT(pings, node().config.probe_tries);
    for (Puppet &h : helpers)
        EXPECT_EQ(PingReqCount(h), 1u);
}

// If a member's replies are lost on the return path, extra probes from every node would only
// overload it.
TEST_F(Probes, BrokenReturnPathDoesNotIncreaseTriesOrHelpers)
{
    Start();
    m.acks = true;
    Probe();
    cluster.run(100 * kMs);
    ASSERT_EQ(engine().detect->probes_used, 0u);
    m.acks = false;
    for (uint64_t saved = 1; saved <= 20; saved++) {
        m.received.clear();
        helpers[0].received.clear();
        Probe();
        ASSERT_TRUE(cluster.run_until([&] { return PingReqCount(helpers[0]) == 1; }, 2 * kS));
        helpers[0].probe_frame(node(), SL_FRAME_ACK, FirstPingNumber(), Body());
        ASSERT_EQ(node().stats().probes_indirect, saved);
    }
    EXPECT_EQ(m.received.size(), node().config.probe_tries);
    sl_probe_plan plan =
        sl_probe_plan_make(&engine().config, sl_probe_zone_rtt_estimator(&engine(), SlotOf("m")),
                           &engine().health, false);
    EXPECT_EQ(plan.tries, node().config.probe_tries);
    EXPECT_EQ(plan.helpers, node().config.probe_helpers);
}

TEST_F(Probes, HighLatencyPathCausesNoSuspicion)
{
    Cluster slow("wan");
    slow.delay_ns = 300 * kMs; // a satellite: a round trip of 600 ms, with as much jitter
    for (int i = 1; i <= 5; i++)
        slow.start(i, {1});
    ASSERT_TRUE(slow.run_until([&] { return slow.converged(); }, 60 * kS));
    slow.run(300 * kS);
    for (auto &[number, n] : slow.nodes) {
        EXPECT_EQ(n->stats().suspicions_raised, 0u) << number;
        EXPECT_GT(n->stats().path_rtt_ns, 400 * kMs);
        EXPECT_LT(n->stats().path_loss_permille, 50u) << "overlapping tries are not lost ones";
    }
}

TEST_F(Probes, FiveMillisecondRttCausesNoSuspicionInFastProfile)
{
    Cluster slow("fast");
    slow.delay_ns = 5 * kMs / 2; // a round trip of 5 ms
    for (int i = 1; i <= 10; i++)
        slow.start(i, {1});
    ASSERT_TRUE(slow.run_until([&] { return slow.converged(); }, 60 * kS));
    slow.run(30 * kS);
    for (auto &[number, n] : slow.nodes)
        EXPECT_EQ(n->stats().suspicions_raised, 0u) << number;
}

TEST_F(Probes, ReconnectsToDeadButNotLeftMembers)
{
    auto quiet = cluster.configure;
    cluster.configure = [=](sl_config &c) {
        quiet(c);
        c.reconnect_interval_ns = 1 * kS;
    };
    Start();
    auto pings = [](const Puppet &p) {
        size_t count = 0;
        for (const sl_header &h : p.received)
            count += h.type == SL_FRAME_PING;
        return count;
    };
    m.gossip(node(), {m.left("m", sl_word_with_status(m.word, SL_LEFT))});
    Puppet &h = helpers[0];
    m.gossip(node(), {m.accusation("h1", sl_word_with_status(h.word, SL_SUSPECT), "h2"),
                      m.accusation("h1", sl_word_with_status(h.word, SL_DEAD), "h2")});
    ASSERT_TRUE(cluster.run_until([&] { return node().status_of("h1") == SL_DEAD; }, 30 * kS));
    m.received.clear();
    h.received.clear();
    ASSERT_TRUE(cluster.run_until([&] { return pings(h) >= 3; }, 60 * kS));
    EXPECT_EQ(pings(m), 0u);
}

using HostCheck = ProbeFixture;

TEST_F(HostCheck, UnvalidatedAddressGetsNoEchoAndNoExtension)
{
    static const sl_icmp_ops ops = {
        [](void *, const sl_endpoint *) { ADD_FAILURE() << "an echo request was sent"; },
        [](void *, const sl_endpoint *, uint64_t) { return SL_ICMP_HOST_REPLIES; },
        [](void *, const sl_endpoint *) {}};
    cluster.start(1, {1});
    m.introduce(node());
    engine().host.icmp = &ops;
    engine().config.stalled_process_timeout_ns = 60 * kS;
    Probe();
    EXPECT_TRUE(cluster.run_until([&] { return node().status_of("m") == SL_DEAD; }, 30 * kS));
}
