/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The sending end of transfers, and the backpressure that they exert. Engine thread only. */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/* Send no more of the current transfer. */
void sl_sender_end(struct sl_sender *sender);

/* Process the acknowledgments in the peer's new report. */
void sl_sender_handle_report(struct sl_engine *e, struct sl_table *table,
                             struct sl_table_peer *peer);

/* Begin or end the table's transfers, detect their losses, and update its write limit. */
void sl_senders_update(struct sl_engine *e, struct sl_table *table);

/* Send what the windows and the rate limit allow, for all tables. Return when to call again. */
uint64_t sl_senders_send(struct sl_engine *e);

/* Return the state of the peer's copy, as far as the transfer to it shows. */
enum sl_copy_state sl_sender_classify(const struct sl_engine *e, const struct sl_table *table,
                                      const struct sl_table_peer *peer);

/* Return true if the peer's position is one that this copy has passed through. */
static inline bool sl_sender_is_replaying(const struct sl_sender *sender)
{
    return sender->kind == SL_TRANSFER_REPLAY && sender->sweep_frames == 0;
}

/* Return true if the peer needs only the latest changes, as a whole copy does after a takeover. */
bool sl_sender_is_short_replay(struct sl_engine *e, const struct sl_table *table,
                               const struct sl_table_peer *peer);

/* Return the age of the oldest change that the receiver has not applied, or 0. */
uint64_t sl_sender_lag_ns(const struct sl_engine *e, const struct sl_table *table,
                          const struct sl_sender *sender);

/* Return how far the backlog may run ahead of a standby that is in step. */
uint64_t sl_sender_max_lag_bytes(struct sl_engine *e);

__END_DECLS
