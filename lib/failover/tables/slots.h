/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Creates, changes, and frees the tables of a running node. A table's slot lasts as long as the
 * engine, because hosts keep pointers to its tickets, and other threads read its status outside
 * RCU. Only its entries, backlog, and rings come and go. Engine thread only.
 */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/* Allocate the slots, and set e->tables. Return false if the arena is too small or is dry. */
bool sl_table_slots_create(struct sl_engine *e, struct sl_arena *arena);

uint32_t sl_table_slots_count_vacant(const struct sl_engine *e);

/* Release the memory whose grace period has ended. Call it after each step. */
void sl_table_slots_reclaim(struct sl_engine *e);

/* Return a group's quota, with the defaults applied. */
struct sl_table_quota sl_table_quota_of(const struct sl_group_config *group);

/* Set the sizes of the blocks that `table`, or a new one if that is NULL, needs for this group. */
void sl_table_request_memory(const struct sl_table *table, const struct sl_group_config *group,
                             struct sl_table_memory *memory);

/* What the lease module knows about a table's group, which must list this node. */
struct sl_table_group {
    const struct sl_group_config *config;
    const uint64_t *candidate_ids;
    uint32_t self;
    const struct sl_group_report *report;
    uint64_t lease_duration_ns;
};

/* Give a vacant slot an empty table. This and the next function consume the requested blocks. */
struct sl_table *sl_table_attach(struct sl_engine *e, const struct sl_table_group *group,
                                 struct sl_table_memory *memory);

/* Apply a change of the candidates or the quota. The transfers with the others continue. */
void sl_table_reconfigure(struct sl_engine *e, struct sl_table *table,
                          const struct sl_table_group *group, struct sl_table_memory *memory);

/* End the table's term, transfers, and subscriptions, and hide it from new readers. */
void sl_table_detach(struct sl_engine *e, struct sl_table *table);

__END_DECLS
