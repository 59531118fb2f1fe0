/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * What this node says over DPDK's telemetry socket, which EAL serves with threads of its own:
 * /starling/info, /starling/members and /starling/stats. These threads wait for the control thread,
 * because only that may ask the node. One node in a process, as DPDK's commands have no context.
 */
#include "lib/api/node_access.h"
#include "ports/loop/loop.h"

__BEGIN_DECLS

/* Adds itself to the loop, which closes it. 0, or -errno after logging one line. Control thread. */
int sl_telemetry_open(struct sl_loop *loop, const struct sl_node_access *node);

__END_DECLS
