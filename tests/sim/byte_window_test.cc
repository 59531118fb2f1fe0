// SPDX-License-Identifier: BSD-3-Clause
#include "bench/sim/base/byte_window.h"

#include <gtest/gtest.h>

namespace
{

constexpr uint64_t kMs = 1000000;

TEST(SimByteWindow, ByteWindowSumsOnlyLastSecond)
{
    sim_byte_window window = {};
    EXPECT_EQ(sim_byte_window_add(&window, 5 * kMs, 100), 100u);
    EXPECT_EQ(sim_byte_window_add(&window, 995 * kMs, 20), 120u);
    EXPECT_EQ(sim_byte_window_add(&window, 1005 * kMs, 3), 23u);
    EXPECT_EQ(sim_byte_window_add(&window, 1994 * kMs, 0), 3u) << "989 ms later";
    EXPECT_EQ(sim_byte_window_add(&window, 2005 * kMs, 0), 0u);
}

TEST(SimByteWindow, ByteWindowResetsAfterLongIdlePeriod)
{
    sim_byte_window window = {};
    sim_byte_window_add(&window, 5 * kMs, 100);
    EXPECT_EQ(sim_byte_window_add(&window, 3600000 * kMs, 1), 1u);
    EXPECT_EQ(sim_byte_window_add(&window, 3600500 * kMs, 1), 2u);
}

} // namespace
