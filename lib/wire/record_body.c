/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/record_body.h"

/* Locate the parts of an ALIVE record. The lengths are not validated and may exceed the record. */
static inline struct sl_packed_identity parse_packed_identity(const struct sl_record_prefix *claim)
{
    uint32_t ports = sl_be32_load(claim->at + SL_RECORD_AT_PORTS);
    uint32_t lengths = sl_be32_load(claim->at + SL_RECORD_AT_LENGTHS);
    const uint8_t *v4_ip = claim->at + SL_RECORD_AT_VARIABLE;
    const uint8_t *v6_ip = v4_ip + (ports >> 16 != 0 ? 4 : 0);
    return (struct sl_packed_identity){
        .v4_ip = v4_ip,
        .v6_ip = v6_ip,
        .v4_port = (uint16_t)(ports >> 16),
        .v6_port = (uint16_t)ports,
        .name_bytes = (uint8_t)(lengths >> 24),
        .zone_bytes = (uint8_t)(lengths >> 16),
        .fields_bytes = (uint8_t)(lengths >> 8),
        .text = (const char *)v6_ip + ((uint16_t)ports != 0 ? 16 : 0),
    };
}

/* A signed ALIVE record's tail has one of two lengths: with or without a certificate. */
static bool is_valid_tail_length(const struct sl_record_prefix *claim, uint32_t bytes)
{
    return sl_record_is_signed(claim->at) ? bytes == SL_TAIL_BYTES || bytes == SL_TAIL_BYTES_MAX
                                          : bytes == 0;
}

static bool is_valid_mark(const uint8_t *claim)
{
    const uint8_t allowed_flags = sl_record_is_signed(claim) ? 0 : SL_RECORD_MARK_OUTDATED;
    return (claim[SL_RECORD_AT_HAS_LEFT] & ~allowed_flags) <= SL_RECORD_MARK_DEAD;
}

bool sl_record_body_is_valid(const struct sl_record_prefix *record)
{
    if (record->type == SL_RECORD_ALIVE) {
        struct sl_packed_identity packed = parse_packed_identity(record);
        return is_valid_tail_length(record, record->length_bytes - sl_record_body_bytes(&packed)) &&
               is_valid_mark(record->at) && sl_packed_identity_is_valid(&packed);
    }
    if (!sl_record_is_accusation(record->type))
        return true;
    uint64_t accuser_id = sl_record_accuser_id(record);
    return accuser_id != 0 && (accuser_id != record->id || record->type == SL_RECORD_DEAD);
}

bool sl_record_body_matches_identity(const struct sl_record_prefix *claim,
                                     const struct sl_packed_identity *packed)
{
    const uint8_t *at = claim->at + SL_RECORD_AT_VARIABLE;
    if (claim->length_bytes != sl_record_body_bytes(packed) ||
        sl_be32_load(claim->at + SL_RECORD_AT_PORTS) != sl_record_pack_udp_ports(packed) ||
        sl_be32_load(claim->at + SL_RECORD_AT_LENGTHS) != sl_record_body_lengths(packed))
        return false;
    if (packed->v4_port != 0) {
        if (memcmp(at, packed->v4_ip, 4) != 0)
            return false;
        at += 4;
    }
    if (packed->v6_port != 0) {
        if (memcmp(at, packed->v6_ip, 16) != 0)
            return false;
        at += 16;
    }
    return memcmp(at, packed->text, claim->length_bytes - (size_t)(at - claim->at)) == 0;
}

struct sl_identity sl_record_body_identity(const struct sl_record_prefix *claim)
{
    struct sl_packed_identity packed = parse_packed_identity(claim);
    struct sl_identity out = {
        .name = packed.text,
        .zone = packed.text + packed.name_bytes,
        .fields = packed.text + packed.name_bytes + packed.zone_bytes,
        .name_bytes = packed.name_bytes,
        .zone_bytes = packed.zone_bytes,
        .fields_bytes = packed.fields_bytes,
    };
    if (packed.v4_port != 0)
        out.v4 = sl_endpoint_v4(packed.v4_ip, packed.v4_port);
    if (packed.v6_port != 0)
        out.v6 = sl_endpoint_v6(packed.v6_ip, packed.v6_port);
    uint32_t body_bytes = sl_record_body_bytes(&packed);
    if (claim->length_bytes > body_bytes)
        out.signed_last = (struct sl_signed){
            .word = claim->word,
            .tail = claim->at + body_bytes,
            .tail_bytes = (uint8_t)(claim->length_bytes - body_bytes),
        };
    return out;
}
