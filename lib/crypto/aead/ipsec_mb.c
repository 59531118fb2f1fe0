/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AEAD backend for the direct API of intel-ipsec-mb. The manager serves only as a table of
 * CPU-specific functions, so no state is kept between operations.
 */
#include "lib/crypto/aead/libraries.h"

#include <intel-ipsec-mb.h>

static_assert(sizeof(struct gcm_key_data) <= SL_AEAD_PREPARED_BYTES_MAX,
              "SL_AEAD_PREPARED_BYTES_MAX is too small");

static IMB_MGR *get_manager(const struct sl_aead *aead)
{
    return aead->manager;
}

static bool init_backend(struct sl_aead *aead)
{
    if (imb_get_mb_mgr_size() > aead->manager_bytes)
        return false;
    IMB_MGR *manager = imb_set_pointers_mb_mgr(aead->manager, 0, 1);
    if (manager == NULL)
        return false;
    init_mb_mgr_auto(manager, NULL);
    /* Without AES-NI, the library uses lookup tables that leak the key through cache timing. */
    return imb_get_errno(manager) == 0 && (manager->features & IMB_FEATURE_AESNI) != 0;
}

/* ---- AES-GCM ---- */

/*
 * Number of packets ahead for which the key is prefetched. With many senders, the keys do not fit
 * in the CPU caches. A larger distance would exceed the loads that a core can have in flight.
 */
#define PREFETCH_OFFSET 4

/*
 * Prefetch the parts of an expanded key that a short message needs: the AES round keys at the start
 * and the lowest powers of the GHASH key at the end.
 */
static inline void prefetch_key(const struct sl_aead_op *op, uint32_t key_bytes)
{
    const uint8_t *key = (const uint8_t *)op->key;
    for (uint32_t at = 0; at < 4 * 64; at += 64) {
        __builtin_prefetch(key + at);
        __builtin_prefetch(key + key_bytes - 4 * 64 + at);
    }
}

static void aes_128_key_set(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw)
{
    IMB_AES128_GCM_PRE(get_manager(aead), raw, (struct gcm_key_data *)(void *)key);
}

static void aes_256_key_set(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw)
{
    IMB_AES256_GCM_PRE(get_manager(aead), raw, (struct gcm_key_data *)(void *)key);
}

static void gcm_seal(aes_gcm_enc_dec_t seal, const struct sl_aead_op *op)
{
    struct gcm_context_data context;
    seal((const struct gcm_key_data *)(const void *)op->key, &context, op->text, op->text,
         op->text_bytes, op->nonce, op->aad, op->aad_bytes, op->tag, SL_AEAD_TAG_BYTES);
}

static bool gcm_open(aes_gcm_enc_dec_t open, const struct sl_aead_op *op)
{
    struct gcm_context_data context;
    uint8_t tag[SL_AEAD_TAG_BYTES];
    open((const struct gcm_key_data *)(const void *)op->key, &context, op->text, op->text,
         op->text_bytes, op->nonce, op->aad, op->aad_bytes, tag, SL_AEAD_TAG_BYTES);
    return sl_aead_tags_equal(tag, op->tag);
}

static void aes_128_seal_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        gcm_seal(get_manager(aead)->gcm128_enc, &ops[i]);
}

static inline void gcm_open_burst(aes_gcm_enc_dec_t open, uint32_t key_bytes,
                                  struct sl_aead_op *ops, uint32_t count)
{
    for (uint32_t i = 0; i < PREFETCH_OFFSET && i < count; i++)
        prefetch_key(&ops[i], key_bytes);
    for (uint32_t i = 0; i < count; i++) {
        if (i + PREFETCH_OFFSET < count)
            prefetch_key(&ops[i + PREFETCH_OFFSET], key_bytes);
        ops[i].is_authentic = gcm_open(open, &ops[i]);
    }
}

static void aes_128_open_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    gcm_open_burst(get_manager(aead)->gcm128_dec, aead->prepared_bytes, ops, count);
}

static void aes_256_seal_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        gcm_seal(get_manager(aead)->gcm256_enc, &ops[i]);
}

static void aes_256_open_burst(const struct sl_aead *aead, struct sl_aead_op *ops, uint32_t count)
{
    gcm_open_burst(get_manager(aead)->gcm256_dec, aead->prepared_bytes, ops, count);
}

#define NAME "intel-ipsec-mb"

const struct sl_aead_backend sl_ipsec_mb_aes_128_gcm = {NAME,
                                                        sizeof(struct gcm_key_data),
                                                        true,
                                                        init_backend,
                                                        aes_128_key_set,
                                                        aes_128_seal_burst,
                                                        aes_128_open_burst};
const struct sl_aead_backend sl_ipsec_mb_aes_256_gcm = {NAME,
                                                        sizeof(struct gcm_key_data),
                                                        true,
                                                        init_backend,
                                                        aes_256_key_set,
                                                        aes_256_seal_burst,
                                                        aes_256_open_burst};
