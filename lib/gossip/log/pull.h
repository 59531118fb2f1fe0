/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fetches a log from any peer that has it, and serves such requests. The requester keeps all state:
 * it asks for a window of frames after its position, and asks again when they have arrived. Engine
 * thread only.
 */
#include "lib/gossip/log/transmit.h"

__BEGIN_DECLS

/* A pull that has failed this many times in a row is unlikely to succeed soon. */
#define SL_PULL_FAILURES_MANY 4

/* Return how long to wait before pulling entries that a stream may be about to deliver. */
uint64_t sl_pull_delay_ns(const struct sl_engine *e);

/*
 * Pull the log after delay_ns, unless a pull is about to do that anyway. source_slot is a peer that
 * probably has the log, or SL_SLOT_NONE. It never replaces the source of a pull that has begun.
 */
void sl_pull_start(struct sl_engine *e, struct sl_log *log, uint32_t source_slot,
                   uint64_t delay_ns);

/* Postpone a pull that has not begun, because a stream has delivered this many bytes of the log. */
void sl_pull_postpone(struct sl_engine *e, struct sl_log *log, uint32_t bytes);

void sl_pull_stop(struct sl_engine *e, struct sl_log *log);

/* Like sl_pull_stop() and sl_pull_start(), because the log's position has been set back. */
void sl_pull_rewind(struct sl_engine *e, struct sl_log *log, uint32_t source_slot);

static inline bool sl_pull_is_source(const struct sl_log *log, uint32_t peer_slot)
{
    return log->pull.state != SL_PULL_IDLE && log->pull.source_slot == peer_slot;
}

/* Return true if this node chose the pull's source at random, because the writer is unavailable. */
bool sl_pull_has_substitute(const struct sl_engine *e, const struct sl_log *log);

/* Continue the pull after a range from its source has been merged. */
void sl_pull_handle_range(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot,
                          const struct sl_range *range);

/* Handle the expiry of log->pull.timer. */
void sl_pull_handle_timer(struct sl_engine *e, struct sl_log *log);

/* Charge a frame that replies to a pull. */
void sl_pull_charge_reply(struct sl_engine *e, uint32_t bytes);

/* Send the requests that the budgets allow. Handles SL_LOG_TIMER_PULLS. */
void sl_pull_send_requests(struct sl_engine *e);

/* Reply to a validated peer's request with at most *frames_left ranges, and decrement that. */
void sl_pull_serve(struct sl_engine *e, struct sl_bulk_tx *tx, const struct sl_position *request,
                   uint32_t *frames_left);

__END_DECLS
