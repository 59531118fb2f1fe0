// SPDX-License-Identifier: BSD-3-Clause
#pragma once
#include <stdexcept>
#include <string>

// Fails the running test from any depth. Tests are compiled without exceptions, so libstdc++ throws
// for them. googletest still destroys the fixture, but not the test's local variables.
[[noreturn]] inline void give_up(const std::string &reason)
{
    std::__throw_runtime_error(reason.c_str());
}
