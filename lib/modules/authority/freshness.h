/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How old this node's facts may be: the time since it or another member reached the authority's
 * store, and what this node does when that is too long ago.
 *
 * Relays read the store. In each zone these are the live members with the least ids, which are
 * hashes of their names: all members agree on them without any message (Thaler, Ravishankar 1998).
 * Others take turns, one at a time, while no relay reaches the store.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/macros.h"
#include "lib/modules/authority/policy_api.h"

__BEGIN_DECLS

/* A relay announces a heartbeat when no member has done so for SL_HEARTBEAT_SILENCE_NS. Any other
 * node that reads the store waits for SL_HEARTBEAT_MISSED_NS. */
#define SL_HEARTBEAT_SILENCE_NS SL_SECOND_NS
#define SL_HEARTBEAT_MISSED_NS  4000000000ull

struct sl_freshness_state {
    uint64_t announce_ns;     /* when this node announces the next two fields; 0: it has done so */
    bool is_stale, is_closed; /* at the last check; a revoked node is closed, too */
    bool told_stale, told_closed; /* the values that were announced last */
};

/* ---- any thread ---- */

/* Time since the last heartbeat; UINT64_MAX: there was none. */
uint64_t sl_freshness_age_ns(const struct sl_engine *e, uint64_t now_ns);
enum sl_freshness sl_freshness_of(const struct sl_engine *e, uint64_t age_ns);
/* Must this node not serve now? */
bool sl_freshness_is_closed(const struct sl_engine *e, uint64_t now_ns);

/* ---- the engine's thread ---- */

/* This node has just reached the store, whose greatest revision this is. */
void sl_freshness_heartbeat(struct sl_engine *e, uint64_t revision);
/* Call it once a second. */
void sl_freshness_look(struct sl_engine *e);

/* ---- relays; the engine's thread ---- */

#define SL_RELAYS_PER_ZONE 3

struct sl_engine;
struct sl_input;

struct sl_relays {
    uint64_t next_id; /* where the search for members with lesser ids goes on */
    uint32_t found;   /* such members in this node's zone */
    bool is_elected;
    uint64_t patience_ns; /* a node that joins reads the store only after this time; 0: not drawn */
    uint64_t until_ns;    /* this node takes its turn until then */
    bool is_relay;        /* elected, or in its turn; any thread loads it relaxed */
    uint64_t unseen;      /* revision that a member holds and this node does not; 0: none */
    uint64_t unseen_since_ns;
};

/* Call it once a second. */
void sl_relays_look(struct sl_engine *e);
/* A frame's header says which revision its sender, a member, holds. If this node does not get that
 * revision, it compares its facts with the sender's. */
void sl_relays_heard(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
