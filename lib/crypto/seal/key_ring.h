/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The ring of shared cluster keys. A member decrypts with any key in its ring and encrypts with the
 * first, the primary key. Rotation is therefore lossless: install the new key everywhere, make it
 * primary everywhere, and then remove the old one.
 *
 * A published ring is immutable. Use these functions on a private copy, and then publish that.
 *
 * The text format (WIRE.md, "Keys") has one line per key, with the suite and the secret in hex.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/crypto/aead/aead.h"
#include "lib/host/key_info.h"

__BEGIN_DECLS

struct sl_cluster_key {
    uint8_t secret[SL_SECRET_BYTES]; /* random key material from the key file */
    /* Key for sl_envelope_compute_filter_tag(), derived from the secret. */
    uint64_t check[2];
    uint32_t fingerprint; /* derived from the secret; advertised during a rotation */
    uint16_t id;          /* sent in each frame; never 0, and not globally unique */
    uint8_t suite;        /* enum sl_suite */
};

struct sl_key_ring {
    uint64_t number;     /* nonzero version, which lets lanes detect a change */
    uint64_t skipped_ns; /* when a reload last dropped the primary key, or 0 if never */
    uint32_t count;
    struct sl_cluster_key keys[SL_RING_KEYS_MAX]; /* primary key first; IDs are distinct */
};

struct sl_cluster_key sl_cluster_key_from_secret(enum sl_suite suite,
                                                 const uint8_t secret[SL_SECRET_BYTES]);

/* Return the key with this ID, or NULL. */
static inline const struct sl_cluster_key *sl_key_ring_find(const struct sl_key_ring *ring,
                                                            uint16_t id)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (ring->keys[i].id == id)
            return &ring->keys[i];
    }
    return NULL;
}

/* Return whether both rings have the same keys in the same order. */
bool sl_key_ring_equal(const struct sl_key_ring *a, const struct sl_key_ring *b);

/*
 * Prepare `next` to replace `ring`: give it the next version and, if it drops the current primary
 * key, record `now_ns` (engine time) in skipped_ns.
 */
void sl_key_ring_prepare_successor(struct sl_key_ring *next, const struct sl_key_ring *ring,
                                   uint64_t now_ns);

/* Return the key fingerprints that the node advertises in its ALIVE record. */
struct sl_key_info sl_key_ring_fingerprints(const struct sl_key_ring *ring);

/*
 * Append a key. Returns 0, -EALREADY if it is already installed, -EEXIST if a different key has the
 * same ID, or -ENOSPC if the ring is full.
 */
int sl_key_ring_install(struct sl_key_ring *ring, const struct sl_cluster_key *key);
/* Make a key the primary key. Returns 0, -EALREADY, or -ENOENT. */
int sl_key_ring_set_primary(struct sl_key_ring *ring, uint16_t id);
/* Remove a key. Returns 0, -EBUSY for the primary key, or -ENOENT. */
int sl_key_ring_retire(struct sl_key_ring *ring, uint16_t id);

/* ---- Key file parsing ---- */

/*
 * Parse a key file into a zeroed ring. Returns 0, or -EBADMSG with a message in `errbuf`. The
 * message never contains key material.
 */
int sl_key_ring_parse(const char *text, size_t bytes, struct sl_key_ring *ring, char *errbuf,
                      size_t errbuf_size);

__END_DECLS
