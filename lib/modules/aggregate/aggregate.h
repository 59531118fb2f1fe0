/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Statistics of a numeric key (kv_state.h) across all live members or one zone.
 *
 * Members gossip samples of a key only while it is requested, at a rate independent of cluster
 * size. Results are estimates with error bounds. Cluster-wide estimates are more precise than
 * per-zone ones, because nodes average them. With fewer than SL_SAMPLES_MAX members, results become
 * exact within seconds.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

/*
 * Engine command: request samples of a key for SL_AGGREGATE_REQUEST_TTL_NS. Repeat it to extend the
 * request. The key is not NUL-terminated. Return 0, -EINVAL for an invalid key, -EBUSY if
 * SL_AGGREGATES_MAX other keys are active, or an error of sl_kv_set().
 */
int sl_aggregate_request(struct sl_engine *engine, uint64_t now_ns, const void *key,
                         uint32_t bytes);

/*
 * Like sl_aggregate_request(), for read-only clients. It returns -EBUSY rather than use the last
 * free slot, so those clients cannot lock out others. It does nothing while more than half of the
 * request's TTL remains.
 */
int sl_aggregate_request_unprivileged(struct sl_engine *engine, uint64_t now_ns, const void *key,
                                      uint32_t bytes);

struct sl_aggregate {
    uint32_t member_count; /* live members, whether they have the key or not */
    uint32_t sample_count; /* members that the estimates are made from */
    double count;          /* members that have the key */
    double sum, mean;
    /*
     * Half-widths of the 99% confidence intervals, or 0 if exact. They are underestimates if a few
     * members dominate the sum, or if values changed in the last few seconds.
     */
    double count_error, sum_error, mean_error;
    double rank_error; /* error bound of the percentiles, in percentage points of rank */
    /*
     * Indexed by percentile, so [0] is the minimum and [100] the maximum. All zero if no sample has
     * a value.
     */
    int64_t percentiles[101];
};

/*
 * Compute the estimate for `zone`, or for the cluster if it is NULL. Thread-safe. Return false if
 * the key is not requested, no sample has arrived, or the zone has no live members.
 */
bool sl_aggregate_read(const struct sl_engine *engine, const char *key, size_t key_bytes,
                       const char *zone, struct sl_aggregate *out);

/* Accessors available through SL_NODE_MODULE(). */
struct sl_aggregate_access {
    /*
     * Like sl_aggregate_read(), but an empty `zone` selects the cluster, and sample_count is 0 if
     * there is no estimate.
     */
    int (*read)(void *context, const char *key, const char *zone, struct sl_aggregate *out);
};

__END_DECLS
