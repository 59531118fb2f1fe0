/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Ed25519 wrappers around libsodium. They are thread-safe and do not allocate memory. */
#include "lib/crypto/sign/signature.h"

__BEGIN_DECLS

#define SL_PRIVATE_KEY_BYTES 32 /* the seed, from which libsodium derives the rest */

struct sl_private_key {
    uint8_t bytes[64]; /* libsodium's layout: seed, public key */
};

/* Initialize libsodium before any other call. Returns false on failure. */
bool sl_ed25519_init(void);
void sl_ed25519_key_from_seed(struct sl_private_key *out, const uint8_t seed[SL_PRIVATE_KEY_BYTES]);
static inline const uint8_t *sl_ed25519_public_key(const struct sl_private_key *key)
{
    return key->bytes + SL_PRIVATE_KEY_BYTES;
}
void sl_ed25519_sign(const struct sl_private_key *key, const uint8_t *message, size_t bytes,
                     uint8_t signature[SL_SIGNATURE_BYTES]);
/* Verify a signature. Implements sl_verify_fn. */
bool sl_ed25519_verify(const uint8_t key[SL_PUBLIC_KEY_BYTES], const uint8_t *message, size_t bytes,
                       const uint8_t signature[SL_SIGNATURE_BYTES]);
/*
 * X25519 key agreement on Ed25519 keys. Implements sl_agree_fn; `own` is a struct sl_private_key.
 */
bool sl_ed25519_key_exchange(const void *own, const uint8_t key[SL_PUBLIC_KEY_BYTES],
                             uint8_t shared[32]);

__END_DECLS
