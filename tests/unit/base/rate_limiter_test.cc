// SPDX-License-Identifier: BSD-3-Clause
#include "lib/base/rate_limiter.h"

#include <gtest/gtest.h>

namespace
{

TEST(RateLimiter, AllowsOneBurstAfterAnyIdleTimeAndThenTheRate)
{
    sl_rate_limiter limiter = {};
    for (uint64_t now_ns : {0, 1000000}) {
        for (int i = 0; i < 3; i++)
            EXPECT_TRUE(sl_rate_admit(&limiter, now_ns, 10, 20));
        EXPECT_FALSE(sl_rate_admit(&limiter, now_ns + 9, 10, 20));
        EXPECT_EQ(sl_rate_ready_ns(&limiter, 20), now_ns + 10);
        EXPECT_TRUE(sl_rate_admit(&limiter, now_ns + 10, 10, 20));
    }
}

TEST(RateLimiter, CappedChargesDelayTheNextActionByOneCost)
{
    sl_rate_limiter limiter = {};
    for (int i = 0; i < 100; i++)
        sl_rate_charge_capped(&limiter, 500, 10, 20);
    EXPECT_EQ(sl_rate_ready_ns(&limiter, 20), 510u);
}

TEST(RateLimiter, ExcessRefundLeavesNoDebtAndNoCredit)
{
    sl_rate_limiter limiter = {};
    sl_rate_charge(&limiter, 5, 10);
    sl_rate_refund(&limiter, 100);
    EXPECT_EQ(sl_rate_ready_ns(&limiter, 20), 0u);
    sl_rate_charge(&limiter, 5, 10);
    EXPECT_EQ(sl_rate_debt_ns(&limiter, 5), 10u);
}

} // namespace
