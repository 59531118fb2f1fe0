/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Records: the updates that a frame carries. A member's own claims (ALIVE, LEFT) and others'
 * accusations (SUSPECT, DEAD, REMOVED) are different types, so that a signature can prove who may
 * send which. See WIRE.md. Pure functions, any thread.
 *
 * Every record begins: type (1 byte), flags (1), length in bytes, all of the record (2). Types
 * below 128 and from 192 up go on: id (8), word (8).
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/base/hash.h"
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
/* A question for one claim is padded to this length, because unvalidated senders get no more bytes
 * than they sent. It leaves room for signed claims. */
#define SL_CLAIM_QUESTION_BYTES \
    (SL_HEADER_BYTES + SL_SYNC_BODY_BYTES + SL_RECORD_ALIVE_BYTES_MAX + SL_TAIL_BYTES_MAX)
#define SL_RECORD_SIGNED 0x01 /* flag: a signature ends the record */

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
    const uint8_t *signature;    /* SL_SIGNATURE_BYTES in the frame; NULL: not signed */
    struct sl_identity identity; /* ALIVE; its strings point into the frame */
};

struct sl_record_cursor {
    const uint8_t *at, *end;
};

/* Reads and validates the next record. Skips records of skippable types (>= 128). Returns false at
   the end of the records (*error = SL_WIRE_OK) and on a bad one (SL_WIRE_RECORD_BAD; the cursor
   stays there). After true, the record is the out->length_bytes bytes before cursor->at. */
bool sl_record_next(struct sl_record_cursor *cursor, struct sl_record *out,
                    enum sl_wire_error *error);

/* Reads and validates only type, length, id and word, which the stale filter needs; an ALIVE with a
   bad identity passes. To read the whole record, give sl_record_next() the bytes that the cursor
   moved over. */
bool sl_record_next_prefix(struct sl_record_cursor *cursor, uint8_t *type, uint64_t *id,
                           uint64_t *word, enum sl_wire_error *error);

/* The writers return the bytes written, or 0 if `room` does not suffice (then nothing was written).
   The word's status must fit the type and the identity must satisfy sl_identity_fits(). */
uint32_t sl_record_write_alive(uint8_t *out, uint32_t room_bytes, uint64_t id, uint64_t word,
                               const struct sl_identity *identity);
uint32_t sl_record_write_left(uint8_t *out, uint32_t room_bytes, uint64_t id, uint64_t word);
/* The claim that its member signed last: an ALIVE with this identity, or a LEFT. */
uint32_t sl_record_write_signed(uint8_t *out, uint32_t room_bytes, uint64_t id,
                                const struct sl_identity *identity);
/* word's status selects the type: SUSPECT, DEAD, or REMOVED for LEFT. */
uint32_t sl_record_write_accusation(uint8_t *out, uint32_t room_bytes, uint64_t id, uint64_t word,
                                    uint64_t accuser_id);
/* Writes a SUSPECT or DEAD with its accuser's signature. */
uint32_t sl_record_write_signed_accusation(uint8_t *out, uint32_t room_bytes, uint64_t id,
                                           uint64_t word, uint64_t accuser_id,
                                           const uint8_t signature[SL_SIGNATURE_BYTES]);
/* Fills exactly length_bytes (4..65535) with one PAD record: type, flags, length, then zeroes. */
void sl_record_write_pad(uint8_t *out, uint32_t length_bytes);

/* Moves past the next parcel (a record of a type from 192 up; transitives.h), after any other
 * records. Returns its length; 0: there is none. The records must be valid, as they are after the
 * filter. */
uint32_t sl_record_next_transitive(struct sl_record_cursor *cursor);

/* Usual class of a rumor that spreads this type. */
static inline enum sl_class sl_record_class(uint8_t type)
{
    switch (type) {
#define SL_RECORD_CASE(number, name, writer, least, most, status, traffic, ...) \
    case number:                                                                \
        return SL_CLASS_##traffic;
        SL_MEMBER_RECORDS(SL_RECORD_CASE)
#undef SL_RECORD_CASE
    default:
        return type < SL_RECORD_TRANSITIVE_SOFT ? SL_CLASS_POLICY : SL_CLASS_STATE;
    }
}

/* Reads the next zone report; they stand before all other records of a frame. false:
   there is none, or it is malformed (later readers skip it). */
bool sl_record_next_zone_report(struct sl_record_cursor *cursor, uint64_t *zone_id);
/* zone_id: derived from the zone's name in SL_HASH_ZONE_ID. Returns SL_RECORD_ZONE_REPORT_BYTES.
 */
uint32_t sl_record_write_zone_report(uint8_t *out, uint64_t zone_id);

/* Bytes that sl_record_write_alive() would write. */
uint32_t sl_record_alive_bytes(const struct sl_identity *identity);

/* Describes a LEFT or DEAD member to a node that never knew it: an ALIVE with a mark for the status
 * of `word`, with which it is also read. It has the signature of the LEFT or of the last claim. */
uint32_t sl_record_write_leaver(uint8_t *out, uint32_t room_bytes, uint64_t id, uint64_t word,
                                const struct sl_identity *identity);

/**
 * Hash the contents of a claim for anti-entropy.
 *
 * The key, certificate, and signature are excluded, because nodes that do not sign strip them.
 */
uint64_t sl_claim_content_hash(const struct sl_cluster *cluster,
                               const struct sl_identity *identity);

__END_DECLS
