/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Unaligned big-endian loads and stores, and a fast copy for short strings. */
#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

static inline uint16_t sl_be16_load(const uint8_t *at)
{
    uint16_t v;
    memcpy(&v, at, sizeof(v));
    return be16toh(v);
}

static inline uint32_t sl_be32_load(const uint8_t *at)
{
    uint32_t v;
    memcpy(&v, at, sizeof(v));
    return be32toh(v);
}

static inline uint64_t sl_be64_load(const uint8_t *at)
{
    uint64_t v;
    memcpy(&v, at, sizeof(v));
    return be64toh(v);
}

static inline void sl_be16_store(uint8_t *at, uint16_t value)
{
    uint16_t v = htobe16(value);
    memcpy(at, &v, sizeof(v));
}

static inline void sl_be32_store(uint8_t *at, uint32_t value)
{
    uint32_t v = htobe32(value);
    memcpy(at, &v, sizeof(v));
}

static inline void sl_be64_store(uint8_t *at, uint64_t value)
{
    uint64_t v = htobe64(value);
    memcpy(at, &v, sizeof(v));
}

/*
 * memcpy() for short lengths. GCC compiles a memcpy() whose length is variable but known to be
 * below 256 into a byte-by-byte loop. _FORTIFY_SOURCE=3 would turn a memcpy() of each piece into a
 * library call, so this uses the builtin, and checks the size of the destination once.
 */
static inline __attribute__((always_inline)) void sl_copy_short(void *out, const void *from,
                                                                size_t bytes)
{
    uint8_t *to = (uint8_t *)out;
    const uint8_t *at = (const uint8_t *)from;
    if (bytes > __builtin_dynamic_object_size(out, 0))
        __builtin_trap();
    /* In each case, the last piece may overlap the others. */
    if (bytes >= 16) {
        for (size_t done = 0; done < bytes - 16; done += 16) {
            __builtin_memcpy(to + done, at + done, 16);
            __asm__(""); /* keeps the compiler from replacing the loop with a call */
        }
        __builtin_memcpy(to + bytes - 16, at + bytes - 16, 16);
    } else if (bytes >= 8) {
        __builtin_memcpy(to, at, 8);
        __builtin_memcpy(to + bytes - 8, at + bytes - 8, 8);
    } else if (bytes >= 4) {
        __builtin_memcpy(to, at, 4);
        __builtin_memcpy(to + bytes - 4, at + bytes - 4, 4);
    } else if (bytes > 0) {
        to[0] = at[0];
        to[bytes / 2] = at[bytes / 2];
        to[bytes - 1] = at[bytes - 1];
    }
}
