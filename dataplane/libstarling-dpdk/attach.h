/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Teardown helpers for an embedded node, which must tolerate any cleanup order in the application.
 */
#include "dataplane/datapath/runtime.h"
#include "lib/starling/dpdk.h"

__BEGIN_DECLS

/*
 * The node whose `failed` or `log` callback this thread is running, or NULL. sl_dpdk_detach()
 * rejects that node, because the code that invoked the callback still uses it and may hold its
 * locks.
 */
extern thread_local const struct sl_dpdk *sl_dpdk_in_callback;

/* Return true if rte_eal_cleanup() has already unmapped the node's memory. */
bool sl_dpdk_is_memory_unmapped(const struct sl_dpdk *dpdk);

/*
 * Go RCU-offline before waiting for other threads. Pass the result to sl_dpdk_rcu_restore() to
 * restore the previous state.
 */
bool sl_dpdk_rcu_offline(void);
void sl_dpdk_rcu_restore(bool was_online);

__END_DECLS
