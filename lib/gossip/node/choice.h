/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Chooses peers by their zones. Functions with `out` return the number of distinct members found.
 * One thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

/* Peers for a gossip round: most are in this node's own zone, but every zone gets some, and silent
 * zones get few. */
uint32_t sl_choice_gossip(struct sl_engine *e, uint32_t *out, uint32_t count);
/* Helpers for a probe: in the target's zone, in a third one, and in this node's own. */
uint32_t sl_choice_helpers(struct sl_engine *e, uint32_t target, uint32_t *out, uint32_t count);
/* Helpers outside the target's zone, the first one in a third zone if possible. */
uint32_t sl_choice_outsiders(struct sl_engine *e, uint32_t target, uint32_t *out, uint32_t count);
/* A live member that answered this node lately; SL_SLOT_NONE if there is none. */
uint32_t sl_choice_responder(struct sl_engine *e);
/* Replaces each of these members that is not validated by one that answered lately, of the same
 * zone if possible, or else takes it out. Returns how many are left. `except` is the target of a
 * probe, or SL_SLOT_NONE. With a target, members with expired certificates are replaced too. */
uint32_t sl_choice_validated(struct sl_engine *e, uint32_t except, uint32_t *slots, uint32_t count);
/* A random member of a zone; SL_SLOT_NONE if none is found. */
uint32_t sl_choice_member(struct sl_engine *e, uint32_t zone, uint32_t except);

/* Number of nodes in the whole cluster that contact a member to verify a report about it, or, for
 * periodic checks, that do so per second. Enough to tolerate loss, too few to overload it. */
#define SL_VERIFIERS 8u

/* Returns true on `verifiers` nodes of the cluster, on average. */
bool sl_choice_is_verifier(struct sl_engine *e, uint32_t verifiers);

__END_DECLS
