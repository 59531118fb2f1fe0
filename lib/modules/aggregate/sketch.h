/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * An outline: a node's estimate of a key over all members, in a few numbers. Each node takes the
 * mean of its own outline and of those that it receives, and corrects it a little towards its own
 * samples. So the samples of all nodes count in every node's outline. Lost and repeated frames do
 * no harm, because nothing is added up. No outline leaves the range that the node's own samples
 * allow, so liars cannot move it further.
 *
 * It uses floating point, because no decision depends on it. Pure functions.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/aggregate/aggregate.h"

__BEGIN_DECLS

enum sl_sketch_part {
    SL_SKETCH_SHARE, /* share of the members that have the key */
    SL_SKETCH_MEAN,
    SL_SKETCH_MARKS /* percentiles: the first of them */
};

#define SL_SKETCH_MARK_COUNT 5
#define SL_SKETCH_PARTS      (SL_SKETCH_MARKS + SL_SKETCH_MARK_COUNT)

struct sl_sketch {
    double parts[SL_SKETCH_PARTS];
    double weight; /* number of outlines whose mean this is; 0: there is no outline */
};

/* `sum` becomes the mean of both. */
void sl_sketch_add(struct sl_sketch *sum, const struct sl_sketch *heard);
/* Corrects the outline by an estimate from the node's own samples. */
void sl_sketch_correct(struct sl_sketch *sketch, const struct sl_aggregate *own);
/* Uses the outline to improve an estimate from the node's own samples. */
void sl_sketch_apply(const struct sl_sketch *sketch, struct sl_aggregate *own);

__END_DECLS
