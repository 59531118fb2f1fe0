/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The nodes' own estimates of how long a change takes. They are read while nodes write, because the
 * true times are those of the same writes. */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sim_world;

#define SIM_ESTIMATES_KEPT  256
#define SIM_ESTIMATES_RANKS 3 /* the nodes at 1 %, 50 % and 99 % */

struct sim_estimates {
    uint64_t next_ns; /* earliest time of the next reading */
    uint32_t count;   /* readings so far; only the latest are kept */
    uint64_t read_ns[SIM_ESTIMATES_RANKS][SIM_ESTIMATES_KEPT];
};

void sim_estimates_written(struct sim_world *world);
/* Sets the metrics of a finished run to the medians of the readings. */
void sim_estimates_finish(struct sim_world *world);

__END_DECLS
