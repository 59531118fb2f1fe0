/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reads the test vectors in lib/wire/WIRE.md. */
#include <cstdint>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "tests/unit/test_paths.h"

inline std::string read_wire_spec()
{
    std::ifstream file(SL_SOURCE_ROOT "/lib/wire/WIRE.md");
    std::stringstream text;
    text << file.rdbuf();
    return text.str();
}

inline std::vector<uint8_t> read_spec_vector(const std::string &name)
{
    std::string page = read_wire_spec();
    size_t from = page.find("```" + name + "\n");
    if (from == std::string::npos)
        return {};
    from += name.size() + 4;
    std::istringstream hex(page.substr(from, page.find("```", from) - from));
    std::vector<uint8_t> bytes;
    for (std::string byte; hex >> byte;)
        bytes.push_back(static_cast<uint8_t>(std::stoul(byte, nullptr, 16)));
    return bytes;
}
