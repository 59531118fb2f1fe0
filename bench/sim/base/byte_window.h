/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sliding-window byte counter. The window spans 0.99 to 1 s, so it never overstates the traffic of
 * one second.
 */
#include <stdint.h>
#include <string.h>

#define SIM_SECOND_PARTS   100
#define SIM_SECOND_PART_NS 10000000u

struct sim_byte_window {
    uint32_t parts[SIM_SECOND_PARTS]; /* ring of buckets, including the current one */
    uint32_t sum;
    uint64_t part_number; /* time / SIM_SECOND_PART_NS of the current bucket */
};

/* Add bytes to the current bucket and return the total for the window. */
static inline uint32_t sim_byte_window_add(struct sim_byte_window *s, uint64_t now_ns,
                                           uint32_t bytes)
{
    uint64_t number = now_ns / SIM_SECOND_PART_NS;
    if (number - s->part_number >= SIM_SECOND_PARTS) {
        memset(s->parts, 0, sizeof(s->parts));
        s->part_number = number;
        s->sum = 0;
    }
    while (s->part_number != number) {
        uint32_t *part = &s->parts[++s->part_number % SIM_SECOND_PARTS];
        s->sum -= *part;
        *part = 0;
    }
    s->parts[number % SIM_SECOND_PARTS] += bytes;
    return s->sum += bytes;
}
