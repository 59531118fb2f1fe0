/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Runs the scenario's actions when they are due. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

void sim_timeline_start(struct sim_world *world);
void sim_timeline_run(struct sim_world *world);

__END_DECLS
