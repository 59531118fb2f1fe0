/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Path quality of one neighbor: its loss rate, and its median RTT relative to a baseline. Only
 * isolated losses count, because consecutive ones suggest a pause or a full queue at the neighbor.
 * Engine thread only.
 */
#include <stdint.h>

__BEGIN_DECLS

#define SL_QUALITY_PINGS       64 /* window of PINGs that can still be acknowledged */
#define SL_QUALITY_ROUND_TRIPS 32

struct sl_quality {
    uint64_t sent;             /* PINGs sent, which is also the next sequence number */
    uint64_t next_to_classify; /* next PING to classify as delivered or lost */
    /*
     * The PING that was acknowledged at mark_ns. Earlier PINGs are classified as delivered or lost
     * once the reorder window has passed.
     */
    uint64_t mark;
    uint64_t mark_ns;
    uint64_t acked;   /* bitmap of the window; bit 0 is the newest PING */
    uint64_t lost_ns; /* time of the last detected loss, or 0 */
    uint32_t lost;    /* loss rate, in Q24 fixed point */
    bool is_lossy;
    bool is_slow;
    uint32_t round_trip_count;
    uint32_t round_trips_ns[SL_QUALITY_ROUND_TRIPS];
    uint64_t median_ns; /* 0 until there are enough samples */
    uint64_t usual_ns;
};

void sl_quality_record_ping(struct sl_quality *quality);

/*
 * Record the ACK of PING `number`. An `rtt_ns` of 0 is not sampled. Return true if this reveals the
 * loss of an earlier PING.
 */
bool sl_quality_record_ack(struct sl_quality *quality, uint64_t number, uint64_t rtt_ns,
                           uint64_t now_ns);

/* Return true if a recent loss should be confirmed by probing faster. */
bool sl_quality_has_unconfirmed_loss(const struct sl_quality *quality, uint64_t now_ns);

/* Clear is_lossy after a long enough period without loss. */
void sl_quality_expire_loss(struct sl_quality *quality, uint64_t now_ns);

/* Exclude all PINGs sent so far from loss detection, for example after a stall. */
void sl_quality_ignore_outstanding(struct sl_quality *quality);

__END_DECLS
