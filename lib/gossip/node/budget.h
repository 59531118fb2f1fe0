/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The byte budget limits how much the engine sends. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* The current cap: a member's, a new member's, or a seed's. */
uint64_t sl_budget_cap(const struct sl_engine *e);
/* Publishes the cap for the workers, and how much of it soft state takes. */
void sl_budget_publish(struct sl_engine *e);
/* May a sync request be sent now, if the whole exchange takes this many bytes? */
bool sl_engine_has_room(struct sl_engine *e, uint64_t bytes);
/* May a request for state other than members be sent now? It takes no room from members,
 * unless it is about hard facts. */
bool sl_budget_state(struct sl_engine *e, uint64_t bytes, bool is_policy);
/* Counts a frame that answers this node's request, even from an unvalidated sender. */
void sl_budget_answered(struct sl_engine *e, const struct sl_input *input);
/* Bytes that rumors may take now, in all copies together. is_urgent: some of them must be
 * sent under any load. */
uint32_t sl_budget_rumors(struct sl_engine *e, bool is_urgent);
/* Bytes that a round of soft state may take now, in all copies together. */
uint32_t sl_budget_soft(struct sl_engine *e);
/* Bytes that a round of hard facts may take now. They must not wait for soft state. */
uint32_t sl_budget_policy(struct sl_engine *e);
/* Bytes that first copies of a change, or a round of a few events, may take now. They have room
 * when soft state has used all that it may. */
uint32_t sl_budget_soft_first(struct sl_engine *e);
/* Bytes of items that this node may ask for now. */
uint32_t sl_budget_soft_asked(struct sl_engine *e);
/* May this node send items that another node asks for? Questions stop at a lower load. */
bool sl_budget_soft_answer(struct sl_engine *e);
/* Bytes a second that this node can go on sending for soft state, beside its other traffic. */
uint32_t sl_budget_soft_carried(struct sl_engine *e);
/* A frame of a comparison of members' state was sent. */
void sl_budget_repair_sent(struct sl_engine *e, uint64_t bytes);
/* A round or an answer of soft state was sent. */
void sl_budget_soft_sent(struct sl_engine *e, uint64_t bytes);
void sl_budget_policy_sent(struct sl_engine *e, uint64_t bytes);
/* May this node send samples, which can wait, if they take this many bytes? */
bool sl_budget_samples(struct sl_engine *e, uint64_t bytes);
/** Return whether this node may spend @p bytes to validate the recipient of a message. */
bool sl_budget_message_probe(struct sl_engine *e, uint64_t bytes);
/* May this node send a PING of its own now? */
bool sl_budget_ping(struct sl_engine *e);
/* May the engine answer a validated member now? */
bool sl_budget_answer(struct sl_engine *e, enum sl_class traffic);
/* Returns wanted_bytes if an answer to an unvalidated address may take them now, else 0. */
uint32_t sl_budget_unvalidated(struct sl_engine *e, uint32_t wanted_bytes);
/* Number of the wanted helpers that may be asked now, at least one. */
uint32_t sl_budget_helpers(struct sl_engine *e, uint32_t wanted);

/** Size that budgets assume for a frame with a typical claim or a few rumors. */
#define SL_SMALL_FRAME_BYTES 576

__END_DECLS
