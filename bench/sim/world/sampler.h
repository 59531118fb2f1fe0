/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Checks views from outside: how many are right, and whether the invariants hold. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

void sim_sampler_create(struct sim_world *world);
void sim_sampler_run(struct sim_world *world);

__END_DECLS
