/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Pushes this node's log directly to its peers: to all of them in a small cluster, and otherwise to
 * a few while it leaves. Each stream is a go-back-N sliding window over the compacted log, so a
 * slow peer costs no memory and skips superseded values. Engine thread only.
 */
#include "lib/gossip/log/transmit.h"

__BEGIN_DECLS

/* Send what the windows and rate limits allow. Handles SL_LOG_TIMER_STREAMS. */
void sl_streams_run(struct sl_engine *e);

/* Handle a peer's acknowledgment of the frame with this probe number. */
void sl_streams_handle_ack(struct sl_engine *e, uint32_t peer_slot, uint32_t number,
                           const struct sl_position *ack);

/* Return true if some peer, and every responsive one with a stream, has the whole log. */
bool sl_streams_are_flushed(const struct sl_engine *e);

__END_DECLS
