/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tells a table's subscribers about its state, and asks them to confirm a checkpoint, which they do
 * once they have handled all that was queued before it. That concerns the participants, and the
 * other subscriptions that were read in the second before `asked_ns`, unless that is 0. The
 * handover decides how long to wait. Engine thread only, except where noted.
 */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/* The interval at which the engine looks for a confirmation, while it waits for one. */
#define SL_SUBSCRIBERS_POLL_NS (SL_MILLISECOND_NS / 2)

/* Announce any change of the term. `is_verified` means that an owner vouches for the copy now. */
void sl_subscribers_update(struct sl_engine *e, struct sl_table *table, bool is_verified);

/* Any thread. */
struct sl_table_notice sl_subscribers_read_notice(const struct sl_table *table);

/* ---- The steps of a handover, in order ---- */

/* As the owner, ask the standbys to confirm all changes so far, or stop asking. */
void sl_subscribers_raise_barrier(struct sl_engine *e, struct sl_table *table);
void sl_subscribers_lower_barrier(struct sl_engine *e, struct sl_table *table);

/* Return a candidate's answer. Without a barrier, it only tells of an unread subscription. */
enum sl_readiness sl_subscribers_readiness_of(const struct sl_table *table, uint32_t candidate);

/* Return true if some standby has asked its subscribers to confirm the barrier. */
bool sl_subscribers_take_part_on_standby(const struct sl_table *table);

/* Ask for the last writes of the term. Return false if there is nobody to ask. */
bool sl_subscribers_request_writes(struct sl_engine *e, struct sl_table *table);

bool sl_subscribers_have_confirmed(const struct sl_engine *e, const struct sl_table *table,
                                   uint64_t asked_ns);

/* Before a term, return true if they have the whole copy. If they lack changes, ask them again. */
bool sl_subscribers_poll_caught_up(struct sl_engine *e, struct sl_table *table, uint64_t asked_ns);

__END_DECLS
