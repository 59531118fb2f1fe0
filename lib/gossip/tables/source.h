/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sends a table's log to the candidates that follow it. Engine thread only. */
#include "lib/gossip/tables/table_state.h"

__BEGIN_DECLS

void sl_source_handle_follow(struct sl_engine *e, struct sl_table *table, uint64_t sender_id,
                             const struct sl_follow *follow);

/* Queue the new changes for each follower. */
void sl_source_send(struct sl_engine *e, struct sl_table *table);

/* Forget the followers, because the log is about to change in other ways than by growing. */
void sl_source_stop(struct sl_table *table);

/* Return sl_table_status::acknowledged, or UINT64_MAX if no other candidate is live. */
uint64_t sl_source_acknowledged(const struct sl_engine *e, const struct sl_table *table);

/* Publish what is known about the followers. */
void sl_source_publish(const struct sl_engine *e, struct sl_table *table);

/* The sl_segment_writer_fn of the streams that carry tables. */
bool sl_source_write_segment(struct sl_engine *e, struct sl_log_tx *tx,
                             const struct sl_segment *segment, uint64_t *through);

__END_DECLS
