/* SPDX-License-Identifier: BSD-3-Clause */
/* Member tags, which are stored as key-value state. */
#include "lib/host/tags.h"

#include <algorithm>
#include <cerrno>

#include "lib/gossip/kv/kv.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

namespace
{

class Tags : public KvCluster
{
  protected:
    int replace(int number, const std::string &text)
    {
        int error = sl_tags_replace(cluster.node(number).engine, cluster.now(), text.data(),
                                    (uint32_t)text.size());
        cluster.node(number).step(nullptr);
        return error;
    }
    // Returns the tags as text, followed by " (cut)" if truncated.
    std::string read(int reader, int originator)
    {
        char text[SL_TAGS_BYTES_MAX + 1];
        bool is_whole = sl_member_read_tags(cluster.node(reader).engine, id_of(originator),
                                            cluster.now(), text);
        return text + std::string(is_whole ? "" : " (cut)");
    }
};

TEST_F(Tags, ReplicateAsKvKeysAndReadSorted)
{
    form(cluster, 3);
    ASSERT_EQ(replace(1, "role=cache\nnote=x=y\nempty=\n"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(1, "tag/role", "cache"); }, 2 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return all_read(1, "tag/note", "x=y"); }, 2 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return all_read(1, "tag/empty", ""); }, 2 * kS));
    EXPECT_EQ(read(3, 1), "empty=\nnote=x=y\nrole=cache");
    EXPECT_EQ(read(3, 2), "") << "another member's";
}

TEST_F(Tags, ReadingTagsDoesNotScanKeysWrittenAfterThem)
{
    const sl_engine *engine = cluster.start(1, {}).engine;
    const sl_originator &self = kv_items(1)->originators[engine->self_slot];
    const auto count_visits = [&] {
        int visits = 0;
        sl_kv_for_each_tag(
            sl_engine_kv_store(engine), id_of(1), cluster.now(),
            [](void *count, const sl_kv_item *) { ++*static_cast<int *>(count); }, &visits);
        return visits;
    };
    set(1, "tag/a", "1");
    set(1, "tag/b", "2");
    for (int i = 0; i < 1000; i++)
        ASSERT_EQ(set(1, "k" + std::to_string(i), "v"), 0);
    EXPECT_EQ(count_visits(), 2);

    del(1, "tag/b");
    for (int i = 10; i < 1000; i++)
        del(1, "k" + std::to_string(i));
    ASSERT_TRUE(cluster.run_until([&] { return self.account.items < 500; }, 700 * kS));
    for (int i = 0; i < 1000; i++)
        ASSERT_EQ(set(1, "new" + std::to_string(i), "v"), 0);
    EXPECT_EQ(count_visits(), 1);
    EXPECT_EQ(read(1, 1), "a=1");
}

TEST_F(Tags, ReconfigureAppliesOnlyChangedTags)
{
    const sl_tags_change change = {"role=db\nrack=7\nold=1\nzone=a\nversion=1",
                                   "role=db\nrack=7\nzone=a\nversion=2\nnew=1"};
    cluster.start(1, {});
    ASSERT_EQ(replace(1, "role=spare\nold=1\nzone=a\nversion=0\nprimary=yes"), 0);
    ASSERT_EQ(sl_tags_reconfigure(cluster.node(1).engine, cluster.now(), &change, sizeof(change)),
              0);
    EXPECT_EQ(read(1, 1), "new=1\nprimary=yes\nrole=spare\nversion=2\nzone=a");
}

TEST_F(Tags, ReplaceLeavesUnchangedTagsAndOtherKeys)
{
    cluster.start(1, {});
    set(1, "load", "7");
    set(1, "tag/by", "hand");
    set(1, "tag/brief", "1", 5 * kS);
    ASSERT_EQ(replace(1, "role=cache\nrack=7"), 0);
    EXPECT_EQ(read(1, 1), "rack=7\nrole=cache");
    EXPECT_EQ(get(1, 1, "load"), "7");
    EXPECT_EQ(get(1, 1, "tag/by"), "-");
    uint64_t hash = sl_logs_state_hash(cluster.node(1).engine), version = kv_items(1)->version;
    ASSERT_EQ(replace(1, "rack=7\nrole=cache"), 0);
    EXPECT_EQ(kv_items(1)->version, version) << "the same tags are not written again";
    ASSERT_EQ(replace(1, "rack=8\nrole=cache"), 0);
    EXPECT_NE(sl_logs_state_hash(cluster.node(1).engine), hash);
    EXPECT_EQ(read(1, 1), "rack=8\nrole=cache");
    ASSERT_EQ(replace(1, ""), 0);
    EXPECT_EQ(read(1, 1), "");
}

TEST_F(Tags, ReplaceWithSameValueClearsTtl)
{
    cluster.start(1, {});
    set(1, "tag/role", "cache", 1 * kS);
    ASSERT_EQ(replace(1, "role=cache"), 0);
    cluster.run(3 * kS);
    EXPECT_EQ(read(1, 1), "role=cache");
}

TEST_F(Tags, MalformedInputChangesNothing)
{
    cluster.start(1, {});
    ASSERT_EQ(replace(1, "role=cache"), 0);
    std::string longest(SL_TAG_KEY_BYTES_MAX, 'k');
    for (const std::string &bad :
         {std::string("role"), std::string("=1"), std::string("a=1\n\nb=2"), std::string("a\t=1"),
          std::string("\xff=1"), longest + "k=1"})
        EXPECT_EQ(replace(1, "new=1\n" + bad), -EINVAL) << bad;
    EXPECT_EQ(read(1, 1), "role=cache");
    EXPECT_EQ(replace(1, longest + "=1"), 0);
}

std::string many_tags(int count, size_t value_bytes)
{
    std::string lines;
    for (int i = 0; i < count; i++)
        lines += "t" + std::to_string(i) + "=" + std::string(value_bytes, 'x') + "\n";
    return lines;
}

TEST_F(Tags, ExceedingQuotaChangesNothing)
{
    cluster.configure = [](sl_config &c) {
        c.max_kv_member_keys = 3;
        c.max_kv_keys = 100;
        c.max_kv_member_bytes = 192;
    };
    cluster.start(1, {});
    ASSERT_EQ(replace(1, "a=1\nb=2"), 0);
    EXPECT_EQ(replace(1, "a=2\n" + many_tags(SL_ALLOWANCE_ITEMS + 2, 1)), -EDQUOT) << "keys";
    EXPECT_EQ(replace(1, "a=2\n" + many_tags(SL_ALLOWANCE_BYTES / 200 + 2, 200)), -EDQUOT)
        << "bytes";
    EXPECT_EQ(read(1, 1), "a=1\nb=2");
    EXPECT_EQ(replace(1, "a=2\nc=1"), 0);
    EXPECT_EQ(read(1, 1), "a=2\nc=1");
    ASSERT_EQ(replace(1, "a=2\nd=1"), 0);
    EXPECT_EQ(replace(1, "a=3\ne=1"), 0) << "a tombstone makes way";
    EXPECT_EQ(read(1, 1), "a=3\ne=1");
}

TEST_F(Tags, ExceedingStoreBytesChangesNothing)
{
    cluster.configure = [](sl_config &c) {
        c.max_kv_keys = c.max_kv_member_keys = 32;
        c.max_kv_bytes = c.max_kv_member_bytes = 2048;
    };
    cluster.start(1, {});
    ASSERT_EQ(replace(1, "a=1\nb=2"), 0);
    for (int i = 0; set(1, "k" + std::to_string(i), std::string(100, 'x')) == 0;)
        i++;
    EXPECT_EQ(replace(1, "a=2\n" + many_tags(SL_ALLOWANCE_BYTES / 200 + 2, 200)), -ENOSPC);
    EXPECT_EQ(read(1, 1), "a=1\nb=2");
    EXPECT_EQ(replace(1, "a=3"), 0) << "needs no more space";
}

TEST_F(Tags, ExhaustedRecordPoolChangesNothing)
{
    cluster.configure = [](sl_config &c) {
        c.max_kv_keys = c.max_kv_member_keys = 32;
        c.max_kv_bytes = c.max_kv_member_bytes = 2048;
    };
    cluster.start(1, {});
    ASSERT_EQ(replace(1, "a=1\nb=2\nc=3"), 0);
    // Time stands still, so replaced records are not freed. Leave space for one or two more.
    const sl_cold_pool &pool = kv_items(1)->store.pool;
    while ((pool.unit_count - pool.unused_from) * SL_COLD_UNIT_BYTES >= 100)
        ASSERT_EQ(set(1, "k", "v"), 0);
    EXPECT_EQ(replace(1, "a=2"), -EAGAIN);
    EXPECT_EQ(read(1, 1), "a=1\nb=2\nc=3");
    cluster.run(kS);
    EXPECT_EQ(replace(1, "a=2"), 0);
    EXPECT_EQ(read(1, 1), "a=2");
}

TEST_F(Tags, LastLineOfRepeatedKeyWins)
{
    cluster.start(1, {});
    ASSERT_EQ(replace(1, "a=1"), 0);
    ASSERT_EQ(replace(1, "a=2\nb=1\na=1\nb=2"), 0);
    EXPECT_EQ(read(1, 1), "a=1\nb=2");
}

TEST_F(Tags, ReplaceFailsWithoutKvOrWhileLeaving)
{
    cluster.configure = [](sl_config &c) { c.max_kv_keys = 0; };
    cluster.start(1, {});
    EXPECT_EQ(replace(1, "a=1"), -EOPNOTSUPP);
    EXPECT_EQ(read(1, 1), "");
    ASSERT_EQ(sl_engine_leave(cluster.node(1).engine, cluster.now()), 0);
    EXPECT_EQ(replace(1, "a=1"), -ESHUTDOWN);
}

TEST_F(Tags, ReadReportsTruncation)
{
    cluster.start(1, {});
    set(1, "tag/a", std::string(100, 'a'));
    set(1, "tag/c", std::string(SL_TAGS_BYTES_MAX - 102 - 1 - 2, 'c'));
    std::string both = "a=" + std::string(100, 'a') + "\nc=";
    both.resize(SL_TAGS_BYTES_MAX, 'c');
    EXPECT_EQ(read(1, 1), both) << "exactly as long as it may be";
    set(1, "tag/b", "1");
    EXPECT_EQ(read(1, 1), "a=" + std::string(100, 'a') + "\nb=1 (cut)");
    set(1, "tag/0", std::string(SL_VALUE_BYTES_MAX, '0'));
    EXPECT_EQ(read(1, 1), "a=" + std::string(100, 'a') + "\nb=1 (cut)");
}

TEST_F(Tags, ManyTagsAreSortedByKey)
{
    cluster.start(1, {});
    std::string text;
    for (char c = 'a'; c <= 'z'; c++)
        text += (text.empty() ? "" : "\n") + std::string(1, c) + "=1";
    ASSERT_EQ(replace(1, text), 0);
    EXPECT_EQ(read(1, 1), text);
}

TEST_F(Tags, NewlinesRenderAsOneLine)
{
    cluster.start(1, {});
    set(1, "tag/note", std::string("a\nrole=b\0c", 10));
    set(1, "tag/", "no key");
    EXPECT_EQ(read(1, 1), "note=a?role=b?c");
}

TEST_F(Tags, TruncationIsIndependentOfWriteOrder)
{
    form(cluster, 6);
    std::string order = "abc";
    for (int node = 1; node <= 6; node++) {
        for (char key : order)
            set(node, std::string("tag/") + key, std::string(key == 'c' ? 1 : 200, 'x'));
        EXPECT_EQ(read(node, node), "a=" + std::string(200, 'x') + " (cut)") << order;
        std::next_permutation(order.begin(), order.end());
    }
}

} // namespace
