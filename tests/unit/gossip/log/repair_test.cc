// SPDX-License-Identifier: BSD-3-Clause
// Joins, tombstone collection, and restarts, with and without signing.
#include "lib/gossip/feed/watch.h"
#include "tests/unit/gossip/log/log_fixture.h"

class LogRepair : public LogCluster, public testing::WithParamInterface<bool>
{
  protected:
    void watch(int number)
    {
        watch_.ring = sl_broadcast_init(ring_.data(), SL_WATCH_BITS, nullptr);
        ASSERT_TRUE(sl_watch_open(&engine(number)->watches, &watch_));
    }
    // Returns the changes that the watched node has reported since the last call, by type.
    std::map<int, int> changes()
    {
        std::map<int, int> counts;
        for (sl_queued_change change; sl_broadcast_read(watch_.ring, &watch_.cursor, &change) != 0;)
            counts[change.flags & SL_CHANGE_EXPIRED ? EXPIRED : change.type]++;
        return counts;
    }
    static constexpr int EXPIRED = -1;
    using Counts = std::map<int, int>;

  private:
    std::vector<uint64_t> ring_ = std::vector<uint64_t>(sl_broadcast_bytes(SL_WATCH_BITS) / 8 + 1);
    sl_watch watch_ = {};
};

TEST_P(LogRepair, JoinerReportsSynchronizedOnlyWithAllKeys)
{
    const int count = GetParam() ? 500 : 8000;
    start(3, GetParam());
    set_many(1, "key", count);
    set_many(2, "key", count);
    ASSERT_TRUE(converges(2 * kS));
    join(4, 3);
    ASSERT_TRUE(synchronizes(4, 2 * kS));
    EXPECT_EQ(key_count(4), 2u * (unsigned)count);
}

TEST_P(LogRepair, ReplicaBehindCollectionDropsOnlyDeletedKeys)
{
    start(3, GetParam());
    set_many(1, "route", 100);
    set_many(1, "session", 100);
    ASSERT_TRUE(converges(2 * kS));
    partition(3, 3);
    delete_many(1, "session", 100);
    set_many(1, "route", 30, 5);
    cluster.run(5 * kS);
    collect_tombstones(1);
    collect_tombstones(2);
    watch(3);
    heal();
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 30 * kS));
    ASSERT_TRUE(converges(5 * kS));
    EXPECT_EQ(key_count(2), 100u);
    EXPECT_EQ(changes(), (Counts{{SL_CHANGE_SET, 30}, {SL_CHANGE_DELETE, 100}}));
}

TEST_P(LogRepair, ChurnInNearlyFullStoreRejectsNoWriteDespiteDeadPeer)
{
    cluster.configure = [](sl_config &c) { c.max_kv_keys = c.max_kv_member_keys = 200; };
    start(3, GetParam());
    set_many(1, "key", 90);
    set_many(2, "ballast", 90);
    ASSERT_TRUE(converges(2 * kS));
    cluster.pause(3);
    for (int i = 0; i < 400; i++) {
        ASSERT_EQ(del(1, key("key", i)), 0) << i;
        ASSERT_EQ(set(1, key("key", i + 90), "v"), 0) << i;
        cluster.run(5 * kMs);
    }
    EXPECT_EQ(drops(2, SL_DROP_STATE_FULL), 0u);
    cluster.resume(3);
    EXPECT_TRUE(converges(10 * kS));
}

TEST_P(LogRepair, OldTombstonesAreCollectedWithoutShortageOfSpace)
{
    start(2, GetParam());
    set_many(1, "key", 100);
    delete_many(1, "key", 90);
    cluster.run(700 * kS);
    for (int number : {1, 2})
        EXPECT_EQ(kv_items(number)->store.totals.item_count, 11u) << "and the newest tombstone";
}

TEST_P(LogRepair, ReplayedValueDoesNotResurrectCollectedKey)
{
    start(3, GetParam());
    ASSERT_EQ(set(1, "gone", "x"), 0);
    const Bytes rumor = encode(entry_of(1, "gone"));
    const Bytes range = encode_relayed(2, whole_log(1), {entry_of(1, "gone")});
    ASSERT_EQ(del(1, "gone"), 0);
    ASSERT_EQ(set(1, "other", "x"), 0);
    ASSERT_TRUE(converges(kS));
    collect_tombstones(2);
    inject(3, 2, rumor, SL_FRAME_GOSSIP);
    inject(1, 2, range);
    EXPECT_EQ(get(2, 1, "gone"), "-");
}

TEST_P(LogRepair, WatcherSeesExpiryOnceAndNoRewriteOfSameValue)
{
    start(2, GetParam());
    watch(2);
    for (uint64_t ttl_ns : {0 * kS, 0 * kS, kS}) {
        ASSERT_EQ(set(1, "route", "a", ttl_ns), 0);
        cluster.run(3 * kS);
    }
    EXPECT_EQ(changes(), (Counts{{SL_CHANGE_SET, 2}, {EXPIRED, 1}}));
}

TEST_P(LogRepair, RestartWithClockSetBackReplacesEarlierKeys)
{
    start(3, GetParam());
    set_many(1, "old", 200);
    ASSERT_EQ(set(1, "both", "old"), 0);
    ASSERT_TRUE(converges(2 * kS));
    cluster.kill(1);
    join(1, 2, -100);
    ASSERT_EQ(set(1, "both", "new"), 0);
    ASSERT_TRUE(converges(5 * kS));
    EXPECT_TRUE(all_read(1, "both", "new"));
    EXPECT_EQ(key_count(3), 1u);
}

// A restored snapshot continues its run, but without the changes that followed the snapshot.
TEST_P(LogRepair, WriterThatForgetsChangesWithinOneRunIsFollowed)
{
    start(3, GetParam());
    set_many(1, "forgotten", 50);
    ASSERT_TRUE(converges(kS));
    const uint32_t run = engine(1)->logs->own->head.run;
    cluster.kill(1);
    join(1, 2);
    engine(1)->logs->own->head.run = run;
    set_many(1, "new", 5);
    ASSERT_TRUE(converges(5 * kS));
    EXPECT_EQ(key_count(3), 5u);
}

INSTANTIATE_TEST_SUITE_P(Signing, LogRepair, testing::Bool(),
                         [](const auto &test) { return test.param ? "On" : "Off"; });
