/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Anti-entropy comparison of two stores (Demers et al. 1987, section 1.3; Merkle 1987). Each step
 * reads the peer's records and writes a reply. Both peers run the same code, and the frames carry
 * all state between steps. The replies are:
 *
 * - To DIGESTS: for each sub-bucket whose hash differs, DIGESTS of the next level, or ITEMS if the
 *   sub-bucket is likely to be small.
 * - To ITEMS: the records that the peer lacks, and a WANT for unknown hashes.
 * - To WANT: the requested records.
 *
 * Locating a difference takes log16(items) frames. Records that do not fit in the reply are left
 * for the next session. Call from any thread, inside an RCU read-side critical section.
 */
#include <stdint.h>

#include "lib/store/table/store.h"
#include "lib/wire/digest.h"

__BEGIN_DECLS

/*
 * Maximum number of members hashed to build one anti-entropy frame. It bounds the work to about 25
 * us.
 */
#define SL_COMPARE_WORK             1024
/*
 * Maximum number of items hashed to build one anti-entropy frame for stores other than the member
 * table. Most of this budget is spent on bucket sums, which are charged at twice their average item
 * count.
 */
#define SL_COMPARE_WORK_STATE       2048
#define SL_COMPARE_WORK_UNVALIDATED 256

struct sl_compare {
    /* set by the caller */
    const struct sl_store *store;
    uint64_t self_id;
    uint64_t now_ns;
    uint64_t salt;
    uint64_t first_id, last_id; /* inclusive ID range that ITEMS and WANT apply to */
    uint32_t live_count;        /* live items in the larger of the two stores */
    uint32_t work;              /* remaining budget, in items hashed */
    uint32_t skip; /* records to skip because an earlier frame of this reply carried them */
    uint8_t *out;
    uint32_t capacity;

    /* results */
    uint32_t length_bytes;  /* bytes written to `out` */
    uint32_t request_bytes; /* bytes of written records that expect a reply */
    uint32_t written;       /* number of item records written */
    bool is_truncated;      /* an item record did not fit */
    uint64_t covered_id;    /* last ID compared; below last_id if space or budget ran out */
    uint32_t searched;      /* upper bound on hash comparisons for requested items */
};

/* Write the reply to all DIGESTS, ITEMS, and WANT records. Other records are skipped. */
void sl_compare_build_reply(struct sl_compare *compare, const uint8_t *records, uint32_t bytes);

/*
 * Like sl_compare_build_reply(), for the BUCKETS records of non-member stores (WIRE.md, "Comparison
 * of state"). Sets live_count.
 */
void sl_compare_buckets_build_reply(struct sl_compare *compare, const uint8_t *records,
                                    uint32_t bytes);
/*
 * Write the request that starts a comparison of first_id..last_id with buckets of this depth. If
 * `many_differ`, list the items directly instead of sending sums.
 */
void sl_compare_buckets_build_request(struct sl_compare *compare, uint32_t depth, bool many_differ);

/* Write a DIGESTS or ITEMS record. Returns false if it does not fit or exceeds the work budget. */
bool sl_compare_write_digests(struct sl_compare *compare, uint32_t depth, uint32_t bucket,
                              uint32_t bits);
bool sl_compare_write_items(struct sl_compare *compare, uint32_t depth, uint32_t bucket);

/*
 * Write an item's record. Returns false if the output would exceed `capacity`. Returns true without
 * writing if sl_kind.is_withheld excludes the item, or if compare->skip is nonzero, in which case
 * compare->skip is decremented.
 */
bool sl_compare_write_record(struct sl_compare *compare, const struct sl_item *item,
                             uint32_t capacity);

__END_DECLS
