/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State and common includes of the authority module. */
#include <stdint.h>

#include "lib/gossip/items/items_state.h"
#include "lib/modules/authority/freshness.h"
#include "lib/modules/authority/heartbeats.h"
#include "lib/modules/authority/policy.h"
#include "lib/modules/authority/revocations.h"

/* sl_policies_status() reads some fields from other threads with relaxed loads. */
struct sl_policies {
    struct sl_timer timer; /* fires once per second, or sooner to continue a scan */
    struct sl_heartbeat heartbeat;
    struct sl_revocations revocations;
    struct sl_relays relays;
    struct sl_freshness_state freshness;
    uint64_t digest; /* hash of all policy records */
};

/* Return the highest revision stored on this node. */
static inline uint64_t sl_policies_revision(const struct sl_engine *e)
{
    return __atomic_load_n(&sl_view_summary(e->view)->authority_revision, __ATOMIC_RELAXED);
}
