/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How old this node's facts may be: the time since it or another member reached the authority's
 * store, and what this node does when that is too long ago.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/authority/hard_facts.h"

__BEGIN_DECLS

/* A relay announces a proof when no member has done so for SL_PROOF_SILENCE_NS. Any other node that
 * reads the store waits for SL_PROOF_MISSED_NS. */
#define SL_PROOF_SILENCE_NS 1000000000ull
#define SL_PROOF_MISSED_NS  4000000000ull

struct sl_freshness_state {
    uint64_t announce_ns;     /* when this node announces the next two fields; 0: it has done so */
    bool is_stale, is_closed; /* at the last check; a revoked node is closed, too */
    bool told_stale, told_closed; /* the values that were announced last */
};

/* ---- any thread ---- */

/* Time since the last proof; UINT64_MAX: there was none. */
uint64_t sl_freshness_age_ns(const struct sl_engine *e, uint64_t now_ns);
enum sl_freshness sl_freshness_of(const struct sl_engine *e, uint64_t age_ns);
/* Must this node not serve now? */
bool sl_freshness_is_closed(const struct sl_engine *e, uint64_t now_ns);

/* ---- the engine's thread ---- */

/* This node has just reached the store, whose greatest revision this is. */
void sl_freshness_prove(struct sl_engine *e, uint64_t revision);
/* Call it once a second. */
void sl_freshness_look(struct sl_engine *e);

__END_DECLS
