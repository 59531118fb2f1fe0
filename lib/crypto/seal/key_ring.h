/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The keys that a cluster's members share. Every member accepts frames under each key of its ring
 * and seals its own under the first one, so that keys can be changed without losing a frame:
 * install the new key everywhere, then use it everywhere, then retire the old one.
 *
 * A ring does not change once workers see it: the functions below change a copy, which the host
 * then publishes. Pure, any thread.
 *
 * As text (WIRE.md, Keys), a ring has one line per key, with its suite and its secret in
 * hexadecimal. Lines that begin with # are not keys.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/key_note.h"
#include "lib/crypto/aead/aead.h"

__BEGIN_DECLS

struct sl_group_key {
    uint8_t secret[SL_SECRET_BYTES]; /* random */
    uint64_t check[2];               /* derived from the secret; see sl_envelope_check() */
    uint32_t fingerprint;            /* derived from the secret; names the key in key notes */
    uint16_t id;   /* in each frame; never 0. Different keys may have the same id */
    uint8_t suite; /* enum sl_suite */
};

struct sl_key_ring {
    uint64_t number;     /* grows with each change, so that lanes notice it; never 0 */
    uint64_t skipped_ns; /* when a change last removed the key that sealed; 0: none has */
    uint32_t count;
    struct sl_group_key keys[SL_RING_KEYS_MAX]; /* the first one seals; no two have the same id */
};

struct sl_group_key sl_group_key_make(enum sl_suite suite, const uint8_t secret[SL_SECRET_BYTES]);

/* Finds a key by its id. NULL: no key of the ring has it. */
static inline const struct sl_group_key *sl_key_ring_find(const struct sl_key_ring *ring,
                                                          uint16_t id)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (ring->keys[i].id == id)
            return &ring->keys[i];
    }
    return NULL;
}

/* Do both rings have the same keys, in the same order? */
bool sl_key_ring_equal(const struct sl_key_ring *a, const struct sl_key_ring *b);

/* Makes `next` the successor of the ring in force, before the host publishes it. now_ns: by the
 * engine's clock. */
void sl_key_ring_succeed(struct sl_key_ring *next, const struct sl_key_ring *ring, uint64_t now_ns);

/* The key note of a node with this ring. */
struct sl_key_note sl_key_ring_note(const struct sl_key_ring *ring);

/* Adds a key behind the others. 0; -EALREADY: it is there; -EEXIST: another key has the same id
 * (make a new one); -ENOSPC: the ring has SL_RING_KEYS_MAX keys. */
int sl_key_ring_install(struct sl_key_ring *ring, const struct sl_group_key *key);
/* Moves a key to the front. 0; -EALREADY; -ENOENT. */
int sl_key_ring_use(struct sl_key_ring *ring, uint16_t id);
/* Forgets a key. 0; -EBUSY: it is the first one; -ENOENT. */
int sl_key_ring_retire(struct sl_key_ring *ring, uint16_t id);

/* ---- keys as text ---- */

/* 0; -EBADMSG, and in `errbuf` which line is wrong and how, without the line's contents. The ring
 * must be zero. */
int sl_key_text_read(const char *text, size_t bytes, struct sl_key_ring *ring, char *errbuf,
                     size_t why_bytes);

__END_DECLS
