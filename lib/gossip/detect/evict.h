/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Evicts unvalidated members that fail a probe while the table is full. Engine thread only. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_probe;

/*
 * Probe a random unvalidated member for eviction, because a new member did not fit in the table. If
 * several members advertise its address and that address does not reply, evict it without a probe.
 * Calls are rate-limited.
 */
void sl_evict_probe_candidate(struct sl_engine *e);
/* Evict the target of a failed reconnect probe if it is unvalidated and space is still needed. */
void sl_evict_handle_probe_failure(struct sl_engine *e, const struct sl_probe *probe);

__END_DECLS
