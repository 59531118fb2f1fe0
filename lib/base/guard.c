/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/guard.h"

#include <errno.h>
#include <setjmp.h>
#include <stdio.h>

struct way_out {
    struct sl_guard *guard;
    struct way_out *outer;
    sigjmp_buf place;
};

static __thread struct way_out *innermost;

int sl_guard_run(struct sl_guard *guard, int (*run)(void *argument), void *argument)
{
    struct way_out way;
    if (sl_guard_is_off(guard))
        return -ENOTRECOVERABLE;
    way.guard = guard;
    way.outer = innermost;
    if (sigsetjmp(way.place, 0) != 0)
        return -ENOTRECOVERABLE;
    innermost = &way;
    const int rc = run(argument);
    innermost = way.outer;
    return rc;
}

void sl_guard_switch_off(struct sl_guard *guard, const char *why)
{
    if (__atomic_exchange_n(&guard->is_off, true, __ATOMIC_RELAXED))
        return;
    if (guard->failed != NULL)
        guard->failed(guard->context, why);
    else
        fprintf(stderr, "starling: the node is switched off: %s\n", why);
}

/* The reason is reported before the jump, so that a hook which aborts leaves the whole stack. */
void sl_guard_escape(const char *why)
{
    struct way_out *way = innermost;
    if (way == NULL)
        return;
    innermost = way->outer;
    sl_guard_switch_off(way->guard, why);
    siglongjmp(way->place, 1);
}
