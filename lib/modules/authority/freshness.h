/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Policy freshness, the time since any member last reached the policy store, and the election of
 * the relays that read it.
 *
 * Each zone's relays are its live members with the lowest IDs. IDs are hashes, so all nodes agree
 * without messages (Thaler and Ravishankar, 1998). If no relay reaches the store, random other
 * members act as temporary relays.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "lib/modules/authority/policy_api.h"

__BEGIN_DECLS

/*
 * An elected relay gossips a heartbeat if no member has done so for SL_HEARTBEAT_SILENCE_NS. Any
 * other node that reads the policy store waits for SL_HEARTBEAT_MISSED_NS.
 */
#define SL_HEARTBEAT_SILENCE_NS SL_SECOND_NS
#define SL_HEARTBEAT_MISSED_NS  (4 * SL_SECOND_NS)

struct sl_freshness_state {
    uint64_t announce_ns; /* when to gossip the stale and drain state, or 0 if not scheduled */
    /* Results of the last sl_freshness_poll(). must_drain is also set if this node is revoked. */
    bool is_stale, must_drain;
    bool announced_stale, announced_drain;
    bool has_local_store; /* this node is configured with a store; any thread may read this */
};

/* ---- any thread ---- */

/* Return the time since any member last reached the policy store, or UINT64_MAX if none has. */
uint64_t sl_freshness_age_ns(const struct sl_engine *e, uint64_t now_ns);
enum sl_freshness sl_freshness_from_age(const struct sl_engine *e, uint64_t age_ns);
/* Return the store outage after which this node drains, or 0 if it keeps serving. */
uint64_t sl_freshness_drain_after_ns(const struct sl_engine *e);
/* Return true if the policy is stale, or if half of the time until this node drains has passed. */
bool sl_freshness_is_overdue(const struct sl_engine *e, uint64_t now_ns);
/* Return true if the on_stale setting requires this node to stop serving. */
bool sl_freshness_must_drain(const struct sl_engine *e, uint64_t now_ns);

/* ---- the engine's thread ---- */

/* Record a successful read of the policy store, whose highest revision is `revision`. */
void sl_freshness_record_heartbeat(struct sl_engine *e, uint64_t revision);
/* Reevaluate freshness and announce changes. Call it once per second. */
void sl_freshness_poll(struct sl_engine *e);

/* ---- relays; the engine's thread ---- */

#define SL_RELAYS_PER_ZONE 3

struct sl_engine;
struct sl_input;

struct sl_relays {
    uint64_t next_id; /* member ID after which the relay election scan resumes */
    uint32_t found;   /* eligible members with lower IDs found so far */
    bool is_elected;
    uint64_t join_delay_ns; /* random delay before a joining node may be a relay; set lazily */
    uint64_t until_ns;      /* end of this node's term as a temporary relay */
    bool is_relay;   /* this node is an elected or temporary relay; any thread may read this */
    uint64_t unseen; /* highest policy revision that peers report and this node lacks, or 0 */
    uint64_t unseen_since_ns;
};

/* Reevaluate whether this node should read the policy store. Call it once per second. */
void sl_relays_poll(struct sl_engine *e);
/*
 * Check the policy revision in a member's frame header. If this node stays behind, it starts
 * anti-entropy with the sender.
 */
void sl_relays_check_peer_revision(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
