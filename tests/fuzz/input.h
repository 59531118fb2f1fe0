/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The bytes from which a fuzz target draws its choices. After their end, every choice is 0. */
#include <stddef.h>
#include <stdint.h>

static const uint8_t *input_at, *input_end;

static inline void set_input(const uint8_t *data, size_t size)
{
    input_at = data;
    input_end = data + size;
}

static inline bool has_input(void)
{
    return input_at < input_end;
}

/* Return the next bytes as a big-endian number. */
static inline uint64_t consume(size_t bytes)
{
    uint64_t value = 0;
    for (; bytes > 0 && has_input(); bytes--)
        value = value << 8 | *input_at++;
    return value;
}
