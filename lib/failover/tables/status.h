/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Derives the state of each copy from present facts, and publishes it. Engine thread only. */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/* Return the state of a candidate's copy, which can be this node's. */
enum sl_copy_state sl_table_copy_state(const struct sl_engine *e, const struct sl_table *table,
                                       uint32_t candidate);

/* Return true if this node's copy may lack acknowledged writes. */
bool sl_table_may_lack_keys(const struct sl_engine *e, const struct sl_table *table);

void sl_table_update_status(struct sl_engine *e, struct sl_table *table);

/* Update the engine's gauges from the status of all tables. */
void sl_tables_update_gauges(struct sl_engine *e);

__END_DECLS
