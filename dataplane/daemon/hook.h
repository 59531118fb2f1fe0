/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A program of the operator that runs for each event (hook.program). The node itself may start no
 * program once it is in its sandbox. So at its start it starts a keeper, and that starts
 * `starling events --follow --exec`, again if it ends. Both end with the node. Control thread.
 */
#include "dataplane/options/options.h"
#include "dataplane/report/troubles.h"
#include "ports/control/follower.h"

__BEGIN_DECLS

struct sl_hook {
    const char *program; /* empty: none */
    enum sl_hook_events events;
    int keeper; /* a pidfd; -1: it could not be started */
    struct sl_follower *follower;
};

/* Before the process has threads or secrets. What it is given must outlive it. */
void sl_hook_start(struct sl_hook *hook, const char *program, enum sl_hook_events events,
                   const char *control_socket);

/* Once a second: raises a trouble if events reach no program. */
void sl_hook_poll(const struct sl_hook *hook, struct sl_troubles *troubles);

__END_DECLS
