/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/*
 * Protocol limits, in addition to those in sizes.h. Anything over a limit is rejected and counted,
 * so memory use never grows.
 */
#include "lib/api/macros.h"
#include "lib/starling/sizes.h"

#define SL_KEY_BYTES_MAX SL_VALUE_NAME_BYTES_MAX

#define SL_TAGS_BYTES_MAX          256   /* all tags as key=value lines (tags.h) */
#define SL_MEMBERS_DEFAULT         16384 /* default max_members */
#define SL_MEMBERS_MAX             (1u << 24)
/* A table for more members than this exceeds the CPU caches, so it gets a higher load factor. */
#define SL_MEMBERS_MANY            65536
#define SL_FORMER_PEERS_MAX        16   /* peers from the previous run used to rejoin */
#define SL_FANOUT_MAX              16   /* peers in one gossip round */
#define SL_HELPERS_MAX             16   /* helpers per probe */
#define SL_TRIES_MAX               16   /* attempts per probe; encoded in four bits */
#define SL_PROBES_MAX              64   /* concurrent probes */
#define SL_FASTPROBE_MAX           256  /* fast neighbors (fast_neighbors.h) */
#define SL_FASTPROBE_TAG_BYTES_MAX 127  /* the tag that selects fast-probe neighbors */
#define SL_ACCUSERS_MAX            8    /* distinct accusers remembered per suspicion */
#define SL_ZONES_MAX               4096 /* zones that are distinguished; at most max_members / 8 */
#define SL_ZONE_REPORTS_MAX        8    /* zone reports that one frame carries */
#define SL_TRANSITIVES_MAX         512  /* transitive records being forwarded */
#define SL_TRANSITIVE_BYTES_MAX    276  /* includes a 20-byte header */
#define SL_TRANSITIVE_SHARE        4    /* transitive records use at most 1/N of rumor bytes */
#define SL_STEP_RECORDS_MAX        64   /* records merged in one engine step */
#define SL_STEP_TIMERS_MAX         64   /* timers fired in one engine step */
#define SL_STEP_RETURNS_MAX        32 /* cold records freed per step: 0.2 us each with 1 M members */
#define SL_LOAD_PERCENT_MIN        5  /* minimum load factor of the member table */
#define SL_CELL_PROBE_MAX          64 /* maximum hash table probe length */
/* Eighths of the table for members that only unvalidated senders reported. */
#define SL_UNVALIDATED_SHARE       4
#define SL_PROVISIONAL_SHARE       7 /* eighths of the table for provisional members */
#define SL_NEWCOMERS_SHARE         4 /* provisional members may fill 1/N of the table per second */
/* provisional members per second that even a small table admits */
#define SL_NEWCOMERS_FEW           1024
#define SL_PROVISIONAL_FEW         16 /* provisional members allowed in any table */
#define SL_WORKERS_MAX             32
#define SL_RUMOR_BLOCK_BYTES       1024 /* records published for piggybacking on replies */

/* Key-value state (soft_state.h). */
/* upper bound of kv_max_keys; leaves headroom in the table */
#define SL_KEYS_MAX                (1u << 23)
/* User events (user_event.h). */
/* How long a user event remains deliverable, and thus the longest partition that it survives. */
#define SL_USER_EVENT_RETENTION_NS (300ull * SL_SECOND_NS)

#define SL_POLICIES_MAX 16384 /* policy records; one step may scan all of them */

/* Ownership (ownership.h). */
#define SL_OWNER_REQUESTERS_MAX 256  /* candidates per voter */
#define SL_OWNER_VOTES_MAX      1024 /* groups per voter, summed over all candidates */

/* Aggregates of key-value state (aggregate.h). */
#define SL_AGGREGATES_MAX           4  /* keys aggregated concurrently */
#define SL_AGGREGATE_KEY_BYTES_MAX  49 /* leaves space for a key prefix */
#define SL_AGGREGATE_REQUEST_TTL_NS (60ull * SL_SECOND_NS)
#define SL_SAMPLES_MAX              768 /* sampled members per key */

#define SL_MAINTENANCE_NS_MAX (86400ull * SL_SECOND_NS)      /* longest maintenance (service.h) */
#define SL_WATCHES_MAX        16                             /* key-value subscribers */
#define SL_SOFT_TTL_NS_MAX    (24ull * 86400 * SL_SECOND_NS) /* 24 days */
