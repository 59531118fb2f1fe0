/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The engine's entry points to the change logs: frames, timers, and member changes. */
#include "lib/gossip/log/catchup.h"
#include "lib/gossip/log/departure.h"
#include "lib/gossip/log/relay.h"
#include "lib/gossip/log/replica.h"
#include "lib/gossip/log/writer.h"

__BEGIN_DECLS

/* Return the maximum number of engine timers that the logs arm at once. */
uint32_t sl_replication_timer_count(const struct sl_config *config);

/* Start this node's run, once it has its member slot and its timers are initialized. */
void sl_replication_start(struct sl_engine *e);

/*
 * Handle the arrival of a LOG frame, before its signatures are verified. Return false to drop it.
 */
bool sl_replication_admit_frame(struct sl_engine *e, const struct sl_input *input);

void sl_replication_handle_frame(struct sl_engine *e, const struct sl_input *input);

/* `index` is an enum sl_log_timer. */
void sl_replication_handle_timer(struct sl_engine *e, uint32_t index);

/* Liveness observer that repairs the streams, and resumes or forgets a writer's log. */
void sl_replication_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/* Observer that removes the keys of a member that has restarted without a store. */
void sl_replication_observe_store(struct sl_engine *e, uint32_t slot, uint64_t word,
                                  uint64_t previous);

/*
 * Return the most changes of this node and of departed writers that one neighbor has yet to
 * acknowledge or to store. This visits each one.
 */
uint32_t sl_replication_count_unconfirmed(const struct sl_engine *e);

__END_DECLS
