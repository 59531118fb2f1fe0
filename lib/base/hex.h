/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Hex encoding and decoding. Uses libsodium's constant-time routines, so it is safe for keys. */
#include <sodium/utils.h>
#include <stdint.h>

/* Return false unless `text` is exactly 2 * `bytes` hex digits, in either case. */
static inline bool sl_hex_decode(const char *text, size_t length, uint8_t *out, size_t bytes)
{
    return length == 2 * bytes && sodium_hex2bin(out, bytes, text, length, NULL, NULL, NULL) == 0;
}

/* Write 2 * `bytes` lowercase hex digits and a terminating NUL. Returns `out`. */
static inline char *sl_hex_encode(char *out, const uint8_t *from, size_t bytes)
{
    return sodium_bin2hex(out, 2 * bytes + 1, from, bytes);
}
