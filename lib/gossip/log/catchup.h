/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Completes a new node's replica. Anti-entropy tells it about the logs of live members. It then
 * asks a few peers for those of departed members, and reports that it
 * is synchronized once all have arrived. Engine thread only.
 */
#include "lib/gossip/log/replica.h"

__BEGIN_DECLS

/* Report that this node has the same heads as a peer. Only the first call has an effect. */
void sl_catchup_start(struct sl_engine *e);

/* Report that this node has formed a cluster by itself, so that there is nothing to fetch yet. */
void sl_catchup_handle_bootstrap(struct sl_engine *e);

/* Return true while logs that were found during the catch-up are still being fetched. */
static inline bool sl_catchup_is_fetching(const struct sl_engine *e)
{
    return e->logs != NULL && e->logs->catchup.awaited_count > 0;
}

/* Handle SL_LOG_TIMER_CATCHUP. */
void sl_catchup_handle_timer(struct sl_engine *e);

/* Return true if the log of a writer that is departing has keys that a later joiner may need. */
bool sl_catchup_should_offer(const struct sl_engine *e, const struct sl_log *log);

/* Reply to a validated peer's DEPARTED request. */
void sl_catchup_serve(struct sl_engine *e, struct sl_log_tx *tx, const struct sl_departed *request);

void sl_catchup_handle_reply(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                             const struct sl_departed *reply);

__END_DECLS
