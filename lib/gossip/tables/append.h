/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Appends to a table's log: writes, expirations, and the entries of a takeover. Engine thread only.
 */
#include "lib/gossip/tables/table_state.h"

__BEGIN_DECLS

/* Return a version above all that the table has seen, and make it the log's newest. */
uint64_t sl_table_next_version(const struct sl_engine *e, struct sl_table *table);

/* Apply the leading writes that have the term of the first, like sl_kv_write_batch(). */
int sl_table_write_batch(struct sl_engine *e, const void *writes, uint32_t bytes);

/* Stop following, and begin to turn the copy into a log that others can follow. */
void sl_table_seal(struct sl_engine *e, struct sl_table *table);

/* Do a bounded part of that. */
void sl_table_continue_sealing(struct sl_engine *e, struct sl_table *table);

/* Do a bounded part of the owner's search for expired keys. */
void sl_table_sweep(struct sl_engine *e, struct sl_table *table);

__END_DECLS
