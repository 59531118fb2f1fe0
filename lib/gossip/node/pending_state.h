/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Tracks members whose tags have not arrived yet. See lib/gossip/kv/pending.h. */
#include <stdint.h>

#include "lib/base/timers.h"

enum sl_pending_state { SL_PENDING_NOT, SL_PENDING_NEW, SL_PENDING_AWAITED, SL_PENDING_OVERDUE };

struct sl_pending {
    uint8_t *states;      /* per member slot, or NULL without kv; other threads use relaxed loads */
    uint64_t tag_changes; /* tag changes of live, non-pending members; any thread may read it */
    uint32_t count, awaited;
    uint32_t next_slot;   /* slot where the search for missing tags continues */
    bool has_waited;      /* a wait for tags has ended since the join's membership sync */
    uint64_t progress_ns; /* when the wait started or an awaited member's tags last completed */
    uint64_t claim_ns;    /* earliest time to publish an ALIVE record for changed local tags */
    struct sl_timer timer, claim_timer;
};
