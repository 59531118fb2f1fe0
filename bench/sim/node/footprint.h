/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Estimates the memory that a scenario needs. Nodes map their memory lazily, so a scenario that is
 * too large would otherwise run until the kernel kills it. */
#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

/** Exit with status 2 and a message if the estimate exceeds the machine's or container's memory. */
void sim_require_enough_memory(const struct sim_scenario *scenario);

__END_DECLS
