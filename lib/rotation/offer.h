/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A new key of the group, sealed under one that all members have. So any holder of the older key
 * can read the new one: a rotation by offers ends the use of a key, but does not lock out a thief.
 * Pure, any thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/seal/key_ring.h"

__BEGIN_DECLS

#define SL_OFFER_SALT_BYTES 16
#define SL_KEY_OFFER_BYTES  (3 + SL_OFFER_SALT_BYTES + SL_SECRET_BYTES + SL_AEAD_TAG_BYTES)

struct sl_key_offer {
    uint16_t under; /* id of the older key */
    uint8_t suite;  /* the new key's suite */
    uint8_t salt[SL_OFFER_SALT_BYTES];
    uint8_t secret[SL_SECRET_BYTES]; /* sealed */
    uint8_t tag[SL_AEAD_TAG_BYTES];
};

void sl_key_offer_write(const struct sl_key_offer *offer, uint8_t out[SL_KEY_OFFER_BYTES]);
void sl_key_offer_read(struct sl_key_offer *offer, const uint8_t bytes[SL_KEY_OFFER_BYTES]);

/* Offers `key` under `older`. aead: of the older key's suite. salt: random, never twice. */
struct sl_key_offer sl_key_offer_make(const struct sl_aead *aead, uint32_t cluster_id,
                                      const struct sl_group_key *older,
                                      const struct sl_group_key *key,
                                      const uint8_t salt[SL_OFFER_SALT_BYTES]);

/* false: it is not what a member of this cluster offered as the key `id`. */
bool sl_key_offer_open(const struct sl_key_offer *offer, const struct sl_aead *aead,
                       uint32_t cluster_id, const struct sl_group_key *older, uint16_t id,
                       struct sl_group_key *key);

__END_DECLS
