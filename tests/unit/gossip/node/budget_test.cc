// SPDX-License-Identifier: BSD-3-Clause
// Frames that the engine originates stay within their share of the bandwidth limit.
#include <algorithm>

#include "lib/gossip/bulk/rate.h"
#include "tests/unit/single_engine.h"

namespace
{

using namespace single_engine;

TEST_F(SingleEngine, RumorsUseAtMostQuarterOfBandwidth)
{
    start();
    for (uint32_t second = 0; second < 5; second++) {
        receive_updates(1, 1000, second + 1);
        run(kS);
    }
    uint64_t gossip_bytes =
        peak_bytes_per_second([](const Sent &s) { return s.type == SL_FRAME_GOSSIP; });
    EXPECT_LE(gossip_bytes, config.bandwidth_limit / 4);
    EXPECT_GT(gossip_bytes, config.bandwidth_limit / 5) << "rumors should use most of their share";
    uint64_t all = peak_bytes_per_second([](const Sent &s) { return s.type <= SL_FRAME_GOSSIP; });
    EXPECT_LE(all, config.bandwidth_limit / 4 + 100 * 96)
        << "PINGs carry rumors out of the same budget";
}

TEST_F(SingleEngine, UnlimitedBandwidthNeverThrottlesRumors)
{
    config.bandwidth_limit = SL_BANDWIDTH_UNLIMITED;
    start();
    const uint64_t line_rate_bytes = 100000000000;
    sl_engine_charge_traffic(e, now, line_rate_bytes, 0);
    receive_updates(1, 500);
    run(900 * kMs);
    EXPECT_GT(peak_bytes_per_second([](const Sent &s) { return s.type == SL_FRAME_GOSSIP; }),
              10000u);
    EXPECT_GT(sl_engine_fast_path_state(e)->bandwidth_limit / 4, line_rate_bytes)
        << "workers keep to the fast path";
}

TEST_F(SingleEngine, RumorStormIsPacedAcrossRounds)
{
    start();
    receive_updates(1, 1500);
    run(kS);
    sent.clear();
    run(kS);
    size_t rounds = 0, copies = 0;
    for (const Sent &s : sent) {
        rounds += s.type == SL_FRAME_GOSSIP;
        copies += s.type == SL_FRAME_GOSSIP ? s.copies : 0;
    }
    EXPECT_GE(rounds, 4u);
    EXPECT_GE(copies, 2 * rounds);
}

TEST_F(SingleEngine, RumorsPauseAtHalfOfBandwidthLimit)
{
    start();
    sl_engine_charge_traffic(e, now, config.bandwidth_limit / 2, 0);
    receive_updates(1, 500);
    run(900 * kMs);
    size_t probes = 0;
    for (const Sent &s : sent) {
        EXPECT_TRUE(s.records.empty());
        probes += s.type == SL_FRAME_PING;
    }
    EXPECT_GE(probes, 2u) << "probes are not throttled";
    EXPECT_GT(sl_engine_counters(e)->drops[SL_DROP_BANDWIDTH_LIMIT], 0u);
    sent.clear();
    run(kS);
    size_t sent_count = 0;
    for (const Sent &s : sent)
        sent_count += s.records.size();
    EXPECT_GT(sent_count, 0u) << "they wait, and are not lost";
}

TEST_F(SingleEngine, RefutationIsSentDespiteInboundFlood)
{
    start();
    sl_engine_charge_traffic(e, now, 2 * config.bandwidth_limit, 0);
    receive({suspect(sl_engine_self_id(e), e->self_word)});
    run(900 * kMs);
    size_t sent_count = 0;
    for (const Sent &s : sent)
        sent_count += s.type == SL_FRAME_GOSSIP && !s.records.empty();
    EXPECT_GT(sent_count, 0u);
    EXPECT_LE(peak_bytes_per_second([](const Sent &s) { return s.type == SL_FRAME_GOSSIP; }),
              config.bandwidth_limit / 8);
}

TEST_F(SingleEngine, TrafficFromUnvalidatedSendersSlowsButDoesNotStopAntiEntropy)
{
    start();
    const uint32_t cap = config.bandwidth_limit;
    sl_engine_charge_traffic(e, now, 0, cap / 16);
    EXPECT_FALSE(sl_budget_allows_member_sync(e, cap / 2 - cap / 32));
    EXPECT_TRUE(sl_budget_allows_member_sync(e, cap / 2 - cap / 8));
    sl_engine_charge_traffic(e, now, 0, 10 * cap);
    EXPECT_FALSE(sl_budget_allows_member_sync(e, cap / 2 - cap / 16));
    EXPECT_TRUE(sl_budget_allows_member_sync(e, cap / 4));
    receive_updates(1, 10);
    run(900 * kMs);
    EXPECT_GT(sl_engine_stats(e)->rumors_sent, 0u);
}

TEST_F(SingleEngine, SolicitedRepliesFromUnvalidatedPeersAreChargedToBudget)
{
    start();
    sl_input reply = {};
    reply.uncharged_bytes = config.bandwidth_limit / 4;
    EXPECT_TRUE(sl_budget_allows_member_sync(e, config.bandwidth_limit / 3));
    sl_budget_charge_reply(e, &reply);
    EXPECT_FALSE(sl_budget_allows_member_sync(e, config.bandwidth_limit / 3));
}

TEST_F(SingleEngine, ThrottledRumorsStayQueued)
{
    start();
    sl_engine_charge_traffic(e, now, config.bandwidth_limit, 0);
    receive_updates(1, 10);
    run(900 * kMs);
    EXPECT_EQ(sl_engine_stats(e)->rumors_sent, 0u);
    EXPECT_EQ(sl_engine_stats(e)->rumors_queued, 10u);
}

TEST_F(SingleEngine, FinalProbesArePacedToQuarterOfBandwidth)
{
    config.bandwidth_limit = 20000;
    acks = false;
    start();
    constexpr uint32_t kProbes = 40;
    for (uint32_t i = 1; i <= kProbes; i++) {
        uint32_t slot = sl_view_find(sl_engine_view(e), id_of(i), nullptr);
        ASSERT_TRUE(sl_probe_start(e, slot, SL_PROBE_FINAL, kWord));
    }
    run(6 * kS);
    auto is_ping = [](const Sent &s) { return s.type == SL_FRAME_PING; };
    EXPECT_LE(peak_bytes_per_second(is_ping), config.bandwidth_limit / 4);
    EXPECT_GE((size_t)std::count_if(sent.begin(), sent.end(), is_ping),
              kProbes * config.probe_tries);
}

// All members probed during isolation may reply at once, with large frames.
TEST_F(SingleEngine, EighthOfBandwidthIsReservedForPings)
{
    start();
    run(2 * kS);
    auto can_ping_at = [&](uint64_t bytes) {
        sl_meter_add(&e->ping_meter, now,
                     bytes - SL_SMALL_FRAME_BYTES - sl_meter_sum(&e->ping_meter, now));
        return sl_budget_allows_ping(e, true);
    };
    const uint64_t eighth = config.bandwidth_limit / 8;
    EXPECT_TRUE(can_ping_at(eighth + 1)) << "in quiet times";
    sl_engine_charge_traffic(e, now, config.bandwidth_limit * 3 / 4, 0);
    EXPECT_FALSE(sl_budget_allows_ping(e, true));
    run(1100 * kMs);
    sl_engine_charge_traffic(e, now, config.bandwidth_limit * 3 / 4, 0);
    EXPECT_TRUE(can_ping_at(eighth));
    EXPECT_FALSE(can_ping_at(eighth + 1));
}

TEST_F(SingleEngine, UnpacedPingsFitTheirAcksInTheReserve)
{
    start();
    run(2 * kS);
    sl_engine_charge_traffic(e, now, config.bandwidth_limit, 0);
    uint32_t pings = 0;
    for (; sl_budget_allows_ping(e, false); pings++)
        sl_budget_charge_ping(e, SL_HEADER_BYTES + SL_PROBE_BODY_BYTES, false);
    EXPECT_EQ(pings, config.bandwidth_limit / 8 / SL_SMALL_FRAME_BYTES);
    EXPECT_TRUE(sl_budget_allows_ping(e, true));
}

TEST_F(SingleEngine, BurstOfPingsLeavesRoomForAcks)
{
    start();
    run(2 * kS);
    sl_meter_add(&e->ping_meter, now, config.bandwidth_limit / 8);
    sl_engine_charge_traffic(e, now, config.bandwidth_limit / 2, 0);
    e->now_ns = now += 200 * kMs;
    uint32_t pings = 0;
    for (; sl_budget_allows_ping(e, true); pings++)
        sl_meter_add(&e->ping_meter, now, SL_HEADER_BYTES + SL_PROBE_BODY_BYTES);
    EXPECT_GT(pings, 0u);
    EXPECT_LE(pings * SL_SMALL_FRAME_BYTES, config.bandwidth_limit / 4 + SL_SMALL_FRAME_BYTES);
    e->now_ns = now += 100 * kMs;
    EXPECT_FALSE(sl_budget_allows_ping(e, true));
    e->now_ns = now += 100 * kMs;
    EXPECT_TRUE(sl_budget_allows_ping(e, true)) << "ACKs that never came no longer count";
}

TEST_F(SingleEngine, AntiEntropyUsesAtMostHalfOfBandwidth)
{
    start();
    run(2 * kS);
    const uint64_t half = config.bandwidth_limit / 2, quarter = config.bandwidth_limit / 4;
    sl_engine_charge_traffic(e, now, quarter - sl_meter_sum(&e->meter, now), 0);
    EXPECT_TRUE(sl_budget_allows_member_sync(e, half - quarter));
    EXPECT_FALSE(sl_budget_allows_member_sync(e, half - quarter + 1));
    sl_engine_charge_traffic(e, now, half, 0);
    EXPECT_FALSE(sl_budget_allows_member_sync(e, 1));
}

TEST_F(SingleEngine, ChangeLogsYieldToOtherTrafficUnderSharedLimit)
{
    config.state_bandwidth_limit = 0;
    config.join_bandwidth_limit = config.seed_bandwidth_limit = config.bandwidth_limit;
    start();
    run(2 * kS);
    e->now_ns = now;
    const uint64_t idle_rate = sl_budget_bulk_rate(e);
    sl_budget_charge_bulk(e, config.bandwidth_limit * 10 / 16);
    sl_engine_charge_traffic(e, now, config.bandwidth_limit * 10 / 16, 0);
    EXPECT_EQ(sl_budget_bulk_rate(e), idle_rate);
    EXPECT_GT(sl_budget_kv_bytes(e), 0u);
    EXPECT_TRUE(sl_budget_allows_member_sync(e, SL_FRAME_BYTES));
    sl_engine_charge_traffic(e, now, config.bandwidth_limit / 4, 0);
    EXPECT_EQ(sl_budget_bulk_rate(e), idle_rate - config.bandwidth_limit / 8);
}

TEST_F(SingleEngine, TableReportsAboveLimitDoNotStopStreams)
{
    config.state_bandwidth_limit = 20000;
    start();
    for (uint64_t ms = 0; ms < 2000; ms += 5) {
        e->now_ns = now + ms * kMs;
        sl_bulk_charge_report(e, 200);
    }
    EXPECT_EQ(sl_bulk_wait_ns(e, SL_BULK_TX, SL_CREDIT_STREAM), 0u);
}

TEST_F(SingleEngine, KvBandwidthShareIsPublishedToWorkers)
{
    config.join_bandwidth_limit = config.seed_bandwidth_limit = config.bandwidth_limit;
    start();
    const auto after_sending = [&](uint64_t bytes) {
        sl_budget_charge_kv(e, bytes);
        sl_budget_publish(e);
        return e->fast.kv_sixteenths;
    };
    EXPECT_EQ(after_sending(config.bandwidth_limit / 16), 0u);
    EXPECT_EQ(after_sending(config.bandwidth_limit / 16), 4u) << "as much comes in";
    EXPECT_EQ(after_sending(config.bandwidth_limit), 7u);
    run(3 * kS);
    EXPECT_EQ(e->fast.kv_sixteenths, 0u);
}

TEST_F(SingleEngine, HelperCountDropsToOneNearBandwidthLimit)
{
    start();
    EXPECT_EQ(sl_budget_limit_helpers(e, 5), 5u);
    sl_engine_charge_traffic(e, now, config.bandwidth_limit * 3 / 4 - 2 * 3 * 96, 0);
    EXPECT_EQ(sl_budget_limit_helpers(e, 5), 2u);
    sl_engine_charge_traffic(e, now, config.bandwidth_limit, 0);
    EXPECT_EQ(sl_budget_limit_helpers(e, 5), 1u);
}

TEST_F(SingleEngine, EffectiveBandwidthLimitIsPublishedToWorkers)
{
    config.join_grace_ns = 10 * kS;
    start();
    EXPECT_EQ(sl_engine_fast_path_state(e)->bandwidth_limit, config.join_bandwidth_limit);
    run(12 * kS);
    EXPECT_EQ(sl_engine_fast_path_state(e)->bandwidth_limit, config.bandwidth_limit);
    const sl_endpoint seeds[] = {address(0), address(1)};
    ASSERT_EQ(sl_engine_join(e, now, seeds, 2), 0);
    EXPECT_EQ(sl_engine_fast_path_state(e)->bandwidth_limit, config.seed_bandwidth_limit)
        << "others ask it to join";
    ASSERT_EQ(sl_engine_join(e, now, seeds + 1, 1), 0);
    EXPECT_EQ(sl_engine_fast_path_state(e)->bandwidth_limit, config.bandwidth_limit);
}

TEST_F(SingleEngine, KvSyncOfSeedYieldsToBusyStreams)
{
    config.join_grace_ns = 10 * kS;
    config.state_bandwidth_limit = 0;
    start();
    run(12 * kS);
    const sl_endpoint seeds[] = {address(0), address(1)};
    ASSERT_EQ(sl_engine_join(e, now, seeds, 2), 0);
    sl_budget_charge_repair(e, SL_FRAME_BYTES);
    EXPECT_TRUE(sl_budget_allows_state_sync(e, SL_FRAME_BYTES, SL_STORE_KV));
    sl_budget_charge_bulk(e, config.bandwidth_limit / 2);
    EXPECT_FALSE(sl_budget_allows_state_sync(e, SL_FRAME_BYTES, SL_STORE_KV));
    EXPECT_TRUE(sl_budget_allows_state_sync(e, SL_FRAME_BYTES, SL_STORE_POLICIES));
}

TEST_F(SingleEngine, JoinBandwidthLimitAppliesUntilJoined)
{
    config.join_grace_ns = 10 * kS;
    create();
    const sl_endpoint seed = address(1);
    ASSERT_EQ(sl_engine_join(e, now, &seed, 1), 0);
    run(60 * kS);
    EXPECT_EQ(sl_engine_fast_path_state(e)->bandwidth_limit, config.join_bandwidth_limit);
    ASSERT_EQ(sl_engine_join(e, now, nullptr, 0), 0);
    EXPECT_EQ(sl_engine_fast_path_state(e)->bandwidth_limit, config.bandwidth_limit)
        << "it has joined: it is the first";
}

} // namespace
