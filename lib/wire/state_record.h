/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Records of items that belong to a member: soft state and user events. See WIRE.md, "State". An
 * item's word is its version above two bits of status. Pure functions, any thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/limits.h"
#include "lib/base/hash.h"
#include "lib/wire/record_prefix.h"

__BEGIN_DECLS

/* The lowest bits of an item's word. Any of them means that the item is gone. */
#define SL_ITEM_STATUS_BITS 2
#define SL_ITEM_HIDDEN      1u /* its owner is gone in this node's view; never on the wire */
#define SL_ITEM_DELETED     2u /* deleted by its owner, or expired */
#define SL_ITEM_STATUS      3u

#define SL_ITEM_VERSION_MAX ((1ull << 60) - 1) /* 36,000 years of microseconds */

/* How far a version may be ahead of the receiver's clock: as far as a generation (word.h). */
#define SL_ITEM_AHEAD_US (1000000ull << 30)

#define SL_STATE_HEAD_BYTES 30
#define SL_STATE_AT_HOPS    28
/* The end of a signed record: the whole time to live (ms), and the owner's signature. */
#define SL_STATE_TAIL_BYTES (4 + SL_SIGNATURE_BYTES)
#define SL_STATE_BYTES_MAX \
    (SL_STATE_HEAD_BYTES + 4 + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX + SL_STATE_TAIL_BYTES)
#define SL_SUMMARY_BYTES 16

struct sl_state_record {
    uint64_t id, word;
    uint64_t owner_id;
    uint32_t left_ms;  /* until the item expires; meaningless unless has_ttl */
    uint8_t hops;      /* nodes that passed it on after its owner sent it */
    uint8_t key_bytes; /* 0: expired, or a part of a floor */
    uint16_t value_bytes;
    bool has_ttl, is_number;
    const char *text;    /* key, value */
    const uint8_t *tail; /* SL_STATE_TAIL_BYTES; NULL: the record is not signed */
};

/* Is it one of SL_STATE_RECORDS? */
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

/* Length of a record that has no time to live. */
static inline uint32_t sl_state_record_bytes(uint32_t key_bytes, uint32_t value_bytes,
                                             bool is_signed)
{
    return SL_STATE_HEAD_BYTES + key_bytes + value_bytes + (is_signed ? SL_STATE_TAIL_BYTES : 0);
}

/* The id of an owner's key; never 0. */
uint64_t sl_item_id(const struct sl_cluster *cluster, uint64_t owner_id, const char *key,
                    size_t key_bytes);

/* Reads a record of this length, whose type is one of SL_STATE_RECORDS. false: malformed. Does not
 * check that the id is the key's. */
bool sl_state_record_read(const uint8_t *record, uint32_t length_bytes,
                          struct sl_state_record *out);
/* Returns the bytes written; 0: no room. */
uint32_t sl_state_record_write(uint8_t *out, uint32_t room_bytes, uint8_t type,
                               const struct sl_state_record *record);

/**
 * Hash the contents of an item for anti-entropy.
 *
 * The hop count, remaining TTL, and signature are excluded, because they can change in transit.
 */
uint64_t sl_state_content_hash(const struct sl_cluster *cluster,
                               const struct sl_state_record *record);

/* Zeroes the fields that nodes change as they pass a record on, because these are not signed. */
void sl_state_record_blank(uint8_t *record);
/* Limits the time to live of a signed record that was read to what its owner and this wall clock
 * allow. A node that passed it on can at most double or halve what is left. false: the record
 * expired so far back that it must be a replay. */
bool sl_state_record_bound(uint8_t *record, const struct sl_state_record *read, uint64_t wall_us);

/* The value of a part of a floor (lib/gossip/items/manifest.h): bits (1 byte), index (2), marks. A
 * part fits the shortest frame, also with a signature. */
#define SL_MANIFEST_HEAD_BYTES 3
#define SL_MANIFEST_MARK_BYTES 4
#define SL_MANIFEST_MARKS_MAX  88
#define SL_MANIFEST_BITS_MAX   16

static inline bool sl_state_record_is_manifest(const struct sl_state_record *r)
{
    return r->key_bytes == 0 && !(r->word & SL_ITEM_DELETED);
}
static inline uint32_t sl_manifest_part_bits(const struct sl_state_record *part)
{
    return (uint8_t)part->text[0];
}
static inline uint32_t sl_manifest_part_index(const struct sl_state_record *part)
{
    return sl_be16_load((const uint8_t *)part->text + 1);
}
/* The part to which an item belongs, in a floor of 2^bits parts. */
static inline uint32_t sl_manifest_index_of(uint64_t id, uint32_t bits)
{
    return (uint32_t)(id >> 32) & ((1u << bits) - 1);
}
uint64_t sl_manifest_part_id(const struct sl_cluster *cluster, uint64_t owner_id, uint32_t index);
/* Does the item belong to this part, and have no mark in it? */
bool sl_manifest_part_omits(const struct sl_state_record *part, uint64_t id);
/* These two return the bytes written. */
uint16_t sl_manifest_part_begin(uint8_t *value, uint32_t bits, uint32_t index);
uint16_t sl_manifest_mark_write(uint8_t *out, uint64_t id);

/* Numbers as values: two's complement in network byte order, without needless bytes; 0 has none. */
uint32_t sl_number_write(uint8_t out[8], int64_t number);
int64_t sl_number_read(const uint8_t *bytes, uint32_t length_bytes);

/* What a node holds of one kind of state. */
struct sl_summary {
    uint8_t kind;       /* enum sl_store_kind */
    uint32_t unsettled; /* changes in the last second; 2^24 - 1 at most */
    uint64_t hash;      /* sum of item hashes of live items */
};

/* The summary at the beginning of a frame's records. false: there is none. */
bool sl_summary_read(const uint8_t *at, const uint8_t *end, struct sl_summary *out);
/* Returns SL_SUMMARY_BYTES. */
uint32_t sl_summary_write(uint8_t *out, const struct sl_summary *summary);

/* The id that owns all facts of a cluster, as a member owns its items; never 0. It does not depend
 * on the authority's key, so a fact under a new key replaces the one under the old key. */
uint64_t sl_authority_id(const struct sl_cluster *cluster);

/* The value of each fact begins with sl_signer_id() of the key that signed it. */
#define SL_POLICY_SIGNER_BYTES 2

__END_DECLS
