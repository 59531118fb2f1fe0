/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Makes sure that this node's log outlives it. An acknowledgment does not prove that, because a
 * relay may crash before it has passed the entries on. A leaving node therefore asks its nearest
 * neighbors whether their copies are complete. Engine thread only.
 */
#include "lib/gossip/log/log.h"

__BEGIN_DECLS

/* Send the queries and entries that are due. Call this regularly while the node leaves. */
void sl_departure_run(struct sl_engine *e);

/* Handle a reply, which describes a peer's copy of this node's log. */
void sl_departure_handle_range(struct sl_engine *e, uint32_t peer_slot,
                               const struct sl_range *range);

/* Return true if a neighbor has an incomplete copy, or has had too little time to answer. */
bool sl_departure_awaits_copy(const struct sl_engine *e);

/* Return the version up to which all neighbors that answer have the log, or UINT64_MAX. */
uint64_t sl_departure_verified_version(const struct sl_engine *e);

__END_DECLS
