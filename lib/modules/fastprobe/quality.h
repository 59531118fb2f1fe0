/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The quality of one neighbor's path: which PINGs were lost one by one, and the median round trip
 * against its usual value. Several PINGs lost in a row say that the neighbor paused or its queue
 * was full, and count as no loss. Pure; one thread.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_QUALITY_PINGS       64 /* the latest PINGs, whose answers still count */
#define SL_QUALITY_ROUND_TRIPS 32

struct sl_quality {
    uint64_t sent;   /* PINGs so far: the next one's number */
    uint64_t judged; /* the next PING to be judged */
    uint64_t mark;   /* a PING that was answered at mark_ns: those before it are judged later */
    uint64_t mark_ns;
    uint64_t answered; /* a bit for each of the latest; bit 0: the last one sent */
    uint64_t lost_ns;  /* when the latest loss was found; 0: there was none */
    uint32_t lost;     /* share of losses, in 1/2^24 */
    bool is_lossy;
    bool is_slow;
    uint32_t round_trip_count;
    uint32_t round_trips_ns[SL_QUALITY_ROUND_TRIPS];
    uint64_t median_ns; /* 0: not known yet */
    uint64_t usual_ns;
};

void sl_quality_sent(struct sl_quality *q);

/* PING `number` was answered after `took_ns`; 0: the time does not count. true: a PING before it
 * was lost. */
bool sl_quality_answered(struct sl_quality *q, uint64_t number, uint64_t took_ns, uint64_t now_ns);

/* Is a loss to be confirmed now, by more PINGs than usual? */
bool sl_quality_is_in_doubt(const struct sl_quality *q, uint64_t now_ns);

/* A lossy path is good again after some time without losses. */
void sl_quality_look(struct sl_quality *q, uint64_t now_ns);

/* Discards the PINGs sent so far, because this node or the neighbor stood still. */
void sl_quality_skip(struct sl_quality *q);

__END_DECLS
