/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Control thread of starlingd: startup, the main event loop, and shutdown in reverse order. */
#include "dataplane/config/options.h"

#define SL_DAEMON_TICK_MS  50   /* period of the control thread's frequent tasks */
#define SL_DAEMON_LEAVE_MS 5000 /* maximum time to wait for an engine that stalls in a leave */

enum sl_exit {
    SL_EXIT_DONE = 0,
    SL_EXIT_FAILED = 1,  /* startup or runtime failure; the cause is logged */
    SL_EXIT_OPTIONS = 2, /* invalid configuration */
    SL_EXIT_IN_USE = 4,  /* another local process is using the address or port */
    SL_EXIT_REVOKED = 5, /* the authority revoked the node, and authority.on_revoked = exit */
};

/*
 * Run a node until it leaves or fails. `signals` comes from sl_signals_open(); `argc` and `argv`
 * are parsed again on reload. Call only once per process, because the EAL cannot be reinitialized.
 */
enum sl_exit sl_daemon_run(struct sl_options *options, int signals, int argc, char *const argv[]);

/*
 * Run the startup checks that have no side effects, and log the first error. Safe to call while a
 * node is running. Return SL_EXIT_OPTIONS if an option, or a file, user, or group that it names, is
 * invalid. Return SL_EXIT_FAILED if the options do not match this host's devices or CPUs.
 */
enum sl_exit sl_daemon_check_config(struct sl_options *options);
