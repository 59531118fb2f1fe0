/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A packet core: one lcore, one queue pair, one lane, run to completion. Worker 0 also runs the
 * engine (`loop` set); with no further workers that is the one-core mode. sl_worker_main() is the
 * only place where the daemon's packet threads register with RCU.
 */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/cores/clock.h"
#include "dataplane/cores/engine_loop.h"
#include "dataplane/cores/idle.h"
#include "dataplane/cores/receiver.h"
#include "dataplane/cores/transmitter.h"

__BEGIN_DECLS

struct sl_worker {
    /* Read by other threads, relaxed; written by the worker. */
    struct sl_counters counters __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_worker_load load;
    /* Written by the control thread. */
    bool stop __attribute__((aligned(SL_CACHE_LINE)));
    /* Set before launch; then the worker's own. */
    const struct sl_clock *clock __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_engine_loop *loop; /* NULL except in the worker that runs the engine */
    bool busy;                   /* idle policy: never sleeps */
    /* The next two are used only inside a program that runs its own loop. */
    unsigned received; /* since the last turn */
    bool is_inside;    /* in a function of the library, and not in the program's own code */
    int doorbell_fd;   /* descriptor to wait on when idle (struct sl_port); 0: none */
    struct sl_receiver receiver;
    struct sl_transmitter transmitter;
    struct sl_lane lane;
};

/* The lcore's function (rte_eal_remote_launch): runs until sl_worker_stop(). 0 or -errno. */
int sl_worker_main(void *worker);

/* The parts of sl_worker_main(), for a program that runs its own loop. The thread is registered
 * with RCU and reports its quiescent states itself. */
int sl_worker_begin(struct sl_worker *worker);
/* Runs the engine's turn and transmits, after a poll that brought `received` packets. Returns
 * whether there was anything to do. */
bool sl_worker_turn(struct sl_worker *worker, unsigned received, uint64_t now_ns);
void sl_worker_end(struct sl_worker *worker);

/* The latest time for the next poll; UINT64_MAX: only when something comes. Worker's own thread. */
uint64_t sl_worker_deadline(const struct sl_worker *worker, uint64_t now_ns);

/* Control thread: asks the worker to end. */
void sl_worker_stop(struct sl_worker *worker);

__END_DECLS
