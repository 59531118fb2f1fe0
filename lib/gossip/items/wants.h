/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Outstanding requests (WANTs) for items that peers have announced (haves.h). Each item is
 * requested from one member at a time. It may be announced only once, so a WANT is retried after a
 * timeout, and deferred while there is no budget for the reply. Engine thread only.
 */
#include <stdint.h>

#include "lib/wire/have_record.h"

__BEGIN_DECLS

struct sl_endpoint;
struct sl_engine;
struct sl_input;
struct sl_items;
struct sl_state_record;
struct sl_wants;

/* Request the announced items that this node lacks from the sender of `input`. */
void sl_wants_request_missing(struct sl_engine *e, struct sl_items *items, uint32_t member_slot,
                              const struct sl_input *input, struct sl_haves *announced);
/*
 * Request any version of items that the peer has not announced. It may not have them, so these
 * WANTs are not retried.
 */
void sl_wants_request_once(struct sl_engine *e, struct sl_items *items,
                           const struct sl_endpoint *to, struct sl_haves *wanted);
/* Send deferred and timed-out WANTs. Return true if any were outstanding. Call this every round. */
bool sl_wants_retry(struct sl_engine *e, struct sl_items *items);
/* Complete the WANT that this record satisfies. Return true if one had been sent. */
bool sl_wants_complete(struct sl_wants *wants, bool is_policy,
                       const struct sl_state_record *record);

__END_DECLS
