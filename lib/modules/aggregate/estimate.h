/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Pure functions that estimate a key's statistics from samples. Floating point is acceptable,
 * because no protocol decision depends on the results.
 */
#include "lib/modules/aggregate/aggregate.h"
#include "lib/modules/aggregate/samples.h"

__BEGIN_DECLS

#define SL_ZONE_ALL UINT32_MAX

/*
 * Estimate from local samples only. `zone` is an index or SL_ZONE_ALL. Return false if there are no
 * samples or no members.
 */
bool sl_estimate_from_samples(const struct sl_samples *samples, uint32_t zone,
                              struct sl_aggregate *out);
/*
 * Like sl_estimate_from_samples(), but refine cluster-wide estimates with the gossiped sketch,
 * minima, and maxima.
 */
bool sl_estimate_aggregate(const struct sl_samples *samples, uint32_t zone,
                           struct sl_aggregate *out);

__END_DECLS
