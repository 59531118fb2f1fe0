/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/sign/ed25519.h"

#include <sodium.h>

#include "lib/base/secret_memory.h"

static_assert(sizeof(struct sl_private_key) == crypto_sign_SECRETKEYBYTES &&
                  SL_PRIVATE_KEY_BYTES == crypto_sign_SEEDBYTES &&
                  SL_PUBLIC_KEY_BYTES == crypto_sign_PUBLICKEYBYTES &&
                  SL_SIGNATURE_BYTES == crypto_sign_BYTES,
              "key and signature sizes must match libsodium");

bool sl_ed25519_init(void)
{
    return sodium_init() >= 0;
}

void sl_ed25519_key_from_seed(struct sl_private_key *out, const uint8_t seed[SL_PRIVATE_KEY_BYTES])
{
    uint8_t public_key[SL_PUBLIC_KEY_BYTES];
    crypto_sign_seed_keypair(public_key, out->bytes, seed);
    sl_secret_scrub();
}

void sl_ed25519_sign(const struct sl_private_key *key, const uint8_t *message, size_t bytes,
                     uint8_t signature[SL_SIGNATURE_BYTES])
{
    crypto_sign_detached(signature, NULL, message, bytes, key->bytes);
    sl_secret_scrub();
}

bool sl_ed25519_key_exchange(const void *own, const uint8_t key[SL_PUBLIC_KEY_BYTES],
                             uint8_t shared[32])
{
    const struct sl_private_key *private_key = own;
    uint8_t scalar[crypto_scalarmult_SCALARBYTES], point[crypto_scalarmult_BYTES];
    bool ok = crypto_sign_ed25519_pk_to_curve25519(point, key) == 0 &&
              crypto_sign_ed25519_sk_to_curve25519(scalar, private_key->bytes) == 0 &&
              crypto_scalarmult(shared, scalar, point) == 0;
    sodium_memzero(scalar, sizeof(scalar));
    sl_secret_scrub();
    return ok;
}

bool sl_ed25519_verify(const uint8_t key[SL_PUBLIC_KEY_BYTES], const uint8_t *message, size_t bytes,
                       const uint8_t signature[SL_SIGNATURE_BYTES])
{
    return crypto_sign_verify_detached(signature, message, bytes, key) == 0;
}
