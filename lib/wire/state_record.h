/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for item records: key-value state, user events, and policy records (WIRE.md, "State"). An
 * item's state word is its version followed by two status bits. All functions are pure.
 */
#include <stdint.h>

#include "lib/base/hash.h"
#include "lib/host/limits.h"
#include "lib/wire/item_version.h"
#include "lib/wire/record_prefix.h"

__BEGIN_DECLS

/* Status bits of an item's state word. An item with either bit set is not live. */
#define SL_ITEM_STATUS_BITS 2
#define SL_ITEM_HIDDEN      1u /* the run that wrote the item has ended; never transmitted */
#define SL_ITEM_DELETED     2u /* deleted by the originator, or expired */
#define SL_ITEM_STATUS      3u

#define SL_ITEM_VERSION_MAX ((1ull << 60) - 1) /* in the year 4253 */

/*
 * How far an item's version (a timestamp) may be ahead of the receiver's clock. Member generations
 * have the same limit (word.h).
 */
#define SL_ITEM_AHEAD_US (1000000ull << 30)

#define SL_STATE_HEAD_BYTES  30
#define SL_STATE_AT_HOPS     28
/* The stamp of a key-value record: its run and its digest. */
#define SL_STATE_STAMP_BYTES 8
/* The tail of a signed record: the original TTL in milliseconds, and the signature. */
#define SL_STATE_TAIL_BYTES  (4 + SL_SIGNATURE_BYTES)
#define SL_STATE_BYTES_MAX                                                                    \
    (SL_STATE_HEAD_BYTES + 4 + SL_STATE_STAMP_BYTES + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX + \
     SL_STATE_TAIL_BYTES)
#define SL_SUMMARY_BYTES 16

struct sl_state_record {
    uint64_t id, word;
    uint64_t originator_id;
    uint32_t left_ms;  /* remaining TTL; valid only if has_ttl */
    uint8_t hops;      /* number of times the record has been forwarded */
    uint8_t key_bytes; /* 0 in an expired event */
    uint16_t value_bytes;
    bool has_ttl;        /* in a tombstone: the key was deleted because it expired */
    const char *text;    /* the key, followed directly by the value */
    const uint8_t *tail; /* SL_STATE_TAIL_BYTES, or NULL if unsigned */

    /* Key-value records only, which are the entries of a change log. Otherwise all are 0. */
    uint32_t run;         /* identifies the run of the originator; never 0 */
    uint32_t digest;      /* sum of the hashes of the originator's entries after this change */
    uint64_t hash;        /* sl_log_entry_hash(); not transmitted */
    uint8_t local_status; /* status bits that apply only on this node; not transmitted */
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

/* Return the Unix time at which a key or an event was written, by its originator's clock. */
static inline uint64_t sl_item_written_us(uint64_t word)
{
    return sl_version_to_us(sl_item_version(word));
}

/* Return the length of a record without a TTL or a stamp. */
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
/* Return true if the fields of a parsed record are within their limits and consistent. */
bool sl_state_record_is_valid(const struct sl_state_record *record);

/* Convert between a record and the byte that holds its key length and has_ttl. */
uint8_t sl_state_record_pack_flags(const struct sl_state_record *record);
void sl_state_record_unpack_flags(struct sl_state_record *record, uint8_t flags);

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
