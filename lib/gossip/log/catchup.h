/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Decides when a new node is synchronized. Its first anti-entropy run tells it how far the log of
 * each live writer goes, and it then awaits those versions. Also finds the log that this node is
 * furthest behind with, at any time, and the cause. Engine thread only.
 */
#include "lib/gossip/log/log.h"

__BEGIN_DECLS

/* Report that this node has the same heads as a peer. Only the first call has an effect. */
void sl_catchup_start(struct sl_engine *e);

/* Report that this node has formed a cluster by itself, so that there is nothing to fetch yet. */
void sl_catchup_handle_bootstrap(struct sl_engine *e);

/* Return true while logs that were found during the catch-up are still being fetched. */
static inline bool sl_catchup_is_fetching(const struct sl_engine *e)
{
    return e->logs != NULL && e->logs->catchup.blocking_count > 0;
}

/* Call this after each change to a log or to its writer's status. */
void sl_catchup_update(struct sl_engine *e, struct sl_log *log);

/* Stop awaiting a log that is being destroyed. */
void sl_catchup_forget(struct sl_engine *e, struct sl_log *log);

/* Handle SL_LOG_TIMER_CATCHUP. */
void sl_catchup_handle_timer(struct sl_engine *e);

/* Note that a signed entry was stored, to tell whether its writer's pace causes a lag. */
void sl_catchup_count_signed_entry(const struct sl_engine *e, struct sl_log *log);

__END_DECLS
