// SPDX-License-Identifier: BSD-3-Clause
// Probe selection, gossip and sync when many members fail at once.
#include "lib/engine/engine_state.h"
#include "tests/unit/single_engine.h"

#include <algorithm>
#include <set>

namespace
{

using namespace single_engine;

class MassFailure : public SingleEngine
{
  protected:
    void SetUp() override
    {
        config.max_suspicions = 2048;
        start();
    }

    // Sets the fraction of unanswered probes, in eighths.
    void set_failure_rate(uint32_t eighths)
    {
        for (int i = 0; i < 100; i++)
            sl_health_record_probe(&e->health, i % 8 >= (int)eighths);
        for (uint32_t i = 0; i < eighths; i++)
            sl_health_record_probe(&e->health, false);
    }

    uint32_t slot_of(uint32_t i)
    {
        return sl_view_find(sl_engine_view(e), id_of(i), nullptr);
    }

    sl_status status_of(uint32_t i)
    {
        return sl_word_status(sl_view_slot_word(sl_engine_view(e), slot_of(i)));
    }

    // Makes `accusers` members accuse each of the members 1..count.
    void suspect_all(uint32_t count, uint32_t accusers)
    {
        for (uint32_t i = 1; i <= count; i++) {
            for (uint32_t a = 0; a < accusers; a++)
                sl_suspicion_handle_accusation(e, slot_of(i),
                                               sl_word_with_status(kWord, SL_SUSPECT),
                                               {id_of(kMembers - a), nullptr, true});
        }
    }

    // Percentage of suspects among the members probed in these periods.
    double probed_suspect_percent(uint32_t periods)
    {
        uint32_t probed = 0, suspects = 0;
        for (uint32_t i = 0; i < periods; i++) {
            sl_probe_run_period(e);
            for (sl_probe &p : e->detect->probes) {
                if (p.purpose == SL_PROBE_FREE)
                    continue;
                probed++;
                suspects += p.word != kWord;
                sl_probe_release(e, &p);
            }
        }
        EXPECT_GT(probed, periods / 2);
        return 100.0 * suspects / probed;
    }

    void kill(uint32_t count)
    {
        for (uint32_t i = kMembers / 4 * 3; i < kMembers / 4 * 3 + count; i++) {
            sl_merge_state_word(e, slot_of(i), sl_word_with_status(kWord, SL_DEAD), id_of(1),
                                SL_RUMOR);
        }
    }

    void receive_death_by_sync(uint32_t i)
    {
        sl_input *input = make_input(SL_FRAME_SYNC);
        Bytes record = dead(i);
        memcpy(input->records, record.data(), record.size());
        input->records_bytes = (uint16_t)record.size();
        input->record_count = 1;
        step(input);
    }
};

TEST_F(MassFailure, ProbesPreferUnaccusedMembers)
{
    suspect_all(kMembers / 2, 1);
    EXPECT_NEAR(probed_suspect_percent(400), 50, 10);
    set_failure_rate(4);
    EXPECT_NEAR(probed_suspect_percent(400), 20, 8)
        << "members with one accuser are skipped 75% of the time";
}

TEST_F(MassFailure, MemberWithTwoAccusersIsNotProbed)
{
    suspect_all(kMembers / 2, 2);
    set_failure_rate(4);
    EXPECT_EQ(probed_suspect_percent(400), 0);
}

TEST_F(MassFailure, SkippedProbesOfSuspectsCountTowardProbeFailureRate)
{
    suspect_all(kMembers, 2);
    set_failure_rate(4);
    for (int i = 0; i < 10; i++)
        sl_probe_run_period(e);
    EXPECT_TRUE(sl_health_is_mass_failure(&e->health));
}

TEST_F(MassFailure, GossipAvoidsSuspects)
{
    suspect_all(kMembers / 2, 1);
    for (bool many : {false, true}) {
        uint32_t suspects = 0;
        for (int i = 0; i < 1000; i++) {
            uint32_t slots[3];
            ASSERT_EQ(sl_select_gossip_peers(e, slots, 3), 3u);
            for (uint32_t slot : slots)
                suspects += sl_view_slot_word(sl_engine_view(e), slot) != kWord;
        }
        EXPECT_NEAR(suspects / 30.0, many ? 6 : 50, many ? 3 : 6) << "percent";
        set_failure_rate(4);
    }
}

TEST_F(MassFailure, PeerSelectionFavorsRecentRespondersWhenProbesFail)
{
    sl_endpoint there = address(7);
    sl_responders_add(&e->responders, id_of(7), &there);
    set_failure_rate(6);
    uint32_t gossiped = 0, helps = 0, helps_itself = 0;
    for (int i = 0; i < 1000; i++) {
        uint32_t slots[3];
        auto is_among = [&](uint32_t count) {
            return std::count(slots, slots + count, slot_of(7)) > 0;
        };
        gossiped += is_among(sl_select_gossip_peers(e, slots, 3));
        helps += is_among(sl_select_helpers(e, slot_of(8), slots, 3));
        helps_itself += is_among(sl_select_helpers(e, slot_of(7), slots, 3));
    }
    double silent = 1000.0 * e->health.silence / 65536;
    EXPECT_NEAR(gossiped, silent, 50);
    EXPECT_NEAR(helps, silent, 50);
    EXPECT_EQ(helps_itself, 0u);
}

TEST_F(MassFailure, SuspicionsAreGossipedBeforeDeaths)
{
    receive({dead(1900)});
    run(config.dissemination_ns + 10 * kMs);
    set_failure_rate(4);
    receive_suspicions(1, 200);
    sent.clear();
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_FALSE(has_record(*round, id_of(1900), SL_RECORD_DEAD));
    EXPECT_GT(round->records.size(), 10u) << "suspicions";
}

TEST_F(MassFailure, SuspicionIsPushedForOneRound)
{
    set_failure_rate(4);
    receive_suspicions(7, 1);
    run(kS);
    EXPECT_GE(sl_engine_stats(e)->rumors_sent, config.gossip_fanout);
    EXPECT_LE(sl_engine_stats(e)->rumors_sent, config.gossip_fanout + 1u);
}

TEST_F(MassFailure, DeathLearnedBySyncIsAppliedAfterBriefSuspicion)
{
    kill(kMembers / 8 + 1);
    set_failure_rate(4);
    receive_death_by_sync(7);
    EXPECT_EQ(status_of(7), SL_SUSPECT);
    run(config.dissemination_ns + 10 * kMs);
    EXPECT_EQ(status_of(7), SL_DEAD);
}

// An adversary can easily cause many suspicions, but not many deaths.
TEST_F(MassFailure, DeathLearnedBySyncIsNotTrustedIfFewMembersAreDead)
{
    kill(kMembers / 16);
    suspect_all(kMembers / 2, 1);
    set_failure_rate(4);
    receive_death_by_sync(kMembers / 2 + 7);
    EXPECT_EQ(status_of(kMembers / 2 + 7), SL_ALIVE);
}

TEST_F(MassFailure, DeathLearnedBySyncIsNotTrustedInHealthyCluster)
{
    receive_death_by_sync(7);
    EXPECT_EQ(status_of(7), SL_ALIVE);
}

// The session's records may come from a node that did not receive the refutation.
TEST_F(MassFailure, DeathLearnedBySyncStartsFinalProbeIfMemberWasLongSuspected)
{
    suspect_all(7, 1);
    uint64_t began_ns = now;
    receive_death_by_sync(7);
    ASSERT_EQ(status_of(7), SL_SUSPECT) << "it may be about to refute";
    run(2 * config.suspicion_max_ns - (now - began_ns) + kMs);
    ASSERT_EQ(status_of(7), SL_SUSPECT);
    receive_death_by_sync(7);
    EXPECT_EQ(status_of(7), SL_SUSPECT);
    EXPECT_TRUE(sl_probe_is_active(e, slot_of(7), SL_PROBE_FINAL));
}

} // namespace
