/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Evaluates node selectors at run time. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

/* Return true if the selector currently matches the node. Random selectors are not supported. */
bool sim_selector_matches(const struct sim_world *world, const struct sim_selector *selector,
                          uint32_t node);
/* Return true if an action of type `verb` can be applied to the node in its current state. */
bool sim_action_applies_to_node(const struct sim_node *node, enum sim_verb verb);
/* Store the selected nodes to which the action applies in `chosen`, and return their number. */
uint32_t sim_world_pick_nodes(struct sim_world *world, const struct sim_selector *selector,
                              enum sim_verb verb, uint32_t *chosen);
/* Like sim_world_pick_nodes(), but returns a set with one byte per node. The caller frees. */
uint8_t *sim_world_pick_node_set(struct sim_world *world, const struct sim_selector *selector,
                                 enum sim_verb verb);

__END_DECLS
