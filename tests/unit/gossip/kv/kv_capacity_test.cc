// SPDX-License-Identifier: BSD-3-Clause
// How store capacity and frame space are shared when they run out.
#include <cerrno>

#include "lib/host/service.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

namespace
{

class KvCapacity : public KvCluster
{
  protected:
    void start(int members, uint32_t max_kv_keys, uint32_t max_kv_member_keys)
    {
        cluster.configure = [=](sl_config &c) {
            c.max_kv_keys = max_kv_keys;
            c.max_kv_member_keys = max_kv_member_keys;
        };
        form(cluster, members);
    }
    // Tries to set `keys` keys. Returns the number accepted.
    int fill(int number, int keys)
    {
        int accepted = 0;
        for (int i = 0; i < keys; i++)
            accepted += set(number, "key" + std::to_string(i), "x") == 0;
        return accepted;
    }
    // Returns true if `reader` has at least `keys` of the originator's keys.
    bool has(int reader, int originator, int keys)
    {
        int found = 0;
        for (int i = 0; i < 200; i++)
            found += get(reader, originator, "key" + std::to_string(i)) == "x";
        return found >= keys;
    }
    int announce(int number, sl_service service)
    {
        sl_service_command command = {service == SL_SERVICE_MAINTENANCE ? 30 * kS : 0,
                                      (uint32_t)service, 0};
        return sl_service_announce(cluster.node(number).engine, cluster.now(), &command,
                                   sizeof(command));
    }
};

TEST_F(KvCapacity, DeadMembersKeysAreEvictedWhenFull)
{
    start(4, 200, 100);
    EXPECT_EQ(fill(3, 99), 99);
    EXPECT_EQ(fill(4, 99), 99);
    ASSERT_TRUE(cluster.run_until([&] { return has(1, 3, 99) && has(1, 4, 99); }, 60 * kS));
    cluster.pause(3);
    cluster.pause(4);
    ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).live_count() == 2; }, 60 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return get(1, 3, "key5") == "x (orphan)"; }, kS));
    EXPECT_TRUE(cluster.run_until([&] { return fill(1, 50) == 50; }, 10 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return get(2, 1, "key49") == "x"; }, 20 * kS));
}

// Its state may still be being evicted when the member returns.
TEST_F(KvCapacity, QuotaCountersStayValidIfKeysArriveDuringEviction)
{
    start(4, 200, 100);
    EXPECT_EQ(fill(3, 99), 99);
    EXPECT_EQ(fill(4, 99), 99);
    ASSERT_TRUE(cluster.run_until([&] { return has(1, 3, 99) && has(1, 4, 99); }, 60 * kS));
    cluster.pause(3);
    ASSERT_TRUE(cluster.run_until([&] { return get(1, 3, "key5") == "x (orphan)"; }, 60 * kS));
    sl_engine *originator = cluster.node(3).engine, *reader = cluster.node(1).engine;
    for (int i = 0; i < 99; i++) {
        uint8_t record[SL_FRAME_BYTES];
        struct sl_kv_write w = write("key" + std::to_string(i), "");
        ASSERT_EQ(sl_kv_delete(originator, cluster.now(), &w, sizeof(w)), 0);
        uint64_t id = sl_item_id(&originator->cluster, originator->self_id, w.bytes, w.key_bytes);
        uint32_t slot = sl_store_find(&kv_items(3)->store, id, nullptr);
        uint32_t bytes =
            sl_items_encode_slot(originator, kv_items(3), slot, record, sizeof(record));
        if (i == 0)
            fill(1, 20); // triggers eviction
        sl_items_merge(reader, record, bytes, {false, true, 0, sl_replica_merge_entry});
    }
    const sl_originator &counted =
        kv_items(1)->originators[sl_view_find(reader->view, id_of(3), nullptr)];
    EXPECT_LE(counted.account.items, 99u);
    EXPECT_LE(counted.account.bytes, 99u * 6);
}

TEST_F(KvCapacity, LiveMembersKeysAreNotEvicted)
{
    start(3, 100, 60);
    EXPECT_EQ(fill(2, 55), 55);
    ASSERT_TRUE(cluster.run_until([&] { return has(1, 2, 55); }, 60 * kS));
    EXPECT_LT(fill(1, 55), 50);
    cluster.run(5 * kS);
    EXPECT_EQ(set(1, "another", "x"), -ENOSPC);
    EXPECT_TRUE(has(1, 2, 55));
}

// Otherwise fake members could fill the store and lock out real ones.
TEST_F(KvCapacity, FullStoreStillAcceptsFirstFewKeysOfEachMember)
{
    start(4, 100, 60);
    fill(2, 60);
    fill(3, 60);
    auto is_full = [&](int number) { return kv_items(number)->store.totals.item_count >= 100; };
    ASSERT_TRUE(cluster.run_until([&] { return is_full(1) && is_full(4); }, 60 * kS));
    int accepted = 0;
    for (int i = 0; i < 10; i++)
        accepted += set(1, "first" + std::to_string(i), "x") == 0;
    EXPECT_EQ(accepted, SL_LIGHT_USER_ITEMS);
    EXPECT_EQ(set(4, "long", std::string(900, 'x')), 0);
    EXPECT_EQ(set(4, "second", std::string(900, 'x')), 0);
    EXPECT_EQ(set(4, "third", std::string(900, 'x')), -ENOSPC);
    EXPECT_TRUE(cluster.run_until(
        [&] { return get(4, 1, "first3") == "x" && get(1, 4, "long").size() == 900; }, 20 * kS));
}

TEST_F(KvCapacity, DeletionFreesQuotaImmediately)
{
    start(2, 1000, 100);
    int accepted = fill(1, 200);
    EXPECT_GE(accepted, 99);
    EXPECT_EQ(set(1, "another", "x"), -EDQUOT);
    for (int i = 0; i < 60; i++) {
        ASSERT_EQ(del(1, "key" + std::to_string(i)), 0);
        ASSERT_EQ(set(1, "another" + std::to_string(i), "x"), 0) << i;
    }
    EXPECT_TRUE(cluster.run_until(
        [&] { return get(2, 1, "another59") == "x" && get(2, 1, "key59") == "-"; }, 20 * kS));
}

TEST_F(KvCapacity, FullStoreDoesNotBlockDrainOrMaintenance)
{
    start(3, 100, 60);
    fill(1, 60);
    fill(2, 30);
    ASSERT_TRUE(cluster.run_until([&] { return has(3, 1, 59) && has(3, 2, 30); }, 60 * kS));
    fill(3, 30);
    EXPECT_EQ(set(3, "another", "x"), -ENOSPC);
    EXPECT_EQ(announce(1, SL_SERVICE_MAINTENANCE), 0) << "it has as many keys as one may have";
    EXPECT_EQ(announce(3, SL_SERVICE_DRAINING), 0) << "its store is full";
    auto all_know = [&] {
        for (int reader = 1; reader <= 3; reader++) {
            const sl_engine *e = cluster.node(reader).engine;
            if (sl_service_get_state(e, id_of(1)) != SL_SERVICE_MAINTENANCE ||
                sl_service_get_state(e, id_of(3)) != SL_SERVICE_DRAINING)
                return false;
        }
        return true;
    };
    EXPECT_TRUE(cluster.run_until(all_know, 20 * kS));
}

TEST_F(KvCapacity, KeysOfEarlierGenerationsDoNotConsumeQuota)
{
    start(3, 1000, 40);
    for (int generation = 0; generation < 4; generation++) {
        for (int i = 0; i < 35; i++)
            EXPECT_EQ(set(3, std::to_string(generation) + "/" + std::to_string(i), "x"), 0);
        std::string last = std::to_string(generation) + "/34";
        ASSERT_TRUE(cluster.run_until([&] { return get(1, 3, last) == "x"; }, 30 * kS))
            << generation;
        cluster.run(5 * kS);
        cluster.kill(3);
        cluster.start(3, {1});
        ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
    }
}

// Newer, smaller values could otherwise fill every frame.
TEST_F(KvCapacity, LargeValueIsNotStarvedBySmallOnes)
{
    cluster.configure = [](sl_config &c) { c.max_rumors = 4096; };
    form(cluster, 5);
    for (int i = 0; i <= 540; i++) { /* 200 per second, above the bandwidth limit */
        set(2, "busy" + std::to_string(i % 1000), std::string(100, 'x'));
        cluster.run(5 * kMs);
        if (i == 400)
            set(3, "long", std::string(SL_VALUE_BYTES_MAX, 'y'));
    }
    EXPECT_EQ(get(1, 3, "long").size(), SL_VALUE_BYTES_MAX) << "after 700 ms";
}

} // namespace
