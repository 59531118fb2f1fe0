/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/* All limits of the protocol, with those of sizes.h. Whatever exceeds one is refused and counted;
 * memory never grows. */
#include "lib/api/macros.h"
#include "lib/starling/sizes.h"

#define SL_KEY_BYTES_MAX SL_VALUE_NAME_BYTES_MAX

#define SL_TAGS_BYTES_MAX          256   /* a text with a line for each tag (tags.h) */
#define SL_MEMBERS_DEFAULT         16384 /* default max_members */
#define SL_MEMBERS_MAX             (1u << 24)
/* Above this number the table exceeds the caches, so its size matters. */
#define SL_MEMBERS_MANY            65536
#define SL_FORMER_MAX              16   /* members of its last life by which a node joins */
#define SL_FANOUT_MAX              16   /* peers in one gossip round */
#define SL_HELPERS_MAX             16   /* helpers asked by one probe */
#define SL_TRIES_MAX               16   /* tries of one probe: four bits of its number */
#define SL_PROBES_MAX              64   /* probes under way at once */
#define SL_FASTPROBE_MAX           256  /* fast neighbors (fast_neighbors.h) */
#define SL_FASTPROBE_TAG_BYTES_MAX 127  /* the tag that makes members neighbors */
#define SL_ACCUSERS_MAX            8    /* distinct accusers remembered per suspicion */
#define SL_ZONES_MAX               4096 /* zones that are distinguished; at most max_members / 8 */
#define SL_ZONE_REPORTS_MAX        8    /* zone reports that one frame carries */
#define SL_TRANSITIVES_MAX         512  /* records of unknown types that are passed on at once */
#define SL_TRANSITIVE_BYTES_MAX    276  /* one parcel: 20 bytes and its contents */
#define SL_TRANSITIVE_SHARE        4 /* parcels take at most this fraction (1/4) of rumors' bytes */
#define SL_STEP_RECORDS_MAX        64 /* records merged in one engine step */
#define SL_STEP_TIMERS_MAX         64 /* timers fired in one engine step */
#define SL_STEP_RETURNS_MAX        32 /* cold records freed per step: 0.2 us each with 1 M members */
#define SL_LOAD_PERCENT_MIN        5  /* least load of the member table */
#define SL_CELL_PROBE_MAX          64 /* cells looked at before a lookup gives up */
#define SL_UNVALIDATED_SHARE \
    4 /* eighths of the table for members that only unvalidated senders reported */
#define SL_PROVISIONAL_SHARE 7    /* eighths of the table for all members known only second-hand */
#define SL_NEWCOMERS_SHARE   4    /* in one second, second-hand members may fill 1/4 of the table */
#define SL_NEWCOMERS_FEW     1024 /* newcomers allowed even in a smaller table */
#define SL_PROVISIONAL_FEW   16   /* second-hand members allowed even in a small table */
#define SL_WORKERS_MAX       32
#define SL_RUMOR_BLOCK_BYTES 1024 /* records that answers may carry, published at once */

/* Soft state (soft_state.h). */
#define SL_KEYS_MAX           (1u << 23) /* keys of all members; with spare room they fit a table */
/* User events (user_event.h). */
#define SL_USER_EVENT_KEPT_NS (300ull * SL_SECOND_NS) /* the longest partition tolerated */

#define SL_POLICIES_MAX 16384 /* hard facts (policy_api.h), which a step may look through */

/* Ownership (ownership.h). */
#define SL_OWNER_ASKERS_MAX 256  /* candidates that one witness answers */
#define SL_OWNER_VOTES_MAX  1024 /* groups of all candidates that one witness answers */

/* Aggregates of soft state (aggregate.h). */
#define SL_AGGREGATES_MAX 4 /* keys that members ask for at once */
#define SL_AGGREGATE_KEY_BYTES_MAX                                \
    49 /* the key must fit behind a prefix in a key of soft state \
        */
#define SL_AGGREGATE_ASKED_NS (60ull * SL_SECOND_NS)
#define SL_SAMPLES_MAX        768 /* members of which a node keeps a sample, for each key */

#define SL_MAINTENANCE_NS_MAX (86400ull * SL_SECOND_NS)      /* service.h */
#define SL_WATCHES_MAX        16                             /* subscribers of soft state */
#define SL_SOFT_TTL_NS_MAX    (24ull * 86400 * SL_SECOND_NS) /* 24 days */
