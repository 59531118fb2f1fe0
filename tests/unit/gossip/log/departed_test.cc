// SPDX-License-Identifier: BSD-3-Clause
// Keys outlive their writer, and other nodes can adopt them.
#include "tests/unit/gossip/log/log_fixture.h"

class DepartedWriter : public LogCluster
{
  protected:
    int adopt(int number, int member, uint64_t pause_ns = kMs)
    {
        const uint64_t id = id_of(key("n", member)), end_ns = cluster.now() + 5000 * pause_ns;
        int result;
        do {
            result = sl_kv_adopt(engine(number), cluster.now(), &id, sizeof(id));
            cluster.node(number).step(nullptr);
            cluster.run(pause_ns);
        } while ((result == -EINPROGRESS || result == -EAGAIN) && cluster.now() < end_ns);
        return result;
    }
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

TEST_F(DepartedWriter, SurvivorsAgreeWithinOneSecondOfDetection)
{
    start(3);
    partition(3, 3);
    set_many(1, "key", 16000);
    ASSERT_TRUE(cluster.run_until([&] { return key_count(2) == 16000; }, kS));
    cluster.kill(1);
    heal();
    ASSERT_TRUE(sees_death(2, 1));
    EXPECT_TRUE(cluster.run_until([&] { return key_count(3) == 16000; }, kS));
}

TEST_F(DepartedWriter, SurvivorsMergeTheirPartsOfLogThatNobodyHasInFull)
{
    start(4);
    partition(1, 1);
    set_many(1, "key", 4, 1);
    cluster.pause(1);
    for (int number = 2; number <= 4; number++)
        inject(1, number, encode(entry_of(1, key("key", number - 1))), SL_FRAME_GOSSIP);
    ASSERT_TRUE(sees_death(2, 1));
    cluster.run(kS);
    for (int number = 2; number <= 4; number++)
        EXPECT_EQ(key_count(number), 3u) << number;

    cluster.run(120 * kS);
    int requests = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        requests += is_log_frame(p) && p.bytes[SL_HEADER_BYTES] == SL_RECORD_RANGE_REQUEST;
    };
    cluster.run(120 * kS);
    EXPECT_LE(requests, 10) << "the search for the lost entry backs off";
}

TEST_F(DepartedWriter, NodeThatWasPartitionedDuringDeathGetsWritesAndDeletions)
{
    start(4);
    set_many(1, "key", 10, 1);
    ASSERT_TRUE(converges(kS));
    partition(4, 4);
    delete_many(1, "key", 5);
    ASSERT_EQ(set(1, "late", "x"), 0);
    cluster.run(kS);
    cluster.pause(1);
    collect_tombstones(2);
    collect_tombstones(3);
    cluster.run(30 * kS);
    heal();
    cluster.run(30 * kS);
    EXPECT_EQ(get(4, 1, "late"), "x (orphan)");
    for (int number = 2; number <= 4; number++)
        EXPECT_EQ(key_count(number), 6u) << number;
}

TEST_F(DepartedWriter, LaterJoinerGetsAllKeysWithinTwoSeconds)
{
    start(2);
    die_with_keys(16000);
    join(3, 2);
    ASSERT_TRUE(synchronizes(3, 2 * kS));
    EXPECT_EQ(key_count(3), 16000u);
}

TEST_F(DepartedWriter, LaterJoinerVerifiesSignedKeysAndOmitsExpiredOnes)
{
    start(3, true);
    ASSERT_EQ(set(1, "brief", "x", 2 * kS), 0);
    die_with_keys(50);
    cluster.run(200 * kS);
    join(4, 2);
    ASSERT_TRUE(synchronizes(4, 2 * kS));
    EXPECT_EQ(key_count(4), 50u);
    EXPECT_EQ(drops(4, SL_DROP_CLAIM_UNSIGNED), 0u);
}

TEST_F(DepartedWriter, JoinerGetsKeysOfMoreWritersThanFitInOnePage)
{
    constexpr int kWriters = 2 * SL_DEPARTED_IDS_MAX + 1;
    start(kWriters + 2);
    for (int number = 1; number <= kWriters; number++) {
        set_many(number, "key", 2);
        ASSERT_EQ(sl_engine_leave(engine(number), cluster.now()), 0);
        cluster.run(kS);
    }
    join(kWriters + 3, kWriters + 1);
    ASSERT_TRUE(synchronizes(kWriters + 3, 30 * kS));
    EXPECT_EQ(key_count(kWriters + 3), 2u * kWriters);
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

TEST_F(DepartedWriter, AdoptionCopiesLiveKeysWithTheirTtlButNoTags)
{
    start(3);
    ASSERT_EQ(set(1, "tag/role", "active"), 0);
    ASSERT_EQ(set(1, "brief", "x", 20 * kS), 0);
    ASSERT_EQ(set(1, "deleted", "x"), 0);
    ASSERT_EQ(del(1, "deleted"), 0);
    ASSERT_EQ(set(2, "key7", "own"), 0);
    cluster.run(kS);
    EXPECT_EQ(adopt(2, 1), -ENOENT) << "it is still running";
    die_with_keys(1000);

    ASSERT_EQ(adopt(2, 1), 0);
    EXPECT_TRUE(reads_within(kS, 3, 2, "key999", "v"));
    EXPECT_EQ(cluster.node(2).stats().state_keys_adopted, 1000u);
    EXPECT_EQ(get(3, 2, "key7"), "own");
    EXPECT_EQ(get(3, 2, "brief"), "x");
    EXPECT_TRUE(reads_within(14 * kS, 3, 2, "brief", "-"));
}

TEST_F(DepartedWriter, AdoptionNeedsNoSpaceForSecondCopy)
{
    cluster.configure = [](sl_config &c) { c.kv_max_keys = c.kv_max_member_keys = 1000; };
    start(3);
    die_with_keys(900);
    ASSERT_EQ(adopt(2, 1), 0);
    EXPECT_EQ(cluster.node(2).stats().state_keys_adopted, 900u);
    cluster.run(5 * kS);
    for (int i = 0; i < 900; i++)
        ASSERT_EQ(get(3, 2, key("key", i)), "v") << i;
}

TEST_F(DepartedWriter, KeysOfPreviousRunAreHiddenButAdoptableByWriterAndPeers)
{
    start(3);
    set_many(1, "key", 3000, 1);
    ASSERT_TRUE(converges(kS));
    cluster.kill(1);
    join(1, 2);
    ASSERT_EQ(set(1, "tag/role", "active"), 0);
    ASSERT_TRUE(synchronizes(1, 2 * kS));
    ASSERT_TRUE(converges(kS));
    EXPECT_EQ(key_count(3), 1u);

    EXPECT_EQ(adopt(2, 1), 0);
    EXPECT_EQ(adopt(1, 1), 0);
    ASSERT_TRUE(converges(kS));
    EXPECT_EQ(key_count(3), 1u + 2 * 3000);
}

TEST_F(DepartedWriter, AdoptionAfterQuickRestartIncludesChangesThatOnlyOnePeerReceived)
{
    for (int adopter : {3, 1}) {
        cluster.nodes.clear();
        start(4, adopter == 1);
        set_many(1, "key", 100, 1);
        ASSERT_TRUE(converges(2 * kS));
        partition(3, 4);
        set_many(1, "key", 100, 2);
        delete_many(1, "key", 50);
        ASSERT_TRUE(cluster.run_until([&] { return key_count(2) == 50; }, kS));
        cluster.kill(1);
        join(1, 2);
        ASSERT_TRUE(cluster.run_until([&] { return key_count(2) == 0; }, kS));
        heal();
        cluster.run(5 * kS);

        ASSERT_EQ(adopt(adopter, 1), 0);
        EXPECT_EQ(key_count(adopter), 50u);
        EXPECT_EQ(get(adopter, adopter, "key99"), "vv");
    }
}

TEST_F(DepartedWriter, KeysOfPreviousRunDoNotExpireDuringAdoption)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 50000; };
    for (int adopter : {1, 2}) {
        cluster.nodes.clear();
        start(2);
        set_many(1, "key", 3000);
        ASSERT_TRUE(converges(20 * kS));
        cluster.kill(1);
        join(1, 2);
        cluster.run(SL_PREVIOUS_RUN_NS - kS);

        EXPECT_EQ(adopt(adopter, 1, 500 * kMs), 0);
        EXPECT_EQ(cluster.node(adopter).stats().state_keys_adopted, 3000u) << adopter;
        cluster.run(SL_PREVIOUS_RUN_NS);
        EXPECT_EQ(adopt(2, 1), -ENOENT) << "they expire afterward";
    }
}

TEST_F(DepartedWriter, KeysOfPreviousRunAreFreedAfterBoundedTime)
{
    start(2);
    set_many(1, "key", 300);
    ASSERT_TRUE(converges(kS));
    cluster.kill(1);
    join(1, 2);
    cluster.run(SL_PREVIOUS_RUN_NS + 5 * kS);
    for (int number : {1, 2}) {
        EXPECT_EQ(adopt(number, 1), -ENOENT);
        EXPECT_EQ(kv_items(number)->store.totals.item_count, 1u) << "the run's first entry";
    }
}
