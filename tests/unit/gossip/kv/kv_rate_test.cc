// SPDX-License-Identifier: BSD-3-Clause
// Gossip of key-value updates.
#include "tests/unit/gossip/kv/kv_rate_fixture.h"

namespace
{
TEST_F(KvRate, EveryTagIsSentToNextMemberInIdRing)
{
    form_validated(12);
    for (int originator = 1; originator <= 12; originator++) {
        const std::string value = "value of " + std::to_string(100 + originator);
        bool is_sent = false;
        cluster.tap = [&](const ClusterPacket &p) {
            is_sent |= is_between(p, originator, successor(originator)) && has_text(p, value) &&
                       begins_with(p, SL_RECORD_SUMMARY);
        };
        set(originator, "tag/load", value);
        cluster.run(200 * kMs);
        EXPECT_TRUE(is_sent) << originator;
    }
}

TEST_F(KvRate, SmallClusterGossipsTagAtOnceAndChargesKvBudget)
{
    form_validated(12);
    uint32_t frames = 0, bytes = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        frames += has_text(p, "load17");
        bytes += has_text(p, "load17") ? (uint32_t)p.bytes.size() : 0;
    };
    set(1, "tag/load", "17");
    sl_engine *e = cluster.node(1).engine;
    EXPECT_EQ(sl_updates_initial_fanout(e, kv_items(1)), 0u);
    EXPECT_EQ(frames, e->config.gossip_fanout);
    EXPECT_EQ(sl_meter_sum(&e->kv_meter, e->now_ns), bytes);
}

// A member that has the previous version might not detect the change from a HAVE.
TEST_F(KvRate, LocalUpdateIsAlwaysGossipedWithItsValue)
{
    form_validated(2);
    set_silently(1, "tag/load", "17");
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
    set(1, "tag/load", "1");
    EXPECT_EQ(pings, 1);
    EXPECT_EQ(rounds, 0);
    cluster.run(kS);
    rounds = 0;
    set(1, "tag/load", "2");
    cluster.run(200 * kMs);
    EXPECT_GT(rounds, 0) << "its answer has validated it";
}

TEST_F(KvRate, HigherBandwidthLimitDuringJoinDoesNotInflateLogRate)
{
    form_validated(3);
    sl_engine *e = cluster.node(1).engine;
    ASSERT_GT(sl_budget_current_limit(e), e->config.bandwidth_limit);
    const double while_young = (double)sl_budget_bulk_rate(e);
    cluster.run(e->config.join_grace_ns);
    EXPECT_NEAR((double)sl_budget_bulk_rate(e), while_young, while_young / 20);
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
