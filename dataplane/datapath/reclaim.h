/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Grace periods for what readers may still see: one liburcu call_rcu helper thread, made at start
 * on the control thread's CPUs (the default one would inherit the CPU of whichever packet core
 * first retired something).
 */
#include <stdbool.h>

#include "lib/api/grace_period.h"

__BEGIN_DECLS

struct rcu_head;

struct sl_reclaim {
    void *helper; /* struct call_rcu_data */
};

/* Control thread, before workers start. With `polls` the helper looks for work every 10 ms, so that
 * a packet core makes no system call to wake it; otherwise it sleeps. Returns 0 or -ENOMEM. */
int sl_reclaim_start(struct sl_reclaim *r, bool polls);

/* Control thread, after the workers ended: waits for every retired ticket, ends the helper. */
void sl_reclaim_stop(struct sl_reclaim *r);

/* Any thread may call it; it does not block. A program that uses liburcu itself keeps its own
 * call_rcu helper. */
void sl_reclaim_retire(struct sl_reclaim *r, struct sl_retire_ticket *ticket);

/* Makes the helper thread run `done` after a grace period, to free memory that has no ticket. Any
 * thread may call it; it does not block. */
void sl_reclaim_call(struct sl_reclaim *r, struct rcu_head *head,
                     void (*done)(struct rcu_head *head));

__END_DECLS
