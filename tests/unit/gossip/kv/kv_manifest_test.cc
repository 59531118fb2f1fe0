// SPDX-License-Identifier: BSD-3-Clause
// A manifest purges deleted keys and leaves live keys untouched.
#include "lib/api/kv_state.h"
#include "lib/gossip/feed/watch.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

class KvManifests : public KvCluster
{
  protected:
    void SetUp() override
    {
        form(cluster, 3);
    }
    static std::string key(const char *prefix, int i)
    {
        return prefix + std::to_string(i);
    }
    void set_many(const char *prefix, int count, const std::string &value = "v")
    {
        for (int i = 0; i < count; i++)
            ASSERT_EQ(set(1, key(prefix, i), value), 0) << i;
    }
    void delete_many(const char *prefix, int count)
    {
        for (int i = 0; i < count; i++)
            ASSERT_EQ(del(1, key(prefix, i)), 0) << i;
    }
    int count_stored_keys(int reader, const char *prefix, int count)
    {
        int held = 0;
        for (int i = 0; i < count; i++)
            held += get(reader, 1, key(prefix, i)) != "-";
        return held;
    }
    uint64_t word_at(int reader, const std::string &name)
    {
        const sl_kv *kv = sl_engine_kv_store(cluster.node(reader).engine);
        return sl_table_word(&kv_items(reader)->store.table,
                             sl_kv_item_id(kv, id_of(1), name.data(), name.size()));
    }
    uint32_t items(int number)
    {
        return kv_items(number)->store.totals.item_count;
    }
    bool settle()
    {
        cluster.run(kS);
        return cluster.run_until([&] { return stores_are_equal(); }, 60 * kS);
    }
};

TEST_F(KvManifests, PurgingDeletedKeysDoesNotDisturbLiveKeys)
{
    set_many("route", 300, std::string(200, 'r'));
    ASSERT_TRUE(settle());
    const uint64_t before = word_at(2, "route7");
    cluster.loss_percent = 10;
    set_many("session", 400);
    delete_many("session", 400);
    for (int i = 0; i < 500; i++) {
        cluster.run(20 * kMs);
        ASSERT_EQ(count_stored_keys(2, "route", 300), 300) << "after " << i * 20 << " ms";
    }
    ASSERT_TRUE(settle());
    EXPECT_EQ(word_at(2, "route7"), before);
    EXPECT_EQ(items(2), 300u + 8) << "the routes and eight manifest parts";
}

TEST_F(KvManifests, NodeThatMissedDeletionsPurgesOnlyDeletedKeys)
{
    set_many("route", 200);
    set_many("session", 250);
    ASSERT_TRUE(settle());
    partition(3, 3);
    delete_many("session", 250);
    ASSERT_TRUE(cluster.run_until([&] { return items(2) == 200 + 8; }, 60 * kS));
    heal();
    ASSERT_TRUE(
        cluster.run_until([&] { return count_stored_keys(3, "session", 250) == 0; }, 60 * kS));
    EXPECT_EQ(count_stored_keys(3, "route", 200), 200);
    ASSERT_TRUE(settle());
    EXPECT_EQ(count_stored_keys(2, "session", 250), 0);
}

TEST_F(KvManifests, ShrinkingManifestRemovesItsSurplusParts)
{
    set_many("route", 200);
    set_many("session", 250);
    delete_many("session", 250);
    ASSERT_TRUE(settle());
    ASSERT_EQ(items(2), 200u + 8);
    delete_many("route", 200);
    EXPECT_TRUE(cluster.run_until([&] { return items(2) == 1 && items(1) == 1; }, 60 * kS));
}

TEST_F(KvManifests, PartsDoNotCountAgainstKeyQuota)
{
    cluster.configure = [](sl_config &c) { c.kv_max_member_keys = 100; };
    for (int i = 1; i <= 3; i++)
        cluster.kill(i);
    cluster.run(2 * kS);
    form(cluster, 3);
    set_many("route", 50);
    for (const char *prefix : {"a", "b"}) {
        set_many(prefix, 50);
        delete_many(prefix, 50);
    }
    ASSERT_TRUE(settle());
    ASSERT_EQ(items(2), 50u + 2);
    set_many("more", 50);
    EXPECT_EQ(set(1, "one-too-many", "v"), -EDQUOT);
    ASSERT_TRUE(settle());
    EXPECT_EQ(count_stored_keys(2, "more", 50), 50);
}

TEST_F(KvManifests, KeysThatDoNotFitInManifestPartAreNotPurged)
{
    std::vector<std::string> crowded;
    const sl_kv *kv = sl_engine_kv_store(cluster.node(1).engine);
    for (int i = 0; crowded.size() < SL_MANIFEST_MARKS_MAX + 10; i++) {
        const std::string name = key("route", i);
        if (sl_manifest_index_for_id(sl_kv_item_id(kv, id_of(1), name.data(), name.size()), 2) == 3)
            crowded.push_back(name);
    }
    for (const std::string &name : crowded)
        ASSERT_EQ(set(1, name, "v"), 0);
    set_many("session", 120);
    delete_many("session", 120);
    ASSERT_TRUE(settle());
    EXPECT_EQ(items(2), crowded.size() + 4);
    for (const std::string &name : crowded)
        EXPECT_TRUE(all_read(1, name, "v")) << name;
}

TEST_F(KvManifests, FullStoreAcceptsOnlyOneManifestPartFromMemberWithoutKeys)
{
    cluster.configure = [](sl_config &c) { c.kv_max_keys = c.kv_max_member_keys = 400; };
    for (int i = 1; i <= 3; i++)
        cluster.kill(i);
    cluster.run(2 * kS);
    form(cluster, 3);
    set_many("route", 400);
    ASSERT_TRUE(settle());
    sl_engine *engine = cluster.node(2).engine;
    for (uint32_t index = 0; index < 16; index++) {
        uint8_t value[SL_MANIFEST_HEAD_BYTES], bytes[SL_STATE_BYTES_MAX];
        sl_state_record part = {};
        part.id = sl_manifest_part_id(&engine->cluster, id_of(3), index);
        part.word = 4;
        part.originator_id = id_of(3);
        part.text = (const char *)value;
        part.value_bytes = sl_manifest_write_header(value, 4, index);
        sl_items_merge(engine, bytes,
                       sl_state_record_write(bytes, sizeof(bytes), SL_RECORD_STATE, &part),
                       {true, false});
    }
    EXPECT_EQ(items(2), 400u + 1);
}

TEST_F(KvManifests, RewritingSameValueDoesNotNotifyWatcher)
{
    std::vector<uint64_t> ring(sl_broadcast_bytes(SL_WATCH_BITS) / 8 + 1);
    sl_watch watch = {};
    watch.ring = sl_broadcast_init(ring.data(), SL_WATCH_BITS, nullptr);
    ASSERT_TRUE(sl_watch_open(sl_engine_watches(cluster.node(2).engine), &watch));
    const auto changes_after = [&](const std::string &value, uint64_t ttl_ns) {
        sl_node_change change;
        int count = 0;
        EXPECT_EQ(set(1, "route", value, ttl_ns), 0);
        EXPECT_TRUE(settle());
        while (sl_watch_next(&watch, &change))
            count++;
        return count;
    };
    EXPECT_EQ(changes_after("a", 0), 1);
    EXPECT_EQ(changes_after("a", 0), 0);
    EXPECT_EQ(changes_after("b", 0), 1);
    EXPECT_EQ(changes_after("b", 600 * kS), 1);
    EXPECT_EQ(changes_after("b", 0), 1);
    sl_watch_close(sl_engine_watches(cluster.node(2).engine), &watch);
}

TEST(ManifestPart, RejectsInvalidLengthOrIndex)
{
    const auto is_read = [](const std::string &value) {
        sl_state_record r = {}, read;
        uint8_t bytes[SL_STATE_BYTES_MAX];
        r.id = r.originator_id = 7;
        r.word = 4;
        r.text = value.data();
        r.value_bytes = (uint16_t)value.size();
        return sl_state_record_read(
            bytes, sl_state_record_write(bytes, sizeof(bytes), SL_RECORD_STATE, &r), &read);
    };
    const std::string head("\2\0\3", 3);
    EXPECT_TRUE(is_read(head));
    EXPECT_TRUE(is_read(head + std::string(4 * SL_MANIFEST_MARKS_MAX, 'm')));
    EXPECT_FALSE(is_read(head + std::string(4 * SL_MANIFEST_MARKS_MAX + 4, 'm')));
    EXPECT_FALSE(is_read(head + "m"));
    EXPECT_FALSE(is_read(""));
    EXPECT_FALSE(is_read(std::string("\2\0\4", 3)));
    EXPECT_FALSE(is_read(std::string("\21\0\0", 3)));
}
