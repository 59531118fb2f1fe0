/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Data that the engine publishes for the fast path, beside the view: the engine writes, workers
 * read. */
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/api/limits.h"
#include "lib/base/bytes.h"
#include "lib/base/mix.h"
#include "lib/store/view/denied.h"
#include "lib/store/view/view.h"

/* Rumors that answers piggyback. Immutable once published; freed by the engine after a grace
 * period. */
struct sl_rumor_block {
    uint64_t number; /* grows by one per block; 0 = never published */
    uint16_t bytes;
    uint16_t record_count;
    uint8_t records[SL_RUMOR_BLOCK_BYTES]; /* most urgent first */
};

struct sl_paths; /* paths.h */

/* The fast path's knowledge of its node. Written by the engine; everything except `block`,
 * `denied`, `birth_word`, `pmtu_bytes`, `pmtu_bytes_least`, `bandwidth_limit`, `word_most`,
 * `soft_sixteenths`, `seed_*`, `has_cluster`, `stays_out` and `unreachable_*` is fixed after
 * creation. */
struct sl_fast {
    const struct sl_view *view;
    const struct sl_store
        *stores[SL_STORE_KINDS];        /* by kind, the view's first; NULL: none of this kind */
    const struct sl_view_summary *own;  /* the view's summary */
    const struct sl_rumor_block *block; /* RCU-published; load with acquire; NULL = no rumors */
    const struct sl_denied *denied; /* load with acquire; NULL = nobody has been denied so far */
    uint64_t self_id;
    uint64_t birth_word; /* this life's first word, or one generation below the name's last holder
                            if that was dead at the join; load relaxed */
    struct sl_endpoint self_v4, self_v6;   /* the addresses that this node claims */
    struct sl_endpoint bound_v4, bound_v6; /* the local addresses, see struct sl_config */
    uint32_t signed_news_if_equal; /* a bit for each type of signed records that may be news even if
                                      its word is held already */
    uint32_t cluster_id;
    uint64_t boot_salt;
    uint32_t frame_bytes;
    uint32_t pmtu_bytes_least; /* longest frame to be sent to any zone; at most max_udp_payload;
                                  load relaxed */
    uint64_t
        bandwidth_limit; /* the cap in force, on bytes sent and received in any 1 s; load relaxed */
    uint64_t word_most;  /* greatest word that is accepted now; load relaxed */
    uint32_t piggyback_bytes_per_second; /* rumors that all lanes' answers may carry */
    uint32_t message_bandwidth_limit;    /* bytes per second, or 0 if there is no limit */
    uint32_t soft_sixteenths; /* of the cap: soft state that gives way to repairs; load relaxed */
    uint64_t *unreachable_zones; /* ids, by index; 0 = none here. Relaxed loads and stores */
    uint32_t unreachable_end;    /* no zone from this index on was ever unreachable; load relaxed */
    uint16_t *pmtu_bytes;        /* longest frame to each zone, by its index; load relaxed */
    const uint16_t *zone_of_slot; /* load relaxed */
    const struct sl_paths *paths; /* NULL: this node has one plane */
    struct sl_endpoint self_second, bound_second;
    /* The seeds to monitor for a key mismatch, by sl_seed_hash(). Load relaxed. */
    uint32_t seed_count;
    uint32_t seed_hashes[SL_SEEDS_MAX];
    /* False while this node is standalone: it has had no seeds, saved members or peers since it
     * started. Load relaxed. */
    bool has_cluster;
    bool stays_out; /* see sl_engine_stay_out(); load relaxed */
};

/** Return the time in which the message bandwidth limit pays for a frame of @p bytes. */
static inline uint64_t sl_message_cost_ns(const struct sl_fast *fast, uint32_t bytes)
{
    const uint32_t limit = fast->message_bandwidth_limit;
    return limit != 0 ? bytes * SL_SECOND_NS / limit : 0;
}

/* Hash the IP address only, because a node sends from several UDP ports. */
static inline uint32_t sl_seed_hash(const struct sl_endpoint *address)
{
    return (uint32_t)sl_mix(sl_be64_load(address->ip), sl_be64_load(address->ip + 8));
}
