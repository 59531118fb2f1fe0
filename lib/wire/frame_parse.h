/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Inline header parsing for the fast path. Code outside lib/ should use frame.h. */
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/host/word.h"
#include "lib/wire/frame.h"

/* Field offsets from the start of the frame; see WIRE.md. frame.h has the others. */
enum {
    AT_VERSION = 0,
    AT_FLAGS = 2,
    AT_SUITE = 3,
    AT_CLUSTER = 4,
    AT_CHECK = 34,
    AT_TAG = 40,
    AT_TARGET = 72,
    AT_PROBER = 80,
    AT_FIRST = 72,
    AT_LAST = 80,
    AT_SYNC_SALT = 88,
    AT_LIVE = 96,
    AT_SYNC_MAX_REPLY = 100,
    AT_OLD_MEMBER = 72,
    AT_OLD_COUNTER = 80,
};

static inline void sl_probe_body_parse(const uint8_t *frame, struct sl_probe_body *out)
{
    out->target_id = sl_be64_load(frame + AT_TARGET);
    out->prober_id = sl_be64_load(frame + AT_PROBER);
    out->target_word = sl_be64_load(frame + SL_PROBE_WORD_AT);
}

static inline bool sl_probe_body_is_valid(const struct sl_probe_body *body, uint8_t type)
{
    uint64_t word = body->target_word;
    if (body->target_id == 0 || body->prober_id == 0)
        return false;
    if (type == SL_FRAME_ACK)
        return sl_word_is_acceptable(word) && !sl_word_is_accusation(word);
    return word == 0 || sl_word_is_acceptable(word);
}

/*
 * Parse and validate the cleartext part of the header, up to and including the tag. Unlike
 * sl_header_read(), this accepts sealed frames.
 */
static inline enum sl_wire_error sl_header_parse(const uint8_t *frame, uint32_t length_bytes,
                                                 struct sl_header *out)
{
    if (length_bytes < SL_HEADER_BYTES)
        return SL_WIRE_SHORT;
    uint64_t start = sl_be64_load(frame); /* version, type, flags, suite, cluster id */
    out->type = (uint8_t)(start >> 48);
    out->suite = (uint8_t)(start >> 32);
    if (start >> 56 != SL_WIRE_VERSION)
        return SL_WIRE_VERSION_UNKNOWN;
    if (out->type == 0 || out->type >= SL_FRAME_TYPE_END)
        return SL_WIRE_TYPE_UNKNOWN;
    if (frame[AT_FLAGS] != 0) /* no flag is defined, and a future one may change the layout */
        return SL_WIRE_FLAGS_UNKNOWN;
    if (length_bytes < sl_frame_records_offset(out->type))
        return SL_WIRE_SHORT;

    uint64_t lane_counter = sl_be64_load(frame + SL_HEADER_LANE_AT);
    uint64_t key_probe = sl_be64_load(frame + SL_HEADER_KEY_AT);
    out->cluster_id = (uint32_t)start;
    out->sender_id = sl_be64_load(frame + SL_HEADER_SENDER_AT);
    out->boot_salt = sl_be64_load(frame + SL_HEADER_SALT_AT);
    out->lane = (uint8_t)(lane_counter >> 56);
    out->counter = lane_counter & SL_COUNTER_MAX;
    out->key_id = (uint16_t)(key_probe >> 48);
    out->probe = (uint32_t)key_probe;
    if (out->cluster_id == 0 || out->sender_id == 0 || out->counter == 0)
        return SL_WIRE_FIELD_BAD;
    if (out->suite != 0) /* encrypted: the key ID and tag are checked during decryption */
        return SL_WIRE_OK;
    uint64_t seal = key_probe >> 32 | sl_be64_load(frame + AT_TAG) |
                    sl_be64_load(frame + AT_TAG + 8) | (out->lane & SL_LANE_PAIR);
    return seal == 0 ? SL_WIRE_OK : SL_WIRE_FIELD_BAD;
}

/* Parse the encrypted part of the header, after decryption. */
static inline void sl_header_parse_summary(const uint8_t *frame, struct sl_header *out)
{
    const uint64_t revision_unsettled = sl_be64_load(frame + SL_HEADER_SUMMARY_AT);
    out->authority_revision = revision_unsettled >> SL_UNSETTLED_BITS;
    out->unsettled = revision_unsettled & SL_UNSETTLED_MASK;
    out->view_hash = sl_be64_load(frame + SL_HEADER_VIEW_HASH_AT);
}
