/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Header fields and per-sender key derivation for sealed frames (WIRE.md, "Sealed frames"). Used by
 * struct sl_seal and by tools that emulate many senders.
 */
#include <stdint.h>

#include "lib/crypto/aead/aead.h"
#include "lib/crypto/seal/key_ring.h"
#include "lib/wire/frame_parse.h"

__BEGIN_DECLS

/* The nonce is taken from the header: the low half of the boot salt, the lane, and the counter. */
#define SL_NONCE_AT (SL_HEADER_LANE_AT + 8 - SL_AEAD_NONCE_BYTES)

/*
 * A lane changes its TX key every 2^24 frames. The bits of the frame counter above the low 24 are
 * the key number, an input to key derivation. The key number starts at the node's start time in
 * seconds, so counters keep increasing across restarts.
 */
#define SL_KEY_FRAMES_BITS 24

static inline uint32_t sl_key_number_from_counter(uint64_t counter)
{
    return (uint32_t)(counter >> SL_KEY_FRAMES_BITS);
}

/*
 * Compute the 16-bit keyed check value, which lets a receiver drop an off-path attacker's flood
 * without decrypting it. It is a filter, not authentication.
 */
static inline uint16_t sl_envelope_compute_filter_tag(const struct sl_cluster_key *cluster_key,
                                                      uint64_t sender_id, uint64_t lane_counter)
{
    return (uint16_t)((sender_id ^ cluster_key->check[0]) *
                          (lane_counter * 2 ^ cluster_key->check[1]) >>
                      48);
}

/* Fill in the header's security fields. Encryption adds the tag. */
static inline void sl_envelope_write_header(uint8_t *frame,
                                            const struct sl_cluster_key *cluster_key,
                                            uint64_t boot_salt, uint8_t lane, uint64_t counter)
{
    uint64_t lane_counter = (uint64_t)lane << 56 | counter;
    uint64_t sender_id = sl_be64_load(frame + SL_HEADER_SENDER_AT);
    uint16_t check = sl_envelope_compute_filter_tag(cluster_key, sender_id, lane_counter);
    frame[AT_SUITE] = cluster_key->suite;
    sl_be64_store(frame + SL_HEADER_SALT_AT, boot_salt);
    sl_be64_store(frame + SL_HEADER_LANE_AT, lane_counter);
    sl_be32_store(frame + SL_HEADER_KEY_AT, (uint32_t)cluster_key->id << 16 | check);
}

/* Set up the AEAD operation for a frame. The header up to the tag is the associated data. */
static inline void sl_envelope_init_op(struct sl_aead_op *op, const struct sl_aead_key *key,
                                       uint8_t *frame, uint32_t length_bytes)
{
    op->key = key;
    op->nonce = frame + SL_NONCE_AT;
    op->aad = frame;
    op->aad_bytes = AT_TAG;
    op->text = frame + SL_HEADER_SUMMARY_AT;
    op->text_bytes = length_bytes - SL_HEADER_SUMMARY_AT;
    op->tag = frame + AT_TAG;
}

/*
 * Derive and expand the sender's key for a key number. The header must already contain the cluster
 * ID, sender ID, and boot salt. `pair_secret` is the pair secret, or NULL for a frame that any
 * member can open.
 */
void sl_envelope_prepare_key(const struct sl_aead *aeads, const struct sl_cluster_key *cluster_key,
                             const uint8_t *pair_secret, const uint8_t *frame, uint32_t number,
                             struct sl_aead_key *key);

/** Derive the key that sl_envelope_prepare_key() prepares. The caller must wipe @p raw. */
void sl_envelope_derive_key(const struct sl_cluster_key *cluster_key, const uint8_t *pair_secret,
                            const uint8_t *frame, uint32_t number,
                            uint8_t raw[SL_AEAD_KEY_BYTES_MAX]);

__END_DECLS
