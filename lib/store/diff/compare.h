/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * One turn of a comparison of two stores of one kind: reads the other side's records and writes the
 * answer. Both sides run the same code; all state between turns is in the frames.
 *
 *   DIGESTS  answer: for each part whose hash differs, DIGESTS one level finer, or ITEMS if it
 *            probably has few items
 *   ITEMS    answer: records of items that the other side lacks, WANT for unknown hashes
 *   WANT     answer: the records of those items
 *
 * So log16(items) frames find a difference, for a few dozen bytes (Demers et al. 1987, section
 * 1.3; Merkle 1987). Records that find no room in the frame are left out; the next session finds
 * them.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/store/table/store.h"
#include "lib/wire/digest.h"

__BEGIN_DECLS

/* Items that one turn may hash: about 25 us; less for an unvalidated sender. */
#define SL_COMPARE_WORK             1024
/* The work limit for state other than members, whose stores are larger. Most of it goes to sums,
 * which are charged for twice the items that they read on average. */
#define SL_COMPARE_WORK_STATE       2048
#define SL_COMPARE_WORK_UNVALIDATED 256

struct sl_compare {
    /* set by the caller */
    const struct sl_store *store;
    uint64_t self_id;
    uint64_t now_ns;
    uint64_t salt;
    uint64_t first_id, last_id; /* ITEMS and WANT concern ids in here only */
    uint32_t live_count;        /* live items in the larger of the two stores */
    uint32_t work;              /* items that may still be hashed */
    uint32_t skip;              /* records that an earlier frame of this turn carried */
    uint8_t *out;
    uint32_t room_bytes;

    /* results */
    uint32_t length_bytes; /* written to out */
    uint32_t asks_bytes;   /* bytes of the written records that expect an answer */
    uint32_t written;      /* items' records written */
    bool left_out;         /* something found no room */
    uint64_t covered_id;   /* ITEMS were compared up to here: last_id, or less if out of room */
    uint32_t searched;     /* entries of wanted lists that items were compared with */
};

/* Answers all comparison records among these. Other records are skipped. */
void sl_compare_turn(struct sl_compare *c, const uint8_t *records, uint32_t bytes);

/* Like sl_compare_turn(), for other state: records of SL_RECORD_BUCKETS (WIRE.md, "Comparison of
 * state"). Sets live_count. */
void sl_compare_buckets_turn(struct sl_compare *c, const uint8_t *records, uint32_t bytes);
/* Begins the comparison of first_id..last_id, with buckets of this depth or, if a large share of
   the items differs, with lists of all. */
void sl_compare_buckets_ask(struct sl_compare *c, uint32_t depth, bool is_share_large);

/* Write a bucket's digests or items. false: no room, or more than one record can hold. */
bool sl_compare_write_digests(struct sl_compare *c, uint32_t depth, uint32_t bucket, uint32_t bits);
bool sl_compare_write_items(struct sl_compare *c, uint32_t depth, uint32_t bucket);

/* Writes an item's record, unless it is withheld or an earlier frame of this turn carried it.
 * false: no room. */
bool sl_compare_write_record(struct sl_compare *c, const struct sl_item *item, uint32_t room_bytes);

__END_DECLS
