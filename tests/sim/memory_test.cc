// SPDX-License-Identifier: BSD-3-Clause
// Memory budgets per node. The largest scenarios multiply any growth by 10,000.
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "lib/base/arena.h"
#include "lib/host/profile.h"
#include "tests/sim/scenario_run.h"

namespace
{

constexpr size_t kKiB = 1024, kPageBytes = 4096;

size_t resident_bytes(uint8_t *start, size_t bytes)
{
    std::vector<unsigned char> pages(bytes / kPageBytes);
    EXPECT_EQ(mincore(start, bytes, pages.data()), 0);
    return kPageBytes * (size_t)std::count_if(pages.begin(), pages.end(),
                                              [](unsigned char page) { return page & 1; });
}

TEST(SimMemory, NodeSizedForLargestScenarioFitsMemoryBudget)
{
    if ((size_t)getpagesize() != kPageBytes || SL_ARENA_RED_ZONE_BYTES != 0)
        GTEST_SKIP() << "the budget assumes 4 KiB pages, and no red zones";
    // The settings of long/revoked_partition_10000, and enough keys to touch the whole hash table.
    ScenarioRun run("nodes 20\nprofile wan\nset max_members 10000\nset table_load_percent 85\n"
                    "set max_policy_records 64\nset max_rumors 512\nset max_suspicions 64\nset "
                    "max_kv_keys 16000\n"
                    "authority\nstart formed\nrun 20s\nat 1s set all record*30 30 times\n",
                    1);
    const sim_memory &memory = run.world.memory;
    EXPECT_LE(resident_bytes(memory.own, memory.count * memory.own_bytes) / memory.count,
              950 * kKiB);
    EXPECT_LE(memory.own_bytes + memory.array_bytes, 11400 * kKiB);
}

// With huge pages, the whole arena is resident. docs/embedding.md and docs/l3fwd.md document its
// size.
TEST(SimMemory, EngineWithDefaultLimitsStaysWithinItsBudget)
{
    sl_config config = {};
    sl_profile_load(&config, "lan");
    EXPECT_LE(sl_engine_arena_bytes(&config, nullptr), 68100 * kKiB);
}

} // namespace
