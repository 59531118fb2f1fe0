/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The machine that a node runs on: its clock, its name, address and zone, and a meter of its
 * traffic. */
#include "bench/sim/node/node.h"

__BEGIN_DECLS

/* Returns the time of the node's own clock; the world's if it never drifted. */
uint64_t sim_node_now_ns(const struct sim_node *node);
/* The first time of the world at which its own clock shows own_ns. */
uint64_t sim_node_world_ns(const struct sim_node *node, uint64_t own_ns);

/* Gives the node another address, and maybe another zone, from its next start on. */
void sim_node_move(struct sim_node *node, uint32_t zone);
/* Sets address and zone for a new life. */
void sim_node_settle(struct sim_node *node);
struct sl_endpoint sim_node_endpoint(const struct sim_node *node);
/* Its name, terminated; room for SL_NAME_BYTES_MAX + 1 bytes. Returns the length. */
uint32_t sim_node_name(const struct sim_node *node, char *name);
/* The other node of its name; NULL: there is none. */
struct sim_node *sim_node_namesake(const struct sim_node *node);
/* Whether another node runs under this node's name. */
bool sim_node_is_doubled(const struct sim_node *node);
/* Sets the identity with which a life begins or the node is formed. */
void sim_node_describe(const struct sim_node *node, struct sl_config *config);

void sim_node_has_joined(struct sim_node *node);
/* Gives the node a joiner's byte cap until `until_ns`. */
void sim_node_is_young_until(struct sim_node *node, uint64_t until_ns);
/* Counts bytes sent or received now; is_refused: frames that it did not accept. */
void sim_node_meter(struct sim_node *node, uint32_t bytes, bool is_refused);
/* Counts bytes that arrive while it is down. */
void sim_node_meter_down(struct sim_node *node, uint32_t bytes);

__END_DECLS
