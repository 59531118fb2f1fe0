/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * DPDK telemetry commands: /starling/info, /starling/members, and /starling/stats. DPDK's telemetry
 * threads pass each request to the control thread, which is the only one that may query the node.
 * Only one node per process can use telemetry, because the callbacks have no context argument.
 */
#include "lib/host/node_access.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/*
 * Register the commands and add an event source to the loop, which will close it. Call on the
 * control thread. Returns 0, or a negative errno value after logging the error.
 */
int sl_telemetry_open(struct sl_loop *loop, const struct sl_node_access *node);

__END_DECLS
