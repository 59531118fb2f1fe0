/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Retries dead members, and the seeds and saved members that are missing from the view. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

struct sl_reconnect {
    struct sl_timer timer;
    uint64_t next_turn_ns;
    uint32_t cursor;         /* next slot to search for a dead member */
    uint32_t slots_left;     /* to search in this turn */
    uint32_t contacts_left;  /* seeds and saved members still to be tried in this turn */
    uint64_t wait_ns;        /* between turns; doubles up to the reconnect interval */
    bool has_new_seeds;      /* until wait_ns reaches that interval */
    bool tries_all_contacts; /* in this turn; otherwise only undiscovered seeds */
};

/* Sets the first turn, at a random time and slot. */
void sl_reconnect_start(struct sl_engine *e);
/* Start a turn now, and back off from one second. Call it when the contacts or keys change. */
void sl_reconnect_expedite(struct sl_engine *e);
/* Handle a SYNC from a seed or saved member. Return false if it is not a reply to a retry. */
bool sl_reconnect_handle_reply(struct sl_engine *e, const struct sl_input *input);
void sl_reconnect_fire(struct sl_engine *e);

__END_DECLS
