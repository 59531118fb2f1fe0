/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for the anti-entropy records of the member table (WIRE.md, "Comparison"). They carry 32-bit
 * digests of ID buckets (hash_tree.h) or of individual members. All functions are pure.
 */
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/wire/record.h"

__BEGIN_DECLS

#define SL_DIGEST_HEAD_BYTES 12  /* header that precedes the digests */
#define SL_DIGEST_BITS_MAX   8   /* at most 2^8 sub-buckets */
#define SL_DIGEST_DEPTH_MAX  32  /* bucket numbers are 32 bits */
#define SL_DIGEST_HASHES_MAX 256 /* digests per record; bounds the work for one reply */
#define SL_DIFFERS_BYTES_MAX (SL_DIGEST_HEAD_BYTES + (1 << SL_DIGEST_BITS_MAX) / 8)

struct sl_digest {
    uint8_t type;        /* SL_RECORD_DIGESTS .. SL_RECORD_DIFFERS */
    uint8_t depth;       /* the bucket's ID prefix length, in bits */
    uint8_t bits;        /* DIGESTS, DIFFERS: log2 of the number of sub-buckets */
    uint16_t live_count; /* ITEMS: number of live members, which precede the tombstones */
    uint32_t bucket;
    uint32_t count;       /* number of digests or, for DIFFERS, of bits */
    const uint8_t *bytes; /* 4-byte digests or, for DIFFERS, an MSB-first bitmap */
};

/*
 * Reduce a hash to a 32-bit digest (multiply-shift, Dietzfelbinger 1997). The per-session salt
 * keeps a collision from recurring in later sessions.
 */
static inline uint32_t sl_digest_hash(uint64_t hash, uint64_t salt)
{
    return (uint32_t)(hash * (salt | 1) >> 32);
}

static inline uint32_t sl_digest_get_hash(const struct sl_digest *digest, uint32_t index)
{
    return sl_be32_load(digest->bytes + 4 * (uint64_t)index);
}

/* Length of the whole record. */
static inline uint32_t sl_digest_bytes(const struct sl_digest *digest)
{
    return SL_DIGEST_HEAD_BYTES +
           (digest->type == SL_RECORD_DIFFERS ? digest->count / 8 : 4 * digest->count);
}

/*
 * Read the next DIGESTS, ITEMS, WANT, or DIFFERS record, skipping other types and invalid records.
 * Returns false at the end or at a truncated record.
 */
bool sl_digest_next(struct sl_record_cursor *cursor, struct sl_digest *out);

/*
 * Write a record's header and, for DIFFERS, a zeroed bitmap. The caller writes the digests;
 * digest->bytes is ignored. Returns the full record length, or 0 if it does not fit.
 */
uint32_t sl_digest_write(uint8_t *out, uint32_t capacity, const struct sl_digest *digest);

__END_DECLS
