/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Graceful leave (sl_engine_leave()). Engine thread only. */

#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;

enum sl_leave_state {
    SL_LEAVE_NONE,
    SL_LEAVE_HANDING_OVER, /* it is still a full member; see lib/failover/lease/stop.h */
    SL_LEAVE_ANNOUNCED,
};

struct sl_leave {
    struct sl_timer timer;
    enum sl_leave_state state; /* any thread may load it */
    uint64_t requested_ns, announced_ns;
    uint64_t resumed_ns;  /* the start of the state, or the end of this node's last stall */
    uint64_t duration_ns; /* as of the timer's last run; any thread may load it */
    /* The latest times for releasing the groups, and for the announcement. */
    uint64_t release_by_ns, announce_by_ns;
    bool is_restart; /* it is planned, as in sl_engine_leave_for_restart() */
    bool was_joining;
};

void sl_leave_handle_timer(struct sl_engine *e);

__END_DECLS
