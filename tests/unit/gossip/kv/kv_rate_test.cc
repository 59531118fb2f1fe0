// SPDX-License-Identifier: BSD-3-Clause
// Pacing and dissemination of key-value updates at high write rates.
#include "tests/unit/gossip/kv/kv_rate_fixture.h"

namespace
{
TEST_F(KvRate, EveryUpdateIsSentToNextMemberInIdRing)
{
    form_validated(12);
    for (int originator = 1; originator <= 12; originator++) {
        const std::string value = "value of " + std::to_string(100 + originator);
        bool is_sent = false;
        cluster.tap = [&](const ClusterPacket &p) {
            is_sent |= is_between(p, originator, successor(originator)) && has_text(p, value) &&
                       begins_with(p, SL_RECORD_SUMMARY);
        };
        set(originator, "load", value);
        cluster.run(200 * kMs);
        EXPECT_TRUE(is_sent) << originator;
    }
}

TEST_F(KvRate, SmallClusterGossipsUpdateAtOnceAndChargesKvBudget)
{
    form_validated(12);
    uint32_t frames = 0, bytes = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        frames += has_text(p, "load17");
        bytes += has_text(p, "load17") ? (uint32_t)p.bytes.size() : 0;
    };
    set(1, "load", "17");
    sl_engine *e = cluster.node(1).engine;
    EXPECT_EQ(sl_updates_initial_fanout(e, kv_items(1)), 0u);
    EXPECT_EQ(frames, e->config.gossip_fanout);
    EXPECT_EQ(sl_meter_sum(&e->kv_meter, e->now_ns), bytes);
}

// A member that has the previous version might not detect the change from a HAVE.
TEST_F(KvRate, LocalUpdateIsAlwaysGossipedWithItsValue)
{
    form_validated(2);
    set_silently(1, "load", "17");
    sl_engine *e = cluster.node(1).engine;
    sl_items *o = kv_items(1);
    const sl_item_ref position = {e->self_slot, o->originators[e->self_slot].first - 1, 0};
    sl_updates_forward(e, o, &position, 1, true);
    sl_updates_queue_local(e, o, &position);
    sl_updates_downgrade_to_haves(o);
    EXPECT_EQ(o->rumors.all[sl_slot_map_find(&o->rumors.map, position.slot)].sends, 0);
}

TEST_F(KvRate, RingSuccessorWithUnvalidatedAddressGetsPingInsteadOfUpdates)
{
    form_validated(12);
    const int next = successor(1);
    sl_engine *e = cluster.node(1).engine;
    const uint32_t slot = sl_view_find(e->view, id_of(next), nullptr);
    e->view->validated[slot / 64] &= ~(1ull << slot % 64);
    int pings = 0, rounds = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        pings += is_between(p, 1, next) && p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_PING;
        rounds += is_between(p, 1, next) && begins_with(p, SL_RECORD_SUMMARY);
    };
    set(1, "load", "1");
    EXPECT_EQ(pings, 1);
    EXPECT_EQ(rounds, 0);
    cluster.run(kS);
    rounds = 0;
    set(1, "load", "2");
    cluster.run(200 * kMs);
    EXPECT_GT(rounds, 0) << "its answer has validated it";
}

TEST_F(KvRate, LastUpdateOfCrashedMemberReachesAllSurvivors)
{
    form_validated(8);
    set_silently(1, "load", "17");
    uint8_t record[SL_FRAME_BYTES];
    const uint32_t slot = kv_items(1)->originators[cluster.node(1).engine->self_slot].first - 1;
    const uint32_t bytes =
        sl_items_encode_slot(cluster.node(1).engine, kv_items(1), slot, record, sizeof(record));
    const uint64_t owner_id = id_of(1);
    cluster.kill(1);
    ASSERT_TRUE(
        cluster.run_until([&] { return all_peers_see(cluster, "n1", SL_SUSPECT); }, 10 * kS));
    sl_items_merge(cluster.node(2).engine, record, bytes,
                   {false, false, 0, sl_replica_merge_entry});
    sl_rumors_remove_class(&kv_items(2)->rumors, SL_CLASS_STATE);
    sl_timer_set(&cluster.node(2).engine->timers, &kv_items(2)->round_timer,
                 cluster.now() + 5 * kS);
    cluster.run(15 * kS);
    for (auto &[number, node] : cluster.nodes) {
        sl_kv_item item;
        EXPECT_TRUE(
            sl_kv_get(sl_engine_kv_store(node->engine), owner_id, "load", 4, cluster.now(), &item))
            << number;
    }
}

TEST_F(KvRate, LeavingMemberFlushesThrottledUpdates)
{
    form_validated(6);
    fill(2);
    set(1, "load", "1");
    cluster.run(kS);
    kv_items(1)->pace.backlog_bytes = 10 * cluster.node(1).config.bandwidth_limit;
    kv_items(1)->pace.batch_bytes = cluster.node(1).config.bandwidth_limit;
    sl_rounds_run(cluster.node(1).engine, kv_items(1));
    set(1, "load", "2");
    cluster.run(200 * kMs);
    const sl_log *log = cluster.node(1).engine->logs->own;
    ASSERT_LT(log->announced, log->head.newest);
    bool is_sent = false;
    cluster.tap = [&](const ClusterPacket &p) {
        is_sent |= begins_with(p, SL_RECORD_SUMMARY) && has_text(p, "load2");
    };
    sl_engine_leave(cluster.node(1).engine, cluster.now());
    cluster.node(1).step(nullptr);
    cluster.run(2 * kS);
    EXPECT_TRUE(is_sent);
}

TEST_F(KvRate, InfrequentWriterIsNotThrottledByClusterBacklog)
{
    form_validated(6);
    fill(2);
    for (const char *value : {"1", "2", "3"}) {
        kv_items(1)->pace.backlog_bytes = 10 * cluster.node(1).config.bandwidth_limit;
        set(1, "load", value);
        cluster.run(300 * kMs);
        EXPECT_TRUE(all_read(1, "load", value));
    }
    EXPECT_GT(cluster.node(1).stats().state_throttle_delay_ns, kS);
}

TEST_F(KvRate, WriteDelayIsBoundedByTimeToTransferWholeStore)
{
    form_validated(6);
    fill(2);
    sl_engine *e = cluster.node(1).engine;
    kv_items(1)->pace.backlog_bytes = 100 * e->config.bandwidth_limit;
    set(1, "load", "1");
    cluster.run(100 * kMs);
    const double transfer_ns = 1.25 * 100 * 1350 * 1e9 / sl_budget_kv_sustainable_rate(e);
    EXPECT_NEAR((double)cluster.node(1).stats().state_throttle_delay_ns, transfer_ns,
                transfer_ns / 8);
    cluster.run(3 * kS);
    EXPECT_EQ(cluster.node(1).stats().state_throttle_delay_ns, 0u);
}

TEST_F(KvRate, PropagationEstimateIncludesHalfOfThrottleDelay)
{
    form_validated(6);
    fill(2);
    auto estimate_beside = [&](uint64_t delay_us) {
        kv_items(1)->delays = {};
        sl_delays_add_sample(&kv_items(1)->delays, cluster.now(), delay_us);
        kv_items(1)->pace.backlog_bytes = 100 * cluster.node(1).config.bandwidth_limit;
        set(1, "load", "1");
        cluster.run(100 * kMs);
        return cluster.node(1).stats().state_propagation_ns;
    };
    const uint64_t of_quick_ns = estimate_beside(1000);
    EXPECT_EQ(of_quick_ns,
              kv_items(1)->pace.gap_ns / 2 + 2 * cluster.node(1).config.dissemination_ns);
    const uint64_t of_slow_ns = estimate_beside(30000000);
    EXPECT_EQ(of_slow_ns, sl_delays_p99_ns(&kv_items(1)->delays) - kv_items(1)->pace.gap_ns / 2);
}

TEST_F(KvRate, WriteDelayLimitAssumesAtLeastOneKeyPerMember)
{
    form_validated(12);
    sl_engine *e = cluster.node(1).engine;
    auto gap_with = [&](uint32_t item_count) {
        sl_pace pace = {};
        pace.drained_ns = e->now_ns;
        pace.backlog_bytes = 100 * e->config.bandwidth_limit;
        sl_pace_drain(e, &pace, item_count, item_count * 1000);
        return pace.gap_ns;
    };
    EXPECT_EQ(gap_with(2), gap_with(12));
    EXPECT_LT(gap_with(12), gap_with(13));
}

TEST_F(KvRate, HigherBandwidthLimitDuringJoinDoesNotInflateSustainableRate)
{
    form_validated(3);
    sl_engine *e = cluster.node(1).engine;
    ASSERT_GT(sl_budget_current_limit(e), e->config.bandwidth_limit);
    const double while_young = sl_budget_kv_sustainable_rate(e);
    cluster.run(e->config.join_grace_ns);
    EXPECT_NEAR(sl_budget_kv_sustainable_rate(e), while_young, while_young / 20);
}

TEST(PropagationDelays, EstimatesP99OfRecentSamples)
{
    sl_delays delays = {};
    EXPECT_EQ(sl_delays_p99_ns(&delays), 0u);
    for (uint64_t i = 1; i <= 2000; i++)
        sl_delays_add_sample(&delays, kS, i > 1990 ? 60000000 : i * 1000);
    EXPECT_NEAR((double)sl_delays_p99_ns(&delays), 1980e6, 100e6);
    for (uint64_t i = 0; i < 12000; i++)
        sl_delays_add_sample(&delays, kS + i * 10 * kMs, 100000);
    EXPECT_NEAR((double)sl_delays_p99_ns(&delays), 100e6, 10e6);
}

TEST_F(KvRate, BacklogDrainsQuicklyInSmallBurstsIfBandwidthIsUnlimited)
{
    cluster.configure = [](sl_config &c) {
        c.bandwidth_limit = SL_BANDWIDTH_UNLIMITED;
        c.max_rumors = 4096;
    };
    form_validated(2);
    std::map<uint64_t, int> frames_by_time;
    cluster.tap = [&](const ClusterPacket &p) {
        frames_by_time[cluster.now()] += is_between(p, 1, 2) && begins_with(p, SL_RECORD_SUMMARY);
    };
    for (int i = 0; i < 2000; i++)
        ASSERT_EQ(set(1, "key" + std::to_string(i), std::string(32, 'v')), 0);
    cluster.run(50 * kMs);
    EXPECT_TRUE(stores_are_equal());
    for (const auto &[time_ns, frames] : frames_by_time)
        EXPECT_LE(frames, 5) << time_ns;
}

TEST_F(KvRate, LargeValuesAreFetchedInOneRoundTripIfBandwidthIsUnlimited)
{
    cluster.configure = [](sl_config &c) { c.bandwidth_limit = SL_BANDWIDTH_UNLIMITED; };
    form_validated(2);
    fill(1);
    sl_haves haves = {SL_RECORD_HAVE, SL_STORE_KV, 0, {}};
    while (haves.count < SL_HAVES_MAX) {
        const std::string key = "key" + std::to_string(haves.count);
        set_silently(1, key, std::string(1000, 'v'));
        haves.all[haves.count++] = make_have(1, key).all[0];
    }
    advertise(1, 2, haves);
    cluster.run(3 * cluster.delay_ns);
    EXPECT_TRUE(stores_are_equal());
}

} // namespace
