// SPDX-License-Identifier: BSD-3-Clause
// Each invariant checker detects violations and accepts valid input.
#include "bench/sim/base/invariants.h"

#include <gtest/gtest.h>

#include "lib/host/word.h"

namespace
{

const uint64_t kAlive = sl_word(100, 0, SL_ALIVE), kDead = sl_word(100, 0, SL_DEAD);
const uint64_t kRefuted = sl_word(100, 1, SL_ALIVE);
const uint64_t kSecond = 1000000000;

sim_change make_member_change(uint64_t previous, uint64_t word)
{
    sim_change change = {};
    change.at_ns = 2 * kSecond;
    change.viewer = 0;
    change.member = 1;
    change.word = word;
    change.previous = previous;
    change.issued = kRefuted;
    change.grace_ns = 60 * kSecond;
    return change;
}

TEST(SimInvariants, AcceptsValidInput)
{
    sim_invariants invariants = {};
    sim_change died = make_member_change(kAlive, kDead),
               refuted = make_member_change(kDead, kRefuted);
    EXPECT_TRUE(sim_check_member_change(&invariants, &died));
    EXPECT_TRUE(sim_check_member_change(&invariants, &refuted));
    EXPECT_TRUE(
        sim_check_state_word_monotonic(&invariants, 0, 0, 1, kDead, 0)); // member was reaped
    EXPECT_TRUE(sim_check_peak_bandwidth(&invariants, 0, 0, 62500, 50000));
    EXPECT_TRUE(sim_check_mean_bandwidth(&invariants, 0, 0, 50000, 50000));
    EXPECT_TRUE(sim_check_view_hashes(&invariants, 0, 0, 1, 7, 7, true));
    EXPECT_TRUE(sim_check_view_hashes(&invariants, 0, 0, 1, 7, 8, false));
    EXPECT_TRUE(sim_check_accusation_refuted(&invariants, 0, 0, kDead, kRefuted));
    EXPECT_TRUE(sim_check_accusation_refuted(&invariants, 0, 0, kDead, sl_word(100, 0, SL_LEFT)));
    EXPECT_TRUE(sim_check_bounded_work(&invariants, 0, 0, 1, 2048));
    EXPECT_TRUE(sim_check_queue_capacity(&invariants, 0, 0, 128, 128));
    EXPECT_EQ(sim_count_violations(&invariants), 0u);
}

TEST(SimInvariants, DetectsUnrefutedAccusation)
{
    sim_invariants invariants = {};
    EXPECT_FALSE(sim_check_accusation_refuted(&invariants, 0, 0, kDead, kAlive));
    EXPECT_EQ(invariants.broken[SIM_RULE_REFUTES], 1u);
}

TEST(SimInvariants, DetectsExcessiveWorkInOneEngineStep)
{
    sim_invariants invariants = {};
    EXPECT_FALSE(sim_check_bounded_work(&invariants, 0, 0, 1, 2049));
    EXPECT_FALSE(sim_check_bounded_work(&invariants, 0, 0, 1027, 0));
    EXPECT_EQ(invariants.broken[SIM_RULE_WORK], 2u);
}

TEST(SimInvariants, DetectsOverlongOrIneffectiveRepair)
{
    sim_invariants invariants = {};
    EXPECT_TRUE(sim_check_sync_duration(&invariants, 0, 0, 60 * kSecond, 60 * kSecond));
    EXPECT_FALSE(sim_check_sync_duration(&invariants, 0, 0, 60 * kSecond + 1, 60 * kSecond));
    EXPECT_TRUE(sim_check_sync_progress(&invariants, 0, 0, 1, 3, 2));
    EXPECT_FALSE(sim_check_sync_progress(&invariants, 0, 0, 1, 3, 3));
    EXPECT_EQ(invariants.broken[SIM_RULE_REPAIR_ENDS], 1u);
    EXPECT_EQ(invariants.broken[SIM_RULE_REPAIR_SHRINKS], 1u);
}

TEST(SimInvariants, DetectsQueueOverCapacity)
{
    sim_invariants invariants = {};
    EXPECT_FALSE(sim_check_queue_capacity(&invariants, 0, 0, 129, 128));
    EXPECT_EQ(invariants.broken[SIM_RULE_QUEUES], 1u);
}

TEST(SimInvariants, DetectsDecreasingStateWord)
{
    sim_invariants invariants = {};
    sim_change change = make_member_change(kDead, kAlive);
    EXPECT_FALSE(sim_check_member_change(&invariants, &change));
    EXPECT_EQ(invariants.broken[SIM_RULE_MONOTONE], 1u);
    EXPECT_STREQ(invariants.first[SIM_RULE_MONOTONE],
                 "at 2000 ms: the state word that n1 stores for n2 "
                 "decreased from 0000000064000002 to 0000000064000000");
}

TEST(SimInvariants, DetectsUnissuedIncarnation)
{
    sim_invariants invariants = {};
    sim_change change = make_member_change(kAlive, sl_word(100, 2, SL_SUSPECT));
    EXPECT_FALSE(sim_check_member_change(&invariants, &change));
    EXPECT_EQ(invariants.broken[SIM_RULE_INCARNATION], 1u);
}

TEST(SimInvariants, DetectsResurrectedMember)
{
    sim_invariants invariants = {};
    sim_change change = make_member_change(0, kAlive);
    change.gone_ns = 60 * kSecond;
    EXPECT_TRUE(sim_check_member_change(&invariants, &change));
    change.gone_ns++;
    EXPECT_FALSE(sim_check_member_change(&invariants, &change));
    EXPECT_FALSE(sim_check_no_resurrection(&invariants, &change));
    EXPECT_EQ(invariants.broken[SIM_RULE_RESURRECTION], 2u);
    change.word = kDead;
    EXPECT_TRUE(sim_check_no_resurrection(&invariants, &change));
}

TEST(SimInvariants, DetectsExceededBandwidthLimit)
{
    sim_invariants invariants = {};
    EXPECT_FALSE(sim_check_peak_bandwidth(&invariants, 0, 6, 62501, 50000));
    EXPECT_STREQ(invariants.first[SIM_RULE_BYTE_CAP], "at 0 ms: n7: 62501 bytes, limit 50000");
}

TEST(SimInvariants, DetectsExcessTrafficToDownNode)
{
    sim_invariants invariants = {};
    EXPECT_TRUE(sim_check_bytes_to_stopped_node(&invariants, 0, 6, 50000, 50000));
    EXPECT_FALSE(sim_check_bytes_to_stopped_node(&invariants, 0, 6, 50001, 50000));
    EXPECT_STREQ(invariants.first[SIM_RULE_DOWN_CAP],
                 "at 0 ms: n7 is stopped but was sent 50001 bytes, limit 50000");
}

TEST(SimInvariants, DetectsInconsistentDigests)
{
    sim_invariants invariants = {};
    EXPECT_FALSE(sim_check_view_hashes(&invariants, 0, 0, 1, 7, 7, false));
    EXPECT_FALSE(sim_check_view_hashes(&invariants, 0, 0, 1, 7, 8, true));
    EXPECT_EQ(invariants.broken[SIM_RULE_DIGEST], 2u);
}

TEST(SimInvariants, KeepsFirstViolationMessage)
{
    sim_invariants invariants = {};
    sim_check_peak_bandwidth(&invariants, 0, 6, 2, 1);
    sim_check_peak_bandwidth(&invariants, 0, 7, 3, 1);
    EXPECT_STREQ(invariants.first[SIM_RULE_BYTE_CAP], "at 0 ms: n7: 2 bytes, limit 1");
    EXPECT_EQ(sim_count_violations(&invariants), 2u);
}

TEST(SimInvariants, DetectsBfdTimingViolations)
{
    sim_invariants invariants = {};
    sim_timed_condition exactly = {kSecond, 0, 1, 150000000, 150000000};
    sim_timed_condition longer = exactly, shorter = exactly;
    longer.lasted_ns++;
    shorter.lasted_ns--;
    EXPECT_TRUE(sim_check_bfd_late_timeout(&invariants, &exactly) &&
                sim_check_bfd_early_timeout(&invariants, &exactly));
    EXPECT_TRUE(sim_check_bfd_recovery(&invariants, &exactly) &&
                sim_check_flap_backoff(&invariants, &exactly));
    EXPECT_TRUE(sim_check_bfd_follows_peer(&invariants, 0, 0, 1, true));
    EXPECT_EQ(sim_count_violations(&invariants), 0u);
    EXPECT_FALSE(sim_check_bfd_late_timeout(&invariants, &longer));
    EXPECT_FALSE(sim_check_bfd_early_timeout(&invariants, &shorter));
    EXPECT_FALSE(sim_check_bfd_recovery(&invariants, &longer));
    EXPECT_FALSE(sim_check_flap_backoff(&invariants, &shorter));
    EXPECT_FALSE(sim_record_bfd_pause_violation(&invariants, 0, 0, 1));
    EXPECT_FALSE(sim_check_bfd_follows_peer(&invariants, 0, 0, 1, false));
    for (int rule = SIM_RULE_SESSION_DEAF; rule <= SIM_RULE_BACK_OFF; rule++)
        EXPECT_EQ(invariants.broken[rule], 1u) << sim_rule_text((sim_rule)rule);
}

} // namespace
