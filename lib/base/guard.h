/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A guard turns a failed assertion into the end of one node instead of the end of the process. It
 * is for nodes inside other programs. A node that is off runs no code any more, so its broken
 * tables mislead nobody. */
#include <stdbool.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_guard {
    bool is_off; /* any thread sets and loads it, atomically */
    /* Called once, by the thread that switches the node off; NULL: the reason goes to stderr. */
    void (*failed)(void *context, const char *why);
    void *context;
};

static inline bool sl_guard_is_off(const struct sl_guard *guard)
{
    return __atomic_load_n(&guard->is_off, __ATOMIC_RELAXED);
}

/* Returns what `run` returns; -ENOTRECOVERABLE: the guard was off, or an assertion failed in `run`.
 * `run` is then left in the middle, so it must hold no lock. Any thread; calls may be nested. */
int sl_guard_run(struct sl_guard *guard, int (*run)(void *argument), void *argument);

/* Only the first reason is reported. Any thread. */
void sl_guard_switch_off(struct sl_guard *guard, const char *why);

/* Leaves this thread's innermost sl_guard_run(). Returns only if there is none. */
void sl_guard_escape(const char *why);

__END_DECLS
