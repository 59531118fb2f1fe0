/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fault containment for embedded nodes. Inside a guard, a failed assertion disables the node
 * instead of aborting the application. A disabled node runs no further code, so it cannot gossip
 * corrupt state.
 */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_guard {
    bool is_tripped; /* the node is disabled; accessed atomically by any thread */
    /* Called once, on the thread that disables the node. If NULL, the reason goes to stderr. */
    void (*failed)(void *context, const char *reason);
    void *context;
};

static inline bool sl_guard_is_tripped(const struct sl_guard *guard)
{
    return __atomic_load_n(&guard->is_tripped, __ATOMIC_RELAXED);
}

/*
 * Call `run` and return its result, or -ENOTRECOVERABLE if the guard had already tripped or an
 * assertion fails. A failed assertion exits `run` with siglongjmp(), so `run` must not hold locks.
 * Thread-safe; calls may be nested.
 */
int sl_guard_run(struct sl_guard *guard, int (*run)(void *argument), void *argument);

/* Disable the node. Only the first reason is reported. Thread-safe. */
void sl_guard_trip(struct sl_guard *guard, const char *reason);

/*
 * Disable the node of this thread's innermost sl_guard_run(), and jump back to that call. Does
 * nothing if the thread is not inside sl_guard_run().
 */
void sl_guard_unwind(const char *reason);

__END_DECLS
