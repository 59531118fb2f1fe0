/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Damping of members that die and come back again and again, as RFC 2439 does for routes. Each
 * death adds a penalty that decays. Above a limit, the member is flapping: users get a single event
 * instead of one per change, and rumours of its deaths and new lives wait for growing intervals.
 * Its words are merged and synced as usual, and refutations never wait. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/api/limits.h"
#include "lib/base/slot_map.h"
#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_flap {
    uint64_t at_ns;          /* when `penalty` was computed */
    uint64_t next_spread_ns; /* while flapping: earliest time of the next such rumour */
    uint64_t interval_ns;    /* between such rumours */
    uint64_t held_accuser_id;
    uint32_t penalty;  /* 0: a free entry */
    uint8_t held_type; /* enum sl_record_type of the rumour that waits; 0: none */
    bool flapping;
};

struct sl_flaps {
    struct sl_timer timer;
    struct sl_slot_map map;
    struct sl_flap all[SL_FLAPS_MAX];
    uint64_t ids[SL_FLAPS_MAX]; /* flapping members; 0 = none. Engine writes, any thread reads,
                                   relaxed */
};

/* What remains of a penalty after elapsed_ns. */
uint32_t sl_flaps_decayed(uint32_t penalty, uint64_t elapsed_ns);
/* A life of the member has ended, by death or restart. true: it is flapping from now on. */
bool sl_flaps_died(struct sl_engine *e, uint32_t slot);
bool sl_flaps_has(const struct sl_engine *e, uint32_t slot);
void sl_flaps_forget(struct sl_engine *e, uint32_t slot);
/* Spreads a rumour about a member. If the member is flapping, the rumour may wait, and a newer one
 * replaces it. */
void sl_flaps_spread(struct sl_engine *e, uint32_t slot, uint8_t record_type, enum sl_class traffic,
                     uint64_t accuser_id);
void sl_flaps_fire(struct sl_engine *e);

__END_DECLS
