// SPDX-License-Identifier: BSD-3-Clause
#include "lib/base/arena.h"

#include <gtest/gtest.h>
#include <sys/mman.h>

#include <memory>

#ifdef __SANITIZE_ADDRESS__
namespace
{
bool gets_red_zones(void *memory)
{
    sl_arena arena = {static_cast<uint8_t *>(memory), 4096, 0};
    sl_arena_alloc(&arena, 1, 10);
    return __asan_address_is_poisoned(static_cast<char *>(sl_arena_alloc(&arena, 1, 10)) + 10);
}

// ASan poisoning would persist after munmap(). The kernel places the large heap block directly
// below the mapping.
TEST(Arena, GetsAsanRedZonesInHeapMemoryButNotInMappedMemory)
{
    const size_t bytes = 1 << 24;
    void *mapped = mmap(nullptr, bytes, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    const auto block = std::make_unique<char[]>(bytes - 3000);
    EXPECT_TRUE(gets_red_zones(block.get()));
    EXPECT_FALSE(gets_red_zones(mapped));
    munmap(mapped, bytes);
}
} // namespace
#endif
