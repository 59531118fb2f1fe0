/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A finished run, for people or as one JSON object. */
#include <stdio.h>

#include "bench/sim/report/figures.h"

__BEGIN_DECLS

/* Real time and memory that a run took. */
struct sim_cost {
    uint64_t wall_ms, build_ms; /* build_ms: part of wall_ms, to build the cluster */
    uint64_t resident_mb;       /* highest of the process so far */
};

/* Each returns whether all expectations and invariants held. */
bool sim_report_text(struct sim_world *world, const struct sim_cost *cost, FILE *out);
bool sim_report_json(struct sim_world *world, const struct sim_cost *cost, FILE *out);

__END_DECLS
