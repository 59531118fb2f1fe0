// SPDX-License-Identifier: BSD-3-Clause
// The per-key sample set, the estimates derived from it, and its wire record.
#include "lib/modules/aggregate/samples.h"

#include <gtest/gtest.h>

#include <cmath>
#include <memory>

#include "bench/prng.h"
#include "lib/modules/aggregate/estimate.h"
#include "lib/modules/aggregate/sample_record.h"

namespace
{

sl_sample sample(uint32_t slot, int64_t value, uint32_t sampled_ms, uint32_t zone = 0)
{
    sl_sample s = {};
    s.value = value;
    s.sampled_ms = sampled_ms;
    s.slot = slot;
    s.sender_slot = slot;
    s.zone = zone;
    s.has_value = true;
    return s;
}

class AggregateSamples : public ::testing::Test
{
  protected:
    std::unique_ptr<sl_samples> samples = std::make_unique<sl_samples>();

    AggregateSamples()
    {
        samples->zone_count = 1;
    }

    void put(const sl_sample &s)
    {
        sl_samples_put(samples.get(), &s);
    }

    void put_extreme(const sl_sample &s)
    {
        sl_samples_put_extreme(samples.get(), &s);
    }

    sl_aggregate estimate(uint32_t zone = SL_ZONE_ALL)
    {
        sl_aggregate a;
        EXPECT_TRUE(sl_estimate_aggregate(samples.get(), zone, &a));
        return a;
    }
};

TEST_F(AggregateSamples, KeepsNewestSamplePerMember)
{
    put(sample(7, 10, 2000));
    put(sample(7, 20, 3000));
    put(sample(7, 30, 1000));
    ASSERT_EQ(samples->count, 1u);
    EXPECT_EQ(samples->all[0].value, 20);
}

TEST_F(AggregateSamples, FullSetEvictsOldest)
{
    for (uint32_t i = 0; i < SL_SAMPLES_MAX; i++)
        put(sample(i, i, 1000 + i));
    put(sample(5000, 1, 500));
    EXPECT_EQ(samples->all[0].slot, 0u);
    put(sample(5000, 1, 9000));
    EXPECT_EQ(samples->count, (uint32_t)SL_SAMPLES_MAX);
    EXPECT_EQ(samples->all[0].slot, 5000u);
}

TEST_F(AggregateSamples, DirectSampleOverridesRelayedSample)
{
    sl_sample forgery = sample(7, 1000000, 3000);
    forgery.sender_slot = 8;
    put(sample(7, 10, 2000));
    put(forgery);
    EXPECT_EQ(samples->all[0].value, 10);
    forgery.sampled_ms = 9000; // the member itself has been silent since
    put(forgery);
    EXPECT_EQ(samples->all[0].value, 1000000);
    put(sample(7, 20, 9001));
    EXPECT_EQ(samples->all[0].value, 20);
}

TEST_F(AggregateSamples, RelayedSamplesPerSenderAreLimited)
{
    samples->zone_members[0] = 100;
    for (uint32_t i = 0; i < 100; i++) {
        sl_sample forgery = sample(i, 1000000, 1000 + i);
        forgery.sender_slot = 500;
        put(forgery);
    }
    EXPECT_EQ(samples->count, 6u);
    EXPECT_EQ(samples->all[0].slot, 96u) << "of these, the latest are kept";
    for (uint32_t i = 0; i < 100; i++) {
        sl_sample true_one = sample(i, 5, 2000);
        true_one.sender_slot = 501 + i % 50;
        put(true_one);
    }
    EXPECT_EQ(samples->count, 100u);
    EXPECT_EQ(estimate().percentiles[50], 5);
}

TEST_F(AggregateSamples, OneRelayCanOverwriteOnlyFewStoredSamples)
{
    samples->zone_members[0] = 100;
    for (uint32_t i = 0; i < 100; i++)
        put(sample(i, 5, 1000));
    unsigned forged = 0;
    for (uint32_t i = 0; i < 100; i++) {
        sl_sample forgery = sample(i, 1000000, 9000);
        forgery.sender_slot = 500;
        put(forgery);
        forged += samples->all[i].value == forgery.value;
    }
    EXPECT_EQ(forged, 6u);
}

TEST_F(AggregateSamples, OnlyDirectSamplesAreForwarded)
{
    sl_sample relayed = sample(7, 10, 2000), youngest[2];
    relayed.sender_slot = 8;
    put(relayed);
    put(sample(8, 20, 1000));
    ASSERT_EQ(sl_samples_get_newest(samples.get(), youngest, 2), 1u);
    EXPECT_EQ(youngest[0].slot, 8u);
}

TEST_F(AggregateSamples, NewestAreSortedAcrossClockWraparound)
{
    for (uint32_t i = 0; i < 100; i++)
        put(sample(i, i, (i * 37 % 100) - 50));
    sl_sample youngest[10];
    ASSERT_EQ(sl_samples_get_newest(samples.get(), youngest, 10), 10u);
    for (uint32_t i = 0; i < 10; i++)
        EXPECT_EQ(youngest[i].sampled_ms, 49 - i);
}

TEST_F(AggregateSamples, ExpiredMaximumIsReplacedByNextHighestSample)
{
    put_extreme(sample(1, 100, 1000));
    put_extreme(sample(2, 90, 3000));
    put_extreme(sample(3, 80, 3000));
    EXPECT_EQ(samples->maxima.all[0].value, 100);
    EXPECT_EQ(samples->minima.all[0].value, 80);
    sl_samples_expire(samples.get(), 5000);
    EXPECT_EQ(samples->maxima.all[0].value, 90);
}

TEST_F(AggregateSamples, MaximumIsReplacedWhenItsMemberReportsLowerValue)
{
    put_extreme(sample(1, 100, 1000));
    put_extreme(sample(2, 90, 1000));
    put_extreme(sample(1, 50, 2000));
    put_extreme(sample(1, 100, 1000)); // late
    EXPECT_EQ(samples->maxima.all[0].value, 90);
}

TEST_F(AggregateSamples, EstimatesAreExactIfAllMembersAreKnown)
{
    for (uint32_t i = 1; i <= 100; i++)
        put(sample(i, i, 1000));
    sl_sample none = sample(200, 0, 1000);
    none.has_value = false;
    put(none);
    samples->zone_members[0] = 101;
    samples->sketch.weight = 1; // a less accurate sketch from peers
    sl_aggregate a = estimate();
    EXPECT_EQ(a.count, 100);
    EXPECT_EQ(a.sum, 5050);
    EXPECT_EQ(a.mean, 50.5);
    EXPECT_EQ(a.count_error + a.sum_error + a.mean_error + a.rank_error, 0);
    for (int p = 1; p <= 100; p++)
        EXPECT_EQ(a.percentiles[p], p);
    EXPECT_EQ(a.percentiles[0], 1);
}

// Right after the maximum expires, the only known extreme may be a small value.
TEST_F(AggregateSamples, MinAndMaxEncloseAllSamples)
{
    for (uint32_t i = 1; i <= 100; i++)
        put(sample(i, i, 1000));
    samples->zone_members[0] = 1000;
    put_extreme(sample(1, 50, 1000));
    EXPECT_EQ(estimate().percentiles[0], 1);
    EXPECT_EQ(estimate().percentiles[100], 100);
    put_extreme(sample(200, 500, 1000));
    put_extreme(sample(201, -500, 1000));
    EXPECT_EQ(estimate().percentiles[0], -500);
    EXPECT_EQ(estimate().percentiles[100], 500);
}

TEST_F(AggregateSamples, ErrorBoundsMatchObservedError)
{
    sl_prng prng = {5};
    int outside = 0;
    samples->zone_members[0] = 10000;
    for (uint32_t run = 0; run < 400; run++) {
        samples->count = 0;
        for (uint32_t i = 0; i < 300; i++)
            put(sample(i, sl_prng_below(&prng, 1000), 1000));
        sl_aggregate a = estimate();
        outside += std::abs(a.mean - 499.5) > a.mean_error;
        EXPECT_NEAR(a.mean_error, 2.576 * 288.7 / std::sqrt(300), 5);
    }
    EXPECT_LT(outside, 12); // 4 are expected
}

TEST_F(AggregateSamples, OversampledZoneIsNotOverweighted)
{
    samples->zone_count = 2;
    samples->zone_members[0] = 1000;
    samples->zone_members[1] = 1000;
    for (uint32_t i = 0; i < 400; i++)
        put(sample(i, i < 300 ? 10 : 30, 1000, i >= 300));
    EXPECT_NEAR(estimate().mean, 20, 1e-6);
    EXPECT_NEAR(estimate(1).mean, 30, 1e-6);
    EXPECT_NEAR(estimate(1).sum, 30000, 1e-6);
}

// Writes a record as lib/modules/aggregate does.
struct Record {
    uint8_t bytes[300] = {};
    uint32_t length = SL_SAMPLES_HEAD_BYTES;
    sl_samples_head head = {};

    void add(const char *key)
    {
        head.key_bytes = (uint8_t)strlen(key);
        memcpy(bytes + length, key, head.key_bytes);
        length += head.key_bytes;
    }
    void add(const sl_wire_sketch &sketch)
    {
        head.sketch_bytes = (uint8_t)sl_sketch_write(bytes + length, free_bytes(), &sketch);
        length += head.sketch_bytes;
    }
    void add(const sl_wire_sample &s)
    {
        length += sl_sample_write(bytes + length, free_bytes(), &s);
    }
    uint32_t free_bytes() const
    {
        return (uint32_t)sizeof(bytes) - length;
    }
    bool open_cursor(sl_samples_cursor &cursor)
    {
        sl_samples_write_head(bytes, length, &head);
        EXPECT_EQ(sl_samples_bytes(bytes, bytes + length), length);
        EXPECT_EQ(sl_samples_bytes(bytes, bytes + length - 1), 0u);
        return sl_samples_cursor_init(&cursor, bytes, length);
    }
};

TEST(SampleRecord, RoundTrips)
{
    const int64_t values[] = {0, -1, 200, -70000, INT64_MIN, INT64_MAX};
    const sl_wire_sketch sketch = {{1, -1, 0, 1000, INT64_MAX, INT64_MIN, 5}};
    Record record;
    record.head.key_hash = 77;
    record.head.extreme_count = 2;
    record.head.left_s = 58;
    record.add("load");
    record.add(sketch);
    for (int64_t value : values)
        record.add(sl_wire_sample{0xabcdef12, 320, value, value != 0});

    sl_samples_cursor cursor;
    sl_wire_sample s;
    sl_wire_sketch read;
    ASSERT_TRUE(record.open_cursor(cursor));
    EXPECT_EQ(cursor.head.key_hash, 77u);
    EXPECT_EQ(cursor.head.extreme_count, 2u);
    EXPECT_EQ(cursor.head.left_s, 58u);
    EXPECT_EQ(std::string(cursor.head.key, cursor.head.key_bytes), "load");
    ASSERT_TRUE(sl_samples_read_sketch(&cursor, &read));
    EXPECT_EQ(memcmp(&read, &sketch, sizeof(read)), 0);
    for (int64_t value : values) {
        ASSERT_TRUE(sl_samples_next(&cursor, &s));
        EXPECT_EQ(s.member, 0xabcdef12);
        EXPECT_EQ(s.age_ms, 320u);
        EXPECT_EQ(s.value, value);
        EXPECT_EQ(s.has_value, value != 0);
    }
    EXPECT_FALSE(sl_samples_next(&cursor, &s));
}

TEST(SampleRecord, TruncatedSampleIsRejected)
{
    Record record;
    record.add(sl_wire_sample{1, 0, 1000, true});
    record.length--;
    sl_samples_cursor cursor;
    sl_wire_sample out;
    ASSERT_TRUE(record.open_cursor(cursor));
    EXPECT_FALSE(sl_samples_next(&cursor, &out));
}

TEST(SampleRecord, InvalidLengthsAreRejected)
{
    Record record;
    sl_samples_cursor cursor;
    record.add("load");
    record.head.key_bytes = 5;
    EXPECT_FALSE(record.open_cursor(cursor));
    record.head.key_bytes = 1;
    record.head.sketch_bytes = 3; // "oad" is not a valid sketch
    sl_wire_sketch out;
    ASSERT_TRUE(record.open_cursor(cursor));
    EXPECT_FALSE(sl_samples_read_sketch(&cursor, &out));
}

} // namespace
