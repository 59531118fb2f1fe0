/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A run-to-completion packet core, with one lcore, one lane, and one queue pair per port. Worker 0
 * also runs the engine. The daemon's packet threads register with RCU only in sl_worker_main().
 */
#include <stdint.h>

#include "dataplane/datapath/clock.h"
#include "dataplane/datapath/engine_loop.h"
#include "dataplane/datapath/idle.h"
#include "dataplane/datapath/receiver.h"
#include "dataplane/datapath/transmitter.h"
#include "lib/base/histogram.h"

__BEGIN_DECLS

struct sl_worker {
    /* Written by the worker; read by other threads with relaxed atomics. */
    struct sl_counters counters __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_worker_load load;
    struct sl_histogram *latency_ns; /* RX-to-TX time of each reply */
    /* Written by the control thread. */
    bool stop __attribute__((aligned(SL_CACHE_LINE)));
    /* Set before launch, then private to the worker. */
    const struct sl_clock *clock __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_engine_loop *loop; /* NULL except in the worker that runs the engine */
    bool busy;                   /* busy-poll instead of sleeping when idle */
    unsigned received;           /* packets received since the last TX flush */
    uint64_t received_ns;        /* arrival time of the first packet since the last flush */
    bool is_inside;              /* an embedded worker is in a library call; detects reentry */
    struct sl_idle_wakeup *bell; /* lets the control thread wake this worker, or NULL */
    int doorbell_fds[SL_PLANES]; /* descriptors to wait on when idle (struct sl_idler) */
    bool has_planes;             /* the node has a second port */
    bool is_lost[SL_PLANES];     /* the port is closed and must not be polled */
    struct sl_receiver receiver;
    struct sl_transmitter transmitter;
    struct sl_lane lane;
    struct sl_receiver second_receiver;
    struct sl_transmitter second_transmitter;
};

static inline struct sl_receiver *sl_worker_receiver(struct sl_worker *w, uint32_t plane)
{
    return plane == 0 ? &w->receiver : &w->second_receiver;
}

static inline struct sl_transmitter *sl_worker_transmitter(struct sl_worker *w, uint32_t plane)
{
    return plane == 0 ? &w->transmitter : &w->second_transmitter;
}

/* Record the arrival of packets for the latency histogram. */
static inline void sl_worker_record_rx(struct sl_worker *w, unsigned count, uint64_t now_ns)
{
    if (w->received == 0)
        w->received_ns = now_ns;
    w->received += count;
}

/* Receives a burst from each port. Returns the length of the longer one. */
static inline unsigned sl_worker_poll(struct sl_worker *w, uint64_t now_ns)
{
    unsigned first = 0, second = 0;
    if (likely(!w->is_lost[0]))
        first = sl_receiver_poll(&w->receiver, now_ns);
    if (unlikely(w->has_planes && !w->is_lost[1]))
        second = sl_receiver_poll(&w->second_receiver, now_ns);
    sl_worker_record_rx(w, first + second, now_ns);
    return SL_MAX(first, second);
}

/* Transmit the buffered packets and record the latency of the replies. */
void sl_worker_flush(struct sl_worker *w);

/* Entry point for rte_eal_remote_launch(). Runs until sl_worker_stop(). Returns 0 or -errno. */
int sl_worker_main(void *worker);

/*
 * Initialize a worker for an application that runs its own loop instead of sl_worker_main(). The
 * thread must be registered with RCU and report its own quiescent states.
 */
int sl_worker_init(struct sl_worker *worker);
/*
 * Flush TX and, on worker 0, run the engine loop. `received` is the size of the preceding RX burst.
 * Return true if there was any work.
 */
bool sl_worker_run_once(struct sl_worker *worker, unsigned received, uint64_t now_ns);
void sl_worker_fini(struct sl_worker *worker);

/* Return the deadline for the next poll, or UINT64_MAX if there is none. Worker thread only. */
uint64_t sl_worker_deadline(const struct sl_worker *worker, uint64_t now_ns);

/* Request the worker to exit. Called on the control thread. */
void sl_worker_stop(struct sl_worker *worker);

__END_DECLS
