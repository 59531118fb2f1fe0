/* SPDX-License-Identifier: BSD-3-Clause */
/* A store whose forgotten cells serve other items, beside a std::map. */
#include "tests/unit/store/note_store.h"
#include "tests/unit/store/view_fixture.h"

namespace
{

using note_store::Notes;
using view_test::Host;

/* Mean number of lines that a search reads for an id that is not there. */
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
    Notes notes{kItems + 64, 80, view_test::retire, &host};
    std::map<uint64_t, uint64_t> versions;
    std::vector<uint64_t> ids; /* the map's, to draw from evenly */
    sl_prng prng{5};
    uint64_t steps = 0;

    void add(uint64_t id)
    {
        ASSERT_EQ(notes.add(id, ++steps), 0);
        versions[id] = steps;
        ids.push_back(id);
    }

    /* The item forgotten comes back at times, before a grace period has ended. */
    void replace_one()
    {
        uint64_t word;
        std::swap(ids[sl_prng_below(&prng, Model::kItems)], ids.back());
        uint64_t id = ids.back();
        uint32_t slot = sl_store_find(&notes.store, id, &word);
        ASSERT_EQ(word, versions[id] << note_store::kStatusBits);
        sl_store_forget(&notes.store, slot);
        versions.erase(id);
        ids.pop_back();
        ASSERT_EQ(sl_store_find(&notes.store, id, &word), SL_SLOT_NONE);
        add(sl_prng_below(&prng, 8) == 0 ? id : sl_prng_next(&prng));
        sl_store_maintain(&notes.store, 8);
        if (steps % 16 == 0)
            host.grace_period_ends();
    }

    /* By ranges that begin anywhere, and by sums. */
    void compare()
    {
        uint64_t first_id = sl_prng_next(&prng) >> sl_prng_below(&prng, 64);
        sl_store_range range;
        sl_item item;
        sl_store_range_begin(&range, &notes.store, first_id, UINT64_MAX);
        for (auto at = versions.lower_bound(first_id); at != versions.end(); ++at) {
            ASSERT_TRUE(sl_store_range_next(&range, &item));
            ASSERT_EQ(item.id, at->first);
            ASSERT_EQ(item.word, at->second << note_store::kStatusBits);
            ASSERT_FALSE(
                note_store::is_torn(static_cast<const note_store::Note *>(item.cold), item.id));
        }
        ASSERT_FALSE(sl_store_range_next(&range, &item));
        ASSERT_EQ(sl_store_range_hash(&notes.store, 0, UINT64_MAX), notes.store.totals.hash);
    }
};

TEST(StoreRecycled, HoldsWhatAMapHoldsAfterAHundredLives)
{
    Model model;
    for (uint32_t i = 0; i < Model::kItems; i++)
        model.add(sl_prng_next(&model.prng));
    double fresh = mean_search(model.notes.store), early = 0;
    for (uint32_t life = 1; life <= 100; life++) {
        for (uint32_t i = 0; i < Model::kItems; i++)
            ASSERT_NO_FATAL_FAILURE(model.replace_one());
        ASSERT_NO_FATAL_FAILURE(model.compare());
        early = life == 10 ? mean_search(model.notes.store) : early;
    }
    double late = mean_search(model.notes.store);
    EXPECT_LT(late, early * 1.1) << "searches do not grow with time";
    EXPECT_LT(late, fresh * 3);
    RecordProperty("lines", std::to_string(fresh) + " " + std::to_string(late));
}

TEST(StoreRecycled, CellServesAnotherItemOnlyAfterAGracePeriod)
{
    Host host;
    Notes notes(8, 95, view_test::retire, &host);
    const sl_table &table = notes.store.table;
    ASSERT_EQ(notes.add(7, 1), 0);
    uint32_t slot = sl_store_find(&notes.store, 7, nullptr);
    const sl_cell *cell = sl_table_cell(&table, slot);
    sl_store_maintain(&notes.store, 8); /* nothing to wait for */
    sl_store_forget(&notes.store, slot);
    auto add_at_same_home = [&](uint64_t id) {
        EXPECT_EQ(notes.add(id, 1), 0);
        return sl_table_find(&table, id);
    };
    EXPECT_NE(add_at_same_home(8), cell) << "a reader may just load its word";
    sl_store_maintain(&notes.store, 8);
    EXPECT_NE(add_at_same_home(9), cell) << "the grace period has only begun";
    host.grace_period_ends();
    sl_store_maintain(&notes.store, 8);
    EXPECT_EQ(add_at_same_home(10), cell);
}

TEST(StoreRecycled, SparseTableIsReadAcrossItsGaps)
{
    Host host;
    Notes notes(20000, 50, view_test::retire, &host);
    const uint64_t ids[] = {1, 2, 3, 1ull << 40, 1ull << 63, SL_ID_VACANT - 2, SL_ID_VACANT - 1};
    for (uint64_t id : ids)
        ASSERT_EQ(notes.add(id, 1), 0);
    sl_store_range range;
    sl_item item;
    sl_store_range_begin(&range, &notes.store, 0, UINT64_MAX);
    for (uint64_t id : ids) {
        ASSERT_TRUE(sl_store_range_next(&range, &item));
        EXPECT_EQ(item.id, id);
    }
    EXPECT_FALSE(sl_store_range_next(&range, &item));
}

TEST(StoreRecycled, IdsThatMarkVacantCellsAreRefused)
{
    Host host;
    Notes notes(16, 50, view_test::retire, &host);
    EXPECT_EQ(notes.add(SL_ID_VACANT, 1), -EINVAL);
    EXPECT_EQ(notes.add(UINT64_MAX, 1), -EINVAL);
    EXPECT_EQ(sl_store_find(&notes.store, UINT64_MAX, nullptr), SL_SLOT_NONE);
}

/* More items than an array of readers holds have one home, and lie far behind it. */
TEST(StoreRecycled, ManyItemsOfOneHomeAreReadInTheirOrder)
{
    Host host;
    Notes notes(400, 50, view_test::retire, &host);
    for (uint64_t id = 150; id > 0; id--)
        ASSERT_EQ(notes.add(id, 1), 0);
    sl_store_range range;
    sl_item item;
    sl_store_range_begin(&range, &notes.store, 0, UINT64_MAX);
    for (uint64_t id = 1; id <= 150; id++) {
        ASSERT_TRUE(sl_store_range_next(&range, &item));
        ASSERT_EQ(item.id, id);
    }
    EXPECT_FALSE(sl_store_range_next(&range, &item));
}

TEST(StoreRecycled, IdsThatCrowdOneStretchAreHeldAndSummedLikeOthers)
{
    Model model;
    for (uint32_t i = 0; i < Model::kItems; i++)
        ASSERT_NO_FATAL_FAILURE(model.add(sl_prng_next(&model.prng) >> (10 + i % 20)));
    const sl_store *store = &model.notes.store;
    for (uint32_t round = 0; round < 20; round++) {
        for (uint32_t i = 0; i < 1000; i++)
            ASSERT_NO_FATAL_FAILURE(model.replace_one());
        ASSERT_NO_FATAL_FAILURE(model.compare());
        std::vector<uint64_t> sums(16), expected(16);
        for (auto [id, version] : model.versions) {
            if (id >> 48 == 0)
                expected[id >> 44] +=
                    sl_store_item_hash(store, id, version << note_store::kStatusBits);
        }
        sl_store_sums(store, 16, 0, 4, sums.data());
        ASSERT_EQ(sums, expected);
    }
}

} // namespace
