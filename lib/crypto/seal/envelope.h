/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The envelope of a sealed frame (WIRE.md, Sealed frames): fields of its header, and the key that
 * only its sender uses. Used by struct sl_seal, and by programs that emulate many senders. */
#include <stdint.h>

#include "lib/crypto/aead/aead.h"
#include "lib/crypto/seal/key_ring.h"
#include "lib/wire/frame_take.h"

__BEGIN_DECLS

/* The nonce is a part of the header: the lower half of the boot salt, lane and counter. */
#define SL_NONCE_AT (SL_HEADER_LANE_AT + 8 - SL_AEAD_NONCE_BYTES)

/* A key seals this many frames at most, then the next is derived from the counter's higher bits.
 * Counters begin at the time of the node's start in seconds, in these bits: so no later life uses a
 * counter again, and a receiver sees which life is the later one. */
#define SL_KEY_FRAMES_BITS 24

static inline uint32_t sl_key_number(uint64_t counter)
{
    return (uint32_t)(counter >> SL_KEY_FRAMES_BITS);
}

/* A stranger who has seen no frame of the cluster guesses this check value once in 65,536 times, so
 * that nearly all of a flood is refused before anything is decrypted. It proves nothing beyond
 * that. */
static inline uint16_t sl_envelope_check(const struct sl_group_key *group, uint64_t sender_id,
                                         uint64_t lane_counter)
{
    return (uint16_t)((sender_id ^ group->check[0]) * (lane_counter * 2 ^ group->check[1]) >> 48);
}

/* Completes the header; the tag follows with the encryption. */
static inline void sl_envelope_stamp(uint8_t *frame, const struct sl_group_key *group,
                                     uint64_t boot_salt, uint8_t lane, uint64_t counter)
{
    uint64_t lane_counter = (uint64_t)lane << 56 | counter;
    uint64_t sender_id = sl_be64_load(frame + SL_HEADER_SENDER_AT);
    uint16_t check = sl_envelope_check(group, sender_id, lane_counter);
    frame[AT_SUITE] = group->suite;
    sl_be64_store(frame + SL_HEADER_SALT_AT, boot_salt);
    sl_be64_store(frame + SL_HEADER_LANE_AT, lane_counter);
    sl_be32_store(frame + SL_HEADER_KEY_AT, (uint32_t)group->id << 16 | check);
}

/* The part of the frame that is encrypted, and the part that is only authenticated. */
static inline void sl_envelope_text(struct sl_aead_text *text, const struct sl_aead_key *key,
                                    uint8_t *frame, uint32_t length_bytes)
{
    text->key = key;
    text->nonce = frame + SL_NONCE_AT;
    text->head = frame;
    text->head_bytes = AT_TAG;
    text->text = frame + SL_HEADER_SUMMARY_AT;
    text->text_bytes = length_bytes - SL_HEADER_SUMMARY_AT;
    text->tag = frame + AT_TAG;
}

/* Prepares the key of a frame's sender, in this life and for counters of this number. The header
 * needs its cluster, sender and boot salt. pair_secret: SL_SECRET_BYTES that the sender shares with
 * the one receiver; NULL: the frame is for all. */
void sl_envelope_key(const struct sl_aead *aeads, const struct sl_group_key *group,
                     const uint8_t *pair_secret, const uint8_t *frame, uint32_t number,
                     struct sl_aead_key *key);

/** Derive the key that sl_envelope_key() prepares. The caller must wipe @p raw. */
void sl_envelope_derive(const struct sl_group_key *group, const uint8_t *pair_secret,
                        const uint8_t *frame, uint32_t number, uint8_t raw[SL_AEAD_KEY_BYTES_MAX]);

__END_DECLS
