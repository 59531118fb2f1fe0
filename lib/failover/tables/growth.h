/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Raises the quota of a table while it is in use. The entries are copied to a larger store in ID
 * order, and the changes behind that position are applied to both. Readers then switch with one
 * pointer. Nothing else about the copy changes. Engine thread only.
 */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/* Return the store that does not have the table's contents. */
static inline struct sl_entry_store *sl_growth_spare_store(struct sl_table *table)
{
    return &table->stores[table->contents == &table->stores[0].contents];
}

/* Begin to fill the spare store, which must have been created. */
void sl_growth_begin(struct sl_engine *e, struct sl_table *table);

/* Copy the next entries, if the table is growing, and switch after the last. */
void sl_growth_continue(struct sl_engine *e, struct sl_table *table);

/* Repeat a change of the contents in the spare store. */
void sl_growth_mirror_put(const struct sl_engine *e, struct sl_table *table,
                          const struct sl_table_op *op);
void sl_growth_mirror_erase(struct sl_table *table, uint64_t id);

__END_DECLS
