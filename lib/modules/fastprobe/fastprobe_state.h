/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State and common includes of the fast-probe module. */
#include <stdint.h>

#include "lib/base/slot_map.h"
#include "lib/gossip/detect/detect_state.h"
#include "lib/gossip/node/round_trip.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "lib/modules/fastprobe/quality.h"
#include "lib/modules/fastprobe/verdict.h"

struct sl_fastprobe_ping {
    uint64_t sent_ns;
    uint32_t number; /* probe number, or 0 if not outstanding */
    bool is_boosted; /* sent at the boosted rate, so excluded from the median RTT */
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
    bool is_boosted;       /* probed at the increased rate */
    bool has_switched;     /* an ACK was missed, and the next PING used the other plane */
    uint8_t missed_plane;  /* the plane of the missed ACK */
    uint32_t boost_credit; /* PINGs that may still be sent at the increased rate */
    bool is_dead;          /* the member is dead; its entry is kept until it is evicted or reaped */

    /*
     * Start of the current timeout: the time of the last ACK, or of a restart after a local fault.
     */
    uint64_t silent_since_ns;
    uint64_t stalled_ns; /* sl_fastprobe.stalled_ns at silent_since_ns */
    uint32_t restarts;   /* timeout restarts since the last ACK */

    uint32_t acks;    /* consecutive ACKs while not up */
    uint64_t up_ns;   /* when the neighbor came up, or when `backoff` last decreased */
    uint64_t hold_ns; /* earliest time at which a down neighbor may come up again */
    uint32_t backoff; /* times that the hold-down period was doubled by flaps */
};

struct sl_fastprobe {
    const struct sl_fastprobe_config *config;
    uint64_t listed[SL_FASTPROBE_MAX]; /* ids of the names in the configuration */
    uint32_t capacity;                 /* neighbors that the bandwidth limit allows */
    uint32_t boosted;                  /* neighbors that are probed at the increased rate */
    uint32_t dead;                     /* neighbors that are dead */
    struct sl_slot_map map;
    struct sl_fastprobe_peer peers[SL_FASTPROBE_MAX];
    uint64_t stall_check_ns; /* time of the last stall check */
    uint64_t stalled_ns;     /* cumulative local stall time */

    struct sl_timer scan_timer;
    uint32_t cursor;   /* next member slot to scan */
    uint32_t skipped;  /* members that the current scan could not add for lack of capacity */
    bool needs_rescan; /* another scan was requested while one was pending */

    /* Statistics for each entry of `peers`. An ID of 0 marks a free entry. */
    struct sl_fastprobe_stats peer_stats[SL_FASTPROBE_MAX];
};

static inline struct sl_fastprobe_stats *
sl_fastprobe_peer_stats(struct sl_fastprobe *fastprobe, const struct sl_fastprobe_peer *peer)
{
    return &fastprobe->peer_stats[peer - fastprobe->peers];
}

static inline enum sl_fastprobe_state sl_fastprobe_peer_state(const struct sl_fastprobe *fastprobe,
                                                              const struct sl_fastprobe_peer *peer)
{
    return (enum sl_fastprobe_state)fastprobe->peer_stats[peer - fastprobe->peers].state;
}

static inline bool sl_fastprobe_is_up(const struct sl_fastprobe *fastprobe,
                                      const struct sl_fastprobe_peer *peer)
{
    enum sl_fastprobe_state state = sl_fastprobe_peer_state(fastprobe, peer);
    return state == SL_FASTPROBE_UP || state == SL_FASTPROBE_DEGRADED;
}
