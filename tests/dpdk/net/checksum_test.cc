// SPDX-License-Identifier: BSD-3-Clause
// Compares the optimized Internet checksum with a reference implementation.
#include "ports/packet_io/net/checksum.h"

#include <gtest/gtest.h>

#include <random>
#include <vector>

namespace
{

using Bytes = std::vector<uint8_t>;

/* The sum of 16-bit words, as RFC 1071 defines it. */
uint16_t sum_of_sixteen_bits(const Bytes &bytes)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < bytes.size(); i++)
        sum += (uint64_t)bytes[i] << (i % 2 == 0 ? 8 : 0);
    while (sum > 0xffff)
        sum = (sum & 0xffff) + (sum >> 16);
    return rte_cpu_to_be_16((uint16_t)sum);
}

TEST(InternetChecksum, MatchesRfc1071AtEveryLength)
{
    std::mt19937 random(1);
    for (int pattern = 0; pattern < 4; pattern++) {
        for (size_t length = 0; length <= 1500; length++) {
            Bytes bytes(length);
            for (auto &byte : bytes) /* all ones carry out of every addition */
                byte = pattern == 0 ? 0xff : pattern == 1 ? random() % 2 * 0xff : random() & 0xff;
            uint16_t expected = sum_of_sixteen_bits(bytes);
            EXPECT_EQ(sl_cksum_fold(sl_cksum_raw(bytes.data(), (uint32_t)length)), expected)
                << length;
            EXPECT_EQ(sl_cksum_fold(sl_cksum_raw_after_write(bytes.data(), (uint32_t)length)),
                      expected)
                << length;
        }
    }
}

TEST(InternetChecksum, ValidityCheckAgreesWithFoldedChecksum)
{
    std::mt19937_64 random(1);
    EXPECT_TRUE(sl_cksum_is_valid(UINT64_MAX));
    for (int i = 0; i < 1000; i++) {
        uint64_t sum = 1 + random() % (UINT64_MAX / 0xffff), ones = sum * 0xffff;
        EXPECT_TRUE(sl_cksum_is_valid(ones)) << ones;
        EXPECT_EQ(sl_cksum_fold(ones), 0xffff) << ones;
        EXPECT_EQ(sl_cksum_is_valid(sum), sl_cksum_fold(sum) == 0xffff) << sum;
    }
}

} // namespace
