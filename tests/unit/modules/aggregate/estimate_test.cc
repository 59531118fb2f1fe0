// SPDX-License-Identifier: BSD-3-Clause
// Error bounds of aggregate estimates.
#include "lib/modules/aggregate/estimate.h"

#include <gtest/gtest.h>

#include <memory>

namespace
{

// Estimates from `samples` equal values among `members` members.
sl_aggregate estimate(uint32_t samples, uint32_t members)
{
    auto all = std::make_unique<sl_samples>();
    sl_aggregate out;
    all->zone_count = 1;
    all->zone_members[0] = members;
    for (uint32_t i = 0; i < samples; i++) {
        sl_sample s = {};
        s.value = 100;
        s.slot = i;
        s.sender_slot = s.slot;
        s.has_value = true;
        sl_samples_put(all.get(), &s);
    }
    EXPECT_TRUE(sl_estimate_aggregate(all.get(), SL_ZONE_ALL, &out));
    return out;
}

TEST(AggregateEstimate, FullSampleIsExact)
{
    sl_aggregate all = estimate(3, 3);
    EXPECT_EQ(all.count, 3);
    EXPECT_EQ(all.sum, 300);
    EXPECT_EQ(all.count_error, 0);
    EXPECT_EQ(all.sum_error, 0);
}

// Members that were not sampled might not have the key at all.
TEST(AggregateEstimate, PartialSampleOfEqualValuesHasNonzeroError)
{
    sl_aggregate one = estimate(1, 3), many = estimate(100, 1000);
    EXPECT_EQ(one.count_error, 2);
    EXPECT_EQ(one.sum_error, 200);
    EXPECT_GT(many.count_error, 900 * 0.04);
    EXPECT_LT(many.count_error, 900 * 0.05);
}

} // namespace
