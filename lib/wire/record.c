/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/record.h"

#include <stddef.h>

#include "lib/base/assert.h"
#include "lib/wire/record_packed.h"

static_assert(SL_RECORD_ALIVE_BYTES_MAX == SL_RECORD_AT_VARIABLE + 4 + 16 + SL_NAME_BYTES_MAX +
                                               SL_ZONE_BYTES_MAX + SL_FIELDS_BYTES_MAX,
              "the longest claim");
static_assert(SL_CLAIM_REQUEST_BYTES + SL_FRAME_RESERVE_BYTES <= SL_FRAME_BYTES_MIN,
              "the largest claim must fit in a SYNC at the minimum frame size");

bool sl_record_next_prefix(struct sl_record_cursor *cursor, uint8_t *type, uint64_t *id,
                           uint64_t *word, enum sl_wire_error *error)
{
    uint32_t length = sl_record_prefix_find(cursor, type, id, word, error);
    cursor->at += length;
    return length != 0;
}

bool sl_record_next(struct sl_record_cursor *cursor, struct sl_record *out,
                    enum sl_wire_error *error)
{
    struct sl_record_prefix prefix;
    prefix.length_bytes =
        sl_record_prefix_find(cursor, &prefix.type, &prefix.id, &prefix.word, error);
    prefix.at = cursor->at;
    if (prefix.length_bytes == 0)
        return false;
    if (!sl_record_body_is_valid(&prefix)) {
        *error = SL_WIRE_RECORD_BAD;
        return false;
    }
    memset(out, 0, sizeof(*out));
    out->type = prefix.type;
    out->length_bytes = (uint16_t)prefix.length_bytes;
    out->id = prefix.id;
    out->word = prefix.word;
    out->accuser_id = sl_record_accuser_id(&prefix);
    if (prefix.type == SL_RECORD_ALIVE)
        out->identity = sl_record_body_identity(&prefix);
    if (prefix.type == SL_RECORD_ALIVE && prefix.at[SL_RECORD_AT_HAS_LEFT] & SL_RECORD_MARK_LEFT)
        out->word = out->identity.signed_last.word = sl_word_with_status(prefix.word, SL_LEFT);
    if (prefix.type == SL_RECORD_ALIVE && prefix.at[SL_RECORD_AT_HAS_LEFT] & SL_RECORD_MARK_DEAD)
        out->word = sl_word_with_status(prefix.word, SL_DEAD);
    cursor->at += prefix.length_bytes;
    if (sl_record_is_signed(prefix.at))
        out->signature = cursor->at - SL_SIGNATURE_BYTES;
    return true;
}

uint32_t sl_record_alive_bytes(const struct sl_identity *identity)
{
    return SL_RECORD_AT_VARIABLE + (sl_endpoint_is_set(&identity->v4) ? 4u : 0u) +
           (sl_endpoint_is_set(&identity->v6) ? 16u : 0u) + identity->name_bytes +
           identity->zone_bytes + identity->fields_bytes;
}

static uint8_t *append_bytes(uint8_t *at, const void *bytes, size_t length_bytes)
{
    if (length_bytes != 0)
        memcpy(at, bytes, length_bytes); /* an absent string is NULL, which memcpy does not allow */
    return at + length_bytes;
}

uint32_t sl_record_write_alive(uint8_t *out, uint32_t capacity, uint64_t id, uint64_t word,
                               const struct sl_identity *identity)
{
    SL_ASSERT(sl_identity_is_encodable(identity));
    uint32_t length = sl_record_alive_bytes(identity);
    if (length > capacity)
        return 0;
    sl_record_alive_head_write(
        out, length, id, word, (uint32_t)identity->v4.port << 16 | identity->v6.port,
        (uint32_t)identity->name_bytes << 24 | (uint32_t)identity->zone_bytes << 16 |
            (uint32_t)identity->fields_bytes << 8);
    uint8_t *at = out + SL_RECORD_AT_VARIABLE;
    if (sl_endpoint_is_set(&identity->v4))
        at = append_bytes(at, identity->v4.ip + sizeof(SL_V4_PREFIX), 4);
    if (sl_endpoint_is_set(&identity->v6))
        at = append_bytes(at, identity->v6.ip, 16);
    at = append_bytes(at, identity->name, identity->name_bytes);
    at = append_bytes(at, identity->zone, identity->zone_bytes);
    append_bytes(at, identity->fields, identity->fields_bytes);
    return length;
}

uint32_t sl_record_write_left(uint8_t *out, uint32_t capacity, uint64_t id, uint64_t word)
{
    if (capacity < SL_RECORD_LEFT_BYTES)
        return 0;
    sl_record_prefix_write(out, SL_RECORD_LEFT, SL_RECORD_LEFT_BYTES, id, word);
    return SL_RECORD_LEFT_BYTES;
}

static uint32_t write_signed_left(uint8_t *out, uint32_t capacity, uint64_t id,
                                  const struct sl_signed *signed_data)
{
    uint32_t length = SL_RECORD_LEFT_BYTES + SL_SIGNATURE_BYTES;
    if (length > capacity)
        return 0;
    sl_record_prefix_write(out, SL_RECORD_LEFT, length, id, signed_data->word);
    append_bytes(out + SL_RECORD_LEFT_BYTES,
                 signed_data->tail + signed_data->tail_bytes - SL_SIGNATURE_BYTES,
                 SL_SIGNATURE_BYTES);
    out[1] = SL_RECORD_SIGNED;
    return length;
}

uint32_t sl_record_write_signed(uint8_t *out, uint32_t capacity, uint64_t id,
                                const struct sl_identity *identity)
{
    const struct sl_signed *signed_data = &identity->signed_last;
    SL_ASSERT(signed_data->tail_bytes >= SL_TAIL_BYTES);
    if (sl_word_status(signed_data->word) == SL_LEFT)
        return write_signed_left(out, capacity, id, signed_data);
    uint32_t length = sl_record_alive_bytes(identity) + signed_data->tail_bytes;
    if (length > capacity)
        return 0;
    uint32_t body_bytes = sl_record_write_alive(out, capacity, id, signed_data->word, identity);
    append_bytes(out + body_bytes, signed_data->tail, signed_data->tail_bytes);
    sl_be16_store(out + 2, (uint16_t)length);
    out[1] = SL_RECORD_SIGNED;
    return length;
}

uint32_t sl_record_write_departed(uint8_t *out, uint32_t capacity, uint64_t id, uint64_t word,
                                  const struct sl_identity *identity)
{
    struct sl_identity alive = *identity;
    alive.signed_last.word = sl_word_with_status(word, SL_ALIVE);
    const uint32_t length =
        alive.signed_last.tail_bytes != 0
            ? sl_record_write_signed(out, capacity, id, &alive)
            : sl_record_write_alive(out, capacity, id, alive.signed_last.word, &alive);
    if (length != 0)
        out[SL_RECORD_AT_HAS_LEFT] =
            sl_word_status(word) == SL_LEFT ? SL_RECORD_MARK_LEFT : SL_RECORD_MARK_DEAD;
    return length;
}

uint32_t sl_record_write_accusation(uint8_t *out, uint32_t capacity, uint64_t id, uint64_t word,
                                    uint64_t accuser_id)
{
    SL_ASSERT(accuser_id != 0 && (accuser_id != id || sl_word_status(word) == SL_DEAD));
    if (capacity < SL_RECORD_ACCUSATION_BYTES)
        return 0;
    static const uint8_t types[] = {SL_RECORD_SUSPECT, SL_RECORD_SUSPECT, SL_RECORD_DEAD,
                                    SL_RECORD_REMOVED};
    sl_record_prefix_write(out, types[sl_word_status(word)], SL_RECORD_ACCUSATION_BYTES, id, word);
    sl_be64_store(out + SL_RECORD_AT_ACCUSER, accuser_id);
    return SL_RECORD_ACCUSATION_BYTES;
}

uint32_t sl_record_write_signed_accusation(uint8_t *out, uint32_t capacity, uint64_t id,
                                           uint64_t word, uint64_t accuser_id,
                                           const uint8_t signature[SL_SIGNATURE_BYTES])
{
    SL_ASSERT(sl_word_status(word) != SL_LEFT);
    if (capacity < SL_RECORD_SIGNED_ACCUSATION_BYTES)
        return 0;
    uint32_t body_bytes = sl_record_write_accusation(out, capacity, id, word, accuser_id);
    append_bytes(out + body_bytes, signature, SL_SIGNATURE_BYTES);
    sl_be16_store(out + 2, SL_RECORD_SIGNED_ACCUSATION_BYTES);
    out[1] = SL_RECORD_SIGNED;
    return SL_RECORD_SIGNED_ACCUSATION_BYTES;
}

void sl_record_write_pad(uint8_t *out, uint32_t length_bytes)
{
    SL_ASSERT(length_bytes >= SL_RECORD_HEAD_BYTES && length_bytes <= UINT16_MAX);
    memset(out, 0, length_bytes);
    sl_be32_store(out, (uint32_t)SL_RECORD_PAD << 24 | length_bytes);
}

uint32_t sl_record_next_transitive(struct sl_record_cursor *cursor)
{
    while (cursor->end - cursor->at >= SL_RECORD_HEAD_BYTES) {
        const uint8_t *record = cursor->at;
        uint32_t length = sl_be16_load(record + 2);
        if (length < SL_RECORD_HEAD_BYTES || length > (size_t)(cursor->end - record))
            return 0;
        cursor->at += length;
        if (*record >= SL_RECORD_TRANSITIVE && length >= SL_RECORD_PREFIX_BYTES)
            return length;
    }
    return 0;
}

bool sl_record_next_zone_report(struct sl_record_cursor *cursor, uint64_t *zone_id)
{
    const uint32_t head = (uint32_t)SL_RECORD_ZONE_REPORT << 24 | SL_RECORD_ZONE_REPORT_BYTES;
    if (cursor->end - cursor->at < SL_RECORD_ZONE_REPORT_BYTES || sl_be32_load(cursor->at) != head)
        return false;
    *zone_id = sl_be64_load(cursor->at + SL_RECORD_AT_ID);
    cursor->at += SL_RECORD_ZONE_REPORT_BYTES;
    return *zone_id != 0;
}

uint32_t sl_record_write_zone_report(uint8_t *out, uint64_t zone_id)
{
    SL_ASSERT(zone_id != 0);
    sl_be32_store(out, (uint32_t)SL_RECORD_ZONE_REPORT << 24 | SL_RECORD_ZONE_REPORT_BYTES);
    sl_be64_store(out + SL_RECORD_AT_ID, zone_id);
    return SL_RECORD_ZONE_REPORT_BYTES;
}

/* Compile-time check: a duplicate type number produces a duplicate case label. */
[[maybe_unused]] static void assert_unique_record_types(uint8_t type)
{
#define CASE(number, ...) case number:
    switch (type) {
        SL_MEMBER_RECORDS(CASE)
        SL_FRAME_RECORDS(CASE)
        SL_TRANSITIVE_TYPES(CASE)
        SL_STATE_RECORDS(CASE)
        break;
    }
#undef CASE
}

uint64_t sl_claim_content_hash(const struct sl_cluster *cluster, const struct sl_identity *identity)
{
    uint8_t record[SL_RECORD_ALIVE_BYTES_MAX];
    /*
     * Encode with a dummy ID and state word, because they are in the prefix, which is not hashed.
     */
    const uint32_t length =
        sl_record_write_alive(record, sizeof(record), 1, sl_word(1, 0, SL_ALIVE), identity);
    return sl_cluster_hash(cluster, SL_HASH_CLAIM_CONTENT, record + SL_RECORD_PREFIX_BYTES,
                           length - SL_RECORD_PREFIX_BYTES);
}
