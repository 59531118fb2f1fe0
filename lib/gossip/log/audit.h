/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A slow background comparison of all logs with random peers, for what anti-entropy cannot see: the
 * logs of departed writers, and forged entries whose hashes cancel out in a digest. Each comparison
 * uses a new salt, so no forgery can be prepared for it. Engine thread only.
 */
#include "lib/gossip/log/replica.h"

__BEGIN_DECLS

/* Send an audit of one live and one departed writer. Handles SL_LOG_TIMER_AUDIT. */
void sl_audit_send(struct sl_engine *e);

void sl_audit_handle(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                     const struct sl_audit *audit);

__END_DECLS
