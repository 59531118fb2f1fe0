/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Runs the operator's program for each event (hook.program). The sandboxed node may not start
 * programs. So it forks a keeper process at its start, which runs `starling events --follow --exec`
 * and restarts that command if it ends. Both processes end with the node. Control thread.
 */
#include "dataplane/config/options.h"
#include "ports/control/follower.h"
#include "ports/monitor/alarms.h"

__BEGIN_DECLS

struct sl_hook {
    const char *program; /* empty: none */
    enum sl_hook_events events;
    int mgr; /* a pidfd; -1: it could not be started */
    const struct sl_follower *follower;
    struct sl_event_cursor cursor;
    uint64_t last_given; /* sequence of the last event vip-released before `cursor` */
    uint64_t give_up_ns; /* 0: the node does not wait for the program yet */
};

/* Call it before the process has threads or secrets. All arguments must outlive the hook. */
void sl_hook_start(struct sl_hook *hook, const char *program, enum sl_hook_events events,
                   const char *control_socket);

/* Call it once a second. It raises an alarm if events reach no program, or that keeps failing. */
void sl_hook_poll(const struct sl_hook *hook, struct sl_alarms *alarms);

/* Whether a node that has left must still wait, because the program has not finished an event
 * vip-released. The wait is bounded. */
bool sl_hook_delays_end(struct sl_hook *hook, const struct sl_node_access *node, uint64_t now_ns);

__END_DECLS
