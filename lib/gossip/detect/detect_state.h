/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The state of detect/ in an engine, and the includes of all its files. */
#include <stdint.h>

#include "lib/api/histogram.h"
#include "lib/gossip/detect/accusation.h"
#include "lib/gossip/detect/accusers.h"
#include "lib/gossip/detect/answers.h"
#include "lib/gossip/detect/deferred_relays.h"
#include "lib/gossip/detect/evict.h"
#include "lib/gossip/detect/indirect.h"
#include "lib/gossip/detect/name_conflict.h"
#include "lib/gossip/detect/path_tests.h"
#include "lib/gossip/detect/probe.h"
#include "lib/gossip/detect/reachability.h"
#include "lib/gossip/detect/refute.h"
#include "lib/gossip/detect/stall.h"
#include "lib/gossip/detect/suspicion.h"
#include "lib/gossip/detect/zone.h"
#include "lib/gossip/member/member_state.h"
#include "lib/gossip/node/round_trip.h"

struct sl_detect_state {
    struct sl_timer probe_timer;
    uint64_t probes_used; /* one bit each */
    struct sl_probe probes[SL_PROBES_MAX];
    struct sl_round_trip *round_trips; /* to each zone, by its index */
    struct sl_indirect detours[SL_DETOURS_MAX];
    struct sl_deferred_relays deferred_relays;
    struct sl_path_tests tests;
    uint64_t validating_ns; /* time of the last sl_probe_validate() */
    struct sl_slot_map suspicion_map;
    struct sl_suspicion *suspicions;
    uint32_t unsearched_slots; /* slots that may hold a suspect for which `suspicions` was full */
    uint32_t search_cursor;    /* the next of these slots */
    uint64_t search_ns;        /* when the search of them begins */
    uint64_t next_search_ns;   /* when another search is due after that one; 0: none is */
    /* The next two exist only in a node that keeps signatures. */
    struct sl_signatures *signatures; /* the accusers' signatures, per suspicion */
    struct sl_accusers *accusers;     /* indexed by slot % SL_ACCUSER_LISTS_MAX */
    struct sl_answers answers;
    struct sl_reachability reachability;

    uint64_t step_deadline_ns; /* deadline that the last step returned */
    uint64_t heard_ns;         /* when the last frame of another node arrived */
    uint64_t answered_ns;      /* when the last one arrived that answers a frame of this node */
    uint64_t others_down_ns;   /* time of the last sl_engine_note_others_down() */
    uint64_t stalled_ns;       /* when an own stall was last noted */
    uint64_t accused_ns;       /* when an accusation last lowered this node's health */
    uint64_t held_dead_ns;     /* when sl_stall_held_dead() last had an effect */

    struct sl_timer zone_timer;
    struct sl_zone_watch *zone_watches; /* by a zone's index */
    uint32_t reported_zone;
    uint32_t death_cursor; /* next slot to search for a member to declare dead */

    struct sl_endpoint silent_holder; /* a holder of this node's name that did not answer */
    uint64_t silent_since_ns;
    struct sl_name_rival name_rival;
    struct sl_endpoint
        rival_second; /* second address in the latest other claim of this node's name */
    struct sl_name_check name_check;
    struct sl_twin twin;
    uint64_t later_life_ns; /* when another's word last made this node raise its generation */
    uint64_t name_conflict_notified_ns;

    struct sl_histogram *probe_rtt, *convergence;
    struct sl_probe_counts counts; /* written by the engine, read relaxed by any thread */
};
