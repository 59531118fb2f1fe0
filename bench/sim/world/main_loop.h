/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Creates and runs a simulation. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

/* Build the initial cluster. Return 0 or -ENOMEM. */
int sim_world_create(struct sim_world *world, const struct sim_scenario *scenario, uint64_t seed);
void sim_world_destroy(struct sim_world *world);

/*
 * Run the simulation until `until_ns` after its start, or until the scenario ends if that is
 * earlier.
 */
void sim_world_run(struct sim_world *world, uint64_t until_ns);

__END_DECLS
