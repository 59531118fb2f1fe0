// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include <set>

#include "lib/engine/engine_state.h"

TEST(RequestNumber, IsNonzeroAndEncodesSlotIndexInLowBits)
{
    sl_random numbers = {{1, 0}, 0};
    for (int i = 0; i < 1000; i++) {
        for (uint32_t index : {0u, 5u, SL_PROBES_MAX - 1u}) {
            uint32_t number = sl_generate_request_number(&numbers, SL_PROBES_MAX, index);
            EXPECT_GE(number, SL_PROBES_MAX);
            EXPECT_EQ(number % SL_PROBES_MAX, index);
        }
    }
}

TEST(RequestNumber, ConsecutiveNumbersDifferByVaryingAmounts)
{
    sl_random numbers = {{1, 0}, 0};
    std::set<uint32_t> steps;
    uint32_t before = sl_generate_request_number(&numbers, 1024, 0);
    for (int i = 0; i < 1000; i++) {
        uint32_t number = sl_generate_request_number(&numbers, 1024, 0);
        steps.insert(number - before);
        before = number;
    }
    EXPECT_GT(steps.size(), 990u);
}

/* The reference output of SipHash-2-4 for this key and the message 00 01 .. 07. */
TEST(Random, IsSipHashOfItsCounter)
{
    sl_random random = {{0x0706050403020100, 0x0f0e0d0c0b0a0908}, 0x0706050403020100 - 1};
    EXPECT_EQ(sl_random_next(&random), 0x93f5f5799a932462u);
}

TEST(Random, CopiesDivergeAfterDifferentReseeds)
{
    sl_random one = {{1, 2}, 0}, copy = one;
    std::set<uint64_t> drawn;
    sl_random_reseed(&one, 1000);
    sl_random_reseed(&copy, 1001);
    for (int i = 0; i < 10; i++)
        drawn.insert({sl_random_next(&one), sl_random_next(&copy)});
    EXPECT_EQ(drawn.size(), 20u);
}
