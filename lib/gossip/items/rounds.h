/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Gossip rounds of owned items. They are apart from those of members, so that neither waits for the
 * other, and have a byte budget of their own. Each frame begins with a summary of the sender's
 * store, so that lasting differences are noticed. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_owned;

#define SL_RIDER_INTERVAL_NS 200000000ull

/* A record of a higher room that rides in frames of soft state, behind their summary. It has a byte
 * budget of its own. */
struct sl_owned_rider {
    /* Writes the record into a frame that is sent `copies` times. Returns the frame's new
     * length. */
    uint32_t (*write)(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                      uint32_t limit_bytes, uint32_t copies);
    /* Does it need a round every SL_RIDER_INTERVAL_NS even if there is no news? */
    bool (*is_due)(const struct sl_engine *e);
};

/* Defined in gossip/engine/upcalls.c. */
extern const struct sl_owned_rider sl_soft_rider;

void sl_rounds_fire(struct sl_engine *e, struct sl_owned *o);

__END_DECLS
