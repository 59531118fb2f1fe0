/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Private state and common includes of the failure detector. */
#include <stdint.h>

#include "lib/base/histogram.h"
#include "lib/gossip/detect/accusation.h"
#include "lib/gossip/detect/accusers.h"
#include "lib/gossip/detect/congestion.h"
#include "lib/gossip/detect/deferred_relays.h"
#include "lib/gossip/detect/evict.h"
#include "lib/gossip/detect/host_check.h"
#include "lib/gossip/detect/indirect.h"
#include "lib/gossip/detect/isolation.h"
#include "lib/gossip/detect/name_conflict.h"
#include "lib/gossip/detect/namesake.h"
#include "lib/gossip/detect/path_tests.h"
#include "lib/gossip/detect/probe.h"
#include "lib/gossip/detect/reachability.h"
#include "lib/gossip/detect/refute.h"
#include "lib/gossip/detect/reply_auth.h"
#include "lib/gossip/detect/stall.h"
#include "lib/gossip/detect/suspicion.h"
#include "lib/gossip/detect/zone.h"
#include "lib/gossip/member/member_state.h"
#include "lib/gossip/node/round_trip.h"

struct sl_detect_state {
    struct sl_timer probe_timer;
    uint64_t probes_used; /* bitmap of active entries in `probes` */
    struct sl_probe probes[SL_PROBES_MAX];
    struct sl_round_trip *round_trips;     /* RTT and loss estimates, indexed by zone */
    struct sl_congestion own_congestion;   /* of the paths to all members */
    struct sl_congestion *zone_congestion; /* indexed by zone */
    struct sl_indirect indirect[SL_INDIRECT_MEMBERS_MAX];
    struct sl_deferred_relays deferred_relays;
    struct sl_path_tests tests;
    uint64_t validating_ns; /* when sl_probe_validate_address() last tried to probe */
    struct sl_slot_map suspicion_map;
    struct sl_suspicion *suspicions;
    /*
     * State of the scan for untracked suspects, which are SUSPECT members that did not fit in the
     * suspicion table.
     */
    uint32_t unsearched_slots;
    uint32_t search_cursor;  /* next slot to scan for untracked suspects */
    uint64_t search_ns;      /* start time of the scan for untracked suspects */
    uint64_t next_search_ns; /* start time of the next scan for suspects, or 0 */
    /* The next two arrays exist only if signing is enabled. */
    struct sl_signatures *signatures; /* the accusers' signatures, per suspicion */
    struct sl_accusers *accusers;     /* ring of the latest SL_ACCUSER_LISTS_MAX deaths */
    uint32_t next_accusers;           /* free-running write index of that ring */
    struct sl_reply_auth reply_auth;
    struct sl_reachability reachability;

    uint64_t step_deadline_ns; /* the last deadline returned; other threads load it relaxed */
    uint64_t last_rx_ns;       /* time of the last frame from another node */
    uint64_t last_reply_ns;    /* time of the last reply to one of this node's requests */
    uint64_t others_down_ns;   /* time of the last sl_engine_report_peers_down() */
    uint64_t stalled_ns;       /* time of the last local stall */
    uint64_t accused_ns;       /* when an accusation last raised the health score */
    uint64_t refuted_ns;       /* time of the last refutation */
    uint64_t declared_dead_ns; /* when sl_stall_handle_declared_dead() last had an effect */

    struct sl_timer zone_timer;
    struct sl_zone_watch *zone_watches; /* failure detection state, indexed by zone */
    uint32_t reported_zone;
    uint32_t death_cursor; /* scan position for members of timed-out zones */

    struct sl_endpoint silent_holder; /* unresponsive address that claimed this node's name */
    uint64_t silent_since_ns;
    struct sl_name_holder name_holder;
    /* plane b address of the latest node to use this node's name */
    struct sl_endpoint conflict_second;
    struct sl_name_check name_check;
    struct sl_duplicate_node duplicate;
    uint64_t generation_jump_ns; /* when a refutation was last allowed to start a new generation */
    uint64_t name_conflict_notified_ns;

    struct sl_histogram *probe_rtt, *convergence;
    struct sl_probe_counts counts; /* written by the engine, read relaxed by any thread */
};

/* Return true if an event happened less than window_ns ago. A time of 0 means that it never did. */
static inline bool sl_detect_is_recent(const struct sl_engine *e, uint64_t at_ns,
                                       uint64_t window_ns)
{
    return at_ns != 0 && e->now_ns - at_ns < window_ns;
}

/* Return true if the slot still belongs to this member, and the member is ALIVE or SUSPECT. */
static inline bool sl_detect_is_still_live(const struct sl_engine *e, uint32_t slot, uint64_t id)
{
    return sl_view_slot_id(e->view, slot) == id &&
           sl_word_is_live(sl_view_slot_word(e->view, slot));
}
