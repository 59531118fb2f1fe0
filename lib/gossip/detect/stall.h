/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Detection and handling of local stalls and isolation. Engine thread only. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

void sl_stall_adjust_health(struct sl_engine *e, int32_t delta);
/* Raise the health score after evidence of a local fault: an accusation or a stall. */
void sl_engine_record_local_fault(struct sl_engine *e);
void sl_engine_publish_path_stats(struct sl_engine *e);
/*
 * Return true if nothing has been received since since_ns, which suggests that this node is
 * isolated. The result is false with fewer than two peers, or if
 * sl_stall_were_peers_reported_down(). Isolation also times out, so that a sole survivor eventually
 * declares its peers dead.
 */
bool sl_engine_is_isolated(const struct sl_engine *e, uint64_t since_ns);
/*
 * Return true if sl_engine_report_peers_down() was called recently and no frame has arrived since.
 */
bool sl_stall_were_peers_reported_down(const struct sl_engine *e);
/* Record that a frame arrived from another member, which ends any isolation. */
void sl_stall_record_rx(struct sl_engine *e);
/*
 * Handle the failure of a probe that started at since_ns. Emit the `isolated` event if nothing has
 * been received since then and for at least the minimum suspicion timeout.
 */
void sl_stall_check_isolation(struct sl_engine *e, uint64_t since_ns);
/*
 * Report a local stall if sl_engine_step() was called at least half a PING retry interval after its
 * deadline.
 */
void sl_stall_check_step_delay(struct sl_engine *e);
/* Restart probes and suspicions because peers have declared this node dead. */
void sl_stall_handle_declared_dead(struct sl_engine *e);

__END_DECLS
