/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Prints the results of a run as text or JSON. */
#include <stdio.h>

#include "bench/sim/report/results.h"

__BEGIN_DECLS

/* Real time and memory that a run took. */
struct sim_cost {
    uint64_t wall_ms, build_ms; /* build_ms is the setup time, included in wall_ms */
    uint64_t resident_mb;       /* peak RSS of the process */
};

/* Print the results of a run. Return true if all expectations and invariants held. */
bool sim_report_text(struct sim_world *world, const struct sim_cost *cost, FILE *out);
bool sim_report_json(struct sim_world *world, const struct sim_cost *cost, FILE *out);

__END_DECLS
