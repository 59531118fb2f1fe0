/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Triggers anti-entropy: starts a sync run when store hashes keep differing. Engine thread only. */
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

/* Start a membership sync run with `peer`, whose `slot` may be SL_SLOT_NONE if it is unknown. */
void sl_sync_start(struct sl_engine *e, const struct sl_endpoint *peer, uint32_t slot,
                   bool joining);
void sl_sync_check_view_hash(struct sl_engine *e, const struct sl_input *input);

/* ---- Item stores ---- */

/* Start a sync run of this store with a random member, unless one is active. */
void sl_sync_state_start(struct sl_engine *e, enum sl_store_kind kind);
/*
 * Compare a member's store hash with the local one, and start a sync run if they have differed for
 * long enough. `unsettled` counts the recent changes on both sides, which gossip may still deliver.
 */
void sl_sync_check_store_hash(struct sl_engine *e, enum sl_store_kind kind, uint64_t sender_id,
                              const struct sl_endpoint *from, uint64_t their_hash,
                              uint32_t unsettled);
/* Restart the mismatch timer, because a peer's session is already repairing this store. */
void sl_sync_clear_mismatch(struct sl_sync *sync);
/* Handle a STATE_REQUEST that the workers did not serve, by validating its sender. */
void sl_sync_handle_state_request(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
