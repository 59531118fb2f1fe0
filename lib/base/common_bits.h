/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stdint.h>

/* Return the length in bits of the common prefix of two IP addresses. */
static inline uint32_t sl_common_prefix_len(const uint8_t a[16], const uint8_t b[16])
{
    uint32_t bits = 0;
    while (bits < 128 && ((a[bits / 8] ^ b[bits / 8]) & 0x80 >> bits % 8) == 0)
        bits++;
    return bits;
}
