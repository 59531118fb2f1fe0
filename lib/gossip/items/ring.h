/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The live members form a ring in the order of their ids, and each round with news also goes to the
 * next one. So every member is offered every item, whereas k random peers miss a share of e^-k
 * (RingCast: Voulgaris, van Steen 2007). One thread.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_gossip_peers;

struct sl_ring {
    uint32_t next_slot;  /* SL_SLOT_NONE: no member suits */
    uint64_t generation; /* the engine's, when next_slot was found */
    uint64_t until_ns;   /* next_slot is searched for again at this time */
    uint64_t ping_ns;    /* earliest time of the next PING to an unvalidated member */
};

/* Sends a PING to an unvalidated member, whose answer validates it. Defined in
 * gossip/engine/upcalls.c.
 */
extern void (*const sl_owned_validate)(struct sl_engine *e, uint32_t slot);

/* Makes the next member one of the at most `fanout` peers. */
void sl_ring_add_next(struct sl_engine *e, struct sl_ring *ring, uint32_t fanout,
                      struct sl_gossip_peers *peers);

__END_DECLS
