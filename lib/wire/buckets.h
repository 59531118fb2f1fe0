/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The record by which two members find out how their stores of soft state or events differ
 * (WIRE.md, "Comparison of state"): many buckets of ids (hash_tree.h) of one depth, in rising
 * order, and for each bucket the sums of its parts, its items, or the items wanted. A bucket's
 * entry is short, because stores may differ in thousands of buckets. Pure functions, any thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/wire/record.h"

__BEGIN_DECLS

#define SL_BUCKETS_HEAD_BYTES 12
#define SL_BUCKET_HEAD_BYTES  3  /* the head of each bucket */
#define SL_BUCKET_COUNT_MAX   63 /* items or marks in one bucket */
#define SL_BUCKETS_DEPTH_MAX  32
#define SL_BUCKET_BITS_MAX    8
#define SL_BUCKET_ITEM_BYTES  12

enum sl_bucket_form {
    SL_BUCKET_SUMS,   /* a mark of 2 bytes for each of 2^count parts */
    SL_BUCKET_ITEMS,  /* ID mark, word (8 bytes), and content mark of all items */
    SL_BUCKET_WANTED, /* marks of the items whose records are asked for */
    SL_BUCKET_FORMS,
};

struct sl_bucket {
    uint32_t depth, number;
    uint8_t form, count;
    const uint8_t *bytes;
};

/* One record that is being read. */
struct sl_buckets {
    uint32_t depth, next; /* `next` is the least bucket number that may follow */
    const uint8_t *at, *end;
    uint32_t record_bytes;
};

/* The 16 bits of a sum or an item's id that go on the wire. They depend on the session's salt, so
 * that two values that collide differ in the next session. */
static inline uint16_t sl_bucket_mark(uint64_t hash, uint64_t salt)
{
    return (uint16_t)(hash * (salt | 1) >> 48);
}

/* Finds the next such record. Skips other types, and ends like sl_digest_next(). */
bool sl_buckets_next_record(struct sl_record_cursor *cursor, struct sl_buckets *out);
/* Reads its next bucket. false at the end, or if the rest breaks a rule. */
bool sl_buckets_next(struct sl_buckets *buckets, struct sl_bucket *out);

/* Writes records of buckets, one for each depth. Zero all fields except `out` first. */
struct sl_buckets_writer {
    uint8_t *out;
    uint32_t length_bytes;
    uint32_t head_at; /* offset of the last record */
    uint32_t depth, next;
};

/* Adds a bucket. Returns where its contents belong; NULL if they do not fit into room_bytes. */
uint8_t *sl_buckets_add(struct sl_buckets_writer *w, uint32_t room_bytes,
                        const struct sl_bucket *bucket);

__END_DECLS
