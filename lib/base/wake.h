/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Cross-thread wakeup that needs no system call while the consumer is awake. The consumer arms it,
 * rechecks its inputs, and then sleeps. The producer publishes an input and then signals. The
 * callback (an eventfd write in the daemon) runs at most once per arming.
 */
#include <stddef.h>
#include <stdint.h>

struct sl_wake {
    uint32_t armed; /* written by both threads, atomically */
    void (*wake)(void *context);
    void *context;
};

/*
 * Request a wakeup on the next signal. The consumer must then recheck its inputs before sleeping:
 * anything published before an earlier signal is now visible.
 */
static inline void sl_wake_arm(struct sl_wake *w)
{
    __atomic_exchange_n(&w->armed, 1, __ATOMIC_ACQ_REL);
}

/* Wake the consumer if it is armed. Call after publishing an input. `w` may be NULL. */
static inline void sl_wake_signal(struct sl_wake *w)
{
    if (w != NULL && __atomic_exchange_n(&w->armed, 0, __ATOMIC_ACQ_REL) != 0)
        w->wake(w->context);
}
