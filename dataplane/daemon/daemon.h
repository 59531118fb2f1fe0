/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The life of starlingd's control thread: brings everything up in order, serves the control socket,
 * resolves seeds, watches for signals and for the node's own end, and takes everything down in
 * reverse.
 */
#include "dataplane/config/options.h"

#define SL_DAEMON_TICK_MS  50   /* longest time before the loop notices that the node has ended */
#define SL_DAEMON_LEAVE_MS 2000 /* a leave that cannot be spread ends after this */

enum sl_exit {
    SL_EXIT_DONE = 0,
    SL_EXIT_FAILED = 1,  /* start or a port failed; one line says why */
    SL_EXIT_OPTIONS = 2, /* the configuration is wrong */
    SL_EXIT_IN_USE = 4,  /* another process of this host has the address or the port */
    SL_EXIT_REVOKED = 5, /* the authority revoked the node, and authority.on_revoked = exit */
};

/* Runs a node until a signal, its leave or its yielding; signals: from sl_signals_open(); argc,
 * argv: to read the configuration again. Once per process, because EAL cannot start twice. */
enum sl_exit sl_daemon_run(struct sl_options *options, int signals, int argc, char *const argv[]);

/* Makes those checks of a start that change nothing, so a node may be running. Logs the first
 * error. SL_EXIT_OPTIONS: it is in the options, or in a file, user or group that they name.
 * SL_EXIT_FAILED: these are valid, but do not fit this machine's devices or CPUs. */
enum sl_exit sl_daemon_check(struct sl_options *options);
