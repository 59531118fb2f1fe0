/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The whole engine: the state of all rooms. */
#include <stdint.h>

#include "lib/aggregate/aggregates.h"
#include "lib/engine/leave.h"
#include "lib/engine/records.h"
#include "lib/engine/signing_change.h"
#include "lib/engine/timer_table.h"
#include "lib/events/events.h"
#include "lib/facts/facts_state.h"
#include "lib/lease/lease.h"
#include "lib/near/near_state.h"
#include "lib/origin/check.h"
#include "lib/owned/owned_state.h"
#include "lib/soft/change.h"
#include "lib/soft/pending.h"
#include "lib/soft/services.h"
#include "lib/soft/soft.h"
#include "lib/sync/sync_state.h"

/* An engine in memory. Its head's pointers lead to the other parts. */
struct sl_whole_engine {
    struct sl_engine head; /* first, so that a pointer to it is one to this struct */
    struct sl_spread_state spread;
    struct sl_member_state member;
    struct sl_detect_state detect;
    struct sl_sync_state sync;
    struct sl_leave leave;
    struct sl_signing_change signing_change;
};
