/* SPDX-License-Identifier: BSD-3-Clause */
/* The deny list of members whose frames are dropped before parsing. */
#include <set>

#include "tests/unit/fastpath/fast_fixture.h"

namespace
{

using namespace fast_test;

constexpr uint32_t CAPACITY = 64;

struct DenyList : FastPath {
    std::vector<uint64_t> memory = std::vector<uint64_t>(1024);
    sl_denied denied{};

    void SetUp() override
    {
        FastPath::SetUp();
        sl_arena arena{(uint8_t *)(((uintptr_t)memory.data() + 63) & ~(uintptr_t)63),
                       memory.size() * 8 - 64, 0};
        ASSERT_TRUE(sl_denied_create(&denied, &arena, CAPACITY));
        fast.denied = &denied;
    }
};

TEST_F(DenyList, DropsFramesOfDeniedMembersOnly)
{
    EXPECT_EQ(run(ping(A)), SL_VERDICT_REPLY);
    ASSERT_TRUE(sl_denied_set(&denied, A, true));
    expect_drop(ping(A), SL_DROP_DENIED);
    EXPECT_EQ(counters.rx_frames[SL_CLASS_PROBE], 1u);
    from = v4(2);
    EXPECT_EQ(run(ping(B)), SL_VERDICT_REPLY);
    ASSERT_TRUE(sl_denied_set(&denied, A, false));
    EXPECT_EQ(run(ping(A)), SL_VERDICT_REPLY);
}

/* Add and remove colliding IDs in random order. */
TEST_F(DenyList, MatchesReferenceSet)
{
    std::set<uint64_t> expected;
    uint64_t random = 1;
    for (int i = 0; i < 20000; i++) {
        random = random * 6364136223846793005ull + 1442695040888963407ull;
        uint64_t id = 1 + (random >> 33) % 7 + ((random >> 40) % 16 << 32);
        bool is_denied = (random >> 50 & 1) != 0;
        ASSERT_EQ(sl_denied_set(&denied, id, is_denied),
                  !is_denied || expected.count(id) != 0 || expected.size() < CAPACITY);
        if (!is_denied)
            expected.erase(id);
        else if (expected.size() < CAPACITY)
            expected.insert(id);
        ASSERT_EQ(denied.count, expected.size());
        for (uint64_t high = 0; high < 16; high++)
            for (uint64_t low = 1; low <= 7; low++)
                ASSERT_EQ(sl_denied_contains_id(&denied, high << 32 | low),
                          expected.count(high << 32 | low) != 0);
    }
}

TEST_F(DenyList, ChurnLeaksNoSlots)
{
    for (uint64_t id = 1; id <= 100 * CAPACITY; id++) {
        ASSERT_TRUE(sl_denied_set(&denied, id * 0x9e3779b97f4a7c15ull, true));
        ASSERT_TRUE(sl_denied_set(&denied, id * 0x9e3779b97f4a7c15ull, false));
    }
    for (uint32_t slot = 0; slot <= denied.index_mask; slot++)
        EXPECT_EQ(denied.ids[slot], 0u);
}

TEST_F(DenyList, RejectsIdsBeyondCapacity)
{
    for (uint64_t id = 1; id <= CAPACITY; id++)
        ASSERT_TRUE(sl_denied_set(&denied, id, true));
    EXPECT_FALSE(sl_denied_set(&denied, CAPACITY + 1, true));
    EXPECT_FALSE(sl_denied_contains_id(&denied, CAPACITY + 1));
    EXPECT_TRUE(sl_denied_set(&denied, 1, true)) << "it is there already";
    ASSERT_TRUE(sl_denied_set(&denied, 1, false));
    EXPECT_TRUE(sl_denied_set(&denied, CAPACITY + 1, true));
}

} // namespace
