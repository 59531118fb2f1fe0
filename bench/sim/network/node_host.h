/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The simulated host of a node: its clock, identity and bandwidth accounting. */
#include "bench/sim/node/node.h"

__BEGIN_DECLS

/* Return the node's local time, which includes its clock drift. */
uint64_t sim_node_now_ns(const struct sim_node *node);
/* Convert the node's local time to simulator time, rounding up. */
uint64_t sim_node_to_world_ns(const struct sim_node *node, uint64_t own_ns);

/* Give the node a new address at its next start, and a new zone unless `zone` is SIM_SAME_ZONE. */
void sim_node_schedule_address_change(struct sim_node *node, uint32_t zone);
/* Apply pending address and zone changes before the node starts. */
void sim_node_apply_address_change(struct sim_node *node);
struct sl_endpoint sim_node_endpoint(const struct sim_node *node);
/* Copy the name to a buffer of SL_NAME_BYTES_MAX + 1 bytes, and return its length. */
uint32_t sim_node_name(const struct sim_node *node, char *name);
/* Return the other node that has the same name, or NULL. */
struct sim_node *sim_node_with_same_name(const struct sim_node *node);
/* Return whether another node runs under this node's name. */
bool sim_node_has_name_conflict(const struct sim_node *node);
/* Fill in the node's name, zone, addresses and credentials. */
void sim_node_fill_identity(const struct sim_node *node, struct sl_config *config);

void sim_node_mark_joined(struct sim_node *node);
/* Apply the higher bandwidth limit of a joining node until `until_ns`. */
void sim_node_extend_join_bandwidth_limit(struct sim_node *node, uint64_t until_ns);
/* Account for a sent or received frame. If `is_exempt`, it does not count toward the limit. */
void sim_node_count_bytes(struct sim_node *node, uint32_t bytes, bool is_exempt);

/* Return true if state_bandwidth_limit applies to the frame, in place of bandwidth_limit. */
bool sim_has_state_limit(const struct sim_node *node, const uint8_t *frame);

/* Check a frame that the node sends against state_bandwidth_limit. */
void sim_node_count_log_bytes(struct sim_node *node, uint32_t bytes);
/* Account for a frame sent to a stopped node, and check the limit that applies to it. */
void sim_node_count_bytes_while_down(struct sim_node *node, const uint8_t *frame, uint32_t bytes);

__END_DECLS
