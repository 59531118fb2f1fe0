// SPDX-License-Identifier: BSD-3-Clause
// Basic replication of key-value state in small clusters.
#include <cerrno>

#include "lib/host/service.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

namespace
{

using Kv = KvCluster;

TEST_F(Kv, ValueReachesAllMembers)
{
    form(cluster, 10);
    EXPECT_EQ(set(3, "load", "17"), 0);
    EXPECT_EQ(get(3, 3, "load"), "17");
    EXPECT_TRUE(cluster.run_until([&] { return all_read(3, "load", "17"); }, 2 * kS));
}

TEST_F(Kv, LatestValueWins)
{
    form(cluster, 10);
    for (int i = 0; i < 50; i++) {
        EXPECT_EQ(set(3, "load", std::to_string(i)), 0);
        cluster.run(7 * kMs);
    }
    EXPECT_TRUE(cluster.run_until([&] { return all_read(3, "load", "49"); }, 2 * kS));
}

TEST_F(Kv, DeletedKeyIsGoneEverywhere)
{
    form(cluster, 10);
    set(3, "load", "17");
    cluster.run(kS);
    EXPECT_EQ(del(3, "load"), 0);
    EXPECT_EQ(del(3, "load"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(3, "load", "-"); }, 2 * kS));
}

TEST_F(Kv, ValueExpiresEverywhereAfterTtl)
{
    form(cluster, 5);
    set(3, "session", "x", 3 * kS);
    cluster.run(2 * kS);
    EXPECT_TRUE(all_read(3, "session", "x"));
    cluster.run(1500 * kMs);
    EXPECT_TRUE(all_read(3, "session", "-"));
}

TEST_F(Kv, DeadMembersKeysAreOrphanedUntilItReturns)
{
    form(cluster, 5);
    set(3, "load", "17");
    cluster.run(kS);
    cluster.pause(3);
    EXPECT_TRUE(cluster.run_until([&] { return get(1, 3, "load") == "17 (orphan)"; }, 20 * kS));
    cluster.resume(3);
    EXPECT_TRUE(cluster.run_until([&] { return get(1, 3, "load") == "17"; }, 20 * kS));
}

TEST_F(Kv, RestartDiscardsEarlierKeys)
{
    form(cluster, 5);
    set(3, "load", "17");
    set(3, "zone", "a");
    cluster.run(kS);
    cluster.kill(3);
    cluster.wall_s -= 100; // its clock went back
    cluster.start(3, {1});
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
    EXPECT_EQ(set(3, "load", "1"), 0);
    EXPECT_TRUE(cluster.run_until(
        [&] { return all_read(3, "load", "1") && all_read(3, "zone", "-"); }, 60 * kS));
}

// Both runs have the same claim, so peers cannot rely on the state word to discard the keys.
TEST_F(Kv, RestartInSameSecondDiscardsEarlierKeys)
{
    form(cluster, 5);
    set(3, "load", "17");
    set(3, "zone", "a");
    ASSERT_TRUE(cluster.run_until([&] { return all_read(3, "zone", "a"); }, 10 * kS));
    const uint64_t before = cluster.node(3).word();
    cluster.kill(3);
    cluster.start(3, {1});
    EXPECT_EQ(set(3, "load", "1"), 0);
    EXPECT_TRUE(cluster.run_until(
        [&] { return all_read(3, "load", "1") && all_read(3, "zone", "-"); }, 10 * kS));
    EXPECT_EQ(cluster.node(1).word_of("n3"), before);
}

// A host without an RTC boots in 1970 and may never synchronize its clock.
TEST_F(Kv, ReplicatesWithMemberWhoseClockIsIn1970)
{
    cluster.wall_s = SL_GENERATION_EPOCH_S + 1000000;
    form(cluster, 5);
    set(2, "load", "17");
    set(3, "load", "1");
    cluster.run(kS);
    cluster.kill(3);
    cluster.wall_s = 100;
    cluster.start(3, {1}, "n3");
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    EXPECT_EQ(set(3, "load", "2"), 0);
    EXPECT_TRUE(cluster.run_until(
        [&] { return all_read(3, "load", "2") && all_read(2, "load", "17"); }, 60 * kS));
}

TEST_F(Kv, FloodingMemberDoesNotDelayOthers)
{
    cluster.configure = [](sl_config &c) {
        c.state_bandwidth_limit = 0;
        c.max_rumors = 4096;
    };
    form(cluster, 10);
    for (int i = 0; i < 400; i++) { /* far above the bandwidth limit */
        for (int k = 0; k < 10; k++)
            set(3, "flood" + std::to_string(i * 10 + k), std::string(100, 'x'));
        cluster.run(5 * kMs);
        if (i == 200)
            set(4, "load", "17");
    }
    EXPECT_TRUE(all_read(4, "load", "17"));
    EXPECT_FALSE(all_read(3, "flood3990", std::string(100, 'x')));
}

TEST_F(Kv, VersionsFollowHostWallClock)
{
    form(cluster, 2);
    const uint64_t zero_us = 1700000000123456;
    EXPECT_EQ(
        sl_engine_set_wall_clock(cluster.node(1).engine, cluster.now(), &zero_us, sizeof(zero_us)),
        0);
    set(1, "load", "1");
    sl_kv_item item;
    ASSERT_TRUE(sl_kv_get(sl_engine_kv_store(cluster.node(1).engine), id_of(1), "load", 4,
                          cluster.now(), &item));
    EXPECT_EQ(item.version, zero_us + cluster.now() / 1000);
}

TEST_F(Kv, MemberInMaintenanceIsNotAccusedUntilItEnds)
{
    form(cluster, 5);
    sl_service_command command = {30 * kS, SL_SERVICE_MAINTENANCE, 0};
    EXPECT_EQ(sl_service_announce(cluster.node(3).engine, cluster.now(), &command, sizeof(command)),
              0);
    cluster.run(kS);
    EXPECT_EQ(sl_service_get_state(cluster.node(1).engine, id_of(3)), SL_SERVICE_MAINTENANCE);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_SERVICE_CHANGED), 1u);
    cluster.pause(3);
    cluster.run(25 * kS);
    EXPECT_EQ(cluster.node(1).live_count(), 5u);
    EXPECT_TRUE(cluster.run_until([&] { return cluster.node(1).live_count() == 4; }, 30 * kS));
}

// Most members already have an item that arrives by repair, unless it was just written.
TEST_F(Kv, TagLearnedBySyncIsGossipedOnlyIfRecentlyWritten)
{
    form(cluster, 2);
    cluster.reachable = [](int, int) { return false; };
    sl_engine *from = cluster.node(1).engine, *to = cluster.node(2).engine;
    sl_items *held = sl_items_get_store(from, SL_STORE_KV),
             *lacks = sl_items_get_store(to, SL_STORE_KV);
    auto sends_after = [&](const char *key, uint64_t age_ns) {
        uint8_t record[SL_FRAME_BYTES];
        set(1, key, "17");
        cluster.run(age_ns);
        uint64_t id = sl_item_id(&from->cluster, from->self_id, key, strlen(key));
        uint32_t slot = sl_store_find(&held->store, id, nullptr);
        uint32_t bytes = sl_items_encode_slot(from, held, slot, record, sizeof(record));
        EXPECT_GT(bytes, 0u);
        sl_rumors_remove_class(&lacks->rumors, SL_CLASS_STATE);
        sl_items_merge(to, record, bytes, {false, true, 0, sl_replica_merge_entry});
        uint32_t entry = sl_rumors_next_in_class(&lacks->rumors, SL_CLASS_STATE, SL_ENTRY_NONE);
        EXPECT_NE(entry, SL_ENTRY_NONE);
        uint32_t sends = lacks->rumors.all[entry].sends;
        sl_rumors_remove(&lacks->rumors, sl_rumor_item(&lacks->rumors, entry));
        return sends;
    };
    EXPECT_EQ(sends_after("tag/fresh", 100 * kMs), 0u);
    EXPECT_GT(sends_after("tag/old", 2 * kS), 0u);
}

} // namespace
