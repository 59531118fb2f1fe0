/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Live members form a ring ordered by ID, and each active gossip round includes this node's
 * successor. Every member is thus offered every item, whereas k random peers would miss a fraction
 * of e^-k (RingCast: Voulgaris and van Steen, 2007). Engine thread only.
 */
#include <stdint.h>

#include "lib/store/table/kind.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_gossip_peers;

struct sl_ring {
    uint32_t next_slot;  /* cached successor, or SL_SLOT_NONE */
    uint64_t generation; /* sl_engine.generation when next_slot was cached */
    uint64_t until_ns;   /* expiry time of the cache */
    uint64_t ping_ns;    /* earliest time of the next PING to an unvalidated member */
};

/* Send a PING to validate a member's address. Defined in engine/upcalls.c. */
extern void (*const sl_items_validate_peer)(struct sl_engine *e, uint32_t slot);

/*
 * Add the ring successor to `peers`, replacing the last one if there are already `fanout`. Do
 * nothing if `fanout` is below 2, `peers` is empty or contains the successor, or no successor is
 * eligible.
 */
void sl_ring_add_successor_to_peers(struct sl_engine *e, struct sl_ring *ring,
                                    enum sl_store_kind kind, uint32_t fanout,
                                    struct sl_gossip_peers *peers);

__END_DECLS
