/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Graceful leave (sl_engine_leave()). Engine thread only. */

#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_leave {
    struct sl_timer timer;
    uint64_t started_ns;
    uint64_t resumed_ns;  /* the start, or the end of this node's last stall */
    uint64_t duration_ns; /* as of the timer's last run; any thread may load it */
    bool is_restart;      /* it is planned, as in sl_engine_leave_for_restart() */
    bool was_joining;
};

void sl_leave_handle_timer(struct sl_engine *e);

__END_DECLS
