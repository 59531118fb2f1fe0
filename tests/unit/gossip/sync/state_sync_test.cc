// SPDX-License-Identifier: BSD-3-Clause
// When anti-entropy sessions for non-member stores start, and what delays them.
#include "tests/unit/gossip/sync/state_sync_fixture.h"

namespace
{

TEST_F(StateSync, EmptyStoreGetsEverythingAfterAJoin)
{
    start(3, 4000);
    for (uint64_t i = 0; i < 3000; i++) {
        add(2, i);
        add(3, i);
    }
    sl_sync_state_start(engine(1), SL_STORE_KV);
    cluster.node(1).step(nullptr);
    EXPECT_TRUE(cluster.run_until([&] { return hash(1) == hash(2); }, 60 * kS));
}

TEST_F(StateSync, HashMismatchStartsSyncAtOnceIfNoUpdatesAreRecent)
{
    start(2, 4000);
    add(2, 7);
    receive_hash(1, 2, 100 * kMs); // once
    cluster.run(100 * kMs);
    EXPECT_EQ(hash(1), hash(2));
}

TEST_F(StateSync, HashMismatchStartsSyncLaterIfUpdatesAreStillSpreading)
{
    start(2, 4000);
    add(2, 7);
    const uint64_t delay_ns = engine(1)->config.dissemination_ns;
    receive_hash(1, 2, delay_ns * 3 / 2, 1);
    EXPECT_EQ(frames, 0u);
    receive_hash(1, 2, 2 * delay_ns, 1);
    EXPECT_EQ(hash(1), hash(2));
}

TEST_F(StateSync, SyncBacksOffIfStoreIsTooFullToConverge)
{
    start(2, 100);
    for (uint64_t i = 0; i < 100; i++) {
        add(1, i);
        add(2, i + 100);
    }
    const uint64_t delay_ns = engine(1)->config.dissemination_ns;
    receive_hash(1, 2, 12 * delay_ns);
    EXPECT_EQ(sync_run(1)->mismatch.runs_without_progress, 3u)
        << "after waits of 1, 2, and 4 times the base delay";
    cluster.run(5 * engine(1)->config.repair_delay_ns);
    uint64_t before = frames;
    receive_hash(1, 2, 3 * delay_ns);
    EXPECT_GT(frames, before) << "a new mismatch resets the backoff";
}

TEST_F(StateSync, SessionsRepeatUntilOneFindsFewDifferences)
{
    start(4, 4000);
    for (uint64_t i = 0; i < 30; i++)
        add(2 + (int)(i % 3), i);
    sl_sync_state_start(engine(1), SL_STORE_KV);
    cluster.node(1).step(nullptr);
    ASSERT_TRUE(cluster.run_until([&] { return !sync_run(1)->active; }, 20 * kS));
    EXPECT_GT(sync_run(1)->sessions, 1u);
    EXPECT_GE(items[0]->store.totals.live_count, 10u);
}

TEST_F(StateSync, KvSyncWaitsForMembershipSyncToFinish)
{
    start(2, 4000);
    add(2, 7);
    sl_sync_get_run(engine(1), SL_STORE_MEMBERS)->active = true;
    sl_sync_state_start(engine(1), SL_STORE_KV);
    cluster.node(1).step(nullptr);
    cluster.run(2 * kS);
    EXPECT_EQ(frames, 0u);
    sl_sync_get_run(engine(1), SL_STORE_MEMBERS)->active = false;
    cluster.run(kS);
    EXPECT_EQ(hash(1), hash(2));
}

TEST_F(StateSync, KvSyncWaitsWhileTrafficExceedsHalfOfBandwidthLimit)
{
    start(2, 4000);
    add(2, 7);
    sl_meter_add(&engine(1)->meter, cluster.now(), sl_budget_current_limit(engine(1)) / 2);
    sl_budget_charge_kv(engine(1), sl_budget_current_limit(engine(1)) / 4);
    EXPECT_TRUE(sl_budget_allows_member_sync(engine(1), SL_FRAME_BYTES))
        << "KV traffic leaves bandwidth for membership";
    sl_sync_state_start(engine(1), SL_STORE_KV);
    EXPECT_EQ(frames, 0u);
    cluster.node(1).step(nullptr);
    cluster.run(3 * kS);
    EXPECT_EQ(hash(1), hash(2)) << "later";
}

TEST_F(StateSync, UnvalidatedRequesterIsServedAfterValidation)
{
    start(2, 4000);
    add(2, 7);
    sl_view *view = engine(2)->view;
    uint32_t slot = sl_view_find(view, sl_engine_self_id(engine(1)), nullptr);
    view->validated[slot / 64] &= ~(1ull << slot % 64);
    sl_sync_state_start(engine(1), SL_STORE_KV);
    cluster.node(1).step(nullptr);
    cluster.run(5 * kS);
    EXPECT_EQ(cluster.node(2).counters().drops[SL_DROP_STATE_REQUEST_REJECTED], 0u)
        << "it may ask again";
    EXPECT_EQ(hash(1), hash(2));
}

} // namespace
