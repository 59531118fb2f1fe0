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
#include "lib/crypto/seal/associations.h"
#include "lib/crypto/seal/envelope.h"
#include "lib/crypto/seal/key_ring.h"
#include "lib/crypto/seal/pair_keys.h"
#include "lib/crypto/seal/pairs.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

/* Most frames that are sealed or opened in one call. */
#define SL_SEAL_GROUP 32

/* A life lasts from the node's start, or from a sign that its counters went back (key_epoch.h), to
 * the next sign. */
struct sl_key_epoch {
    uint32_t count_from; /* counters begin at least here: the node's start, in seconds since 1970,
                            or later if others have seen a later life */
    uint32_t salt;       /* differs in each life; the lower half of sl_key_epoch_salt() */
} __attribute__((aligned(8)));

/* What all lanes of a node share. */
struct sl_seal_node {
    const struct sl_aead *aeads;    /* SL_SUITE_COUNT entries, by suite; fixed */
    const struct sl_key_ring *ring; /* RCU-published by the host; load with acquire */
    struct sl_key_epoch life; /* writers: the host before the start, then key_epoch.c, as a whole */
    uint32_t
        salt_high; /* the upper half of sl_key_epoch_salt(); key_epoch.c writes it before `life` */
    uint64_t
        wall_zero_us; /* key_epoch.c: the wall clock when the monotonic one was 0; 0: not known */
    struct sl_seal *lanes;     /* all; fixed once they run */
    struct sl_pairs *pairs;    /* NULL: members do not sign; fixed before the lanes are created */
    struct sl_hash_key secret; /* random, so that nobody can choose a life's salt; fixed */
    uint64_t returns;          /* from the far future; key_epoch.c writes it, relaxed */
    uint64_t return_due_s;     /* the next one waits until then; the same */
};

static inline struct sl_key_epoch sl_key_epoch_load(const struct sl_seal_node *node)
{
    struct sl_key_epoch life;
    __atomic_load(&node->life, &life, __ATOMIC_ACQUIRE);
    return life;
}

/* What the headers' boot salt is combined with in `life`, which was just loaded. Only 8 bytes can
 * be loaded at once, so the upper half may be that of the next life. That is harmless: it makes one
 * more life, in which the counters go on. */
static inline uint64_t sl_key_epoch_salt(const struct sl_seal_node *node, struct sl_key_epoch life)
{
    return (uint64_t)__atomic_load_n(&node->salt_high, __ATOMIC_RELAXED) << 32 | life.salt;
}

#define SL_OLD_QUOTAS       128 /* senders are hashed into this many quotas */
#define SL_OLD_QUOTA_FRAMES 4

/* The old counters of one sender that were opened during one period. */
struct sl_old_quota {
    uint32_t period, count;
    uint32_t counters[SL_OLD_QUOTA_FRAMES]; /* low 32 bits */
};

struct sl_seal {
    struct sl_seal_node *node;
    struct sl_seal *next; /* the node's next lane */
    uint64_t counter;     /* the last frame's counter; other lanes load it relaxed */
    uint8_t lane;

    /* This lane's own keys were prepared for this life, ring and key number. */
    uint64_t life_salt;
    uint64_t boot_salt; /* on the wire */
    uint64_t ring_number;
    uint32_t life_from, key_number;
    struct sl_aead_key *own;       /* prepared */
    struct sl_aead_key *trial_key; /* the key of a sender whose first frame is being opened */
    uint8_t *trial_raw;            /* the same key as it was derived */

    struct sl_associations heard;
    uint64_t heard_ring_number; /* the keys of all associations come from this ring */

    /* Only if the node has pairs. */
    struct sl_associations pair_heard; /* frames that members have sealed for this node alone */
    struct sl_pair_keys pair_keys;
    uint32_t pair_changes; /* the keys of both come from the secrets after this many changes */

    /* Frames with old counters that may still be opened. Anybody can replay such frames, and
     * opening one takes longer than refusing it. The lane refills it. */
    uint32_t old_lives_left;
    uint32_t old_period; /* the lane advances it, which renews all quotas */
    struct sl_old_quota *old_quotas;
};

/* A frame on its way through sl_seal_close() or sl_seal_open(). */
struct sl_sealed {
    uint8_t *frame;
    uint32_t length_bytes;
    /* Set by opening: why the frame was refused; SL_DROP_COUNT: it is open and readable. */
    enum sl_drop refused;
    const struct sl_header *header; /* for opening: the header as it was admitted */
    uint64_t to_id;                 /* for sealing: the one member that is to open it; 0: all */
    uint64_t newest; /* SL_DROP_OLD_KEY_EPOCH, SL_DROP_REPLAYED: the counter that this sender would
                        have to exceed; 0: the frame was not opened, and may be anybody's */
};

/* Takes memory from the arena, like sl_associations_create(). The ring must have a key by now, and
 * may not get a suite that `node` lacks. false: the arena is dry or too small. */
bool sl_seal_create(struct sl_seal *seal, struct sl_arena *arena, struct sl_seal_node *node,
                    uint32_t max_members, uint8_t lane);

/* Forgets the keys of pairs if a secret has been replaced. Only if the node has pairs. */
static inline void sl_seal_refresh_pairs(struct sl_seal *seal)
{
    const uint32_t changes = __atomic_load_n(&seal->node->pairs->changes, __ATOMIC_ACQUIRE);
    if (__builtin_expect(seal->pair_changes == changes, 1))
        return;
    seal->pair_changes = changes;
    sl_pair_keys_forget(&seal->pair_keys);
    sl_associations_forget_keys(&seal->pair_heard);
}

/* Seals frames whose header is complete except for lane and counter, in place, and gives them the
 * boot salt of the present life. A frame for one member is sealed for all if the pair's secret is
 * not there, and so is a PING with SL_PROBE_EITHER. Inside a read-side critical section.
 * frames[].header is not used. */
void sl_seal_close(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count);

/* Seals one frame. to_id: as in struct sl_sealed. */
void sl_seal_close_for(struct sl_seal *seal, uint8_t *frame, uint32_t length_bytes, uint64_t to_id);

/* Has this life of a member sent this lane frames under the pair's key? Then it can open such
 * frames. */
bool sl_seal_has_met(const struct sl_seal *seal, uint64_t member_id, uint64_t boot_salt);

/* Opens frames in place; after that their flags, key, and tag are still those of the sealed frame.
 * A refused one may be garbage. Inside a read-side critical section. */
void sl_seal_open(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count);

__END_DECLS
