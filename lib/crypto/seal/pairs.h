/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Cache of pair secrets: 32 bytes per peer, derived from both members' signing keys (WIRE.md,
 * "Pair keys"). They do not change with the key epoch. One writer thread derives them
 * (lib/crypto/sign/pairing.h). Any lane may read them and request missing ones.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/crypto/aead/aead.h"

__BEGIN_DECLS

#define SL_PAIRS_WANTED 64

struct sl_pair {
    uint64_t id;        /* peer ID, or 0 if the entry is free */
    uint64_t key_start; /* prefix of the peer's public key, to detect a key change */
    uint64_t secret[SL_SECRET_BYTES / 8];
    uint32_t seq;    /* seqlock counter; odd during an update */
    bool is_rx_only; /* see sl_pairs_set_rx_only(); loaded relaxed */
} __attribute__((aligned(SL_CACHE_LINE)));

struct sl_pairs {
    uint64_t self_id;
    struct sl_pair *entries;
    uint32_t bucket_mask;
    uint32_t next_victim;
    uint32_t changes; /* number of times that a cached peer's secret changed; load with acquire */
    /*
     * Direct-mapped set of peer IDs that lanes have requested. A collision overwrites the earlier
     * request, which the lane repeats on its next miss.
     */
    uint64_t wanted[SL_PAIRS_WANTED];
};

/*
 * Size the cache for all members, up to a fixed limit. Returns false during a sizing dry run or if
 * the arena is too small.
 */
bool sl_pairs_create(struct sl_pairs *pairs, struct sl_arena *arena, uint64_t self_id,
                     uint32_t max_members);

/* Zeroize all secrets. Call before freeing their memory. */
void sl_pairs_wipe(struct sl_pairs *pairs);

/* Copy a peer's secret. On a miss, request it from the writer and return false. */
bool sl_pairs_read_or_request_secret(struct sl_pairs *pairs, uint64_t id,
                                     uint8_t secret[SL_SECRET_BYTES]);

/* Return true if frames for this peer must not use its cached secret. */
bool sl_pairs_is_rx_only(const struct sl_pairs *pairs, uint64_t id);

/* ---- Writer thread only ---- */

/* Dequeue a requested peer ID. Returns 0 if there is none. */
uint64_t sl_pairs_dequeue_request(struct sl_pairs *pairs);
/*
 * Return whether a secret is cached for the member, even one derived from an outdated public key.
 */
bool sl_pairs_has_secret(const struct sl_pairs *pairs, uint64_t id);
/*
 * Return whether to derive a secret from the peer's public key, whose first bytes are `key_start`.
 * If a secret is cached, this is true only if it came from another key. Otherwise it is true if
 * there is a free entry, or if a lane has requested the secret (`is_wanted`).
 */
bool sl_pairs_should_derive(const struct sl_pairs *pairs, uint64_t id, uint64_t key_start,
                            bool is_wanted);
void sl_pairs_put_secret(struct sl_pairs *pairs, uint64_t id, uint64_t key_start,
                         const uint8_t secret[SL_SECRET_BYTES]);
/*
 * Stop or resume sending under a cached secret. A member whose claim has lost its key may have
 * stopped signing. If a relay only stripped the key, the member still sends under the secret.
 */
void sl_pairs_set_rx_only(struct sl_pairs *pairs, uint64_t id, bool is_rx_only);

__END_DECLS
