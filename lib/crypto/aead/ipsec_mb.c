/* SPDX-License-Identifier: BSD-3-Clause */
/* Suites by intel-ipsec-mb, called directly: it keeps no state between texts, except for its
 * manager, a table of functions that suit the CPU. */
#include "lib/crypto/aead/libraries.h"

#include <intel-ipsec-mb.h>
#include <string.h>

#include "lib/base/assert.h"

_Static_assert(sizeof(struct gcm_key_data) <= SL_AEAD_PREPARED_BYTES_MAX,
               "a prepared key is as large as sl_aead_key says");

static IMB_MGR *manager_of(const struct sl_aead *aead)
{
    return aead->manager;
}

static bool init(struct sl_aead *aead)
{
    if (imb_get_mb_mgr_size() > aead->manager_bytes)
        return false;
    IMB_MGR *manager = imb_set_pointers_mb_mgr(aead->manager, 0, 1);
    if (manager == NULL)
        return false;
    init_mb_mgr_auto(manager, NULL);
    /* Without AES instructions it would emulate them, with tables that leak the key. */
    return imb_get_errno(manager) == 0 && (manager->features & IMB_FEATURE_AESNI) != 0;
}

/* ---- AES-GCM ---- */

/* Keys of many senders exceed the near caches, so a key is loaded while earlier texts are opened. A
 * core cannot wait for more loads at once. */
#define AHEAD 4

/* Loads the cache lines of a prepared key that a short text reads: the round keys at its start, and
 * the lowest powers of the hash key at its end. */
static inline void load_key(const struct sl_aead_text *t, uint32_t key_bytes)
{
    const uint8_t *key = (const uint8_t *)t->key;
    for (uint32_t at = 0; at < 4 * 64; at += 64) {
        __builtin_prefetch(key + at);
        __builtin_prefetch(key + key_bytes - 4 * 64 + at);
    }
}

static void aes_128_key_set(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw)
{
    IMB_AES128_GCM_PRE(manager_of(aead), raw, (struct gcm_key_data *)(void *)key);
}

static void aes_256_key_set(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw)
{
    IMB_AES256_GCM_PRE(manager_of(aead), raw, (struct gcm_key_data *)(void *)key);
}

static void gcm_seal(aes_gcm_enc_dec_t seal, const struct sl_aead_text *t)
{
    struct gcm_context_data context;
    seal((const struct gcm_key_data *)(const void *)t->key, &context, t->text, t->text,
         t->text_bytes, t->nonce, t->head, t->head_bytes, t->tag, SL_AEAD_TAG_BYTES);
}

static bool gcm_open(aes_gcm_enc_dec_t open, const struct sl_aead_text *t)
{
    struct gcm_context_data context;
    uint8_t tag[SL_AEAD_TAG_BYTES];
    open((const struct gcm_key_data *)(const void *)t->key, &context, t->text, t->text,
         t->text_bytes, t->nonce, t->head, t->head_bytes, tag, SL_AEAD_TAG_BYTES);
    return sl_tags_are_equal(tag, t->tag);
}

static void aes_128_seal_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        gcm_seal(manager_of(aead)->gcm128_enc, &texts[i]);
}

static inline void open_n(aes_gcm_enc_dec_t open, uint32_t key_bytes, struct sl_aead_text *texts,
                          uint32_t count)
{
    for (uint32_t i = 0; i < AHEAD && i < count; i++)
        load_key(&texts[i], key_bytes);
    for (uint32_t i = 0; i < count; i++) {
        if (i + AHEAD < count)
            load_key(&texts[i + AHEAD], key_bytes);
        texts[i].is_good = gcm_open(open, &texts[i]);
    }
}

static void aes_128_open_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    open_n(manager_of(aead)->gcm128_dec, aead->prepared_bytes, texts, count);
}

static void aes_256_seal_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        gcm_seal(manager_of(aead)->gcm256_enc, &texts[i]);
}

static void aes_256_open_n(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count)
{
    open_n(manager_of(aead)->gcm256_dec, aead->prepared_bytes, texts, count);
}

#define NAME "intel-ipsec-mb"

const struct sl_aead_library sl_ipsec_mb_aes_128_gcm = {
    NAME, sizeof(struct gcm_key_data), true, init, aes_128_key_set, aes_128_seal_n, aes_128_open_n};
const struct sl_aead_library sl_ipsec_mb_aes_256_gcm = {
    NAME, sizeof(struct gcm_key_data), true, init, aes_256_key_set, aes_256_seal_n, aes_256_open_n};
