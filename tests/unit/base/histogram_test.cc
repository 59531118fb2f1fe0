// SPDX-License-Identifier: BSD-3-Clause
#include "lib/base/histogram.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <cmath>
#include <thread>
#include <vector>

#include "tests/unit/arena_memory.h"

namespace
{
const struct sl_histogram_config second = {1, 1000000000, 2};
const struct sl_histogram_config ten_seconds = {1, 10000000000, 2};

struct Histogram : ArenaMemory {
    explicit Histogram(const struct sl_histogram_config &config)
        : ArenaMemory(sl_histogram_bytes(&config)), h(sl_histogram_create(arena(), &config))
    {
    }
    struct sl_histogram *h;
};
} // namespace

TEST(Histogram, SlotsMatchHdrHistogram)
{
    Histogram a(second);
    EXPECT_EQ(a.h->slots, 3072u);
    const std::pair<uint64_t, uint32_t> vectors[] = {
        {0, 0},     {1, 1},     {255, 255}, {256, 256},
        {257, 256}, {511, 383}, {512, 384}, {1000000000, 3054}};
    for (const auto &[value, slot] : vectors)
        EXPECT_EQ(sl_histogram_slot(a.h, value), slot) << value;
}

TEST(Histogram, SizesAreAsDocumented)
{
    const struct sl_histogram_config three = {1, 10000000000, 3}, coarse = {1000, 10000000000, 3};
    EXPECT_EQ(sl_histogram_config_slots(&ten_seconds), 3584u);
    EXPECT_EQ(sl_histogram_config_slots(&three) * sizeof(uint64_t), 200u * 1024);
    EXPECT_EQ(sl_histogram_config_slots(&coarse) * sizeof(uint64_t), 128u * 1024);
    EXPECT_EQ(sl_histogram_bytes(&ten_seconds), 28u * 1024 + 64 + SL_ARENA_RED_ZONE_BYTES);
}

TEST(Histogram, SlotRangesAreContiguousAndWithinConfiguredPrecision)
{
    const struct sl_histogram_config configs[] = {
        second, {1, 2, 1}, {1000, 3600000000, 3}, {1, INT64_MAX, 1}, {1023, 1u << 30, 5}};
    for (const auto &config : configs) {
        Histogram a(config);
        uint64_t next = 0;
        for (uint32_t slot = 0; slot < a.h->slots; slot++) {
            uint64_t low = sl_histogram_slot_low(a.h, slot),
                     high = sl_histogram_slot_high(a.h, slot);
            ASSERT_EQ(low, next);
            ASSERT_EQ(sl_histogram_slot(a.h, low), slot);
            ASSERT_EQ(sl_histogram_slot(a.h, high), slot);
            ASSERT_TRUE(high - low < config.lowest ||
                        static_cast<double>(high - low) <=
                            static_cast<double>(low) * std::pow(10, -int(config.decimal_digits)));
            next = high + 1;
        }
        EXPECT_GT(next, config.highest);
    }
}

TEST(Histogram, ConfigurationsOutOfRangeAreRefused)
{
    const struct sl_histogram_config bad[] = {{0, 100, 2},
                                              {1, 1, 2},
                                              {51, 101, 2},
                                              {1, 100, 0},
                                              {1, 100, 6},
                                              {1, 1ull << 63, 2},
                                              {UINT64_MAX, UINT64_MAX, 2},
                                              {1ull << 55, INT64_MAX, 2},
                                              {1, 100, UINT32_MAX}};
    for (const auto &config : bad) {
        EXPECT_EQ(sl_histogram_config_check(&config), -EINVAL) << config.lowest;
        EXPECT_EQ(sl_histogram_bytes(&config), 0u);
        ArenaMemory memory(4096);
        EXPECT_EQ(sl_histogram_create(memory.arena(), &config), nullptr);
    }
    const struct sl_histogram_config edge = {1ull << 54, INT64_MAX, 2};
    EXPECT_EQ(sl_histogram_config_check(&edge), 0);
}

TEST(Histogram, CreateFailsIfArenaIsTooSmall)
{
    ArenaMemory memory(sl_histogram_bytes(&second) - 64);
    EXPECT_EQ(sl_histogram_create(memory.arena(), &second), nullptr);
}

TEST(Histogram, EmptyHistogramReportsZero)
{
    Histogram a({1000, 1000000, 2});
    EXPECT_EQ(sl_histogram_total(a.h), 0u);
    EXPECT_EQ(sl_histogram_max(a.h), 0u);
    for (double p : {0.0, 50.0, 100.0})
        EXPECT_EQ(sl_histogram_percentile(a.h, p), 0u);
}

// Expected statistics are HdrHistogram_c 0.11's and hdr-histogram-js 3.0.1's for the same input.
TEST(Histogram, StatisticsMatchHdrHistogram)
{
    Histogram a(second);
    for (uint64_t i = 1; i <= 1000; i++)
        sl_histogram_record(a.h, i * 1000);
    EXPECT_EQ(sl_histogram_total(a.h), 1000u);
    EXPECT_EQ(sl_histogram_max(a.h), 1003519u);
    EXPECT_EQ(sl_histogram_sum(a.h), 500499326u);
    const std::pair<double, uint64_t> percentiles[] = {
        {0, 1000},      {50, 501759},     {90, 901119},  {99, 991231},
        {99.9, 999423}, {99.99, 1003519}, {100, 1003519}};
    for (const auto &[p, value] : percentiles)
        EXPECT_EQ(sl_histogram_percentile(a.h, p), value) << p;
}

TEST(Histogram, PercentileUsesNearestRankAndClampsInvalidInput)
{
    Histogram a(second);
    for (uint64_t i = 1; i <= 100; i++)
        sl_histogram_record(a.h, i);
    for (uint64_t p = 1; p <= 100; p++)
        EXPECT_EQ(sl_histogram_percentile(a.h, static_cast<double>(p)), p);
    EXPECT_EQ(sl_histogram_percentile(a.h, 50.1), 51u);
    EXPECT_EQ(sl_histogram_percentile(a.h, 0.001), 1u);
    EXPECT_EQ(sl_histogram_percentile(a.h, -1), 1u);
    EXPECT_EQ(sl_histogram_percentile(a.h, 1e9), 100u);
    EXPECT_EQ(sl_histogram_percentile(a.h, NAN), 1u);
}

TEST(Histogram, PercentileHandlesHugeTotal)
{
    Histogram a(second);
    sl_histogram_add(&a.h->counts[7], INT64_MAX);
    EXPECT_EQ(sl_histogram_percentile(a.h, 100), 7u);
}

TEST(Histogram, ValuesAboveTheHighestAreClampedAndCounted)
{
    Histogram a(second), b(second);
    for (uint64_t value : {UINT64_C(1000000000), UINT64_C(1000000001), UINT64_MAX})
        sl_histogram_record(a.h, value);
    EXPECT_EQ(sl_histogram_total(a.h), 3u);
    EXPECT_EQ(sl_histogram_clamped(a.h), 2u);
    EXPECT_EQ(sl_histogram_count(a.h, 3054), 3u);
    sl_histogram_merge(b.h, a.h);
    EXPECT_EQ(sl_histogram_clamped(b.h), 2u);
}

TEST(Histogram, MergeAddsCountsAndResetClearsThem)
{
    Histogram a(second), b(second), both(second);
    for (uint64_t i = 0; i < 500; i++) {
        sl_histogram_record(i % 2 ? a.h : b.h, i * i * i);
        sl_histogram_record(both.h, i * i * i);
    }
    sl_histogram_merge(a.h, b.h);
    for (uint32_t slot = 0; slot < a.h->slots; slot++)
        ASSERT_EQ(sl_histogram_count(a.h, slot), sl_histogram_count(both.h, slot));
    sl_histogram_record(a.h, UINT64_MAX);
    sl_histogram_reset(a.h);
    EXPECT_EQ(sl_histogram_total(a.h), 0u);
    EXPECT_EQ(sl_histogram_clamped(a.h), 0u);
}

TEST(Histogram, MergingIntoFinerHistogramKeepsThePercentiles)
{
    Histogram fine(second), coarse({1000, 1000000000, 2});
    for (uint64_t i = 1; i <= 1000; i++)
        sl_histogram_record_n(coarse.h, i * i * 97, i % 3);
    sl_histogram_merge(fine.h, coarse.h);
    EXPECT_EQ(sl_histogram_total(fine.h), 1000u);
    for (double p : {1.0, 50.0, 99.0, 100.0})
        EXPECT_EQ(sl_histogram_percentile(fine.h, p), sl_histogram_percentile(coarse.h, p)) << p;
}

TEST(Histogram, MergeIsSafeWhileAnotherThreadRecords)
{
    const uint64_t values = 200000;
    Histogram live(second);
    std::atomic<bool> started{false};
    std::thread writer([&] {
        for (uint64_t i = 0; i < values; i++) {
            sl_histogram_record(live.h, i);
            started.store(true, std::memory_order_relaxed);
        }
    });
    while (!started.load(std::memory_order_relaxed))
        std::this_thread::yield();
    uint64_t before = 0;
    while (before < values) {
        Histogram copy(second);
        sl_histogram_merge(copy.h, live.h);
        uint64_t total = sl_histogram_total(copy.h);
        EXPECT_GE(total, before);
        EXPECT_LE(sl_histogram_percentile(copy.h, 50), sl_histogram_max(copy.h));
        before = total;
    }
    writer.join();
    EXPECT_EQ(before, values);
}

TEST(Histogram, BucketsCountValuesUpToBound)
{
    Histogram a(second);
    const uint64_t bounds[] = {9, 10, 255, 1000000000};
    uint64_t up_to[4];
    for (uint64_t value : {0, 10, 10, 200, 999999999})
        sl_histogram_record(a.h, value);
    sl_histogram_cumulative_counts(a.h, bounds, 4, up_to);
    EXPECT_EQ(std::vector<uint64_t>(up_to, up_to + 4), (std::vector<uint64_t>{1, 3, 4, 4}));
}

TEST(Histogram, SumUsesSlotMidpoints)
{
    Histogram a(second);
    EXPECT_EQ(sl_histogram_sum(a.h), 0u);
    for (uint64_t value : {3, 200, 5000, 70000000})
        sl_histogram_record(a.h, value);
    EXPECT_NEAR((double)sl_histogram_sum(a.h), 70005203, 70005203 / 1000.0);
}
