/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/frame.h"

#include "lib/base/bytes.h"
#include "lib/wire/frame_parse.h"

static_assert(AT_TAG + 16 == SL_HEADER_SUMMARY_AT, "the ciphertext must follow the tag");
static_assert(SL_PROBE_WORD_AT + 8 == SL_HEADER_BYTES + SL_PROBE_BODY_BYTES, "probe body");
static_assert(AT_SYNC_MAX_REPLY + 4 == SL_HEADER_BYTES + SL_SYNC_BODY_BYTES, "sync body");

static bool is_body_valid(const uint8_t *frame, uint8_t type)
{
    struct sl_probe_body probe;
    struct sl_sync_body sync;
    if (!sl_frame_has_body(type))
        return true;
    if (type == SL_FRAME_OLD_COUNTER) /* OLD_COUNTER is never valid unencrypted */
        return false;
    if (type > SL_FRAME_PING_REQ) {
        sl_sync_body_read(frame, &sync);
        return sl_sync_body_is_valid(&sync, type);
    }
    sl_probe_body_parse(frame, &probe);
    return sl_probe_body_is_valid(&probe, type);
}

enum sl_wire_error sl_header_read(const uint8_t *frame, uint32_t length_bytes,
                                  struct sl_header *out)
{
    enum sl_wire_error error = sl_header_parse(frame, length_bytes, out);
    if (error != SL_WIRE_OK)
        return error;
    if (out->suite != 0)
        return SL_WIRE_FLAGS_UNKNOWN;
    sl_header_parse_summary(frame, out);
    return is_body_valid(frame, out->type) ? SL_WIRE_OK : SL_WIRE_FIELD_BAD;
}

void sl_header_write(uint8_t *frame, const struct sl_header *header)
{
    memset(frame, 0, SL_HEADER_BYTES);
    sl_header_rewrite_for_reply(frame, header);
    sl_header_set_counter(frame, header->lane, header->counter);
    frame[AT_SUITE] = header->suite;
    sl_be16_store(frame + SL_HEADER_KEY_AT, header->key_id);
    sl_be32_store(frame + SL_HEADER_PROBE_AT, header->probe);
}

void sl_probe_body_read(const uint8_t *frame, struct sl_probe_body *out)
{
    sl_probe_body_parse(frame, out);
}

void sl_probe_body_write(uint8_t *frame, const struct sl_probe_body *body)
{
    sl_be64_store(frame + AT_TARGET, body->target_id);
    sl_be64_store(frame + AT_PROBER, body->prober_id);
    sl_be64_store(frame + SL_PROBE_WORD_AT, body->target_word);
}

void sl_sync_body_read(const uint8_t *frame, struct sl_sync_body *out)
{
    out->first_id = sl_be64_load(frame + AT_FIRST);
    out->last_id = sl_be64_load(frame + AT_LAST);
    out->salt = sl_be64_load(frame + AT_SYNC_SALT);
    out->live_count = sl_be32_load(frame + AT_LIVE);
    out->max_reply_bytes = sl_be32_load(frame + AT_SYNC_MAX_REPLY);
    out->kind = 0;
    if (sl_frame_is_state(frame[SL_HEADER_TYPE_AT])) {
        out->kind = (uint8_t)(out->max_reply_bytes >> 24);
        /* Strip `kind`, but keep the reserved byte so that validation can reject a nonzero one. */
        out->max_reply_bytes &= 0xffffff;
    }
}

void sl_sync_body_write(uint8_t *frame, const struct sl_sync_body *body)
{
    sl_be64_store(frame + AT_FIRST, body->first_id);
    sl_be64_store(frame + AT_LAST, body->last_id);
    sl_be64_store(frame + AT_SYNC_SALT, body->salt);
    sl_be32_store(frame + AT_LIVE, body->live_count);
    sl_be32_store(frame + AT_SYNC_MAX_REPLY, (uint32_t)body->kind << 24 | body->max_reply_bytes);
}

void sl_old_counter_body_read(const uint8_t *frame, struct sl_old_counter_body *out)
{
    out->member_id = sl_be64_load(frame + AT_OLD_MEMBER);
    out->lane_counter = sl_be64_load(frame + AT_OLD_COUNTER);
}

void sl_old_counter_body_write(uint8_t *frame, const struct sl_old_counter_body *body)
{
    sl_be64_store(frame + AT_OLD_MEMBER, body->member_id);
    sl_be64_store(frame + AT_OLD_COUNTER, body->lane_counter);
}
