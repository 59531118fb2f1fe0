/* SPDX-License-Identifier: BSD-3-Clause */
/* Suites by nettle, which is on every machine. */
#include <nettle/aes.h>
#include <nettle/chacha-poly1305.h>
#include <nettle/gcm.h>

#include "lib/crypto/aead/libraries.h"

static bool init(struct sl_aead *aead)
{
    aead->manager = NULL;
    return true;
}

/* ---- AES-GCM ---- */

/* Both ciphers begin in the same place, so that one function serves both. */
struct gcm {
    struct gcm_key hash;
    union {
        struct aes128_ctx aes_128;
        struct aes256_ctx aes_256;
    } cipher;
};

static const struct gcm *gcm_of(const struct sl_aead_text *t)
{
    return (const struct gcm *)(const void *)t->key;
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

static void gcm_begin(struct gcm_ctx *context, const struct sl_aead_text *t)
{
    gcm_set_iv(context, &gcm_of(t)->hash, SL_AEAD_NONCE_BYTES, t->nonce);
    gcm_update(context, &gcm_of(t)->hash, t->head_bytes, t->head);
}

static void gcm_seal(nettle_cipher_func *cipher, const struct sl_aead_text *t)
{
    const struct gcm *gcm = gcm_of(t);
    struct gcm_ctx context;
    gcm_begin(&context, t);
    gcm_encrypt(&context, &gcm->hash, &gcm->cipher, cipher, t->text_bytes, t->text, t->text);
    gcm_digest(&context, &gcm->hash, &gcm->cipher, cipher, SL_AEAD_TAG_BYTES, t->tag);
}

static bool gcm_open(nettle_cipher_func *cipher, const struct sl_aead_text *t)
{
    const struct gcm *gcm = gcm_of(t);
    struct gcm_ctx context;
    uint8_t tag[SL_AEAD_TAG_BYTES];
    gcm_begin(&context, t);
    gcm_decrypt(&context, &gcm->hash, &gcm->cipher, cipher, t->text_bytes, t->text, t->text);
    gcm_digest(&context, &gcm->hash, &gcm->cipher, cipher, SL_AEAD_TAG_BYTES, tag);
    return sl_tags_are_equal(tag, t->tag);
}

static void aes_128_seal_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++)
        gcm_seal((nettle_cipher_func *)aes128_encrypt, &texts[i]);
}

static void aes_128_open_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++)
        texts[i].is_good = gcm_open((nettle_cipher_func *)aes128_encrypt, &texts[i]);
}

static void aes_256_seal_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++)
        gcm_seal((nettle_cipher_func *)aes256_encrypt, &texts[i]);
}

static void aes_256_open_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++)
        texts[i].is_good = gcm_open((nettle_cipher_func *)aes256_encrypt, &texts[i]);
}

/* ---- ChaCha20-Poly1305 ---- */

static void chacha_key_set(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw)
{
    (void)aead;
    chacha_poly1305_set_key((struct chacha_poly1305_ctx *)(void *)key, raw);
}

/* The context has the key and the text's state in one, so each text works on a copy. */
static struct chacha_poly1305_ctx chacha_begin(const struct sl_aead_text *t)
{
    struct chacha_poly1305_ctx context = *(const struct chacha_poly1305_ctx *)(const void *)t->key;
    chacha_poly1305_set_nonce(&context, t->nonce);
    chacha_poly1305_update(&context, t->head_bytes, t->head);
    return context;
}

static void chacha_seal_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_aead_text *t = &texts[i];
        struct chacha_poly1305_ctx context = chacha_begin(t);
        chacha_poly1305_encrypt(&context, t->text_bytes, t->text, t->text);
        chacha_poly1305_digest(&context, SL_AEAD_TAG_BYTES, t->tag);
    }
}

static void chacha_open_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    uint8_t tag[SL_AEAD_TAG_BYTES];
    (void)aead;
    for (uint32_t i = 0; i < count; i++) {
        struct sl_aead_text *t = &texts[i];
        struct chacha_poly1305_ctx context = chacha_begin(t);
        chacha_poly1305_decrypt(&context, t->text_bytes, t->text, t->text);
        chacha_poly1305_digest(&context, SL_AEAD_TAG_BYTES, tag);
        t->is_good = sl_tags_are_equal(tag, t->tag);
    }
}

#define NAME "nettle"

const struct sl_aead_library sl_nettle_aes_128_gcm = {
    NAME, sizeof(struct gcm), false, init, aes_128_key_set, aes_128_seal_n, aes_128_open_n};
const struct sl_aead_library sl_nettle_aes_256_gcm = {
    NAME, sizeof(struct gcm), false, init, aes_256_key_set, aes_256_seal_n, aes_256_open_n};
const struct sl_aead_library sl_nettle_chacha20_poly1305 = {
    NAME,         sizeof(struct chacha_poly1305_ctx), false, init, chacha_key_set, chacha_seal_n,
    chacha_open_n};
