/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for membership records (WIRE.md, "Records"). A member's own claims (ALIVE, LEFT) and
 * accusations by others (SUSPECT, DEAD, REMOVED) are distinct types, so the type determines who
 * must sign a record. All functions are pure.
 *
 * Every record starts with its type (1 byte), flags (1), and total length (2). Types below 128 and
 * from 192 up continue with an ID (8) and a state word (8).
 */
#include <stdint.h>

#include "lib/base/hash.h"
#include "lib/host/counters.h"
#include "lib/wire/frame.h"
#include "lib/wire/identity.h"
#include "lib/wire/record_types.h"

__BEGIN_DECLS

#define SL_RECORD_PREFIX_BYTES            20
#define SL_RECORD_LEFT_BYTES              20
#define SL_RECORD_ACCUSATION_BYTES        28
#define SL_RECORD_SIGNED_ACCUSATION_BYTES (SL_RECORD_ACCUSATION_BYTES + SL_SIGNATURE_BYTES)
#define SL_RECORD_ZONE_REPORT_BYTES       12
#define SL_RECORD_ALIVE_BYTES_MAX         (20 + 8 + 4 + 16 + 63 + 63 + SL_FIELDS_BYTES_MAX)
/*
 * A request for a single member's ALIVE record is padded to this length, so that the largest signed
 * reply fits within the anti-amplification limit.
 */
#define SL_CLAIM_REQUEST_BYTES \
    (SL_HEADER_BYTES + SL_SYNC_BODY_BYTES + SL_RECORD_ALIVE_BYTES_MAX + SL_TAIL_BYTES_MAX)
#define SL_RECORD_SIGNED 0x01 /* flag: the record ends with a signature */

enum sl_record_type {
#define SL_RECORD_ENUM(number, name, ...) SL_RECORD_##name = number,
    SL_MEMBER_RECORDS(SL_RECORD_ENUM) SL_FRAME_RECORDS(SL_RECORD_ENUM)
        SL_TRANSITIVE_TYPES(SL_RECORD_ENUM) SL_STATE_RECORDS(SL_RECORD_ENUM)
#undef SL_RECORD_ENUM
};

struct sl_record {
    uint8_t type;
    uint16_t length_bytes;
    uint64_t id;
    uint64_t word;
    uint64_t accuser_id;         /* 0 unless the record is an accusation */
    const uint8_t *signature;    /* points into the frame; NULL if unsigned */
    struct sl_identity identity; /* set only for ALIVE; the strings point into the frame */
};

struct sl_record_cursor {
    const uint8_t *at, *end;
};

/*
 * Parse and validate the next membership record, skipping types from 128 up. On success, the cursor
 * points just past it. Returns false at the end (*error is SL_WIRE_OK) or at a malformed record
 * (SL_WIRE_RECORD_BAD), where the cursor stops.
 */
bool sl_record_next(struct sl_record_cursor *cursor, struct sl_record *out,
                    enum sl_wire_error *error);

/*
 * Like sl_record_next(), but parse and validate only the type, length, ID, and state word, which
 * suffice to recognize an already known record.
 */
bool sl_record_next_prefix(struct sl_record_cursor *cursor, uint8_t *type, uint64_t *id,
                           uint64_t *word, enum sl_wire_error *error);

/*
 * The encoders return the record length, or 0 without writing anything if it exceeds `capacity`.
 * The word's status must match the type, and the identity must satisfy sl_identity_is_encodable().
 */
uint32_t sl_record_write_alive(uint8_t *out, uint32_t capacity, uint64_t id, uint64_t word,
                               const struct sl_identity *identity);
uint32_t sl_record_write_left(uint8_t *out, uint32_t capacity, uint64_t id, uint64_t word);
/* Encode the latest record that the member signed, which is either an ALIVE or a LEFT. */
uint32_t sl_record_write_signed(uint8_t *out, uint32_t capacity, uint64_t id,
                                const struct sl_identity *identity);
/*
 * Encode an unsigned accusation. The status in `word` selects the record type: SUSPECT, DEAD, or
 * (for status LEFT) REMOVED.
 */
uint32_t sl_record_write_accusation(uint8_t *out, uint32_t capacity, uint64_t id, uint64_t word,
                                    uint64_t accuser_id);
/* Writes a SUSPECT or DEAD with its accuser's signature. */
uint32_t sl_record_write_signed_accusation(uint8_t *out, uint32_t capacity, uint64_t id,
                                           uint64_t word, uint64_t accuser_id,
                                           const uint8_t signature[SL_SIGNATURE_BYTES]);
/* Fills exactly length_bytes (4..65535) with one PAD record: type, flags, length, then zeroes. */
void sl_record_write_pad(uint8_t *out, uint32_t length_bytes);

/*
 * Advance past the next transitive record (type 192 and up) and return its length, or 0 if there is
 * none. The records must already have passed the fast path's filter.
 */
uint32_t sl_record_next_transitive(struct sl_record_cursor *cursor);

/* Return the default traffic class for gossiping a record type. */
static inline enum sl_class sl_record_class(uint8_t type)
{
    switch (type) {
#define SL_RECORD_CASE(number, name, writer, min_bytes, max_bytes, status, traffic, ...) \
    case number:                                                                         \
        return SL_CLASS_##traffic;
        SL_MEMBER_RECORDS(SL_RECORD_CASE)
#undef SL_RECORD_CASE
    default:
        return type < SL_RECORD_TRANSITIVE_KV ? SL_CLASS_POLICY : SL_CLASS_STATE;
    }
}

/*
 * Read the next report of an unreachable zone. Such reports precede all other records. Returns
 * false if there is none or it is malformed.
 */
bool sl_record_next_zone_report(struct sl_record_cursor *cursor, uint64_t *zone_id);
/* Encode a record that reports a zone as unreachable. Returns SL_RECORD_ZONE_REPORT_BYTES. */
uint32_t sl_record_write_zone_report(uint8_t *out, uint64_t zone_id);

/* Bytes that sl_record_write_alive() would write. */
uint32_t sl_record_alive_bytes(const struct sl_identity *identity);

/*
 * Encode the identity of a LEFT or DEAD member for a node that never knew it. The result is an
 * ALIVE record marked with the status of `word`, which sl_record_next() restores. It reuses the
 * signature, if any, of the member's latest ALIVE or LEFT record.
 */
uint32_t sl_record_write_departed(uint8_t *out, uint32_t capacity, uint64_t id, uint64_t word,
                                  const struct sl_identity *identity);

/**
 * Hash the contents of an ALIVE record for anti-entropy.
 *
 * The key, certificate, and signature are excluded, because nodes that do not sign strip them.
 */
uint64_t sl_claim_content_hash(const struct sl_cluster *cluster,
                               const struct sl_identity *identity);

__END_DECLS
