/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How much news the cluster writes, and how often an owner may therefore send its changes.
 *
 * Every change reaches every node, so each node can count what all write. It adds the cost of each
 * change to a backlog, which shrinks at the rate that the byte cap carries (a virtual queue:
 * Kunniyur, Srikant 2001). While there is a backlog, an owner leaves a gap between its turns, and
 * newer values replace those that wait. All nodes count the same changes, so all leave about the
 * same gap. Changes thus wait at their owners, and what is sent still reaches all members soon.
 * One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/meter.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_pace {
    struct sl_meter cost;   /* bytes that a node sends to pass on the news of the last second */
    uint64_t backlog_bytes; /* cost beyond what the cap has carried */
    uint64_t drained_ns;    /* when the backlog last shrank */
    bool lacked_room;       /* the byte budget held a frame back since then */
    uint32_t lack;          /* share of the recent rounds that lacked room, in 1/65536 */
    uint64_t gap_ns;        /* mean time between an owner's turns; 0: the cap carries all changes */
    uint64_t turn_ns;       /* this node's last turn */
    uint32_t turn_bytes;    /* cost of what it released in that turn */
    bool is_turn_open;      /* the turn has bytes left, but reached the work limit of a step */
    uint32_t gap_percent;   /* this node's next turn follows after this share of gap_ns */
};

/* Counts a change that is spread, by the length of its record. Returns its cost. */
uint32_t sl_pace_count(const struct sl_engine *e, struct sl_pace *pace, uint32_t record_bytes);
/* Did the news of the last second cost more than a tenth of the cap? Then copies are saved. */
bool sl_pace_is_busy(const struct sl_engine *e, struct sl_pace *pace);
/* Brings gap_ns up to date, once in each round. The store has item_count items, whose records have
 * records_bytes in all. */
void sl_pace_drain(struct sl_engine *e, struct sl_pace *pace, uint32_t item_count,
                   uint64_t records_bytes);
/* Begins a turn in which this node sends its own changes. false: the gap is not over. */
bool sl_pace_take_turn(struct sl_engine *e, struct sl_pace *pace);

__END_DECLS
