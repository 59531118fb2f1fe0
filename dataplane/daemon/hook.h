/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Event hook (hook.program). The sandboxed daemon cannot execute programs, so it forks a supervisor
 * process at startup. The supervisor runs the follower, `starling events --follow --exec`, and
 * restarts it if it exits. Both exit with the daemon. Called on the control thread.
 */
#include "dataplane/config/options.h"
#include "ports/control/follower.h"
#include "ports/monitor/alarms.h"

__BEGIN_DECLS

struct sl_hook {
    const char *program; /* empty if no hook is configured */
    enum sl_hook_events events;
    int mgr; /* pidfd of the supervisor process, or -1 if it was not started */
    const struct sl_follower *follower;
    struct sl_event_cursor cursor;
    uint64_t last_released; /* sequence number of the last vip-released event before `cursor` */
    uint64_t give_up_ns;    /* shutdown deadline for the hook, or 0 if not waiting yet */
};

/*
 * Fork the supervisor process, unless `program` is empty. Call before the daemon has threads or
 * secrets. All arguments must outlive the hook.
 */
void sl_hook_start(struct sl_hook *hook, const char *program, enum sl_hook_events events,
                   const char *control_socket);

/* Raise an alarm if the hook cannot run or keeps failing. Call once per second. */
void sl_hook_poll(const struct sl_hook *hook, struct sl_alarms *alarms);

/*
 * Return true if shutdown must wait for the hook to finish handling a vip-released event. The wait
 * is bounded.
 */
bool sl_hook_delays_shutdown(struct sl_hook *hook, const struct sl_node_access *node,
                             uint64_t now_ns);

__END_DECLS
