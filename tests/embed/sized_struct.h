/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/* Returns a zeroed public struct with its size set. */
template <typename T> T Sized()
{
    T value = {};
    value.size_bytes = sizeof(value);
    return value;
}
