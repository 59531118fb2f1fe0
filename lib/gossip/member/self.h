/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* This node's own word and claim, and the records that it writes about members. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

struct sl_buffer;
struct sl_engine;
struct sl_key_note;
struct sl_sync_body;
struct sl_tag_note;

void sl_self_create(struct sl_engine *e, uint64_t wall_s);
/* The greatest accusation of this node that it answers: even members whose clocks are a minute
 * behind accept the answer at once. */
uint64_t sl_self_word_answered(const struct sl_engine *e);
/* The greatest accusation that this node accepts against a member that has not claimed the accused
 * incarnation. The member answers it, even if its clock is a minute behind. */
uint64_t sl_self_word_accused(const struct sl_engine *e);
/* The greatest word that this node accepts now. */
uint64_t sl_self_word_most(const struct sl_engine *e);
/* Publishes sl_self_word_most() for the workers. */
void sl_self_publish_most(struct sl_engine *e);
/* Another node declared an earlier life of this node dead. */
void sl_self_heard_dead(struct sl_engine *e, uint64_t word);
/* Sets this node's word, and publishes it for the workers. */
void sl_self_publish_word(struct sl_engine *e, uint64_t word);
/* Claims SL_FIELD_NOT_SERVING, SL_FIELD_UNHEALTHY, or neither (0), in a new incarnation. false:
 * there is no room for the new record now. */
bool sl_self_claim_service(struct sl_engine *e, uint8_t service_field);
/* Publish a new incarnation with or without SL_FIELD_UNREACHABLE. Return false if there is no space
 * for the record. */
bool sl_self_claim_unreachable(struct sl_engine *e, bool is_unreachable);
/* Claims another key note, in a new incarnation. false: there is no room for the claim now. */
bool sl_self_claim_keys(struct sl_engine *e, const struct sl_key_note *note);
/* Claims another tag note, like sl_self_claim_keys(). */
bool sl_self_claim_tags(struct sl_engine *e, const struct sl_tag_note *note);
void sl_self_disseminate(struct sl_engine *e);
bool sl_self_has_endpoint(const struct sl_engine *e, const struct sl_endpoint *endpoint);

/* ---- records of what the view holds of a member, and requests for such records ---- */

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

/* Send this node's claim under the cluster key to a node that may have forgotten it, and request
 * that node's record of it. This counts against the address's limit of one packet per second. */
void sl_self_introduce(struct sl_engine *e, const struct sl_endpoint *to);

__END_DECLS
