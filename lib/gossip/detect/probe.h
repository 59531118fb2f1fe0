/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* SWIM probes: direct PINGs (tries) followed by PING_REQs to helpers. Engine thread only. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/api/limits.h"
#include "lib/base/timers.h"
#include "lib/gossip/detect/dual_stack_peers.h"
#include "lib/gossip/detect/probe_plan.h"
#include "lib/gossip/node/round_trip.h"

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

void sl_probe_handle_ack(struct sl_engine *e, const struct sl_input *input);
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
bool sl_probe_is_active(const struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose);
/* Handle a helper's NACK, which confirms that it received the PING_REQ. */
void sl_probe_handle_helper_nack(struct sl_engine *e, const struct sl_input *input);
/* Return how long a probe of this member would take to fail. */
uint64_t sl_probe_window_ns(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose);
/*
 * Return the number of direct and relayed PINGs that one canary probe (a test of the zone's
 * reachability) sends before it fails.
 */
uint32_t sl_probe_canary_ping_count(const struct sl_engine *e, uint32_t zone);
/* Return the RTT estimator of the member's zone, or of the local zone for SL_SLOT_NONE. */
struct sl_round_trip *sl_probe_zone_rtt_estimator(struct sl_engine *e, uint32_t slot);
/*
 * Extend the timeouts of active probes after a local stall. Restart a probe instead if replies were
 * lost, or if it is the last one before DEAD (SL_PROBE_FINAL). Probes older than max_age_ns are not
 * affected.
 */
void sl_probe_postpone_all(struct sl_engine *e, uint64_t delay_ns, bool replies_lost,
                           uint64_t max_age_ns);

void sl_probe_release(struct sl_engine *e, struct sl_probe *probe);
/* Return true if the probe's result affects the local health score. */
bool sl_probe_affects_health(const struct sl_probe *probe);

void sl_probe_handle_timer(struct sl_engine *e, uint32_t index);

/* ---- probes in two planes (probe_planes.c) ---- */

/* Return the address for the first PING of the next probe, with port 0 if none is usable. */
struct sl_endpoint sl_probe_first_address(struct sl_engine *e, uint32_t slot);
/* Return true if the probe's next PING should be sent in both planes. */
bool sl_probe_needs_both_planes(const struct sl_probe *probe);
/*
 * Send a PING in the other plane, if the target has an address there, tries remain, and the rate
 * limits allow it.
 */
void sl_probe_ping_other_plane(struct sl_engine *e, struct sl_probe *probe);
/* Return true if the probe needs more tries in the other plane before it may fail. */
bool sl_probe_awaits_other_plane(const struct sl_engine *e, const struct sl_probe *probe);
/* Return true if the frame acknowledges a PING that was sent in the other plane. */
bool sl_probe_is_other_plane_ack(const struct sl_engine *e, const struct sl_probe *probe,
                                 const struct sl_input *input);
/* After an ACK in one plane, start a path test of the remaining plane if necessary. */
void sl_probe_test_remaining_path(struct sl_engine *e, const struct sl_probe *probe,
                                  bool via_other_plane);

/* ---- Probe scheduling (probe_schedule.c) ---- */

void sl_probe_run_period(struct sl_engine *e);
/*
 * Schedule a scan for untracked suspects, because the member in `slot` did not fit in the suspicion
 * table.
 */
void sl_probe_schedule_suspect_scan(struct sl_engine *e, uint32_t slot, uint64_t word);
/* Send a PING to validate a member's address. Limited to one per gossip interval. */
void sl_probe_validate_address(struct sl_engine *e, uint32_t slot);

/* ---- frames ---- */

/*
 * Send one PING, with rumors or padding if may_be_long is set. Return its length, or 0 if no buffer
 * is available.
 */
uint32_t sl_probe_send_ping(struct sl_engine *e, const struct sl_probe *probe,
                            const struct sl_endpoint *to, uint32_t number, bool may_be_long);
/* Handle a PING_REQ as a helper: send a NACK, and relay the PING if the worker could not. */
void sl_probe_handle_ping_req(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
