/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * List of live members, except this node and revoked ones, for probing and random selection.
 *
 * Probe targets follow SWIM's randomized round-robin order (section 4.3), which bounds detection
 * time. The list is shuffled incrementally, with one swap per probe. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/ip_address.h"
#include "lib/base/random.h"

__BEGIN_DECLS

#define SL_PICK_MAX 16 /* maximum count for sl_peers_pick() */

/* Array of values up to max_members, with 16-bit elements if they fit. */
struct sl_peer_array {
    uint16_t *narrow; /* NULL if `wide` is used instead */
    uint32_t *wide;
};

struct sl_peers {
    struct sl_peer_array slots;     /* entries before `cursor` were probed in this cycle */
    struct sl_peer_array positions; /* per slot: index into `slots` plus 1, or 0 if absent */
    uint32_t count;
    uint32_t cursor;
};

/* Return the slot at index `at`, which must be less than `count`. */
static inline uint32_t sl_peers_get_slot(const struct sl_peers *peers, uint32_t at)
{
    return peers->slots.narrow != NULL ? peers->slots.narrow[at] : peers->slots.wide[at];
}

/* Prefetches what adding or removing this slot will read. */
static inline void sl_peers_prefetch(const struct sl_peers *peers, uint32_t slot)
{
    if (peers->positions.narrow != NULL)
        __builtin_prefetch(&peers->positions.narrow[slot]);
    else
        __builtin_prefetch(&peers->positions.wide[slot]);
}

void sl_peers_create(struct sl_peers *peers, struct sl_arena *arena, uint32_t max_members);
/* Finish cloning `from`. The caller must already have copied the arrays. */
void sl_peers_finish_clone(struct sl_peers *peers, const struct sl_peers *from);
/* Add a peer unless it is present. It may randomly count as already probed in this cycle. */
void sl_peers_add(struct sl_peers *peers, uint32_t slot, struct sl_random *random);
void sl_peers_remove(struct sl_peers *peers, uint32_t slot); /* no-op if absent */

/* Return the next member to probe, or SL_SLOT_NONE if there are no peers. */
uint32_t sl_peers_next(struct sl_peers *peers, struct sl_random *random);

/* Picks up to `count` (at most SL_PICK_MAX) distinct random peers other than `except` (may be
 * SL_SLOT_NONE). Returns how many. */
uint32_t sl_peers_pick(const struct sl_peers *peers, struct sl_random *random, uint32_t except,
                       uint32_t *out, uint32_t count);

/*
 * Number of recent responders to remember. They are useful when most members are dead or fake, so
 * that a random peer is unlikely to reply.
 */
#define SL_RESPONDERS_MAX 16

struct sl_responder {
    uint64_t id;
    struct sl_endpoint endpoint;
};

struct sl_responders {
    struct sl_responder all[SL_RESPONDERS_MAX];
    uint32_t count;
    uint32_t next; /* next entry to overwrite */
};

void sl_responders_add(struct sl_responders *responders, uint64_t id,
                       const struct sl_endpoint *endpoint);

/* Return a random responder, or NULL if there is none. */
const struct sl_responder *sl_responders_pick(const struct sl_responders *responders,
                                              struct sl_random *random);

__END_DECLS
