/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Pushes each log along a binary tree that is rooted at its writer (El-Ansary et al., 2003). A
 * range arrives with a *subtree*: the members that its receiver must serve. The receiver splits
 * that between its nearest neighbor and its farthest finger within it (gossip/node/overlay.h).
 * Subtrees only shrink, so nodes need not agree on the members, and the trees of all writers share
 * the same O(log N) streams. Engine thread only.
 */
#include "lib/gossip/log/stream.h"

__BEGIN_DECLS

/* Merge a RELAY, and queue its entries for the members that it names, unless that was done. */
void sl_relay_handle_range(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                           const struct sl_range *range, struct sl_route route);

/* Send this node's entries after a version directly to a peer, as the root of a whole tree. */
void sl_relay_hand_over(struct sl_engine *e, uint32_t peer_slot, uint64_t after);

/* Route this node's new changes and all waiting ranges, and send. Handles SL_LOG_TIMER_STREAMS. */
void sl_relay_run(struct sl_engine *e);

/*
 * Return true if a peer has this node's changes, and no log has anything left to send. A silent
 * peer counts too, because a zone that is leaving may have the last copies.
 */
bool sl_relay_is_flushed(const struct sl_engine *e);

__END_DECLS
