/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The end of a node on another program's port, in whatever order the program cleans up. */
#include "dataplane/datapath/runtime.h"
#include "lib/starling/dpdk.h"
#include "ports/device/port.h"

__BEGIN_DECLS

/* The node whose `failed` or `log` this thread is in; NULL: none. The callers of these hooks still
 * need the node, and may hold its locks, so it cannot be detached from there. */
extern __thread const struct sl_dpdk *sl_dpdk_in_hook;

/* rte_eal_cleanup() takes all of EAL's memory away, also the node's. */
bool sl_dpdk_has_lost_memory(const struct sl_dpdk *dpdk);

/* A thread that waits for others must be no reader meanwhile. The first function returns whether it
 * was one, for the second. */
bool sl_dpdk_go_offline(void);
void sl_dpdk_go_back(bool was_online);

__END_DECLS
