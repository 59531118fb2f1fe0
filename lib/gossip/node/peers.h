/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The live members except this node, for probing in turn and for random picks. Probing is SWIM's
 * shuffled round-robin (section 4.3 of the paper): each member once per pass, so detection time is
 * bounded. The shuffle is done one swap per step, so that all steps cost the same. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/ip_address.h"
#include "lib/base/random.h"

__BEGIN_DECLS

#define SL_PICK_MAX 16 /* peers picked in one go */

/* An array of numbers below max_members, of 16 bits each if that is enough. */
struct sl_peer_numbers {
    uint16_t *narrow; /* only one of the two is used */
    uint32_t *wide;
};

struct sl_peers {
    struct sl_peer_numbers slots; /* live slots: [0, cursor) were probed in this pass, the rest were
                                     not */
    struct sl_peer_numbers places; /* per slot: 1 + index into `slots`; 0 = not a live peer */
    uint32_t count;
    uint32_t cursor;
};

/* The slot of peer `at`, below count. */
static inline uint32_t sl_peers_at(const struct sl_peers *peers, uint32_t at)
{
    return peers->slots.narrow != NULL ? peers->slots.narrow[at] : peers->slots.wide[at];
}

/* Prefetches what adding or removing this slot will read. */
static inline void sl_peers_prefetch(const struct sl_peers *peers, uint32_t slot)
{
    if (peers->places.narrow != NULL)
        __builtin_prefetch(&peers->places.narrow[slot]);
    else
        __builtin_prefetch(&peers->places.wide[slot]);
}

void sl_peers_create(struct sl_peers *peers, struct sl_arena *arena, uint32_t max_members);
/* Set-up: takes the state of `from`, whose arrays were copied before. */
void sl_peers_adopt(struct sl_peers *peers, const struct sl_peers *from);
/* Adds a peer at a random place, perhaps among those already probed in this pass. No effect if it
 * is there already. */
void sl_peers_add(struct sl_peers *peers, uint32_t slot, struct sl_random *random);
void sl_peers_remove(struct sl_peers *peers, uint32_t slot); /* no effect if not there */

/* The next member to probe; SL_SLOT_NONE if there is none. */
uint32_t sl_peers_next(struct sl_peers *peers, struct sl_random *random);

/* Picks up to `count` (at most SL_PICK_MAX) distinct random peers other than `except` (may be
 * SL_SLOT_NONE). Returns how many. */
uint32_t sl_peers_pick(const struct sl_peers *peers, struct sl_random *random, uint32_t except,
                       uint32_t *out, uint32_t count);

/* Responders: the members that answered this node last, with their addresses. If most members are
 * dead or were invented, random picks reach no live one, but these probably answer. */
#define SL_RESPONDERS_MAX 16

struct sl_responder {
    uint64_t id;
    struct sl_endpoint endpoint;
};

struct sl_responders {
    struct sl_responder all[SL_RESPONDERS_MAX];
    uint32_t count;
    uint32_t next; /* index of the oldest, which the next new one replaces */
};

void sl_responders_note(struct sl_responders *a, uint64_t id, const struct sl_endpoint *endpoint);

/* A random one; NULL: there is none. */
const struct sl_responder *sl_responders_pick(const struct sl_responders *a,
                                              struct sl_random *random);

__END_DECLS
