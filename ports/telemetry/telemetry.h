/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* This node's commands on DPDK's telemetry socket: /starling/info, /starling/members and
 * /starling/stats. EAL's threads serve the socket and wait for the control thread, which alone may
 * query the node. A process has one such node, because DPDK's commands have no context. */
#include "lib/api/node_access.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/* Adds itself to the loop, which closes it. 0, or -errno after logging one line. Control thread. */
int sl_telemetry_open(struct sl_loop *loop, const struct sl_node_access *node);

__END_DECLS
