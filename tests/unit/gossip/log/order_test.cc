// SPDX-License-Identifier: BSD-3-Clause
#include <sys/mman.h>

#include <algorithm>

#include "lib/gossip/log/order.h"
#include "tests/unit/gossip/sync/state_sync_fixture.h"

namespace
{

constexpr uint32_t kOrderSlots = 200;

void fill_with_versions(Items &items, sl_prng &prng, uint32_t max_version)
{
    for (uint32_t slot = 0; slot < kOrderSlots; slot++)
        items.merge(sl_prng_next(&prng),
                    uint64_t{sl_prng_below(&prng, max_version) + 1} << SL_ITEM_STATUS_BITS);
}

void expect_order_matches_sorted_list(uint32_t max_version)
{
    Items items(kOrderSlots);
    std::vector<sl_order_node> nodes(kOrderSlots);
    sl_order order = {&items.store, nodes.data(), 7};
    sl_order_tree tree = {};
    sl_prng prng = {1};
    fill_with_versions(items, prng, max_version);
    std::vector<uint32_t> expected;
    const auto first_above = [&](uint64_t version) {
        return std::find_if(expected.begin(), expected.end(), [&](uint32_t slot) {
            return sl_order_version(&order, slot) > version;
        });
    };
    const auto slot_at = [&](auto at) { return at == expected.end() ? SL_SLOT_NONE : *at; };

    for (int i = 0; i < 5000; i++) {
        const uint32_t slot = sl_prng_below(&prng, i < 1000 ? 3 + i / 50 : kOrderSlots);
        auto at = std::find(expected.begin(), expected.end(), slot);
        if (at == expected.end()) {
            at = expected.insert(first_above(sl_order_version(&order, slot)), slot);
            sl_order_insert(&order, &tree, slot, 0);
            ASSERT_EQ(sl_order_next(&order, slot), slot_at(at + 1));
            ASSERT_EQ(order.nodes[slot].neighbors[0] - 1,
                      at == expected.begin() ? SL_SLOT_NONE : at[-1]);
        } else {
            sl_order_remove(&order, &tree, slot);
            expected.erase(at);
        }
        const uint64_t after = sl_order_version(&order, sl_prng_below(&prng, kOrderSlots)) - i % 2;
        ASSERT_EQ(sl_order_seek(&order, &tree, after), slot_at(first_above(after)));
        ASSERT_EQ(sl_order_last(&tree), expected.empty() ? SL_SLOT_NONE : expected.back());
        ASSERT_EQ(sl_order_is_empty(&tree), expected.empty());
    }
}

TEST(LogOrder, MatchesSortedListUnderRandomInsertionsAndRemovals)
{
    expect_order_matches_sorted_list(1000000);
}

TEST(LogOrder, EqualVersionsStayInOrderOfInsertion)
{
    expect_order_matches_sorted_list(10);
}

TEST(LogOrder, TreeWithOneEntryNeverWritesToItsNode)
{
    constexpr size_t kBytes = kOrderSlots * sizeof(sl_order_node);
    Items items(kOrderSlots);
    sl_prng prng = {1};
    fill_with_versions(items, prng, 1000);
    void *read_only = mmap(nullptr, kBytes, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    ASSERT_NE(read_only, MAP_FAILED);
    sl_order order = {&items.store, static_cast<sl_order_node *>(read_only), 7};
    sl_order_tree tree = {};
    for (uint32_t slot = 0; slot < kOrderSlots; slot++) {
        sl_order_insert(&order, &tree, slot, 0);
        EXPECT_EQ(sl_order_seek(&order, &tree, 0), slot);
        sl_order_remove(&order, &tree, slot);
        EXPECT_TRUE(sl_order_is_empty(&tree));
    }
    munmap(read_only, kBytes);
}

} // namespace
