/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The receiving end of a transfer. It puts the frames in order, and reports a frame as applied only
 * once all of its operations are stored. Engine thread only.
 */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/*
 * End the current transfer, and request a new one from `source`, unless that is NULL. It is a merge
 * if this node is the owner.
 */
void sl_receiver_restart(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *source);

/* Buffer a frame of the current transfer. */
void sl_receiver_handle_data(struct sl_engine *e, struct sl_table *table,
                             const struct sl_table_data *data);

/* Apply a bounded number of the frames whose turn it is. */
void sl_receiver_run(struct sl_engine *e, struct sl_table *table);

/* Add the request and its acknowledgments to a report for the source. */
void sl_receiver_fill_report(struct sl_table *table, struct sl_table_report *report);

__END_DECLS
