/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for BUCKETS records, used for anti-entropy of non-member stores (WIRE.md, "Comparison of
 * state"). A record lists ID buckets (hash_tree.h) of one depth in ascending order. Each has
 * sub-bucket sums, an item list, or a request list. Entries are compact because thousands of
 * buckets may differ.
 */
#include <stdint.h>

#include "lib/wire/record.h"

__BEGIN_DECLS

#define SL_BUCKETS_HEAD_BYTES 12
#define SL_BUCKET_HEAD_BYTES  3  /* per-bucket header */
#define SL_BUCKET_COUNT_MAX   63 /* entries per bucket */
#define SL_BUCKETS_DEPTH_MAX  32
#define SL_BUCKET_BITS_MAX    8
#define SL_BUCKET_ITEM_BYTES  12

enum sl_bucket_form {
    SL_BUCKET_SUMS,   /* a 2-byte fingerprint for each of 2^count sub-buckets */
    SL_BUCKET_ITEMS,  /* per item: ID fingerprint, state word, content fingerprint */
    SL_BUCKET_WANTED, /* ID fingerprints of the requested items */
    SL_BUCKET_FORMS,
};

struct sl_bucket {
    uint32_t depth, number;
    uint8_t form, count;
    const uint8_t *bytes;
};

/* Iterator over the buckets of one record. */
struct sl_buckets {
    uint32_t depth, next; /* `next` is the lowest possible next bucket number */
    const uint8_t *at, *end;
    uint32_t record_bytes;
};

/*
 * Reduce a hash or ID to a 16-bit fingerprint. The per-session salt keeps a collision from
 * recurring in later sessions.
 */
static inline uint16_t sl_bucket_fingerprint(uint64_t hash, uint64_t salt)
{
    return (uint16_t)(hash * (salt | 1) >> 48);
}

/* Find the next BUCKETS record. Returns false at the end or at a truncated record. */
bool sl_buckets_next_record(struct sl_record_cursor *cursor, struct sl_buckets *out);
/* Read the next bucket. Returns false at the end of the record or at a malformed bucket. */
bool sl_buckets_next(struct sl_buckets *buckets, struct sl_bucket *out);

/* Encoder that starts new records as needed. Initialize all fields except `out` to zero. */
struct sl_buckets_writer {
    uint8_t *out;
    uint32_t length_bytes;
    uint32_t head_at; /* offset of the last record */
    uint32_t depth, next;
};

/* Append a bucket header. Returns where to write the contents, or NULL if they do not fit. */
uint8_t *sl_buckets_add(struct sl_buckets_writer *w, uint32_t capacity,
                        const struct sl_bucket *bucket);

__END_DECLS
