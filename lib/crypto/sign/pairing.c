/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/sign/pairing.h"

#include <string.h>

#include "lib/base/bytes.h"
#include "lib/base/secret_memory.h"
#include "lib/store/view/key_log.h"
#include "lib/store/view/view.h"

/*
 * Member table slots that each idle call checks for a missing pair secret. At one call per
 * millisecond, scanning 10,000 slots takes at least 2.5 s.
 */
#define IDLE_SCAN_SLOTS 4

/* Bind the secret to both members' IDs and keys, ordered by ID so that both get the same result. */
static void bind_secret_to_members(const struct sl_pairing *pairing, uint64_t id,
                                   const uint8_t *key, const uint8_t shared[SL_SECRET_BYTES],
                                   uint8_t secret[SL_SECRET_BYTES])
{
    uint8_t info[2 * (8 + SL_PUBLIC_KEY_BYTES)], uniform[SL_SECRET_BYTES];
    const uint64_t self_id = pairing->pairs->self_id;
    const bool is_self_first = self_id < id;
    sl_be64_store(info, is_self_first ? self_id : id);
    sl_be64_store(info + 8, is_self_first ? id : self_id);
    memcpy(info + 16, is_self_first ? pairing->public_key : key, SL_PUBLIC_KEY_BYTES);
    memcpy(info + 16 + SL_PUBLIC_KEY_BYTES, is_self_first ? key : pairing->public_key,
           SL_PUBLIC_KEY_BYTES);
    sl_hkdf_extract("starling 1 pair", shared, uniform);
    sl_hkdf_expand(uniform, info, sizeof(info), secret, SL_SECRET_BYTES);
    explicit_bzero(uniform, sizeof(uniform));
}

static bool derive_pair_secret(struct sl_pairing *pairing, uint32_t slot, bool is_wanted)
{
    const struct sl_cold *cold = sl_view_cold_record(pairing->view, slot);
    if (cold == NULL)
        return false;
    const uint8_t *key = sl_cold_public_key(cold);
    uint8_t shared[SL_SECRET_BYTES], secret[SL_SECRET_BYTES];
    sl_pairs_set_rx_only(pairing->pairs, cold->id, key == NULL);
    if (key == NULL || cold->id == pairing->pairs->self_id ||
        !sl_pairs_should_derive(pairing->pairs, cold->id, sl_be64_load(key), is_wanted) ||
        !pairing->agree(pairing->own, key, shared))
        return false;
    bind_secret_to_members(pairing, cold->id, key, shared, secret);
    sl_pairs_put_secret(pairing->pairs, cold->id, sl_be64_load(key), secret);
    explicit_bzero(shared, sizeof(shared));
    explicit_bzero(secret, sizeof(secret));
    sl_secret_scrub();
    return true;
}

/*
 * Derive a new secret for one member whose public key has changed, and return whether there was
 * one. Lanes cannot detect a stale secret, so they never request this. Until the secret is
 * replaced, the two members cannot decrypt each other's frames under the pair key.
 */
static bool replace_stale_secret(struct sl_pairing *pairing)
{
    uint32_t slot;
    while ((slot = sl_view_next_key_change(pairing->view, &pairing->key_cursor)) != SL_SLOT_NONE) {
        const struct sl_cold *cold = sl_view_cold_record(pairing->view, slot);
        if (cold != NULL && sl_pairs_has_secret(pairing->pairs, cold->id) &&
            derive_pair_secret(pairing, slot, false))
            return true;
    }
    return false;
}

bool sl_pairing_derive_next(struct sl_pairing *pairing, bool is_idle)
{
    uint64_t id;
    if (pairing->pairs == NULL)
        return false;
    if (replace_stale_secret(pairing))
        return true;
    while ((id = sl_pairs_dequeue_request(pairing->pairs)) != 0) {
        const uint32_t slot = sl_view_find(pairing->view, id, NULL);
        if (slot != SL_SLOT_NONE && derive_pair_secret(pairing, slot, true))
            return true;
    }
    for (uint32_t i = 0; is_idle && i < IDLE_SCAN_SLOTS; i++) {
        const uint32_t slot = pairing->next_slot;
        pairing->next_slot = (slot + 1) % sl_view_get_store(pairing->view)->config.max_items;
        if (derive_pair_secret(pairing, slot, false))
            return true;
    }
    return false;
}
