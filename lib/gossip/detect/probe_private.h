/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Functions shared by probe.c, probe_send.c and probe_reply.c. */
#include "lib/gossip/detect/detect_state.h"

__BEGIN_DECLS

/* Returns the probe that uses this number on the wire, or NULL if it has ended. */
struct sl_probe *sl_probe_find(struct sl_engine *e, uint32_t number);

/*
 * Sends the PING that was due at `due_ns`, and arms the probe's timer for the next PING or the ACK
 * timeout.
 */
void sl_probe_send_try(struct sl_engine *e, struct sl_probe *probe, uint64_t due_ns);

/* Sends PING_REQs to the next round of helpers. Returns the time to wait in nanoseconds, or 0 if
 * no helper is left. */
uint64_t sl_probe_send_indirect(struct sl_engine *e, struct sl_probe *probe);

/* Returns the member's index in helper_ids, or SL_HELPERS_MAX if it is not a helper. */
uint32_t sl_probe_helper_index(const struct sl_probe *probe, uint64_t id);

__END_DECLS
