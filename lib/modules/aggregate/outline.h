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

enum sl_outline_part {
    SL_OUTLINE_SHARE, /* share of the members that have the key */
    SL_OUTLINE_MEAN,
    SL_OUTLINE_MARKS /* percentiles: the first of them */
};

#define SL_OUTLINE_MARK_COUNT 5
#define SL_OUTLINE_PARTS      (SL_OUTLINE_MARKS + SL_OUTLINE_MARK_COUNT)

struct sl_outline {
    double parts[SL_OUTLINE_PARTS];
    double weight; /* number of outlines whose mean this is; 0: there is no outline */
};

/* `sum` becomes the mean of both. */
void sl_outline_add(struct sl_outline *sum, const struct sl_outline *heard);
/* Corrects the outline by an estimate from the node's own samples. */
void sl_outline_correct(struct sl_outline *outline, const struct sl_aggregate *own);
/* Uses the outline to improve an estimate from the node's own samples. */
void sl_outline_apply(const struct sl_outline *outline, struct sl_aggregate *own);

__END_DECLS
