/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Statistics of a numeric key of soft state (soft_state.h) over all live members, or over those of
 * one zone. Members exchange samples of a key only while one of them asks for it, and at a byte
 * rate that does not grow with the cluster. So results are estimates, with their expected error;
 * estimates over all members are better than those over a zone, because nodes improve them
 * together. They are exact where a node has a sample of every member, as in clusters below
 * SL_SAMPLES_MAX members after a few seconds.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

/* Asks all members for samples of a key, for SL_AGGREGATE_ASKED_NS. Ask again within that time to
 * continue. A command (command.h) whose argument is the key, not terminated. 0, -EINVAL: the key is
 * empty or longer than SL_AGGREGATE_KEY_BYTES_MAX, -EBUSY: members ask for SL_AGGREGATES_MAX other
 * keys already, or an error of sl_soft_set(). */
int sl_aggregate_ask(struct sl_engine *engine, uint64_t now_ns, const void *key, uint32_t bytes);

/* Like sl_aggregate_ask(), for a caller that may not change the node. It leaves the last of the
 * SL_AGGREGATES_MAX places free, so that readers cannot keep all members from asking for a key.
 * It does nothing while the key is asked for during more than half of SL_AGGREGATE_ASKED_NS. */
int sl_aggregate_ask_as_reader(struct sl_engine *engine, uint64_t now_ns, const void *key,
                               uint32_t bytes);

struct sl_aggregate {
    uint32_t member_count; /* live members, whether they have the key or not */
    uint32_t sample_count; /* members that the estimates are made from */
    double count;          /* members that have the key */
    double sum, mean;
    /* In 99 of 100 cases the true value differs by less than these errors. They are too small if
     * few members hold most of the sum, because a sample may have none of them, or if much has
     * changed in the last seconds, because samples take time to arrive. 0: exact. */
    double count_error, sum_error, mean_error;
    double rank_error; /* error of the percentiles, in points of rank */
    /* [p]: p % of the values are not greater; [0] is the least and [100] the greatest. All 0 if no
     * sample has a value. */
    int64_t percentiles[101];
};

/* Estimates from the samples that this node has. zone: its name; NULL: all members. Any thread.
 * false: nobody asks for the key, no sample has come yet, or no live member is in the zone. */
bool sl_aggregate_read(const struct sl_engine *engine, const char *key, size_t key_bytes,
                       const char *zone, struct sl_aggregate *out);

/* Ports get these functions by SL_NODE_MODULE() of lib/api/node_access.h. */
struct sl_aggregate_access {
    /* Like sl_aggregate_read(). zone: its name; empty: all members. Where that returns false,
     * sample_count is 0. */
    int (*read)(void *context, const char *key, const char *zone, struct sl_aggregate *out);
};

__END_DECLS
