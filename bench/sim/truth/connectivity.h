/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Invariants that compare the nodes' views with which nodes can actually reach each other. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sim_node;
struct sim_world;

/**
 * Return true if no path has a fault beyond 1% loss, and no node is paused, has a link down, or
 * advertises a wrong address. The `clog`, `starve` and `revoke` actions are not considered.
 */
bool sim_connectivity_is_full(const struct sim_world *world);

/** Check that connected nodes have merged, and that unreachable members are down. */
void sim_connectivity_sample(struct sim_world *world);

/** Check that @p node, which has just completed its join, did not overlook a running seed. */
void sim_connectivity_check_join(const struct sim_node *node);

__END_DECLS
