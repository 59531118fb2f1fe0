// SPDX-License-Identifier: BSD-3-Clause
#include "lib/base/bytes.h"

#include <gtest/gtest.h>

#include <string>

namespace
{

TEST(Bytes, ShortCopyWritesExactLength)
{
    std::string from;
    for (char c = '!'; from.size() < 80; c++)
        from.push_back(c);
    for (size_t bytes = 0; bytes <= from.size(); bytes++) {
        std::string out(bytes + 1, ' ');
        sl_copy_short(out.data(), std::string(from, 0, bytes).data(), bytes);
        EXPECT_EQ(out, from.substr(0, bytes) + ' ');
    }
}

} // namespace
