/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Finds the nodes of an action. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

/* Whether this node is among the given ones now; not for nodes that are drawn. */
bool sim_world_has(const struct sim_world *world, const struct sim_pick *who, uint32_t node);
/* Whether the verb can be applied to the node now. */
bool sim_node_fits(const struct sim_node *node, enum sim_verb verb);
/* Fills `chosen` with the given nodes to which the verb can be applied; random ones come in the
   order of the draw. */
uint32_t sim_world_pick(struct sim_world *world, const struct sim_pick *who, enum sim_verb verb,
                        uint32_t *chosen);
/* Like sim_world_pick(), but returns a set with one byte per node. The caller frees. */
uint8_t *sim_world_pick_set(struct sim_world *world, const struct sim_pick *who,
                            enum sim_verb verb);

__END_DECLS
