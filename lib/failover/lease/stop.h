/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The part of a leave that comes before its announcement. Engine thread only, except where noted.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

void sl_stop_begin(struct sl_engine *e, bool is_restart);

/*
 * Return true once the node may announce its leave. Call it every few milliseconds. No time before
 * `resumed_ns` counts as a lack of progress, and `must_release` ends the wait for a successor.
 */
bool sl_stop_poll(struct sl_engine *e, uint64_t resumed_ns, bool must_release);

/* Call this just before the announcement. */
void sl_stop_end(struct sl_engine *e);

__END_DECLS
