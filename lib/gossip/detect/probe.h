/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* SWIM probes: direct PINGs (tries) followed by PING_REQs to helpers. Engine thread only. */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/base/timers.h"
#include "lib/gossip/detect/probe_plan.h"
#include "lib/gossip/node/round_trip.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

enum sl_probe_purpose {
    SL_PROBE_FREE = 0,  /* unused entry */
    SL_PROBE_ROUND,     /* routine probe */
    SL_PROBE_FINAL,     /* the last probe before DEAD */
    SL_PROBE_CHECK,     /* verifies another node's DEAD or REMOVED record */
    SL_PROBE_RECONNECT, /* single PING to a dead, unvalidated, or indirectly reached member */
    SL_PROBE_CONFLICT,  /* tests an address that claims this node's name */
    SL_PROBE_CANARY,    /* tests whether the target's zone is reachable */
};

/* A probe's PINGs to its target's address in the other plane (PLANES.md). */
struct sl_probe_other {
    struct sl_endpoint at; /* port 0 if there is no such address */
    uint32_t number;       /* separate nonce, so that each address is validated independently */
    uint32_t tries;
};

/*
 * Search for dual-stack peers, which can probe a member that shares no address family with this
 * node. If there is no such peer, the member counts as failed. A cluster of thousands may have just
 * one dual-stack peer, so the whole table is scanned incrementally.
 */
struct sl_dual_stack_search {
    uint32_t slot;
    uint32_t slots_left;
    uint8_t own_networks, target_networks; /* a bit for each plane and address family */
    bool has_found;
};

struct sl_probe {
    struct sl_timer timer;
    enum sl_probe_purpose purpose;
    uint32_t number; /* request number of the first PING; encodes a nonce and the probe's index */
    uint32_t slot;   /* SL_SLOT_NONE for SL_PROBE_CONFLICT */
    uint64_t target_id;
    uint64_t word; /* state word being probed; later incarnations are not accused */
    struct sl_endpoint endpoint;
    struct sl_probe_other other;
    struct sl_probe_plan plan;
    uint64_t started_ns;
    uint64_t first_try_ns;
    uint32_t sent_us[SL_TRIES_MAX]; /* send time of each try, relative to first_try_ns */
    uint32_t zone;                  /* the target's zone when the probe began */
    uint32_t first_bytes;           /* frame length of the probe's first PING */
    bool is_unvalidated;            /* the address is rate-limited and gets no rumors */
    bool is_lightweight; /* one PING, no accusation; for reconnects and targets in silent zones */
    struct sl_dual_stack_search dual_stack_peers; /* used only if `endpoint` is not set */
    uint32_t tries;
    uint32_t helper_rounds;
    uint32_t helper_count;
    uint16_t near_helpers;               /* bitmap of helpers in the local zone */
    uint16_t nacks;                      /* bitmap of helpers that have sent a NACK */
    uint16_t second_helpers;             /* bitmap of helpers contacted in plane b */
    uint64_t helper_ids[SL_HELPERS_MAX]; /* helpers of all rounds; only these may relay an ACK */
};

/*
 * Start a probe of a known member. Return false if the member already has an active probe with this
 * purpose, the probe table is full, the member is revoked, or its address cannot be probed now.
 */
bool sl_probe_start(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                    uint64_t word);
/*
 * After wait_ns, probe the address of another node that uses this node's name with the state word
 * `word`. The result goes to name_conflict.h. Return false if a conflict probe is already active or
 * the probe table is full.
 */
bool sl_probe_start_name_conflict_check(struct sl_engine *e, const struct sl_endpoint *endpoint,
                                        uint64_t word, uint64_t wait_ns);
/* Send a PING to validate a member's address. Limited to one per gossip interval. */
void sl_probe_validate_address(struct sl_engine *e, uint32_t slot);
bool sl_probe_is_active(const struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose);
/* Return how long a probe of this member would take to fail. */
uint64_t sl_probe_window_ns(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose);
/*
 * Return the number of direct and relayed PINGs that one canary probe (a test of the zone's
 * reachability) sends before it fails.
 */
uint32_t sl_probe_canary_ping_count(const struct sl_engine *e, uint32_t zone);
/* Return the RTT estimator of the member's zone, or of the local zone for SL_SLOT_NONE. */
struct sl_round_trip *sl_probe_zone_rtt_estimator(struct sl_engine *e, uint32_t slot);
void sl_engine_publish_path_stats(struct sl_engine *e);
/*
 * Extend the timeouts of active probes after a local stall. Restart a probe instead if replies were
 * lost, or if it is the last one before DEAD (SL_PROBE_FINAL). Probes older than max_age_ns are not
 * affected.
 */
void sl_probe_postpone_all(struct sl_engine *e, uint64_t delay_ns, bool replies_lost,
                           uint64_t max_age_ns);

/* ---- For the upper layers of the detector ---- */

/* Return the probe that an ACK or NACK belongs to, or NULL if it has ended. */
struct sl_probe *sl_probe_find(struct sl_engine *e, const struct sl_input *reply);
void sl_probe_release(struct sl_engine *e, struct sl_probe *probe);
/* Return true if the probe's result affects the local health score. */
bool sl_probe_affects_health(const struct sl_probe *probe);
/* Returns the member's index in helper_ids, or SL_HELPERS_MAX if it is not a helper. */
uint32_t sl_probe_helper_index(const struct sl_probe *probe, uint64_t id);
/* Return the state word to put in the PING: the greater of the probed and the current one. */
uint64_t sl_probe_target_word(const struct sl_engine *e, const struct sl_probe *probe);
/* Return true if the probe has an address in the other plane and the target still uses it. */
bool sl_probe_has_other_address(const struct sl_engine *e, const struct sl_probe *probe);
/* Return a bitmask of the planes and address families in which a member has an address. */
uint8_t sl_probe_network_mask(const struct sl_engine *e, uint32_t slot);
/*
 * Return true if a PING may be sent to this address now. For an unvalidated address, this consumes
 * a rate limiter token.
 */
bool sl_probe_may_ping_path(struct sl_engine *e, uint32_t slot, const struct sl_endpoint *at);
/*
 * Sends the PING that was due at `due_ns`, and arms the probe's timer for the next PING or the ACK
 * timeout.
 */
void sl_probe_send_try(struct sl_engine *e, struct sl_probe *probe, uint64_t due_ns);
/*
 * Send a PING in the other plane, if the target has an address there, tries remain, and the rate
 * limits allow it.
 */
void sl_probe_ping_other_plane(struct sl_engine *e, struct sl_probe *probe);

/* ---- Entry points (probe_schedule.c, probe_timeout.c, probe_reply.c) ---- */

void sl_probe_run_period(struct sl_engine *e);
void sl_probe_handle_timer(struct sl_engine *e, uint32_t index);
void sl_probe_handle_ack(struct sl_engine *e, const struct sl_input *input);
/* Handle a helper's NACK, which confirms that it received the PING_REQ. */
void sl_probe_handle_helper_nack(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
