/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Detects that this node's [port] is in the network that the members call plane b, and its [port.b]
 * in their plane a. Such a node can join, but no member accepts its answers. Control thread. */
#include "lib/api/node_access.h"
#include "ports/monitor/alarms.h"

/* Call it once a second. self: this node's record. */
void sl_swap_watch_look(struct sl_alarms *alarms, const struct sl_node_access *node,
                        const struct sl_member_info *self);
