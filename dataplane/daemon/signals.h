/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Synchronous signal handling. SIGTERM, SIGINT, SIGUSR2, and SIGHUP are blocked in every thread and
 * read from a signalfd. SIGPIPE is ignored.
 */

/* Block the signals and return a signalfd, or -errno. Call before creating any thread. */
int sl_signals_open(void);

struct sl_signals {
    unsigned stops;    /* number of SIGTERM and SIGINT signals */
    unsigned restarts; /* number of SIGUSR2 signals, which announce that a new process follows */
    unsigned reloads;  /* number of SIGHUP signals */
};

/* Return the number of signals received since the last call. Never blocks. */
struct sl_signals sl_signals_read(int fd);
