/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Reaps DEAD and LEFT members when their retention ends or the table is full. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;

void sl_retention_schedule_sweep(struct sl_engine *e);
void sl_retention_sweep(struct sl_engine *e);
/* Removes the slot's member from the view. */
void sl_retention_reap_member(struct sl_engine *e, uint32_t slot);
/*
 * Evict one member, found by a bounded scan. Prefer the oldest LEFT one, then a DEAD one, and then,
 * if or_provisional is set, a provisional one. Departures that are still being gossiped to peers
 * are kept. The slot is reusable after an RCU grace period. Return false if the scan found no
 * candidate.
 */
bool sl_retention_evict_one(struct sl_engine *e, bool or_provisional);

/* ---- Recent view changes ---- */

#define SL_RECENT_CHANGES_BUCKETS 8 /* buckets in the sliding window */

/* Counts view changes over a sliding window of one dissemination time. */
struct sl_recent_changes {
    struct sl_timer timer;
    uint32_t parts[SL_RECENT_CHANGES_BUCKETS];
    uint32_t sum;
    uint32_t changes; /* view changes since the engine was created */
    uint64_t part_number;
    uint64_t changed_ns;     /* time of the last change */
    bool awaiting_agreement; /* no probe ACK has had a matching view hash since the last change */
    uint64_t agreed_ns;      /* time of the last probe ACK with a matching view hash */
    uint64_t differed_ns;    /* time of the last probe ACK with a different view hash */
};

void sl_recent_changes_record(struct sl_engine *e);
void sl_recent_changes_advance_window(struct sl_engine *e);

__END_DECLS
