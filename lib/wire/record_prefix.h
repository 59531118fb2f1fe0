/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Inline parsing of the record prefix (type, length, ID, and state word). Most records are dropped
 * as stale based on the prefix alone. Code outside lib/ should use record.h.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/host/word.h"
#include "lib/wire/record.h"

/* Field offsets; see WIRE.md. */
#define SL_RECORD_AT_ID       4
#define SL_RECORD_AT_WORD     12
#define SL_RECORD_AT_ACCUSER  20 /* accuser's ID in a SUSPECT, DEAD, or REMOVED */
#define SL_RECORD_AT_PORTS    20 /* UDP ports for IPv4 and IPv6 in an ALIVE */
#define SL_RECORD_AT_LENGTHS  24 /* name, zone, and extension field lengths in an ALIVE */
#define SL_RECORD_AT_HAS_LEFT 27

/*
 * Values of the byte at SL_RECORD_AT_HAS_LEFT when an ALIVE record only supplies the identity of a
 * member that has left or died. The value is 0 for a live member.
 */
#define SL_RECORD_MARK_LEFT     1
#define SL_RECORD_MARK_DEAD     2
/* Flag in the same byte: the contents are from an earlier incarnation than the state word. */
#define SL_RECORD_MARK_OUTDATED 4

#define SL_RECORD_AT_VARIABLE 28 /* in an ALIVE: addresses, strings and fields */

/* The header of every record: type, flags, and length. */
#define SL_RECORD_HEAD_BYTES 4

/*
 * Valid length and state word ranges for a record type. A single comparison checks both the status
 * and sl_word_is_acceptable(): rotating (word - word_min) right by two moves a wrong status into
 * the top bits, so the result exceeds word_span.
 */
struct sl_record_rule {
    uint32_t bytes_min, bytes_span;
    uint64_t word_min, word_span;
};

#define SL_RECORD_WORD_MIN(status) (1ull << (SL_REFUTATION_BITS + 2) | (status))
#define SL_RECORD_WORD_SPAN \
    ((SL_GENERATION_MAX << SL_REFUTATION_BITS | SL_REFUTATION_MAX) - (1ull << SL_REFUTATION_BITS))

#define SL_RECORD_RULE(number, name, writer, min_bytes, max_bytes, status, ...) \
    {min_bytes, (max_bytes) - (min_bytes), SL_RECORD_WORD_MIN(SL_##status),     \
     SL_RECORD_WORD_SPAN - (SL_##status != SL_ALIVE)},

/*
 * Validation rules, indexed by record type. The entries of unused types are zero, so no record
 * passes them.
 */
static const struct sl_record_rule SL_RECORD_RULES[8] = {{0, 0, 0, 0},
                                                         SL_MEMBER_RECORDS(SL_RECORD_RULE)};

/* Return whether a membership record type is issued by a node other than its subject. */
static inline bool sl_record_is_accusation(uint8_t type)
{
    enum { SUBJECT, OTHER };
#define SL_RECORD_IF_SUBJECT(number, name, writer, ...) || ((writer) == SUBJECT && type == (number))
    return !(false SL_MEMBER_RECORDS(SL_RECORD_IF_SUBJECT));
#undef SL_RECORD_IF_SUBJECT
}

#define SL_RECORD_EQUAL_BIT(number, name, w, l, m, s, t, equal, ...) | equal##u << number

/* Bitmask of the types that can be updates even if their state word equals the stored one. */
#define SL_RECORDS_UPDATE_IF_EQUAL (0u SL_MEMBER_RECORDS(SL_RECORD_EQUAL_BIT))

/* A membership record whose prefix has been validated. */
struct sl_record_prefix {
    const uint8_t *at;
    uint64_t id, word;
    uint32_t length_bytes;
    uint8_t type;
};

/* Return the accuser's ID, or 0 if the record is not an accusation. */
static inline uint64_t sl_record_accuser_id(const struct sl_record_prefix *record)
{
    return sl_record_is_accusation(record->type) ? sl_be64_load(record->at + SL_RECORD_AT_ACCUSER)
                                                 : 0;
}

static inline bool sl_record_word_is_valid(const struct sl_record_rule *rule, uint64_t word)
{
    uint64_t above = word - rule->word_min;
    return (above >> 2 | above << 62) <= rule->word_span;
}

/* Parse the prefix of an unsigned membership record. Returns the record length, or 0 if invalid. */
static inline uint32_t sl_record_prefix_read(const uint8_t *at, size_t left, uint8_t *type,
                                             uint64_t *id, uint64_t *word)
{
    if (left < SL_RECORD_PREFIX_BYTES)
        return 0;
    uint32_t head = sl_be32_load(at), length = head & 0xffff;
    if ((head >> 16 & 0xf8ff) != 0) /* nonzero flags, or a type above 7 */
        return 0;
    const struct sl_record_rule *rule = &SL_RECORD_RULES[head >> 24];
    if (length > left || length - rule->bytes_min > rule->bytes_span)
        return 0;
    *type = (uint8_t)(head >> 24);
    *id = sl_be64_load(at + SL_RECORD_AT_ID);
    *word = sl_be64_load(at + SL_RECORD_AT_WORD);
    return *id != 0 && sl_record_word_is_valid(rule, *word) ? length : 0;
}

static inline bool sl_record_is_signed(const uint8_t *record)
{
    return record[1] == SL_RECORD_SIGNED;
}

/* Like sl_record_prefix_read(), for a signed ALIVE, LEFT, SUSPECT, or DEAD record. */
static inline uint32_t sl_record_signed_read(const uint8_t *at, size_t left, uint8_t *type,
                                             uint64_t *id, uint64_t *word)
{
    if (left < SL_RECORD_PREFIX_BYTES || !sl_record_is_signed(at) || *at < SL_RECORD_ALIVE ||
        *at > SL_RECORD_DEAD)
        return 0;
    const struct sl_record_rule *rule = &SL_RECORD_RULES[*at];
    uint32_t length = sl_be16_load(at + 2);
    uint32_t tail = *at == SL_RECORD_ALIVE ? SL_TAIL_BYTES : SL_SIGNATURE_BYTES;
    uint32_t more = *at == SL_RECORD_ALIVE ? SL_CERTIFICATE_BYTES : 0;
    if (length > left || length - rule->bytes_min - tail > rule->bytes_span + more)
        return 0;
    *type = *at;
    *id = sl_be64_load(at + SL_RECORD_AT_ID);
    *word = sl_be64_load(at + SL_RECORD_AT_WORD);
    return *id != 0 && sl_record_word_is_valid(rule, *word) ? length : 0;
}

/* Return the length of the record at `at`, or 0 if it is not skippable or is truncated. */
static inline uint32_t sl_record_skippable_bytes(const uint8_t *at, size_t left)
{
    if (left < SL_RECORD_HEAD_BYTES || *at < SL_RECORD_SKIPPABLE)
        return 0;
    uint32_t length = sl_be16_load(at + 2);
    return length < SL_RECORD_HEAD_BYTES || length > left ? 0 : length;
}

/*
 * Advance to the next membership record and parse its prefix, leaving the cursor at its start.
 * Returns its length, or 0 at the end or at a malformed record.
 */
static inline uint32_t sl_record_prefix_find(struct sl_record_cursor *cursor, uint8_t *type,
                                             uint64_t *id, uint64_t *word,
                                             enum sl_wire_error *error)
{
    for (;;) {
        size_t left = (size_t)(cursor->end - cursor->at);
        uint32_t length = sl_record_prefix_read(cursor->at, left, type, id, word);
        *error = SL_WIRE_OK;
        if (__builtin_expect(length != 0, 1))
            return length;
        length = sl_record_signed_read(cursor->at, left, type, id, word);
        if (length != 0)
            return length;
        length = sl_record_skippable_bytes(cursor->at, left);
        if (length == 0) {
            *error = left == 0 ? SL_WIRE_OK : SL_WIRE_RECORD_BAD;
            return 0;
        }
        cursor->at += length;
    }
}
