/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Collects the live members' decimal values of one key (kv_state.h) from the local replica. The
 * scan proceeds in pages, so that the reader can end its RCU read-side critical section and serve
 * other clients in between. A member that is live throughout the scan is counted exactly once.
 */
#include <stdint.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

/* Members per page. A page takes about a millisecond if nothing is in the CPU cache. */
#define SL_AGGREGATE_PAGE_MEMBERS 2048

struct sl_engine;

/* A scan in progress. To start one, zero it and set the key and the zone. */
struct sl_aggregate {
    char key[SL_KEY_BYTES_MAX];
    uint8_t key_bytes;
    char zone[SL_ZONE_BYTES_MAX + 1]; /* empty for all zones */
    uint64_t next_id;                 /* lowest member ID that has not been scanned */
    uint32_t member_count;            /* live members, whether they have the key or not */
    uint32_t non_integer_count;       /* members whose value is not an integer */
    uint32_t value_count;
    int64_t values[];
};

/**
 * Scan the next page. Any thread may call this inside a read-side critical section.
 *
 * @param engine
 *   An engine with key-value state enabled.
 * @param now_ns
 *   Engine time.
 * @param aggregate
 *   The scan, with space for SL_AGGREGATE_PAGE_MEMBERS more values.
 * @return
 *   True if more members remain.
 */
bool sl_aggregate_scan_page(const struct sl_engine *engine, uint64_t now_ns,
                            struct sl_aggregate *aggregate);

/* Accessors available through SL_NODE_MODULE(). */
struct sl_aggregate_access {
    /* Like sl_aggregate_scan_page(). Return 1, 0, or -EOPNOTSUPP if key-value state is disabled. */
    int (*scan_page)(void *context, struct sl_aggregate *aggregate);
};

__END_DECLS
