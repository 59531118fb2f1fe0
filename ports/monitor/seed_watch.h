/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Explains why a node does not join: each seed that does not help is an alarm with its reason. A
 * seed whose name does not resolve is an alarm at any time. Control thread. */
#include "lib/api/config.h"
#include "lib/api/engine.h"
#include "lib/api/node_access.h"
#include "ports/dns/resolver.h"
#include "ports/monitor/alarms.h"

__BEGIN_DECLS

/* After this time, even a slow seed has answered. */
#define SL_SEED_WATCH_PATIENCE_NS 3000000000ull

/** What decides whether this node can use a seed's address. */
struct sl_seed_network {
    const struct sl_config *config;
    bool (*has_route)(const void *context, const struct sl_endpoint *to); /**< NULL: always. */
    const void *context;
};

struct sl_seed_watch {
    struct sl_seed_network network;
    bool is_manual;            /* the application calls sl_node_join(), so the seeds are unknown */
    uint64_t joining_since_ns; /* 0: not joining */
    /* The caller sets this if the node knows no other member, live or dead. A seed then has begun
     * a cluster by itself, but should have found the other seeds. */
    bool has_met_nobody;
    bool is_answered;      /* the caller sets it while the node fetches members, tags or state */
    bool has_key_mismatch; /* the caller copies the engine's key_mismatch gauge */
    bool gets_own_frames;  /* the caller sets it; such a frame does not show where it was sent */
    uint16_t key_id;       /* the caller sets it to that of the key that seals; 0: there is none */
};

/* Call it once a second. states: the present state of each seed. */
void sl_seed_watch_poll(struct sl_seed_watch *watch, struct sl_alarms *alarms, enum sl_phase phase,
                        const struct sl_seed_state *states, uint32_t count, uint64_t now_ns);

/* Whether this node can use a seed, with the reason if not. `starling join` and the node's alarms
 * show the same reason. */
struct sl_seed_verdict {
    enum sl_node_seed_state state;
    uint32_t addresses;       /* addresses that this node asks in order to join */
    struct sl_endpoint asked; /* one of them */
    char what[96];            /* what is wrong; empty if nothing is known to be */
    const char *advice;       /* what to do about it */
    bool is_self;             /* the seed is left out because it is this node */
};

struct sl_seed_verdict sl_seed_verdict(struct sl_seed_network network,
                                       const struct sl_seed_state *seed);

__END_DECLS
