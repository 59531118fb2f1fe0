/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/aead/derive.h"

#include <nettle/hkdf.h>
#include <nettle/hmac.h>
#include <string.h>

void sl_extract(const char *salt, const uint8_t shared[SL_SECRET_BYTES],
                uint8_t secret[SL_SECRET_BYTES])
{
    struct hmac_sha256_ctx mac;
    hmac_sha256_set_key(&mac, strlen(salt), (const uint8_t *)salt);
    hkdf_extract(&mac, (nettle_hash_update_func *)hmac_sha256_update,
                 (nettle_hash_digest_func *)hmac_sha256_digest, SHA256_DIGEST_SIZE, SL_SECRET_BYTES,
                 shared, secret);
    explicit_bzero(&mac, sizeof(mac));
}

void sl_derive(const uint8_t secret[SL_SECRET_BYTES], const void *info, uint32_t info_bytes,
               uint8_t *out, uint32_t out_bytes)
{
    struct hmac_sha256_ctx mac;
    hmac_sha256_set_key(&mac, SL_SECRET_BYTES, secret);
    hkdf_expand(&mac, (nettle_hash_update_func *)hmac_sha256_update,
                (nettle_hash_digest_func *)hmac_sha256_digest, SHA256_DIGEST_SIZE, info_bytes, info,
                out_bytes, out);
    explicit_bzero(&mac, sizeof(mac));
}
