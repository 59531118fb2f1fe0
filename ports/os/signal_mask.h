/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <signal.h>

/* Blocks signals, so that threads which start now get none of their program's. Those of faults stay
 * unblocked, because the program's handler for crashes would not run. Returns the former mask. */
static inline sigset_t sl_block_signals(void)
{
    static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGSYS, SIGTRAP};
    sigset_t blocked, before;
    sigfillset(&blocked);
    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
        sigdelset(&blocked, faults[i]);
    pthread_sigmask(SIG_BLOCK, &blocked, &before);
    return before;
}
