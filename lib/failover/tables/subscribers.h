/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tells a table's subscribers about its state, and waits for the participants: those that take part
 * in handovers. They confirm a checkpoint once they have handled all that was queued before it.
 * Engine thread only, except where noted.
 */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/* The interval at which the engine looks for a confirmation, while it waits for one. */
#define SL_SUBSCRIBERS_POLL_NS (SL_MILLISECOND_NS / 2)
/* How long a successor's participants can delay each of the two steps of a handover. */
#define SL_SUBSCRIBERS_WAIT_NS (2 * SL_SECOND_NS)

/* Announce any change of the term. `is_verified` means that an owner vouches for the copy now. */
void sl_subscribers_update(struct sl_engine *e, struct sl_table *table, bool is_verified);

/* Any thread. */
struct sl_table_notice sl_subscribers_read_notice(const struct sl_table *table);

/* Return true if this node or a standby has a participant. */
bool sl_subscribers_take_part(const struct sl_engine *e, const struct sl_table *table);

/* ---- The steps of a handover, in order ---- */

/* As the owner, ask the standbys' participants to catch up. */
void sl_subscribers_prepare_standbys(struct sl_engine *e, struct sl_table *table);

/* Return true once that candidate's have done so, or have had their time. */
bool sl_subscribers_is_prepared(const struct sl_engine *e, const struct sl_table *table,
                                uint32_t candidate);

/* Ask for the last writes of the term. Return false if there is nobody to ask. */
bool sl_subscribers_request_writes(struct sl_engine *e, struct sl_table *table);

bool sl_subscribers_have_confirmed(const struct sl_engine *e, const struct sl_table *table);

/*
 * Before a term, return true if the participants have made the last writes of the previous one, and
 * have the whole copy. If they lack changes, ask them again.
 */
bool sl_subscribers_poll_caught_up(struct sl_engine *e, struct sl_table *table);

__END_DECLS
