/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* SIGTERM, SIGINT and SIGHUP as something to read: blocked in every thread, so that nothing is
 * interrupted half-way. SIGPIPE is ignored. */

/* Call it before any thread is made. Returns a descriptor that is readable while a signal waits;
 * -errno. */
int sl_signals_open(void);

struct sl_signals {
    unsigned ends;    /* SIGTERM and SIGINT */
    unsigned reloads; /* SIGHUP */
};

/* Returns how many signals came since the last call, usually none. Never blocks. */
struct sl_signals sl_signals_take(int fd);
