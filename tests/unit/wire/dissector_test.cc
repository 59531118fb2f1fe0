// SPDX-License-Identifier: BSD-3-Clause
// Wireshark's dissector has lists of its own, because it is a script that people copy.
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <map>
#include <regex>
#include <string>

#include "lib/crypto/aead/aead.h"
#include "lib/wire/record.h"
#include "tests/unit/test_paths.h"

namespace
{
using Names = std::map<int, std::string>;

// The names in a table of scripts/packaging/wireshark/starling.lua, by number.
Names names_in(const std::string &table)
{
    std::ifstream file(SL_SOURCE_ROOT "/scripts/packaging/wireshark/starling.lua");
    std::string text{std::istreambuf_iterator<char>(file), {}};
    size_t from = text.find("local " + table + " = {\n");
    if (from == std::string::npos)
        return {};
    const std::string rows = text.substr(from, text.find("\n}\n", from) - from);
    static const std::regex row("\\[(\\d+)\\] = (?:\\{ )?\"([^\"]+)\"");
    Names names;
    for (std::sregex_iterator at(rows.begin(), rows.end(), row), none; at != none; ++at)
        names[std::stoi((*at)[1])] = (*at)[2];
    return names;
}

#define NAMED(number, name, ...) {number, #name},

TEST(Dissector, NamesEachTypeOfRecord)
{
    const Names types = {SL_MEMBER_RECORDS(NAMED) SL_FRAME_RECORDS(NAMED) SL_TRANSITIVE_TYPES(NAMED)
                             SL_STATE_RECORDS(NAMED)};
    EXPECT_EQ(names_in("RECORDS"), types);
}

TEST(Dissector, NamesEachTypeOfFrame)
{
    const Names types = {SL_FRAME_TYPES(NAMED)};
    EXPECT_EQ(names_in("FRAMES"), types);
}

TEST(Dissector, NamesEachSuite)
{
    Names suites;
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++)
        suites[suite] = sl_suite_name(static_cast<sl_suite>(suite));
    EXPECT_EQ(names_in("SUITES"), suites);
}
} // namespace
