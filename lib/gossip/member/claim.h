/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Writes records about members from this node's view, and requests for such records. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/starling/endpoint.h"

__BEGIN_DECLS

struct sl_buffer;
struct sl_engine;
struct sl_sync_body;

/* The sl_item_write_fn of members; the item's number is the slot. */
uint32_t sl_claim_write(struct sl_engine *e, uint8_t *out, uint32_t room_bytes, uint32_t slot,
                        uint8_t record_type, uint64_t accuser_id);

/* Begins a request. Returns the length of header, body and, if wanted, this node's claim; 0: no
 * buffer. */
uint32_t sl_request_begin(struct sl_engine *e, struct sl_buffer *buffer, uint32_t number,
                          const struct sl_sync_body *body, bool with_claim);
/* Sends the request. It is padded to pad_to_bytes, because an answer may not be longer than its
 * request. Returns the length sent. */
uint32_t sl_request_send(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                         uint32_t pad_to_bytes, const struct sl_endpoint *to);
/* Requests the records of a range of ids. false: no buffer. */
bool sl_request_range(struct sl_engine *e, const struct sl_endpoint *to, uint64_t first_id,
                      uint64_t last_id, uint32_t number, bool with_claim, uint32_t pad_to_bytes);

__END_DECLS
