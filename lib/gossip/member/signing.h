/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Signs this node's ALIVE and LEFT records and its accusations, and pins other members' keys.
 * Engine thread only.
 */
#include <stdint.h>

#include "lib/host/word.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_record;

struct sl_signing {
    uint64_t word; /* state word covered by the current signature */
    uint8_t tail[SL_TAIL_BYTES_MAX];
    uint8_t tail_bytes;
    uint64_t notified_ns;  /* when a key mismatch was last reported, or 0 */
    uint32_t signed_count; /* accusations signed since sl_signing_begin_step() */
};

/*
 * Maximum accusations signed per sl_engine_step() call. This bounds the call's latency, because
 * each signature takes about 20 us.
 */
#define SL_STEP_SIGNATURES_MAX 8

/*
 * Write the public key and any certificate to `tail`, which must hold SL_TAIL_BYTES_MAX bytes.
 * Return the length of the tail, including the signature that will follow.
 */
uint8_t sl_signing_write_tail(uint8_t *tail, const struct sl_credentials *credentials);

/*
 * Sign this node's own record if its state word has changed. Signing is lazy, because one step may
 * change the word several times. Requires credentials.
 */
void sl_signing_sign_claim(struct sl_engine *e);

/* Reset the per-step signature limit and call sl_signing_sign_claim(). Requires credentials. */
void sl_signing_begin_step(struct sl_engine *e);

/*
 * Sign an accusation by this node. Return false if SL_STEP_SIGNATURES_MAX accusations have already
 * been signed since sl_signing_begin_step().
 */
bool sl_signing_sign_accusation(struct sl_engine *e, uint64_t id, uint64_t word,
                                uint8_t signature[SL_SIGNATURE_BYTES]);

/*
 * Return true if the key in an ALIVE record is acceptable for the member, or if the record is
 * unsigned. A signature must already have been verified. Without an authority, keys are trusted on
 * first use. Rejections count as drops.
 */
bool sl_signing_accepts_key(struct sl_engine *e, uint32_t slot, const struct sl_record *claim);

/* Return true if signing is enabled but the member's stored record is unsigned. */
bool sl_signing_is_claim_unsigned(const struct sl_engine *e, uint32_t slot);

/* Store the signature of a LEFT record for forwarding. Return false if there is no space. */
bool sl_signing_store_left_signature(struct sl_engine *e, uint32_t slot,
                                     const struct sl_record *left);

/*
 * Return true if signing is enabled and the accused incarnation is newer than the stored one. Such
 * an accusation is either early or forged; anti-entropy redelivers genuine ones.
 */
bool sl_signing_is_future_incarnation(const struct sl_engine *e, uint64_t stored, uint64_t accused);

__END_DECLS
