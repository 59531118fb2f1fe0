// SPDX-License-Identifier: BSD-3-Clause
// Reading key-value state by originator, and accounting of rejected items.
#include <set>

#include "tests/unit/gossip/kv/kv_fixture.h"

namespace
{

class KvRead : public KvCluster
{
  protected:
    // Returns the keys that match the query, fetched `page` at a time.
    std::multiset<std::string> list(int reader, sl_kv_query query, uint32_t page)
    {
        std::multiset<std::string> keys;
        std::vector<sl_kv_item> items(page);
        uint32_t count;
        do {
            count = sl_kv_list(sl_engine_kv_store(cluster.node(reader).engine), &query,
                               cluster.now(), items.data(), page);
            for (uint32_t i = 0; i < count; i++) {
                EXPECT_GT(items[i].id, query.after_id);
                query.after_id = items[i].id;
                keys.insert(items[i].key);
            }
        } while (count == page);
        return keys;
    }
    sl_kv_query make_query(int originator, const std::string &prefix = "")
    {
        sl_kv_query query = {};
        query.originator_id = id_of(originator);
        query.prefix_bytes = (uint8_t)prefix.size();
        memcpy(query.prefix, prefix.data(), prefix.size());
        return query;
    }
};

TEST_F(KvRead, ListReturnsEachKeyOnceForAnyPageSize)
{
    form(cluster, 3);
    std::multiset<std::string> expected;
    for (int i = 0; i < 40; i++) {
        std::string key = (i % 4 == 0 ? "a/" : "b/") + std::to_string(i);
        set(2, key, "of 2");
        set(3, key, "of 3");
        expected.insert(key);
    }
    ASSERT_TRUE(cluster.run_until([&] { return stores_are_equal(); }, 20 * kS));
    for (uint32_t page : {1u, 7u, 40u, 64u}) {
        EXPECT_EQ(list(1, make_query(2), page), expected) << "page of " << page;
        EXPECT_EQ(list(1, make_query(2, "a/"), page).size(), 10u);
    }
    EXPECT_TRUE(list(1, make_query(1), 7).empty());
}

TEST_F(KvRead, ListOmitsDeletedAndExpiredKeys)
{
    form(cluster, 2);
    for (int i = 0; i < 10; i++)
        set(2, std::to_string(i), "x", i < 3 ? kS : 0);
    del(2, "5");
    ASSERT_TRUE(cluster.run_until([&] { return get(1, 2, "9") == "x"; }, 5 * kS));
    cluster.run(2 * kS);
    EXPECT_EQ(list(1, make_query(2), 3),
              (std::multiset<std::string>{"3", "4", "6", "7", "8", "9"}));
}

TEST_F(KvRead, GetsKeyById)
{
    form(cluster, 2);
    set(2, "load", "17");
    ASSERT_TRUE(cluster.run_until([&] { return get(1, 2, "load") == "17"; }, 5 * kS));
    const sl_kv *kv = sl_engine_kv_store(cluster.node(1).engine);
    sl_kv_item item;
    ASSERT_TRUE(sl_kv_get_by_id(kv, sl_kv_item_id(kv, id_of(2), "load", 4), cluster.now(), &item));
    EXPECT_STREQ(item.key, "load");
    EXPECT_FALSE(sl_kv_get_by_id(kv, sl_kv_item_id(kv, id_of(1), "load", 4), cluster.now(), &item));
}

// Node 1 has a lower per-member quota than the originator.
TEST_F(KvRead, RejectedItemsAreCountedPerOriginator)
{
    int started = 0;
    cluster.configure = [&](sl_config &c) { c.max_kv_member_keys = ++started == 1 ? 4 : 100; };
    form(cluster, 3);
    for (int i = 0; i < 20; i++)
        set(2, std::to_string(i), "x");
    set(3, "load", "1");
    sl_engine *small = cluster.node(1).engine;
    EXPECT_TRUE(cluster.run_until(
        [&] { return sl_engine_rejected_item_count(small, id_of(2)) >= 16; }, 20 * kS));
    EXPECT_EQ(get(1, 3, "load"), "1");
    EXPECT_EQ(sl_engine_rejected_item_count(small, id_of(3)), 0u);
    EXPECT_EQ(sl_engine_rejected_item_count(cluster.node(3).engine, id_of(2)), 0u);
}

} // namespace
