// SPDX-License-Identifier: BSD-3-Clause
// The record by which stores of key-value state are compared.
#include <gtest/gtest.h>

#include <vector>

#include "lib/wire/buckets.h"

namespace
{

using Bytes = std::vector<uint8_t>;

sl_bucket make(uint32_t depth, uint32_t number, uint8_t form, uint8_t count)
{
    return {depth, number, form, count, nullptr};
}

// The second number is too far from the first for one record, and so is another depth.
const std::vector<sl_bucket> all = {
    make(20, 7, SL_BUCKET_SUMS, 4),
    make(20, 8, SL_BUCKET_ITEMS, 3),
    make(20, 8 + 65536, SL_BUCKET_WANTED, 63),
    make(20, 9 + 2 * 65536 + 1, SL_BUCKET_ITEMS, 0),
    make(24, 5, SL_BUCKET_SUMS, 8),
    make(32, UINT32_MAX, SL_BUCKET_ITEMS, 1),
};
constexpr int kRecords = 4;

Bytes written(const std::vector<sl_bucket> &buckets, uint32_t capacity = 4096)
{
    Bytes out(capacity);
    sl_buckets_writer w = {};
    w.out = out.data();
    for (const sl_bucket &b : buckets) {
        if (sl_buckets_add(&w, capacity, &b) == nullptr)
            break;
    }
    out.resize(w.length_bytes);
    return out;
}

std::vector<sl_bucket> read(const Bytes &bytes, int *records = nullptr)
{
    sl_record_cursor cursor = {bytes.data(), bytes.data() + bytes.size()};
    std::vector<sl_bucket> found;
    sl_buckets buckets;
    sl_bucket bucket;
    while (sl_buckets_next_record(&cursor, &buckets)) {
        if (records != nullptr)
            ++*records;
        while (sl_buckets_next(&buckets, &bucket))
            found.push_back(bucket);
    }
    return found;
}

TEST(SyncBucketRecord, RoundTrips)
{
    int records = 0;
    std::vector<sl_bucket> got = read(written(all), &records);
    ASSERT_EQ(got.size(), all.size());
    for (size_t i = 0; i < all.size(); i++) {
        EXPECT_EQ(got[i].depth, all[i].depth) << i;
        EXPECT_EQ(got[i].number, all[i].number) << i;
        EXPECT_EQ(got[i].form, all[i].form) << i;
        EXPECT_EQ(got[i].count, all[i].count) << i;
    }
    EXPECT_EQ(records, kRecords);
}

TEST(SyncBucketRecord, BucketThatDoesNotFitIsOmitted)
{
    size_t whole = written(all).size();
    for (uint32_t capacity = 0; capacity < whole; capacity++)
        EXPECT_LT(read(written(all, capacity)).size(), all.size());
}

TEST(SyncBucketRecord, TruncatedRecordIsIgnored)
{
    for (const sl_bucket &b : all) {
        Bytes bytes = written({b});
        for (size_t missing = 1; missing <= bytes.size(); missing++)
            EXPECT_TRUE(read(Bytes(bytes.begin(), bytes.end() - (long)missing)).empty());
    }
}

TEST(SyncBucketRecord, InvalidBucketEndsItsRecord)
{
    struct {
        size_t at;
        uint8_t value;
    } bad[] = {
        {1, 1},       // flags
        {4, 33},      // depth
        {4, 2},       // no such bucket
        {14, 0},      // sums of one part
        {14, 9},      // too many parts
        {14, 3 << 6}, // an unknown form
        {12, 255},    // a number past the last
    };
    for (auto &b : bad) {
        Bytes bytes = written({make(8, 7, SL_BUCKET_SUMS, 4), make(8, 8, SL_BUCKET_ITEMS, 0)});
        bytes[b.at] = b.value;
        EXPECT_TRUE(read(bytes).empty()) << b.at << ": " << (int)b.value;
        Bytes good = written({all[0]});
        bytes.insert(bytes.end(), good.begin(), good.end());
        EXPECT_EQ(read(bytes).size(), 1u) << "what follows it is read";
    }
}

} // namespace
