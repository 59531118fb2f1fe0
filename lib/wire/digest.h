/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The records by which two members find out how their views differ (WIRE.md, "Comparison"): hashes
 * of 32 bits for the parts of a bucket of ids (hash_tree.h) or for single members. Their types are
 * skippable: a receiver that does not compare ignores them. Pure functions, any thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/wire/record.h"

__BEGIN_DECLS

#define SL_DIGEST_HEAD_BYTES 12  /* the head of each record, before the hashes */
#define SL_DIGEST_BITS_MAX   8   /* parts of one bucket: 2^8 */
#define SL_DIGEST_DEPTH_MAX  32  /* the parts' numbers fit 32 bits */
#define SL_DIGEST_HASHES_MAX 256 /* in one record: bounds the work for one answer */
#define SL_DIFFERS_BYTES_MAX (SL_DIGEST_HEAD_BYTES + (1 << SL_DIGEST_BITS_MAX) / 8)

struct sl_digest {
    uint8_t type;        /* SL_RECORD_DIGESTS .. SL_RECORD_DIFFERS */
    uint8_t depth;       /* the bucket's depth */
    uint8_t bits;        /* DIGESTS, DIFFERS: its parts are 2^bits buckets of depth + bits */
    uint16_t live_count; /* ITEMS: the first live_count hashes are of live members; those of gone
                            members follow */
    uint32_t bucket;
    uint32_t count;       /* hashes; DIFFERS: parts */
    const uint8_t *bytes; /* count hashes of 4 bytes; DIFFERS: a bit per part, the first highest */
};

/* The 32 bits of a sum or item hash that go on the wire. They depend on the session's salt, so that
   two hashes that collide differ in the next session (multiply-shift, Dietzfelbinger 1997). */
static inline uint32_t sl_digest_hash(uint64_t hash, uint64_t salt)
{
    return (uint32_t)(hash * (salt | 1) >> 32);
}

static inline uint32_t sl_digest_at(const struct sl_digest *digest, uint32_t index)
{
    return sl_be32_load(digest->bytes + 4 * (uint64_t)index);
}

/* Length of the whole record. */
static inline uint32_t sl_digest_bytes(const struct sl_digest *digest)
{
    return SL_DIGEST_HEAD_BYTES +
           (digest->type == SL_RECORD_DIFFERS ? digest->count / 8 : 4 * digest->count);
}

/* Reads the next valid record of these types; false at the end. Skips other types and records that
   break a rule of their type. A record that overruns ends the iteration (the filter lets no such
   frame pass). */
bool sl_digest_next(struct sl_record_cursor *cursor, struct sl_digest *out);

/* Writes the head of a record of digest->count hashes (DIFFERS: parts, marked as equal) from all
   fields except `bytes`; the caller writes the hashes behind it. Returns the bytes of the whole
   record, 0 if `room` does not suffice. */
uint32_t sl_digest_write(uint8_t *out, uint32_t room_bytes, const struct sl_digest *digest);

__END_DECLS
