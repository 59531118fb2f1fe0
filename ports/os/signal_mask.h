/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <signal.h>

/*
 * Block signals on the calling thread, so that threads it creates do not receive signals meant for
 * the application. Fault signals stay unblocked to keep the application's crash handler working.
 * Return the previous mask.
 */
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
