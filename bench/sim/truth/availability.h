/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The liveness invariants of failover groups, checked from the side of a client that caches ARP. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sim_node;
struct sim_world;

/* Return true if two nodes run normally, and have a lossless path that suits the lease. */
bool sim_nodes_work_together(const struct sim_node *a, const struct sim_node *b);

/*
 * Check VIP_SERVED, VIP_STEADY, and VIP_UNIQUE. Call at each sample, and after each action to see
 * short faults.
 */
void sim_availability_check(struct sim_world *world);

__END_DECLS
