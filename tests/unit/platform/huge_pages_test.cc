// SPDX-License-Identifier: BSD-3-Clause
#include "dataplane/platform/host_info.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <string>

namespace
{
constexpr uint32_t HALF_A_PAGE_MB = 1;

/* The kernel unmaps only whole huge pages, so a probe of a partial page could leak it. */
TEST(HugePages, AvailabilityProbeReleasesAllPages)
{
    if (!sl_huge_pages_are_free(HALF_A_PAGE_MB))
        GTEST_SKIP() << "needs a free huge page";
    std::ifstream file("/proc/self/maps");
    std::string maps((std::istreambuf_iterator<char>(file)), {});
    EXPECT_EQ(maps.find("hugepage"), std::string::npos) << maps;
}
} // namespace
