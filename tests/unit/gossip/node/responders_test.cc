// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include <set>

#include "lib/gossip/node/peers.h"

namespace
{

sl_endpoint make_endpoint(uint8_t i)
{
    const uint8_t ip[4] = {10, 0, 0, i};
    return sl_endpoint_v4(ip, 7947);
}

class RecentResponders : public ::testing::Test
{
  protected:
    void record(uint64_t id, uint8_t host)
    {
        sl_endpoint endpoint = make_endpoint(host);
        sl_responders_add(&all, id, &endpoint);
    }

    std::set<uint64_t> known()
    {
        std::set<uint64_t> ids;
        for (int i = 0; i < 2000; i++) {
            const sl_responder *one = sl_responders_pick(&all, &prng);
            if (one != nullptr)
                ids.insert(one->id);
        }
        return ids;
    }

    sl_responders all = {};
    sl_random prng = {{1, 0}, 0};
};

TEST_F(RecentResponders, StartsEmpty)
{
    EXPECT_TRUE(known().empty());
}

TEST_F(RecentResponders, KeepsOneEntryPerMemberWithLatestAddress)
{
    record(7, 1);
    record(8, 2);
    record(7, 3);
    EXPECT_EQ(known(), (std::set<uint64_t>{7, 8}));
    EXPECT_EQ(all.count, 2u);
    sl_endpoint moved = make_endpoint(3);
    EXPECT_TRUE(sl_endpoint_equal(&all.all[0].endpoint, &moved));
}

TEST_F(RecentResponders, EvictsOldestWhenFull)
{
    for (uint64_t id = 1; id <= SL_RESPONDERS_MAX + 1; id++)
        record(id, (uint8_t)id);
    std::set<uint64_t> ids = known();
    EXPECT_EQ(ids.size(), (size_t)SL_RESPONDERS_MAX);
    EXPECT_EQ(ids.count(1), 0u);
    EXPECT_EQ(ids.count(SL_RESPONDERS_MAX + 1), 1u);
}

} // namespace
