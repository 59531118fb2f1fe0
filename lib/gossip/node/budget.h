/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Division of the bandwidth limit among the engine's kinds of traffic. A budget for a gossip round
 * covers the copies to all peers together. Engine thread only.
 */
#include <stdint.h>

#include "lib/store/table/kind.h"

#include "lib/host/counters.h"

__BEGIN_DECLS

enum sl_bulk_direction { SL_BULK_TX, SL_BULK_RX, SL_BULK_DIRECTIONS };

struct sl_engine;
struct sl_input;

/* Return the current limit in bytes per second. Seeds and joining nodes have their own limits. */
uint64_t sl_budget_current_limit(const struct sl_engine *e);
/* Publish the limit to the workers, along with the share that kv traffic is using. */
void sl_budget_publish(struct sl_engine *e);
/* Return true if the budget allows a membership sync exchange of this total size. */
bool sl_budget_allows_member_sync(struct sl_engine *e, uint64_t bytes);
/* Return true if the budget allows a kv, event, or policy sync exchange of this total size. */
bool sl_budget_allows_state_sync(struct sl_engine *e, uint64_t bytes, enum sl_store_kind kind);
/* Charge a reply to one of this node's requests, even if its sender is unvalidated. */
void sl_budget_charge_reply(struct sl_engine *e, const struct sl_input *input);
/* Return the bytes available for rumors. Urgent rumors can use a reserve under any load. */
uint32_t sl_budget_rumor_bytes(struct sl_engine *e, bool is_urgent);
/* Return the bytes available for a kv gossip round. */
uint32_t sl_budget_kv_bytes(struct sl_engine *e);
/* Return the bytes available for a policy gossip round, which has priority over kv traffic. */
uint32_t sl_budget_policy_bytes(struct sl_engine *e);
/*
 * Return the bytes available for the first transmission of a local kv update, for urgent keys, or
 * for a few user events. This budget remains available at a higher load than the ordinary kv
 * budget.
 */
uint32_t sl_budget_kv_priority_bytes(struct sl_engine *e);
/* Return how many bytes of items this node may request now. */
uint32_t sl_budget_kv_request_bytes(struct sl_engine *e);
/* Return the bytes available for replies to requests for items. */
uint64_t sl_budget_kv_reply_bytes(struct sl_engine *e);
/* Return true if LOG frames count toward bandwidth_limit, instead of state_bandwidth_limit. */
bool sl_budget_is_bulk_shared(const struct sl_engine *e);
/* Return the bytes per second of log entries that this node may send, and also receive. */
uint64_t sl_budget_bulk_rate(struct sl_engine *e);
/* Account for a frame of log entries that was sent or received. */
void sl_budget_charge_bulk(struct sl_engine *e, uint32_t bytes);
/*
 * Like sl_budget_admit_reply(), for an acknowledgment or a table's report, if the limit is shared.
 * `sender_id` is 0 for a report that no member has drawn.
 */
bool sl_budget_admit_bulk_ack(struct sl_engine *e, uint64_t sender_id, uint32_t bytes);
/* Account for a transmitted anti-entropy frame of any item store. */
void sl_budget_charge_repair(struct sl_engine *e, uint64_t bytes);
/* Account for transmitted kv items or user events, whether gossiped or requested. */
void sl_budget_charge_kv(struct sl_engine *e, uint64_t bytes);
void sl_budget_charge_policy(struct sl_engine *e, uint64_t bytes);
/* Return how many bytes of signed accusations this node may request. */
uint64_t sl_budget_accuser_bytes(struct sl_engine *e);
/** Return whether this node may spend @p bytes to validate the recipient of a message. */
bool sl_budget_allows_message_probe(struct sl_engine *e, uint64_t bytes);
/* Return true if the budget allows originating a PING. Routine ones are paced by the rounds. */
bool sl_budget_allows_ping(struct sl_engine *e, bool is_routine);
void sl_budget_charge_ping(struct sl_engine *e, uint32_t bytes, bool is_routine);
/* Return true unless the member has drawn more than its share (SL_REPLY_BUDGET_PERCENT). */
bool sl_budget_has_reply_share(struct sl_engine *e, uint64_t sender_id, enum sl_class traffic);
/* Return true if the budget allows replying to a validated member. */
bool sl_budget_allows_reply(struct sl_engine *e, uint64_t sender_id, enum sl_class traffic);
/* Charge a frame to the member that has drawn it. Sending it adds it to the total. */
void sl_budget_charge_sender(struct sl_engine *e, uint64_t sender_id, enum sl_class traffic,
                             uint32_t bytes);
/* Charge such a frame and return true if the budget allows it. */
bool sl_budget_admit_reply(struct sl_engine *e, uint64_t sender_id, enum sl_class traffic,
                           uint32_t bytes);
/* Return wanted_bytes if the budget for replies to unvalidated addresses covers them, or else 0. */
uint32_t sl_budget_unvalidated_reply_bytes(struct sl_engine *e, uint32_t wanted_bytes);
/* Reduce the wanted number of helpers to what the budget allows, but not below one. */
uint32_t sl_budget_limit_helpers(struct sl_engine *e, uint32_t wanted);

/** Size that budgets assume for a frame with a typical ALIVE record or a few rumors. */
#define SL_SMALL_FRAME_BYTES 576

__END_DECLS
