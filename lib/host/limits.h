/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/*
 * Protocol limits, in addition to those in sizes.h. Anything over a limit is rejected and counted,
 * so memory use never grows.
 */
#include "lib/base/macros.h"
#include "lib/starling/sizes.h"

#define SL_TAGS_BYTES_MAX          256   /* all tags as key=value lines (tags.h) */
#define SL_MEMBERS_DEFAULT         16384 /* default max_members */
#define SL_MEMBERS_MAX             (1u << 24)
/* A table for more members than this exceeds the CPU caches, so it gets a higher load factor. */
#define SL_LARGE_TABLE_MEMBERS     65536
#define SL_FORMER_PEERS_MAX        16 /* peers from the previous run used to rejoin */
#define SL_FANOUT_MAX              16 /* peers in one gossip round */
#define SL_HELPERS_MAX             16 /* helpers per probe */
#define SL_TRIES_MAX               16 /* attempts per probe; encoded in four bits */
#define SL_PROBES_MAX              64 /* concurrent probes */
/* Maximum number of neighbors that a node monitors with fast probes (fast_neighbors.h). */
#define SL_FASTPROBE_MAX           256
#define SL_FASTPROBE_TAG_BYTES_MAX 127 /* the tag that selects fast-probe neighbors */
#define SL_ACCUSERS_MAX            8   /* distinct accusers remembered per suspicion */
/* Maximum number of zones that a node tracks. A small max_members lowers the limit. */
#define SL_ZONES_MAX               4096
#define SL_ZONE_REPORTS_MAX        8   /* zone reports that one frame carries */
#define SL_TRANSITIVES_MAX         512 /* transitive records being forwarded */
/*
 * Maximum size of a transitive record (one that is forwarded even if its type is unknown),
 * including its 20-byte header.
 */
#define SL_TRANSITIVE_BYTES_MAX    276
/* Transitive records may use at most 1/N of the bytes spent on gossiping updates. */
#define SL_TRANSITIVE_SHARE        4
#define SL_STEP_RECORDS_MAX        64 /* records merged in one engine step */
#define SL_STEP_TIMERS_MAX         64 /* timers fired in one engine step */
/*
 * Maximum retired records that a store frees per call of sl_engine_step(). Each takes 0.2 us with a
 * million members.
 */
#define SL_STEP_RECLAIM_MAX        32
#define SL_LOAD_PERCENT_MIN        5  /* minimum load factor of the member table */
#define SL_CELL_PROBE_MAX          64 /* maximum hash table probe length */
/*
 * Gossip from unvalidated senders can add members only while provisional members (those that have
 * not replied yet) fill less than this many eighths of the member table.
 */
#define SL_UNVALIDATED_SHARE       4
/*
 * Provisional members, which were learned from gossip and have not replied yet, may fill this many
 * eighths of the member table.
 */
#define SL_PROVISIONAL_SHARE       7
/* New members learned from gossip may fill at most 1/N of the member table per second. */
#define SL_NEWCOMERS_SHARE         4
/* Lower bound of the per-second limit on new members that are learned from gossip. */
#define SL_NEWCOMERS_LIMIT_MIN     1024
/* Lower bound of the limit on members that were learned from gossip and have not replied yet. */
#define SL_PROVISIONAL_LIMIT_MIN   16
#define SL_WORKERS_MAX             32
/* Size of the block of recent updates that workers piggyback on their replies. */
#define SL_RUMOR_BLOCK_BYTES       1024

/* Key-value state (kv_state.h). */
/* Upper bound of max_kv_keys. It leaves headroom in the key-value hash table. */
#define SL_KEYS_MAX                (1u << 23)
/* User events (user_event.h). */
/* How long a user event remains deliverable, and thus the longest partition that it survives. */
#define SL_USER_EVENT_RETENTION_NS (300ull * SL_SECOND_NS)

/* Maximum number of policy records. A single engine step may have to scan all of them. */
#define SL_POLICIES_MAX 16384

/* Ownership (ownership.h). */
/* Maximum number of failover candidates that one voter serves. */
#define SL_OWNER_REQUESTERS_MAX 256
/* Maximum number of failover groups that one voter tracks, summed over all candidates. */
#define SL_OWNER_VOTES_MAX      1024

/* Longest time for which a leaving node delivers its remaining keys and events. */
#define SL_LEAVE_NS_MAX (60 * SL_SECOND_NS)

#define SL_MAINTENANCE_NS_MAX (86400ull * SL_SECOND_NS)      /* longest maintenance (service.h) */
#define SL_WATCHES_MAX        256                            /* key-value subscribers */
#define SL_KV_TTL_NS_MAX      (24ull * 86400 * SL_SECOND_NS) /* 24 days */
