/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The liveness invariants of failover groups, checked from the side of a client that caches ARP. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sim_world;

/* Check VIP_SERVED, VIP_STEADY, and VIP_UNIQUE. Call at each sample, and after each action to see
 * short faults.
 */
void sim_availability_check(struct sim_world *world);

__END_DECLS
