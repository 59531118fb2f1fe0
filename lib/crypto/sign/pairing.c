/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/sign/pairing.h"

#include <string.h>

#include "lib/base/bytes.h"
#include "lib/base/secret_memory.h"
#include "lib/store/view/key_log.h"
#include "lib/store/view/view.h"

/* Members looked at in one call while no lane waits: a thread that calls every millisecond covers
 * 10,000 members in 2.5 s. */
#define SLOTS 4

/* Binds the secret to both members' ids and keys, in an order on which they agree. */
static void bind(const struct sl_pairing *p, uint64_t id, const uint8_t *key,
                 const uint8_t shared[SL_SECRET_BYTES], uint8_t secret[SL_SECRET_BYTES])
{
    uint8_t info[2 * (8 + SL_PUBLIC_KEY_BYTES)], uniform[SL_SECRET_BYTES];
    const uint64_t self_id = p->pairs->self_id;
    const bool is_less = self_id < id;
    sl_be64_store(info, is_less ? self_id : id);
    sl_be64_store(info + 8, is_less ? id : self_id);
    memcpy(info + 16, is_less ? p->public_key : key, SL_PUBLIC_KEY_BYTES);
    memcpy(info + 16 + SL_PUBLIC_KEY_BYTES, is_less ? key : p->public_key, SL_PUBLIC_KEY_BYTES);
    sl_extract("starling 1 pair", shared, uniform);
    sl_derive(uniform, info, sizeof(info), secret, SL_SECRET_BYTES);
    explicit_bzero(uniform, sizeof(uniform));
}

static bool make(struct sl_pairing *p, uint32_t slot, bool is_wanted)
{
    const struct sl_cold *cold = sl_view_cold(p->view, slot);
    const uint8_t *key = cold == NULL ? NULL : sl_cold_key(cold);
    uint8_t shared[SL_SECRET_BYTES], secret[SL_SECRET_BYTES];
    if (key == NULL || cold->id == p->pairs->self_id ||
        !sl_pairs_lack(p->pairs, cold->id, sl_be64_load(key), is_wanted) ||
        !p->agree(p->own, key, shared))
        return false;
    bind(p, cold->id, key, shared, secret);
    sl_pairs_put(p->pairs, cold->id, sl_be64_load(key), secret);
    explicit_bzero(shared, sizeof(shared));
    explicit_bzero(secret, sizeof(secret));
    sl_secret_scrub();
    return true;
}

/* A lane cannot tell that a secret was derived from a member's previous key, so it never requests a
 * replacement. Until there is one, neither member can open the other's frames. */
static bool replace_stale_secret(struct sl_pairing *p)
{
    uint32_t slot;
    while ((slot = sl_view_next_key_change(p->view, &p->key_cursor)) != SL_SLOT_NONE) {
        const struct sl_cold *cold = sl_view_cold(p->view, slot);
        if (cold != NULL && sl_pairs_contain(p->pairs, cold->id) && make(p, slot, false))
            return true;
    }
    return false;
}

bool sl_pairing_work(struct sl_pairing *p, bool is_idle)
{
    uint64_t id;
    if (p->pairs == NULL)
        return false;
    if (replace_stale_secret(p))
        return true;
    while ((id = sl_pairs_next_wanted(p->pairs)) != 0) {
        const uint32_t slot = sl_view_find(p->view, id, NULL);
        if (slot != SL_SLOT_NONE && make(p, slot, true))
            return true;
    }
    for (uint32_t i = 0; is_idle && i < SLOTS; i++) {
        const uint32_t slot = p->next_slot;
        p->next_slot = (slot + 1) % sl_view_store(p->view)->config.max_items;
        if (make(p, slot, false))
            return true;
    }
    return false;
}
