/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for item records: key-value state, user events, and policy records (WIRE.md, "State"). An
 * item's state word is its version followed by two status bits. All functions are pure.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/limits.h"
#include "lib/base/hash.h"
#include "lib/wire/record_prefix.h"

__BEGIN_DECLS

/* Status bits of an item's state word. An item with either bit set is not live. */
#define SL_ITEM_STATUS_BITS 2
#define SL_ITEM_HIDDEN      1u /* the originator is dead or has left; never transmitted */
#define SL_ITEM_DELETED     2u /* deleted by the originator, or expired */
#define SL_ITEM_STATUS      3u

#define SL_ITEM_VERSION_MAX ((1ull << 60) - 1) /* 36,000 years of microseconds */

/*
 * How far an item's version (a timestamp) may be ahead of the receiver's clock. Member generations
 * have the same limit (word.h).
 */
#define SL_ITEM_AHEAD_US (1000000ull << 30)

#define SL_STATE_HEAD_BYTES 30
#define SL_STATE_AT_HOPS    28
/* The tail of a signed record: the original TTL in milliseconds, and the signature. */
#define SL_STATE_TAIL_BYTES (4 + SL_SIGNATURE_BYTES)
#define SL_STATE_BYTES_MAX \
    (SL_STATE_HEAD_BYTES + 4 + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX + SL_STATE_TAIL_BYTES)
#define SL_SUMMARY_BYTES 16

struct sl_state_record {
    uint64_t id, word;
    uint64_t originator_id;
    uint32_t left_ms;  /* remaining TTL; valid only if has_ttl */
    uint8_t hops;      /* number of times the record has been forwarded */
    uint8_t key_bytes; /* 0 in a manifest (list of live keys); may be 0 in a tombstone */
    uint16_t value_bytes;
    bool has_ttl, is_number;
    const char *text;    /* the key, followed directly by the value */
    const uint8_t *tail; /* SL_STATE_TAIL_BYTES, or NULL if unsigned */
};

/* Return whether the type is one of SL_STATE_RECORDS. */
static inline bool sl_record_is_state(uint8_t type)
{
#define SL_RECORD_IF_STATE(number, name, kind) || type == (number)
    return false SL_STATE_RECORDS(SL_RECORD_IF_STATE);
#undef SL_RECORD_IF_STATE
}

static inline uint64_t sl_item_version(uint64_t word)
{
    return word >> SL_ITEM_STATUS_BITS;
}

/* Return the length of a record without a TTL. */
static inline uint32_t sl_state_record_bytes(uint32_t key_bytes, uint32_t value_bytes,
                                             bool is_signed)
{
    return SL_STATE_HEAD_BYTES + key_bytes + value_bytes + (is_signed ? SL_STATE_TAIL_BYTES : 0);
}

/* Derive an item's ID from its originator and key. The result is never 0. */
uint64_t sl_item_id(const struct sl_cluster *cluster, uint64_t originator_id, const char *key,
                    size_t key_bytes);

/*
 * Parse a record of one of the SL_STATE_RECORDS types. Returns false if it is malformed. The caller
 * must check that the ID matches the key.
 */
bool sl_state_record_read(const uint8_t *record, uint32_t length_bytes,
                          struct sl_state_record *out);
/* Encode a record. Returns its length, or 0 if it does not fit. */
uint32_t sl_state_record_write(uint8_t *out, uint32_t capacity, uint8_t type,
                               const struct sl_state_record *record);

/**
 * Hash the contents of an item for anti-entropy.
 *
 * The hop count, remaining TTL, and signature are excluded, because they can change in transit.
 */
uint64_t sl_state_content_hash(const struct sl_cluster *cluster,
                               const struct sl_state_record *record);

/* Zero the hop count and the remaining TTL, which change in transit and are not signed. */
void sl_state_record_clear_mutable(uint8_t *record);
/*
 * Clamp a signed record's remaining TTL, which a forwarder could have altered. The result is at
 * most the original TTL, and at least half of the time that remains by this node's clock. Returns
 * false if the record expired so long ago that it must be a replay.
 */
bool sl_state_record_clamp_ttl(uint8_t *record, const struct sl_state_record *parsed,
                               uint64_t wall_us);

/*
 * A manifest lists an originator's live items, in one or more parts (lib/gossip/items/manifest.h).
 * A part's value has log2 of the part count (1 byte), its index (2), and the low 32 bits of each
 * listed ID. A signed part fits in the smallest frame.
 */
#define SL_MANIFEST_HEAD_BYTES 3
#define SL_MANIFEST_MARK_BYTES 4
#define SL_MANIFEST_MARKS_MAX  88
#define SL_MANIFEST_BITS_MAX   16

static inline bool sl_state_record_is_manifest(const struct sl_state_record *record)
{
    return record->key_bytes == 0 && !(record->word & SL_ITEM_DELETED);
}
static inline uint32_t sl_manifest_part_bits(const struct sl_state_record *part)
{
    return (uint8_t)part->text[0];
}
static inline uint32_t sl_manifest_part_index(const struct sl_state_record *part)
{
    return sl_be16_load((const uint8_t *)part->text + 1);
}
/* Return the index of the part that covers an item, in a manifest of 2^bits parts. */
static inline uint32_t sl_manifest_index_for_id(uint64_t id, uint32_t bits)
{
    return (uint32_t)(id >> 32) & ((1u << bits) - 1);
}
uint64_t sl_manifest_part_id(const struct sl_cluster *cluster, uint64_t originator_id,
                             uint32_t index);
/*
 * Return whether the item's ID maps to this manifest part, but the part does not list it as live.
 */
bool sl_manifest_part_omits_item(const struct sl_state_record *part, uint64_t id);
/* Encode a manifest part's header or one entry. Both return the number of bytes written. */
uint16_t sl_manifest_write_header(uint8_t *value, uint32_t bits, uint32_t index);
uint16_t sl_manifest_write_entry(uint8_t *out, uint64_t id);

/* Numeric values are minimal-length, big-endian two's complement. Zero is encoded as no bytes. */
uint32_t sl_number_write(uint8_t out[8], int64_t number);
int64_t sl_number_read(const uint8_t *bytes, uint32_t length_bytes);

/* Summary of one store, which lets a peer detect divergence. */
struct sl_summary {
    uint8_t kind;       /* enum sl_store_kind */
    uint32_t unsettled; /* changes in the last second; 2^24 - 1 at most */
    uint64_t hash;      /* sum of item hashes of live items */
};

/* Parse the SUMMARY at the start of a frame's records. Returns false if there is none. */
bool sl_summary_read(const uint8_t *at, const uint8_t *end, struct sl_summary *out);
/* Encode a SUMMARY record. Returns its length, SL_SUMMARY_BYTES. */
uint32_t sl_summary_write(uint8_t *out, const struct sl_summary *summary);

/*
 * Return the originator ID of all policy records, which is never 0. It is independent of the
 * authority's key, so records signed with a new key replace those signed with the old one.
 */
uint64_t sl_authority_id(const struct sl_cluster *cluster);

/* The value of a policy record starts with the sl_signer_id() of its signing key. */
#define SL_POLICY_SIGNER_BYTES 2

__END_DECLS
