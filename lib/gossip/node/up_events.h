/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The events `up` and `down`. A room that changes something on which sl_engine_member_is_up()
 * depends only notes the member. At the end of the step, the engine compares the answer with the
 * last one that it has reported, so events and list cannot disagree. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/api/limits.h"

struct sl_up_events {
    uint8_t *is_up;                      /* by member slot: what the last event said */
    uint32_t noted[SL_STEP_RECORDS_MAX]; /* slots to compare; with more, all are compared */
    uint32_t noted_count;
    uint32_t next_slot, slots_left; /* a comparison of all slots takes several steps */

    /* The event `joined` follows the `up` of all members, which would push it out of the feed. */
    bool is_join_unreported;
    struct sl_endpoint joined_by; /* the seed that answered, if any */
};
