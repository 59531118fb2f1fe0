/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Makes the secrets that this node shares with each other member (lib/crypto/seal/pairs.h), from
 * its own key and the one that the member's signed claim has brought here. A secret takes 70 us, so
 * the thread that checks signatures makes them. An id without a claim causes no work.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/crypto/seal/pairs.h"
#include "lib/crypto/sign/signature.h"

__BEGIN_DECLS

struct sl_view;

/* Computes the secret that only the owners of two keys share. own: this node's private key. false:
 * the other key is invalid. Simulators put a cheap stand-in in the place of sl_ed25519_agree(). */
typedef bool (*sl_agree_fn)(const void *own, const uint8_t key[SL_PUBLIC_KEY_BYTES],
                            uint8_t shared[SL_SECRET_BYTES]);

struct sl_pairing {
    struct sl_pairs *pairs; /* NULL: members do not sign, or their frames are not sealed */
    const struct sl_view *view;
    sl_agree_fn agree;
    const void *own;           /* private key */
    const uint8_t *public_key; /* this node's public key */
    uint32_t next_slot;
    uint32_t key_cursor; /* position in the view's key log */
};

/* Makes one secret that a lane waits for, or, if the thread is idle, one that may be needed later.
 * false: it has found none to make. Inside a read-side critical section of the view. */
bool sl_pairing_work(struct sl_pairing *pairing, bool is_idle);

__END_DECLS
