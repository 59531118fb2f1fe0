/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The state of fastprobe/, and the includes of all its files. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/slot_map.h"
#include "lib/gossip/detect/detect_state.h"
#include "lib/gossip/node/round_trip.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "lib/modules/fastprobe/quality.h"
#include "lib/modules/fastprobe/verdict.h"

struct sl_fastprobe_ping {
    uint64_t sent_ns;
    uint32_t number; /* on the wire; 0: answered, or never sent */
    bool is_hurried; /* many hurried PINGs are open at once, so their times would count too much */
    uint8_t plane;
};

struct sl_fastprobe_peer {
    struct sl_timer timer;
    uint64_t id;
    uint32_t slot;
    struct sl_endpoint endpoint; /* where the latest PING went */
    uint64_t next_ns;            /* when the next PING is due */
    struct sl_fastprobe_ping pings[SL_QUALITY_PINGS];
    struct sl_quality quality;
    struct sl_round_trip round_trip;
    bool is_hurried;      /* gets more PINGs than usual */
    bool has_switched;    /* an answer was missing, and the next PING went by the other plane */
    uint8_t missed_plane; /* the plane in which that answer was missing */
    uint32_t extra;       /* PINGs that it may get beyond the usual ones */
    bool is_dead;         /* keeps its place, with its history, until another member needs it */

    uint64_t heard_ns; /* its silence counts from this time: an answer, or the end of a stall */
    uint64_t stood_ns; /* the stood_ns of struct sl_fastprobe at that time */
    uint32_t excuses;  /* stalls since the last answer */

    uint32_t answers; /* in a row, while it is not up */
    uint64_t up_ns;   /* when it came up, or back-off last fell */
    uint64_t hold_ns; /* earliest time at which it may be up */
    uint32_t backoff; /* doublings of the time that it takes to be up again */
};

struct sl_fastprobe {
    const struct sl_fastprobe_config *config;
    uint64_t listed[SL_FASTPROBE_MAX]; /* ids of the names in the configuration */
    uint32_t room;                     /* neighbors that the byte cap allows */
    uint32_t hurried;                  /* neighbors that get more PINGs than usual */
    uint32_t dead;                     /* neighbors that are dead */
    struct sl_slot_map map;
    struct sl_fastprobe_peer peers[SL_FASTPROBE_MAX];
    uint64_t looked_ns; /* step in which a stall was last looked for */
    uint64_t stood_ns;  /* total time that this node stood still */

    struct sl_timer seek_timer;
    uint32_t cursor;   /* next slot to look at */
    uint32_t left_out; /* members without a place, found so far */
    bool seeks_again;  /* something changed behind the cursor */

    struct sl_fastprobe_figures figures[SL_FASTPROBE_MAX]; /* per peer; id 0: none */
};

/* The index of a neighbor is that of its figures and of its timer. */
static inline struct sl_fastprobe_figures *
sl_fastprobe_figures_of(struct sl_fastprobe *fastprobe, const struct sl_fastprobe_peer *p)
{
    return &fastprobe->figures[p - fastprobe->peers];
}

static inline enum sl_fastprobe_state sl_fastprobe_state_of(const struct sl_fastprobe *fastprobe,
                                                            const struct sl_fastprobe_peer *p)
{
    return (enum sl_fastprobe_state)fastprobe->figures[p - fastprobe->peers].state;
}

static inline bool sl_fastprobe_is_up(const struct sl_fastprobe *fastprobe,
                                      const struct sl_fastprobe_peer *p)
{
    enum sl_fastprobe_state state = sl_fastprobe_state_of(fastprobe, p);
    return state == SL_FASTPROBE_UP || state == SL_FASTPROBE_DEGRADED;
}
