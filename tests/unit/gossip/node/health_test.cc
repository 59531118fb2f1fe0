// SPDX-License-Identifier: BSD-3-Clause
// Lifeguard's local health, against the tables of memberlist's awareness_test.go and the Awareness
// cases of its state_test.go.
#include "tests/unit/gossip/detect/probe_fixture.h"

TEST(LocalHealth, FollowsMemberlistsAwarenessTable)
{
    const struct {
        int32_t delta;
        uint32_t score;
    } table[] = {{0, 0},  {-1, 0}, {-10, 0}, {1, 1},  {-1, 0}, {10, 7}, {-1, 6},
                 {-1, 5}, {-1, 4}, {-1, 3},  {-1, 2}, {-1, 1}, {-1, 0}, {-1, 0}};
    sl_health health = {};
    for (auto &row : table) {
        sl_health_adjust_score(&health, row.delta);
        EXPECT_EQ(health.score, row.score) << "after " << row.delta;
    }
}

TEST(LocalHealth, ScoreScalesTimeoutsGivenEvidenceOfLocalFault)
{
    for (uint32_t score : {0u, 3u, 7u}) {
        sl_health health = {};
        health.score = score;
        health.contradicted = SL_HEALTH_MAX;
        EXPECT_EQ(sl_health_scale_duration(&health, kS), (score + 1) * kS);
    }
}

// Lifeguard's score alone cannot distinguish a fault of this node from the death of most others.
TEST(LocalHealth, ScoreDoesNotScaleTimeoutsWithoutEvidenceOfLocalFault)
{
    sl_health health = {};
    sl_health_adjust_score(&health, SL_HEALTH_MAX);
    EXPECT_EQ(sl_health_scale_duration(&health, kS), kS);
    sl_health_record_local_fault(&health);
    EXPECT_EQ(sl_health_scale_duration(&health, kS), 2 * kS);
    sl_health_adjust_score(&health, -1);
    EXPECT_EQ(sl_health_scale_duration(&health, kS), kS);
}

TEST(LocalHealth, MassFailureIsAssumedIfQuarterOfProbesFailWithoutLocalFault)
{
    sl_health health = {};
    EXPECT_FALSE(sl_health_is_mass_failure(&health));
    for (int i = 0; i < 2; i++)
        sl_health_record_probe(&health, false);
    EXPECT_FALSE(sl_health_is_mass_failure(&health));
    sl_health_record_probe(&health, false);
    EXPECT_TRUE(sl_health_is_mass_failure(&health));
    sl_health_record_local_fault(&health);
    EXPECT_FALSE(sl_health_is_mass_failure(&health));
    sl_health_adjust_score(&health, -1);
    EXPECT_TRUE(sl_health_is_mass_failure(&health));
    for (int i = 0; i < 3; i++)
        sl_health_record_probe(&health, true);
    EXPECT_FALSE(sl_health_is_mass_failure(&health));
}

TEST(LocalHealth, MassFailureIsForgottenAfterAboutTwentySuccessfulProbes)
{
    sl_health health = {};
    sl_health_record_probe(&health, false);
    EXPECT_FALSE(sl_health_had_mass_failure(&health));
    for (int i = 0; i < 2; i++)
        sl_health_record_probe(&health, false);
    EXPECT_TRUE(sl_health_had_mass_failure(&health));
    for (int i = 0; i < 18; i++)
        sl_health_record_probe(&health, true);
    EXPECT_FALSE(sl_health_is_mass_failure(&health));
    EXPECT_TRUE(sl_health_had_mass_failure(&health));
    sl_health_record_local_fault(&health);
    EXPECT_FALSE(sl_health_had_mass_failure(&health));
    sl_health_adjust_score(&health, -1);
    for (int i = 0; i < 10; i++)
        sl_health_record_probe(&health, true);
    EXPECT_FALSE(sl_health_had_mass_failure(&health));
}

TEST(LocalHealth, NodeProbesFasterWhenNearlyAllProbesFail)
{
    sl_health health = {};
    for (int i = 0; i < 10; i++)
        sl_health_record_probe(&health, false);
    EXPECT_EQ(sl_health_probes_per_period(&health), 1u);
    for (int i = 0; i < 10; i++)
        sl_health_record_probe(&health, false);
    EXPECT_EQ(sl_health_probes_per_period(&health), 4u);
    sl_health_record_local_fault(&health);
    EXPECT_EQ(sl_health_probes_per_period(&health), 1u);
}

TEST(LocalHealth, PenaltyForFailedProbeIsNumberOfMissedNacksOrOneWithoutHelpers)
{
    EXPECT_EQ(sl_health_failure_penalty(0, 0), 1);
    EXPECT_EQ(sl_health_failure_penalty(3, 3), 0);
    EXPECT_EQ(sl_health_failure_penalty(3, 1), 2);
}

using LocalHealthProbing = ProbeFixture;

// memberlist: TestMemberList_ProbeNode_Awareness_Degraded
TEST_F(LocalHealthProbing, DegradedHealthExtendsProbeTimeouts)
{
    Start();
    for (Puppet &h : helpers)
        h.nacks = true;
    uint64_t well_ns = Window();
    sl_engine_record_local_fault(&engine());
    uint64_t from = cluster.now();
    Probe();
    ASSERT_TRUE(cluster.run_until([&] { return Suspected(); }, 10 * kS));
    EXPECT_EQ(engine().health.score, 1u);
    EXPECT_EQ(node().stats().health, 1u);
    const sl_config &c = node().config;
    EXPECT_EQ(cluster.now() - from, well_ns + c.probe_try_interval_ns + c.probe_helper_wait_ns);
}

// memberlist: TestMemberList_ProbeNode_Awareness_Improved
TEST_F(LocalHealthProbing, AckImprovesHealth)
{
    Start();
    m.acks = true;
    engine().health.score = 1;
    Probe();
    cluster.run(100 * kMs);
    EXPECT_EQ(engine().health.score, 0u);
    EXPECT_EQ(node().stats().health, 0u);
}

// memberlist: TestMemberList_ProbeNode_Awareness_MissedNack
TEST_F(LocalHealthProbing, MissedNackDegradesLocalHealth)
{
    Start();
    helpers[0].nacks = helpers[1].nacks = true;
    Probe();
    ASSERT_TRUE(cluster.run_until([&] { return Suspected(); }, 10 * kS));
    EXPECT_EQ(engine().health.score, 1u);
    EXPECT_EQ(node().stats().health, 1u);
}

// memberlist: TestMemberList_ProbeNode_Awareness_OldProtocol
TEST_F(LocalHealthProbing, FailedProbeWithoutHelpersDegradesLocalHealthByOne)
{
    helper_count = 0;
    Start();
    Probe();
    cluster.run_until([&] { return engine().detect->probes_used == 0; }, 10 * kS);
    EXPECT_EQ(engine().health.score, 1u);
}

// memberlist: TestMemberList_SuspectNode_Refute
TEST_F(LocalHealthProbing, HavingToRefuteAccusationDegradesLocalHealth)
{
    Start();
    uint64_t word = sl_word_with_status(node().word(), SL_SUSPECT);
    m.gossip(node(), {m.accusation("n1", word, "m")});
    EXPECT_EQ(node().stats().refutations, 1u);
    EXPECT_EQ(engine().health.score, 1u);
}

TEST_F(LocalHealthProbing, WronglyAccusingPeerIsEvidenceOfLocalFault)
{
    Start();
    Probe();
    ASSERT_TRUE(cluster.run_until([&] { return Suspected(); }, 10 * kS));
    EXPECT_EQ(engine().health.contradicted, 0u);
    helpers[0].gossip(node(), {m.alive("m", sl_word_refute(node().word_of("m")), 50)});
    EXPECT_EQ(engine().health.contradicted, 1u);
}

TEST_F(LocalHealthProbing, WrongAccusationByAnotherNodeIsNotEvidenceOfLocalFault)
{
    Start();
    helpers[0].gossip(node(), {m.accusation("m", sl_word_with_status(m.word, SL_SUSPECT), "h2")});
    ASSERT_TRUE(Suspected());
    helpers[0].gossip(node(), {m.alive("m", sl_word_refute(node().word_of("m")), 50)});
    EXPECT_EQ(engine().health.contradicted, 0u);
}

TEST_F(LocalHealthProbing, UnhealthyNodeProbesLessOften)
{
    Cluster pair("lan");
    pair.start(1, {1});
    pair.start(2, {1});
    ASSERT_TRUE(pair.run_until([&] { return pair.converged(); }, 10 * kS));
    sl_engine &e = *pair.node(1).engine;
    e.health.score = e.health.contradicted = SL_HEALTH_MAX;
    uint64_t due = e.detect->probe_timer.deadline_ns;
    ASSERT_TRUE(pair.run_until([&] { return e.detect->probe_timer.deadline_ns != due; }, 10 * kS));
    EXPECT_EQ(e.detect->probe_timer.deadline_ns - due, 8 * pair.node(1).config.probe_period_ns);
}
