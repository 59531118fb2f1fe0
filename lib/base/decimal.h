/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Integers that are stored as text in the values of keys. */
#include <stddef.h>
#include <stdint.h>

/* Parse an optional minus sign and decimal digits. Return false for other text, or on overflow. */
static inline bool sl_decimal_parse(const void *value, size_t bytes, int64_t *out)
{
    const char *text = (const char *)value;
    const bool is_negative = bytes > 1 && text[0] == '-';
    int64_t number = 0;
    for (size_t i = is_negative; i < bytes; i++) {
        const int digit = text[i] - '0';
        if (digit < 0 || digit > 9 || __builtin_mul_overflow(number, 10, &number) ||
            __builtin_add_overflow(number, is_negative ? -digit : digit, &number))
            return false;
    }
    *out = number;
    return bytes > 0;
}
