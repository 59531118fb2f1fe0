/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The tables of failover groups. The lease module decides who writes each table, and whom a standby
 * follows. Engine thread only.
 */
#include "lib/gossip/tables/table_state.h"

__BEGIN_DECLS

/* ---- Setup ---- */

/*
 * Allocate a table for each of the groups, and set e->tables. Return false if the arena is too
 * small or is only being sized.
 */
bool sl_tables_create(struct sl_engine *e, struct sl_arena *arena,
                      const struct sl_owner_group *const *groups, uint32_t count);

/* `candidate_ids` are those of the table's group, and include this node's. */
void sl_table_start(struct sl_engine *e, struct sl_table *table, const uint64_t *candidate_ids,
                    const struct sl_owner_report *report, uint64_t lease_duration_ns);

/* ---- For the lease module ---- */

/* How this node's copy compares with those of the other candidates. */
enum sl_takeover {
    SL_TAKEOVER_BEST,
    SL_TAKEOVER_BEST_KNOWN, /* some candidate has not reported its copy */
    SL_TAKEOVER_INFERIOR,   /* a better copy could not be fetched */
};

/* Begin a term. */
void sl_table_open(struct sl_engine *e, struct sl_table *table, enum sl_takeover takeover);

/* End the term. The rank is final once term_state is SL_TERM_CLOSED. */
void sl_table_close(struct sl_engine *e, struct sl_table *table);

/* Follow a candidate, or nobody if the ID is 0. This has no effect during a term. */
void sl_table_follow(struct sl_engine *e, struct sl_table *table, uint64_t source_id);

/* Record that no other candidate serves or has a better copy, so that this one stays verified. */
void sl_table_confirm(const struct sl_engine *e, struct sl_table *table);

/* Return true if this node could serve without first waiting for its source. */
static inline bool sl_table_is_current(const struct sl_table *table)
{
    return table->role != SL_TABLE_FOLLOWING || table->state == SL_COPY_VERIFIED;
}

/* Return true if this node has changes that are not acknowledged, and a live standby. */
bool sl_table_has_undelivered_changes(const struct sl_engine *e, const struct sl_table *table);

/* ---- For the engine ---- */

void sl_table_handle_timer(struct sl_engine *e, uint32_t index);

/* Return false if the LOG frame is not about tables. */
bool sl_tables_handle_frame(struct sl_engine *e, const struct sl_input *input);

/* Count the entries that this node is the source of, and that no standby has acknowledged. */
uint64_t sl_tables_count_unconfirmed(const struct sl_engine *e);

/* Return true if more remains to be reclaimed. */
bool sl_tables_reclaim(struct sl_engine *e);

__END_DECLS
