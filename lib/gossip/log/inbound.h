/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The receiving end of streams (stream.h). It acknowledges frames, and tells a sender to pause when
 * this node is short of bandwidth or of time for signatures. Engine thread only.
 */
#include "lib/gossip/log/log.h"

__BEGIN_DECLS

/* Repair delays until a relay that fell behind tries again. Each failed try delays its subtree. */
#define SL_DECLINED_REPAIRS 8

/* Return true if a LOG frame begins with a STREAM. */
bool sl_inbound_is_stream_frame(const struct sl_input *input);

/*
 * Handle the arrival of a frame that begins with a STREAM, before its signatures are verified.
 * Return false if it is refused, which its sender will see as a loss.
 */
bool sl_inbound_admit_frame(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot);

/* Return the time that these bytes take at an equal share of the limit among all active senders. */
uint64_t sl_inbound_fair_cost_ns(struct sl_engine *e, uint32_t bytes);

/* Tell all senders for a while that this node cannot relay, because it cannot pass entries on. */
void sl_inbound_decline(struct sl_engine *e);

/*
 * Tell only one sender, whose entries this node had to reject. A writer that exceeds its quota thus
 * cannot change the trees of others.
 */
void sl_inbound_decline_peer(struct sl_engine *e, uint32_t peer_slot);

__END_DECLS
