/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Bytes as hexadecimal text, by libsodium, whose time does not depend on a secret's digits. */
#include <sodium/utils.h>
#include <stdbool.h>
#include <stdint.h>

/* false: `text` is not exactly 2 * `bytes` digits, of either case. */
static inline bool sl_hex_read(const char *text, size_t length, uint8_t *out, size_t bytes)
{
    return length == 2 * bytes && sodium_hex2bin(out, bytes, text, length, NULL, NULL, NULL) == 0;
}

/* Writes 2 * `bytes` digits in lower case, and a NUL. Returns `out`. */
static inline char *sl_hex_write(char *out, const uint8_t *from, size_t bytes)
{
    return sodium_bin2hex(out, 2 * bytes + 1, from, bytes);
}
