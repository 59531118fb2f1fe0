/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State other than the view that the engine publishes for the workers. */
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/ip_address.h"
#include "lib/base/mix.h"
#include "lib/host/limits.h"
#include "lib/store/view/denied.h"
#include "lib/store/view/view.h"

/*
 * Rumors that workers piggyback on replies. A block is immutable once published, and the engine
 * reclaims it after a grace period.
 */
struct sl_rumor_block {
    uint64_t number; /* sequence number; 0 if never published */
    uint16_t bytes;
    uint16_t record_count;
    uint8_t records[SL_RUMOR_BLOCK_BYTES]; /* most urgent first */
};

struct sl_paths; /* paths.h */

/*
 * Node state that the fast path reads. The engine updates the fields whose comments specify a
 * memory order; the others are constant after creation.
 */
struct sl_fast {
    const struct sl_view *view;
    /* Indexed by enum sl_store_kind. An entry is NULL if the node has no such store. */
    const struct sl_store *stores[SL_STORE_KINDS];
    const struct sl_view_summary *summary; /* the view's summary */
    const struct sl_rumor_block *block;    /* RCU-published; load with acquire; NULL = no rumors */
    const struct sl_denied *denied;        /* load with acquire; NULL until a member is denied */
    uint64_t self_id;
    /*
     * This node's state word at startup, which decides name conflicts: the older generation keeps
     * the name. If this node took over a dead member's name, the value is lowered to one generation
     * below that member's. Load relaxed.
     */
    uint64_t initial_word;
    struct sl_endpoint self_v4, self_v6;   /* advertised addresses */
    struct sl_endpoint bound_v4, bound_v6; /* the local addresses, see struct sl_config */
    /*
     * Bitmask of the signed record types that may be new even if their state word equals the stored
     * one, so that workers must examine them further.
     */
    uint32_t signed_update_if_equal;
    uint32_t cluster_id;
    uint64_t boot_salt;
    uint32_t frame_bytes;
    uint32_t pmtu_bytes_min; /* smallest frame size limit of any zone; load relaxed */
    /* Current limit on RX plus TX bytes per second. Load relaxed. */
    uint64_t bandwidth_limit;
    uint64_t word_max;                   /* highest state word currently accepted; load relaxed */
    uint32_t piggyback_bytes_per_second; /* piggyback budget shared by all lanes */
    uint32_t message_bandwidth_limit;    /* bytes per second, or 0 if there is no limit */
    uint32_t state_bandwidth_limit;      /* as in struct sl_config */
    /*
     * Key-value traffic, in sixteenths of the bandwidth limit, that workers disregard when they
     * decide whether there is bandwidth to serve a sync request. Load relaxed.
     */
    uint32_t kv_sixteenths;
    uint32_t log_sixteenths; /* the same for the change logs; see SL_LOG_YIELD_LOAD */
    /* For each zone index, the zone's ID if it is unreachable, or else 0. Load relaxed. */
    uint64_t *unreachable_zones;
    uint32_t unreachable_end;     /* high-water mark of unreachable_zones; load relaxed */
    uint16_t *pmtu_bytes;         /* frame size limit by zone index; load relaxed */
    const uint16_t *zone_of_slot; /* zone index by member slot; load relaxed */
    const struct sl_paths *paths; /* NULL if this node has a single plane */
    struct sl_endpoint self_second, bound_second;
    /*
     * sl_seed_hash() of each seed node whose frames are monitored for a cluster key mismatch. Load
     * relaxed.
     */
    uint32_t seed_count;
    uint32_t seed_hashes[SL_SEEDS_MAX];
    /* False while this node is standalone: it has had no seeds, saved members or peers since it
     * started. Load relaxed. */
    bool has_cluster;
    /*
     * After sl_engine_disable_rejoin(), a standalone node ignores frames, except from a node that
     * has it as a seed. Load relaxed.
     */
    bool is_rejoin_disabled;
    /* Encryption is on and signing is enforced, so messages need a pair key. Load relaxed. */
    bool requires_pair_key;
};

/**
 * Return the time that sending @p bytes takes at the message bandwidth limit, or 0 if there is no
 * limit.
 */
static inline uint64_t sl_message_cost_ns(const struct sl_fast *fast, uint32_t bytes)
{
    const uint32_t limit = fast->message_bandwidth_limit;
    return limit != 0 ? bytes * SL_SECOND_NS / limit : 0;
}

/** Like sl_message_cost_ns(), for LOG frames that have their own bandwidth limit. */
static inline uint64_t sl_state_cost_ns(const struct sl_fast *fast, uint32_t bytes)
{
    return bytes * SL_SECOND_NS / fast->state_bandwidth_limit;
}

/* Hash the IP address only, because a node sends from several UDP ports. */
static inline uint32_t sl_seed_hash(const struct sl_endpoint *address)
{
    return (uint32_t)sl_hash_mix(sl_be64_load(address->ip), sl_be64_load(address->ip + 8));
}
