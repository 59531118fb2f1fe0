/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Appends to this node's log, and defends it against entries that this run did not write. */
#include "lib/gossip/log/entries.h"

__BEGIN_DECLS

/* The key of the tombstone that sl_writer_append_marker() writes. */
#define SL_RUN_KEY "starling/run"

/*
 * Append a change, and fill in its version, its stamp, and its ID if that is 0. On entry,
 * change->word is 0 or SL_ITEM_DELETED. Returns the same as sl_items_set_local(). Engine thread
 * only, like the rest.
 */
int sl_writer_append(struct sl_engine *e, struct sl_state_record *change);

/* Give the log a new version without changing a key. */
void sl_writer_append_marker(struct sl_engine *e);

/* The `delete_expired` callback of struct sl_items_config. */
bool sl_writer_delete_expired(struct sl_engine *e, uint32_t slot);

/* Write all keys again with new versions, in the background. */
void sl_writer_republish(struct sl_engine *e);

/* Handle SL_LOG_TIMER_REPUBLISH. */
void sl_writer_continue_republishing(struct sl_engine *e);

/*
 * Handle a received entry that names this node as its writer. If peers would take it for the end of
 * this node's log, as after a restart or a forgery, extend the log beyond it.
 */
void sl_writer_supersede(struct sl_engine *e, const struct sl_state_record *entry);

__END_DECLS
