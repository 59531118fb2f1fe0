// SPDX-License-Identifier: BSD-3-Clause
// Rumor lifetime (pushed, then pull-only) and the push and pull gossip modes.
#include <algorithm>

#include "tests/unit/single_engine.h"

#include <map>

namespace
{

using namespace single_engine;

TEST_F(SingleEngine, SuspicionIsPushedForOneRound)
{
    start();
    receive({suspect(id_of(7), kWord)});
    run(kS);
    EXPECT_GE(sl_engine_stats(e)->rumors_sent, config.gossip_fanout);
    EXPECT_LE(sl_engine_stats(e)->rumors_sent, config.gossip_fanout + 1u);
}

/* The claim comes from a newer Starling version and has additional fields. */
TEST_F(SingleEngine, ForwardedClaimKeepsUnknownFields)
{
    start();
    const std::string name = name_of(1), fields = {99, 3, 'a', '\0', 'z'};
    sl_identity identity = identity_of(1, name);
    identity.fields = fields.data();
    identity.fields_bytes = (uint8_t)fields.size();
    Bytes claim(SL_RECORD_ALIVE_BYTES_MAX);
    claim.resize(sl_record_write_alive(claim.data(), (uint32_t)claim.size(), id_of(1), kWord + 4,
                                       &identity));
    receive({claim});
    run(kS);
    size_t forwarded = 0;
    for (const Sent &s : sent)
        forwarded += std::search(s.bytes.begin(), s.bytes.end(), claim.begin(), claim.end()) !=
                     s.bytes.end();
    EXPECT_GT(forwarded, 0u);
}

TEST_F(SingleEngine, RumorIsPushedThenPullOnlyThenExpires)
{
    start();
    receive_updates(1, 1);
    run(2 * kS);
    EXPECT_EQ(sl_engine_stats(e)->rumors_queued, 0u);
    EXPECT_GE(sl_engine_stats(e)->rumors_sent, 2u * 4);
    EXPECT_LE(sl_engine_stats(e)->rumors_sent, 2u * 4 + config.gossip_fanout);
    ASSERT_NE(block(), nullptr);
    EXPECT_EQ(block()->record_count, 1u);
    run(config.repair_delay_ns + 2 * config.gossip_idle_interval_ns);
    EXPECT_EQ(block(), nullptr);
}

TEST_F(SingleEngine, SmallClusterPushesRumorForTwoRounds)
{
    start();
    for (uint32_t i = 4; i <= kMembers; i++)
        sl_engine_remove_peer(e, sl_view_find(sl_engine_view(e), id_of(i), nullptr));
    receive_updates(1, 1);
    run(2 * kS);
    EXPECT_GE(sl_engine_stats(e)->rumors_sent, 2u * config.gossip_fanout);
}

TEST_F(SingleEngine, PushModeNeverPulls)
{
    config.gossip_mode = SL_GOSSIP_PUSH;
    start();
    run(3 * kS);
    receive_updates(1, 1);
    run(3 * kS);
    for (const Sent &s : sent)
        EXPECT_NE(s.type, SL_FRAME_PULL);
    EXPECT_GE(sl_engine_stats(e)->rumors_sent, 8u);
}

TEST_F(SingleEngine, PushPullModePullsFromOnePeerWhenIdle)
{
    config.gossip_mode = SL_GOSSIP_PUSH_PULL;
    start();
    const Sent *idle = next_round();
    ASSERT_NE(idle, nullptr);
    EXPECT_EQ(idle->type, SL_FRAME_PULL);
    EXPECT_EQ(idle->copies, 1u);
    receive_updates(1, 1);
    const Sent *busy = next_round();
    ASSERT_NE(busy, nullptr);
    EXPECT_EQ(busy->type, SL_FRAME_GOSSIP);
    EXPECT_EQ(busy->copies, config.gossip_fanout);
    EXPECT_EQ(busy->records.size(), 1u);
}

TEST_F(SingleEngine, PullModeNeverPushesAndPullsInEveryInterval)
{
    config.gossip_mode = SL_GOSSIP_PULL;
    start();
    receive_updates(1, 1);
    run(2 * kS);
    size_t rounds = 0;
    for (const Sent &s : sent) {
        EXPECT_TRUE(s.records.empty());
        rounds += s.type == SL_FRAME_PULL && s.copies == config.gossip_fanout;
    }
    EXPECT_GE(rounds, 8u);
    ASSERT_NE(block(), nullptr);
    EXPECT_EQ(block()->record_count, 1u);
}

TEST_F(SingleEngine, LeaveIsPushedInPullMode)
{
    config.gossip_mode = SL_GOSSIP_PULL;
    start();
    ASSERT_EQ(sl_engine_leave(e, now), 0);
    run(kS);
    size_t notified = 0;
    for (const Sent &s : sent)
        notified += has_record(s, sl_engine_self_id(e), SL_RECORD_LEFT) ? s.copies : 0;
    EXPECT_GE(notified, 2u * config.gossip_fanout);
}

TEST_F(SingleEngine, ViewChangeCountsAsRecentUntilDisseminationTimeElapses)
{
    start();
    const uint32_t *unsettled = &sl_view_summary(sl_engine_view(e))->unsettled;
    receive_updates(9, 1);
    EXPECT_EQ(*unsettled, 1u);
    run(config.dissemination_ns * 5 / 4);
    EXPECT_EQ(*unsettled, 0u) << "though nothing else changed";
    receive_updates(1, 3);
    run(config.dissemination_ns / 2);
    receive_updates(4, 2);
    EXPECT_EQ(*unsettled, 5u);
    run(config.dissemination_ns * 3 / 4);
    EXPECT_EQ(*unsettled, 2u);
    run(config.dissemination_ns / 2);
    EXPECT_EQ(*unsettled, 0u);
}

TEST_F(SingleEngine, LeaveCountsOnlyRecipientsAsNotified)
{
    start();
    ASSERT_EQ(sl_engine_announce(e, now), 0);
    run(kS);
    receive_updates(1, 50);
    sent.clear();
    ASSERT_EQ(sl_engine_leave(e, now), 0);
    run(3 * kS);
    ASSERT_EQ(e->phase, SL_PHASE_LEFT);
    uint64_t notified = 0;
    for (const Sent &s : sent)
        notified += has_record(s, sl_engine_self_id(e), SL_RECORD_LEFT) ? s.copies : 0;
    EXPECT_EQ(sl_engine_stats(e)->leave_notified_members, notified);
}

// A worker may be copying out of any block that was published since its last quiescent state.
TEST_F(SingleEngine, RumorBlockIsReusedOnlyAfterRcuGracePeriod)
{
    grace_ns = 3600 * kS;
    start();
    std::map<const sl_rumor_block *, Bytes> held;
    auto bytes_of = [](const sl_rumor_block *b) {
        const auto *at = (const uint8_t *)b;
        return Bytes(at, at + sizeof(*b));
    };
    for (uint32_t i = 1; i <= 3 * SL_RUMOR_BLOCKS; i++) {
        receive_updates(i, 1);
        run(2 * config.gossip_interval_ns);
        if (block() != nullptr)
            held.emplace(block(), bytes_of(block()));
    }
    EXPECT_GE(held.size(), 2u);
    for (const auto &[b, bytes] : held)
        EXPECT_EQ(bytes_of(b), bytes);
    uint64_t last = block()->number;
    grace_ns = 0;
    for (uint32_t i = 20; i <= 22; i++) {
        receive_updates(i, 1);
        run(2 * config.gossip_interval_ns);
    }
    EXPECT_GE(block()->number, last + 3);
}

TEST_F(SingleEngine, RumorBlockIsFilledToSizeLimit)
{
    start();
    receive_updates(1, kMembers);
    run(2 * config.gossip_interval_ns);
    ASSERT_NE(block(), nullptr);
    uint32_t bytes = (uint32_t)alive(1, kWord).size();
    EXPECT_LE(block()->bytes, (uint32_t)SL_RUMOR_BLOCK_BYTES);
    EXPECT_GT(block()->bytes, SL_RUMOR_BLOCK_BYTES - 2 * bytes);
    EXPECT_GT(sl_engine_stats(e)->rumors_queued, block()->record_count);
}

TEST_F(SingleEngine, RoundSendsMultipleFramesIfBandwidthAllows)
{
    config.bandwidth_limit = config.join_bandwidth_limit = 2000000;
    start();
    receive_updates(1, 300);
    run(2 * config.gossip_interval_ns);
    EXPECT_GE(sl_engine_stats(e)->rumors_sent, 300 * config.gossip_fanout);
}

} // namespace
