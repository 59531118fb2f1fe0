/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * One thread wakes another that sleeps, without a system call if that one is awake. The sleeper
 * arms the wake, and then checks its inputs once more before it sleeps; the other thread publishes
 * an input, and then calls. A call wakes at most once per arming. The host provides the function
 * that wakes: the daemon's writes to an eventfd.
 */
#include <stddef.h>
#include <stdint.h>

struct sl_wake {
    uint32_t armed; /* written by both threads, atomically */
    void (*wake)(void *context);
    void *context;
};

/* Called by the thread that will sleep. Inputs published before a call that did not wake are
 * visible afterwards. */
static inline void sl_wake_arm(struct sl_wake *w)
{
    __atomic_exchange_n(&w->armed, 1, __ATOMIC_ACQ_REL);
}

/* Called by the other thread, after publishing. NULL: no thread sleeps. */
static inline void sl_wake_call(struct sl_wake *w)
{
    if (w != NULL && __atomic_exchange_n(&w->armed, 0, __ATOMIC_ACQ_REL) != 0)
        w->wake(w->context);
}
