/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Deferred reclamation through a dedicated liburcu call_rcu thread, created on the control thread's
 * CPUs. The default thread would inherit the affinity of the first packet core to retire memory.
 */

#include "lib/base/grace_period.h"

__BEGIN_DECLS

struct rcu_head;

struct sl_reclaim {
    void *helper; /* liburcu's handle for the call_rcu thread (struct call_rcu_data) */
};

/*
 * Start the thread. Call on the control thread before the workers start. If `polls` is set, the
 * thread polls every 10 ms, so that packet cores need no system call to wake it. Return 0 or
 * -ENOMEM.
 */
int sl_reclaim_start(struct sl_reclaim *r, bool polls);

/* Wait for all pending callbacks and stop the thread. Call after the workers have stopped. */
void sl_reclaim_stop(struct sl_reclaim *r);

/*
 * Complete `ticket` after a grace period. Thread-safe and nonblocking. The application's own
 * call_rcu thread is unaffected.
 */
void sl_reclaim_retire(struct sl_reclaim *r, struct sl_retire_ticket *ticket);

/*
 * Run `done` on the call_rcu thread after a grace period, for callers that have an rcu_head instead
 * of a struct sl_retire_ticket. Thread-safe and nonblocking.
 */
void sl_reclaim_call_rcu(struct sl_reclaim *r, struct rcu_head *head,
                         void (*done)(struct rcu_head *head));

__END_DECLS
