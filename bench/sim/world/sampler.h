/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Periodically inspects the nodes to measure convergence and check invariants. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

void sim_sampler_create(struct sim_world *world);
void sim_sampler_run(struct sim_world *world);

__END_DECLS
