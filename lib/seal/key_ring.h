/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The keys that a cluster's members share. Every member accepts frames under each key of its ring
 * and seals its own under the one in use, so that keys can be changed without losing a frame:
 * install the new key everywhere, then use it everywhere, then retire the old one.
 *
 * A ring does not change once workers see it: the functions below change a copy, which the host
 * then publishes. Pure, any thread.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/aead/aead.h"
#include "lib/aead/derive.h"

__BEGIN_DECLS

#define SL_RING_KEYS_MAX  4
#define SL_KEY_NAME_BYTES 16

/* How a key came into the ring, and what a rotation (lib/rotation/rotation.h) has made of it. */
enum sl_key_standing {
    SL_KEY_BY_HAND,  /* a person or a file gave it; it is never sent to anybody */
    SL_KEY_ROTATED,  /* a rotation made it, so members send it to members that lack it */
    SL_KEY_RECALLED, /* received from members after a rotation; no other member was reached with it
                        yet */
    SL_KEY_REPLACED, /* a rotation has put another key into its place; still accepted */
    SL_KEY_FORMER,   /* no longer accepted; see former_count */
};

struct sl_group_key {
    uint8_t secret[SL_SECRET_BYTES]; /* random */
    uint64_t check[2]; /* derived from the secret, like the id; see sl_envelope_check() */
    uint16_t id;       /* in each frame; never 0. Different keys may have the same id */
    uint8_t name[SL_KEY_NAME_BYTES]; /* a hash; nobody can find two keys with the same name */
    uint8_t suite;                   /* enum sl_suite */
    uint8_t standing;                /* enum sl_key_standing */
};

struct sl_key_ring {
    uint64_t number; /* grows with each change, so that lanes notice it; never 0 */
    uint32_t count;  /* keys that are accepted; they stand first */
    uint32_t used;   /* index of the key in use */
    /* Keys that rotations have ended; they follow the accepted ones, the latest first. A member
     * that was away has only such a key, and is sent the key in use under it (recall.h). */
    uint32_t former_count;
    /* Copied from struct sl_rotation, so that a node which starts again goes on with a rotation. */
    uint64_t rotation_target, rotation_done;
    struct sl_group_key keys[SL_RING_KEYS_MAX];
};

struct sl_group_key sl_group_key_make(enum sl_suite suite, const uint8_t secret[SL_SECRET_BYTES]);

/* Finds a key by its id. NULL: no accepted key has it. */
static inline const struct sl_group_key *sl_key_ring_find(const struct sl_key_ring *ring,
                                                          uint16_t id)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (ring->keys[i].id == id)
            return &ring->keys[i];
    }
    return NULL;
}

/* Finds a former key by its id. NULL: no rotation has ended such a key, or it is forgotten. */
const struct sl_group_key *sl_key_ring_find_former(const struct sl_key_ring *ring, uint16_t id);

/* The first key is used at once. Former keys make room. 0; -EALREADY: it is there; -EEXIST: another
 * key has the same id (make a new one); -ENOSPC: SL_RING_KEYS_MAX are accepted. */
int sl_key_ring_install(struct sl_key_ring *ring, const struct sl_group_key *key);
/* 0; -EALREADY; -ENOENT. */
int sl_key_ring_use(struct sl_key_ring *ring, uint16_t id);
/* Forgets a key, also a former one. 0; -EBUSY: it is in use; -ENOENT. */
int sl_key_ring_retire(struct sl_key_ring *ring, uint16_t id);

/* A rotation uses these instead of sl_key_ring_use() and sl_key_ring_retire(), so that members that
 * are away can return: the key in use so far becomes a replaced one, and a replaced key becomes a
 * former one. */
int sl_key_ring_replace(struct sl_key_ring *ring, uint16_t id);
int sl_key_ring_end(struct sl_key_ring *ring, uint16_t id);
/* A recalled key has proven to be the key of the other members. */
int sl_key_ring_approve(struct sl_key_ring *ring, uint16_t id);

/* Forgets the former keys, and that others were replaced. A change by hand calls it, because an old
 * key may have been stolen. */
void sl_key_ring_forget(struct sl_key_ring *ring);

__END_DECLS
