// SPDX-License-Identifier: BSD-3-Clause
// Time units for the virtual clock, in nanoseconds.
#pragma once

#include <cstdint>

constexpr uint64_t kMs = 1000000ull;
constexpr uint64_t kS = 1000 * kMs;
