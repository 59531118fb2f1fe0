/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * What a numeric key of soft state (soft_state.h) is like over all live members, or over those of
 * one zone. Members exchange samples of a key only while one of them asks for it, and at most so
 * many bytes a second, however many they are. So results are estimates, with their expected error;
 * those of all members are better than those of a zone, because nodes improve them together. They
 * are exact where a node has a sample of every member, as in clusters below SL_SAMPLES_MAX members
 * after a few seconds.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

/* Asks all members for samples of a key, for SL_AGGREGATE_ASKED_NS. Ask again before that to go on.
 * As sl_command_run_fn, with the key without a zero. 0, -EINVAL: no key, or one of more than
 * SL_AGGREGATE_KEY_BYTES_MAX, -EBUSY: members ask for SL_AGGREGATES_MAX other keys already, or an
 * error of sl_soft_set(). */
int sl_aggregate_ask(struct sl_engine *engine, uint64_t now_ns, const void *key, uint32_t bytes);

/* Asks for somebody who may not change the node, and leaves the last of SL_AGGREGATES_MAX places to
 * those who may. Without that, any reader could keep all members from asking for a key. */
int sl_aggregate_ask_as_reader(struct sl_engine *engine, uint64_t now_ns, const void *key,
                               uint32_t bytes);

struct sl_aggregate {
    uint32_t member_count; /* live members, whether they have the key or not */
    uint32_t sample_count; /* members that the estimates are made from */
    double count;          /* members that have the key */
    double sum, mean;
    /* In 99 of 100 cases the true value is nearer than this. Too small if few members hold most of
     * the sum, because a sample may have none of them, or if much has changed in the last seconds,
     * because samples take some to arrive. 0: exact. */
    double count_error, sum_error, mean_error;
    double rank_error; /* of percentiles, in points */
    /* [p]: p % of the values are not greater; [0] is the least and [100] the greatest. All 0 if no
     * sample has a value. */
    int64_t percentiles[101];
};

/* Estimates from the samples that this node has. zone: its name; NULL: all members. Any thread.
 * false: nobody asks for the key, no sample has come yet, or no live member is in the zone. */
bool sl_aggregate_read(const struct sl_engine *engine, const char *key, size_t key_bytes,
                       const char *zone, struct sl_aggregate *out);

__END_DECLS
