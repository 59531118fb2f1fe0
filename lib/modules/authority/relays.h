/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Which members read the authority's store. In each zone these are the live members with the least
 * ids, which are hashes of their names: all members agree on them without any message (Thaler,
 * Ravishankar 1998). Others take turns, one at a time, while no relay reaches the store. The
 * engine's thread.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_RELAYS_PER_ZONE 3

struct sl_engine;
struct sl_input;

struct sl_relays {
    uint64_t next_id; /* where the search for members with lesser ids goes on */
    uint32_t found;   /* such members in this node's zone */
    bool is_elected;
    uint64_t patience_ns; /* a node that joins reads the store only after this time; 0: not drawn */
    uint64_t until_ns;    /* this node takes its turn until then */
    bool is_relay;        /* elected, or in its turn; any thread loads it relaxed */
    uint64_t unseen;      /* revision that a member holds and this node does not; 0: none */
    uint64_t unseen_since_ns;
};

/* Call it once a second. */
void sl_relays_look(struct sl_engine *e);
/* A frame's header says which revision its sender, a member, holds. If this node does not get that
 * revision, it compares its facts with the sender's. */
void sl_relays_heard(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
