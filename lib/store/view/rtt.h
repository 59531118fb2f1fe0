/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The smoothed round-trip time to each member. It is forgotten when the member's address changes.
 */
#include "lib/store/view/view.h"

__BEGIN_DECLS

/*
 * Return the RTT, or 0 if the member is unknown, not live, or not measured yet. Any reader thread.
 */
uint64_t sl_view_rtt_ns(const struct sl_view *view, uint64_t id);

/* Add a sample, unless the member is unknown. Engine thread only. */
void sl_view_add_rtt_sample(struct sl_view *view, uint64_t id, uint64_t sample_ns);

__END_DECLS
