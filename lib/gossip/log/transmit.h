/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Builds the requests and ranges of change logs. Engine thread only. */
#include "lib/gossip/bulk/frames.h"
#include "lib/gossip/log/limit.h"

__BEGIN_DECLS

/* Return the smoothed RTT of the probes to a member's zone, or 0. Defined in upcalls.c. */
extern uint64_t (*const sl_log_zone_rtt_ns)(struct sl_engine *e, uint32_t slot);

/* Return true if the frame may be spoofed, although this node has a pair key with its sender. */
static inline bool sl_log_avoids_pair_key(const struct sl_engine *e, const struct sl_input *input,
                                          uint32_t peer_slot)
{
    return sl_bulk_may_be_spoofed(e, input) && sl_bulk_pair_key_id(e, peer_slot) != 0;
}

/* Return true if the slot has a replica that this node can address. */
bool sl_log_is_peer(const struct sl_engine *e, uint32_t slot);

/* Return a random validated peer other than `except`, or SL_SLOT_NONE if none was found. */
uint32_t sl_log_pick_peer(struct sl_engine *e, uint32_t except);

/* Return the window for a new transfer to or from a peer. */
struct sl_window sl_log_initial_window(struct sl_engine *e, uint32_t slot, uint16_t frames);

/* Start a series with a number that sl_log_is_reply() recognizes. */
struct sl_bulk_tx sl_log_tx_request(const struct sl_engine *e, uint32_t peer_slot);
struct sl_bulk_tx sl_log_tx_reply(const struct sl_engine *e, uint32_t peer_slot,
                                  const struct sl_input *input);

/* Return true for a LOG frame whose sender has recently received a request from this node. */
bool sl_log_is_reply(const struct sl_engine *e, const struct sl_input *input);

/*
 * Append the entries of `tree` after range->after, up to version `end`, as far as they fit in the
 * current frame, and set range->through and range->entry_count. Return true if none is left.
 */
bool sl_log_tx_append_entries(const struct sl_engine *e, struct sl_bulk_tx *tx,
                              const struct sl_order_tree *tree, struct sl_range *range,
                              uint64_t end);

/*
 * Append a RANGE with the entries after range->after, up to `end`, that fit in one frame. Return
 * NULL like sl_bulk_tx_reserve(), or else the record, which the caller completes with
 * sl_range_write_head().
 */
uint8_t *sl_log_tx_begin_range(struct sl_engine *e, struct sl_bulk_tx *tx,
                               const struct sl_order_tree *tree, struct sl_range *range,
                               uint64_t end);

__END_DECLS
