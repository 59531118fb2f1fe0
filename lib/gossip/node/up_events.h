/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * State for the `up` and `down` events. Code that changes an input of sl_engine_member_is_up() only
 * marks the member dirty. At the end of the step, the engine compares the result with the last one
 * reported, so events always agree with the member list. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/base/timers.h"
#include "lib/host/limits.h"

struct sl_up_events {
    uint8_t *is_up;                      /* per member slot: the last reported state */
    uint32_t dirty[SL_STEP_RECORDS_MAX]; /* slots to check; overflow triggers a full scan */
    uint32_t dirty_count;
    uint32_t next_slot, slots_left; /* progress of an incremental check of all members */
    uint8_t *grace_ticks; /* per member slot: time left of a planned restart (restart_grace.h) */
    struct sl_timer grace_timer;

    /*
     * The `joined` event is still to be emitted. It waits for the initial `up` events, which could
     * otherwise push it out of the feed.
     */
    bool is_join_unreported;
    struct sl_endpoint joined_by; /* the join's last sync peer; unset if this node bootstrapped */
};
