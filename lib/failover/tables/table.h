/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The tables of failover groups. The lease module decides who writes each table, but never which
 * entries survive. Engine thread only.
 */
#include "lib/failover/tables/status.h"

__BEGIN_DECLS

/* Begin a new run, because a restored snapshot of this process has forgotten steps of the last. */
void sl_table_renew_run(struct sl_engine *e, struct sl_table *table);

/* ---- For the lease module ---- */

enum sl_takeover {
    SL_TAKEOVER_UNPLANNED,
    SL_TAKEOVER_PLANNED, /* the previous owner has just released the group */
    SL_TAKEOVER_FIRST,   /* the table has just been created, so no keys can be missing */
};

/* Begin a term. Its number only identifies writes, and never orders entries. */
void sl_table_open(struct sl_engine *e, struct sl_table *table, uint64_t term,
                   enum sl_takeover takeover);

/* End the term for the application, which can still write until sl_table_close(). */
void sl_table_end_term(struct sl_engine *e, struct sl_table *table);

/* The position is final once sl_table_is_closing() is false. */
void sl_table_close(struct sl_engine *e, struct sl_table *table);

static inline bool sl_table_is_closing(const struct sl_table *table)
{
    return table->term_state >= SL_TERM_ENDED;
}

static inline struct sl_dot sl_table_position(const struct sl_table *table)
{
    return sl_history_position(&table->history);
}

/* Return this node's own sets since a candidate was last known not to be an owner. */
static inline uint64_t sl_table_unshared_sets(const struct sl_table *table, uint32_t candidate)
{
    return table->set_count - table->peers[candidate].shared_sets;
}

/* Return true if a candidate has reached a position that this node lacks, and may be copied. */
bool sl_table_can_catch_up(struct sl_engine *e, struct sl_table *table, uint32_t candidate,
                           struct sl_dot position);

/* Return when this node last applied a frame of its current transfer, or 0. */
static inline uint64_t sl_table_progress_ns(const struct sl_table *table)
{
    return table->receiver.next != 0 ? table->receiver.progress_ns : 0;
}

/* Return true if this node copies that candidate. */
static inline bool sl_table_follows(const struct sl_table *table, uint32_t candidate)
{
    return table->receiver.source == &table->peers[candidate];
}

/* Return true unless a candidate that runs, and is not in maintenance, has a current copy. */
bool sl_table_has_only_copy(const struct sl_engine *e, const struct sl_table *table);

/*
 * Return true if a candidate that runs has a current copy, and has answered a report that was sent
 * since that time.
 */
bool sl_table_is_copied(const struct sl_engine *e, const struct sl_table *table, uint64_t since_ns);

/* Return false if the candidate has reported that it has no space for the table. */
static inline bool sl_table_fits_peer(const struct sl_table *table, uint32_t candidate)
{
    return !(table->peers[candidate].report.flags & SL_REPORT_NO_SPACE);
}

/* Tell the other candidates that this copy is about to be freed and acknowledges nothing, or not.
 */
void sl_table_set_leaving(struct sl_engine *e, struct sl_table *table, bool is_leaving);

/* Return true if the candidate has since confirmed that it has all that this copy had by then. */
bool sl_table_is_inherited_by(const struct sl_engine *e, const struct sl_table *table,
                              uint32_t candidate);

/* Tell the other candidates that this node's copies are about to end. */
void sl_tables_announce_stop(struct sl_engine *e);

/* ---- For the engine ---- */

void sl_tables_handle_timer(struct sl_engine *e);

/* Return false if the LOG frame is not about tables. */
bool sl_tables_handle_frame(struct sl_engine *e, const struct sl_input *input);

/* Liveness observer that updates the status of a candidate's copies. */
void sl_tables_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/* Count the changes that no other candidate is known to have. This visits each one. */
uint64_t sl_tables_count_unconfirmed(const struct sl_engine *e);

__END_DECLS
