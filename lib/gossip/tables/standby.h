/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Keeps this node's copy of a table equal to the log of its source. Engine thread only. */
#include "lib/gossip/tables/table_state.h"

__BEGIN_DECLS

/* Read a source's log from where the copy is known to be intact, or go on if it is the last source.
 */
void sl_standby_attach(struct sl_engine *e, struct sl_table *table, uint64_t source_id);

/* Merge a range that answers the current pass. */
void sl_standby_handle_range(struct sl_engine *e, struct sl_table *table,
                             const struct sl_table_range *range);

/* Send a delayed acknowledgment now. A source that is leaving waits for it. */
void sl_standby_flush_ack(struct sl_engine *e, struct sl_table *table);

/* Do the work that is due, and arm the table's timer for more. */
void sl_standby_run(struct sl_engine *e, struct sl_table *table);

__END_DECLS
