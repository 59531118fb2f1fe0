/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * This node's state word and claim (the record that a member issues about itself), plus encoding of
 * member records and sync requests. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

struct sl_buffer;
struct sl_engine;
struct sl_key_info;
struct sl_sync_body;
struct sl_tag_info;

void sl_self_create(struct sl_engine *e, uint64_t wall_s);
/*
 * Return the highest state word whose refutation is still accepted by members whose clocks are a
 * minute behind.
 */
uint64_t sl_self_max_refutable_word(const struct sl_engine *e);
/*
 * Return the highest state word accepted in an accusation of an incarnation that this node does not
 * know yet. The accused member can refute it even if its clock is a minute behind.
 */
uint64_t sl_self_max_accusation_word(const struct sl_engine *e);
/* Return the highest state word that is acceptable at the current time. */
uint64_t sl_self_max_word(const struct sl_engine *e);
/* Publishes sl_self_max_word() for the workers. */
void sl_self_publish_max_word(struct sl_engine *e);
/*
 * Handle a DEAD or REMOVED record with this node's name. A joining node then takes precedence over
 * that previous holder in any later name conflict.
 */
void sl_self_handle_dead(struct sl_engine *e, uint64_t word);
/* Set this node's state word, and publish it to the workers. */
void sl_self_publish_word(struct sl_engine *e, uint64_t word);
/*
 * Publish a new incarnation with SL_FIELD_NOT_SERVING, SL_FIELD_UNHEALTHY, or neither (0), and with
 * the failed tags, unless that field is unchanged. Return false if there is no space for the
 * record.
 */
bool sl_self_advertise_service(struct sl_engine *e, uint8_t service_field);
/* Publish a new incarnation with or without SL_FIELD_UNREACHABLE. Return false if there is no space
 * for the record. */
bool sl_self_advertise_unreachable(struct sl_engine *e, bool is_unreachable);
/* Add or remove SL_FIELD_CONGESTED. Return false if there is no space for the record. */
bool sl_self_advertise_congested(struct sl_engine *e, bool is_congested);
/* Add or remove SL_FIELD_EXPIRED. Return false if there is no space for the record. */
bool sl_self_advertise_expired(struct sl_engine *e, bool is_expired);

/* Set SL_FIELD_SPARED. Return false if there is no space for the record. */
bool sl_self_advertise_spared(struct sl_engine *e, struct sl_expiry_span span);
/*
 * Publish a new ALIVE record that describes this node's cluster keys. Return false if there is no
 * space for the record.
 */
bool sl_self_advertise_keys(struct sl_engine *e, const struct sl_key_info *info);
/*
 * Publish a new ALIVE record that lists this node's tags. Return false if there is no space for the
 * record.
 */
bool sl_self_advertise_tags(struct sl_engine *e, const struct sl_tag_info *info);
/*
 * Publish a new ALIVE record with this node's addresses. If there is no space for the record, set
 * has_pending_addresses, so that the next engine step retries.
 */
void sl_self_advertise_addresses(struct sl_engine *e);
void sl_self_disseminate(struct sl_engine *e);
bool sl_self_has_endpoint(const struct sl_engine *e, const struct sl_endpoint *endpoint);

/* ---- Member records and sync requests ---- */

/* Encode a record about the member in `slot`. Return its length, or 0 if it does not fit. */
uint32_t sl_claim_write(struct sl_engine *e, uint8_t *out, uint32_t capacity, uint32_t slot,
                        uint8_t record_type, uint64_t accuser_id);

/*
 * Allocate a sync request and write its header, body, and optionally this node's ALIVE record.
 * Return the length so far, or 0 if there is no buffer or a revoked node may not send this request.
 */
uint32_t sl_request_alloc(struct sl_engine *e, struct sl_buffer *buffer, uint32_t number,
                          const struct sl_sync_body *body, bool with_claim);
/*
 * Send the request and return its length. It is padded to pad_to_bytes, within the path MTU,
 * because replies to unvalidated senders are no larger than the request.
 */
uint32_t sl_request_send(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                         uint32_t pad_to_bytes, const struct sl_endpoint *to);
/* Request the member records in an ID range. Return false if no buffer is available. */
bool sl_request_range(struct sl_engine *e, const struct sl_endpoint *to, uint64_t first_id,
                      uint64_t last_id, uint32_t number, bool with_claim, uint32_t pad_to_bytes);

/*
 * Send this node's ALIVE record under the cluster key to a peer that may have forgotten it, and
 * request the peer's record of this node. Nothing is sent if the budget, or the address's limit of
 * one packet per second, is used up.
 */
void sl_self_send_claim(struct sl_engine *e, const struct sl_endpoint *to);

__END_DECLS
