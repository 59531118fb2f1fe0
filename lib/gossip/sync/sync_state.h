/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Private state and common includes of the sync component. */
#include <stdint.h>

#include "lib/gossip/detect/detect_state.h"
#include "lib/gossip/sync/contacts.h"
#include "lib/gossip/sync/join.h"
#include "lib/gossip/sync/key_mismatch.h"
#include "lib/gossip/sync/reconnect.h"
#include "lib/gossip/sync/repair.h"
#include "lib/gossip/sync/spans.h"
#include "lib/gossip/sync/sync.h"
#include "lib/store/diff/compare.h"

struct sl_sync_state {
    struct sl_join join;
    struct sl_contacts contacts;
    struct sl_sync runs[SL_STORE_KINDS];
    struct sl_reconnect reconnect;
    struct sl_key_mismatch key_mismatch;
};

static inline struct sl_sync *sl_sync_get_run(const struct sl_engine *e, enum sl_store_kind kind)
{
    return &e->sync->runs[kind];
}
