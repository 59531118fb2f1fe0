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
static inline uint32_t sim_byte_window_add(struct sim_byte_window *window, uint64_t now_ns,
                                           uint32_t bytes)
{
    uint64_t number = now_ns / SIM_SECOND_PART_NS;
    if (number - window->part_number >= SIM_SECOND_PARTS) {
        memset(window->parts, 0, sizeof(window->parts));
        window->part_number = number;
        window->sum = 0;
    }
    while (window->part_number != number) {
        uint32_t *part = &window->parts[++window->part_number % SIM_SECOND_PARTS];
        window->sum -= *part;
        *part = 0;
    }
    window->parts[number % SIM_SECOND_PARTS] += bytes;
    return window->sum += bytes;
}
