/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Record validation shared by the store backends. It verifies and deduplicates policy records, and
 * detects data loss by comparing each full listing with earlier ones. Not thread-safe.
 */
#include "lib/base/hash.h"
#include "ports/modules/authority/source.h"

/*
 * Cache entry for a verified record, keyed by a hash of its JSON. Avoids repeated signature checks.
 */
struct sl_intake_cache_entry {
    uint64_t digest, revision; /* the slot is free if digest is 0 */
};

struct sl_intake {
    const struct sl_authority_store *store;
    struct sl_authority_callbacks callbacks;
    struct sl_cluster cluster;
    struct sl_hash_key secret;
    struct sl_intake_cache_entry *seen;
    uint32_t seen_count, seen_capacity; /* the capacity is a power of two, or 0 */
    uint64_t max_revision;              /* highest revision of any verified record */
    uint32_t max_count;                 /* highest record count seen; records are never deleted */
    /*
     * Value of max_revision when the listing started. If the listing ends with a lower revision,
     * the store has lost records.
     */
    uint64_t list_min_revision;
    uint32_t list_min_count; /* max_count at the start of the listing */
    bool has_lost;           /* the last listing was missing records */
    bool list_has_bad;       /* an invalid record was seen since the listing started */
    bool raised[SL_AUTHORITY_ALARMS];
};

/* Initialize the record verifier. `store` must outlive it. Return 0 or -errno. */
int sl_intake_open(struct sl_intake *in, const struct sl_authority_store *store,
                   const struct sl_authority_callbacks *callbacks);
void sl_intake_close(struct sl_intake *in);

void sl_intake_begin_store_listing(struct sl_intake *in);

/*
 * Verify and deliver a JSON record. `where` identifies it in messages. Return its revision, or
 * raise an alarm and return 0 if it is invalid.
 */
uint64_t sl_intake_process_record(struct sl_intake *in, const char *where, const char *text,
                                  size_t bytes);

/*
 * Finish a listing of `count` valid records. `revision` is the maximum of their revisions and the
 * store's counter.
 */
void sl_intake_end_store_listing(struct sl_intake *in, uint64_t revision, uint32_t count);

/* Report that the store responded. `is_complete` means that all its records have been processed. */
void sl_intake_report_heartbeat(struct sl_intake *in, uint64_t revision, bool is_complete);

/* Reports whether the store's servers belong to different clusters. */
void sl_intake_report_cluster_mismatch(struct sl_intake *in, bool is_mismatch);

/* Raise the alarm for an unreadable store. */
void sl_intake_report_unreachable(struct sl_intake *in, const char *reason, const char *advice);
/* Clear the alarm for an unreadable store. */
void sl_intake_report_reachable(struct sl_intake *in);
