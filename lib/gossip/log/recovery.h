/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fetches the entries of a member's previous runs before they are adopted. Nodes stop repairing a
 * run when the next one begins, so their copies can end at different versions, and the restarted
 * member has none. Engine thread only.
 */
#include "lib/gossip/log/transmit.h"

__BEGIN_DECLS

/* Select the peers to ask about this log. Only one recovery runs at a time. */
void sl_recovery_start(struct sl_engine *e, const struct sl_log *log);

/*
 * Send a request if one is due, since there is no timer. Return 0 once all peers are done,
 * -EINPROGRESS after progress, or else -EAGAIN.
 */
int sl_recovery_poll(struct sl_engine *e, const struct sl_log *log);

/* Handle a reply with the flag SL_RANGE_PREVIOUS. */
void sl_recovery_handle_range(struct sl_engine *e, uint32_t peer_slot, struct sl_range range);

__END_DECLS
