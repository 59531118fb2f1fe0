/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects that this node's planes a and b are reversed relative to other members. Such a node can
 * join, but members reject its replies. Runs on the control thread.
 */
#include "lib/api/node_access.h"
#include "ports/monitor/alarms.h"

/* Raise or clear the planes-swapped alarm. Call this once per second. */
void sl_plane_swap_watch_poll(struct sl_alarms *alarms, const struct sl_node_access *node,
                              const struct sl_member_info *self);
