/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Combined state of all engine components. */
#include <stdint.h>

#include "lib/crypto/sign/check.h"
#include "lib/engine/leave.h"
#include "lib/engine/member_up.h"
#include "lib/engine/message_flow.h"
#include "lib/engine/records.h"
#include "lib/engine/signing_change.h"
#include "lib/engine/timer_table.h"
#include "lib/gossip/items/items_state.h"
#include "lib/gossip/kv/events.h"
#include "lib/gossip/kv/kv.h"
#include "lib/gossip/kv/pending.h"
#include "lib/gossip/kv/services.h"
#include "lib/gossip/log/replication.h"
#include "lib/gossip/sync/sync_state.h"

/* One allocation that holds the engine and the component states that it points to. */
struct sl_whole_engine {
    struct sl_engine head; /* must be first, for pointer casts */
    struct sl_gossip_state gossip;
    struct sl_member_state member;
    struct sl_detect_state detect;
    struct sl_sync_state sync;
    struct sl_leave leave;
    struct sl_messages messages;
    struct sl_signing_change signing_change;
    struct sl_limit_stats limits;
};
