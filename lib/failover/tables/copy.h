/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The steps that change this node's copy. They keep its entries, history, backlog, and subscribers
 * consistent. Engine thread only.
 */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

enum sl_change_cause { SL_CAUSE_OWN_WRITE, SL_CAUSE_REPLICATION };

/* Return a dot of this run that is newer than every other that the copy has come across. */
struct sl_dot sl_copy_take_dot(const struct sl_engine *e, struct sl_table *table);

/* Add a dot to the copy's history, or to the one that a transfer is delivering. */
void sl_copy_cover(const struct sl_engine *e, struct sl_table *table, struct sl_history *history,
                   struct sl_dot dot);

/* Add the dots of a change to such a history. */
void sl_copy_cover_change(const struct sl_engine *e, struct sl_table *table,
                          struct sl_history *history, const struct sl_table_op *change);

/*
 * Apply an operation to the entries alone, and tell the subscribers. Return 0 or an error of
 * sl_contents_put(). The caller must then mark or replace the history.
 */
int sl_copy_store(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op,
                  enum sl_change_cause cause);

/* Apply a change whose position is newer than the copy's. Return like sl_copy_store(). */
int sl_copy_commit(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *change,
                   enum sl_change_cause cause);

/*
 * Give the copy a position that no other has, because it now differs from all of them. Only a sweep
 * can then replace it. Whoever has seen `source` has seen all of its entries.
 */
void sl_copy_mark_partial(const struct sl_engine *e, struct sl_table *table,
                          const struct sl_history *source);

/* Take the history of a source whose entries the copy now has. */
void sl_copy_adopt(struct sl_table *table, const struct sl_history *source);

/* Claim to have seen nothing, not even the dots of this run. The caller must then mark the copy. */
void sl_copy_forget_history(struct sl_engine *e, struct sl_table *table);

/* Remember what an unfinished transfer has delivered. */
void sl_copy_add_note(struct sl_table *table, const struct sl_note *note);

/* Return true if the copy has, or has had and then replaced, the entry of an operation. */
bool sl_copy_has_seen_entry(const struct sl_table *table, const struct sl_table_op *op);

__END_DECLS
