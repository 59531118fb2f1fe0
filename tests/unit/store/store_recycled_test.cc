/* SPDX-License-Identifier: BSD-3-Clause */
/* Cell reuse in a store, checked against a std::map. */
#include "tests/unit/store/blob_store.h"
#include "tests/unit/store/view_fixture.h"

namespace
{

using blob_store::Blobs;
using view_test::Host;

/* Returns the mean number of cache lines read by a lookup miss. */
double mean_search(const sl_store &store)
{
    double lines = 0;
    for (uint64_t line = 0; line < store.table.line_count; line++)
        lines += 1 + store.table.reach[line];
    return lines / static_cast<double>(store.table.line_count);
}

struct Model {
    static constexpr uint32_t kItems = 8000;
    Host host;
    Blobs blobs{kItems + 64, 80, view_test::retire, &host};
    std::map<uint64_t, uint64_t> versions;
    std::vector<uint64_t> ids; /* The map's keys, for uniform sampling. */
    sl_prng prng{5};
    uint64_t steps = 0;

    void add(uint64_t id)
    {
        ASSERT_EQ(blobs.add(id, ++steps), 0);
        versions[id] = steps;
        ids.push_back(id);
    }

    /* Replace a random item. Sometimes the same ID is re-added before the grace period ends. */
    void replace_one()
    {
        uint64_t word;
        std::swap(ids[sl_prng_below(&prng, Model::kItems)], ids.back());
        uint64_t id = ids.back();
        uint32_t slot = sl_store_find(&blobs.store, id, &word);
        ASSERT_EQ(word, versions[id] << blob_store::kStatusBits);
        sl_store_erase(&blobs.store, slot);
        versions.erase(id);
        ids.pop_back();
        ASSERT_EQ(sl_store_find(&blobs.store, id, &word), SL_SLOT_NONE);
        add(sl_prng_below(&prng, 8) == 0 ? id : sl_prng_next(&prng));
        sl_store_reclaim(&blobs.store, 8);
        if (steps % 16 == 0)
            host.grace_period_ends();
    }

    /* Check a random range against the map, and the range hash against the total. */
    void compare()
    {
        uint64_t first_id = sl_prng_next(&prng) >> sl_prng_below(&prng, 64);
        sl_store_range range;
        sl_item item;
        sl_store_range_begin(&range, &blobs.store, first_id, UINT64_MAX);
        for (auto at = versions.lower_bound(first_id); at != versions.end(); ++at) {
            ASSERT_TRUE(sl_store_range_next(&range, &item));
            ASSERT_EQ(item.id, at->first);
            ASSERT_EQ(item.word, at->second << blob_store::kStatusBits);
            ASSERT_FALSE(
                blob_store::is_torn(static_cast<const blob_store::Blob *>(item.cold), item.id));
        }
        ASSERT_FALSE(sl_store_range_next(&range, &item));
        ASSERT_EQ(sl_store_range_hash(&blobs.store, 0, UINT64_MAX), blobs.store.totals.hash);
    }
};

TEST(StoreCellReuse, MatchesReferenceMapAfterHundredRoundsOfReplacingItems)
{
    Model model;
    for (uint32_t i = 0; i < Model::kItems; i++)
        model.add(sl_prng_next(&model.prng));
    double fresh = mean_search(model.blobs.store), early = 0;
    for (uint32_t turnover = 1; turnover <= 100; turnover++) {
        for (uint32_t i = 0; i < Model::kItems; i++)
            ASSERT_NO_FATAL_FAILURE(model.replace_one());
        ASSERT_NO_FATAL_FAILURE(model.compare());
        early = turnover == 10 ? mean_search(model.blobs.store) : early;
    }
    double late = mean_search(model.blobs.store);
    EXPECT_LT(late, early * 1.1) << "searches do not grow with time";
    EXPECT_LT(late, fresh * 3);
    RecordProperty("lines", std::to_string(fresh) + " " + std::to_string(late));
}

TEST(StoreCellReuse, CellIsReusedOnlyAfterRcuGracePeriod)
{
    Host host;
    Blobs blobs(8, 95, view_test::retire, &host);
    const sl_hashtable &table = blobs.store.table;
    ASSERT_EQ(blobs.add(7, 1), 0);
    uint32_t slot = sl_store_find(&blobs.store, 7, nullptr);
    const sl_cell *cell = sl_hashtable_cell(&table, slot);
    sl_store_reclaim(&blobs.store, 8); /* nothing to wait for */
    sl_store_erase(&blobs.store, slot);
    auto add_at_same_home = [&](uint64_t id) {
        EXPECT_EQ(blobs.add(id, 1), 0);
        return sl_hashtable_find(&table, id);
    };
    EXPECT_NE(add_at_same_home(8), cell) << "a reader may just load its word";
    sl_store_reclaim(&blobs.store, 8);
    EXPECT_NE(add_at_same_home(9), cell) << "the grace period has only begun";
    host.grace_period_ends();
    sl_store_reclaim(&blobs.store, 8);
    EXPECT_EQ(add_at_same_home(10), cell);
}

TEST(StoreCellReuse, RangeScanOfSparseTableReturnsAllItemsInOrder)
{
    Host host;
    Blobs blobs(20000, 50, view_test::retire, &host);
    const uint64_t ids[] = {1, 2, 3, 1ull << 40, 1ull << 63, SL_ID_VACANT - 2, SL_ID_VACANT - 1};
    for (uint64_t id : ids)
        ASSERT_EQ(blobs.add(id, 1), 0);
    sl_store_range range;
    sl_item item;
    sl_store_range_begin(&range, &blobs.store, 0, UINT64_MAX);
    for (uint64_t id : ids) {
        ASSERT_TRUE(sl_store_range_next(&range, &item));
        EXPECT_EQ(item.id, id);
    }
    EXPECT_FALSE(sl_store_range_next(&range, &item));
}

TEST(StoreCellReuse, RejectsIdsReservedForVacantCells)
{
    Host host;
    Blobs blobs(16, 50, view_test::retire, &host);
    EXPECT_EQ(blobs.add(SL_ID_VACANT, 1), -EINVAL);
    EXPECT_EQ(blobs.add(UINT64_MAX, 1), -EINVAL);
    EXPECT_EQ(sl_store_find(&blobs.store, UINT64_MAX, nullptr), SL_SLOT_NONE);
}

/* More items share one home line than the range iterator can buffer. */
TEST(StoreCellReuse, CollidingItemsAreIteratedInOrder)
{
    Host host;
    Blobs blobs(400, 50, view_test::retire, &host);
    for (uint64_t id = 150; id > 0; id--)
        ASSERT_EQ(blobs.add(id, 1), 0);
    sl_store_range range;
    sl_item item;
    sl_store_range_begin(&range, &blobs.store, 0, UINT64_MAX);
    for (uint64_t id = 1; id <= 150; id++) {
        ASSERT_TRUE(sl_store_range_next(&range, &item));
        ASSERT_EQ(item.id, id);
    }
    EXPECT_FALSE(sl_store_range_next(&range, &item));
}

TEST(StoreCellReuse, ClusteredIdsAreStoredAndHashedCorrectly)
{
    Model model;
    for (uint32_t i = 0; i < Model::kItems; i++)
        ASSERT_NO_FATAL_FAILURE(model.add(sl_prng_next(&model.prng) >> (10 + i % 20)));
    const sl_store *store = &model.blobs.store;
    for (uint32_t round = 0; round < 20; round++) {
        for (uint32_t i = 0; i < 1000; i++)
            ASSERT_NO_FATAL_FAILURE(model.replace_one());
        ASSERT_NO_FATAL_FAILURE(model.compare());
        std::vector<uint64_t> sums(16), expected(16);
        for (auto [id, version] : model.versions) {
            if (id >> 48 == 0)
                expected[id >> 44] +=
                    sl_store_item_hash(store, id, version << blob_store::kStatusBits);
        }
        sl_store_bucket_sums(store, 16, 0, 4, sums.data());
        ASSERT_EQ(sums, expected);
    }
}

} // namespace
