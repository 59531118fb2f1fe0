/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Piggybacks are records of higher rooms, such as zone reports. They precede the rumors in every
 * frame that carries rumors. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_piggyback {
    /* Writes its records into a frame that has none yet. Returns the frame's new length. */
    uint32_t (*write)(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes);
    /* Are its records worth gossip rounds of their own? */
    bool (*is_news)(const struct sl_engine *e);
};

/* Defined in gossip/engine/upcalls.c. The last one's `write` is NULL. */
extern const struct sl_piggyback sl_piggybacks[];

__END_DECLS
