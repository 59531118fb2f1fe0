/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Frames that a liar on the link has seen in the running tick, as they are on the wire. */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define SIM_TAP_FRAMES 16
#define SIM_TAP_BYTES  1500

struct sim_tapped {
    uint32_t from, to; /* nodes */
    uint32_t length_bytes;
    uint8_t bytes[SIM_TAP_BYTES];
};

struct sim_tap {
    bool is_on;
    uint32_t count;
    struct sim_tapped frames[SIM_TAP_FRAMES];
};

/* The liar misses frames for which there is no room. */
static inline void sim_tap_put(struct sim_tap *tap, uint32_t from, uint32_t to,
                               const uint8_t *bytes, uint32_t length_bytes)
{
    if (!tap->is_on || tap->count == SIM_TAP_FRAMES || length_bytes > SIM_TAP_BYTES)
        return;
    struct sim_tapped *t = &tap->frames[tap->count++];
    t->from = from;
    t->to = to;
    t->length_bytes = length_bytes;
    memcpy(t->bytes, bytes, length_bytes);
}
