/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* All settings of the protocol. They come from a profile (profile.h), may then be overridden, and
 * are fixed once the engine is created. */
#include <stdint.h>

#include "lib/api/credentials.h"
#include "lib/api/ip_address.h"
#include "lib/api/key_note.h"
#include "lib/api/limits.h"
#include "lib/api/setup_note.h"

struct sl_fastprobe_config; /* fast_neighbors.h */
struct sl_ownership_config; /* ownership.h */

/* What a gossip round does (Demers et al. 1987, section 1.4). */
enum sl_gossip_mode {
    SL_GOSSIP_PUSH,      /* sends news; without news, only the view hash */
    SL_GOSSIP_PULL,      /* asks for news; sends news only to members that ask */
    SL_GOSSIP_PUSH_PULL, /* sends news and asks for it */
};

/* What a node does while its hard facts are stale. It enforces those that it has in any case. */
enum sl_on_stale {
    SL_STALE_GRACE, /* serves on for a limited time */
    SL_STALE_DRAIN, /* stops serving at once */
    SL_STALE_SERVE, /* serves on */
};

/* The greatest bandwidth_limit means none: the node answers all that it can, also while it joins.
 * What it sends unasked is still a share of this number. */
#define SL_BANDWIDTH_UNLIMITED (1u << 31)

struct sl_config {
    /* Identity. Strings are zero-terminated copies. */
    char cluster_name[SL_NAME_BYTES_MAX + 1];
    char name[SL_NAME_BYTES_MAX + 1];
    char zone[SL_ZONE_BYTES_MAX + 1]; /* "" = "default" */
    struct sl_endpoint v4;            /* port 0 = none; at least one of the two */
    struct sl_endpoint v6;
    /* Local addresses, if a router translates them to those above. */
    struct sl_endpoint bound_v4, bound_v6;
    /* The address in a second network (planes.h), of either family, with `plane` 1; port 0: none.
     */
    struct sl_endpoint second, bound_second;

    struct sl_key_note keys; /* those that the host has at the start; see sl_engine_note_keys() */

    uint8_t profile_number;     /* as in a setup note (lib/wire/WIRE.md) */
    struct sl_setup_note setup; /* from sl_config_note_setup(); all 0: claims have no such note */

    /* Not NULL: this node signs what it says, and refuses what other members have not signed.
     * Constant, and outlives the engine. */
    const struct sl_credentials *credentials;
    /* With credentials: how long after its start this node also accepts unsigned claims, while its
     * cluster changes to signed claims node by node. */
    uint64_t unsigned_for_ns;

    /* Memory. */
    uint32_t max_members;
    uint32_t table_load_percent;  /* 0: by max_members */
    uint32_t member_record_bytes; /* mean room for a name, a zone and addresses; 0: 128 */
    uint32_t max_rumors;          /* updates being spread at once */
    uint32_t max_suspicions;      /* members under suspicion at once */
    uint32_t frame_bytes;         /* UDP payload limit of frames sent */

    /* Soft state (soft_state.h). All members should have the same limits. */
    uint32_t kv_max_keys; /* keys of all members together; 0: this node keeps no soft state */
    uint32_t kv_max_member_keys;  /* keys of one member */
    uint32_t kv_max_bytes;        /* keys and values of all members, with 32 bytes for each key */
    uint32_t kv_max_member_bytes; /* keys and values of one member */

    /* Hard facts (policy_api.h). */
    const struct sl_authority_keys *authority; /* constant, and outlives the engine. NULL: this node
                                                  knows no authority, and keeps no facts */
    uint32_t max_policy_records;
    uint64_t fresh_ns; /* how long facts stay fresh after the authority's store was reached */
    uint64_t stale_ns; /* how long after that store was reached facts become stale */
    uint32_t on_stale; /* enum sl_on_stale */
    uint64_t
        grace_ns; /* SL_STALE_GRACE: how long after the last heartbeat this node still serves */

    uint32_t max_events; /* user events of the last minutes (user_event.h); 0: this node has none */

    /* Failure detection. */
    uint64_t probe_period_ns;       /* one member is probed per period */
    uint32_t probe_tries;           /* PINGs of one probe, probe_try_interval_ns apart */
    uint64_t probe_try_interval_ns; /* need not cover a round trip: a late ACK of any try counts */
    uint32_t probe_helpers;         /* helpers asked in one go */
    uint32_t probe_helper_rounds;   /* how often fresh helpers are asked */
    uint64_t probe_helper_wait_ns;  /* time given to one round of helpers, at least */
    uint64_t max_pause_ns;          /* longest pause that a healthy member survives */
    uint64_t spread_ns;             /* time within which an update reaches all but stragglers */
    uint64_t suspicion_min_ns; /* suspicion time once enough accusers agree: max_pause + spread */
    uint64_t suspicion_max_ns; /* suspicion time of a lone accuser */
    uint32_t suspicion_confirmations; /* distinct further accusers that shorten max to min */

    uint64_t zone_timeout_ns; /* how long members of an unreachable zone are not declared dead: the
                                  longest partition tolerated, plus a margin */

    /* Fast neighbors (fast_neighbors.h). Constant, and outlives the engine; NULL: none. */
    const struct sl_fastprobe_config *fastprobe;

    /* If has_watch is set, changes of keys that begin with `watch` are events. */
    bool has_watch;
    char watch[SL_KEY_BYTES_MAX + 1];
    /* Groups and witnesses (ownership.h). Constant, and outlives the engine; NULL: none. */
    const struct sl_ownership_config *ownership;

    /* Dissemination. */
    uint32_t gossip_mode;             /* enum sl_gossip_mode */
    uint64_t gossip_interval_ns;      /* between rounds with news */
    uint64_t gossip_idle_interval_ns; /* between rounds without news; not used in modes that pull */
    uint32_t gossip_fanout;           /* peers per round */
    uint32_t gossip_near_percent;  /* share of these peers from this node's zone, if it has a name;
                                      the others are from any zone */
    uint32_t transmit_multiplier;  /* sends per rumor and node: multiplier * ceil(log10(n + 1)) */
    uint32_t bandwidth_limit;      /* bytes sent and received in any 1 s, or SL_BANDWIDTH_UNLIMITED;
                               gossip/node/budget.c            says which traffic waits at which load */
    uint32_t join_bandwidth_limit; /* the byte cap while joining, and for join_grace_ns after */
    uint64_t join_grace_ns;
    uint32_t seed_bandwidth_limit; /* the byte cap of a seed, because joiners need its answers */
    /* Bytes per second of messages that this node sends, or SL_BANDWIDTH_UNLIMITED. */
    uint32_t message_bandwidth_limit;

    /* Joining, retention, repair. */
    uint64_t join_retry_min_ns; /* first wait for a seed's answer; doubles up to the maximum */
    uint64_t join_retry_max_ns;
    uint64_t dead_retention_ns; /* longer than a partition that must heal without reviving dead
                                   members */
    uint64_t left_retention_ns;
    uint64_t reconnect_interval_ns; /* between attempts to reach dead members and seeds, so that a
                                       healed partition merges */
    uint64_t repair_delay_ns; /* how long a settled view hash may differ before repair starts; at
                                    least spread */
};
