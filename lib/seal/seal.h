/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sealed frames: every frame is encrypted and authenticated under a key that only its sender's life
 * uses, derived from a key of the group (WIRE.md, Sealed frames). One struct sl_seal belongs to one
 * lane and its thread: it seals what leaves by the lane, and opens what its worker receives.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/counters.h"
#include "lib/base/hash.h"
#include "lib/seal/associations.h"
#include "lib/seal/envelope.h"
#include "lib/seal/key_ring.h"
#include "lib/seal/pair_keys.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

/* Most frames that are sealed or opened in one call. */
#define SL_SEAL_GROUP 32

/* A life lasts from the node's start, or from a sign that its counters went back (life.h), to the
 * next sign. */
struct sl_life {
    uint32_t count_from; /* counters begin at least here: the node's start, in seconds since 1970,
                            or later if others have seen a later life */
    uint32_t salt;       /* differs in each life; the headers' boot salt is combined with it */
} __attribute__((aligned(8)));

/* What all lanes of a node share. */
struct sl_seal_node {
    const struct sl_aead *aeads;    /* SL_SUITE_COUNT entries, by suite; fixed */
    const struct sl_key_ring *ring; /* RCU-published by the host; load with acquire */
    struct sl_life life; /* writers: the host before the start, then life.c, relaxed, as a whole */
    uint64_t wall_zero_us;  /* life.c: the wall clock when the monotonic one was 0; 0: not known */
    struct sl_seal *lanes;  /* all; fixed once they run */
    struct sl_pairs *pairs; /* NULL: members do not sign; fixed before the lanes are created */
    struct sl_hash_key secret; /* random, so that nobody can choose a life's salt; fixed */
    uint64_t returns;          /* from the far future; life.c writes it, relaxed */
    uint64_t return_due_s;     /* the next one waits until then; the same */
};

static inline struct sl_life sl_life_load(const struct sl_seal_node *node)
{
    struct sl_life life;
    __atomic_load(&node->life, &life, __ATOMIC_RELAXED);
    return life;
}

struct sl_seal {
    struct sl_seal_node *node;
    struct sl_seal *next; /* the node's next lane */
    uint64_t counter;     /* the last frame's counter; other lanes load it relaxed */
    uint8_t lane;

    /* This lane's own key was prepared for this life, ring and key number. */
    uint32_t life_salt, life_from;
    uint32_t boot_salt; /* on the wire */
    uint64_t ring_number;
    uint32_t key_number;
    struct sl_aead_key *own;      /* prepared */
    struct sl_aead_key *unproven; /* the key of a sender whose first frame is being opened */

    struct sl_associations heard;
    /* Frames that other members have sealed for this node alone. Only if the node has pairs. */
    struct sl_associations pair_heard; /* an association's key_number is a slot in pair_keys */
    struct sl_pair_keys pair_keys;

    /* Frames with old counters that may still be opened. Anybody can replay such frames, and
     * opening one takes longer than refusing it. The lane refills it. */
    uint32_t old_lives_left;
};

/* A frame on its way through sl_seal_close() or sl_seal_open() (open.h). */
struct sl_sealed {
    uint8_t *frame;
    uint32_t length_bytes;
    /* Set by opening: why the frame was refused; SL_DROP_COUNT: it is open and readable. */
    enum sl_drop refused;
    const struct sl_header *header; /* for opening: the header as it was admitted */
    /* The key that only this node and one other member have; NULL: that of the group was used, or
     * is to be used. Opening sets it if the frame is not refused. */
    const struct sl_aead_key *pair;
    uint64_t pair_id; /* sealing: the other member of the pair */
    uint64_t newest;  /* SL_DROP_OLD_BOOT, SL_DROP_REPLAYED: the counter that this sender would have
                         to exceed; 0: the frame was not opened, and may be anybody's */
};

/* Takes memory from the arena, like sl_associations_create(). The ring must have a key by now, and
 * may not get a suite that `node` lacks. false: the arena is dry or too small. */
bool sl_seal_create(struct sl_seal *seal, struct sl_arena *arena, struct sl_seal_node *node,
                    uint32_t max_members, uint8_t lane);

/* The id of the group key under which frames leave. */
static inline uint16_t sl_seal_used_id(const struct sl_seal *seal)
{
    const struct sl_key_ring *ring = __atomic_load_n(&seal->node->ring, __ATOMIC_ACQUIRE);
    return ring->keys[0].id;
}

/* Forgets all prepared keys, before their memory is given back. Nothing is sealed afterwards. */
void sl_seal_wipe(struct sl_seal *seal);

/* Seals frames whose header is complete except for lane and counter, in place, and gives them the
 * boot salt of the present life. Inside a read-side critical section. frames[].header is not
 * used. */
void sl_seal_close(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count);
void sl_seal_close_one(struct sl_seal *seal, uint8_t *frame, uint32_t length_bytes);

/* The key that this node shares with a member alone, made with the group key in use. NULL: there is
 * none, or not yet. It is valid until the lane seals or opens another frame. */
const struct sl_aead_key *sl_seal_pair(struct sl_seal *seal, uint64_t member_id);

/* Has this life of a member sent this lane frames under the pair's key? Then it can open such
 * frames. */
bool sl_seal_has_met(const struct sl_seal *seal, uint64_t member_id, uint32_t boot_salt);

/* Seals one frame for a member, with the pair's key if there is one; else, and if member_id is 0,
 * for all. A PING with SL_PROBE_EITHER is sealed for all, too. */
void sl_seal_close_for(struct sl_seal *seal, uint8_t *frame, uint32_t length_bytes,
                       uint64_t member_id);

__END_DECLS
