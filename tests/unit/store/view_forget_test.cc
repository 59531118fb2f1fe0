/* SPDX-License-Identifier: BSD-3-Clause */
#include <cerrno>

#include "bench/prng.h"
#include "tests/unit/store/view_fixture.h"

namespace
{

using namespace view_test;

TEST(View, MemberCanBeReapedAndAddedRepeatedly)
{
    Host host;
    host.at_once = true;
    sl_view_config config = make_config(&host, 4, 95);
    View view(config);
    uint32_t slot;
    for (int i = 0; i < 1000; i++) {
        ASSERT_EQ(view.add(42, alive(5), &slot), 0);
        sl_view_erase(view.v, slot);
        EXPECT_EQ(sl_view_word(view.v, 42), 0u);
        EXPECT_EQ(sl_view_find(view.v, 42, nullptr), SL_SLOT_NONE);
        EXPECT_EQ(sl_view_cold_record(view.v, slot), nullptr);
        sl_view_reclaim(view.v, 1);
    }
    ASSERT_EQ(view.add(42, alive(4), &slot), 0);
    EXPECT_EQ(sl_view_word(view.v, 42), alive(4));
}

TEST(View, SlotAndColdRecordAreReusedOnlyAfterRcuGracePeriod)
{
    Host host;
    View view(make_config(&host, 2));
    uint32_t a, b, c;
    view.add(1ull << 60, alive(5), &a, "first");
    view.add(2ull << 60, alive(5), &b, "second");
    const sl_cold *held = sl_view_cold_record(view.v, a);
    sl_view_erase(view.v, a);
    EXPECT_EQ(view.add(3ull << 60, alive(5), &c), -ENOBUFS);
    EXPECT_EQ(host.retire_calls, 1u);
    EXPECT_EQ(view.add(3ull << 60, alive(5), &c), -ENOBUFS);
    EXPECT_EQ(std::string(held->text, held->name_bytes), "first");
    host.grace_period_ends();
    EXPECT_EQ(view.add(3ull << 60, alive(5), &c), 0);
    EXPECT_EQ(c, a);
    EXPECT_EQ(host.retire_calls, 1u);
}

TEST(View, OneRcuGracePeriodFreesEverythingRetiredBeforeIt)
{
    Host host;
    View view(make_config(&host, 1000));
    std::vector<uint32_t> slots(1000);
    for (uint32_t i = 0; i < 1000; i++)
        ASSERT_EQ(view.add((i + 1ull) << 54, alive(5), &slots[i]), 0);
    for (uint32_t i = 0; i < 900; i++) {
        sl_view_erase(view.v, slots[i]);
        if (i % 10 == 0)
            sl_view_reclaim(view.v, 0);
    }
    EXPECT_EQ(host.retire_calls, 1u);
    host.grace_period_ends();
    sl_view_reclaim(view.v, 0);
    EXPECT_EQ(host.retire_calls, 2u);
    host.grace_period_ends();
    for (uint32_t i = 0; i < 900; i++)
        ASSERT_EQ(view.add((i * 2 + 1ull) << 53, alive(5)), 0);
}

TEST(View, RetiredRecordsAreFreedInBatches)
{
    Host host;
    View view(make_config(&host, 1000));
    std::vector<uint32_t> slots(100);
    for (uint32_t i = 0; i < 100; i++)
        ASSERT_EQ(view.add((i + 1ull) << 57, alive(5), &slots[i]), 0);
    for (uint32_t slot : slots)
        sl_view_erase(view.v, slot);
    EXPECT_FALSE(sl_view_reclaim(view.v, 10));
    host.grace_period_ends();
    for (uint32_t given = 10; given <= 90; given += 10) {
        EXPECT_TRUE(sl_view_reclaim(view.v, 10));
        EXPECT_EQ(sl_view_get_store(view.v)->retired.returned_count, given);
    }
    for (uint32_t i = 0; i < 100; i++)
        ASSERT_EQ(view.add((i * 2 + 1ull) << 56, alive(5)), 0);
    EXPECT_FALSE(sl_view_reclaim(view.v, 10));
    EXPECT_EQ(sl_view_get_store(view.v)->retired.returned_count, 100u);
}

TEST(View, ExhaustedPoolReclaimsRetiredRecords)
{
    Host host;
    sl_view_config config = make_config(&host, 200);
    config.member_record_bytes = 32;
    View view(config);
    std::string zone(SL_ZONE_BYTES_MAX, 'z');
    uint32_t slot, replaced = 0;
    ASSERT_EQ(view.add(1, alive(5), &slot, "a"), 0);
    auto replace = [&] {
        zone[0] = static_cast<char>('a' + ++replaced % 26);
        Identity identity("a", zone);
        return sl_view_set_identity(view.v, slot, &identity.c);
    };
    while (replace() == 0)
        ;
    uint32_t refused_at = replaced;
    host.grace_period_ends();
    while (replace() == 0)
        ;
    /* all but the latest batch is reused, and no more records are returned than were needed */
    EXPECT_GE(replaced, 2 * refused_at - 3);
    EXPECT_LE(sl_view_get_store(view.v)->retired.returned_count, replaced - refused_at + 1);
}

TEST(View, SetIdentityReplacesTheRecordOnlyIfItDiffers)
{
    Host host;
    View view(make_config(&host, 16));
    uint32_t slot;
    view.add(7, alive(5), &slot, "alpha");
    const sl_cold *before = sl_view_cold_record(view.v, slot);
    Identity same("alpha");
    EXPECT_EQ(sl_view_set_identity(view.v, slot, &same.c), 0);
    EXPECT_EQ(sl_view_cold_record(view.v, slot), before);

    Identity other("alpha", "north");
    EXPECT_EQ(sl_view_set_identity(view.v, slot, &other.c), 0);
    sl_identity now = sl_cold_identity(sl_view_cold_record(view.v, slot));
    EXPECT_EQ(std::string(now.zone, now.zone_bytes), "north");
    EXPECT_EQ(sl_view_cold_record(view.v, slot)->id, 7u);
}

TEST(View, ExhaustedPoolKeepsOldRecord)
{
    Host host;
    sl_view_config config = make_config(&host, 200);
    config.member_record_bytes = 32;
    View view(config);
    const std::string long_zone(SL_ZONE_BYTES_MAX, 'z');
    uint32_t slot;
    ASSERT_EQ(view.add(1, alive(5), &slot, "a"), 0);
    std::string zone = long_zone;
    int result = 0;
    for (int i = 0; i < 1000 && result == 0; i++) {
        zone[0] = static_cast<char>('a' + i % 26);
        Identity identity("a", zone);
        result = sl_view_set_identity(view.v, slot, &identity.c);
    }
    EXPECT_EQ(result, -ENOBUFS);
    EXPECT_NE(sl_view_cold_record(view.v, slot), nullptr);
    EXPECT_EQ(sl_view_cold_record(view.v, slot)->zone_bytes, SL_ZONE_BYTES_MAX);

    Identity big("b", long_zone);
    uint32_t refused;
    EXPECT_EQ(sl_view_add(view.v, 2, alive(5), &big.c, &refused), -ENOBUFS);
    EXPECT_EQ(sl_view_summary(view.v)->member_count, 1u);
    host.grace_period_ends();
    EXPECT_EQ(sl_view_add(view.v, 2, alive(5), &big.c, &refused), 0);
}

TEST(View, GrowingRecordsDoNotFragmentPool)
{
    Host host;
    host.at_once = true;
    View view(make_config(&host, 2000));
    std::vector<uint32_t> slots(2000);
    for (uint32_t i = 0; i < 2000; i++)
        ASSERT_EQ(view.add((i + 1ull) << 53, alive(5), &slots[i], "m" + std::to_string(i)), 0);
    for (size_t length = 1; length <= SL_ZONE_BYTES_MAX; length++) {
        for (uint32_t i = 0; i < 2000; i++) {
            Identity identity("m" + std::to_string(i), std::string(length, 'x'));
            ASSERT_EQ(sl_view_set_identity(view.v, slots[i], &identity.c), 0) << length << " " << i;
            if (i % 50 == 0)
                sl_view_reclaim(view.v, 50);
        }
    }
    for (uint32_t i = 0; i < 2000; i++)
        ASSERT_EQ(view.name(slots[i]), "m" + std::to_string(i));
}
} // namespace
