/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Members whose answers reach this node only through helpers. They live, so nobody accuses them,
 * but the path between them and this node is broken in at least one direction.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/starling/endpoint.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_probe;

#define SL_DETOURS_MAX 64 /* if there are more, the cause is probably this node's own link */

struct sl_indirect {
    uint64_t id; /* 0: none. Written by the engine's thread; others load it relaxed */
    uint32_t slot;
    uint32_t lost_tries; /* of the probes in a row that were answered only through a helper; others
                            load it relaxed */
    uint32_t counted;    /* how many of these tries are already counted as the path's loss */
    uint64_t since_ns;   /* when the first of these probes ended */
    uint64_t due_ns;     /* time of its next probe out of turn */
};

/* A probe was answered. direct: by the member itself. */
void sl_indirect_note(struct sl_engine *e, const struct sl_probe *p, bool direct);
/* Probes one of these members again, out of its turn, so that a repaired path is noticed soon. Call
 * it once in a probe period. */
void sl_indirect_turn(struct sl_engine *e);
/* Did several probes in a row find only a detour to this member? One may be chance. Any thread. */
bool sl_indirect_is_needed(const struct sl_engine *e, uint64_t id);

/* ---- members of another address family ---- */

/*
 * Bridges: if a member shares no address family with this node in any plane, the live members that
 * share one with each of the two. Only they can reach that member. If there is none, that member
 * cannot be part of this node's cluster. There may be one bridge among thousands of members, so the
 * whole table is searched, in steps. One thread.
 */

struct sl_engine;

#define SL_BRIDGE_STEP_NS 1000000ull /* between two steps of a search */

struct sl_bridge_search {
    uint32_t slot;
    uint32_t slots_left;
    uint8_t own_networks, target_networks; /* a bit for each plane and address family */
    bool has_found;
};

void sl_bridges_begin(struct sl_engine *e, struct sl_bridge_search *s, uint32_t target_slot);
/* Takes one step. true: the search is over. needs_help: it goes on until it finds a proven bridge,
 * because no other is asked to help. */
bool sl_bridges_search(struct sl_engine *e, struct sl_bridge_search *s, bool needs_help);
/* Proven bridges from where the search has ended. Returns how many were found, at most `count`. */
uint32_t sl_bridges_pick(const struct sl_engine *e, const struct sl_bridge_search *s, uint32_t *out,
                         uint32_t count);

/* ---- relays that wait for the engine ---- */

/*
 * Errands: requests to probe a member that has not answered this node. Workers relay no PING to
 * such a member, because its address may be anybody's. The engine asks the member itself first, as
 * far as lib/gossip/node/silent_addresses.h allows, and relays the PING after the answer. With two
 * planes, it also repeats in the other plane each PING that a worker has relayed. One thread.
 */

struct sl_engine;
struct sl_input;

#define SL_ERRANDS_MAX 8 /* the oldest gives way */

struct sl_errand {
    struct sl_probe_body body;
    uint64_t until_ns; /* its asker waits no longer; 0: none */
    uint32_t number;
};

struct sl_errands {
    struct sl_errand all[SL_ERRANDS_MAX];
    uint32_t next;
};

/* Takes a PING_REQ that a worker has accepted. */
void sl_errands_take(struct sl_engine *e, const struct sl_input *input);
/* The member has answered from this address. */
void sl_errands_run(struct sl_engine *e, uint64_t member_id, const struct sl_endpoint *at);

__END_DECLS
