// SPDX-License-Identifier: BSD-3-Clause
#include <set>

#include "lib/gossip/log/order.h"
#include "tests/unit/gossip/sync/state_sync_fixture.h"

TEST(LogOrder, MatchesSortedSetUnderRandomInsertionsAndRemovals)
{
    constexpr uint32_t kSlots = 200;
    Items items(kSlots);
    std::vector<sl_order_node> nodes(kSlots);
    sl_order order = {&items.store, nodes.data(), 7};
    sl_order_tree tree = {};
    std::set<std::pair<uint64_t, uint32_t>> expected;
    sl_prng prng = {1};
    for (uint32_t slot = 0; slot < kSlots; slot++)
        items.merge(sl_prng_next(&prng), (sl_prng_below(&prng, 1000) * kSlots + slot + 1)
                                             << SL_ITEM_STATUS_BITS);

    for (int i = 0; i < 5000; i++) {
        const uint32_t slot = sl_prng_below(&prng, i < 100 ? 3 : kSlots);
        const auto [at, is_new] = expected.insert({sl_order_version(&order, slot), slot});
        if (is_new) {
            sl_order_insert(&order, &tree, slot, 0);
            ASSERT_EQ(sl_order_next(&order, slot),
                      std::next(at) == expected.end() ? SL_SLOT_NONE : std::next(at)->second);
            ASSERT_EQ(sl_order_previous(&order, slot),
                      at == expected.begin() ? SL_SLOT_NONE : std::prev(at)->second);
        } else {
            sl_order_remove(&order, &tree, slot);
            expected.erase(at);
        }
        const uint64_t after = sl_order_version(&order, sl_prng_below(&prng, kSlots));
        const auto next = expected.upper_bound({after, UINT32_MAX});
        ASSERT_EQ(sl_order_seek(&order, &tree, after),
                  next == expected.end() ? SL_SLOT_NONE : next->second);
        ASSERT_EQ(sl_order_last(&tree),
                  expected.empty() ? SL_SLOT_NONE : expected.rbegin()->second);
    }
}
