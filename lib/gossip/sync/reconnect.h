/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Tries to reach dead members, and seeds that are no members. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_reconnect {
    struct sl_timer timer;
    uint64_t next_turn_ns;
    uint32_t cursor;     /* next slot to search for a dead member */
    uint32_t slots_left; /* to search in this turn */
    bool seed_first;
};

/* Sets the first turn, at a random time and slot. */
void sl_reconnect_start(struct sl_engine *e);
void sl_reconnect_fire(struct sl_engine *e);

__END_DECLS
