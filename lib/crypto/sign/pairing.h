/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Derivation of pair secrets (lib/crypto/seal/pairs.h) from this node's private key and the public
 * key in each member's signed ALIVE record. One derivation takes about 70 us, so it runs on the
 * signature verification thread. Workers' requests for the secrets of unknown members are ignored.
 */
#include <stdint.h>

#include "lib/crypto/seal/pairs.h"
#include "lib/crypto/sign/signature.h"

__BEGIN_DECLS

struct sl_view;

/*
 * Compute a Diffie-Hellman shared secret from the private key `own` and a peer's public key.
 * Returns false if the peer's key is invalid. The simulator replaces sl_ed25519_key_exchange() with
 * a cheap stub.
 */
typedef bool (*sl_agree_fn)(const void *own, const uint8_t key[SL_PUBLIC_KEY_BYTES],
                            uint8_t shared[SL_SECRET_BYTES]);

struct sl_pairing {
    struct sl_pairs *pairs; /* NULL unless both signing and encryption are enabled */
    const struct sl_view *view;
    sl_agree_fn agree;
    const void *own;           /* private key */
    const uint8_t *public_key; /* this node's public key */
    uint32_t next_slot;
    uint32_t key_cursor; /* read position in the log of public key changes (key_log.h) */
};

/*
 * Derive at most one secret: a stale one, one that a lane has requested or, if `is_idle`, one that
 * may be needed later. Returns whether it derived one. Call inside an RCU read-side critical
 * section.
 */
bool sl_pairing_derive_next(struct sl_pairing *pairing, bool is_idle);

__END_DECLS
