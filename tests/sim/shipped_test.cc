// SPDX-License-Identifier: BSD-3-Clause
// The scenarios of bench/sim/scenarios, each with one seed. `scripts/test --long` plays all seeds.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <vector>

#include "tests/sim/test_paths.h"
#include "tests/sim/played.h"

namespace
{

std::string text_of(const std::string &name)
{
    std::ifstream in(SL_SCENARIOS "/" + name + ".scenario");
    return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

TEST(SimNewcomers, LearnOfACrashAsSoonAsOldMembers)
{
    EXPECT_TRUE(Played(text_of("newcomers"), 1).holds());
}

} // namespace
