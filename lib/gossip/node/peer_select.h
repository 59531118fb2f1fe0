/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Zone-aware peer selection. Functions with an `out` array store up to `count` distinct slots in it
 * and return how many they found. Engine thread only.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

/*
 * Select gossip targets, favoring the local zone (gossip_near_percent) and avoiding silent zones.
 */
uint32_t sl_select_gossip_peers(struct sl_engine *e, uint32_t *out, uint32_t count);
/* Select helpers from the target's zone, a third zone, and the local zone. */
uint32_t sl_select_helpers(struct sl_engine *e, uint32_t target, uint32_t *out, uint32_t count);
/* Select helpers, preferably outside the target's zone and with the first in a third zone. */
uint32_t sl_select_helpers_outside_zone(struct sl_engine *e, uint32_t target, uint32_t *out,
                                        uint32_t count);
/*
 * Pick a random member that replied recently. Return SL_SLOT_NONE if there is none, or if the one
 * picked is no longer live and validated.
 */
uint32_t sl_select_responder(struct sl_engine *e);
/*
 * Replace each unvalidated member in `slots` with a recent responder, preferably from the same
 * zone, or remove it. Return the new count. `except` is the probe target or SL_SLOT_NONE. If there
 * is a target, members with expired certificates are also replaced.
 */
uint32_t sl_select_replace_unvalidated(struct sl_engine *e, uint32_t except, uint32_t *slots,
                                       uint32_t count);
/* Return a random peer in the zone, or SL_SLOT_NONE if none is found. */
uint32_t sl_select_zone_member(struct sl_engine *e, uint32_t zone, uint32_t except);

/* Number of nodes in the whole cluster that contact a member to verify a report about it, or, for
 * periodic checks, that do so per second. Enough to tolerate loss, too few to overload it. */
#define SL_VERIFIERS 8u

/*
 * Decide at random whether this node verifies a report, such that `verifiers` nodes in the cluster
 * do so on average.
 */
bool sl_select_should_self_verify(struct sl_engine *e, uint32_t verifiers);

__END_DECLS
