/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Two keys about the authority's store (lib/modules/authority/policy_api.h). A heartbeat says that
 * a member has just reached the store; its value is the store's greatest revision. The other key
 * says how fresh the member's facts are. A heartbeat expires, and its remaining time gives its age,
 * whatever members' clocks show. The engine's thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/macros.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

#define SL_HEARTBEAT_KEY "starling/heartbeat"
#define SL_FRESHNESS_KEY "starling/freshness"

#define SL_HEARTBEAT_TTL_NS (60ull * SL_SECOND_NS)

/* The latest heartbeat: a member, perhaps this one, reached the authority's store. Other
 * threads may load the fields relaxed. */
struct sl_heartbeat {
    uint64_t at_ns;    /* on the engine's clock; 0: there was none */
    uint64_t told_ns;  /* time of the latest heartbeat that was spread to all members */
    uint64_t revision; /* greatest revision in the store */
};

/* The module's key_changed. */
void sl_heartbeats_note(struct sl_engine *e, const struct sl_owned_change *change);

/* Announces that this node has just reached the store. */
void sl_heartbeats_write(struct sl_engine *e, uint64_t revision);
/* Announces how fresh this node's facts are: the name of a level. false: there is no room now. */
bool sl_freshness_write(struct sl_engine *e, const char *level);

__END_DECLS
