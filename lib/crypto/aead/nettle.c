/* SPDX-License-Identifier: BSD-3-Clause */
/* Portable AEAD backend based on nettle. */
#include <nettle/aes.h>
#include <nettle/chacha-poly1305.h>
#include <nettle/gcm.h>

#include "lib/crypto/aead/libraries.h"

static bool init_backend(struct sl_aead *aead)
{
    aead->manager = NULL;
    return true;
}

/* ---- AES-GCM ---- */

/* The union lets AES-128 and AES-256 share the GCM code. */
struct gcm {
    struct gcm_key hash;
    union {
        struct aes128_ctx aes_128;
        struct aes256_ctx aes_256;
    } cipher;
};

static const struct gcm *get_gcm_key(const struct sl_aead_op *op)
{
    return (const struct gcm *)(const void *)op->key;
}

static void aes_128_key_set(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw)
{
    struct gcm *gcm = (struct gcm *)(void *)key;
    (void)aead;
    aes128_set_encrypt_key(&gcm->cipher.aes_128, raw);
    gcm_set_key(&gcm->hash, &gcm->cipher, (nettle_cipher_func *)aes128_encrypt);
}

static void aes_256_key_set(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw)
{
    struct gcm *gcm = (struct gcm *)(void *)key;
    (void)aead;
    aes256_set_encrypt_key(&gcm->cipher.aes_256, raw);
    gcm_set_key(&gcm->hash, &gcm->cipher, (nettle_cipher_func *)aes256_encrypt);
}

static void gcm_init_context(struct gcm_ctx *context, const struct sl_aead_op *op)
{
    gcm_set_iv(context, &get_gcm_key(op)->hash, SL_AEAD_NONCE_BYTES, op->nonce);
    gcm_update(context, &get_gcm_key(op)->hash, op->aad_bytes, op->aad);
}

static void gcm_seal(nettle_cipher_func *cipher, const struct sl_aead_op *op)
{
    const struct gcm *gcm = get_gcm_key(op);
    struct gcm_ctx context;
    gcm_init_context(&context, op);
    gcm_encrypt(&context, &gcm->hash, &gcm->cipher, cipher, op->text_bytes, op->text, op->text);
    gcm_digest(&context, &gcm->hash, &gcm->cipher, cipher, SL_AEAD_TAG_BYTES, op->tag);
}

static bool gcm_open(nettle_cipher_func *cipher, const struct sl_aead_op *op)
{
    const struct gcm *gcm = get_gcm_key(op);
    struct gcm_ctx context;
    uint8_t tag[SL_AEAD_TAG_BYTES];
    gcm_init_context(&context, op);
    gcm_decrypt(&context, &gcm->hash, &gcm->cipher, cipher, op->text_bytes, op->text, op->text);
    gcm_digest(&context, &gcm->hash, &gcm->cipher, cipher, SL_AEAD_TAG_BYTES, tag);
    return sl_aead_tags_equal(tag, op->tag);
}

static void aes_128_seal_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++)
        gcm_seal((nettle_cipher_func *)aes128_encrypt, &ops[i]);
}

static void aes_128_open_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++)
        ops[i].is_authentic = gcm_open((nettle_cipher_func *)aes128_encrypt, &ops[i]);
}

static void aes_256_seal_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++)
        gcm_seal((nettle_cipher_func *)aes256_encrypt, &ops[i]);
}

static void aes_256_open_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++)
        ops[i].is_authentic = gcm_open((nettle_cipher_func *)aes256_encrypt, &ops[i]);
}

/* ---- ChaCha20-Poly1305 ---- */

static void chacha_key_set(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw)
{
    (void)aead;
    chacha_poly1305_set_key((struct chacha_poly1305_ctx *)(void *)key, raw);
}

/* nettle keeps the key and the per-message state in one context, so work on a copy. */
static struct chacha_poly1305_ctx chacha_init_context(const struct sl_aead_op *op)
{
    struct chacha_poly1305_ctx context = *(const struct chacha_poly1305_ctx *)(const void *)op->key;
    chacha_poly1305_set_nonce(&context, op->nonce);
    chacha_poly1305_update(&context, op->aad_bytes, op->aad);
    return context;
}

static void chacha_seal_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_aead_op *op = &ops[i];
        struct chacha_poly1305_ctx context = chacha_init_context(op);
        chacha_poly1305_encrypt(&context, op->text_bytes, op->text, op->text);
        chacha_poly1305_digest(&context, SL_AEAD_TAG_BYTES, op->tag);
    }
}

static void chacha_open_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    uint8_t tag[SL_AEAD_TAG_BYTES];
    (void)aead;
    for (uint32_t i = 0; i < count; i++) {
        struct sl_aead_op *op = &ops[i];
        struct chacha_poly1305_ctx context = chacha_init_context(op);
        chacha_poly1305_decrypt(&context, op->text_bytes, op->text, op->text);
        chacha_poly1305_digest(&context, SL_AEAD_TAG_BYTES, tag);
        op->is_authentic = sl_aead_tags_equal(tag, op->tag);
    }
}

#define NAME "nettle"

const struct sl_aead_backend sl_nettle_aes_128_gcm = {NAME,
                                                      sizeof(struct gcm),
                                                      false,
                                                      init_backend,
                                                      aes_128_key_set,
                                                      aes_128_seal_burst,
                                                      aes_128_open_burst};
const struct sl_aead_backend sl_nettle_aes_256_gcm = {NAME,
                                                      sizeof(struct gcm),
                                                      false,
                                                      init_backend,
                                                      aes_256_key_set,
                                                      aes_256_seal_burst,
                                                      aes_256_open_burst};
const struct sl_aead_backend sl_nettle_chacha20_poly1305 = {NAME,
                                                            sizeof(struct chacha_poly1305_ctx),
                                                            false,
                                                            init_backend,
                                                            chacha_key_set,
                                                            chacha_seal_burst,
                                                            chacha_open_burst};
