/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Reserved key-value entries for policy freshness. A heartbeat states that a member has reached the
 * policy store, and holds the store's highest revision. Its age is derived from its remaining TTL,
 * so clock skew does not matter. The freshness key says whether the member's own policy is "fresh"
 * or "stale". Engine thread only.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "lib/gossip/items/items.h"
#include "lib/wire/heartbeat_key.h"

__BEGIN_DECLS

#define SL_FRESHNESS_KEY "starling/freshness"

#define SL_HEARTBEAT_TTL_NS (60ull * SL_SECOND_NS)

/*
 * The latest heartbeat: a member, perhaps this one, reached the policy store. Other threads may
 * read `at_ns` and `revision` with relaxed loads.
 */
struct sl_heartbeat {
    uint64_t at_ns;        /* engine time of the heartbeat, or 0 if there was none */
    uint64_t announced_ns; /* time of the latest gossiped heartbeat */
    uint64_t revision;     /* highest revision in the policy store */
};

/* The module's key_changed hook: record a heartbeat. */
void sl_heartbeats_on_key_changed(struct sl_engine *e, const struct sl_items_change *change);

/* Gossip a heartbeat, which announces that this node has just reached the policy store. */
void sl_heartbeats_publish_revision(struct sl_engine *e, uint64_t revision);
/* Gossip whether this node's policy is "fresh" or "stale". Return false if the write fails. */
bool sl_freshness_publish_level(struct sl_engine *e, const char *level);

__END_DECLS
