/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Precompiled header for all tests. Starling's own headers are left out, because they would hide
 * missing #include lines.
 */
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <fstream>
#include <functional>
#include <list>
#include <map>
#include <random>
#include <regex>
#include <set>
#include <thread>

/*
 * These functions are never called. They instantiate commonly used templates once, instead of in
 * every test file.
 */
namespace precompiled
{
template <class A, class B> void compare(A a, B b)
{
    EXPECT_EQ(a, b) << 0 << 0u << 0ul << std::string();
    EXPECT_NE(a, b);
    EXPECT_LT(a, b);
    EXPECT_LE(a, b);
    EXPECT_GT(a, b);
    EXPECT_GE(a, b);
}

template <class A, class... B> void compare_with(A a, B... b)
{
    (compare(a, b), ...);
}

template <class T> void fill(T value)
{
    std::vector<T> some = {value}, more(1), filled(1, value);
    some.push_back(value);
    some.push_back(T());
    some.insert(some.end(), more.begin(), more.end());
    some.erase(some.begin());
    some.resize(1);
    more = some;
    filled = std::move(more);
    compare(some, filled);
}

inline void use_templates(std::string text)
{
    compare_with(0, 0, 0L);
    compare_with(0L, 0, 0L);
    compare_with(0u, 0u, 0ul);
    compare_with(0ul, 0u, 0ul);
    compare_with(uint8_t(), 0, uint8_t());
    compare_with(uint16_t(), 0, uint16_t());
    compare_with(false, false);
    compare_with(text, text);
    EXPECT_EQ(text, "");
    std::apply([](auto... value) { (fill(value), ...); },
               std::tuple(0, 0u, 0ul, uint8_t(), text, std::vector<uint8_t>(), text.data()));
    std::set<std::string>{text}.insert(text + "" + text + std::to_string(0));
    std::map<std::string, std::string>()[text] = text;
    std::smatch match;
    std::regex_search(text, match, std::regex(text));
    std::regex_match(text, match, std::regex(""));
}
} // namespace precompiled
