/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Periodically retries dead members, and seeds and saved members that are missing from the view.
 * Engine thread only.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

struct sl_reconnect {
    struct sl_timer timer;
    uint64_t next_round_ns;
    uint32_t cursor;         /* next slot to search for a dead member */
    uint32_t slots_left;     /* slots left to scan in this round */
    uint32_t contacts_left;  /* seeds and saved members left in this round */
    uint64_t wait_ns;        /* time between rounds; doubles up to the reconnect interval */
    bool has_new_seeds;      /* the seeds were replaced, and wait_ns is still growing */
    bool tries_all_contacts; /* this round tries all missing contacts, not just unknown seeds */
};

/* Schedule the first round, at a random time and starting slot. */
void sl_reconnect_start(struct sl_engine *e);
/* Start a round now, and back off from one second. Call it when the contacts or keys change. */
void sl_reconnect_expedite(struct sl_engine *e);
/* Handle a SYNC from a seed or saved member. Return false if it is not a reply to a retry. */
bool sl_reconnect_handle_reply(struct sl_engine *e, const struct sl_input *input);
void sl_reconnect_handle_timer(struct sl_engine *e);

__END_DECLS
