/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The up/degraded/down state machine of a fast-probe neighbor. Engine thread only. */
#include <stdint.h>

#include "lib/modules/fastprobe/fast_neighbors.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_fastprobe_peer;

/* Bring the neighbor down if its detection time has expired, excluding local stalls. */
void sl_fastprobe_check_timeout(struct sl_engine *e, struct sl_fastprobe_peer *peer);
/* Handle an ACK. `word` is the state word that the neighbor reported in it. */
void sl_fastprobe_on_ack(struct sl_engine *e, struct sl_fastprobe_peer *peer, uint64_t rtt_ns,
                         uint64_t word);
/*
 * Restart the detection time at `from_ns`, because this node could not send or receive until then.
 * This has no effect after too many restarts without an ACK.
 */
void sl_fastprobe_restart_timeout(struct sl_engine *e, struct sl_fastprobe_peer *peer,
                                  uint64_t from_ns);
/* Return true if an ACK is overdue. */
bool sl_fastprobe_is_ack_overdue(const struct sl_engine *e, const struct sl_fastprobe_peer *peer);
/* Return when the detection time expires, or UINT64_MAX if the neighbor is not up. */
uint64_t sl_fastprobe_deadline_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *peer);
/* Bring the neighbor down, if it is up, because its member died, left, or was reaped. */
void sl_fastprobe_on_member_gone(struct sl_engine *e, struct sl_fastprobe_peer *peer);
/* Publish the neighbor's state and update the per-state gauges. */
void sl_fastprobe_set_state(struct sl_engine *e, struct sl_fastprobe_peer *peer,
                            enum sl_fastprobe_state state);

__END_DECLS
