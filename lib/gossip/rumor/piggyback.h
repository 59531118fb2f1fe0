/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Hooks that let higher-level components add records, such as zone reports, ahead of the rumors in
 * gossip frames and PINGs. Engine thread only.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_piggyback {
    /* Writes its records into a frame that has none yet. Returns the frame's new length. */
    uint32_t (*write)(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes);
    /* Return true if the records are new enough to justify gossiping faster than the idle rate. */
    bool (*has_updates)(const struct sl_engine *e);
};

/* Terminated by an entry whose `write` is NULL. Defined in engine/upcalls.c. */
extern const struct sl_piggyback sl_piggybacks[];

__END_DECLS
