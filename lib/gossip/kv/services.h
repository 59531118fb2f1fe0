/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Service states: serving, draining, in maintenance, or unhealthy (lib/host/service.h).
 *
 * A reserved key holds the state and its duration. That key may arrive long after the view, so the
 * member's ALIVE record also carries SL_FIELD_NOT_SERVING or SL_FIELD_UNHEALTHY. Only the member
 * clears that field, so one that dies during maintenance gets no traffic when its key expires.
 * Engine thread only.
 */
#include <stdint.h>

#include "lib/gossip/items/items.h"
#include "lib/host/service.h"

__BEGIN_DECLS

/* Users cannot set this key themselves. */
#define SL_SERVICE_KEY "starling/service"

bool sl_service_is_key(const char *key, uint32_t key_bytes);
/* Return true if a received service key has a duration that sl_service_announce() would allow. */
bool sl_service_is_valid_record(const struct sl_state_record *record);
/* Handle a change to a member's service key. */
void sl_service_handle_key_change(struct sl_engine *e, const struct sl_items_change *change);

/*
 * Begin or end the drain that a stale policy requires. It is independent of the state that
 * sl_service_announce() has set. Return 0 or an error of sl_kv_set().
 */
int sl_service_set_policy_drain(struct sl_engine *e, bool is_drained);

/*
 * Bring this node's service key and ALIVE record up to date. This is the handler of
 * pending.claim_timer.
 */
void sl_service_refresh(struct sl_engine *e);

/* Member observer that derives the service state from the ALIVE record if no key determines it. */
void sl_service_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

__END_DECLS
