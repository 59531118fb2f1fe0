/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A sketch is a compact estimate of a key's distribution across the cluster. Each node averages its
 * sketch with those it receives, then nudges it toward its own samples, so every sketch reflects
 * all nodes' samples. Averaging tolerates lost and duplicated frames. The result is clamped to the
 * local confidence interval, which limits an adversary's influence.
 *
 * Floating point is acceptable here because no protocol decision depends on the result.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/aggregate/aggregate.h"

__BEGIN_DECLS

enum sl_sketch_part {
    SL_SKETCH_SHARE, /* share of the members that have the key */
    SL_SKETCH_MEAN,
    SL_SKETCH_MARKS /* index of the first percentile */
};

#define SL_SKETCH_MARK_COUNT 5
#define SL_SKETCH_PARTS      (SL_SKETCH_MARKS + SL_SKETCH_MARK_COUNT)

struct sl_sketch {
    double parts[SL_SKETCH_PARTS];
    double weight; /* number of sketches averaged, or 0 if empty */
};

/* Add a received sketch to the running mean in `sum`. */
void sl_sketch_add(struct sl_sketch *sum, const struct sl_sketch *received);
/* Move the sketch toward the local estimate and clamp it to that estimate's error bounds. */
void sl_sketch_blend_local_estimate(struct sl_sketch *sketch, const struct sl_aggregate *own);
/* Refine a local estimate with the sketch. */
void sl_sketch_apply_to_aggregate(const struct sl_sketch *sketch, struct sl_aggregate *own);

__END_DECLS
