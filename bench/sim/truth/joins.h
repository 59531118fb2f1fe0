/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Measures join times. No join can succeed while all seeds have left, so that time is excluded. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sim_node;

/** Start timing the join of a node that is about to start. */
void sim_joins_start_timing(struct sim_node *node);

/**
 * Stop timing the unfinished join of a leaving node. The time so far counts as the join time, so
 * the node misses a deadline only if it was stuck.
 */
void sim_joins_stop_timing(struct sim_node *node);

__END_DECLS
