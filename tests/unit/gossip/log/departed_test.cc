// SPDX-License-Identifier: BSD-3-Clause
// A member's keys end with its run, and a new node awaits only those of live members.
#include "tests/unit/gossip/log/log_fixture.h"

class DepartedWriter : public LogCluster
{
  protected:
    // Node 1 writes keys, which all nodes receive, and dies.
    void die_with_keys(int count)
    {
        set_many(1, "key", count, 1);
        ASSERT_TRUE(converges(2 * kS));
        cluster.pause(1);
        ASSERT_TRUE(sees_death(2, 1));
        cluster.run(5 * kS);
    }
};

TEST_F(DepartedWriter, KeysStayReadableButAreNeitherRepairedNorGivenToJoiners)
{
    start(3);
    set_many(1, "key", 4, 1);
    ASSERT_TRUE(converges(kS));
    partition(1, 1);
    set_many(1, "late", 2, 1);
    cluster.pause(1);
    inject(1, 2, encode(entry_of(1, "late1")), SL_FRAME_GOSSIP);
    ASSERT_TRUE(sees_death(2, 1));
    cluster.run(5 * kS);
    int requests = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        requests += is_log_frame(p) && p.bytes[SL_HEADER_BYTES] == SL_RECORD_RANGE_REQUEST;
    };
    join(4, 2);
    ASSERT_TRUE(synchronizes(4, 2 * kS));
    cluster.run(60 * kS);
    EXPECT_EQ(requests, 0);
    EXPECT_EQ(get(2, 1, "key3"), "v (orphan)");
    EXPECT_EQ(key_count(4), 0u);

    heal();
    cluster.resume(1);
    EXPECT_TRUE(reads_within(30 * kS, 2, 1, "late0", "v")) << "the gap is not forgotten";
}

TEST_F(DepartedWriter, LastWritesReachReaderThatTookLeaveForDeath)
{
    start(5);
    partition(4, 5);
    set_many(1, "key", 50);
    ASSERT_TRUE(sees_death(4, 1));
    ASSERT_TRUE(sees_death(5, 1));
    leave_and_stop(1);
    cluster.run(15 * kS);
    heal();
    cluster.run(20 * kS);
    for (int reader : {4, 5})
        EXPECT_EQ(key_count(reader), 50u) << reader;
}

TEST_F(DepartedWriter, JoinerIsNotSynchronizedWithPartOfLogOfWriterThatReturns)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 100000; };
    start(1);
    set_many(1, "key", 5000);
    join(2, 1);
    ASSERT_TRUE(cluster.run_until([&] { return key_count(2) > 100; }, 5 * kS));
    partition(1, 1);
    ASSERT_TRUE(synchronizes(2, 30 * kS));
    cluster.run(60 * kS);
    heal();
    ASSERT_TRUE(
        cluster.run_until([&] { return cluster.node(2).status_of("n1") == SL_ALIVE; }, 60 * kS));
    ASSERT_TRUE(synchronizes(2, 30 * kS));
    EXPECT_EQ(key_count(2), 5000u);
}

TEST_F(DepartedWriter, WriterAboveBandwidthLimitIsNamedAndDelaysJoinerForBoundedTime)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 20000; };
    start(1);
    set_many(1, "key", 1000);
    join(2, 1);
    size_t seconds = 0;
    for (; !cluster.node(2).stats().state_synchronized && seconds < 60; seconds++) {
        set_many(1, "key", 1000, 32 + seconds % 2);
        cluster.run(kS);
    }
    EXPECT_GE(seconds, 30u);
    EXPECT_LE(seconds, 36u);
    sl_lag_cause cause;
    EXPECT_EQ(sl_engine_awaited_writer(engine(2), &cause), engine(1)->self_id);
    ASSERT_TRUE(converges(20 * kS));
    cluster.run(2 * kS);
    EXPECT_EQ(sl_engine_awaited_writer(engine(2), &cause), 0u);
}

TEST_F(DepartedWriter, ReaderDoesNotReturnToRunWithHigherVersions)
{
    for (const int64_t step_s : {-3600, -20}) {
        cluster.nodes.clear();
        cluster.wall_s = 100000;
        heal();
        start(3);
        set_many(1, "key", 100, 1);
        ASSERT_TRUE(converges(kS));
        partition(3, 3);
        cluster.kill(1);
        cluster.kill(2);
        cluster.wall_s = sl_engine_wall_us(engine(3)) / 1000000 + 1;
        cluster.start(2, {});
        join(1, 2, step_s);
        set_many(1, "key", 100, 2);
        ASSERT_TRUE(reads_within(10 * kS, 2, 1, "key99", "vv"));
        cluster.reachable = [](int from, int to) { return from + to != 1 + 3; };
        EXPECT_TRUE(cluster.run_until(
            [&] { return get(2, 1, "key99") != "vv" || get(3, 1, "key99") == "vv"; }, 60 * kS));
        EXPECT_EQ(get(2, 1, "key99"), "vv") << step_s;
    }
}

TEST_F(DepartedWriter, ReaderDoesNotReturnToEndedRunIfLaterRunsLeftNoEntry)
{
    start(3);
    set_many(1, "key", 200);
    ASSERT_TRUE(converges(kS));
    partition(2, 2);
    cluster.kill(1);
    join(1, 3);
    ASSERT_TRUE(cluster.run_until([&] { return key_count(3) < 200; }, 30 * kS));
    cluster.kill(1); /* node 3 was still erasing the first run, and has stored nothing new */
    cluster.run(20 * kS);
    join(1, 3, 30);
    cluster.run(20 * kS);
    heal();
    EXPECT_FALSE(cluster.run_until([&] { return key_count(3) > 0; }, 60 * kS));
    EXPECT_EQ(key_count(2), 0u);
}

TEST_F(DepartedWriter, EvictedKeysReturnOnlyWithTheirWriter)
{
    start(3);
    die_with_keys(200);
    sl_items_result result = SL_ITEMS_FULL;
    ASSERT_FALSE(sl_entries_make_space(engine(3), engine(3)->logs->own, &result));
    EXPECT_EQ(result, SL_ITEMS_TRY_AGAIN);
    int transfers = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        transfers += is_log_frame(p) && p.bytes[SL_HEADER_BYTES] != SL_RECORD_AUDIT;
    };
    cluster.run(60 * kS);
    EXPECT_EQ(kv_items(3)->store.totals.item_count, 0u);
    EXPECT_EQ(transfers, 0);
    cluster.resume(1);
    EXPECT_TRUE(cluster.run_until([&] { return key_count(3) == 200; }, 30 * kS));
}

TEST_F(DepartedWriter, RestartFreesKeysAtOnceAndTagsAfterBoundedTime)
{
    start(2);
    set_many(1, "key", 300);
    ASSERT_EQ(set(1, "tag/role", "active"), 0);
    ASSERT_TRUE(converges(kS));
    cluster.kill(1);
    join(1, 2);
    ASSERT_EQ(set(1, "new", "x"), 0);
    ASSERT_TRUE(reads_within(5 * kS, 2, 1, "new", "x"));
    const uint32_t own_count = kv_items(1)->store.totals.item_count;
    EXPECT_EQ(kv_items(2)->store.totals.item_count, own_count + 1);
    EXPECT_EQ(get(2, 1, "tag/role"), "-");
    cluster.run(SL_PREVIOUS_RUN_NS + kS);
    EXPECT_EQ(kv_items(2)->store.totals.item_count, own_count);
}
