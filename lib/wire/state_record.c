/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/state_record.h"

#include <string.h>

#define AT_ORIGINATOR 20
#define AT_HEAD       29 /* offset of the byte with the key length and HAS_TTL */
#define AT_TTL        30 /* offset of the remaining TTL, present only if HAS_TTL is set */

#define HAS_TTL   0x40
/* The top bit is reserved: it makes the key too long to be valid. */
#define KEY_BYTES 0xbf

static_assert(SL_KEY_BYTES_MAX < HAS_TTL, "the length of a key fits beside the flag");

uint64_t sl_item_id(const struct sl_cluster *cluster, uint64_t originator_id, const char *key,
                    size_t key_bytes)
{
    uint8_t bytes[8 + SL_KEY_BYTES_MAX];
    sl_be64_store(bytes, originator_id);
    sl_copy_short(bytes + 8, key, key_bytes);
    return sl_derive_id(cluster, SL_HASH_ITEM_ID, bytes, 8 + key_bytes);
}

/* ---- records ---- */

bool sl_state_record_is_valid(const struct sl_state_record *record)
{
    const uint32_t status = record->word & SL_ITEM_STATUS;
    const uint64_t version = sl_item_version(record->word);
    if (record->originator_id == 0 || version == 0 || version > SL_ITEM_VERSION_MAX ||
        record->key_bytes > SL_KEY_BYTES_MAX)
        return false;
    if (status == SL_ITEM_DELETED)
        return record->value_bytes == 0 && record->left_ms == 0;
    return status == 0 && record->key_bytes != 0 && record->value_bytes <= SL_VALUE_BYTES_MAX;
}

uint8_t sl_state_record_pack_flags(const struct sl_state_record *record)
{
    return (uint8_t)(record->key_bytes | (record->has_ttl ? HAS_TTL : 0));
}

void sl_state_record_unpack_flags(struct sl_state_record *record, uint8_t flags)
{
    record->key_bytes = flags & KEY_BYTES;
    record->has_ttl = (flags & HAS_TTL) != 0;
}

/* Return the offset of the key. In a key-value record, the stamp directly precedes it. */
static uint32_t text_offset(uint8_t type, bool has_ttl)
{
    return AT_TTL + (has_ttl ? 4u : 0) + (type == SL_RECORD_STATE ? SL_STATE_STAMP_BYTES : 0u);
}

bool sl_state_record_read(const uint8_t *record, uint32_t length, struct sl_state_record *out)
{
    bool is_signed = length >= SL_STATE_HEAD_BYTES && sl_record_is_signed(record);
    uint32_t tail_bytes = is_signed ? SL_STATE_TAIL_BYTES : 0;
    if (length < SL_STATE_HEAD_BYTES + tail_bytes || record[1] > SL_RECORD_SIGNED)
        return false;
    length -= tail_bytes;
    uint8_t head = record[AT_HEAD];
    uint32_t text_at = text_offset(*record, (head & HAS_TTL) != 0);
    uint32_t key_bytes = head & KEY_BYTES;
    if (length < text_at + key_bytes || length - text_at - key_bytes > SL_VALUE_BYTES_MAX)
        return false;
    *out = (struct sl_state_record){
        .id = sl_be64_load(record + SL_RECORD_AT_ID),
        .word = sl_be64_load(record + SL_RECORD_AT_WORD),
        .originator_id = sl_be64_load(record + AT_ORIGINATOR),
        .left_ms = head & HAS_TTL ? sl_be32_load(record + AT_TTL) : 0,
        .hops = record[SL_STATE_AT_HOPS],
        .value_bytes = (uint16_t)(length - text_at - key_bytes),
        .text = (const char *)record + text_at,
        .tail = is_signed ? record + length : NULL,
    };
    sl_state_record_unpack_flags(out, head);
    if (*record == SL_RECORD_STATE) {
        out->run = sl_be32_load(record + text_at - SL_STATE_STAMP_BYTES);
        out->digest = sl_be32_load(record + text_at - sizeof(out->digest));
        if (out->run == 0)
            return false;
    }
    return out->id != 0 && sl_state_record_is_valid(out);
}

uint64_t sl_state_content_hash(const struct sl_cluster *cluster,
                               const struct sl_state_record *record)
{
    uint8_t bytes[8 + 1 + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
    const size_t text_bytes = (size_t)record->key_bytes + record->value_bytes;
    sl_be64_store(bytes, record->originator_id);
    bytes[8] = sl_state_record_pack_flags(record);
    sl_copy_short(bytes + 9, record->text, text_bytes);
    return sl_cluster_hash(cluster, SL_HASH_ITEM_CONTENT, bytes, 9 + text_bytes);
}

uint32_t sl_state_record_write(uint8_t *out, uint32_t capacity, uint8_t type,
                               const struct sl_state_record *record)
{
    uint32_t text_at = text_offset(type, record->has_ttl);
    uint32_t length = text_at + record->key_bytes + record->value_bytes;
    uint32_t tail_bytes = record->tail != NULL ? SL_STATE_TAIL_BYTES : 0;
    if (length + tail_bytes > capacity)
        return 0;
    sl_be32_store(out, (uint32_t)type << 24 | (length + tail_bytes));
    sl_be64_store(out + SL_RECORD_AT_ID, record->id);
    sl_be64_store(out + SL_RECORD_AT_WORD, record->word);
    sl_be64_store(out + AT_ORIGINATOR, record->originator_id);
    out[SL_STATE_AT_HOPS] = record->hops;
    out[AT_HEAD] = sl_state_record_pack_flags(record);
    if (record->has_ttl)
        sl_be32_store(out + AT_TTL, record->left_ms);
    if (type == SL_RECORD_STATE)
        sl_be64_store(out + text_at - SL_STATE_STAMP_BYTES,
                      (uint64_t)record->run << 32 | record->digest);
    sl_copy_short(out + text_at, record->text, length - text_at);
    if (record->tail == NULL)
        return length;
    memcpy(out + length, record->tail, SL_STATE_TAIL_BYTES);
    out[1] = SL_RECORD_SIGNED;
    return length + SL_STATE_TAIL_BYTES;
}

void sl_state_record_clear_mutable(uint8_t *record)
{
    record[SL_STATE_AT_HOPS] = 0;
    if (record[AT_HEAD] & HAS_TTL)
        sl_be32_store(record + AT_TTL, 0);
}

/* Minimum clock skew to tolerate, even for items with a short TTL. */
#define CLOCK_SKEW_MIN_MS 60000

bool sl_state_record_clamp_ttl(uint8_t *record, const struct sl_state_record *parsed,
                               uint64_t wall_us)
{
    if (!parsed->has_ttl)
        return true;
    uint64_t written_us = sl_item_written_us(parsed->word), ttl_ms = sl_be32_load(parsed->tail);
    uint64_t age_ms = wall_us > written_us ? (wall_us - written_us) / 1000 : 0;
    uint64_t min_ms = ttl_ms > age_ms ? (ttl_ms - age_ms) / 2 : 0;
    uint64_t left_ms = SL_MIN(parsed->left_ms, ttl_ms);
    sl_be32_store(record + AT_TTL, (uint32_t)SL_MAX(left_ms, min_ms));
    /* A log keeps an expired entry until its writer deletes it, which a dead writer never does. */
    if (parsed->run != 0 && parsed->left_ms == 0)
        return true;
    return age_ms <= ttl_ms + SL_MAX(ttl_ms, CLOCK_SKEW_MIN_MS);
}

/*
 * Largest count of recent changes that fits in a SUMMARY record, which has a header (4 bytes), the
 * store kind (1), that count (3), and a hash (8).
 */
#define UNSETTLED_MAX 0xffffffu

bool sl_summary_read(const uint8_t *at, const uint8_t *end, struct sl_summary *out)
{
    const uint32_t head = (uint32_t)SL_RECORD_SUMMARY << 24 | SL_SUMMARY_BYTES;
    if (end - at < SL_SUMMARY_BYTES || sl_be32_load(at) != head)
        return false;
    uint32_t kind = sl_be32_load(at + 4);
    *out = (struct sl_summary){
        .kind = (uint8_t)(kind >> 24),
        .unsettled = kind & UNSETTLED_MAX,
        .hash = sl_be64_load(at + 8),
    };
    return true;
}

uint32_t sl_summary_write(uint8_t *out, const struct sl_summary *summary)
{
    uint32_t unsettled = SL_MIN(summary->unsettled, UNSETTLED_MAX);
    sl_be32_store(out, (uint32_t)SL_RECORD_SUMMARY << 24 | SL_SUMMARY_BYTES);
    sl_be32_store(out + 4, (uint32_t)summary->kind << 24 | unsettled);
    sl_be64_store(out + 8, summary->hash);
    return SL_SUMMARY_BYTES;
}

uint64_t sl_authority_id(const struct sl_cluster *cluster)
{
    return sl_derive_id(cluster, SL_HASH_AUTHORITY_ID, "", 0);
}
