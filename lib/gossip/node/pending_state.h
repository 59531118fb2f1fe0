/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The members whose tags this node still lacks. lib/gossip/kv/pending.h writes it. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/timers.h"

enum sl_pending_state { SL_PENDING_NOT, SL_PENDING_NEW, SL_PENDING_AWAITED, SL_PENDING_OVERDUE };

struct sl_pending {
    uint8_t *states;      /* by member slot; NULL: no soft state. Other threads load relaxed */
    uint64_t tag_changes; /* of live members that are not pending. Other threads load relaxed */
    uint32_t count, awaited;
    uint32_t next_slot;   /* the last member whose tags were asked for */
    bool has_waited;      /* a wait has ended since the join got the view */
    uint64_t progress_ns; /* when the wait began, or an awaited member became whole */
    uint64_t claim_ns;    /* the earliest time at which changed tags are claimed again */
    struct sl_timer timer, claim_timer;
};
