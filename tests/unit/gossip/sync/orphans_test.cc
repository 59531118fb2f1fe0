// SPDX-License-Identifier: BSD-3-Clause
// Anti-entropy repairs the keys of a dead member without the help of gossip.
#include "tests/unit/gossip/kv/kv_fixture.h"

namespace
{

constexpr int kVictim = 3, kDead = 5;

class Orphans : public KvCluster
{
  protected:
    // Lets the last node write keys k0, k1, ... and die, and waits until the gossip has ended.
    void die_with_keys(int count)
    {
        form(cluster, kDead);
        for (int i = 0; i < count; i++)
            ASSERT_EQ(set(kDead, "k" + std::to_string(i), "real"), 0);
        ASSERT_TRUE(cluster.run_until([&] { return stores_are_equal(); }, 60 * kS));
        cluster.pause(kDead);
        cluster.run(60 * kS);
    }

    // Returns a record of the dead member with its latest version. The key has two characters.
    sl_state_record make_record(const char *text)
    {
        sl_state_record r = {};
        r.originator_id = id_of(kDead);
        r.id = sl_item_id(&cluster.node(1).engine->cluster, r.originator_id, text, 2);
        r.word = kv_items(kDead)->version << SL_ITEM_STATUS_BITS;
        r.text = text;
        r.key_bytes = 2;
        r.value_bytes = (uint16_t)(strlen(text) - 2);
        return r;
    }

    void store_without_gossip(int number, const sl_state_record &r)
    {
        sl_items *items = kv_items(number);
        sl_item_ref ref = sl_items_find(
            items, r.id, sl_items_find_originator(items, r.originator_id), SL_SLOT_NONE);
        ASSERT_EQ(sl_items_put_within_quota(cluster.node(number).engine, items, &ref, &r),
                  SL_ITEMS_STORED);
    }

    // Gives the victim one of two conflicting records, and all other survivors the other one.
    // Returns the value that wins the tie-break.
    std::string store_conflict(const char *text, const char *other_text, bool victim_wins)
    {
        const sl_cluster *key = &cluster.node(1).engine->cluster;
        sl_state_record winner = make_record(text), loser = make_record(other_text);
        if (sl_state_content_hash(key, &winner) < sl_state_content_hash(key, &loser))
            std::swap(winner, loser);
        for (int number = 1; number < kDead; number++)
            store_without_gossip(number, (number == kVictim) == victim_wins ? winner : loser);
        return std::string(winner.text + 2) + " (orphan)";
    }

    bool survivors_converge_on(const std::string &key, const std::string &value)
    {
        return cluster.run_until(
            [&] {
                for (int number = 1; number < kDead; number++) {
                    if (get(number, kDead, key) != value)
                        return false;
                }
                return true;
            },
            120 * kS);
    }

    void evict_on_victim()
    {
        sl_eviction_start(cluster.node(kVictim).engine, kv_items(kVictim));
        cluster.run(kS);
        ASSERT_EQ(get(kVictim, kDead, "k0"), "-");
    }
};

TEST_F(Orphans, ConflictingValuesConvergeOnGreaterHash)
{
    die_with_keys(2);
    EXPECT_TRUE(survivors_converge_on("k0", store_conflict("k0fake", "k0evil", true)));
    EXPECT_TRUE(survivors_converge_on("k1", store_conflict("k1fake", "k1evil", false)));
}

TEST_F(Orphans, ConflictAmongManyKeysConvergesUnderLoss)
{
    die_with_keys(600);
    cluster.loss_percent = 10;
    EXPECT_TRUE(survivors_converge_on("k0", store_conflict("k0fake", "k0evil", false)));
}

TEST_F(Orphans, MissedWriteAndDeletionAreRepaired)
{
    die_with_keys(2);
    sl_state_record deletion = make_record("k0");
    deletion.word |= SL_ITEM_DELETED;
    store_without_gossip(1, deletion);
    store_without_gossip(2, make_record("k9late"));
    EXPECT_TRUE(survivors_converge_on("k0", "-"));
    EXPECT_TRUE(survivors_converge_on("k9", "late (orphan)"));
}

TEST_F(Orphans, MissedManifestIsRepaired)
{
    die_with_keys(2);
    uint8_t value[SL_MANIFEST_HEAD_BYTES];
    sl_state_record manifest = make_record("k0");
    manifest.id = manifest.originator_id;
    manifest.key_bytes = 0;
    manifest.value_bytes = sl_manifest_write_header(value, 0, 0);
    manifest.text = (const char *)value;
    store_without_gossip(kVictim, manifest);
    sl_originators_schedule_sweep(cluster.node(kVictim).engine, kv_items(kVictim),
                                  sl_items_find_originator(kv_items(kVictim), manifest.id));
    EXPECT_TRUE(survivors_converge_on("k0", "-"));
}

TEST_F(Orphans, EvictedKeysReturnOnlyWithTheirOriginator)
{
    die_with_keys(2);
    evict_on_victim();
    store_without_gossip(1, make_record("k9late"));
    cluster.run(60 * kS);
    EXPECT_EQ(get(2, kDead, "k9"), "late (orphan)");
    EXPECT_EQ(kv_items(kVictim)->store.totals.item_count, 0u);
    cluster.resume(kDead);
    EXPECT_TRUE(survivors_converge_on("k0", "real"));
}

TEST_F(Orphans, NodesWithEqualOrNoKeysCauseNoRepairTraffic)
{
    die_with_keys(2);
    evict_on_victim();
    cluster.start(kDead + 1, {1});
    cluster.run(30 * kS);
    int repairs = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        repairs += p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_STATE_REQUEST ||
                   memmem(p.bytes.data(), p.bytes.size(), "real", 4) != nullptr;
    };
    cluster.run(60 * kS);
    EXPECT_EQ(repairs, 0);
}

} // namespace
