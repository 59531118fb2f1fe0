/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Event hook (hook.program). The sandboxed daemon cannot execute programs, so the broker runs the
 * follower, `starling events --follow --exec`. Called on the control thread.
 */
#include "dataplane/config/options.h"
#include "ports/management/alarms/alarms.h"
#include "ports/management/control/follower.h"
#include "ports/os/children.h"

__BEGIN_DECLS

struct sl_hook {
    const char *program; /* empty if no hook is configured */
    enum sl_hook_events events;
    const char *queries; /* NULL unless `events` is SL_HOOK_QUERIES */
    const char *control_socket;
    char released_path[PATH_MAX]; /* see struct sl_follower */
    struct sl_child child;
    const struct sl_follower *follower; /* the child's status, or NULL if no hook is configured */
    struct sl_event_cursor cursor;
    uint64_t last_released; /* sequence number of the last group-released event before `cursor` */
    uint64_t give_up_ns;    /* shutdown deadline for the hook, or 0 if not waiting yet */
};

/* If a hook is configured, define the follower before the broker starts. Return 0 or -errno. */
int sl_hook_init(struct sl_hook *hook, const struct sl_options *options,
                 enum sl_hook_events events);

/* Raise an alarm if the hook cannot run or keeps failing. Call once per second. */
void sl_hook_poll(const struct sl_hook *hook, struct sl_alarms *alarms);

/*
 * Return true if shutdown must wait for the hook to finish handling a group-released event. The
 * wait is bounded.
 */
bool sl_hook_delays_shutdown(struct sl_hook *hook, const struct sl_node_access *node,
                             uint64_t now_ns);

__END_DECLS
