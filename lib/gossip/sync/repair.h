/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Starts rows (series) of sync sessions, for each kind of state. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/store/table/kind.h"

__BEGIN_DECLS

struct sl_endpoint;
struct sl_arena;
struct sl_engine;
struct sl_input;
struct sl_sync;

void sl_sync_create(struct sl_engine *e, struct sl_arena *arena);

/* ---- members ---- */

/* Starts a row of sessions. peer: the other side of the first session; slot: its member, or
 * SL_SLOT_NONE if it is not known. */
void sl_sync_start(struct sl_engine *e, const struct sl_endpoint *peer, uint32_t slot,
                   bool joining);
void sl_sync_note_hash(struct sl_engine *e, const struct sl_input *input);

/* ---- other kinds of state ---- */

/* Starts a row of sessions with random members, unless one is under way. After a join, it brings
 * the whole store. */
void sl_sync_state_start(struct sl_engine *e, enum sl_store_kind kind);
/* Notes the hash that a member has for its store. unsettled: changes on either side
 * that are so young that rumors may still settle the difference. */
void sl_sync_note_state(struct sl_engine *e, enum sl_store_kind kind, uint64_t sender_id,
                        const struct sl_endpoint *from, uint64_t their_hash, uint32_t unsettled);
/* Another member's session brought records. It makes both stores equal, so this node need not start
 * a row for the same difference. */
void sl_sync_note_repaired(struct sl_sync *sync);
/* Handles a STATE_REQUEST. Workers answer it, unless its sender is not validated. */
void sl_sync_state_asked(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
