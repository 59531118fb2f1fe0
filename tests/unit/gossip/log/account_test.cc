// SPDX-License-Identifier: BSD-3-Clause
// Everything that is stored in a writer's name is charged to its account.
#include "lib/gossip/kv/kv.h"
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "tests/unit/gossip/log/log_fixture.h"

class WriterAccount : public LogCluster
{
  protected:
    static constexpr uint32_t kQuotaKeys = 1000, kQuotaBytes = 64000;
    // What the allowances for tags and reserved keys may add to a quota.
    static constexpr uint32_t kExtraKeys = 130, kExtraBytes = 8300;

    // Node 3 does not keep to the limits of the others.
    WriterAccount()
    {
        cluster.configure = [](sl_config &c) {
            c.max_kv_keys = strcmp(c.name, "n3") == 0 ? 200 * kQuotaKeys : 2 * kQuotaKeys;
            sl_config_derive_kv_quotas(&c);
            if (strcmp(c.name, "n3") != 0)
                c.max_kv_member_bytes = kQuotaBytes;
        };
    }
    void set_unchecked(int writer, const std::string &name, size_t value_bytes)
    {
        const struct sl_kv_write w = write(name, std::string(value_bytes, 'v'));
        (void)sl_kv_write(engine(writer), cluster.now(), &w);
        cluster.node(writer).step(nullptr);
    }
    const sl_account &account(int reader, int writer)
    {
        return kv_items(reader)
            ->originators[sl_view_find(engine(reader)->view, engine(writer)->self_id, nullptr)]
            .account;
    }
    int replace_tags(int number, const std::string &lines)
    {
        const int error =
            sl_tags_replace(engine(number), cluster.now(), lines.data(), (uint32_t)lines.size());
        cluster.node(number).step(nullptr);
        return error;
    }
    int drain(int number)
    {
        const sl_service_command command = {0, SL_SERVICE_DRAINING, 0};
        return sl_service_announce(engine(number), cluster.now(), &command, sizeof(command));
    }
};

TEST_F(WriterAccount, NoKeyPrefixEscapesQuota)
{
    start(3);
    for (const char *prefix : {"starling/want/", "starling/owners/", "tag/", "plain/"}) {
        for (int i = 0; i < 1500; i++)
            set_unchecked(3, key(prefix, i), i % 2 == 0 ? 0 : 200);
        cluster.run(3 * kS);
        EXPECT_LE(kv_items(1)->store.totals.item_count, kQuotaKeys + kExtraKeys) << prefix;
        EXPECT_LE(kv_items(1)->text_bytes, kQuotaBytes + kExtraBytes) << prefix;
    }
    set_many(1, "own", 500);
}

TEST_F(WriterAccount, TombstonesDisplaceOnlyThoseOfTheirWriter)
{
    start(3);
    set_many(2, "key", 10);
    delete_many(2, "key", 10);
    for (int round = 0; round < 30; round++) {
        set_many(3, key("round", round) + "/", 100);
        cluster.run(20 * kMs);
        delete_many(3, key("round", round) + "/", 100);
        cluster.run(20 * kMs);
    }
    EXPECT_LE(account(1, 3).items, kQuotaKeys * 4 / 3);
    EXPECT_EQ(account(1, 2).items, 10u);
    EXPECT_EQ(drops(1, SL_DROP_STATE_FULL), 0u);
}

TEST_F(WriterAccount, WriterAtQuotaCanReplaceEveryKeyTwice)
{
    start(2);
    set_many(1, "0/", kQuotaKeys);
    ASSERT_TRUE(converges(kS));
    for (int round = 0; round < 2; round++) {
        for (uint32_t i = 0; i < kQuotaKeys; i++) {
            ASSERT_EQ(set(1, "more", ""), -EDQUOT);
            ASSERT_EQ(del(1, key(key("", round) + "/", i)), 0);
            ASSERT_EQ(set(1, key(key("", round + 1) + "/", i), "x"), 0) << i;
            cluster.run(kMs / 10);
        }
    }
    EXPECT_GE(account(1, 1).tombstones, kQuotaKeys / 8);
    EXPECT_TRUE(converges(5 * kS));
}

TEST_F(WriterAccount, ReaderAtQuotaThatMissedDeletionsTakesNewKeys)
{
    // Each request brings a few large entries, so it takes many to read the whole log.
    cluster.configure = [](sl_config &c) {
        c.max_kv_keys = 4 * kQuotaKeys;
        sl_config_derive_kv_quotas(&c);
        c.max_kv_member_bytes = 2 * kQuotaKeys * 900;
        c.max_kv_bytes = 2 * c.max_kv_member_bytes;
        c.state_bandwidth_limit = 50000;
    };
    start(2);
    set_many(1, "old", 2 * kQuotaKeys, 1);
    ASSERT_TRUE(converges(10 * kS));
    cluster.reachable = [](int, int) { return false; };
    delete_many(1, "old", 2 * kQuotaKeys);
    cluster.run(kS);
    set_many(1, "brief", 2 * kQuotaKeys, 1); // whose tombstones displace those of the old keys
    cluster.run(kS);
    delete_many(1, "brief", 2 * kQuotaKeys);
    cluster.run(kS);
    set_many(1, "new", 2 * kQuotaKeys, 800);
    ASSERT_TRUE(sees_death(1, 2));
    cluster.run(5 * kS);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(converges(200 * kS));
}

TEST_F(WriterAccount, ReaderAtQuotaThatCanStoreNoLaterChangeRescans)
{
    start(2);
    set_many(1, "old", kQuotaKeys, 1);
    ASSERT_TRUE(converges(10 * kS));
    cluster.reachable = [](int, int) { return false; };
    delete_many(1, "old", kQuotaKeys);
    set_many(1, "new", 1, 1);
    while (account(1, 1).tombstones > 0)
        cluster.run(10 * kS);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(converges(200 * kS));
}

TEST_F(WriterAccount, FullStoreAcceptsTagsAndDrainOfEveryMember)
{
    start(2);
    set_many(1, "key", kQuotaKeys);
    set_many(2, "key", kQuotaKeys);
    ASSERT_TRUE(converges(kS));
    join(4, 1);
    for (int round = 0; round < 12; round++) {
        std::string lines;
        for (int i = 0; i < 12; i++)
            lines += key("t", 12 * round + i) + "=x\n";
        for (int number : {1, 2, 4})
            ASSERT_EQ(replace_tags(number, lines), 0) << number << " in round " << round;
        cluster.run(kS);
    }
    for (int number : {1, 2, 4})
        EXPECT_EQ(drain(number), 0);
    cluster.run(5 * kS);
    for (int number : {1, 2, 4}) {
        EXPECT_TRUE(all_read(number, "tag/t143", "x")) << number;
        EXPECT_TRUE(all_read(number, "starling/service", "draining")) << number;
    }
}

TEST_F(WriterAccount, ForgedKeysThatFillQuotaAreReplacedByRealOnes)
{
    start(2);
    set_many(2, "real", 500);
    ASSERT_TRUE(converges(kS));
    sl_state_record entry = entry_of(2, "real499");
    for (const char *prefix : {"starling/want/", "plain/"}) {
        for (int i = 0; i < 1500; i++) {
            const std::string name = key(prefix, i), text = name + std::string(i % 3 * 450, 'x');
            entry.id = sl_item_id(&hash_, entry.originator_id, name.data(), name.size());
            entry.word += sl_version_from_us(100000000) << SL_ITEM_STATUS_BITS;
            entry.text = text.data();
            entry.key_bytes = (uint8_t)name.size();
            entry.value_bytes = (uint16_t)(text.size() - name.size());
            inject(2, 1, encode(entry), SL_FRAME_GOSSIP);
        }
    }
    ASSERT_GT(key_count(1), 500u);
    EXPECT_EQ(set(1, "own", std::string(900, 'x')), 0);
    set_many(2, "more", 500);
    EXPECT_TRUE(converges(60 * kS));
}

TEST_F(WriterAccount, ForgedCopyThatIsCompleteAndFullIsRescanned)
{
    start(2);
    set_many(2, "real", 1);
    ASSERT_TRUE(converges(kS));
    cluster.reachable = [](int, int) { return false; };
    sl_state_record entry = entry_of(2, "real0");
    for (uint32_t i = 0; i < 2 * kQuotaKeys; i++) {
        const std::string name = key("fake", i);
        entry.id = sl_item_id(&hash_, entry.originator_id, name.data(), name.size());
        entry.word += 1 << SL_ITEM_STATUS_BITS;
        entry.text = name.data();
        entry.key_bytes = (uint8_t)name.size();
        entry.value_bytes = 0;
        entry.digest += (uint32_t)sl_log_entry_hash(&hash_, &entry);
        inject(2, 1, encode(entry), SL_FRAME_GOSSIP);
    }
    ASSERT_GE(account(1, 2).items, kQuotaKeys);
    cluster.run(kS / 10);
    set_many(2, "more", 1);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(converges(60 * kS));
}
