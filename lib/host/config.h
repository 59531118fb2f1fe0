/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Protocol configuration. Load a profile (profile.h), then override individual fields. The engine
 * keeps its own copy. Only engine functions, such as sl_engine_set_addresses(), change that copy.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/credentials.h"
#include "lib/host/key_info.h"
#include "lib/host/limits.h"
#include "lib/host/setup_info.h"

struct sl_fastprobe_config; /* fast_neighbors.h */
struct sl_failover_config;  /* ownership.h */

/* What a gossip round does (Demers et al. 1987, section 1.4). */
enum sl_gossip_mode {
    SL_GOSSIP_PUSH,      /* send updates, or only the view hash if there are none */
    SL_GOSSIP_PULL,      /* request updates, and send them only on request */
    SL_GOSSIP_PUSH_PULL, /* send updates, or request them if there are none */
};

/* Behavior while the policy is stale. Stored policy records are enforced in every mode. */
enum sl_on_stale {
    SL_STALE_GRACE, /* keep serving for grace_ns */
    SL_STALE_DRAIN, /* stop serving immediately */
    SL_STALE_SERVE, /* keep serving indefinitely */
};

/*
 * Disables the bandwidth limit for replies, even while joining. Unsolicited traffic is still
 * limited to a fraction of this value.
 */
#define SL_BANDWIDTH_UNLIMITED (1u << 31)

#define SL_STATE_BANDWIDTH_LIMIT_MIN (16u * SL_FRAME_BYTES)

struct sl_config {
    /* Identity. Strings are zero-terminated copies. */
    char cluster_name[SL_NAME_BYTES_MAX + 1];
    char name[SL_NAME_BYTES_MAX + 1];
    char zone[SL_ZONE_BYTES_MAX + 1]; /* an empty string selects "default" */
    struct sl_endpoint v4;            /* at least one of v4 and v6 must have a nonzero port */
    struct sl_endpoint v6;
    /* Local addresses, if they differ from the advertised ones because of NAT. */
    struct sl_endpoint bound_v4, bound_v6;
    /* Optional IPv4 or IPv6 address on plane b (planes.h). Its `plane` field must be 1. */
    struct sl_endpoint second, bound_second;

    struct sl_key_info keys; /* initial keys; see sl_engine_advertise_keys() */

    uint8_t profile_number; /* as advertised in the setup info (lib/wire/WIRE.md) */
    /* Set by sl_config_fill_setup_info(). Omitted from this node's ALIVE record if all zero. */
    struct sl_setup_info setup;

    /*
     * If set, the node signs its records and rejects unsigned ones. Must remain valid and unchanged
     * for the engine's lifetime.
     */
    const struct sl_credentials *credentials;
    /*
     * How long after startup a signing node still accepts unsigned records from other members. This
     * allows a rolling migration to signing.
     */
    uint64_t unsigned_for_ns;

    /* Memory. */
    uint32_t max_members;
    uint32_t table_load_percent; /* hash table load factor; 0 derives it from max_members */
    /*
     * Average space reserved for a member's name, zone, and addresses. Use 0 for the default, 128.
     */
    uint32_t member_record_bytes;
    uint32_t max_rumors;     /* maximum updates that are gossiped concurrently */
    uint32_t max_suspicions; /* maximum members under suspicion at once */
    uint32_t frame_bytes;    /* UDP payload limit of frames sent */

    /* Key-value state (kv_state.h). All members should use the same limits. */
    /* Maximum number of keys across all members. A value of 0 disables key-value state. */
    uint32_t max_kv_keys;
    /* Maximum number of keys that one member may set. */
    uint32_t max_kv_member_keys;
    /* Maximum size of all members' keys and values, counting 32 bytes of overhead per key. */
    uint32_t max_kv_bytes;
    /* Maximum size of one member's keys and values. */
    uint32_t max_kv_member_bytes;

    /* Policy records (policy_api.h). */
    /* NULL disables policy records. Must remain valid and unchanged for the engine's lifetime. */
    const struct sl_authority_keys *authority;
    uint32_t max_policy_records;
    uint64_t fresh_ns; /* the policy is fresh for this long after its store was last reached */
    uint64_t stale_ns; /* the policy becomes stale this long after its store was last reached */
    uint32_t on_stale; /* enum sl_on_stale */
    /* With SL_STALE_GRACE, how long to keep serving after the policy store was last reached. */
    uint64_t grace_ns;

    uint32_t max_events; /* recent user events retained (user_event.h); 0 disables them */

    /* Failure detection. */
    uint64_t probe_period_ns; /* one member is probed per period */
    uint32_t probe_tries;     /* direct PINGs per probe; more if there is loss */
    /*
     * Time between the PINGs of one probe. It may be shorter than a round trip, because a late ACK
     * to an earlier PING still counts.
     */
    uint64_t probe_try_interval_ns;
    uint32_t probe_helpers;        /* helpers per round of indirect probes */
    uint32_t probe_helper_rounds;  /* rounds of indirect probes, each with new helpers */
    uint64_t probe_helper_wait_ns; /* minimum wait for a reply to each round of indirect probes */
    uint64_t max_pause_ns;         /* longest pause that a healthy member survives */
    uint64_t stalled_process_timeout_ns; /* longest suspicion of a member whose host responds */
    uint64_t dissemination_ns;           /* time for an update to reach nearly all members */
    /* Suspicion timeout once enough members have confirmed it: max_pause_ns + dissemination_ns. */
    uint64_t suspicion_min_ns;
    /* Suspicion timeout while only one member has reported the failure. */
    uint64_t suspicion_max_ns;
    /* Number of additional accusers that reduce the suspicion timeout to suspicion_min_ns. */
    uint32_t suspicion_confirmations;

    /*
     * How long to wait before declaring the members of an unreachable zone dead. This is the
     * longest partition to tolerate, plus a margin.
     */
    uint64_t zone_timeout_ns;

    /* Optional fast probing (fast_neighbors.h). Must outlive the engine and not change. */
    const struct sl_fastprobe_config *fastprobe;

    /* Optional failover groups and voters (ownership.h). Must outlive the engine and not change. */
    const struct sl_failover_config *failover;

    /* Dissemination. */
    uint32_t gossip_mode;        /* enum sl_gossip_mode */
    uint64_t gossip_interval_ns; /* time between gossip rounds while updates are pending */
    /*
     * Time between gossip rounds while no updates are pending. With SL_GOSSIP_PULL, membership
     * gossip keeps using gossip_interval_ns.
     */
    uint64_t gossip_idle_interval_ns;
    uint32_t gossip_fanout; /* peers contacted in each gossip round */
    /* Percentage of peers chosen from this node's zone, if it is in a named zone. */
    uint32_t gossip_near_percent;
    /*
     * Among n members, each node sends an update transmit_multiplier * ceil(log10(n + 1)) times,
     * but at least 2 * gossip_fanout times. This applies to membership updates other than
     * suspicions.
     */
    uint32_t transmit_multiplier;
    /*
     * Limit on the bytes sent plus received in any second, or SL_BANDWIDTH_UNLIMITED.
     * base/bandwidth.h defines the traffic priorities.
     */
    uint32_t bandwidth_limit;
    uint32_t join_bandwidth_limit; /* applies while joining, and for join_grace_ns after startup */
    uint64_t join_grace_ns;
    uint32_t seed_bandwidth_limit; /* applies to seeds, which must serve joining nodes */
    /* Limit on the direct messages that this node sends, in bytes/s, or SL_BANDWIDTH_UNLIMITED. */
    uint32_t message_bandwidth_limit;
    /*
     * Limit on the LOG frames that this node sends, in bytes/s, or SL_BANDWIDTH_UNLIMITED. If it is
     * 0, they count toward bandwidth_limit instead.
     */
    uint32_t state_bandwidth_limit;

    /* Joining, retention, repair. */
    uint64_t join_retry_min_ns; /* initial retry interval; doubles up to the maximum */
    uint64_t join_retry_max_ns;
    uint32_t is_bootstrap_forbidden; /* this node never starts a new cluster */
    /*
     * How long dead members are remembered. It must exceed the longest partition, or they can
     * reappear when the partition heals.
     */
    uint64_t dead_retention_ns;
    uint64_t left_retention_ns;
    /* Time between attempts to reach dead members and seeds, so that a healed partition merges. */
    uint64_t reconnect_interval_ns;
    /*
     * How long the view hashes of nodes without recent changes may differ before anti-entropy
     * starts. At least dissemination_ns.
     */
    uint64_t repair_delay_ns;

    /* Options that the host acts on. The engine only stores them. */
    uint32_t dscp;
    uint32_t start_drained;
    uint32_t has_companion; /* an embedded node starts the process that sends its crash notice */
};
