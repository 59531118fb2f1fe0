// SPDX-License-Identifier: BSD-3-Clause
// A probe with few tries or helpers is extended until its failure justifies declaring a death.
#include <algorithm>

#include "tests/unit/gossip/detect/probe_fixture.h"

namespace
{

// By default the helpers send no NACKs, as if they did not know m.
class ProbeEvidence : public ProbeFixture
{
  protected:
    // Returns the number of PINGs that m gets from a probe until it is dead.
    size_t PingsUntilDead(sl_status elsewhere = SL_ALIVE)
    {
        node().step(nullptr);
        sl_suspicion_raise_local(&engine(), SlotOf("m"), sl_word_with_status(m.word, elsewhere));
        if (has_second_accuser)
            helpers[0].gossip(node(), {helpers[0].accusation(
                                          "m", sl_word_with_status(m.word, SL_SUSPECT), "h1")});
        node().step(nullptr);
        for (int i = 0; i < 400 && Suspected(); i++) {
            node().step(nullptr);
            sl_isolation_record_rx(&engine()); // keep the node from considering itself isolated
            cluster.run(50 * kMs);
        }
        EXPECT_EQ(node().status_of("m"), SL_DEAD);
        return Pings();
    }

    size_t Pings() const
    {
        return (size_t)std::count_if(m.received.begin(), m.received.end(),
                                     [](const sl_header &h) { return h.type == SL_FRAME_PING; });
    }

    bool has_second_accuser = false;
};

TEST_F(ProbeEvidence, SoleAccuserWithoutHelpersPingsSixTimesBeforeDeclaringDeath)
{
    StartUnvalidated();
    EXPECT_EQ(PingsUntilDead(), 6u);
}

TEST_F(ProbeEvidence, DeathNeedsOnlyThreePingsIfHelpersAlsoProbed)
{
    StartUnvalidated();
    for (Puppet &h : helpers)
        h.nacks = true;
    EXPECT_EQ(PingsUntilDead(), 3u);
}

TEST_F(ProbeEvidence, DeathNeedsOnlyThreePingsWithSecondAccuser)
{
    StartUnvalidated();
    has_second_accuser = true;
    EXPECT_EQ(PingsUntilDead(), 3u);
}

TEST_F(ProbeEvidence, DeathNeedsOnlyThreePingsIfPeerAlsoReportsIt)
{
    StartUnvalidated();
    EXPECT_EQ(PingsUntilDead(SL_DEAD), 3u);
}

TEST_F(ProbeEvidence, DeathNeedsTwiceAsManyPingsOnLossyPath)
{
    StartUnvalidated();
    sl_round_trip_update_loss(sl_probe_zone_rtt_estimator(&engine(), SlotOf("m")), 100, 0);
    EXPECT_EQ(PingsUntilDead(SL_DEAD), 6u);
}

TEST_F(ProbeEvidence, SoleAccuserOnLossyPathPingsTwelveTimesBeforeDeclaringDeath)
{
    StartUnvalidated();
    sl_round_trip_update_loss(sl_probe_zone_rtt_estimator(&engine(), SlotOf("m")), 100, 0);
    EXPECT_EQ(PingsUntilDead(), 12u);
}

TEST_F(ProbeEvidence, PingsPerProbeNeverExceedMaximum)
{
    StartUnvalidated();
    engine().config.probe_tries = SL_TRIES_MAX / 2 + 1;
    EXPECT_EQ(PingsUntilDead(), (size_t)SL_TRIES_MAX);
}

TEST_F(ProbeEvidence, SuspicionNeedsOnlyThreePingsOnLossyPath)
{
    StartUnvalidated();
    sl_round_trip_update_loss(sl_probe_zone_rtt_estimator(&engine(), SlotOf("m")), 100, 0);
    Probe();
    for (int i = 0; i < 400 && !Suspected(); i++) {
        node().step(nullptr);
        sl_isolation_record_rx(&engine());
        cluster.run(50 * kMs);
    }
    EXPECT_EQ(Pings(), 3u);
}

TEST_F(ProbeEvidence, ReconnectProbeSendsOnePing)
{
    StartUnvalidated();
    ASSERT_TRUE(sl_probe_start(&engine(), SlotOf("m"), SL_PROBE_RECONNECT, m.word));
    node().step(nullptr);
    cluster.run(5 * kS);
    EXPECT_EQ(Pings(), 1u);
}

TEST_F(ProbeEvidence, SuspicionIsUnconfirmedUntilPeerReportsMemberGone)
{
    StartUnvalidated();
    const uint32_t slot = SlotOf("m");
    sl_suspicion_raise_local(&engine(), slot, m.word);
    sl_suspicion_restart(&engine(), SL_ZONES_MAX);
    EXPECT_TRUE(sl_suspicion_is_unconfirmed(&engine(), slot)) << "it has no accuser now";
    sl_suspicion_raise_local(&engine(), slot, sl_word_with_status(m.word, SL_LEFT));
    EXPECT_FALSE(sl_suspicion_is_unconfirmed(&engine(), slot));
    sl_suspicion_raise_local(&engine(), slot, m.word);
    EXPECT_FALSE(sl_suspicion_is_unconfirmed(&engine(), slot)) << "a later probe changes nothing";
}

TEST_F(ProbeEvidence, FinalProbeSendsNoExtraPingsIfProbeTableIsNearlyFull)
{
    StartUnvalidated();
    engine().detect->probes_used = UINT64_MAX << 16; // the final probe is the 49th of 64
    EXPECT_EQ(PingsUntilDead(), 3u);
}

TEST_F(ProbeEvidence, FinalProbeSendsExtraPingsIfQuarterOfProbeTableIsFree)
{
    StartUnvalidated();
    engine().detect->probes_used = UINT64_MAX << 17;
    EXPECT_EQ(PingsUntilDead(), 6u);
}

TEST_F(ProbeEvidence, FinalProbeSendsNoExtraPingsToValidatedAddress)
{
    Start();
    EXPECT_EQ(PingsUntilDead(), 3u);
}

TEST_F(ProbeEvidence, JoiningNodeSendsExtraPingsToValidatedMember)
{
    cluster.start(1, {99});
    AddValidated(m);
    AddValidated(helpers[0]);
    ASSERT_EQ(engine().phase, SL_PHASE_JOINING);
    EXPECT_EQ(PingsUntilDead(), 6u);
}

using AckedFinalProbe = ProbeFixture;

TEST_F(AckedFinalProbe, ProbingNodeDoesNotAccuseSuspectThatReplied)
{
    Start();
    helpers[0].gossip(node(),
                      {helpers[0].accusation("m", sl_word_with_status(m.word, SL_SUSPECT), "h1")});
    node().step(nullptr);
    ASSERT_TRUE(Suspected());
    sl_suspicion_handle_final_probe(&engine(), SlotOf("m"), cluster.now(), true);
    EXPECT_EQ(sl_suspicion_find(&engine(), SlotOf("m"))->accuser_count, 0u);
}

} // namespace
