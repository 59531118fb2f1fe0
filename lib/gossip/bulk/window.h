/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Congestion window for bulk transfers: slow start and AIMD (RFC 5681). It also shrinks when the
 * round-trip time rises, as in LEDBAT (RFC 6817), because probes and leases share the queue at a
 * bottleneck. Below one frame, it pauses between frames, so that many transfers can share a slow
 * link. Not thread-safe.
 */
#include <stdint.h>

#include "lib/host/config.h"

__BEGIN_DECLS

/*
 * Frames in flight per stream, and for all pulls together. That sustains 70 MB/s at an RTT of 1 ms,
 * and is a small part of the receiver's queues.
 */
#define SL_WINDOW_FRAMES_MAX 64

struct sl_window {
    uint16_t frames, max_frames;
    uint16_t threshold;          /* slow start ends at this size */
    uint32_t max_jitter_us;      /* more variation than this counts as a queue */
    uint64_t rtt_ns, min_rtt_ns; /* smoothed and lowest; 0 if unknown */
    uint64_t jitter_ns;          /* smoothed deviation of the samples from rtt_ns */
    uint64_t pause_ns;           /* how long the sender must wait after each round trip */
};

static inline struct sl_window sl_window_initial(uint16_t frames)
{
    return (struct sl_window){
        frames, SL_WINDOW_FRAMES_MAX, SL_WINDOW_FRAMES_MAX, UINT32_MAX, 0, 0, 0, 0};
}

/* Adapt the window to one round trip. It grows only if it was full. */
void sl_window_record_round_trip(struct sl_window *window, const struct sl_config *config,
                                 uint64_t rtt_ns, bool was_full);

/* The two steps of the function above, for a caller that knows more about the path's own RTT. */
void sl_window_update_estimates(struct sl_window *window, uint64_t rtt_ns);
void sl_window_adapt(struct sl_window *window, const struct sl_config *config, uint64_t rtt_ns,
                     bool was_full);

void sl_window_record_loss(struct sl_window *window);

/* Return true if an RTT exceeds the path's own by more than transfers may add. */
bool sl_window_has_queue(const struct sl_window *window, const struct sl_config *config,
                         uint64_t rtt_ns);

/* Record the RTT of the first frame of a burst, which has not queued behind the others. */
void sl_window_record_delay(struct sl_window *window, uint64_t rtt_ns);

/* Return how long to wait for a reply after this many consecutive timeouts. */
uint64_t sl_window_timeout_ns(const struct sl_window *window, const struct sl_config *config,
                              uint32_t timeouts);

/* Forget past congestion, and start again with at least this many frames. */
void sl_window_restart(struct sl_window *window, uint16_t frames);

__END_DECLS
