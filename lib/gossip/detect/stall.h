/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Detection and handling of local stalls. Engine thread only. */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

void sl_stall_adjust_health(struct sl_engine *e, int32_t delta);
/* Raise the health score after evidence of a local fault: an accusation or a stall. */
void sl_engine_record_local_fault(struct sl_engine *e);
/*
 * Report a local stall if sl_engine_step() was called at least half a PING retry interval after its
 * deadline.
 */
void sl_stall_check_step_delay(struct sl_engine *e);
/* Restart probes and suspicions because peers have declared this node dead. */
void sl_stall_handle_declared_dead(struct sl_engine *e);

__END_DECLS
