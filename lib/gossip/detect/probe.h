/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Probes find out whether a member answers. One thread. */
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
    SL_PROBE_FREE = 0,  /* no probe */
    SL_PROBE_ROUND,     /* it is the member's turn */
    SL_PROBE_FINAL,     /* the last probe before DEAD */
    SL_PROBE_CHECK,     /* it is dead in another view */
    SL_PROBE_RECONNECT, /* one PING: is a dead member back, or a broken path? */
    SL_PROBE_CONFLICT,  /* does another node have this node's name? */
    SL_PROBE_CANARY,    /* does its zone answer? */
};

/* A probe's PINGs to its target's address in the other plane (PLANES.md). */
struct sl_probe_other {
    struct sl_endpoint at; /* port 0: there is none */
    uint32_t number;       /* not the probe's, because an answer with it validates this address */
    uint32_t tries;
};

struct sl_probe {
    struct sl_timer timer;
    enum sl_probe_purpose purpose;
    uint32_t number; /* the first try's, on the wire; its low bits are the try and the index */
    uint32_t slot;   /* CONFLICT: SL_SLOT_NONE */
    uint64_t target_id;
    uint64_t
        word; /* the target's word when the probe began; the probe accuses only this incarnation */
    struct sl_endpoint endpoint;
    struct sl_probe_other other;
    struct sl_probe_plan plan;
    uint64_t started_ns;
    uint64_t first_try_ns;
    uint32_t sent_us[SL_TRIES_MAX]; /* when each try was sent, after the first */
    uint32_t zone;                  /* the target's zone when the probe began */
    uint32_t first_bytes;           /* length of the first try's frame */
    bool is_bare;                   /* the target has not answered from its address:
                                       lib/gossip/node/silent_addresses.h */
    bool cheap; /* to a dead member or a silent zone: it has one try, and accuses nobody */
    struct sl_dual_stack_search dual_stack_peers; /* only if `endpoint` is not set */
    uint32_t tries;
    uint32_t helper_rounds;
    uint32_t helper_count;
    uint16_t near_helpers;               /* one bit per helper: it is in this node's own zone */
    uint16_t nacks;                      /* one bit per helper: it has sent a NACK */
    uint16_t second_helpers;             /* one bit per helper: it was asked in plane b */
    uint64_t helper_ids[SL_HELPERS_MAX]; /* helpers of all rounds; only these may relay an ACK */
};

void sl_probe_answered(struct sl_engine *e, const struct sl_input *input);
/* Starts a probe of a known member. false: one for this purpose is under way, or no probe is
 * free. */
bool sl_probe_start(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                    uint64_t word);
/* Probes the address in another claim with this node's name. word: the claim's, which this node
 * overtakes if no node answers there. */
bool sl_probe_start_conflict(struct sl_engine *e, const struct sl_endpoint *endpoint, uint64_t word,
                             uint64_t wait_ns);
bool sl_probe_is_under_way(const struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose);
/* A helper sent its receipt. */
void sl_probe_helper_heard(struct sl_engine *e, const struct sl_input *input);
/* Time until a probe of this member would fail. */
uint64_t sl_probe_window_ns(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose);
/* PINGs that a silent member gets from this node and its helpers during a check of its zone. */
uint32_t sl_probe_pings(const struct sl_engine *e, uint32_t zone);
/* The measured path to a member; SL_SLOT_NONE: within the own zone. */
struct sl_round_trip *sl_probe_round_trip(struct sl_engine *e, uint32_t slot);
/* Gives the probes under way more time, or restarts them if answers were lost. Those that began
 * more than `patience_ns` ago get none. */
void sl_probe_postpone_all(struct sl_engine *e, uint64_t by_ns, bool answers_lost,
                           uint64_t patience_ns);

void sl_probe_release(struct sl_engine *e, struct sl_probe *p);
/* Does the result count for this node's health? Not if the target was dead, in a silent zone, or
 * another node with this name. */
bool sl_probe_measures_health(const struct sl_probe *p);

void sl_probe_fire(struct sl_engine *e, uint32_t index);

/* ---- probes in two planes (probe_planes.c) ---- */

/* The address at which the next probe of a member begins; port 0: none. */
struct sl_endpoint sl_probe_first_address(struct sl_engine *e, uint32_t slot);
/* Is the next try to go by both planes? */
bool sl_probe_wants_both(const struct sl_probe *p);
/* Sends a PING by the other plane, unless that has had all its tries. */
void sl_probe_try_other(struct sl_engine *e, struct sl_probe *p);
/* Must a probe that nobody has answered go on in the other plane? */
bool sl_probe_awaits_other(const struct sl_engine *e, const struct sl_probe *p);
/* Does the frame answer a PING by the other plane? */
bool sl_probe_is_by_other(const struct sl_engine *e, const struct sl_probe *p,
                          const struct sl_input *input);
/* The target has answered in one plane: leaves its other path to a test. */
void sl_probe_hand_over(struct sl_engine *e, const struct sl_probe *p, bool is_by_other);

/* ---- which member is probed next (probe_turn.c) ---- */

void sl_probe_period_fire(struct sl_engine *e);
/* There was no room for the suspicion of this member, whose word is `word`. */
void sl_probe_note_forgotten(struct sl_engine *e, uint32_t slot, uint64_t word);
/* Sends a PING to an unvalidated member, because its answer validates it. At most one per gossip
 * interval. */
void sl_probe_validate(struct sl_engine *e, uint32_t slot);

/* ---- frames ---- */

/* Sends a PING of the probe to one of its addresses. Only with `may_be_long` does it carry rumors.
 * Returns its length; 0: there is no buffer. */
uint32_t sl_probe_ping(struct sl_engine *e, const struct sl_probe *p, const struct sl_endpoint *to,
                       uint32_t number, bool may_be_long);
/* Called in a helper: sends the prober a receipt. */
void sl_probe_handle_nack(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
