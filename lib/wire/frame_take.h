/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Offsets of a frame's fields, and inline code that reads and checks a header for the fast path.
 * Inside lib/ only; others use frame.h. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/starling/word.h"
#include "lib/wire/frame.h"

/* Offsets in the header and in the bodies, as WIRE.md has them; more in frame.h. */
enum {
    AT_VERSION = 0,
    AT_FLAGS = 2,
    AT_CLUSTER = 4,
    AT_KEY = 28,
    AT_CHECK = 30,
    AT_TAG = 56,
    AT_TARGET = 72,
    AT_ORIGIN = 80,
    AT_FIRST = 72,
    AT_LAST = 80,
    AT_SYNC_SALT = 88,
    AT_LIVE = 96,
    AT_SYNC_MOST = 100,
};

static inline void sl_probe_body_take(const uint8_t *frame, struct sl_probe_body *out)
{
    out->target_id = sl_be64_load(frame + AT_TARGET);
    out->origin_id = sl_be64_load(frame + AT_ORIGIN);
    out->target_word = sl_be64_load(frame + SL_PROBE_WORD_AT);
}

static inline bool sl_probe_body_is_good(const struct sl_probe_body *body, uint8_t type)
{
    uint64_t word = body->target_word;
    if (body->target_id == 0 || body->origin_id == 0)
        return false;
    if (type == SL_FRAME_ACK)
        return sl_word_is_acceptable(word) && !sl_word_is_accusation(word);
    return word == 0 || sl_word_is_acceptable(word);
}

/* The checks of sl_header_read() that a frame passes before it is opened, as inline code, because
 * every frame passes here: a sealed frame is accepted, and nothing behind the header is read. */
static inline enum sl_wire_error sl_header_take(const uint8_t *frame, uint32_t length_bytes,
                                                struct sl_header *out)
{
    if (length_bytes < SL_HEADER_BYTES)
        return SL_WIRE_SHORT;
    uint64_t start = sl_be64_load(frame); /* version, type, flags, cluster id */
    out->type = (uint8_t)(start >> 48);
    out->flags = (uint16_t)(start >> 32);
    if (start >> 56 != SL_WIRE_VERSION)
        return SL_WIRE_VERSION_UNKNOWN;
    if (out->type == 0 || out->type >= SL_FRAME_TYPE_END)
        return SL_WIRE_TYPE_UNKNOWN;
    if (__builtin_expect(out->flags != 0, 0) &&
        ((out->flags & ~SL_FRAME_SUITE) != SL_FRAME_SEALED || (out->flags & SL_FRAME_SUITE) == 0))
        return SL_WIRE_FLAGS_UNKNOWN;
    if (length_bytes < sl_frame_records_at(out->type))
        return SL_WIRE_SHORT;

    uint64_t salt_lane = sl_be64_load(frame + SL_HEADER_SALT_AT);
    uint64_t counter_key = sl_be64_load(frame + SL_HEADER_SALT_AT + 8);
    uint64_t lane_counter = salt_lane << 32 | counter_key >> 32;
    uint64_t probe_unsettled = sl_be64_load(frame + SL_HEADER_PROBE_AT);
    out->cluster_id = (uint32_t)start;
    out->sender_id = sl_be64_load(frame + SL_HEADER_SENDER_AT);
    out->boot_salt = (uint32_t)(salt_lane >> 32);
    out->key_id = (uint16_t)(counter_key >> 16);
    out->lane = (uint8_t)(lane_counter >> 56);
    out->counter = lane_counter & SL_COUNTER_MAX;
    out->probe = (uint32_t)(probe_unsettled >> 32);
    out->unsettled = (uint32_t)probe_unsettled;
    out->view_hash = sl_be64_load(frame + SL_HEADER_VIEW_HASH_AT);
    out->authority_revision = sl_be64_load(frame + SL_HEADER_AUTHORITY_AT);

    /* Key id, check, tag and the lane's bits; a sealed frame's are checked when it is opened. */
    uint64_t seal = (uint32_t)counter_key | sl_be64_load(frame + AT_TAG) |
                    sl_be64_load(frame + AT_TAG + 8) |
                    (out->lane & (SL_LANE_PAIR | SL_LANE_FROM_MORE));
    if (out->cluster_id == 0 || out->sender_id == 0 || out->counter == 0 ||
        (seal != 0 && out->flags == 0))
        return SL_WIRE_FIELD_BAD;
    return SL_WIRE_OK;
}
