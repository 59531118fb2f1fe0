/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/guard.h"

#include <errno.h>
#include <setjmp.h>
#include <stdio.h>

struct guard_frame {
    struct sl_guard *guard;
    struct guard_frame *outer;
    sigjmp_buf env;
};

static thread_local struct guard_frame *innermost;

int sl_guard_run(struct sl_guard *guard, int (*run)(void *argument), void *argument)
{
    struct guard_frame frame;
    if (sl_guard_is_tripped(guard))
        return -ENOTRECOVERABLE;
    frame.guard = guard;
    frame.outer = innermost;
    if (sigsetjmp(frame.env, 0) != 0)
        return -ENOTRECOVERABLE;
    innermost = &frame;
    const int rc = run(argument);
    innermost = frame.outer;
    return rc;
}

void sl_guard_trip(struct sl_guard *guard, const char *reason)
{
    if (__atomic_exchange_n(&guard->is_tripped, true, __ATOMIC_RELAXED))
        return;
    if (guard->failed != NULL)
        guard->failed(guard->context, reason);
    else
        fprintf(stderr, "starling: node disabled after a fatal error: %s\n", reason);
}

/* Run the failure callback before siglongjmp(), so that an abort() in it has a full backtrace. */
void sl_guard_unwind(const char *reason)
{
    struct guard_frame *frame = innermost;
    if (frame == NULL)
        return;
    innermost = frame->outer;
    sl_guard_trip(frame->guard, reason);
    siglongjmp(frame->env, 1);
}
