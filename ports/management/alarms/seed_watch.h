/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Diagnoses a stalled join by raising an alarm, with a reason, for each unusable seed. DNS failures
 * are reported even after the join. Runs on the control thread.
 */
#include "lib/host/config.h"
#include "lib/host/engine.h"
#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"
#include "ports/os/dns/resolver.h"

__BEGIN_DECLS

/* Time allowed for a slow seed to respond before an alarm is raised. */
#define SL_SEED_WATCH_TIMEOUT_NS (3 * SL_SECOND_NS)

/** Local addresses and routes, which determine whether this node can use a seed's address. */
struct sl_seed_network {
    const struct sl_config *config;
    /** Route lookup, or NULL if every address is routable. */
    bool (*has_route)(const void *context, const struct sl_endpoint *to);
    const void *context;
};

struct sl_seed_watch {
    struct sl_seed_network network;
    bool is_manual; /* the application calls sl_node_join(), so the seeds are unknown */
    /* When the node began waiting for a seed, or 0 if it is not waiting. */
    uint64_t joining_since_ns;
    /*
     * True if no other member, live or dead, is known, as when a seed has bootstrapped a cluster
     * alone. The caller updates this field and the following ones before each poll.
     */
    bool has_no_known_peers;
    bool has_reply;           /* a seed has responded */
    bool has_key_mismatch;    /* a seed uses a cluster key that this node lacks */
    bool has_rejected_member; /* a member responds, but this node rejects its claim */
    bool receives_own_frames; /* some seed address loops this node's frames back to it */
    uint16_t key_id;          /* ID of the cluster key used for sending, or 0 */
};

/* Update the join alarms from the current state of each seed. Call this once per second. */
void sl_seed_watch_poll(struct sl_seed_watch *watch, struct sl_alarms *alarms, enum sl_phase phase,
                        const struct sl_seed_state *states, uint32_t count, uint64_t now_ns);

/* Whether this node can use a seed, with the reason if not. `starling join` and the node's alarms
 * show the same reason. */
struct sl_seed_verdict {
    enum sl_node_seed_state state;
    uint32_t addresses;        /* number of addresses that this node can try */
    struct sl_endpoint target; /* one usable address, or unset if there is none */
    char problem[96];          /* description of the problem, or empty */
    const char *advice;        /* suggested fix for the problem, or empty */
    bool is_self;              /* the seed is skipped because it is this node */
};

struct sl_seed_verdict sl_seed_verdict(struct sl_seed_network network,
                                       const struct sl_seed_state *seed);

__END_DECLS
