/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A packet core: one lcore, one queue pair of each port, one lane, run to completion. Worker 0 also
 * runs the engine (`loop` set); with no further workers that is the one-core mode. sl_worker_main()
 * is the only place where the daemon's packet threads register with RCU.
 */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/clock.h"
#include "dataplane/datapath/engine_loop.h"
#include "dataplane/datapath/idle.h"
#include "dataplane/datapath/receiver.h"
#include "dataplane/datapath/transmitter.h"
#include "lib/api/histogram.h"

__BEGIN_DECLS

struct sl_worker {
    /* Read by other threads, relaxed; written by the worker. */
    struct sl_counters counters __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_worker_load load;
    struct sl_histogram
        *latency_ns; /* of each answered frame: from receive burst to transmit burst */
    /* Written by the control thread. */
    bool stop __attribute__((aligned(SL_CACHE_LINE)));
    /* Set before launch; then the worker's own. */
    const struct sl_clock *clock __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_engine_loop *loop; /* NULL except in the worker that runs the engine */
    bool busy;                   /* idle policy: never sleeps */
    unsigned received;           /* packets since the last flush */
    uint64_t received_ns;        /* when the first of them came */
    bool is_inside; /* in a program that runs its own loop: in the library, not in the program's
                       code */
    struct sl_idle_bell *bell;   /* as in struct sl_idler */
    int doorbell_fds[SL_PLANES]; /* descriptors to wait on when idle (struct sl_idler) */
    bool has_planes;             /* the node has a second port */
    bool is_lost[SL_PLANES];     /* one of the two ports is closed, and not to be polled */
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

/* Notes packets that a receiver has taken, for their latency. */
static inline void sl_worker_note(struct sl_worker *w, unsigned count, uint64_t now_ns)
{
    if (w->received == 0)
        w->received_ns = now_ns;
    w->received += count;
}

/* Receives a burst from each port. Returns the length of the longer one. */
static inline unsigned sl_worker_poll(struct sl_worker *w, uint64_t now_ns)
{
    unsigned first = 0, second = 0;
    if (likely(!w->has_planes || !w->is_lost[0]))
        first = sl_receiver_poll(&w->receiver, now_ns);
    if (unlikely(w->has_planes && !w->is_lost[1]))
        second = sl_receiver_poll(&w->second_receiver, now_ns);
    sl_worker_note(w, first + second, now_ns);
    return RTE_MAX(first, second);
}

/* Transmits what was gathered, and records the latency of the frames answered. */
void sl_worker_flush(struct sl_worker *w);

/* The lcore's function (rte_eal_remote_launch): runs until sl_worker_stop(). 0 or -errno. */
int sl_worker_main(void *worker);

/* The parts of sl_worker_main(), for a program that runs its own loop. The thread is registered
 * with RCU and reports its quiescent states itself. */
int sl_worker_begin(struct sl_worker *worker);
/* Transmits, and runs the engine's turn, after a poll that brought `received` packets. Returns
 * whether there was anything to do. */
bool sl_worker_turn(struct sl_worker *worker, unsigned received, uint64_t now_ns);
void sl_worker_end(struct sl_worker *worker);

/* The latest time for the next poll; UINT64_MAX: only when something comes. Worker's own thread. */
uint64_t sl_worker_deadline(const struct sl_worker *worker, uint64_t now_ns);

/* Control thread: asks the worker to end. */
void sl_worker_stop(struct sl_worker *worker);

__END_DECLS
