/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Ed25519 by libsodium, which allocates nothing. Any thread. */
#include "lib/crypto/sign/signature.h"

__BEGIN_DECLS

#define SL_PRIVATE_KEY_BYTES 32 /* the seed, from which libsodium derives the rest */

struct sl_private_key {
    uint8_t bytes[64]; /* libsodium's layout: seed, public key */
};

/* false: the library does not work here. Call it once, before the others. */
bool sl_ed25519_start(void);
void sl_ed25519_key(struct sl_private_key *out, const uint8_t seed[SL_PRIVATE_KEY_BYTES]);
static inline const uint8_t *sl_ed25519_public(const struct sl_private_key *key)
{
    return key->bytes + SL_PRIVATE_KEY_BYTES;
}
void sl_ed25519_sign(const struct sl_private_key *key, const uint8_t *message, size_t bytes,
                     uint8_t signature[SL_SIGNATURE_BYTES]);
/* An sl_verify_fn. */
bool sl_ed25519_verify(const uint8_t key[SL_PUBLIC_KEY_BYTES], const uint8_t *message, size_t bytes,
                       const uint8_t signature[SL_SIGNATURE_BYTES]);
/* An sl_agree_fn, by X25519 of the two keys. own: a struct sl_private_key. */
bool sl_ed25519_agree(const void *own, const uint8_t key[SL_PUBLIC_KEY_BYTES], uint8_t shared[32]);

__END_DECLS
