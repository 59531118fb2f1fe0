/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The changes that only an owner makes: writes, expiry, and merges. Engine thread only. */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/* Apply the leading writes that have the table and term of the first, like sl_kv_write_batch(). */
int sl_table_write_batch(struct sl_engine *e, const void *writes, uint32_t bytes);

/*
 * If more changes could share the microsecond of the latest, end it with an empty change. Users see
 * only whole microseconds, so a standby cannot acknowledge the latest change until then.
 */
void sl_owner_complete_version(struct sl_engine *e, struct sl_table *table);

/*
 * Make a partial copy the whole table, because no sweep will complete it now. Expiry pauses unless
 * the copy has all writes of the previous owner.
 */
void sl_owner_adopt_copy(struct sl_engine *e, struct sl_table *table, bool has_all_writes);

/* Do the part of the search for expired keys that is due. */
void sl_owner_expire_keys(struct sl_engine *e, struct sl_table *table);

/* Add another copy's entry if it is new. Return 0, or -EAGAIN if the call must be repeated. */
int sl_owner_merge_entry(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op);

/* Add the history of a copy whose entries have all been merged. */
void sl_owner_merge_history(struct sl_engine *e, struct sl_table *table,
                            const struct sl_history *history);

__END_DECLS
